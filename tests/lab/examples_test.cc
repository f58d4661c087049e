// Checks that each trace in src/lab/counterexamples still shows what its title says.
#include "lab/trace/examples.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>

#include "lab/checkers/promises.h"
#include "lab/experiment/run.h"
#include "lab/protocols/registry.h"
#include "tests/support/test_environment.h"

namespace parley::lab {
namespace {

using ::testing::ElementsAre;

Trace example_named(std::string_view name) {
  const std::vector<Example> examples = all_examples();
  return examples
      .at(static_cast<std::size_t>(std::ranges::find(examples, name, &Example::name) - examples.begin()))
      .trace;
}

bool is_shortest_counterexample(const Example& example) {
  const Trace& trace = example.trace;
  return trace.broken_promise &&
         example.name == trace.protocol + "-" + std::string(promise_name(*trace.broken_promise));
}

// Returns whether each request of the schedule succeeded, in the order in which the requests ended.
std::vector<bool> outcomes_under(std::string_view protocol, const Schedule& schedule) {
  std::vector<bool> outcomes;
  for (const Event& event : record_run(*find_protocol(protocol), schedule).events) {
    if (const auto* const completion = std::get_if<Completion>(&event.what)) {
      outcomes.push_back(completion->succeeded);
    }
  }
  // Drop the reads that the simulator adds at the end of a run.
  outcomes.resize(outcomes.size() - kSimulatedServers);
  return outcomes;
}

TEST(LabExamples, EveryFileIsEmbeddedAndReadyForLearners) {
  std::vector<std::string> files;
  for (const auto& file :
       std::filesystem::directory_iterator(parley::testing::repository_root() / "src/lab/counterexamples")) {
    files.push_back(file.path().stem());
  }
  std::vector<std::string> names;
  for (const Example& example : all_examples()) {
    names.push_back(example.name);
    EXPECT_LE(example.trace.schedule.steps.size(), 12) << example.name;
    EXPECT_NE(example.trace.title, "") << example.name;
    EXPECT_NE(example.trace.description, "") << example.name;
  }
  EXPECT_THAT(names, ::testing::UnorderedElementsAreArray(files));
}

TEST(LabExamples, EachCounterexampleBreaksItsPromise) {
  for (const auto& [name, trace] : all_examples()) {
    if (!trace.broken_promise) {
      continue;
    }
    const RunRecord record = record_run(*find_protocol(trace.protocol), trace.schedule);
    const auto violation = std::ranges::find(record.violations, *trace.broken_promise, &Violation::promise);
    ASSERT_NE(violation, record.violations.end()) << name;
    const auto& moment = record.events.at(violation->event).what;
    EXPECT_TRUE(std::holds_alternative<Completion>(moment) || std::holds_alternative<StoreChange>(moment))
        << name;
  }
}

TEST(LabExamples, AShortestCounterexampleNeedsEveryStep) {
  for (const Example& example : all_examples()) {
    if (!is_shortest_counterexample(example)) {
      continue;
    }
    const Trace& trace = example.trace;
    for (std::ptrdiff_t step = 0; step < std::ssize(trace.schedule.steps); ++step) {
      Schedule shorter = trace.schedule;
      shorter.steps.erase(shorter.steps.begin() + step);
      EXPECT_FALSE(judge_run(*find_protocol(trace.protocol), shorter).breaks(*trace.broken_promise))
          << example.name << " does not need step " << step + 1;
    }
  }
}

TEST(LabExamples, RaftKeepsEveryPromiseInEveryExample) {
  for (const auto& [name, trace] : all_examples()) {
    EXPECT_TRUE(judge_run(*find_protocol("raft"), trace.schedule).is_clean()) << name;
  }
}

TEST(LabExamples, CleanCrashesLoseNothing) {
  const Schedule schedule = example_named("clean-crashes").schedule;
  for (const Protocol& protocol : all_protocols()) {
    EXPECT_TRUE(judge_run(protocol, schedule).is_clean()) << protocol.name;
    EXPECT_THAT(outcomes_under(protocol.name, schedule), ElementsAre(true, true, true)) << protocol.name;
  }
}

TEST(LabExamples, OnlyTheSimpleDesignsAnswerWithOneServerAlive) {
  const Schedule schedule = example_named("one-server-alive").schedule;
  for (const char* const protocol : {"bully", "write-to-all"}) {
    EXPECT_THAT(outcomes_under(protocol, schedule), ElementsAre(true, true)) << protocol;
    EXPECT_TRUE(judge_run(*find_protocol(protocol), schedule).is_clean()) << protocol;
  }
  EXPECT_THAT(outcomes_under("raft", schedule), ElementsAre(false, false));
}

TEST(LabExamples, OnlyTheSimpleDesignsAcceptMessagesOnBothSidesOfACut) {
  const Schedule schedule = example_named("split-brain").schedule;
  for (const char* const protocol : {"bully", "write-to-all"}) {
    EXPECT_THAT(outcomes_under(protocol, schedule), ElementsAre(true, true, true)) << protocol;
    EXPECT_TRUE(judge_run(*find_protocol(protocol), schedule).breaks(Promise::replicas_equal)) << protocol;
  }
  EXPECT_THAT(outcomes_under("raft", schedule), ElementsAre(false, true, true));
}

TEST(LabExamples, ARestartOverwritesTheOnlyCopy) {
  const Trace trace = example_named("overwritten-copy");
  const RunRecord record = record_run(*find_protocol(trace.protocol), trace.schedule);
  const auto* const loss = std::get_if<StoreChange>(&record.events.at(record.violations.at(0).event).what);
  ASSERT_NE(loss, nullptr);
  EXPECT_THAT(loss->removed, ElementsAre("Lunch at noon?"));
}

TEST(LabExamples, OnlyTheDroppedVariantHasAnElectionStorm) {
  const Trace trace = example_named("election-storm");
  const RunRecord record = record_run(*find_protocol(trace.protocol), trace.schedule);
  EXPECT_EQ(record.stopped_in_step, trace.schedule.steps.size() - 1);
  const auto elections = std::ranges::count_if(record.events, [](const Event& event) {
    const auto* const message = std::get_if<Transmission>(&event.what);
    return message != nullptr && message->type == "Election";
  });
  EXPECT_GT(elections, kStormMessages / 4);
  EXPECT_TRUE(judge_run(*find_protocol("bully"), trace.schedule).is_clean());
}

}  // namespace
}  // namespace parley::lab
