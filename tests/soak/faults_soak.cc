// Injects the faults with which Jepsen made NATS JetStream 2.12.1 lose data: corrupted files on a minority of
// the nodes, and power failures. Each kind of fault gets its own cluster. At the end, the test prints its
// counts of lost, duplicated and diverged messages next to the published result for JetStream. See
// https://jepsen.io/analyses/nats-2.12.1, and issues 7549, 7556 and 7567 of nats-io/nats-server.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <ostream>
#include <random>
#include <set>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "raft/config.h"
#include "tests/process/support/cluster.h"
#include "tests/process/support/membership_helpers.h"
#include "tests/process/support/namespace_network.h"
#include "tests/process/support/node_faults.h"
#include "tests/process/support/send_workload.h"
#include "tests/soak/support/file_corruption.h"
#include "tests/soak/support/soak_run.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

constexpr int kNodes = 5;
constexpr int kFlips = 3;  // The number of bits flipped in each file.
constexpr int kSnapshotFlips = 10;
constexpr std::uintmax_t kEnoughToDamage_bytes = 1024 * 1024;
constexpr std::chrono::minutes kLongTimeout{10};

enum class DamageTarget : std::uint8_t { log, state };
enum class Damage : std::uint8_t { flip_bits, truncation };

// Five nodes whose links can be cut and whose power can fail, with a workload of sends and reads.
class FaultsSoakFixture : public ::testing::Test {
 protected:
  FaultsSoakFixture() : FaultsSoakFixture({.users = 8, .mix = {.reads = 20}}, true) {}
  // Setting `may_lose_power` lets the test simulate power failures. It slows the nodes down, because the
  // library that NodeFaults preloads then saves a copy of each unsynced log page.
  FaultsSoakFixture(MixedWorkloadOptions workload_options, bool may_lose_power)
      : may_lose_power_(may_lose_power), workload_options_(std::move(workload_options)) {
    workload_options_.seed = soak_.seed;
  }
  void SetUp() override {
    cluster_.wait_for_leader();
    workload_.emplace(cluster_, workload_options_);
  }

  [[nodiscard]] NodeFaults& faults(int node) { return faults_[static_cast<std::size_t>(node - 1)]; }

  [[nodiscard]] std::vector<int> shuffled() {
    std::vector<int> nodes = cluster_.ids();
    std::ranges::shuffle(nodes, random_);
    return nodes;
  }

  // Simulates a power failure on `nodes`: kills them while each is blocked in a sync of its log, and then
  // reverts the log pages that were written but not synced.
  void lose_power(const std::vector<int>& nodes) {
    for (const int node : nodes) {
      faults(node).set_log_sync(LogSync::stalls);
    }
    EXPECT_TRUE(wait_until(
        [&] { return std::ranges::all_of(nodes, [&](int node) { return faults(node).is_stalled(); }); }));
    cluster_.stop(nodes, SIGKILL);
    for (const int node : nodes) {
      lost_pages_ += faults(node).lose_power(cluster_.data_folder(node));
      faults(node).set_log_sync(LogSync::works);
    }
  }

  // Starts the node if it is not running. If the node does not become a healthy voter by itself, repairs it
  // as an operator would:
  // - A node that has exited, as it should with a damaged log, is started with --reset.
  // - A node that still runs is assumed to have a damaged state, and is restarted without its state files.
  void restart_and_repair(int node) {
    if (!cluster_.is_running(node)) {
      cluster_.start(node);
    }
    if (wait_until(
            [&] { return !cluster_.is_running(node) || healthy_voters(cluster_, node).contains(node); }) &&
        cluster_.is_running(node)) {
      return;
    }
    ++manual_repairs_;
    if (cluster_.is_running(node)) {
      cluster_.stop(node, SIGTERM);
      for (const auto& file : state_files(cluster_.data_folder(node))) {
        std::filesystem::remove(file);
      }
      cluster_.start(node);
    } else {
      to_reset_.insert(node);
      cluster_.start(node);
      to_reset_.erase(node);
    }
    wait_until_voter(cluster_, node);
  }

  void finish_and_report(const std::string& kind, const std::string& jetstream_result) {
    for (const int node : cluster_.ids()) {
      restart_and_repair(node);
    }
    std::string name = kind;
    std::ranges::replace(name, ' ', '-');
    const CheckResult result =
        finish_and_check(cluster_, *workload_, cluster_.ids(), fmt::format("{}-{}", name, soak_.seed));
    print_progress(
        "{}: {} acknowledged, {} lost, {} duplicated, {} diverged, {} other anomalies ({} nodes were "
        "repaired by hand, {} unsynced pages were lost). JetStream: {}",
        kind, workload_->acknowledged(), result[Anomaly::lost], result[Anomaly::duplicated],
        result[Anomaly::diverged], result[Anomaly::reordered] + result[Anomaly::misread], manual_repairs_,
        lost_pages_, jetstream_result);
  }

  const bool may_lose_power_;
  const SoakOptions soak_ = soak_options(1);
  std::mt19937_64 random_{soak_.seed};
  int manual_repairs_ = 0;
  int lost_pages_ = 0;
  std::set<int> to_reset_;
  // The test network puts its last machine behind a NAT gateway, where no node should run. The network
  // therefore has one machine more than there are nodes.
  Network network_{kNodes + 1};
  std::vector<NodeFaults> faults_{kNodes};
  Cluster cluster_{options()};
  MixedWorkloadOptions workload_options_;
  std::optional<MixedWorkload> workload_;

 private:
  [[nodiscard]] ClusterOptions options() {
    ClusterOptions options = network_.cluster_options();
    options.nodes = kNodes;
    options.wrapper = [this](int node) {
      std::vector<std::string> words = network_.command_prefix(node);
      if (may_lose_power_) {
        std::ranges::copy(faults(node).wrapper(), std::back_inserter(words));
      }
      return words;
    };
    options.extra_flags = [this](int node) {
      return to_reset_.contains(node) ? std::vector<std::string>{"--insecure", "--reset"}
                                      : std::vector<std::string>{"--insecure"};
    };
    return options;
  }
};

// ---- Damaged files ----

struct DamageCase {
  DamageTarget target;
  Damage damage;
  bool while_running;
  const char* jetstream_result;
};

std::string name_of(const DamageCase& damage) {
  return fmt::format("{} {} {}", damage.target == DamageTarget::log ? "log" : "state",
                     damage.damage == Damage::flip_bits ? "with flipped bits" : "cut short",
                     damage.while_running ? "while it runs" : "while it is down");
}
void PrintTo(const DamageCase& damage, std::ostream* out) { *out << name_of(damage); }

class DamagedFiles : public FaultsSoakFixture, public ::testing::WithParamInterface<DamageCase> {
 protected:
  // Retries until a file of the node is damaged. flip_bit() searches random pages for a nonzero byte, and may
  // find none, because a log segment may consist mostly of zeros.
  void damage(int node) {
    EXPECT_TRUE(wait_until([&] { return try_to_damage(node); }))
        << "no file of node " << node << " was damaged";
  }

 private:
  [[nodiscard]] bool try_to_damage(int node) {
    const auto folder = cluster_.data_folder(node);
    bool is_damaged = false;
    for (const auto& file :
         GetParam().target == DamageTarget::log ? log_files(folder) : state_files(folder)) {
      if (GetParam().damage == Damage::truncation) {
        is_damaged = truncate_randomly(file, random_) || is_damaged;
      } else {
        for (int flip = 0; flip < kFlips; ++flip) {
          is_damaged = flip_bit(file, random_) || is_damaged;
        }
      }
    }
    return is_damaged;
  }
};

// Damages the files of two nodes, one of which is the leader.
TEST_P(DamagedFiles, DamageOnMinorityLosesNothing) {
  for (int round = 0; round < soak_.rounds && !HasFailure(); ++round) {
    workload_->wait_for_more(100);
    const int leader = cluster_.wait_for_leader();
    const std::vector<int> victims = {leader, cluster_.any_follower(leader)};
    // Restart the nodes before damaging their states. A clean shutdown moves the content of SQLite's WAL into
    // the database file, so that damage to that file hits current data.
    if (GetParam().target == DamageTarget::state) {
      cluster_.stop(victims, SIGTERM);
      std::ranges::for_each(victims, [this](int node) { cluster_.start(node); });
      std::ranges::for_each(victims, [this](int node) { wait_until_voter(cluster_, node); });
    }
    if (GetParam().while_running) {
      std::ranges::for_each(victims, [this](int node) { damage(node); });
      workload_->wait_for_more(100);
    }
    for (const int node : victims) {
      if (cluster_.is_running(node)) {
        cluster_.stop(node, SIGKILL);
      }
      if (!GetParam().while_running) {
        damage(node);
      }
    }
    workload_->wait_for_more(20);
    std::ranges::for_each(victims, [this](int node) { restart_and_repair(node); });
  }
  finish_and_report(name_of(GetParam()), GetParam().jetstream_result);
}

constexpr const char* kJetStreamBitFlips = "20,350 lost, 299,525 kept";
constexpr const char* kJetStreamTruncation = "acknowledged messages lost";
INSTANTIATE_TEST_SUITE_P(
    Each, DamagedFiles,
    ::testing::Values(DamageCase{DamageTarget::log, Damage::flip_bits, false, kJetStreamBitFlips},
                      DamageCase{DamageTarget::log, Damage::flip_bits, true, kJetStreamBitFlips},
                      DamageCase{DamageTarget::log, Damage::truncation, false, kJetStreamTruncation},
                      DamageCase{DamageTarget::log, Damage::truncation, true, kJetStreamTruncation},
                      DamageCase{DamageTarget::state, Damage::flip_bits, false, kJetStreamBitFlips},
                      DamageCase{DamageTarget::state, Damage::flip_bits, true, kJetStreamBitFlips},
                      DamageCase{DamageTarget::state, Damage::truncation, false, kJetStreamTruncation},
                      DamageCase{DamageTarget::state, Damage::truncation, true, kJetStreamTruncation}));

// A wiped node needs a snapshot, because the other nodes have compacted their logs. The test corrupts the
// snapshot while the node is receiving it.
class DamagedSnapshot : public FaultsSoakFixture {
 protected:
  DamagedSnapshot() : FaultsSoakFixture({.users = 32, .padding_bytes = 16'000}, false) {}

  [[nodiscard]] bool is_log_compacted(int node) const {
    return log_files(cluster_.data_folder(node)).front().filename() != "00000000000000000001.log";
  }
};

TEST_F(DamagedSnapshot, IsRejectedByReceiver) {
  const int victim = cluster_.any_follower(cluster_.wait_for_leader());
  EXPECT_TRUE(wait_until(
      [&] {
        return std::ranges::all_of(cluster_.all_but(victim),
                                   [&](int node) { return is_log_compacted(node); });
      },
      kLongTimeout));
  workload_->finish();  // Stop the workload, or else the state would grow while it is being copied.
  wipe_and_restart(cluster_, victim);
  const auto incoming = cluster_.data_folder(victim) / "incoming.db";
  const auto has_enough_arrived = [&incoming] {
    std::error_code missing;
    const std::uintmax_t size_bytes = std::filesystem::file_size(incoming, missing);
    return !missing && size_bytes >= kEnoughToDamage_bytes;
  };
  EXPECT_TRUE(wait_until(has_enough_arrived, kLongTimeout, std::chrono::milliseconds(1)));
  // Flip several bits, because a single flip may hit a byte that no row uses.
  for (int flip = 0; flip < kSnapshotFlips; ++flip) {
    flip_bit(incoming, random_);
  }
  EXPECT_TRUE(wait_until([&] { return cluster_.log(victim).contains("could not receive a snapshot"); },
                         kLongTimeout));
  wait_until_voter(cluster_, victim, kLongTimeout);
  finish_and_report("snapshot with flipped bits", "the whole stream deleted");
}

// ---- Power failures ----

class PowerFails : public FaultsSoakFixture {
 protected:
  void finish_after_power_loss(const std::string& kind, const std::string& jetstream_result) {
    finish_and_report(kind, jetstream_result);
    EXPECT_GT(lost_pages_, 0) << "no power failure lost an unsynced page";
  }
};

TEST_F(PowerFails, OnAllNodesAtOnceLosesNothing) {
  for (int round = 0; round < soak_.rounds && !HasFailure(); ++round) {
    workload_->wait_for_more(100);
    lose_power(cluster_.ids());
    cluster_.start_all();
    workload_->wait_for_more(20);
  }
  finish_after_power_loss("power lost everywhere", "committed writes lost");
}

// Tests that an acknowledged write survives a power failure on the only reachable node that stores it:
// 1. Two nodes (the lagging nodes) are isolated. The other three, a bare majority, acknowledge a write.
// 2. One of those three (the victim) loses power, and the other two (the holders) are isolated.
// 3. The lagging nodes are reconnected, and the victim restarts.
// 4. The victim and the two lagging nodes elect a leader, which must have the write.
class PowerFailsAtOne : public PowerFails {
 protected:
  using NodeAction = std::function<void(int node)>;

  // On a busy machine, an attempt may fail to leave the victim as the only reachable node with the write, so
  // a round makes up to kMaxAttempts attempts.
  void run(const NodeAction& isolate, const NodeAction& reconnect) {
    recipient_token_ = sign_up(*cluster_.client(), "recipient");
    sender_token_ = sign_up(*cluster_.client(), "sender");
    for (int round = 0; round < soak_.rounds && !HasFailure(); ++round) {
      bool has_happened = false;
      for (int attempt = 0; attempt < kMaxAttempts && !has_happened && !HasFailure(); ++attempt) {
        has_happened = try_scenario(choose_roles(round % 2 == 1), isolate, reconnect);
      }
      EXPECT_TRUE(has_happened) << "no attempt of round " << round
                                << " left the victim as the only reachable node with the write";
    }
    wait_until_all_are_voters();
  }

 private:
  static constexpr int kMaxAttempts = 5;
  // An attempt is abandoned if the lagging nodes have been isolated for this long, because the leader demotes
  // a voter after 10 seconds without a response. The three connected nodes would then be the only voters, and
  // no longer a bare majority.
  static constexpr std::chrono::seconds kMaxIsolation{8};

  struct Roles {
    std::vector<int> lagging;  // The two nodes that miss the write.
    int victim = 0;
    std::vector<int> holders;  // The two other nodes that store the write.
  };

  void wait_until_all_are_voters() {
    EXPECT_TRUE(wait_until([&] {
      return healthy_voters(cluster_, cluster_.wait_for_leader()).size() == kNodes;
    })) << "not all nodes are healthy voters";
  }

  // Chooses two followers as the lagging nodes, which the test isolates before it sends a write. If the test
  // isolated the leader, that write would have to wait for an election.
  [[nodiscard]] Roles choose_roles(bool is_victim_leader) {
    wait_until_all_are_voters();
    const int leader = cluster_.wait_for_leader();
    std::vector<int> followers = shuffled();
    std::erase(followers, leader);
    return {.lagging = {followers[0], followers[1]},
            .victim = is_victim_leader ? leader : followers[2],
            .holders = {is_victim_leader ? followers[2] : leader, followers[3]}};
  }

  // Sends a message through the bare majority, and returns its position, or 0 if it was not acknowledged. The
  // lagging nodes must miss the message. One test isolates them by freezing them, but the kernel of a frozen
  // node still receives appends, which the node processes when it is thawed. This method therefore first
  // sends filler messages, one at a time, until the leader has reached its limit of appends in flight and
  // sends no more entries to the lagging nodes.
  [[nodiscard]] std::uint64_t send_to_bare_majority(const Roles& roles, const std::string& body) {
    const auto sender = cluster_.client({roles.holders[0], roles.holders[1], roles.victim});
    sender->set_token(sender_token_);
    for (std::size_t sent = 0; sent < raft::FlowConfig{}.max_inflight_appends; ++sent) {
      if (send_text(*sender, "recipient", "filler") == 0) {
        return 0;
      }
    }
    return send_text(*sender, "recipient", body);
  }

  // Returns whether the node's log ends before `position` and its configuration still has five voters. Fewer
  // voters would mean that the leader has demoted a voter, which the scenario must avoid (see kMaxIsolation).
  // The method first waits until the node reports no leader, because by then the node has processed any
  // delayed appends.
  [[nodiscard]] bool has_missed(int node, std::uint64_t position) {
    std::optional<v1::GetStatusResponse> status;
    const bool is_leaderless = wait_until([&] {
      status = cluster_.status(node);
      return status.has_value() && status->leader_id() == 0;
    });
    EXPECT_TRUE(is_leaderless) << "node " << node << " does not report that it has no leader";
    return is_leaderless && status->log_entries() < position && all_voters(cluster_, node).size() == kNodes;
  }

  // Checks that the next leader has the acknowledged message `body`. The caller has isolated `roles.holders`,
  // the two nodes besides the victim that store the message. Only three of the five voters remain, so a
  // candidate needs the votes of all three.
  void expect_election_keeps(const Roles& roles, const std::string& body) {
    const std::vector<int> electorate = {roles.victim, roles.lagging[0], roles.lagging[1]};
    cluster_.wait_for_leader_among(electorate);
    const std::vector<MessageRecord> inbox = inbox_of(cluster_, electorate, recipient_token_);
    EXPECT_EQ(std::ranges::count(inbox, body, &MessageRecord::body), 1)
        << "the new leader must have the acknowledged message \"" << body << "\" exactly once";
    workload_->wait_for_more(50);
  }

  // Returns whether the victim ended up as the only reachable node with the write. In either case, all nodes
  // run and are connected afterwards.
  [[nodiscard]] bool try_scenario(const Roles& roles, const NodeAction& isolate,
                                  const NodeAction& reconnect) {
    const std::string body = fmt::format("stored on a bare majority in attempt {}", ++attempts_);
    const auto isolated_at = std::chrono::steady_clock::now();
    std::ranges::for_each(roles.lagging, isolate);
    const std::uint64_t position = send_to_bare_majority(roles, body);
    EXPECT_NE(position, 0U) << "three of five nodes did not acknowledge a message";
    lose_power({roles.victim});
    const bool is_in_time = std::chrono::steady_clock::now() - isolated_at < kMaxIsolation;
    if (!is_in_time) {
      cluster_.start(roles.victim);
      std::ranges::for_each(roles.lagging, reconnect);
      return false;
    }
    std::ranges::for_each(roles.holders, isolate);
    std::ranges::for_each(roles.lagging, reconnect);
    const bool is_missed =
        std::ranges::all_of(roles.lagging, [&](int node) { return has_missed(node, position); });
    cluster_.start(roles.victim);
    if (is_missed) {
      expect_election_keeps(roles, body);
    }
    std::ranges::for_each(roles.holders, reconnect);
    return is_missed;
  }

  std::string sender_token_;
  std::string recipient_token_;
  int attempts_ = 0;
};

TEST_F(PowerFailsAtOne, LosesNothingWhileOthersAreFrozen) {
  run([this](int node) { cluster_.freeze(node); }, [this](int node) { cluster_.thaw(node); });
  finish_after_power_loss("power lost at one, others frozen", "nodes disagree permanently");
}

TEST_F(PowerFailsAtOne, LosesNothingWhileOthersAreCutOff) {
  run([this](int node) { network_.cut_from_peers(node); },
      [this](int node) { network_.heal_from_peers(node); });
  finish_after_power_loss("power lost at one, others cut off", "nodes disagree permanently");
}

}  // namespace
}  // namespace parley::testing
