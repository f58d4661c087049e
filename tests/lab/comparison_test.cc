#include "lab/experiment/comparison.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <sstream>
#include <utility>

#include "lab/experiment/comparison_report.h"
#include "lab/experiment/run.h"
#include "lab/protocols/registry.h"
#include "lab/trace/examples.h"

namespace parley::lab {
namespace {

using ::testing::HasSubstr;

// Summarizes the faults that occur in the generated schedules of one FaultKind.
struct Ingredients {
  std::size_t most_servers_down = 0;
  bool has_cut = false;
  bool has_overlap = false;
  bool operator==(const Ingredients&) const = default;
};

Ingredients ingredients_of(FaultKind kind) {
  Ingredients found;
  for (std::uint64_t index = 0; index < 1200; ++index) {
    if (fault_kind_of(index) != kind) {
      continue;
    }
    std::set<ServerId> down;
    for (const Step& step : generate_schedule(1, index).steps) {
      if (const auto* const crash = std::get_if<CrashStep>(&step.action)) {
        down.insert(crash->server);
      }
      if (const auto* const restart = std::get_if<RestartStep>(&step.action)) {
        down.erase(restart->server);
      }
      found.most_servers_down = std::max(found.most_servers_down, down.size());
      found.has_cut = found.has_cut || std::holds_alternative<CutStep>(step.action);
      found.has_overlap = found.has_overlap || step.wait < Duration(100);
    }
  }
  return found;
}

// Compares only the three built-in protocols, so that registering another one does not change the results.
const Comparison& small_comparison() {
  static const Comparison kComparison = compare_protocols(
      std::vector{*find_protocol("bully"), *find_protocol("write-to-all"), *find_protocol("raft")},
      {.schedules = 600, .seed = 1});
  return kComparison;
}

TEST(LabScheduleGenerator, EachKindContainsItsFaultsAndNoOthers) {
  EXPECT_EQ(ingredients_of(FaultKind::none), (Ingredients{0, false, false}));
  EXPECT_EQ(ingredients_of(FaultKind::concurrency), (Ingredients{0, false, true}));
  EXPECT_EQ(ingredients_of(FaultKind::clean_crashes), (Ingredients{1, false, false}));
  EXPECT_EQ(ingredients_of(FaultKind::rough_crashes), (Ingredients{3, false, true}));
  EXPECT_EQ(ingredients_of(FaultKind::partitions), (Ingredients{0, true, false}));
  EXPECT_EQ(ingredients_of(FaultKind::everything), (Ingredients{3, true, true}));
}

TEST(LabScheduleGenerator, RequestsDoNotOverlapWhereTheKindSaysSo) {
  for (std::uint64_t index = 0; index < 120; ++index) {
    const FaultKind kind = fault_kind_of(index);
    if (kind != FaultKind::none && kind != FaultKind::clean_crashes && kind != FaultKind::partitions) {
      continue;
    }
    for (const Protocol& protocol : all_protocols()) {
      std::size_t invoked_in = 0;
      for (const Event& event : record_run(protocol, generate_schedule(1, index)).events) {
        if (std::holds_alternative<Invocation>(event.what)) {
          invoked_in = event.step;
        }
        if (std::holds_alternative<Completion>(event.what)) {
          ASSERT_EQ(event.step, invoked_in) << protocol.name << ", schedule " << index;
        }
      }
    }
  }
}

TEST(LabComparison, RecordingARunDoesNotChangeIt) {
  for (const Protocol& protocol : all_protocols()) {
    for (std::uint64_t index = 0; index < 60; ++index) {
      const Schedule schedule = generate_schedule(2, index);
      std::vector<Promise> recorded;
      for (const Violation& violation : record_run(protocol, schedule).violations) {
        recorded.push_back(violation.promise);
      }
      EXPECT_EQ(recorded, judge_run(protocol, schedule).broken) << protocol.name << ", schedule " << index;
    }
  }
}

// The table must be the same on every machine. After a deliberate change to a protocol, the simulator or the
// generator, paste the new table here, and update the one in docs/lab/index.md.
TEST(LabComparison, ASeedDeterminesTheTable) {
  EXPECT_EQ("\n" + format_comparison_table(small_comparison()), R"(
Runs that broke each promise, by kind of fault (600 schedules, seed 1)

bully                 no-faults  concurrency  clean-crashes  rough-crashes  partitions  everything
  all runs                  100          100            100            100         100         100
  nothing-lost                0            0              0              2           8          11
  nothing-twice               0            0              0              0           0           0
  one-order                   0            0              0              0           0           0
  no-stale-read               0            0              0              1           9          15
  replicas-equal              0            0              0              2           8          12
  sends acknowledged     100.0%       100.0%         100.0%          95.3%       94.0%       88.3%
  reads answered         100.0%       100.0%         100.0%          98.2%       93.4%       88.6%

write-to-all          no-faults  concurrency  clean-crashes  rough-crashes  partitions  everything
  all runs                  100          100            100            100         100         100
  nothing-lost                0            0              0              6          70          45
  nothing-twice               0            0              0              0           0           0
  one-order                   0           19              0              1           0           0
  no-stale-read               0            0              0              1          20          18
  replicas-equal              0           19              0              1          70          34
  sends acknowledged     100.0%       100.0%         100.0%          93.8%       94.0%       84.1%
  reads answered         100.0%       100.0%         100.0%          98.2%       93.4%       90.8%

raft                  no-faults  concurrency  clean-crashes  rough-crashes  partitions  everything
  all runs                  100          100            100            100         100         100
  nothing-lost                0            0              0              0           0           0
  nothing-twice               0            0              0              0           0           0
  one-order                   0            0              0              0           0           0
  no-stale-read               0            0              0              0           0           0
  replicas-equal              0            0              0              0           0           0
  sends acknowledged     100.0%       100.0%         100.0%          83.2%       69.0%       67.3%
  reads answered         100.0%       100.0%         100.0%          78.8%       70.4%       65.9%

Availability and cost

                                 requests answered with
                       1 server   2 servers   3 servers  messages per write  round trips per write
bully                    100.0%      100.0%      100.0%                 6.0                    3.0
write-to-all             100.0%      100.0%      100.0%                 6.0                    2.0
raft                       0.0%      100.0%      100.0%                 6.0                    2.0
)");
}

// Checks that Raft also makes progress, because a protocol that answered no request would keep every promise.
TEST(LabComparison, RaftAnswersMostRequestsUnderEveryKindOfFault) {
  const ProtocolResults& raft = small_comparison().protocols.back();
  ASSERT_EQ(raft.name, "raft");
  for (const FaultKind kind : kAllFaultKinds) {
    const bool always_has_majority =
        kind == FaultKind::none || kind == FaultKind::concurrency || kind == FaultKind::clean_crashes;
    const std::uint64_t minimum_percent = always_has_majority ? 100 : 60;
    const RunCounts& counts = raft.by_fault[std::to_underlying(kind)];
    for (const Availability& availability : {counts.sends, counts.reads}) {
      EXPECT_GT(availability.requests, counts.runs) << fault_kind_name(kind);
      EXPECT_GE(100 * availability.answered, minimum_percent * availability.requests)
          << fault_kind_name(kind);
    }
  }
}

TEST(LabComparison, TheSeedMattersAndTheNumberOfThreadsDoesNot) {
  const auto compare = [](std::uint64_t seed, unsigned threads) {
    return compare_protocols(all_protocols(), {.schedules = 60, .seed = seed, .threads = threads}).protocols;
  };
  const std::vector<ProtocolResults> results = compare(3, 1);
  EXPECT_EQ(compare(3, 5), results);
  EXPECT_NE(compare(4, 1), results);
}

TEST(LabComparison, ExactlyTheBrokenPromisesHaveACounterexample) {
  const std::vector<Example> examples = all_examples();
  for (const ProtocolResults& results : small_comparison().protocols) {
    for (const Promise promise : kAllPromises) {
      const std::string name = results.name + "-" + std::string(promise_name(promise));
      EXPECT_EQ(std::ranges::count(examples, name, &Example::name) == 1, results.runs_that_broke(promise) > 0)
          << name;
    }
  }
}

TEST(LabComparison, TheTableFitsATerminalAndReportsStorms) {
  const std::string table = format_comparison_table(
      compare_protocols(std::span(find_protocol("bully-latest-commit"), 1), {.schedules = 30}));
  EXPECT_THAT(table, HasSubstr("stopped (storm)"));
  std::istringstream lines(table);
  for (std::string line; std::getline(lines, line);) {
    EXPECT_LE(line.size(), 100) << line;
  }
}

TEST(LabComparison, TheJsonHoldsEveryCount) {
  ProtocolResults results{.name = "p",
                          .title = "P",
                          .availability_and_cost = {.availability = {{{9, 8}}}, .write_cost = {5, 6, 7}}};
  results.by_fault[1] = {
      .runs = 20, .stopped = 10, .broken = {1, 2, 3, 4, 5}, .sends = {40, 30}, .reads = {60, 50}};
  std::string json = format_comparison_json({.schedules = 20, .seed = 3, .protocols = {results}});
  std::erase_if(json, [](char c) { return c == ' ' || c == '\n'; });
  EXPECT_THAT(json, HasSubstr(R"({"schedules":20,"seed":3,"protocols":[{"name":"p","title":"P","faults":{)"));
  EXPECT_THAT(json,
              HasSubstr(R"("concurrency":{"runs":20,"stopped":10,"broken":{"nothing-lost":1,)"
                        R"("nothing-twice":2,"one-order":3,"no-stale-read":4,"replicas-equal":5},)"
                        R"("sends":{"requests":40,"answered":30},"reads":{"requests":60,"answered":50}})"));
  EXPECT_THAT(json, HasSubstr(R"("availability":[{"servers_alive":1,"requests":9,"answered":8},)"));
  EXPECT_THAT(json, HasSubstr(R"("write_cost":{"writes":5,"messages":6,"hops":7})"));
}

}  // namespace
}  // namespace parley::lab
