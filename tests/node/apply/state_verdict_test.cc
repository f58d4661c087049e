// Tests how the reported state hashes determine which nodes have diverged and must replace their state (rule
// 13).
#include "node/apply/state_verdict.h"

#include <gtest/gtest.h>

#include <vector>

namespace parley::node::testing {
namespace {

raft::Member node(std::uint32_t id) { return {base::NodeId(id), base::Incarnation(id)}; }

raft::Configuration voters(std::uint32_t count) {
  raft::Configuration members;
  for (std::uint32_t id = 1; id <= count; ++id) {
    members.voters.push_back(node(id));
  }
  return members;
}

// One node's report. The incremental hash is updated as entries are applied, and the recomputed hash is
// calculated from the rows that are actually there.
struct Told {
  std::uint64_t kept = 0;
  std::uint64_t counted = 0;
  std::int64_t version = 1;
};
constexpr Told kWell{7, 7};
constexpr Told kChanged{7, 8};  // A row was changed outside the log.
constexpr Told kMisled{9, 9};   // An entry had a different effect on this node.
constexpr Told kOther{5, 5};
constexpr Told kNewer{70, 70, 2};  // Uses a newer version of the hash.

// Returns the verdict for each node, given the reports of nodes 1, 2, 3 and so on.
std::vector<Likeness> judged(const std::vector<Told>& told, const raft::Configuration& members) {
  ToldStates states;
  for (const Told& one : told) {
    const auto id = static_cast<std::uint32_t>(states.size() + 1);
    states[node(id)] = {.position = base::Position(40),
                        .kept = {one.version, one.kept},
                        .counted = {one.version, one.counted}};
  }
  const StateVerdict verdict = judge(states, members);
  std::vector<Likeness> likenesses;
  for (const auto& [member, state] : states) {
    likenesses.push_back(verdict.of(state));
  }
  return likenesses;
}

using enum Likeness;
using Likenesses = std::vector<Likeness>;

TEST(StateVerdict, MajorityDeterminesCorrectHash) {
  EXPECT_EQ(judged({kWell, kWell, kWell}, voters(3)), (Likenesses{same, same, same}));
  EXPECT_EQ(judged({kWell, kMisled, kWell}, voters(3)), (Likenesses{same, differs, same}));
  EXPECT_EQ(judged({kChanged, kWell, kWell}, voters(3)), (Likenesses{differs, same, same}));
  EXPECT_EQ(judged({kMisled, kWell, kWell, kWell, kChanged}, voters(5)),
            (Likenesses{differs, same, same, same, differs}));
}

TEST(StateVerdict, MissingReportsDoNotCountTowardsMajority) {
  EXPECT_EQ(judged({kWell, kWell}, voters(3)), (Likenesses{same, same}));
  EXPECT_EQ(judged({kWell, kMisled}, voters(3)), (Likenesses{disputed, disputed}));
  EXPECT_EQ(judged({kWell, kWell, kMisled}, voters(5)), (Likenesses{disputed, disputed, disputed}));
  EXPECT_EQ(judged({kMisled}, voters(3)), (Likenesses{same})) << "nothing to compare it with";
}

TEST(StateVerdict, AllStatesAreDisputedWithoutMajority) {
  EXPECT_EQ(judged({kWell, kMisled, kOther}, voters(3)), (Likenesses{disputed, disputed, disputed}));
  EXPECT_EQ(judged({kWell, kMisled}, voters(2)), (Likenesses{disputed, disputed}));
}

// Both nodes have the same incremental hash, which shows that the rows of the second node are wrong.
TEST(StateVerdict, IdentifiesChangedRowAmongTwoVoters) {
  EXPECT_EQ(judged({kWell, kChanged}, voters(2)), (Likenesses{same, differs}));
}

// If a majority of the voters discarded their states, no node could lead.
TEST(StateVerdict, NeverMarksMajorityOfVotersAsDiverged) {
  EXPECT_EQ(judged({kChanged}, voters(1)), (Likenesses{disputed}));
  EXPECT_EQ(judged({kChanged, kChanged, kWell}, voters(3)), (Likenesses{disputed, disputed, disputed}));
}

TEST(StateVerdict, LearnersAreJudgedButDoNotCountTowardsMajority) {
  raft::Configuration members = voters(3);
  members.voters.pop_back();
  members.learners = {node(3), node(4)};
  EXPECT_EQ(judged({kWell, kWell, kMisled, kMisled}, members), (Likenesses{same, same, differs, differs}));
}

TEST(StateVerdict, JointConfigurationNeedsBothMajorities) {
  raft::Configuration members = voters(3);
  members.outgoing_voters = {node(3), node(4), node(5)};
  EXPECT_EQ(judged({kWell, kWell, kMisled, kMisled, kMisled}, members),
            (Likenesses{disputed, disputed, disputed, disputed, disputed}));
  EXPECT_EQ(judged({kWell, kWell, kWell, kWell, kMisled}, members),
            (Likenesses{same, same, same, same, differs}));
}

TEST(StateVerdict, DoesNotCompareMissingHashesOrOtherHashVersions) {
  EXPECT_EQ(judged({kWell, kWell, kNewer}, voters(3)), (Likenesses{same, same, not_counted}));
  EXPECT_EQ(judged({kWell, kNewer}, voters(3)), (Likenesses{same, same}));
  const Told nothing{0, 0, 0};
  EXPECT_EQ(judged({kWell, nothing, nothing}, voters(3)), (Likenesses{same, not_counted, not_counted}));
  EXPECT_EQ(judged({kMisled, nothing, kWell, kWell, kWell}, voters(5)),
            (Likenesses{differs, not_counted, same, same, same}));
}

}  // namespace
}  // namespace parley::node::testing
