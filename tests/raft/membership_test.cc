// Tests the rules for changing a configuration, and how Membership tracks the configurations in the log.
#include "raft/membership.h"

#include <gtest/gtest.h>

#include "testing.h"

namespace parley::raft {
namespace {

using testing::member;
using testing::members;

Configuration target(std::initializer_list<std::uint32_t> voters,
                     std::initializer_list<std::uint32_t> learners, bool by_itself) {
  return {.voters = members(voters), .learners = members(learners), .leaves_joint_by_itself = by_itself};
}

TEST(Membership, ChangingOneVoterNeedsNoJointConfiguration) {
  const auto next = next_configuration({.voters = members({1, 2, 3})}, target({1, 2, 3, 4}, {}, true));
  ASSERT_TRUE(next);
  EXPECT_FALSE(is_joint(*next));
  EXPECT_FALSE(next->leaves_joint_by_itself);
  EXPECT_EQ(next->voters, members({1, 2, 3, 4}));
}

TEST(Membership, RejectsMoreRemovedMembersThanAFollowerCanDecode) {
  const Configuration current{.voters = members({1})};
  Configuration wanted = target({1}, {2}, true);
  wanted.removed.assign(kMaxRemoved, member(9));
  EXPECT_TRUE(next_configuration(current, wanted));
  wanted.removed.push_back(member(9));
  EXPECT_FALSE(next_configuration(current, wanted));
}

TEST(Membership, ChangingTwoVotersNeedsJointConfiguration) {
  const Configuration current{.voters = members({1, 2, 3})};
  const auto joint = next_configuration(current, target({1, 2, 4}, {3}, true));
  ASSERT_TRUE(joint);
  EXPECT_EQ(joint->outgoing_voters, members({1, 2, 3}));
  EXPECT_TRUE(joint->leaves_joint_by_itself);
  EXPECT_EQ(joint->next_learners, members({3})) << "still votes in the outgoing half";
  EXPECT_TRUE(joint->learners.empty());
  EXPECT_TRUE(validate(*joint));
  EXPECT_EQ(leave_joint(*joint), (Configuration{.voters = members({1, 2, 4}), .learners = members({3})}));
}

TEST(Membership, NewIncarnationIsDifferentMember) {
  const Configuration current{.voters = members({1, 2, 3})};
  Configuration next = target({1, 2}, {}, true);
  next.voters.push_back(member(3, 77));
  const auto joint = next_configuration(current, next);
  ASSERT_TRUE(joint);
  EXPECT_TRUE(is_joint(*joint)) << "one voter leaves and one joins";
  EXPECT_TRUE(is_voter(*joint, member(3)));
  EXPECT_TRUE(is_voter(*joint, member(3, 77)));
  EXPECT_TRUE(validate(*joint));
  EXPECT_EQ(all_members(*joint).size(), 4U);
  EXPECT_FALSE(is_member(leave_joint(*joint), member(3)));
}

TEST(Membership, JointConfigurationCanOnlyBeLeftForItsTarget) {
  const auto joint = next_configuration({.voters = members({1})}, target({1, 2}, {}, false));
  ASSERT_TRUE(joint);
  ASSERT_TRUE(is_joint(*joint)) << "without automatic leaving, even a change of one voter is joint";
  EXPECT_FALSE(next_configuration(*joint, target({1, 2, 3}, {}, false)));
  EXPECT_FALSE(next_configuration(*joint, target({1, 2}, {4}, false)));
  const auto out = next_configuration(*joint, target({1, 2}, {}, false));
  ASSERT_TRUE(out);
  EXPECT_EQ(*out, Configuration{.voters = members({1, 2})});
}

TEST(Membership, RejectsInvalidConfigurations) {
  const Configuration current{.voters = members({1, 2, 3})};
  EXPECT_FALSE(next_configuration(current, target({}, {}, true)));
  EXPECT_FALSE(next_configuration(current, target({2, 1}, {}, true)));
  EXPECT_FALSE(next_configuration(current, target({1, 2}, {2}, true)));
  EXPECT_FALSE(next_configuration(current, target({0}, {}, true)));
  EXPECT_FALSE(next_configuration(current, target({1, 2, 3}, {}, true))) << "the target changes nothing";
  Configuration joint = target({1, 2}, {}, true);
  joint.outgoing_voters = members({1});
  EXPECT_FALSE(next_configuration(current, joint));
}

TEST(Membership, NewestConfigurationInLogIsCurrent) {
  Membership membership({}, {});
  EXPECT_TRUE(membership.current().voters.empty());
  membership.append(Index(1), {.voters = members({1})});
  membership.append(Index(5), {.voters = members({1, 2})});
  EXPECT_EQ(membership.current().voters, members({1, 2}));
  EXPECT_EQ(membership.current_index(Index(0)), Index(5));
  EXPECT_EQ(membership.as_of(Index(4)).voters, members({1}));
  membership.truncate_from(Index(5));
  EXPECT_EQ(membership.current().voters, members({1}));
}

TEST(Membership, VoterMayVoteUntilItsRemovalIsCommitted) {
  Membership membership({}, {});
  membership.append(Index(1), {.voters = members({2})});
  membership.append(Index(5), {.voters = members({1, 2})});
  membership.append(Index(9), {.voters = members({2})});
  EXPECT_TRUE(membership.may_vote(member(1), Index(3)))
      << "the member is a voter only in a configuration between the committed and the newest";
  EXPECT_TRUE(membership.may_vote(member(1), Index(8)));
  EXPECT_FALSE(membership.may_vote(member(1), Index(9))) << "its removal is committed";
  EXPECT_FALSE(membership.may_vote(member(3), Index(3)));
}

TEST(Membership, RemovalCountsFromItsCommitUntilTheMemberIsAddedAgain) {
  Membership membership({.voters = members({1, 2})}, {});
  membership.append(Index(3), {.voters = members({1})});
  membership.append(Index(5), {.voters = members({1}), .learners = members({3})});
  membership.append(Index(9), {.voters = members({1})});
  EXPECT_TRUE(membership.has_removal_of(member(2), Index(3)));
  EXPECT_FALSE(membership.has_removal_of(member(3), Index(3)));
  EXPECT_FALSE(membership.has_removal_of(member(3), Index(8)));
  EXPECT_TRUE(membership.has_removal_of(member(3), Index(9)));
  EXPECT_FALSE(membership.has_removal_of(member(4), Index(9)));
  membership.append(Index(10), {.voters = members({1}), .learners = members({3})});
  EXPECT_FALSE(membership.has_removal_of(member(3), Index(9)));
}

TEST(Membership, CompactionKeepsConfigurationAtCompactionPoint) {
  Membership membership({}, {});
  membership.append(Index(1), {.voters = members({1})});
  membership.append(Index(5), {.voters = members({1, 2})});
  membership.compact({.index = Index(3), .term = Term(1), .configuration = membership.as_of(Index(3))});
  EXPECT_EQ(membership.as_of(Index(3)).voters, members({1}));
  EXPECT_EQ(membership.current().voters, members({1, 2}));
  membership.truncate_from(Index(5));
  EXPECT_EQ(membership.current().voters, members({1}));
  EXPECT_EQ(membership.current_index(Index(3)), Index(3));
}

TEST(Membership, RemovedMembersSurviveJointConfiguration) {
  const Configuration current{.voters = members({1, 2, 3}), .removed = {member(9)}};
  Configuration next = target({1}, {}, true);
  next.removed = current.removed;
  remember_removed(current, next);
  const std::vector<Member> removed = {member(9), member(2), member(3)};
  EXPECT_EQ(next.removed, removed);
  const auto joint = next_configuration(current, next);
  ASSERT_TRUE(joint);
  EXPECT_EQ(leave_joint(*joint).removed, removed);
  remember_removed(current, next);
  EXPECT_EQ(next.removed, removed) << "once";
}

TEST(Membership, KeepsOnlyMostRecentlyRemovedMembers) {
  Configuration current{.voters = members({1})};
  for (std::uint32_t id = 2; id <= 2 * kMaxRemoved; ++id) {
    current.learners = {member(id)};
    Configuration next{.voters = members({1}), .removed = current.removed};
    remember_removed(current, next);
    current = next;
  }
  EXPECT_EQ(current.removed.size(), kMaxRemoved);
  EXPECT_EQ(current.removed.back(), member(2 * kMaxRemoved));
}

}  // namespace
}  // namespace parley::raft
