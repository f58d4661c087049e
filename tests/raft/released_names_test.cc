// Tests that the header paths and type names of the 0.1 releases still compile, and refer to the current
// types.
#include <gtest/gtest.h>

#include <type_traits>

#include "raft/candidacy.h"
#include "raft/describe.h"
#include "raft/fitness.h"
#include "raft/invariants.h"
#include "raft/ranked_campaign.h"
#include "raft/stewardship.h"
#include "raft/stored_places.h"

namespace parley::raft {
namespace {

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

}  // namespace
}  // namespace parley::raft
