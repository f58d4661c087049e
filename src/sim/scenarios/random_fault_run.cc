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
#include "sim/cluster/file_checker.h"
#include "sim/cluster/simulated_cluster.h"
#include "sim/cluster/simulated_operator.h"
#include "sim/cluster/uploader.h"
#include "sim/scenarios/planned_maintenance.h"

namespace parley::sim {
namespace {

// An election takes only a few hundred milliseconds, but a node whose state could not be written retries with
// a backoff of 1, 2, 4 … seconds.
constexpr Duration kGoesOnWithin{40'000'000};
constexpr Duration kVerifiedEvery{3'000'000};
// These limits are much shorter than the defaults, because a run lasts only seconds.
constexpr raft::StewardshipLimits kQuickSteward{
    .lives_ticks = 25, .settled_ticks = 10, .gone_ticks = 60, .patience_ticks = 75, .forgiven_ticks = 500};
constexpr raft::StewardshipLimits kPatientSteward{.lives_ticks = 25, .settled_ticks = 10};
constexpr std::uint64_t kLongSettled = 75;

SQLite::Database open_state(const ShippedNode& node) {
  const chat::StateOptions state = node.state_options();
  return {state.path, SQLite::OPEN_READONLY, 0, state.vfs};
}

// Returns a checksum over all rows of each table, keyed by table name.
std::map<std::string, std::uint32_t> hashes_of(SQLite::Database& db) {
  SQLite::Statement tables(db, "SELECT name FROM sqlite_schema WHERE type = 'table' ORDER BY name");
  std::map<std::string, std::uint32_t> hashes;
  while (tables.executeStep()) {
    const std::string table = tables.getColumn(0);
    // NOT INDEXED yields the rows in primary key order.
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

class ShippedRun {
 public:
  ShippedRun(const ShippedOptions& options, Listener listener);
  ShippedResult run();

 private:
  // Each phase ends early at the first violation.
  void get_into_trouble();
  void get_out_of_trouble();
  // Reports `failure_message` as a violation unless every client completes an operation in time.
  void demand_progress(const std::string& otherwise);
  void demand_one_state();
  void demand_all_files();
  [[nodiscard]] bool all_are_equal() const;
  void check_messages(const ShippedNode& node);
  // Writes a summary of each node's state to the trace, to help find where the states differ.
  void tell_states();

  const ShippedOptions options_;
  ShippedCluster cluster_;
  FileChecker files_{cluster_};
  Operator operator_;
  ShippedNemesis nemesis_;
  Uploader uploader_{cluster_, files_, Rng(~options_.seed)};
};

// Some seeds get tiny flow limits, to exercise paths that the defaults rarely reach: waiting, splitting
// appends, rejecting proposals and fetching entries from disk.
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

// Only half of the seeds change the membership, because runs with a fixed membership find different bugs.
bool changes_members(std::uint64_t seed) { return seed % 2 == 0; }

// With uploads the operator wipes a disk only while all nodes are ready, so most runs go without them.
bool uploads_files(std::uint64_t seed) { return seed % 3 == 0; }

// Half of the seeds keep new nodes as learners for longer. Several are then promoted at once, which requires
// a joint configuration.
raft::StewardshipLimits draw_steward(std::uint64_t seed) {
  raft::StewardshipLimits steward = changes_members(seed) ? kQuickSteward : kPatientSteward;
  if (changes_members(seed / 2)) {
    steward.settled_ticks = kLongSettled;
  }
  return steward;
}

ShippedRun::ShippedRun(const ShippedOptions& options, Listener listener)
    : options_(options),
      cluster_({.seed = options.seed,
                .nodes = options.nodes,
                .plant = options.plant,
                .flow = draw_flow(Rng(options.seed)),
                .log_write = {},
                .stewardship = draw_steward(options.seed)},
               std::move(listener)),
      operator_(cluster_, cluster_.rng.fork(), uploads_files(options.seed) ? &files_ : nullptr),
      nemesis_(cluster_, operator_, cluster_.rng.fork(),
               {.most_deeds = options.most_deeds, .changes_members = changes_members(options.seed)}) {}

// Returns true if all voters have committed identical states that include every position that a client has
// seen. A node responds before it commits its state, so this can be false for a moment.
bool ShippedRun::all_are_equal() const {
  std::vector<SQLite::Database> states;
  std::set<std::int64_t> positions;
  try {
    for (const ShippedNode* const node : operator_.voters()) {
      states.push_back(open_state(*node));
      positions.insert(states.back().execAndGet("SELECT applied FROM state").getInt64());
    }
  } catch (const SQLite::Exception&) {
    return false;  // A snapshot is replacing a node's state right now.
  }
  if (positions.size() != 1 ||
      *positions.begin() < static_cast<std::int64_t>(cluster_.history.begins().value())) {
    return false;
  }
  std::set<std::map<std::string, std::uint32_t>> hashes;
  std::ranges::transform(states, std::inserter(hashes, hashes.end()), hashes_of);
  return hashes.size() == 1;
}

// Checks that each acknowledged message is at its acknowledged position, and that no message occurs twice.
// The query skips retracted messages.
void ShippedRun::check_messages(const ShippedNode& node) {
  SQLite::Database db = open_state(node);
  SQLite::Statement rows(db, "SELECT id, body FROM message WHERE body NOT LIKE '(%' ORDER BY id");
  std::map<std::string, std::uint64_t> there;
  while (rows.executeStep()) {
    const std::string body = rows.getColumn(1);
    if (!there.try_emplace(body, static_cast<std::uint64_t>(rows.getColumn(0).getInt64())).second) {
      cluster_.history.report(fmt::format("\"{}\" is there twice", body));
    }
  }
  for (const auto& [body, position] : cluster_.history.acknowledged()) {
    const auto found = there.find(body);
    if (found == there.end() || found->second != position.value()) {
      cluster_.history.report(
          fmt::format("\"{}\" was acknowledged at {}, and is {}", body, position.value(),
                      found == there.end() ? "lost" : fmt::format("at {}", found->second)));
    }
  }
}

void ShippedRun::demand_progress(const std::string& otherwise) {
  static_cast<void>(cluster_.people->have_all_gone_on());
  if (!cluster_.run_until([this] { return cluster_.people->have_all_gone_on(); }, kGoesOnWithin)) {
    cluster_.history.report(otherwise);
  }
}

void ShippedRun::demand_one_state() {
  cluster_.people->stop();
  uploader_.stop();
  nemesis_.let_live();
  // Nodes commit their open transactions within 50 ms, so it is enough to compare the states every 100 ms.
  Time next_look{0};
  const auto are_equal = [this, &next_look] {
    if (!cluster_.people->are_done() || cluster_.scheduler.now() < next_look) {
      return false;
    }
    next_look = cluster_.scheduler.now() + Duration(100'000);
    return operator_.has_what_it_wants() && all_are_equal();
  };
  if (!cluster_.run_until(are_equal, kGoesOnWithin)) {
    cluster_.history.report(operator_.has_what_it_wants() ? "the states of a healed cluster differ"
                                                          : "not everybody votes in a healed cluster");
  }
}

// In runs with extra commands, one chunk exists on no disk (see SimulatedClients::draw_file_command). That
// must not keep any node from becoming ready.
void ShippedRun::demand_all_files() {
  Time next_look{0};
  const auto have_all = [this, &next_look] {
    if (cluster_.scheduler.now() < next_look) {
      return false;
    }
    next_look = cluster_.scheduler.now() + Duration(100'000);
    return files_.have_all_members_everything();
  };
  if (!cluster_.run_until(have_all, kGoesOnWithin)) {
    cluster_.history.report("in a healed cluster, a member is not ready or lacks an acknowledged chunk");
  }
}

void ShippedRun::get_into_trouble() {
  cluster_.start();
  // Faults begin only after the cluster works. Bootstrap waits for all listed nodes, and a disk that was
  // wiped before then would just be a new node.
  demand_progress("a new cluster takes no writes");
  if (uploads_files(options_.seed)) {
    cluster_.observe_status([this](const ShippedNode& node) { files_.on_status(node); });
    uploader_.start();
  }
  nemesis_.start();
  if (options_.seed % 4 == 1) {  // The extra commands raise the state format during the faults.
    cluster_.scheduler.after(options_.trouble / 4, [this] { cluster_.people->give_chores(); });
  }
  for (Duration left = options_.trouble; left > Duration(0); left -= kVerifiedEvery) {
    cluster_.run_for(std::min(left, kVerifiedEvery));
    operator_.verify_states();
  }
  nemesis_.stop();
}

void ShippedRun::get_out_of_trouble() {
  // In runs that change the membership, the chosen nodes might stop being a majority, so those runs skip this
  // phase.
  if (!changes_members(options_.seed)) {
    cluster_.people->ask_only(nemesis_.spare_majority());
    demand_progress("a healthy majority does not go on");
  }
  if (cluster_.history.violation()) {
    return;
  }
  nemesis_.heal_all();
  cluster_.people->ask_only(operator_.members());
  demand_progress("a healed cluster does not go on");
  if (uploads_files(options_.seed) && changes_members(options_.seed) && options_.nodes >= 3) {
    nemesis_.let_live();
    cluster_.people->stop();  // Only the uploader continues, which halves the time of this phase.
    run_maintenance(cluster_, operator_, files_, cluster_.rng.fork());
  }
  demand_one_state();
  if (!cluster_.history.violation()) {
    check_messages(*operator_.voters().front());
    demand_all_files();
  }
}

void ShippedRun::tell_states() {
  for (const ShippedNode* const node : cluster_.everybody()) {
    try {
      SQLite::Database db = open_state(*node);
      SQLite::Statement row(db,
                            "SELECT applied, cluster_time_ms, wall_unix_ms, results, events, events_bytes, "
                            "last_dropped_event, hash FROM state");
      std::string text = "has a state of";
      row.executeStep();
      for (int column = 0; column < row.getColumnCount(); ++column) {
        text += " " + row.getColumn(column).getString();
      }
      for (const auto& [table, hash] : hashes_of(db)) {
        text += fmt::format(", {} {:08x}", table, hash);
      }
      cluster_.story.tell_of(node->id(), "{}", text);
    } catch (const SQLite::Exception& thrown) {
      cluster_.story.tell_of(node->id(), "has no state to look at: {}", thrown.what());
    }
  }
}

ShippedResult ShippedRun::run() {
  get_into_trouble();
  if (!cluster_.history.violation()) {
    get_out_of_trouble();
  }
  if (cluster_.history.violation()) {
    tell_states();
  }
  Counts counts = nemesis_.counts();
  counts.insert(cluster_.history.met().begin(), cluster_.history.met().end());
  return {.violation = cluster_.history.violation(),
          .hash = cluster_.history.hash(),
          .writes = cluster_.people->writes(),
          .reads = cluster_.people->reads(),
          .elections = cluster_.cores.elections(),
          .states_compared = cluster_.history.states_compared(),
          .deeds = nemesis_.deeds(),
          .faults = std::move(counts),
          .virtual_time = cluster_.scheduler.now()};
}

}  // namespace

ShippedResult run_shipped(const ShippedOptions& options, Listener listener) {
  return ShippedRun(options, std::move(listener)).run();
}

}  // namespace parley::sim
