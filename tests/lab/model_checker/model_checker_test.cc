// Tests of the model checker's interface, on bounds that are small enough for a sanitized build.
#include "lab/model_checker/model_checker.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace parley::lab::model_checker {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TEST(ModelChecker, OneElectionIsSafeAndTheReportCountsItsStates) {
  const Report report = check({.terms = 1}).value();
  EXPECT_FALSE(report.violation);
  EXPECT_THAT(format_report(report), HasSubstr(std::to_string(report.states) + " distinct states"));
  EXPECT_THAT(format_report(report), HasSubstr("All safety properties hold"));
}

// An outcome is a reachable combination of the three nodes' terms, logs, synced logs and commit indexes.
// With one voter and two learners, the outcomes can be counted by hand. One outcome is the initial state. In
// the others, the voter has won the election and committed its no-op entry, and each learner is in one of
// three states: it is still in the old term, it has the entry, or it also knows that the entry is committed.
TEST(ModelChecker, FindsEveryOutcomeOfASingleVoter) {
  EXPECT_EQ(check({.terms = 1, .voters = 1}).value().outcomes, 1 + 3 * 3);
}

TEST(ModelChecker, DetectsThatThePreVoteBreaksTiesById) {
  const Report report = check({.terms = 1, .voters = 2, .pre_vote = true}).value();
  EXPECT_FALSE(report.reductions.symmetry);
  EXPECT_THAT(report.notes, ElementsAre(HasSubstr("Term order is not used"), HasSubstr("pre_vote_request")));
}

TEST(ModelChecker, GivesNoVerdictBeyondTheLimitOnStates) {
  const auto report = check({.terms = kMaxTerms}, {.max_states = 2000});
  ASSERT_FALSE(report);
  EXPECT_THAT(report.error(), HasSubstr("exceeded its limit of 2000 states"));
}

TEST(ModelChecker, NamesTheBoundThatIsOutOfRange) {
  EXPECT_EQ(check({.terms = 0}).error(), "terms must be between 1 and 8, not 0");
  EXPECT_EQ(check({.crashes = 256}).error(), "crashes must be between 0 and 8, not 256");
  EXPECT_EQ(check({.voters = 4}).error(), "voters must be between 1 and 3, not 4");
  EXPECT_THAT(check({}, {.max_states = 0}).error(), HasSubstr("the limit on states must be between"));
}

TEST(ModelChecker, EachPresetIsValidAndHasItsOwnName) {
  for (const Preset& preset : all_presets()) {
    EXPECT_TRUE(validate(preset.bounds)) << preset.name;
    EXPECT_EQ(find_preset(preset.name), &preset) << preset.name;
  }
  EXPECT_EQ(find_preset("unknown"), nullptr);
}

}  // namespace
}  // namespace parley::lab::model_checker
