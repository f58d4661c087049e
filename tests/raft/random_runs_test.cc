// Runs the commands of the golden scripts in random order. This produces crashes, slow disks, partitions,
// membership changes, compactions, snapshots, and lost, duplicated and reordered messages. ScriptedCluster
// checks all invariants after every command. At the end all faults are healed, and the cluster must commit a
// new entry on every voter. The simulator in tests/sim covers more, but this test is fast and needs only
// src/raft.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <string>
#include <vector>

#include "raft/random.h"
#include "scripted_cluster.h"

namespace parley::raft::testing {
namespace {

// Makes a seeded sequence of calls that are valid in any state, and returns the core's outputs.
std::vector<Output> feed_random_inputs(Core& core, std::uint64_t seed) {
  constexpr std::uint64_t kFirstReadId = 1'000'000'000;  // Above all read ids that RandomRun uses.
  Random random(seed);
  std::vector<Output> outputs;
  for (std::uint64_t i = 0; i < 20; ++i) {
    const std::uint64_t choice = random.below(4);
    if (choice == 0) {
      core.tick();
    } else if (choice == 1) {
      [[maybe_unused]] const auto index = core.propose(Payload(fmt::format("value {}", i)));
    } else if (choice == 2) {
      core.read(kFirstReadId + i);
    } else {
      outputs.push_back(core.take_output());
    }
  }
  outputs.push_back(core.take_output());
  return outputs;
}

// Checks that Core behaves as a value. Copies that get the same inputs stay equal and produce the same
// outputs, a copy that gets another input differs, and the original is unaffected. Returns a description of
// the first violation, or "".
std::string check_value_semantics(const Core& core, std::uint64_t seed) {
  const Core before = core;  // NOLINT(performance-unnecessary-copy-initialization): the copy is the test
  const std::uint64_t hash_before = core.hash();
  if (before.hash() != hash_before || !(before == core)) {
    return "a copy differs";
  }
  Core one = core;
  Core other = core;
  if (feed_random_inputs(one, seed) != feed_random_inputs(other, seed)) {
    return "copies that hear the same say something else";
  }
  if (!(one == other) || one.hash() != other.hash()) {
    return "copies that hear the same differ";
  }
  if (!(core == before) || core.hash() != hash_before) {
    return "a copy shares something with its original";
  }
  const auto& voters = core.configuration().voters;
  const auto peer =
      std::ranges::find_if(voters, [&](const Member& member) { return member.id != core.config().self.id; });
  if (peer == voters.end()) {
    return "";
  }
  other.step({.from = *peer,
              .to = core.config().self,
              .term = Term(other.term().value() + 1),
              .body = HeartbeatRequest{.commit = {}, .round = 0}});
  if (one == other || one.hash() == other.hash()) {
    return "a message from a new leader did not change the hash";
  }
  return "";
}

// One seeded run of a cluster under random commands.
class RandomRun {
 public:
  // Every fourth seed has the full rate of faults. The other seeds have a half, a quarter or an eighth of it.
  RandomRun(std::uint64_t seed, int nodes) : random_(seed), fault_divisor_(1U << (seed % 4)) {
    std::string voters;
    for (int i = 1; i <= nodes; ++i) {
      names_.push_back(std::to_string(i));
      voters += (i > 1 ? "," : "") + names_.back();
    }
    // Use small limits, so that windows fill up, caches evict entries and the state machine falls behind.
    run("cluster voters=" + voters +
        " election=6 heartbeat=2 cached=3 max_cached_bytes=300 max_inflight_appends=3 max_append_entries=3 "
        "max_uncommitted_bytes=2000 max_unapplied_bytes=300");
  }

  void run_steps(int steps) {
    for (int i = 0; i < steps && violation_.empty(); ++i) {
      if (random_.below(100) == 0) {
        provoke_election();
      }
      run(random_command());
      if (i % 64 == 0) {
        check_values(static_cast<std::uint64_t>(i));
      }
    }
  }

  // Ends all faults and gives the cluster time to elect a leader. Then proposes and replicates a final entry,
  // whose data is "last".
  void heal() {
    run("heal");
    for (const std::string& name : names_) {
      if (!cluster_.nodes().at(name).core) {
        run("restart " + name);
      }
      run("may-campaign " + name);
      run("apply " + name + " hold=false");
      run("fetch " + name + " hold=false");
    }
    for (int i = 0; i < 300 && violation_.empty(); ++i) {
      run("tick");
      run("stabilize");
      for (const std::string& name : names_) {
        run("install " + name);
      }
    }
    run("stabilize");
    for (const std::string& name : names_) {
      if (cluster_.nodes().at(name).core->role() == Role::leader) {
        run("propose " + name + " last");
      }
    }
    for (int i = 0; i < 10; ++i) {
      run("tick");
      run("stabilize");
    }
  }

  // Returns "" if the leader has applied the run's final entry, whose data is "last", and all its voters have
  // applied the same entries. Otherwise describes the difference.
  [[nodiscard]] std::string check_convergence() const {
    const ScriptNode* leader = nullptr;
    for (const auto& [name, node] : cluster_.nodes()) {
      if (node.core->role() == Role::leader) {
        leader = &node;
      }
    }
    if (leader == nullptr) {
      return "no leader";
    }
    if (leader->applied.empty() || leader->applied.back().data.view() != "last") {
      return "the last entry is not there";
    }
    for (const auto& [name, node] : cluster_.nodes()) {
      const auto& voters = leader->core->configuration().voters;
      if (std::ranges::find(voters, node.config.self) == voters.end()) {
        continue;
      }
      if (node.applied != leader->applied) {
        return "node " + name + " has applied something else";
      }
    }
    return "";
  }

  [[nodiscard]] const std::string& violation() const { return violation_; }
  [[nodiscard]] const std::map<std::string, int>& event_counts() const { return event_counts_; }
  [[nodiscard]] std::string recent_trace() const {
    std::string text;
    const std::size_t from = trace_.size() > 150 ? trace_.size() - 150 : 0;
    for (std::size_t i = from; i < trace_.size(); ++i) {
      text += trace_[i];
    }
    return text;
  }

 private:
  void check_values(std::uint64_t seed) {
    for (const auto& [name, node] : cluster_.nodes()) {
      if (!node.core) {
        continue;
      }
      const std::string problem = check_value_semantics(*node.core, seed);
      if (!problem.empty()) {
        violation_ = "node " + name + ": " + problem;
      }
      ++event_counts_["(compared)"];
    }
  }

  // Provokes a change of leader: most nodes forget their leader, and a random node campaigns.
  void provoke_election() {
    for (const std::string& name : names_) {
      if (cluster_.nodes().at(name).core && random_.below(4) != 0) {
        run("forget-leader " + name);
      }
    }
    const std::string name = any_node();
    if (cluster_.nodes().at(name).core) {
      run("campaign " + name);
    }
  }

  std::string run(const std::string& line) {
    const std::string printed = cluster_.run(line);
    trace_.push_back("> " + line + "\n" + printed);
    ++event_counts_[line.substr(0, line.find(' '))];
    if (printed.contains("committed")) {
      ++event_counts_["(committed)"];
    }
    if (printed.contains(" at ")) {
      ++event_counts_["(read answered)"];
    }
    if (printed.contains("installed")) {
      ++event_counts_["(installed)"];
    }
    if (line.starts_with("propose-configuration") && printed.empty()) {
      ++event_counts_["(reconfigured)"];
    }
    if (printed.contains("fetch from")) {
      ++event_counts_["(fetched)"];
    }
    if (printed.contains("BROKEN")) {
      violation_ = printed;
    }
    return printed;
  }

  std::string any_node() { return names_[random_.below(names_.size())]; }

  std::string any_voters() {
    std::vector<std::string> chosen;
    while (chosen.size() < 2) {
      chosen.clear();
      for (const std::string& name : names_) {
        if (random_.below(3) != 0) {
          chosen.push_back(name);
        }
      }
    }
    std::string text;
    for (const std::string& name : chosen) {
      text += (text.empty() ? "" : ",") + name;
    }
    return text;
  }

  std::string random_command() {
    const std::string name = any_node();
    const ScriptNode& node = cluster_.nodes().at(name);
    const std::uint64_t dice = random_.below(1000);
    if (!node.core) {
      return dice < 150 ? fmt::format("restart {} lose={}", name, random_.below(4)) : "deliver count=2";
    }
    if (dice < 160) {
      return "tick " + name;
    }
    if (dice < 380) {
      return "output " + name;
    }
    if (dice < 530) {
      return node.writes.empty() ? "output " + name : "persist " + name + " count=1";
    }
    if (dice < 760) {
      return fmt::format("deliver count={}", 1 + random_.below(6));
    }
    if (dice < 800) {
      return fmt::format("deliver to={} count=3", name);
    }
    if (dice < 860) {
      return random_.below(fault_divisor_) == 0 ? random_fault(name, dice) : "deliver count=4";
    }
    return random_call(name, dice);
  }

  std::string random_fault(const std::string& name, std::uint64_t dice) {
    if (dice < 815) {
      return fmt::format("drop to={} count={}", name, 1 + random_.below(4));
    }
    if (dice < 825) {
      return "duplicate from=" + name;
    }
    if (dice < 835) {
      return "reorder to=" + name;
    }
    if (dice < 845) {
      return fmt::format("crash {} stored={}", name, random_.below(3));
    }
    if (dice < 850) {
      return "isolate " + name;
    }
    return "heal";
  }

  std::string random_call(const std::string& name, std::uint64_t dice) {
    const std::string other = any_node();
    if (dice < 905) {
      return fmt::format("propose {} p{} count={}", name, next_id_++, 1 + random_.below(4));
    }
    if (dice < 935) {
      return fmt::format("read {} id={}", name, next_id_++);
    }
    if (dice < 945) {
      return "heal";
    }
    if (dice < 955) {
      return fmt::format("transfer {} to={}", name, other);
    }
    if (dice < 960) {
      return "compact " + name + (random_.below(2) == 0 ? " disk=later" : "");
    }
    if (dice < 965) {
      return "install " + name;
    }
    if (dice < 975) {
      return "propose-configuration " + name + " voters=" + any_voters();
    }
    if (dice < 980) {
      return fmt::format("apply {} hold={}", name, random_.below(2) == 0 ? "true" : "false");
    }
    if (dice < 985) {
      return fmt::format("{} {}", random_.below(2) == 0 ? "forget-leader" : "campaign", name);
    }
    if (dice < 988) {
      return fmt::format("{} {}", random_.below(2) == 0 ? "step-down" : "may-campaign", name);
    }
    if (dice < 991) {
      return fmt::format("may-defer-commit-notice {} allowed={}", name, random_.below(2) == 0);
    }
    return "fetch " + name;
  }

  Random random_;
  std::uint64_t fault_divisor_;
  std::vector<std::string> names_;
  ScriptedCluster cluster_;
  std::uint64_t next_id_ = 1;
  std::vector<std::string> trace_;
  std::map<std::string, int> event_counts_;
  std::string violation_;
};

const std::vector<std::string> kMustHappen = {
    "crash",   "restart", "drop",    "duplicate",   "reorder",         "isolate",   "transfer",
    "compact", "read",    "propose", "(committed)", "(read answered)", "(fetched)", "(compared)"};

std::map<std::string, int> run_seeds(std::uint64_t first_seed, std::uint64_t seeds, int nodes, int steps) {
  std::map<std::string, int> totals;
  for (std::uint64_t seed = first_seed; seed < first_seed + seeds; ++seed) {
    RandomRun random_run(seed, nodes);
    random_run.run_steps(steps);
    EXPECT_EQ(random_run.violation(), "") << "seed " << seed << "\n" << random_run.recent_trace();
    random_run.heal();
    EXPECT_EQ(random_run.violation(), "") << "healing, seed " << seed << "\n" << random_run.recent_trace();
    EXPECT_EQ(random_run.check_convergence(), "") << "seed " << seed << "\n" << random_run.recent_trace();
    if (::testing::Test::HasFailure()) {
      break;
    }
    for (const auto& [event, times] : random_run.event_counts()) {
      totals[event] += times;
    }
  }
  return totals;
}

// Checks that each kind of event occurred at least once, because otherwise the runs did not test it.
void expect_happened(const std::map<std::string, int>& counts, const std::vector<std::string>& events) {
  for (const std::string& name : events) {
    const int times = counts.contains(name) ? counts.at(name) : 0;
    EXPECT_GT(times, 0) << name;
    ::testing::Test::RecordProperty(name, times);
  }
}

// Multiplies the number of runs by the environment variable PARLEY_RUNS_FACTOR, if it is set.
std::uint64_t scaled_run_count(std::uint64_t count) {
  const char* factor = std::getenv("PARLEY_RUNS_FACTOR");  // NOLINT(concurrency-mt-unsafe): one thread
  return factor == nullptr ? count : count * std::stoull(factor);
}

TEST(RandomRuns, ThreeNodes) {
  const auto event_counts = run_seeds(1, scaled_run_count(60), 3, 1500);
  expect_happened(event_counts, kMustHappen);
  expect_happened(event_counts, {"(installed)", "(reconfigured)"});
}
TEST(RandomRuns, FiveNodes) {
  const auto event_counts = run_seeds(1'000'000, scaled_run_count(30), 5, 2000);
  expect_happened(event_counts, kMustHappen);
  expect_happened(event_counts, {"(installed)", "(reconfigured)"});
}
// With two nodes, every commit needs both. Neither node can fall behind the committed entries, so neither
// ever needs a snapshot.
TEST(RandomRuns, TwoNodes) {
  expect_happened(run_seeds(2'000'000, scaled_run_count(20), 2, 1000), kMustHappen);
}

}  // namespace
}  // namespace parley::raft::testing
