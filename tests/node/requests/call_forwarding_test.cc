// Tests CallForwarder, which forwards to the leader the calls that this node cannot answer (docs/protocol.md,
// rules 6 and 16). Each call completes exactly once, and is reported as refused only if no attempt can have
// had an effect. A call from a peer is served only by a leader with a usable state.
#include "node/requests/call_forwarding.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "tests/node/support/fake_log.h"

namespace parley::node::testing {
namespace {

using std::chrono::milliseconds;
using ::testing::IsEmpty;
using ::testing::SizeIs;

using CallResult = std::optional<base::Result<std::string>>;

struct Sent {
  base::NodeId to;
  PeerMessage message;
};

CallToLeader read_call() { return {.call = {.method = "S/Read", .request = base::Payload("r")}}; }
CallToLeader write_call() {
  return {.call = {.method = "S/Write", .request = base::Payload("w")}, .is_write = true};
}
CallToLeader log_in_call() {
  return {
      .call = {.method = "S/LogIn", .request = base::Payload("l")}, .is_write = true, .is_idempotent = false};
}

constexpr std::uint64_t kFirstForwardId = 1;

class CallForwarderTest : public ::testing::Test {
 protected:
  std::shared_ptr<CallResult> submit(CallToLeader details, milliseconds deadline = milliseconds(10'000)) {
    auto answer = std::make_shared<CallResult>();
    auto call = std::make_unique<PendingCall>();
    call->details = std::move(details);
    call->details.deadline = now_ + deadline;
    call->done = [answer](base::Result<std::string> result) {
      EXPECT_FALSE(answer->has_value()) << "answered twice";
      *answer = std::move(result);
    };
    forwarder_.submit(std::move(call), now_);
    return answer;
  }
  void follow(std::optional<raft::Member> leader, std::uint64_t term) {
    log_.follow(leader, term);
    forwarder_.on_status(log_.current_status, now_);
  }
  void lead(std::uint64_t term) {
    log_.lead(1, term);
    forwarder_.on_status(log_.current_status, now_);
  }
  void advance_time(milliseconds time) {
    now_ += time;
    forwarder_.tick(now_);
  }
  void reply(std::size_t index, std::variant<CallFailure, base::Payload, base::Error> answer) {
    forwarder_.on_reply(member(sent_.at(index).to.value()),
                        {.forward_id = forwarded(index).forward_id, .answer = std::move(answer)}, now_);
  }
  ForwardCall forwarded(std::size_t index) { return std::get<ForwardCall>(sent_.at(index).message); }
  static base::Error refusal() {
    return base::refused(base::Code::unauthenticated, "SESSION_ENDED", "The session has ended.");
  }

  SteadyTime now_{milliseconds(1'000'000)};
  FakeLog log_;
  std::vector<Sent> sent_;
  std::vector<ForwardCall> served_;
  bool can_send_ = true;
  bool has_capacity_ = true;
  CallForwarder forwarder_{[this](base::NodeId to, PeerMessage message) {
                             if (can_send_) {
                               sent_.push_back({to, std::move(message)});
                             }
                             return can_send_;
                           },
                           [this](const raft::Member&, ForwardCall& forward) {
                             if (has_capacity_) {
                               served_.push_back(std::move(forward));
                             }
                             return has_capacity_;
                           },
                           CallLimits{}, kFirstForwardId, now_};
};

// ---- Forwarding the calls of this node's clients ----

TEST_F(CallForwarderTest, ForwardsCallToLeaderAndReturnsItsResponse) {
  follow(member(2), 5);
  const auto answer = submit(read_call(), milliseconds(700));
  ASSERT_THAT(sent_, SizeIs(1));
  EXPECT_EQ(sent_[0].to, base::NodeId(2));
  EXPECT_EQ(forwarded(0).deadline_ms, 700U);
  EXPECT_EQ(forwarded(0).call, read_call().call);
  reply(0, base::Payload("page"));
  ASSERT_TRUE(answer->has_value());
  EXPECT_EQ(**answer, base::Result<std::string>("page"));
  const auto refused = submit(write_call());
  reply(1, refusal());
  ASSERT_TRUE(refused->has_value());
  EXPECT_EQ((*refused)->error(), refusal()) << "a refusal is passed on like any other response";
}

TEST_F(CallForwarderTest, IgnoresReplyFromOtherIncarnationOrWithUnknownId) {
  follow(member(2), 5);
  const auto answer = submit(read_call());
  forwarder_.on_reply(member(2, 99), {.forward_id = forwarded(0).forward_id, .answer = base::Payload("x")},
                      now_);
  forwarder_.on_reply(member(2), {.forward_id = 77, .answer = base::Payload("x")}, now_);
  EXPECT_FALSE(answer->has_value());
}

TEST_F(CallForwarderTest, RefusesCallAfterTwoSecondsWithoutLeader) {
  const auto early = submit(write_call());
  EXPECT_THAT(sent_, IsEmpty());
  advance_time(milliseconds(1900));
  EXPECT_FALSE(early->has_value());
  advance_time(milliseconds(200));
  ASSERT_TRUE(early->has_value());
  EXPECT_EQ((*early)->error().code, base::Code::unavailable);
  EXPECT_EQ((*early)->error().outcome, base::Outcome::refused);
  const auto late = submit(read_call());
  ASSERT_TRUE(late->has_value()) << "the call is answered immediately";
}

TEST_F(CallForwarderTest, RetriesUnservedCallAtCurrentLeader) {
  follow(member(2), 5);
  const auto answer = submit(write_call());
  reply(0, CallFailure::not_served);
  advance_time(milliseconds(20));
  EXPECT_THAT(sent_, SizeIs(1)) << "the call is not resent on every tick";
  advance_time(milliseconds(100));
  ASSERT_THAT(sent_, SizeIs(2));
  EXPECT_NE(forwarded(1).forward_id, forwarded(0).forward_id);
  reply(1, CallFailure::not_served);
  follow(member(3), 6);
  ASSERT_THAT(sent_, SizeIs(3)) << "the call is sent to a new leader immediately";
  EXPECT_EQ(sent_[2].to, base::NodeId(3));
  reply(2, refusal());
  ASSERT_TRUE(answer->has_value());
  EXPECT_EQ((*answer)->error().outcome, base::Outcome::refused) << "no earlier attempt was started";
}

TEST_F(CallForwarderTest, ResendsReadToNextLeaderAndIgnoresEarlierAttempts) {
  follow(member(2), 5);
  const auto answer = submit(read_call());
  forwarder_.on_link_down(member(2), now_);
  ASSERT_THAT(sent_, SizeIs(2)) << "still the leader, as far as this node knows";
  can_send_ = false;
  forwarder_.on_link_down(member(2), now_);
  follow(std::nullopt, 5);
  can_send_ = true;
  follow(member(3), 6);
  ASSERT_THAT(sent_, SizeIs(3));
  EXPECT_EQ(sent_[2].to, base::NodeId(3));
  reply(0, base::Payload("late"));
  EXPECT_FALSE(answer->has_value()) << "that attempt was abandoned";
  reply(2, refusal());
  ASSERT_TRUE(answer->has_value());
  EXPECT_EQ((*answer)->error().outcome, base::Outcome::refused) << "a read has no side effects";
}

// Rule 6: the first attempt may have reached the log, so a refusal of a later attempt leaves the outcome
// unknown.
TEST_F(CallForwarderTest, ResendsWriteAfterLostReplyAndKeepsOutcomeUnknown) {
  follow(member(2), 5);
  const auto answer = submit(write_call());
  forwarder_.on_link_down(member(2), now_);
  follow(member(3), 6);
  ASSERT_FALSE(answer->has_value());
  EXPECT_EQ(sent_.back().to, base::NodeId(3));
  EXPECT_EQ(forwarded(sent_.size() - 1).call, write_call().call) << "the retry sends the same bytes";
  reply(sent_.size() - 1, refusal());
  ASSERT_TRUE(answer->has_value());
  EXPECT_EQ((*answer)->error().code, base::Code::unauthenticated);
  EXPECT_EQ((*answer)->error().outcome, base::Outcome::unknown);
}

// A refusal with a log position is a final verdict of the state machine, which holds for the write's request
// id. All attempts of a write have the same request id, so the refusal also holds for an earlier attempt
// whose reply was lost.
TEST_F(CallForwarderTest, RefusalWithPositionIsFinalDespiteLostAttempt) {
  follow(member(2), 5);
  const auto answer = submit(write_call());
  reply(0, CallFailure::lost);
  advance_time(milliseconds(100));
  ASSERT_THAT(sent_, SizeIs(2));
  base::Error decided = refusal();
  decided.position = base::Position(9);
  reply(1, decided);
  ASSERT_TRUE(answer->has_value());
  EXPECT_EQ((*answer)->error(), decided);
}

TEST_F(CallForwarderTest, NeverResendsWriteWithoutRequestId) {
  follow(member(2), 5);
  const auto answer = submit(log_in_call());
  follow(member(3), 6);
  advance_time(milliseconds(7'000));
  EXPECT_FALSE(answer->has_value()) << "the response may still arrive";
  forwarder_.on_link_down(member(2), now_);
  ASSERT_TRUE(answer->has_value());
  EXPECT_EQ((*answer)->error().code, base::Code::unavailable);
  EXPECT_EQ((*answer)->error().outcome, base::Outcome::unknown);
  EXPECT_THAT(sent_, SizeIs(1));
  const auto started = submit(log_in_call());
  reply(1, CallFailure::lost);
  ASSERT_TRUE(started->has_value());
  EXPECT_EQ((*started)->error().outcome, base::Outcome::unknown);
}

TEST_F(CallForwarderTest, ResendsWriteWithoutRequestIdIfLeaderDidNotStartIt) {
  follow(member(2), 5);
  const auto answer = submit(log_in_call());
  reply(0, CallFailure::not_served);
  follow(member(3), 6);
  ASSERT_THAT(sent_, SizeIs(2));
  reply(1, base::Payload("token"));
  ASSERT_TRUE(answer->has_value());
  EXPECT_TRUE((*answer)->has_value());
}

TEST_F(CallForwarderTest, ResendsCallAfterSixSecondsWithoutReply) {
  follow(member(2), 5);
  const auto answer = submit(read_call());
  advance_time(milliseconds(5'900));
  EXPECT_THAT(sent_, SizeIs(1));
  advance_time(milliseconds(200));
  ASSERT_THAT(sent_, SizeIs(2));
  reply(1, base::Payload("page"));
  EXPECT_TRUE(answer->has_value());
}

TEST_F(CallForwarderTest, AcceptsReplyToFirstAttemptAfterResend) {
  follow(member(2), 5);
  const auto answer = submit(write_call());
  advance_time(milliseconds(6'000));
  ASSERT_THAT(sent_, SizeIs(2));
  reply(0, base::Payload("done at last"));
  ASSERT_TRUE(answer->has_value());
  EXPECT_EQ(**answer, base::Result<std::string>("done at last"));
  reply(1, base::Payload("done at last"));  // The second reply must not complete the call again.
}

TEST_F(CallForwarderTest, DoesNotForwardNonIdempotentWriteThatMayHaveHappened) {
  follow(member(2), 5);
  CallToLeader details = log_in_call();
  details.may_have_happened = true;
  const auto answer = submit(std::move(details));
  EXPECT_THAT(sent_, SizeIs(0));
  ASSERT_TRUE(answer->has_value());
  EXPECT_EQ((*answer)->error().outcome, base::Outcome::unknown);
}

TEST_F(CallForwarderTest, DeadlineFailsBothWaitingAndForwardedCalls) {
  const auto waiting = submit(write_call(), milliseconds(500));
  advance_time(milliseconds(500));
  ASSERT_TRUE(waiting->has_value());
  EXPECT_EQ((*waiting)->error().code, base::Code::deadline_exceeded);
  EXPECT_EQ((*waiting)->error().outcome, base::Outcome::refused) << "the call reached no node";
  follow(member(2), 5);
  const auto read = submit(read_call(), milliseconds(500));
  const auto write = submit(write_call(), milliseconds(500));
  const auto not_served = submit(write_call(), milliseconds(500));
  reply(2, CallFailure::not_served);
  can_send_ = false;
  advance_time(milliseconds(500));
  ASSERT_TRUE(read->has_value() && write->has_value() && not_served->has_value());
  EXPECT_EQ((*read)->error().code, base::Code::deadline_exceeded);
  EXPECT_EQ((*read)->error().outcome, base::Outcome::refused);
  EXPECT_EQ((*write)->error().outcome, base::Outcome::unknown);
  EXPECT_EQ((*not_served)->error().outcome, base::Outcome::refused);
}

TEST_F(CallForwarderTest, WaitsForLinkToLeader) {
  follow(member(2), 5);
  can_send_ = false;
  const auto answer = submit(read_call());
  advance_time(milliseconds(100));
  EXPECT_FALSE(answer->has_value());
  can_send_ = true;
  forwarder_.on_link_up(now_);
  EXPECT_THAT(sent_, SizeIs(1));
}

// The forwarder receives a call that this node could not answer. If this node is the leader, there are two
// cases:
// - If the node cannot apply entries, it is about to hand over. The call waits for the next leader.
// - If the node can apply entries, it stays the leader and has no node to forward the call to. The call
//   fails.
TEST_F(CallForwarderTest, LeaderHoldsCallOnlyWhileItIsHandingOver) {
  forwarder_.set_may_serve(false);
  lead(5);
  const auto answer = submit(read_call());
  EXPECT_FALSE(answer->has_value());
  EXPECT_THAT(sent_, IsEmpty());
  follow(member(3), 6);
  EXPECT_THAT(sent_, SizeIs(1));
  forwarder_.set_may_serve(true);
  lead(7);
  ASSERT_TRUE(answer->has_value()) << "there is no other node to try";
  EXPECT_EQ((*answer)->error().code, base::Code::unavailable);
}

TEST_F(CallForwarderTest, WriteAlreadyProposedLocallyTimesOutAsUnknown) {
  CallToLeader proposed = write_call();
  proposed.may_have_happened = true;
  const auto answer = submit(proposed, milliseconds(500));
  advance_time(milliseconds(500));
  ASSERT_TRUE(answer->has_value());
  EXPECT_EQ((*answer)->error().outcome, base::Outcome::unknown);
}

TEST_F(CallForwarderTest, ShutdownFailsAllPendingCalls) {
  follow(member(2), 5);
  const auto sent = submit(write_call());
  can_send_ = false;
  const auto waiting = submit(write_call());
  forwarder_.stop();
  ASSERT_TRUE(sent->has_value() && waiting->has_value());
  EXPECT_EQ((*sent)->error().outcome, base::Outcome::unknown);
  EXPECT_EQ((*waiting)->error().outcome, base::Outcome::refused);
}

// ---- Serving the calls that peers forward ----

TEST_F(CallForwarderTest, OnlyLeaderThatCanApplyServesForwardedCall) {
  const ForwardCall forward{.forward_id = 4, .deadline_ms = 100, .call = read_call().call};
  const auto refusals = [&] {
    std::size_t count = 0;
    for (const Sent& sent : sent_) {
      const auto* reply = std::get_if<CallReply>(&sent.message);
      EXPECT_TRUE(reply != nullptr) << "the call is not forwarded again";
      if (reply != nullptr && sent.to == base::NodeId(3)) {
        EXPECT_EQ(*reply, (CallReply{.forward_id = 4, .answer = CallFailure::not_served}));
        ++count;
      }
    }
    return count;
  };
  follow(member(2), 5);
  forwarder_.on_forward(member(3), forward);
  EXPECT_EQ(refusals(), 1U) << "not the leader";
  lead(6);
  forwarder_.set_may_serve(false);
  forwarder_.on_forward(member(3), forward);
  EXPECT_EQ(refusals(), 2U) << "this node's state is broken too";
  EXPECT_THAT(served_, IsEmpty());
  forwarder_.set_may_serve(true);
  forwarder_.on_forward(member(3), forward);
  ASSERT_THAT(served_, SizeIs(1));
  EXPECT_EQ(served_[0], forward);
  EXPECT_EQ(refusals(), 2U);
}

TEST_F(CallForwarderTest, RefusesForwardedCallWhenOverloaded) {
  lead(6);
  has_capacity_ = false;
  forwarder_.on_forward(member(3), {.forward_id = 4, .deadline_ms = 100, .call = read_call().call});
  ASSERT_THAT(sent_, SizeIs(1));
  const auto reply = std::get<CallReply>(sent_[0].message);
  ASSERT_TRUE(std::holds_alternative<base::Error>(reply.answer));
  EXPECT_EQ(std::get<base::Error>(reply.answer).code, base::Code::resource_exhausted);
  EXPECT_GT(std::get<base::Error>(reply.answer).retry_after_ms, 0U);
}

}  // namespace
}  // namespace parley::node::testing
