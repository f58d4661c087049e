#include "sim/scenarios/random_fault_run.h"

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>
#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "base/crc32c.h"
#include "base/ensure.h"
#include "sim/cluster/activity_client.h"
#include "sim/cluster/file_checker.h"
#include "sim/cluster/integration_client.h"
#include "sim/cluster/simulated_cluster.h"
#include "sim/cluster/simulated_operator.h"
#include "sim/cluster/uploader.h"
#include "sim/scenarios/planned_maintenance.h"
#include "sim/scenarios/seed_features.h"

namespace parley::sim {
namespace {

// How long the cluster may take to make progress. An election takes only a few hundred milliseconds, but a
// node whose state could not be written retries with a backoff of 1, 2, 4 … seconds.
constexpr Duration kProgressTimeout{40'000'000};
constexpr Duration kVerifyInterval{3'000'000};
// These limits are much shorter than the defaults, because a run lasts only seconds.
constexpr raft::MembershipPolicyLimits kQuickPolicy{
    .lives_ticks = 25, .settled_ticks = 10, .gone_ticks = 60, .patience_ticks = 75, .forgiven_ticks = 500};
constexpr raft::MembershipPolicyLimits kPatientPolicy{.lives_ticks = 25, .settled_ticks = 10};
constexpr std::uint64_t kLongSettledTicks = 75;
// Shorter than most of the hangs that the nemesis injects, but longer than the 1-second sleep of an idle
// apply thread.
constexpr std::chrono::milliseconds kShortApplyStallTimeout{1'500};

SQLite::Database open_state(const SimulatedNode& node) {
  const chat::StateOptions state = node.state_options();
  return {state.path, SQLite::OPEN_READONLY, 0, state.vfs};
}

// Returns a checksum over all rows of each table, keyed by table name.
std::map<std::string, std::uint32_t> table_hashes(SQLite::Database& db) {
  SQLite::Statement tables(db, "SELECT name FROM sqlite_schema WHERE type = 'table' ORDER BY name");
  std::map<std::string, std::uint32_t> hashes;
  while (tables.executeStep()) {
    const std::string table = tables.getColumn(0);
    // Read the rows in primary key order on every node. NOT INDEXED keeps SQLite from using an index with
    // another order.
    SQLite::Statement rows(db, "SELECT * FROM \"" + table + "\" NOT INDEXED");
    std::uint32_t hash = 0;
    while (rows.executeStep()) {
      for (int column = 0; column < rows.getColumnCount(); ++column) {
        hash = base::crc32c(rows.getColumn(column).getString() + '\n', hash);
      }
    }
    hashes[table] = hash;
  }
  return hashes;
}

class RandomFaultRun {
 public:
  RandomFaultRun(const RunOptions& options, TraceListener listener);
  RunResult run();

 private:
  // Each phase ends early at the first violation.
  void run_fault_phase();
  void run_recovery_phases();
  // Reports `failure_message` as a violation unless every client completes an operation in time.
  void require_progress(const std::string& failure_message);
  void require_equal_states();
  void require_all_files();
  void require_purged_logs();
  [[nodiscard]] bool is_any_voter_known_to_lag() const;
  [[nodiscard]] bool are_states_equal() const;
  void check_messages(const SimulatedNode& node);
  // Writes a summary of each node's state to the trace, to help find where the states differ.
  void trace_states();

  const RunOptions options_;
  const SeedFeatures features_ = features_of(options_.seed);
  SimulatedCluster cluster_;
  FileChecker files_{cluster_};
  SimulatedOperator operator_;
  Nemesis nemesis_;
  Uploader uploader_{cluster_, files_, Rng(~options_.seed)};
  ActivityClient activity_client_{cluster_, Rng(~options_.seed).fork()};
  IntegrationClient integration_client_{cluster_, Rng(~options_.seed).fork().fork()};
};

// Returns the flow limits for a run. Some seeds get tiny limits, to exercise paths that the defaults rarely
// reach: waiting, splitting appends, rejecting proposals and fetching entries from disk.
raft::FlowConfig draw_flow(Rng rng) {
  raft::FlowConfig flow;
  if (rng.chance(40)) {
    flow.max_append_size_bytes = rng.between(64, 4'000);
    flow.max_append_entries = rng.between(1, 8);
    flow.max_inflight_appends = rng.between(1, 8);
    flow.max_inflight_bytes = rng.between(2'000, 16'000);
    flow.max_uncommitted_bytes = rng.between(4'000, 32'000);
    flow.max_cached_bytes = rng.between(64, 4'000);
    flow.max_unapplied_bytes = rng.between(64, 4'000);
    flow.max_pending_reads = rng.between(5, 20);
  }
  return flow;
}

raft::MembershipPolicyLimits policy_limits_for(const SeedFeatures& features) {
  raft::MembershipPolicyLimits limits = features.changes_members ? kQuickPolicy : kPatientPolicy;
  if (features.promotes_learners_late) {
    limits.settled_ticks = kLongSettledTicks;
  }
  return limits;
}

// Returns the log retention for a run. Half of the seeds with `purges_often` use the default size limits. A
// run never reaches those limits, so only purge rounds compact the logs of these seeds.
node::LogRetention draw_retention(std::uint64_t seed) {
  if (!features_of(seed).purges_often) {
    return kShortLog;
  }
  Rng rng = Rng(seed).fork();
  node::LogRetention retention = rng.chance(50) ? kShortLog : node::LogRetention();
  retention.purge_interval = std::chrono::milliseconds(rng.between(300, 1'500));
  return retention;
}

RandomFaultRun::RandomFaultRun(const RunOptions& options, TraceListener listener)
    : options_(options),
      cluster_({.seed = options.seed,
                .nodes = options.nodes,
                .planted_bug = options.planted_bug,
                .flow = draw_flow(Rng(options.seed)),
                .log_write = {},
                .retention = draw_retention(options.seed),
                .membership_policy = policy_limits_for(features_),
                .apply_stall_timeout =
                    features_.hangs_apply_threads ? kShortApplyStallTimeout : node::kApplyStallTimeout},
               std::move(listener)),
      operator_(cluster_, cluster_.rng.fork(), features_.uploads_files ? &files_ : nullptr),
      nemesis_(cluster_, operator_, cluster_.rng.fork(),
               {.max_faults = options.max_faults,
                .changes_members = features_.changes_members,
                .hangs_apply_threads = features_.hangs_apply_threads}) {}

// Returns true if a voter's committed state is known to be behind another voter's, or behind a position that
// a client has seen. This is a cheap check to run before are_states_equal(), which is slow because it opens
// every voter's state anew.
bool RandomFaultRun::is_any_voter_known_to_lag() const {
  std::set<base::Position> positions;
  for (const SimulatedNode* const node : operator_.voters()) {
    if (const auto position = node->peek_committed_position()) {
      positions.insert(*position);
    }
  }
  return positions.size() > 1 ||
         (positions.size() == 1 && *positions.begin() < cluster_.history.highest_observed());
}

// Returns true if all voters have committed identical states that include every position that a client has
// seen. A node responds to a write before it commits the SQLite transaction, so this can be false for a
// moment.
bool RandomFaultRun::are_states_equal() const {
  std::vector<SQLite::Database> states;
  std::set<std::int64_t> positions;
  try {
    for (const SimulatedNode* const node : operator_.voters()) {
      states.push_back(open_state(*node));
      positions.insert(states.back().execAndGet("SELECT applied FROM state").getInt64());
    }
  } catch (const SQLite::Exception&) {
    return false;  // A snapshot is replacing a node's state right now.
  }
  if (positions.size() != 1 ||
      *positions.begin() < static_cast<std::int64_t>(cluster_.history.highest_observed().value())) {
    return false;
  }
  std::set<std::map<std::string, std::uint32_t>> hashes;
  std::ranges::transform(states, std::inserter(hashes, hashes.end()), table_hashes);
  return hashes.size() == 1;
}

// Checks that each acknowledged message is at its acknowledged position, and that no message occurs twice.
// The query skips retracted messages, which all have the body "(message deleted)".
void RandomFaultRun::check_messages(const SimulatedNode& node) {
  SQLite::Database db = open_state(node);
  SQLite::Statement rows(db, "SELECT id, body FROM message WHERE body NOT LIKE '(%' ORDER BY id");
  std::map<std::string, std::uint64_t> stored;
  while (rows.executeStep()) {
    const std::string body = rows.getColumn(1);
    if (!stored.try_emplace(body, static_cast<std::uint64_t>(rows.getColumn(0).getInt64())).second) {
      cluster_.history.report_violation(fmt::format("message \"{}\" is stored twice", body));
    }
  }
  for (const auto& [body, position] : cluster_.history.acknowledged()) {
    const auto found = stored.find(body);
    if (found == stored.end() || found->second != position.value()) {
      cluster_.history.report_violation(
          fmt::format("message \"{}\" was acknowledged at position {}, but is {}", body, position.value(),
                      found == stored.end() ? "lost" : fmt::format("at position {}", found->second)));
    }
  }
}

void RandomFaultRun::require_progress(const std::string& failure_message) {
  static_cast<void>(cluster_.clients->have_all_progressed());
  if (!cluster_.run_until([this] { return cluster_.clients->have_all_progressed(); }, kProgressTimeout)) {
    cluster_.history.report_violation(failure_message);
  }
}

void RandomFaultRun::require_equal_states() {
  cluster_.clients->stop();
  uploader_.stop();
  activity_client_.stop();
  integration_client_.stop();
  nemesis_.cancel_pending_crashes();
  // Comparing the states is slow, so do it only every 100 ms.
  Time next_check{0};
  const auto are_equal = [this, &next_check] {
    if (!cluster_.clients->are_idle() || !activity_client_.is_idle() || !integration_client_.is_idle() ||
        cluster_.scheduler.now() < next_check) {
      return false;
    }
    next_check = cluster_.scheduler.now() + Duration(100'000);
    return operator_.is_membership_settled() && !is_any_voter_known_to_lag() && are_states_equal();
  };
  if (!cluster_.run_until(are_equal, kProgressTimeout)) {
    cluster_.history.report_violation(operator_.is_membership_settled()
                                          ? "the states of the nodes differ after all faults were healed"
                                          : "not all members became voters after all faults were healed");
  }
}

// Waits until every member is ready and has every acknowledged chunk. In some runs the clients deliberately
// put the hash of a chunk into the log without storing its bytes on any disk (see
// SimulatedClients::draw_file_command). That chunk must not keep any node from becoming ready.
void RandomFaultRun::require_all_files() {
  Time next_check{0};
  const auto have_all = [this, &next_check] {
    if (cluster_.scheduler.now() < next_check) {
      return false;
    }
    next_check = cluster_.scheduler.now() + Duration(100'000);
    return files_.do_all_members_hold_all_chunks();
  };
  if (!cluster_.run_until(have_all, kProgressTimeout)) {
    cluster_.history.report_violation(
        "a member is not ready or lacks an acknowledged chunk after all faults were healed");
  }
}

// Checks that every voter of the idle cluster deletes all log segments that hold an acknowledged message.
void RandomFaultRun::require_purged_logs() {
  const auto has_message_in_log = [this](const SimulatedNode* node) {
    return std::ranges::any_of(node->copy_disk(), [this](const auto& file) {
      return file.first.ends_with(".log") &&
             std::ranges::any_of(cluster_.history.acknowledged(), [&file](const auto& message) {
               return file.second.contains(message.first);
             });
    });
  };
  constexpr Duration kCheckInterval{2'000'000};
  for (Duration waited{0}; waited < kProgressTimeout; waited += kCheckInterval) {
    cluster_.run_for(kCheckInterval);
    if (std::ranges::none_of(operator_.voters(), has_message_in_log)) {
      return;
    }
  }
  cluster_.history.report_violation("a log still holds a message after many purge rounds");
}

void RandomFaultRun::run_fault_phase() {
  cluster_.start();
  // Faults begin only after the cluster has accepted writes, for two reasons:
  // - Bootstrap waits for all listed nodes, so one node that is down would keep the cluster from forming.
  // - Wiping a disk before bootstrap would not test recovery. The node has no data to lose yet, and would
  //   simply start as a new node.
  require_progress("the new cluster did not accept writes");
  if (features_.uploads_files) {
    cluster_.observe_status([this](const SimulatedNode& node) { files_.on_status(node); });
    uploader_.start();
  }
  if (features_.checks_activity) {
    activity_client_.start();
  }
  if (features_.checks_integrations) {
    // The integration client begins with a setup, which puts rows into the tables for bots, hooks and push.
    // Wait for this setup before the faults begin, so that the run's snapshots contain those rows.
    integration_client_.start();
    if (!cluster_.run_until([this] { return integration_client_.is_set_up(); }, kProgressTimeout)) {
      cluster_.history.report_violation("the new cluster did not complete the integration client's setup");
    }
  }
  nemesis_.start();
  if (features_.sends_extra_commands) {
    cluster_.scheduler.after(options_.fault_phase / 4, [this] { cluster_.clients->enable_extra_commands(); });
  }
  for (Duration left = options_.fault_phase; left > Duration(0); left -= kVerifyInterval) {
    cluster_.run_for(std::min(left, kVerifyInterval));
    operator_.verify_states();
  }
  nemesis_.stop();
}

void RandomFaultRun::run_recovery_phases() {
  // First heal only a bare majority, which must be enough for progress. Runs that change the membership skip
  // this phase, because the healed nodes might stop being a majority.
  if (!features_.changes_members) {
    cluster_.clients->use_only(nemesis_.heal_only_majority());
    require_progress("the cluster made no progress although a majority was healthy");
  }
  if (cluster_.history.violation()) {
    return;
  }
  nemesis_.heal_all();
  cluster_.clients->use_only(operator_.members());
  require_progress("the cluster made no progress after all faults were healed");
  if (features_.uploads_files && features_.changes_members && options_.nodes >= 3) {
    nemesis_.cancel_pending_crashes();
    // Stop the chat clients, which halves the time that this phase takes. The uploader keeps running.
    cluster_.clients->stop();
    run_planned_maintenance(cluster_, operator_, files_, cluster_.rng.fork());
  }
  require_equal_states();
  if (!cluster_.history.violation()) {
    check_messages(*operator_.voters().front());
    require_all_files();
    if (features_.purges_often) {
      require_purged_logs();
    }
  }
}

void RandomFaultRun::trace_states() {
  for (const SimulatedNode* const node : cluster_.all_nodes()) {
    try {
      SQLite::Database db = open_state(*node);
      SQLite::Statement row(db,
                            "SELECT applied, cluster_time_ms, wall_unix_ms, results, events, events_bytes, "
                            "last_dropped_event, hash FROM state");
      std::string text = "has the state row";
      row.executeStep();
      for (int column = 0; column < row.getColumnCount(); ++column) {
        text += " " + row.getColumn(column).getString();
      }
      for (const auto& [table, hash] : table_hashes(db)) {
        text += fmt::format(", {} {:08x}", table, hash);
      }
      cluster_.trace.record_for(node->id(), "{}", text);
    } catch (const SQLite::Exception& thrown) {
      cluster_.trace.record_for(node->id(), "has no readable state: {}", thrown.what());
    }
  }
}

RunResult RandomFaultRun::run() {
  run_fault_phase();
  if (!cluster_.history.violation()) {
    run_recovery_phases();
  }
  if (cluster_.history.violation()) {
    trace_states();
  }
  Counts counts = nemesis_.counts();
  counts.insert(cluster_.history.event_counts().begin(), cluster_.history.event_counts().end());
  return {.violation = cluster_.history.violation(),
          .hash = cluster_.history.hash(),
          .writes = cluster_.clients->writes(),
          .reads = cluster_.clients->reads(),
          .elections = cluster_.consensus_checker.elections(),
          .states_compared = cluster_.history.states_compared(),
          .fault_count = nemesis_.fault_count(),
          .faults = std::move(counts),
          .virtual_time = cluster_.scheduler.now()};
}

}  // namespace

RunResult run_seed(const RunOptions& options, TraceListener listener) {
  return RandomFaultRun(options, std::move(listener)).run();
}

}  // namespace parley::sim
