// Tests each safety property except `core_invariants` on states that are written by hand, including the legal
// states that come closest to violating the property.
#include "lab/model_checker/safety.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <vector>

namespace parley::lab::model_checker {
namespace {

class Safety : public testing::Test {
 protected:
  Safety() {
    nodes_.fill(follower(1, {1}, 1));
    history_ = initial_history(nodes_[0]);
  }

  // Returns a follower in the term `term`, with the commit index `commit`. Its log is fully synced, and has
  // one entry for each element of `entry_terms`.
  NodeFacts follower(std::uint8_t term, std::initializer_list<std::uint64_t> entry_terms,
                     std::uint8_t commit) {
    std::vector<raft::Entry> entries;
    for (const std::uint64_t entry_term : entry_terms) {
      entries.push_back({.index = raft::Index(entries.size() + 1), .term = raft::Term(entry_term)});
    }
    const LogId log = logs_.intern(entries);
    return {.term = term, .commit = commit, .voters = {.incoming = kAllNodes}, .log = log, .synced_log = log};
  }

  NodeFacts leader(std::uint8_t term, std::initializer_list<std::uint64_t> entry_terms, std::uint8_t commit) {
    NodeFacts facts = follower(term, entry_terms, commit);
    facts.role = raft::Role::leader;
    return facts;
  }

  // Changes the state of one node, and returns the property that this violates.
  std::optional<Property> set(NodeIndex node, const NodeFacts& facts) {
    const NodeFacts before = nodes_[node];
    nodes_[node] = facts;
    const auto problem =
        check_step(logs_, {.actor = node, .actor_before = before, .nodes = nodes_}, history_);
    return problem ? std::optional(problem->property) : std::nullopt;
  }

  void commit_in_term_3() {
    ASSERT_EQ(set(1, follower(3, {1, 3}, 1)), std::nullopt);
    ASSERT_EQ(set(0, leader(3, {1, 3}, 2)), std::nullopt);
  }

 private:
  LogTable logs_{no_symmetry()};
  PerNode<NodeFacts> nodes_;
  History history_;
};

TEST_F(Safety, ATermMayNotHaveASecondLeaderEvenAfterTheFirstHasSteppedDown) {
  EXPECT_EQ(set(0, leader(2, {1, 2}, 1)), std::nullopt);
  EXPECT_EQ(set(0, follower(2, {1, 2}, 1)), std::nullopt);
  EXPECT_EQ(set(1, leader(2, {1, 2}, 1)), Property::election_safety);
}

TEST_F(Safety, LogsMayDifferOnlyAfterTheirLastCommonEntry) {
  EXPECT_EQ(set(0, follower(4, {1, 2, 4}, 1)), std::nullopt);
  EXPECT_EQ(set(1, follower(4, {1, 3, 3}, 1)), std::nullopt);
  EXPECT_EQ(set(1, follower(4, {1, 3, 4}, 1)), Property::log_matching);
}

TEST_F(Safety, OnlyLeadersOfEarlierTermsMayLackACommittedEntry) {
  commit_in_term_3();
  EXPECT_EQ(set(2, leader(2, {1, 2}, 1)), std::nullopt);
  EXPECT_EQ(set(2, leader(4, {1, 2, 4}, 1)), Property::leader_completeness);
}

TEST_F(Safety, ACommitMayNotContradictOneThatEveryNodeHasForgotten) {
  commit_in_term_3();
  EXPECT_EQ(set(0, follower(3, {1, 3}, 1)), std::nullopt);
  EXPECT_EQ(set(2, follower(3, {1, 2}, 2)), Property::state_machine_safety);
}

TEST_F(Safety, ACommittedEntryMustStaySyncedOnAQuorum) {
  commit_in_term_3();
  EXPECT_EQ(set(1, follower(3, {1}, 1)), Property::durability);
}

TEST_F(Safety, AJointConfigurationNeedsAMajorityOfBothHalves) {
  NodeFacts joint = leader(2, {1, 2}, 1);
  joint.voters = {.incoming = only(0), .outgoing = kAllNodes};
  EXPECT_EQ(set(0, joint), std::nullopt);
  joint.commit = 2;
  EXPECT_EQ(set(0, joint), Property::durability);
}

}  // namespace
}  // namespace parley::lab::model_checker
