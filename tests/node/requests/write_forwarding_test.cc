// Tests WriteForwarder, which proposes writes or forwards them to the leader (docs/protocol.md, rule 6). Each
// write completes exactly once, and is reported as refused only if no attempt can have had an effect.
#include "node/requests/write_forwarding.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chat/commands/command.h"
#include "node/log/timestamped_entry.h"
#include "tests/node/support/fake_log.h"

namespace parley::node::testing {
namespace {

using std::chrono::milliseconds;
using ::testing::SizeIs;

using WriteOutcome = std::optional<base::Result<chat::CommandResult>>;

struct SentWrite {
  base::NodeId to;
  PeerMessage message;
};

constexpr std::uint64_t kFirstWriteForwardId = 1;

class WriteForwarderTest : public ::testing::Test {
 protected:
  std::shared_ptr<WriteOutcome> submit(milliseconds deadline = milliseconds(10'000),
                                       const chat::Command& command = chat::Tick{}) {
    auto answer = std::make_shared<WriteOutcome>();
    auto write = std::make_unique<PendingWrite>();
    write->command = base::Payload(chat::encode(command));
    write->deadline = now_ + deadline;
    write->done = [answer](base::Result<chat::CommandResult> result) {
      EXPECT_FALSE(answer->has_value()) << "answered twice";
      *answer = std::move(result);
    };
    forwarder_.submit(std::move(write), now_);
    return answer;
  }
  void report_status() { forwarder_.on_status(log_.current_status, now_); }
  void advance_time(milliseconds time) {
    now_ += time;
    forwarder_.tick(now_);
  }
  ForwardWrite forwarded(std::size_t index) { return std::get<ForwardWrite>(sent_.at(index).message); }
  ForwardReply replied(std::size_t index) { return std::get<ForwardReply>(sent_.at(index).message); }
  static chat::CommandResult result(std::uint64_t position) {
    chat::CommandResult value;
    value.position = base::Position(position);
    return value;
  }
  static base::Error overloaded() {
    return base::refused(base::Code::resource_exhausted, "OVERLOADED", "busy");
  }

  SteadyTime now_{milliseconds(1'000'000)};
  FakeLog log_;
  ClusterClock clock_{chat::Timestamp{}};
  std::vector<SentWrite> sent_;
  bool can_send_ = true;
  WriteForwarder forwarder_{log_,
                            clock_,
                            [this](base::NodeId to, PeerMessage message) {
                              if (can_send_) {
                                sent_.push_back({to, std::move(message)});
                              }
                              return can_send_;
                            },
                            WriteLimits{},
                            kFirstWriteForwardId,
                            now_};
};

TEST_F(WriteForwarderTest, LeaderProposesWriteAndAttachesWriterToEntry) {
  log_.lead(1, 5);
  report_status();
  const auto answer = submit();
  ASSERT_THAT(log_.entries, SizeIs(1));
  auto items = forwarder_.attach_writers(log_.entries);
  ASSERT_THAT(items, SizeIs(1));
  ASSERT_TRUE(std::holds_alternative<PendingWritePtr>(items[0].writer));
  EXPECT_FALSE(answer->has_value()) << "not applied yet";
  EXPECT_EQ(parse_timestamped_entry(items[0].entry.data.view())->command, chat::encode(chat::Tick{}));
}

TEST_F(WriteForwarderTest, AcceptsOnlyDeletionsWhenSpaceIsCriticalAndNothingWhenExhausted) {
  chat::DeleteMessages deletion{.message_ids = {chat::MessageId(1)}};
  deletion.request.id = base::make_request_id(1'700'000'000'000, {});
  deletion.principal = {chat::AccountId(1), {{1}}};
  log_.lead(1, 5);
  report_status();
  forwarder_.set_space_level(SpaceLevel::critical, "The disk of node 1 is full.");
  const auto refused = submit();
  ASSERT_TRUE(refused->has_value());
  EXPECT_EQ((*refused)->error().code, base::Code::resource_exhausted);
  EXPECT_EQ((*refused)->error().reason, "DISK_FULL");
  EXPECT_EQ((*refused)->error().message, "The disk of node 1 is full.");
  EXPECT_EQ((*refused)->error().outcome, base::Outcome::refused);
  forwarder_.on_forward(member(2), {.forward_id = 4, .command = base::Payload(chat::encode(chat::Tick{}))},
                        now_);
  EXPECT_EQ(std::get<base::Error>(replied(0).answer).reason, "DISK_FULL");
  EXPECT_FALSE(submit(milliseconds(10'000), deletion)->has_value());
  EXPECT_THAT(log_.entries, SizeIs(1));
  forwarder_.set_space_level(SpaceLevel::exhausted, "The disk of node 1 is full.");
  EXPECT_TRUE(submit(milliseconds(10'000), deletion)->has_value());
  forwarder_.set_space_level(SpaceLevel::ample, "");
  EXPECT_FALSE(submit()->has_value());
  EXPECT_THAT(log_.entries, SizeIs(2));
}

TEST_F(WriteForwarderTest, AcceptsRetractionsButNoOtherMessageChangesWhenSpaceIsCritical) {
  chat::ChangeMessage change{.request = {.id = base::make_request_id(1'700'000'000'000, {})},
                             .principal = {chat::AccountId(1), {{1}}},
                             .message = chat::MessageId(1),
                             .change = chat::MessageChange::pin};
  log_.lead(1, 5);
  report_status();
  forwarder_.set_space_level(SpaceLevel::critical, "The disk of node 1 is full.");
  EXPECT_TRUE(submit(milliseconds(10'000), change)->has_value());
  change.change = chat::MessageChange::retract;
  EXPECT_FALSE(submit(milliseconds(10'000), change)->has_value());
  EXPECT_THAT(log_.entries, SizeIs(1));
}

TEST_F(WriteForwarderTest, FollowerForwardsWriteAndReturnsResult) {
  log_.follow(member(2), 5);
  report_status();
  const auto answer = submit();
  ASSERT_THAT(sent_, SizeIs(1));
  EXPECT_EQ(sent_[0].to, base::NodeId(2));
  forwarder_.on_reply(member(2), {.forward_id = forwarded(0).forward_id, .answer = result(7)});
  ASSERT_TRUE(answer->has_value());
  EXPECT_EQ((**answer)->position, base::Position(7));
}

TEST_F(WriteForwarderTest, IgnoresReplyFromOtherIncarnationOfLeader) {
  log_.follow(member(2), 5);
  report_status();
  const auto answer = submit();
  forwarder_.on_reply(member(2, 99), {.forward_id = forwarded(0).forward_id, .answer = result(7)});
  EXPECT_FALSE(answer->has_value());
}

TEST_F(WriteForwarderTest, RefusesWriteAfterTwoSecondsWithoutLeader) {
  const auto early = submit();
  EXPECT_FALSE(early->has_value());
  advance_time(milliseconds(1900));
  EXPECT_FALSE(early->has_value());
  advance_time(milliseconds(200));
  ASSERT_TRUE(early->has_value());
  EXPECT_EQ((*early)->error().code, base::Code::unavailable);
  EXPECT_EQ((*early)->error().outcome, base::Outcome::refused);
  const auto late = submit();
  ASSERT_TRUE(late->has_value()) << "the call is answered immediately";
}

TEST_F(WriteForwarderTest, ForwardedWriteFailsAsUnknownWithoutLeader) {
  log_.follow(member(2), 5);
  report_status();
  const auto answer = submit();
  forwarder_.on_link_down(member(2), now_);
  log_.follow(std::nullopt, 5);
  report_status();
  advance_time(milliseconds(2100));
  // The write has failed by now, because no leader is known to which it could be resent. It makes no
  // difference that the test's transport still accepts messages for the former leader.
  ASSERT_TRUE(answer->has_value());
  EXPECT_EQ((*answer)->error().outcome, base::Outcome::unknown);
}

TEST_F(WriteForwarderTest, ResendsSameBytesToNextLeader) {
  log_.follow(member(2), 5);
  report_status();
  const auto answer = submit();
  log_.follow(member(3), 6);
  report_status();
  ASSERT_THAT(sent_, SizeIs(2));
  EXPECT_EQ(sent_[1].to, base::NodeId(3));
  EXPECT_EQ(forwarded(0).command, forwarded(1).command);
  EXPECT_NE(forwarded(0).forward_id, forwarded(1).forward_id);
  forwarder_.on_reply(member(3), {.forward_id = forwarded(1).forward_id, .answer = result(7)});
  EXPECT_TRUE(answer->has_value() && (*answer)->has_value());
}

// Scenario J6 of tests/scenarios.md: the first leader receives the write and dies. The second leader refuses
// it because of overload.
TEST_F(WriteForwarderTest, J6ARefusalNeverOverridesAnEarlierUnknown) {
  log_.follow(member(2), 5);
  report_status();
  const auto answer = submit();
  log_.follow(member(3), 6);
  report_status();
  forwarder_.on_reply(member(3), {.forward_id = forwarded(1).forward_id, .answer = overloaded()});
  ASSERT_TRUE(answer->has_value());
  EXPECT_EQ((*answer)->error().outcome, base::Outcome::unknown);
}

TEST_F(WriteForwarderTest, J6LocalRefusalAfterForwardingIsUnknown) {
  log_.follow(member(2), 5);
  report_status();
  const auto answer = submit();
  log_.lead(1, 6);
  log_.refusal = ProposeRefusal::overloaded;
  report_status();
  ASSERT_TRUE(answer->has_value());
  EXPECT_EQ((*answer)->error().code, base::Code::resource_exhausted);
  EXPECT_EQ((*answer)->error().outcome, base::Outcome::unknown);
}

TEST_F(WriteForwarderTest, J6RemoteRefusalAfterLocalProposalIsUnknown) {
  log_.lead(1, 5);
  report_status();
  const auto answer = submit();
  log_.follow(member(2), 6);
  report_status();
  ASSERT_THAT(sent_, SizeIs(1));
  forwarder_.on_reply(member(2), {.forward_id = forwarded(0).forward_id, .answer = overloaded()});
  ASSERT_TRUE(answer->has_value());
  EXPECT_EQ((*answer)->error().outcome, base::Outcome::unknown);
}

TEST_F(WriteForwarderTest, RefusalOfFirstAttemptIsReportedAsRefused) {
  log_.follow(member(2), 5);
  report_status();
  const auto answer = submit();
  forwarder_.on_reply(member(2), {.forward_id = forwarded(0).forward_id, .answer = overloaded()});
  ASSERT_TRUE(answer->has_value());
  EXPECT_EQ((*answer)->error().outcome, base::Outcome::refused);
}

TEST_F(WriteForwarderTest, ResendsUnproposedWriteAndCanStillRefuseIt) {
  log_.follow(member(2), 5);
  report_status();
  const auto answer = submit();
  forwarder_.on_reply(member(2),
                      {.forward_id = forwarded(0).forward_id, .answer = ForwardFailure::not_proposed});
  EXPECT_THAT(sent_, SizeIs(1)) << "an immediate retry would go to the same node";
  advance_time(milliseconds(20));
  ASSERT_THAT(sent_, SizeIs(2));
  forwarder_.on_reply(member(2), {.forward_id = forwarded(1).forward_id, .answer = overloaded()});
  EXPECT_EQ((*answer)->error().outcome, base::Outcome::refused);
}

TEST_F(WriteForwarderTest, WriteLostByLeaderTimesOutAsUnknown) {
  log_.follow(member(2), 5);
  report_status();
  const auto answer = submit(milliseconds(500));
  forwarder_.on_reply(member(2), {.forward_id = forwarded(0).forward_id, .answer = ForwardFailure::lost});
  can_send_ = false;
  advance_time(milliseconds(600));
  ASSERT_TRUE(answer->has_value());
  EXPECT_EQ((*answer)->error().code, base::Code::deadline_exceeded);
  EXPECT_EQ((*answer)->error().outcome, base::Outcome::unknown);
}

TEST_F(WriteForwarderTest, UnsentWriteTimesOutAsRefused) {
  log_.follow(member(2), 5);
  report_status();
  can_send_ = false;
  const auto answer = submit(milliseconds(500));
  advance_time(milliseconds(600));
  ASSERT_TRUE(answer->has_value());
  EXPECT_EQ((*answer)->error().outcome, base::Outcome::refused);
}

TEST_F(WriteForwarderTest, ProposedWriteTimesOutAsUnknownAndEntryIsStillApplied) {
  log_.lead(1, 5);
  report_status();
  const auto answer = submit(milliseconds(500));
  advance_time(milliseconds(600));
  ASSERT_TRUE(answer->has_value());
  EXPECT_EQ((*answer)->error().outcome, base::Outcome::unknown);
  const auto items = forwarder_.attach_writers(log_.entries);
  ASSERT_THAT(items, SizeIs(1));
  EXPECT_TRUE(std::holds_alternative<std::monostate>(items[0].writer));
}

TEST_F(WriteForwarderTest, ResendsWriteWhenReplyIsOverdue) {
  log_.follow(member(2), 5);
  report_status();
  const auto answer = submit();
  advance_time(milliseconds(1600));
  ASSERT_THAT(sent_, SizeIs(2));
  EXPECT_EQ(forwarded(0).command, forwarded(1).command);
  forwarder_.on_reply(member(2), {.forward_id = forwarded(1).forward_id, .answer = result(7)});
  EXPECT_TRUE(answer->has_value() && (*answer)->has_value());
}

// A slow leader may reply to the first attempt after the resend interval has passed.
TEST_F(WriteForwarderTest, AcceptsReplyToFirstAttemptAfterResend) {
  log_.follow(member(2), 5);
  report_status();
  const auto answer = submit();
  const std::uint64_t first = forwarded(0).forward_id;
  advance_time(milliseconds(1600));
  forwarder_.on_reply(member(2), {.forward_id = first, .answer = result(7)});
  EXPECT_TRUE(answer->has_value() && (*answer)->has_value());
}

TEST_F(WriteForwarderTest, DoesNotProposeResentWriteWhileItsEntryIsPending) {
  log_.lead(1, 5);
  report_status();
  const ForwardWrite write{
      .forward_id = 44, .deadline_ms = 1000, .command = base::Payload(chat::encode(chat::Tick{}))};
  forwarder_.on_forward(member(3), write, now_);
  forwarder_.on_forward(member(3), write, now_);
  EXPECT_THAT(log_.entries, SizeIs(1));
  forwarder_.on_forward(member(2), write, now_);
  EXPECT_THAT(log_.entries, SizeIs(2)) << "the write came from another node";
  EXPECT_THAT(sent_, SizeIs(0));
  EXPECT_THAT(forwarder_.attach_writers(log_.entries), SizeIs(2));
  forwarder_.on_forward(member(3), write, now_);
  EXPECT_THAT(log_.entries, SizeIs(3)) << "the response may have been lost";
}

// 1. A node forwards a write and is killed. It restarts before the leader has replied to that write.
// 2. The new process run forwards another client's write.
// 3. The leader's reply to the first write must not be delivered to the second client.
TEST_F(WriteForwarderTest, IgnoresReplyMeantForEarlierProcessRun) {
  log_.follow(member(2), 5);
  report_status();
  static_cast<void>(submit());
  WriteForwarder restarted(
      log_, clock_,
      [this](base::NodeId to, PeerMessage message) {
        sent_.push_back({to, std::move(message)});
        return true;
      },
      WriteLimits{}, 1'000'000, now_);
  bool is_answered = false;
  auto write = std::make_unique<PendingWrite>();
  write->command = base::Payload(chat::encode(chat::Tick{}));
  write->deadline = now_ + milliseconds(10'000);
  write->done = [&is_answered](const base::Result<chat::CommandResult>&) { is_answered = true; };
  restarted.submit(std::move(write), now_);
  ASSERT_THAT(sent_, SizeIs(2));
  restarted.on_reply(member(2), {.forward_id = forwarded(0).forward_id, .answer = result(7)});
  EXPECT_FALSE(is_answered);
  restarted.on_reply(member(2), {.forward_id = forwarded(1).forward_id, .answer = result(8)});
  EXPECT_TRUE(is_answered);
}

// The verdict `request_id_ahead` means that the request id's timestamp is in the future. That refusal is not
// final: an attempt with the same id can succeed if it is applied later, when the clock has caught up with
// the timestamp. So if an earlier attempt may still be executed, the write's outcome must be reported as
// unknown.
TEST_F(WriteForwarderTest, RequestIdAheadIsUnknownIfEarlierAttemptMayHaveHappened) {
  chat::CommandResult ahead = result(7);
  ahead.verdict = chat::Verdict::request_id_ahead;
  log_.follow(member(2), 5);
  report_status();
  const auto first = submit();
  forwarder_.on_reply(member(2), {.forward_id = forwarded(0).forward_id, .answer = ahead});
  ASSERT_TRUE(first->has_value() && (*first)->has_value()) << "the result is returned like any other";
  const auto second = submit();
  log_.follow(member(3), 6);
  report_status();
  forwarder_.on_reply(member(3), {.forward_id = forwarded(2).forward_id, .answer = ahead});
  ASSERT_TRUE(second->has_value());
  ASSERT_FALSE((*second)->has_value());
  EXPECT_EQ((*second)->error().outcome, base::Outcome::unknown);
  EXPECT_EQ((*second)->error().reason, "REQUEST_ID_AHEAD");
}

// The new leader refuses the write because of the rate limit, but the previous leader may have accepted it.
// The outcome must therefore be reported as unknown, not as refused.
TEST_F(WriteForwarderTest, RateLimitedIsUnknownIfEarlierAttemptMayHaveHappened) {
  chat::CommandResult limited = result(7);
  limited.verdict = chat::Verdict::rate_limited;
  log_.follow(member(2), 5);
  report_status();
  const auto answer = submit();
  log_.follow(member(3), 6);
  report_status();
  forwarder_.on_reply(member(3), {.forward_id = forwarded(1).forward_id, .answer = limited});
  ASSERT_TRUE(answer->has_value());
  ASSERT_FALSE((*answer)->has_value());
  EXPECT_EQ((*answer)->error().outcome, base::Outcome::unknown);
  EXPECT_EQ((*answer)->error().reason, "RATE_LIMITED");
}

// A refusal for too many failed logins is temporary. An earlier attempt of the same write may be delayed
// until logins are allowed again, and may then succeed.
TEST_F(WriteForwarderTest, TooManyFailedLoginsIsUnknownIfEarlierAttemptMayHaveHappened) {
  chat::CommandResult blocked = result(7);
  blocked.verdict = chat::Verdict::too_many_failed_logins;
  log_.follow(member(2), 5);
  report_status();
  const auto answer = submit();
  log_.follow(member(3), 6);
  report_status();
  forwarder_.on_reply(member(3), {.forward_id = forwarded(1).forward_id, .answer = blocked});
  ASSERT_TRUE(answer->has_value());
  ASSERT_FALSE((*answer)->has_value());
  EXPECT_EQ((*answer)->error().outcome, base::Outcome::unknown);
}

// A retry is refused because its request id is forgotten. The write's outcome must be reported as unknown:
// the first attempt may have been executed, and its stored result may have been deleted since.
TEST_F(WriteForwarderTest, ForgottenRequestIdIsUnknownIfEarlierAttemptMayHaveHappened) {
  chat::CommandResult forgotten = result(7);
  forgotten.verdict = chat::Verdict::request_id_forgotten;
  log_.follow(member(2), 5);
  report_status();
  const auto answer = submit();
  log_.follow(member(3), 6);
  report_status();
  forwarder_.on_reply(member(3), {.forward_id = forwarded(1).forward_id, .answer = forgotten});
  ASSERT_TRUE(answer->has_value());
  ASSERT_FALSE((*answer)->has_value());
  EXPECT_EQ((*answer)->error().outcome, base::Outcome::unknown);
  EXPECT_FALSE((*answer)->error().is_final());
}

TEST_F(WriteForwarderTest, DoesNotAttachWriterToEntryOfOtherTermAtSameIndex) {
  log_.lead(1, 5);
  report_status();
  const auto answer = submit();
  raft::Entry other{raft::Index(1), raft::Term(6), raft::EntryKind::command,
                    make_timestamped_entry({}, "other")};
  const auto items = forwarder_.attach_writers({other});
  ASSERT_THAT(items, SizeIs(1));
  EXPECT_TRUE(std::holds_alternative<std::monostate>(items[0].writer));
  EXPECT_FALSE(answer->has_value()) << "the write is proposed again";
}

TEST_F(WriteForwarderTest, ReportsForwardedWritesAsLostAfterLosingLeadership) {
  log_.lead(1, 5);
  report_status();
  forwarder_.on_forward(
      member(3),
      {.forward_id = 44, .deadline_ms = 1000, .command = base::Payload(chat::encode(chat::Tick{}))}, now_);
  EXPECT_THAT(log_.entries, SizeIs(1));
  log_.follow(std::nullopt, 6);
  report_status();
  ASSERT_THAT(sent_, SizeIs(1));
  EXPECT_EQ(sent_[0].to, base::NodeId(3));
  EXPECT_EQ(replied(0).forward_id, 44U);
  EXPECT_EQ(std::get<ForwardFailure>(replied(0).answer), ForwardFailure::lost);
}

TEST_F(WriteForwarderTest, FollowerDoesNotProposeForwardedWrite) {
  log_.follow(member(2), 5);
  report_status();
  forwarder_.on_forward(
      member(3),
      {.forward_id = 44, .deadline_ms = 1000, .command = base::Payload(chat::encode(chat::Tick{}))}, now_);
  EXPECT_EQ(std::get<ForwardFailure>(replied(0).answer), ForwardFailure::not_proposed);
}

TEST_F(WriteForwarderTest, RejectsForwardedBytesThatAreNotACommand) {
  log_.lead(1, 5);
  report_status();
  forwarder_.on_forward(
      member(3), {.forward_id = 44, .deadline_ms = 1000, .command = base::Payload("\xff garbage")}, now_);
  EXPECT_THAT(log_.entries, SizeIs(0));
  EXPECT_EQ(std::get<base::Error>(replied(0).answer).code, base::Code::invalid_argument);
}

// The limit `max_proposed` counts local and forwarded writes together. A write stops counting once its entry
// is committed.
TEST_F(WriteForwarderTest, RefusesWritesBeyondLimitOfUncommittedProposals) {
  log_.lead(1, 5);
  WriteForwarder forwarder{log_,
                           clock_,
                           [this](base::NodeId to, PeerMessage message) {
                             sent_.push_back({to, std::move(message)});
                             return true;
                           },
                           {.max_proposed = 2},
                           kFirstWriteForwardId,
                           now_};
  const auto forward = [&](std::uint64_t id) {
    forwarder.on_forward(
        member(3),
        {.forward_id = id, .deadline_ms = 1000, .command = base::Payload(chat::encode(chat::Tick{}))}, now_);
  };
  const auto submit_here = [&] {
    auto answer = std::make_shared<WriteOutcome>();
    auto write = std::make_unique<PendingWrite>();
    write->command = base::Payload(chat::encode(chat::Tick{}));
    write->deadline = now_ + std::chrono::minutes(1);
    write->done = [answer](base::Result<chat::CommandResult> result) { *answer = std::move(result); };
    forwarder.submit(std::move(write), now_);
    return answer;
  };
  const auto first = submit_here();
  forward(7);
  const auto refused = submit_here();
  forward(8);
  EXPECT_THAT(log_.entries, SizeIs(2));
  EXPECT_FALSE(first->has_value());
  ASSERT_TRUE(refused->has_value() && !(*refused)->has_value());
  EXPECT_EQ((*refused)->error().code, base::Code::resource_exhausted);
  EXPECT_EQ((*refused)->error().outcome, base::Outcome::refused);
  ASSERT_THAT(sent_, SizeIs(1));
  EXPECT_EQ(replied(0).forward_id, 8U);
  ASSERT_TRUE(std::holds_alternative<base::Error>(replied(0).answer));
  EXPECT_EQ(std::get<base::Error>(replied(0).answer).outcome, base::Outcome::refused);
  EXPECT_THAT(forwarder.attach_writers(log_.entries), SizeIs(2));
  forward(8);
  EXPECT_THAT(log_.entries, SizeIs(3));
}

TEST_F(WriteForwarderTest, ShutdownFailsProposedWritesAsUnknownAndOthersAsRefused) {
  const auto waiting = submit();
  log_.lead(1, 5);
  log_.refusal = ProposeRefusal::handing_over;
  report_status();
  EXPECT_FALSE(waiting->has_value());
  log_.refusal.reset();
  advance_time(milliseconds(20));
  log_.refusal = ProposeRefusal::handing_over;
  const auto never_sent = submit();
  forwarder_.stop();
  EXPECT_EQ((*waiting)->error().outcome, base::Outcome::unknown);
  EXPECT_EQ((*never_sent)->error().outcome, base::Outcome::refused);
}

}  // namespace
}  // namespace parley::node::testing
