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
#include <optional>
#include <ostream>
#include <random>
#include <set>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "tests/process/support/cluster.h"
#include "tests/process/support/membership_helpers.h"
#include "tests/process/support/namespace_network.h"
#include "tests/process/support/node_faults.h"
#include "tests/soak/support/file_corruption.h"
#include "tests/soak/support/soak_run.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

constexpr int kNodes = 5;
constexpr int kFlips = 3;  // The number of bits flipped in each file.
constexpr int kSnapshotFlips = 10;
constexpr std::uintmax_t kEnoughToDamage_bytes = 1024 * 1024;
constexpr std::chrono::minutes kLong{10};

enum class Part : std::uint8_t { log, state };
enum class Damage : std::uint8_t { bits, cut };

// Five nodes whose links can be cut and whose power can fail, with a workload of sends and reads.
class Ground : public ::testing::Test {
 protected:
  Ground() : Ground({.people = 8, .habits = {.reads = 20}}, true) {}
  // `may_lose_power` slows the nodes down, because the fault library then saves a copy of each unsynced page.
  Ground(CrowdOptions crowd, bool may_lose_power)
      : may_lose_power_(may_lose_power), crowd_options_(std::move(crowd)) {
    crowd_options_.seed = run_.seed;
  }
  void SetUp() override {
    cluster_.wait_for_leader();
    crowd_.emplace(cluster_, crowd_options_);
  }

  [[nodiscard]] NodeFaults& faults(int node) { return faults_[static_cast<std::size_t>(node - 1)]; }

  [[nodiscard]] std::vector<int> shuffled() {
    std::vector<int> nodes = cluster_.ids();
    std::ranges::shuffle(nodes, random_);
    return nodes;
  }

  // Cuts the power of `nodes` while each is in the middle of a log write, so that their unsynced pages are
  // lost.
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

  // Restarts the node and repairs it as an operator would. A node with a damaged log correctly refuses to
  // start, and is restarted with --reset. A node with a damaged state may repair itself; if it does not, its
  // state files are deleted.
  void bring_back(int node) {
    if (!cluster_.is_running(node)) {
      cluster_.start(node);
    }
    if (wait_until(
            [&] { return !cluster_.is_running(node) || voters_seen_by(cluster_, node).contains(node); }) &&
        cluster_.is_running(node)) {
      return;
    }
    ++mended_by_hand_;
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
    wait_until_it_votes(cluster_, node);
  }

  void end(const std::string& kind, const std::string& published) {
    for (const int node : cluster_.ids()) {
      bring_back(node);
    }
    std::string name = kind;
    std::ranges::replace(name, ' ', '-');
    const Verdict verdict =
        conclude(cluster_, *crowd_, cluster_.ids(), fmt::format("{}-{}", name, run_.seed));
    say("{}: {} acknowledged, {} lost, {} doubled, {} diverged, {} other flaws ({} nodes were mended by "
        "hand, "
        "{} "
        "unsynced pages were lost). JetStream: {}",
        kind, crowd_->acknowledged(), verdict[Flaw::lost], verdict[Flaw::doubled], verdict[Flaw::diverged],
        verdict[Flaw::reordered] + verdict[Flaw::misread], mended_by_hand_, lost_pages_, published);
  }

  const bool may_lose_power_;
  const RunOptions run_ = run_options(1);
  std::mt19937_64 random_{run_.seed};
  int mended_by_hand_ = 0;
  int lost_pages_ = 0;
  std::set<int> to_reset_;
  // One spare machine, so that no node runs on the last machine, which is behind a gateway.
  Network network_{kNodes + 1};
  std::vector<NodeFaults> faults_{kNodes};
  Cluster cluster_{options()};
  CrowdOptions crowd_options_;
  std::optional<Crowd> crowd_;

 private:
  [[nodiscard]] ClusterOptions options() {
    ClusterOptions options = network_.cluster_options();
    options.nodes = kNodes;
    options.wrapper = [this](int node) {
      std::vector<std::string> words = network_.on(node);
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
  Part part;
  Damage damage;
  bool while_running;
  const char* published;
};

std::string name_of(const DamageCase& damage) {
  return fmt::format("{} {} {}", damage.part == Part::log ? "log" : "state",
                     damage.damage == Damage::bits ? "with flipped bits" : "cut short",
                     damage.while_running ? "while it runs" : "while it is down");
}
void PrintTo(const DamageCase& damage, std::ostream* out) { *out << name_of(damage); }

class DamagedFiles : public Ground, public ::testing::WithParamInterface<DamageCase> {
 protected:
  void damage(int node) {
    const auto folder = cluster_.data_folder(node);
    for (const auto& file : GetParam().part == Part::log ? log_files(folder) : state_files(folder)) {
      if (GetParam().damage == Damage::cut) {
        cut_short(file, random_);
      } else {
        for (int flip = 0; flip < kFlips; ++flip) {
          flip_bit(file, random_);
        }
      }
    }
  }
};

// Damages the files of two nodes, one of which is the leader.
TEST_P(DamagedFiles, DamageOnMinorityLosesNothing) {
  for (int round = 0; round < run_.rounds && !HasFailure(); ++round) {
    crowd_->wait_for_more(100);
    const int leader = cluster_.wait_for_leader();
    const std::vector<int> victims = {leader, cluster_.any_follower(leader)};
    // Restart the nodes first, because a clean shutdown moves the content of SQLite's WAL into the database
    // file.
    if (GetParam().part == Part::state) {
      cluster_.stop(victims, SIGTERM);
      std::ranges::for_each(victims, [this](int node) { cluster_.start(node); });
      std::ranges::for_each(victims, [this](int node) { wait_until_it_votes(cluster_, node); });
    }
    if (GetParam().while_running) {
      std::ranges::for_each(victims, [this](int node) { damage(node); });
      crowd_->wait_for_more(100);
    }
    for (const int node : victims) {
      if (cluster_.is_running(node)) {
        cluster_.stop(node, SIGKILL);
      }
      if (!GetParam().while_running) {
        damage(node);
      }
    }
    crowd_->wait_for_more(20);
    std::ranges::for_each(victims, [this](int node) { bring_back(node); });
  }
  end(name_of(GetParam()), GetParam().published);
}

constexpr const char* kBits = "20,350 lost, 299,525 kept";
constexpr const char* kCut = "acknowledged messages lost";
INSTANTIATE_TEST_SUITE_P(Each, DamagedFiles,
                         ::testing::Values(DamageCase{Part::log, Damage::bits, false, kBits},
                                           DamageCase{Part::log, Damage::bits, true, kBits},
                                           DamageCase{Part::log, Damage::cut, false, kCut},
                                           DamageCase{Part::log, Damage::cut, true, kCut},
                                           DamageCase{Part::state, Damage::bits, false, kBits},
                                           DamageCase{Part::state, Damage::bits, true, kBits},
                                           DamageCase{Part::state, Damage::cut, false, kCut},
                                           DamageCase{Part::state, Damage::cut, true, kCut}));

// A wiped node needs a snapshot, because the other nodes have compacted their logs. The test corrupts the
// snapshot while the node is receiving it.
class DamagedSnapshot : public Ground {
 protected:
  DamagedSnapshot() : Ground({.people = 32, .padding_bytes = 16'000}, false) {}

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
      kLong));
  crowd_->finish();  // Otherwise the state would grow while it is being copied.
  lose_disk(cluster_, victim);
  const auto incoming = cluster_.data_folder(victim) / "incoming.db";
  const auto has_come = [&incoming] {
    std::error_code missing;
    const std::uintmax_t size_bytes = std::filesystem::file_size(incoming, missing);
    return !missing && size_bytes >= kEnoughToDamage_bytes;
  };
  EXPECT_TRUE(wait_until(has_come, kLong, std::chrono::milliseconds(1)));
  // Flip several bits, because a single flip may hit a byte that no row uses.
  for (int flip = 0; flip < kSnapshotFlips; ++flip) {
    flip_bit(incoming, random_);
  }
  EXPECT_TRUE(wait_until([&] { return cluster_.log(victim).contains("was not taken"); }, kLong));
  wait_until_it_votes(cluster_, victim, kLong);
  end("snapshot with flipped bits", "the whole stream deleted");
}

// ---- Power failures ----

class PowerFails : public Ground {
 protected:
  void end_without_power(const std::string& kind, const std::string& published) {
    end(kind, published);
    EXPECT_GT(lost_pages_, 0) << "the power failed between two writes each time";
  }
};

TEST_F(PowerFails, OnAllNodesAtOnceLosesNothing) {
  for (int round = 0; round < run_.rounds && !HasFailure(); ++round) {
    crowd_->wait_for_more(100);
    lose_power(cluster_.ids());
    cluster_.start_all();
    crowd_->wait_for_more(20);
  }
  end_without_power("power lost everywhere", "committed writes lost");
}

// Two nodes are isolated while the other three acknowledge writes. One of those three loses power and
// restarts, and must then form a majority with the two nodes that missed the writes.
class PowerFailsAtOne : public PowerFails {
 protected:
  template <class Hide, class Show>
  void run(const Hide& hide, const Show& show) {
    for (int round = 0; round < run_.rounds && !HasFailure(); ++round) {
      const std::vector<int> nodes = shuffled();
      hide(nodes[0]);
      hide(nodes[1]);
      crowd_->wait_for_more(50);
      lose_power({nodes[2]});
      cluster_.start(nodes[2]);
      show(nodes[0]);
      show(nodes[1]);
      // A node that was isolated for long has been demoted. Wait until all nodes are voters again.
      EXPECT_TRUE(wait_until([&] { return voters_that_count(cluster_, nodes[3]).size() == kNodes; }));
      hide(nodes[3]);
      hide(nodes[4]);
      crowd_->wait_for_more(50);
      show(nodes[3]);
      show(nodes[4]);
      EXPECT_TRUE(wait_until([&] { return voters_that_count(cluster_, nodes[2]).size() == kNodes; }));
    }
  }
};

TEST_F(PowerFailsAtOne, LosesNothingWhileOthersAreFrozen) {
  run([this](int node) { cluster_.freeze(node); }, [this](int node) { cluster_.thaw(node); });
  end_without_power("power lost at one, others frozen", "nodes disagree for good");
}

TEST_F(PowerFailsAtOne, LosesNothingWhileOthersAreCutOff) {
  run([this](int node) { network_.cut_from_peers(node); },
      [this](int node) { network_.heal_from_peers(node); });
  end_without_power("power lost at one, others cut off", "nodes disagree for good");
}

}  // namespace
}  // namespace parley::testing
