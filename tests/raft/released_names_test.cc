// Tests that the header paths and the names of the 0.1 releases still compile, and refer to the current types
// and functions.
#include <gtest/gtest.h>

#include <type_traits>

#include "raft/candidacy.h"
#include "raft/codec.h"
#include "raft/core.h"
#include "raft/describe.h"
#include "raft/durability.h"
#include "raft/fitness.h"
#include "raft/invariants.h"
#include "raft/ranked_campaign.h"
#include "raft/stewardship.h"
#include "raft/stored_places.h"
#include "testing.h"

namespace parley::raft {
namespace {

using testing::member;

BootstrapRecord record_of_three_voters() {
  return {.configuration = {.voters = testing::members({1, 2, 3})}};
}

Core core_with_empty_log() { return {Config{.self = member(1)}, RecoveredLog{}, Index()}; }

TEST(ReleasedNames, AreAliasesOfTheCurrentTypes) {
  EXPECT_TRUE((std::is_same_v<Founding, BootstrapRecord>));
  EXPECT_TRUE((std::is_same_v<Machine, CoreState>));
  EXPECT_TRUE((std::is_same_v<Fitness, LeaderEligibility>));
  EXPECT_TRUE((std::is_same_v<Abdication, StepDownProcedure>));
  EXPECT_TRUE((std::is_same_v<Stewardship, MembershipPolicy>));
  EXPECT_TRUE((std::is_same_v<StewardshipLimits, MembershipPolicyLimits>));
  EXPECT_TRUE((std::is_same_v<StewardError, PolicyError>));
  EXPECT_TRUE((std::is_same_v<StewardRefusal, PolicyRefusal>));
  EXPECT_TRUE((std::is_same_v<StewardAnswer, PolicyResult>));
  EXPECT_TRUE((std::is_same_v<StoredPlace, DurablePosition>));
  EXPECT_TRUE((std::is_same_v<StoredPlaces, DurablePositions>));
}

TEST(ReleasedNames, OfCoreMethodsHaveTheSameEffect) {
  Core with_old_names = core_with_empty_log();
  Core with_new_names = core_with_empty_log();
  with_old_names.found(record_of_three_voters());
  with_new_names.bootstrap(record_of_three_voters());
  EXPECT_TRUE(with_old_names == with_new_names);
  with_old_names.commit_news_may_wait(true);
  with_new_names.may_defer_commit_notice(true);
  EXPECT_TRUE(with_old_names == with_new_names);
}

TEST(ReleasedNames, OfFreeFunctionsAndEnumeratorsStillWork) {
  EXPECT_EQ(decode_founding(encode(record_of_three_voters())), record_of_three_voters());
  const Message earlier{.body = AppendResponse{.match_index = Index(1)}};
  const Message later{.body = AppendResponse{.match_index = Index(2)}};
  EXPECT_TRUE(says_it_all(later, earlier));
  EXPECT_TRUE(says_it_is_sound({{NodeId(1), {.is_sound = true}}}, NodeId(1)));
  EXPECT_FALSE(says_it_is_sound({}, NodeId(1)));
  EXPECT_EQ(StewardError::id_lives, PolicyError::id_in_use);
  EXPECT_EQ(StewardError::nobody_fit, PolicyError::no_eligible_voter);
}

TEST(ReleasedNames, OfDurablePositionsMethodsStillWork) {
  Core core = core_with_empty_log();
  core.bootstrap(record_of_three_voters());
  StoredPlaces positions(member(1), {});
  positions.hear({{.member = member(4), .term = Term(1), .index = Index(7)}});
  EXPECT_EQ(positions.index_of(member(4)), Index(7));
  positions.look(core);
  EXPECT_EQ(positions.index_of(member(4)), Index()) << "node 4 is not a member";
}

TEST(ReleasedNames, OfLeaderEligibilityMethodsStillWork) {
  Core core = core_with_empty_log();
  Core expected = core;
  expected.may_campaign(false);
  Fitness eligibility;
  eligibility.batch_leaves(1);
  EXPECT_TRUE(eligibility.has_batches_under_way());
  eligibility.can_apply(false);
  eligibility.look(core);
  EXPECT_TRUE(core == expected);
  EXPECT_EQ(eligibility.why_not(), "the state cannot be written");
}

TEST(ReleasedNames, OfRankedCampaignMethodsStillWork) {
  Core core = core_with_empty_log();
  core.bootstrap(record_of_three_voters());
  RankedCampaign campaign(1, 1'000'000);
  campaign.begin(core, member(2), {}, 0);
  campaign.give_way(0);
  EXPECT_GE(campaign.due_us(), 200'000) << "the attempt is postponed by a fifth of the timeout";
  EXPECT_TRUE(campaign.take_turn(core, 2'000'000));
}

TEST(ReleasedNames, OfMembershipPolicyMethodsReturnTheSameResults) {
  Core core = core_with_empty_log();
  core.bootstrap(record_of_three_voters());
  EXPECT_EQ(Stewardship().take_in(core, member(4)), MembershipPolicy().admit(core, member(4)));
  EXPECT_EQ(Stewardship().abdicate(core, {}), MembershipPolicy().give_up_leadership(core, {}));
}

}  // namespace
}  // namespace parley::raft
