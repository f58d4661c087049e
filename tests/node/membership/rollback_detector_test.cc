// Tests how RollbackDetector interprets the positions that peers send (rule 14). The scenarios with whole
// clusters are in tests/sim/rollback_test.cc.
//
// A list of positions can name a member twice: first with the position up to which its log is on disk, and
// then with its committed position.
#include "node/membership/rollback_detector.h"

#include <gtest/gtest.h>

#include <vector>

#include "tests/raft/testing.h"

namespace parley::node::testing {
namespace {

class DiscardingRaftPorts final : public RaftPorts {
 public:
  void send(raft::Message /*message*/) override {}
  [[nodiscard]] bool store(raft::StorageBatch& /*batch*/) override { return true; }
  [[nodiscard]] bool fetch(raft::FetchRequest& /*request*/) override { return true; }
};

// Node 1 starts in term 3. Its log ends with entry 5, which is from term 2.
class RollbackDetectorTest : public ::testing::Test {
 protected:
  using Positions = std::vector<raft::DurablePosition>;

  static raft::Core recovered_core() {
    return {{.self = raft::testing::member(1)},
            {.hard_state = {.term = raft::Term(3)},
             .compaction = {.index = raft::Index(5),
                            .term = raft::Term(2),
                            .configuration = {.voters = raft::testing::members({1, 2, 3})}},
             .last = raft::Index(5)},
            raft::Index(5)};
  }
  static raft::DurablePosition position(std::uint32_t id, std::uint64_t term, std::uint64_t index) {
    return {.member = raft::testing::member(id), .term = raft::Term(term), .index = raft::Index(index)};
  }
  static raft::Message from_node_2(std::uint64_t term, raft::MessageBody body) {
    return {.from = raft::testing::member(2),
            .to = raft::testing::member(1),
            .term = raft::Term(term),
            .body = std::move(body)};
  }
  RollbackDetector start_detector() {
    return {log_, saved_, [this](const Positions& positions) {
              saved_ = positions;
              return true;
            }};
  }

  DiscardingRaftPorts ports_;
  RaftLog log_{recovered_core(), std::chrono::milliseconds(20), ports_};
  Positions saved_;
  RollbackDetector detector_ = start_detector();
};

// An older release sends only durable positions. Here a peer reports that node 1 had synced its log up to
// entry 9 in term 2, but node 1's log ends with entry 5. The leader of term 3 may have overwritten entries 6
// to 9, so their absence does not prove a rollback.
TEST_F(RollbackDetectorTest, DurablePositionFromAnEarlierTermProvesNothing) {
  detector_.on_message(PeerGossip{{position(1, 2, 9)}});
  detector_.on_message(PeerGossip{{position(1, 2, 9)}});
  EXPECT_FALSE(detector_.is_rolled_back());
}

TEST_F(RollbackDetectorTest, CommittedPositionFromAnEarlierTermProvesARollback) {
  detector_.on_message(PeerGossip{{position(1, 2, 9), position(1, 2, 5)}});
  EXPECT_FALSE(detector_.is_rolled_back());
  detector_.on_message(PeerGossip{{position(1, 2, 9), position(1, 2, 6)}});
  EXPECT_TRUE(detector_.is_rolled_back());
}

TEST_F(RollbackDetectorTest, DurablePositionProvesARollbackIfTheTermRoseOnlyAfterTheStart) {
  RaftMessage acknowledges_no_entry{.message = {.term = raft::Term(3), .body = raft::HeartbeatResponse{}}};
  ASSERT_TRUE(detector_.prepare_outgoing(acknowledges_no_entry));
  log_.step(from_node_2(4, raft::VoteRequest{.leadership_transfer = true}));
  ASSERT_EQ(log_.core().term(), raft::Term(4));
  detector_.on_message(PeerGossip{{position(1, 3, 9)}});
  EXPECT_TRUE(detector_.is_rolled_back());
}

TEST_F(RollbackDetectorTest, CatchingUpWithEntriesOfAnEarlierTermIsNoRollback) {
  log_.step(from_node_2(4, raft::AppendRequest{.prev_index = raft::Index(5),
                                               .prev_term = raft::Term(2),
                                               .entries = {raft::testing::entry(6, 3)}}));
  RaftMessage acknowledgement{
      .message = {.term = raft::Term(4), .body = raft::AppendResponse{.match_index = raft::Index(6)}}};
  ASSERT_TRUE(detector_.prepare_outgoing(acknowledgement));
  detector_.on_message(PeerGossip{{position(1, 4, 6), position(1, 3, 6)}});
  EXPECT_FALSE(detector_.is_rolled_back());
}

TEST_F(RollbackDetectorTest, LateRecordStopsANodeWithEntriesOfALaterTermUntilItRestarts) {
  log_.step(from_node_2(4, raft::AppendRequest{.prev_index = raft::Index(5),
                                               .prev_term = raft::Term(2),
                                               .entries = {raft::testing::entry(6, 4)}}));
  const PeerGossip late_record{{position(1, 3, 9), position(1, 3, 9)}};
  detector_.on_message(late_record);
  EXPECT_TRUE(detector_.is_rolled_back());

  detector_.tick(SteadyTime());
  RollbackDetector restarted = start_detector();
  restarted.on_message(late_record);
  EXPECT_FALSE(restarted.is_rolled_back());
}

TEST_F(RollbackDetectorTest, SavedCommittedPositionRejectsARolledBackCandidateAfterARestart) {
  detector_.on_message(PeerGossip{{position(2, 2, 9), position(2, 2, 8)}});
  detector_.tick(SteadyTime());
  RollbackDetector restarted = start_detector();
  const auto request_vote = [&](std::uint64_t last_index) {
    const raft::VoteRequest request{.last_index = raft::Index(last_index), .last_term = raft::Term(2)};
    return restarted.on_message(RaftMessage{.message = from_node_2(4, request)});
  };
  EXPECT_TRUE(request_vote(8).may_pass);
  EXPECT_FALSE(request_vote(7).may_pass);
}

}  // namespace
}  // namespace parley::node::testing
