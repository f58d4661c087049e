// Runs the model checker on the unmodified Raft core, with the predefined bounds (presets) that take only
// seconds. Also tests that the techniques that shrink the search (Reductions) do not change its result.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <iostream>

#include "lab/model_checker/model_checker.h"

namespace parley::lab::model_checker {
namespace {

Report safe_report(const Bounds& bounds, const Reductions& reductions = {}) {
  const auto report = check(bounds, {.reductions = reductions});
  if (!report) {
    ADD_FAILURE() << describe(bounds) << ": " << report.error();
    return {};
  }
  EXPECT_FALSE(report->violation) << format_report(*report);
  return *report;
}

TEST(ExhaustiveSearch, TheCoreIsSafeWithinEveryQuickPreset) {
  for (const Preset& preset : all_presets()) {
    if (preset.size != PresetSize::quick) {
      continue;
    }
    const Report report = safe_report(preset.bounds);
    EXPECT_GT(report.states, 10'000) << preset.name;
    std::cout << "== " << preset.name << "\n" << format_report(report);
  }
}

// Compares the number of distinct outcomes (see Report::outcomes) that the search finds with and without the
// reductions. A reduction can only lose outcomes and never add any, so equal numbers mean that it lost none.
TEST(Reductions, AllTogetherLoseNoOutcome) {
  constexpr Reductions kNone{
      .symmetry = false, .term_order = false, .message_pruning = false, .subsumption = false};
  for (const Bounds& bounds : {
           Bounds{.terms = 1},
           Bounds{.terms = 1, .crashes = 1, .pending_writes = 1, .crashes_lose_terms = true},
           Bounds{.terms = 2, .voters = 2},
           Bounds{.terms = 1, .membership_changes = 1, .voters = 2},
           Bounds{.terms = 1, .voters = 2, .pre_vote = true},
       }) {
    const Report reduced = safe_report(bounds);
    const Report full = safe_report(bounds, kNone);
    EXPECT_EQ(reduced.outcomes, full.outcomes) << describe(bounds);
    EXPECT_LT(reduced.states, full.states) << describe(bounds);
  }
}

TEST(Reductions, EachAloneLosesNoOutcomeAcrossTerms) {
  for (const Bounds& bounds : {
           Bounds{.terms = 2, .crashes = 1},
           Bounds{.terms = 3, .voters = 2},
           Bounds{.terms = 2, .crashes = 1, .pending_writes = 1, .voters = 2},
           Bounds{.terms = 2, .leadership_transfers = 1, .voters = 2},
       }) {
    const Report reduced = safe_report(bounds);
    for (bool Reductions::* reduction : {&Reductions::symmetry, &Reductions::term_order,
                                         &Reductions::message_pruning, &Reductions::subsumption}) {
      ASSERT_TRUE(reduced.reductions.*reduction) << format_report(reduced);
      Reductions others;
      others.*reduction = false;
      const Report larger = safe_report(bounds, others);
      EXPECT_EQ(reduced.outcomes, larger.outcomes) << format_report(larger);
      EXPECT_LT(reduced.states, larger.states) << format_report(larger);
    }
  }
}

TEST(Reductions, SymmetryIsGivenUpWhenARemovedLeaderPicksItsSuccessorById) {
  const Bounds bounds{.terms = 1, .membership_changes = 1};
  const Report report = safe_report(bounds);
  EXPECT_FALSE(report.reductions.symmetry);
  EXPECT_THAT(report.notes, testing::ElementsAre(testing::HasSubstr("append_response")));
  EXPECT_EQ(report.states, safe_report(bounds, {.symmetry = false}).states);
}

TEST(PreVote, WinningEveryPreVoteGivesTheSameOutcomesInOneElection) {
  EXPECT_EQ(safe_report({.commands = 1}).outcomes, safe_report({.commands = 1, .pre_vote = true}).outcomes);
}

}  // namespace
}  // namespace parley::lab::model_checker
