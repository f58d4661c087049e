#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "lab/checkers/promises.h"
#include "lab/experiment/run.h"
#include "lab/protocols/registry.h"
#include "lab/search/counterexample_search.h"
#include "lab/search/minimization.h"
#include "lab/search/schedule_enumeration.h"
#include "lab/trace/examples.h"

namespace parley::lab {
namespace {

std::size_t distinct_schedules_of_length(std::size_t length) {
  std::set<std::string> texts;
  enumerate_schedules(length, 1, [&](Schedule schedule) {
    EXPECT_TRUE(texts.insert(format_trace({.schedule = std::move(schedule)})).second);
  });
  return texts.size();
}

TEST(LabSearch, TheEnumerationCoversItsAlphabet) {
  EXPECT_EQ(distinct_schedules_of_length(1), 2);
  // Count the schedules of two steps. At the start, 22 actions have an effect: 2 sends, 2 reads, 3 crashes
  // and 15 network partitions. The first step is followed by one of 3 waits, while the wait after the last
  // step is fixed. Every schedule must contain a send, so the two actions are either
  // - one of the 2 sends, followed by any of the 22 actions, or
  // - one of the other 20 actions, followed by one of the 2 sends.
  EXPECT_EQ(distinct_schedules_of_length(2), 3 * (2 * 22 + 20 * 2));
}

TEST(LabSearch, MinimizationRemovesStepsSinglyAndInPairsAndSimplifiesWaits) {
  const auto holds = [](const Schedule& schedule) {
    const auto count = [&](const Action& action) {
      return std::ranges::count(schedule.steps, action, &Step::action);
    };
    const auto is_quick_send = [](const Step& step) {
      return std::holds_alternative<SendStep>(step.action) && step.wait > Duration(0) &&
             step.wait < Duration(50);
    };
    return count(CrashStep{ServerId(1)}) == count(RestartStep{ServerId(1)}) && count(HealStep{}) > 0 &&
           std::ranges::any_of(schedule.steps, is_quick_send);
  };
  const Schedule schedule{.steps = {{ReadStep{}},
                                    {CrashStep{ServerId(1)}},
                                    {SendStep{User::bob, "x"}, Duration(17)},
                                    {RestartStep{ServerId(1)}},
                                    {HealStep{}, Duration(3)}}};
  EXPECT_EQ(minimize(schedule, holds),
            (Schedule{.steps = {{SendStep{User::bob, "Lunch at noon?"}, kMaxLinkDelay}, {HealStep{}}}}));
}

TEST(LabSearch, RandomSearchAloneFindsAShortCounterexample) {
  const Protocol& protocol = *find_protocol("write-to-all");
  const std::vector<Counterexample> found = find_counterexamples(
      protocol, {.promise = Promise::replicas_equal, .enumerated_steps = 0, .random_schedules = 24});
  ASSERT_EQ(found.size(), 1);
  EXPECT_EQ(found[0].name, "write-to-all-replicas-equal");
  EXPECT_FALSE(found[0].is_shortest);
  EXPECT_LE(found[0].trace.schedule.steps.size(), 3);
  EXPECT_TRUE(judge_run(protocol, found[0].trace.schedule).breaks(Promise::replicas_equal));
}

// Checks that the built-in counterexamples of up to three steps are as short as possible. The test runs every
// schedule of up to two steps that enumerate_schedules() lists, and expects that none breaks a promise in
// fewer steps than the built-in example for that promise.
TEST(LabSearch, NoExampleIsLongerThanWhatTheEnumerationFinds) {
  const std::vector<Example> examples = all_examples();
  for (const char* const name : {"bully", "write-to-all", "raft"}) {
    const Protocol& protocol = *find_protocol(name);
    const std::vector<Counterexample> all_found =
        find_counterexamples(protocol, {.enumerated_steps = 2, .random_schedules = 0});
    EXPECT_EQ(all_found.empty(), protocol.name == "raft");
    for (const Counterexample& found : all_found) {
      const auto example = std::ranges::find(examples, found.name, &Example::name);
      ASSERT_NE(example, examples.end()) << found.name;
      EXPECT_TRUE(found.is_shortest);
      EXPECT_EQ(example->trace.schedule.steps.size(), found.trace.schedule.steps.size()) << found.name;
    }
  }
}

}  // namespace
}  // namespace parley::lab
