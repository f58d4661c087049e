// Tests RaftLog without a disk, threads or a clock (rules 10, 11 and 16). Each test supplies the ticks,
// decides when batches are persisted, and simulates the responses of two peers.
#include "node/log/raft_log.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "raft/policy/membership_policy.h"
#include "tests/raft/testing.h"

namespace parley::node::testing {
namespace {

// How many ticks a write must take for the disk to count as stalled: more than half an election timeout.
constexpr int kStallTicks = 8;

class RecordingRaftPorts final : public RaftPorts {
 public:
  void send(raft::Message message) override { sent.push_back(std::move(message)); }
  [[nodiscard]] bool store(raft::StorageBatch& batch) override {
    last_batch = batch.number;
    return true;
  }
  [[nodiscard]] bool fetch(raft::FetchRequest& /*request*/) override { return true; }

  std::vector<raft::Message> sent;
  std::uint64_t last_batch = 0;
};

class RaftLogTest : public ::testing::Test {
 protected:
  RaftLogTest() : log_(raft::Core(config(), {}, raft::Index()), std::chrono::milliseconds(20), ports_) {
    log_.bootstrap({.configuration = {.voters = raft::testing::members({1, 2, 3})},
                    .cluster_id = {},
                    .state_seed = std::string(32, 's')});
    process_output_and_persist();
  }

  [[nodiscard]] static raft::Config config() { return {.self = raft::testing::member(1), .seed = 1}; }

  // Processes the log's output. If `peers_answer` is set, the peers grant or acknowledge each request that
  // was sent to them.
  void process_output(bool peers_answer = true) {
    (void)log_.take_output(SteadyTime());
    for (const raft::Message& message : std::exchange(ports_.sent, {})) {
      timeouts_now_ += std::holds_alternative<raft::TimeoutNow>(message.body) ? 1 : 0;
      if (peers_answer) {
        std::visit([&](const auto& body) { respond_to(message, body); }, message.body);
      }
    }
  }
  void process_output_and_persist() {
    std::uint64_t stored = 0;
    do {
      process_output();
      stored = ports_.last_batch;
      log_.on_persisted(stored);
      process_output();
    } while (stored != ports_.last_batch);
  }
  void tick(int times = 1, bool peers_answer = true) {
    for (int i = 0; i < times; ++i) {
      log_.tick();
      execute(policy_.tick(log_.core(), eligibility()));
      process_output(peers_answer);
    }
  }
  [[nodiscard]] raft::Candidacies eligibility() {
    return {{config().self.id, {.is_fit = log_.is_eligible_to_lead()}}};
  }
  void execute(const std::optional<raft::Decision>& decision) {
    if (const auto* handover = decision ? std::get_if<raft::HandOver>(&*decision) : nullptr) {
      log_.transfer_leadership(handover->to, handover->by_order);
    } else if (decision) {
      log_.step_down();
    }
  }

  void lead() {
    for (int i = 0; i < 40 && !log_.status().can_commit; ++i) {
      log_.tick();
      process_output_and_persist();
    }
    ASSERT_TRUE(log_.status().is_leader);
    ASSERT_TRUE(log_.status().can_commit);
  }
  // Delivers entry `index` from node 2, which acts as the leader.
  void append(std::uint64_t index) {
    log_.step({.from = raft::testing::member(2),
               .to = raft::testing::member(1),
               .term = raft::Term(2),
               .body = raft::AppendRequest{.prev_index = raft::Index(index - 1),
                                           .prev_term = raft::Term(index == 2 ? 1 : 2),
                                           .commit = raft::Index(1),
                                           .entries = {raft::testing::entry(index, 2)}}});
    process_output();
    ASSERT_EQ(log_.status().last, raft::Index(index));
  }

  RecordingRaftPorts ports_;
  RaftLog log_;
  raft::MembershipPolicy policy_;
  int timeouts_now_ = 0;

 private:
  template <class Body>
  void respond_to(const raft::Message& to, const Body& body) {
    raft::Message message{.from = to.to, .to = to.from, .term = to.term, .body = {}};
    if constexpr (std::is_same_v<Body, raft::PreVoteRequest>) {
      message.body = raft::PreVoteResponse{.next_term = body.next_term, .granted = true};
    } else if constexpr (std::is_same_v<Body, raft::VoteRequest>) {
      message.body = raft::VoteResponse{.granted = true};
    } else if constexpr (std::is_same_v<Body, raft::HeartbeatRequest>) {
      message.body = raft::HeartbeatResponse{.round = body.round};
    } else if constexpr (std::is_same_v<Body, raft::AppendRequest>) {
      message.body =
          raft::AppendResponse{.match_index = raft::Index(body.prev_index.value() + body.entries.size())};
    } else {
      return;
    }
    log_.step(message);
  }
};

TEST_F(RaftLogTest, DiskStallEndsWhenSlowWriteCompletesDespiteNewerWrites) {
  append(2);
  tick(kStallTicks);
  ASSERT_NE(log_.ineligibility_reason(), "");
  append(3);
  log_.on_persisted(ports_.last_batch - 1);
  tick();
  EXPECT_EQ(log_.ineligibility_reason(), "");
  // Under load, some write is in flight at every tick. That must not count as a stall.
  for (std::uint64_t index = 4; index < 40; ++index) {
    append(index);
    log_.on_persisted(ports_.last_batch - 1);
    tick();
    EXPECT_EQ(log_.ineligibility_reason(), "") << index;
  }
}

TEST_F(RaftLogTest, PendingWriteCountsAsDiskStallAfterSeveralTicksButNotAfterOne) {
  lead();
  ASSERT_TRUE(log_.propose(base::Payload("x")));
  process_output();
  // A single tick must not count as a stall, because the core loop calls tick() only once after a pause of
  // the process, however long the pause was.
  tick();
  EXPECT_EQ(log_.ineligibility_reason(), "");
  EXPECT_EQ(timeouts_now_, 0);
  EXPECT_TRUE(log_.propose(base::Payload("y")));
  process_output();
  tick(kStallTicks);
  EXPECT_NE(log_.ineligibility_reason(), "") << "the disk is really hung";
  EXPECT_GT(timeouts_now_, 0);
}

TEST_F(RaftLogTest, LeaderThatCannotApplyRejectsProposalsWhileHandingOver) {
  lead();
  log_.set_may_lead(false);
  execute(policy_.give_up_leadership(log_.core(), eligibility()));
  process_output();
  EXPECT_GT(timeouts_now_, 0) << "the best follower is asked to take over";
  int ticks = 0;
  for (; ticks < 40 && log_.status().is_leader; ++ticks) {
    const auto entry_id = log_.propose(base::Payload("given back by apply, proposed again"));
    ASSERT_FALSE(entry_id) << "after " << ticks << " ticks";
    EXPECT_EQ(entry_id.error(), ProposeRefusal::handing_over);
    tick();
  }
  EXPECT_FALSE(log_.status().is_leader);
  EXPECT_GE(ticks, 15) << "the follower gets one election timeout";
  const auto entry_id = log_.propose(base::Payload("z"));
  ASSERT_FALSE(entry_id);
  EXPECT_EQ(entry_id.error(), ProposeRefusal::not_leader);
}

}  // namespace
}  // namespace parley::node::testing
