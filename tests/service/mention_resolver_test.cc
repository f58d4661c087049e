// Tests how the service resolves mentions before it proposes a message or an edit.
#include <future>
#include <thread>

#include "service/limits/session_job_queue.h"
#include "tests/service/room_fixture.h"
#include "tests/support/wait_until.h"

namespace parley::test {
namespace {

using parley::testing::wait_until;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

using MentionResolver = RoomFixture;

TEST_F(MentionResolver, FollowsMarkdownInSendsBatchesAndEdits) {
  EXPECT_THAT(details_of(post(ann_, "@cat/@bob")).mentioned_ids(), ElementsAre(bob_.id));
  EXPECT_THAT(details_of(post(ann_, "~~~\\n@bob\\n~~~")).mentioned_ids(), IsEmpty());
  EXPECT_TRUE(details_of(post(ann_, "Lunch, @all.")).mentions_all());

  std::string messages;
  // The batch has so much text that the resolver splits the parsing into several jobs.
  for (int i = 0; i < 4; ++i) {
    messages +=
        fmt::format("messages {{ room_id: {} body: '{} @cat/@bob' }}", room_, std::string(10'000, 'a'));
  }
  const auto batch = call<v1::SendMessagesResponse>(ann_, messages);
  ASSERT_EQ(batch.results_size(), 4);
  for (const v1::SendResult& result : batch.results()) {
    EXPECT_THAT(details_of(result.position()).mentioned_ids(), ElementsAre(bob_.id));
  }

  const std::uint64_t id = post(ann_, "hello");
  call<v1::EditMessageResponse>(ann_, fmt::format("message_id: {} body: 'hello @bob'", id));
  EXPECT_THAT(details_of(id).mentioned_ids(), ElementsAre(bob_.id));
  call<v1::EditMessageResponse>(ann_, fmt::format("message_id: {} body: 'hello'", id));
  EXPECT_THAT(details_of(id).mentioned_ids(), IsEmpty());
}

TEST_F(MentionResolver, AcceptsAnyNumberAndLengthOfNames) {
  std::string body = "@bob" + std::string(40, '.') + " @" + std::string(40, 'x');
  for (int i = 0; i < 200; ++i) {
    body += fmt::format(" @user{}", i);
  }
  EXPECT_THAT(details_of(post(ann_, body)).mentioned_ids(), ElementsAre(bob_.id));
}

TEST_F(MentionResolver, HereMentionsTheOtherMembersWhoAreOnline) {
  const OpenWatch author = watch(ann_, "");
  const OpenWatch outsider = watch(cat_, "");
  const std::string id_field = fmt::format("request_id: '{}'", fresh_request_id(api_.node));
  const std::uint64_t unseen = post(ann_, "@here", id_field);
  EXPECT_TRUE(details_of(unseen).mentions_here());
  EXPECT_THAT(details_of(unseen).mentioned_ids(), IsEmpty());

  const OpenWatch member = watch(bob_, "");
  EXPECT_EQ(post(ann_, "@here", id_field), unseen) << "a retry may find other accounts online";
  EXPECT_THAT(details_of(post(ann_, "@here!")).mentioned_ids(), ElementsAre(bob_.id));
  const std::uint64_t edited = post(ann_, "lunch");
  call<v1::EditMessageResponse>(ann_, fmt::format("message_id: {} body: 'lunch @here'", edited));
  EXPECT_THAT(details_of(edited).mentioned_ids(), ElementsAre(bob_.id));
}

TEST_F(MentionResolver, ARetryOfHereSucceedsAfterLeavingTheRoomAndLoggingOut) {
  const std::string id_field = fmt::format("request_id: '{}'", fresh_request_id(api_.node));
  const std::uint64_t id = post(bob_, "bye @here", id_field);
  call<v1::LeaveRoomResponse>(bob_, fmt::format("room_id: {}", room_));
  EXPECT_EQ(post(bob_, "bye @here", id_field), id);
  EXPECT_EQ(refusal(bob_, "SendMessage", fmt::format("room_id: {} body: '@here'", room_)).reason,
            "NOT_IN_ROOM");
  call<v1::LogOutResponse>(bob_);
  EXPECT_EQ(post(bob_, "bye @here", id_field), id);
}

TEST_F(MentionResolver, OnlyTheSameSessionsSendsWaitBehindHere) {
  api_.node.hold_requests(true);
  auto first = start(ann_, "SendMessage", fmt::format("room_id: {} body: 'first @here'", room_));
  auto second = start(ann_, "SendMessage", fmt::format("room_id: {} body: 'second'", room_));
  auto other = start(bob_, "SendMessage", fmt::format("room_id: {} body: 'other @ann'", room_));
  EXPECT_TRUE(wait_until([&] { return api_.node.held_count() == 2; })) << "Ann's read and Bob's write";
  api_.node.hold_requests(false);
  const auto position_of = [](auto& future) {
    v1::SendMessageResponse response;
    EXPECT_TRUE(response.ParseFromString(future.get().value()));
    return response.position();
  };
  EXPECT_LT(position_of(first), position_of(second));
  EXPECT_NE(position_of(other), 0U);
}

TEST_F(MentionResolver, OnlyRoomMessagesWithAnAtSignLeaveTheCallingThread) {
  std::thread::id proposer;
  const auto is_proposed_inline = [&](const std::string& request) {
    api_.node.before_next_write([&] { proposer = std::this_thread::get_id(); });
    call<v1::SendMessageResponse>(ann_, request);
    return proposer == std::this_thread::get_id();
  };
  const std::uint64_t reads = api_.node.linearizable_reads();
  EXPECT_TRUE(is_proposed_inline("recipient: 'bob' body: '@here'"));
  EXPECT_TRUE(is_proposed_inline(fmt::format("room_id: {} body: 'hello'", room_)));
  EXPECT_FALSE(is_proposed_inline(fmt::format("room_id: {} body: 'hello @bob'", room_)));
  EXPECT_EQ(api_.node.linearizable_reads(), reads);
}

TEST(SessionJobQueue, SessionsTakeTurnsAndAContinuationPrecedesLaterJobs) {
  using PermitPtr = service::SessionJobQueue::PermitPtr;
  const auto queue = std::make_shared<service::SessionJobQueue>();
  std::promise<void> all_submitted;
  const std::future<void> submitted = all_submitted.get_future();
  std::string order;
  queue->submit({{1}}, [&](const PermitPtr& permit) {
    submitted.wait();
    order += "a1 ";
    permit->continue_with([&](const PermitPtr&) { order += "a2 "; });
  });
  queue->submit({{1}}, [&](const PermitPtr&) { order += "a3 "; });
  queue->submit({{2}}, [&](const PermitPtr&) { order += "b1 "; });
  all_submitted.set_value();
  EXPECT_TRUE(wait_until([&] { return queue->is_idle(); }));
  queue->stop();
  EXPECT_EQ(order, "a1 b1 a2 a3 ");
}

}  // namespace
}  // namespace parley::test
