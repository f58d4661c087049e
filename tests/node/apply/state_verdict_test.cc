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
struct HashReport {
  std::uint64_t incremental = 0;
  std::uint64_t recomputed = 0;
  std::int64_t version = 1;
};
constexpr HashReport kCorrect{7, 7};
constexpr HashReport kRowChanged{7, 8};  // A row was changed outside the log.
constexpr HashReport kDiverged{9, 9};    // An entry had a different effect on this node.
constexpr HashReport kDivergedDifferently{5, 5};
constexpr HashReport kNewerHashVersion{70, 70, 2};  // Uses a newer version of the hash.

// Returns the verdict for each node, given the reports of nodes 1, 2, 3 and so on.
std::vector<StateMatch> verdicts_for(const std::vector<HashReport>& reports,
                                     const raft::Configuration& members) {
  ReportedHashes states;
  for (const HashReport& report : reports) {
    const auto id = static_cast<std::uint32_t>(states.size() + 1);
    states[node(id)] = {.position = base::Position(40),
                        .incremental = {report.version, report.incremental},
                        .recomputed = {report.version, report.recomputed}};
  }
  const StateVerdict verdict = judge_state_hashes(states, members);
  std::vector<StateMatch> matches;
  for (const auto& [member, state] : states) {
    matches.push_back(verdict.classify(state));
  }
  return matches;
}

using enum StateMatch;
using Matches = std::vector<StateMatch>;

TEST(StateVerdict, MajorityDeterminesCorrectHash) {
  EXPECT_EQ(verdicts_for({kCorrect, kCorrect, kCorrect}, voters(3)), (Matches{same, same, same}));
  EXPECT_EQ(verdicts_for({kCorrect, kDiverged, kCorrect}, voters(3)), (Matches{same, differs, same}));
  EXPECT_EQ(verdicts_for({kRowChanged, kCorrect, kCorrect}, voters(3)), (Matches{differs, same, same}));
  EXPECT_EQ(verdicts_for({kDiverged, kCorrect, kCorrect, kCorrect, kRowChanged}, voters(5)),
            (Matches{differs, same, same, same, differs}));
}

TEST(StateVerdict, MissingReportsDoNotCountTowardsMajority) {
  EXPECT_EQ(verdicts_for({kCorrect, kCorrect}, voters(3)), (Matches{same, same}));
  EXPECT_EQ(verdicts_for({kCorrect, kDiverged}, voters(3)), (Matches{disputed, disputed}));
  EXPECT_EQ(verdicts_for({kCorrect, kCorrect, kDiverged}, voters(5)),
            (Matches{disputed, disputed, disputed}));
  EXPECT_EQ(verdicts_for({kDiverged}, voters(3)), (Matches{same}))
      << "there is no other hash to compare with";
}

TEST(StateVerdict, AllStatesAreDisputedWithoutMajority) {
  EXPECT_EQ(verdicts_for({kCorrect, kDiverged, kDivergedDifferently}, voters(3)),
            (Matches{disputed, disputed, disputed}));
  EXPECT_EQ(verdicts_for({kCorrect, kDiverged}, voters(2)), (Matches{disputed, disputed}));
}

// Neither of two voters has a majority, but the voter with the changed row can still be identified. Both
// voters report the same incremental hash, and only the second voter's recomputed hash differs from that
// hash.
TEST(StateVerdict, IdentifiesChangedRowAmongTwoVoters) {
  EXPECT_EQ(verdicts_for({kCorrect, kRowChanged}, voters(2)), (Matches{same, differs}));
}

// If a majority of the voters discarded their states, no node could lead.
TEST(StateVerdict, NeverMarksMajorityOfVotersAsDiverged) {
  EXPECT_EQ(verdicts_for({kRowChanged}, voters(1)), (Matches{disputed}));
  EXPECT_EQ(verdicts_for({kRowChanged, kRowChanged, kCorrect}, voters(3)),
            (Matches{disputed, disputed, disputed}));
}

TEST(StateVerdict, LearnersAreJudgedButDoNotCountTowardsMajority) {
  raft::Configuration members = voters(3);
  members.voters.pop_back();
  members.learners = {node(3), node(4)};
  EXPECT_EQ(verdicts_for({kCorrect, kCorrect, kDiverged, kDiverged}, members),
            (Matches{same, same, differs, differs}));
}

TEST(StateVerdict, JointConfigurationNeedsBothMajorities) {
  raft::Configuration members = voters(3);
  members.outgoing_voters = {node(3), node(4), node(5)};
  EXPECT_EQ(verdicts_for({kCorrect, kCorrect, kDiverged, kDiverged, kDiverged}, members),
            (Matches{disputed, disputed, disputed, disputed, disputed}));
  EXPECT_EQ(verdicts_for({kCorrect, kCorrect, kCorrect, kCorrect, kDiverged}, members),
            (Matches{same, same, same, same, differs}));
}

TEST(StateVerdict, DoesNotCompareMissingHashesOrOtherHashVersions) {
  EXPECT_EQ(verdicts_for({kCorrect, kCorrect, kNewerHashVersion}, voters(3)),
            (Matches{same, same, not_reported}));
  EXPECT_EQ(verdicts_for({kCorrect, kNewerHashVersion}, voters(3)), (Matches{same, same}));
  const HashReport no_hash{0, 0, 0};
  EXPECT_EQ(verdicts_for({kCorrect, no_hash, no_hash}, voters(3)),
            (Matches{same, not_reported, not_reported}));
  EXPECT_EQ(verdicts_for({kDiverged, no_hash, kCorrect, kCorrect, kCorrect}, voters(5)),
            (Matches{differs, not_reported, same, same, same}));
}

}  // namespace
}  // namespace parley::node::testing
