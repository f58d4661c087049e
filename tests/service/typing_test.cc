// Tests SendTyping: which accounts receive a typing notice, and the limits on sending such notices.
#include "service/limits/typing_limiter.h"
#include "tests/service/room_fixture.h"

namespace parley::test {
namespace {

using Typing = RoomFixture;

TEST_F(Typing, ReachesOnlyOtherMembersWhoAskedForItAndIsNotLogged) {
  const OpenWatch member = watch(bob_, "typing: true");
  const OpenWatch uninterested = watch(bob_, "all_events: true");
  const OpenWatch typist = watch(ann_, "typing: true");
  const OpenWatch outsider = watch(cat_, "typing: true");
  const std::uint64_t writes = api_.node.writes();
  const std::uint64_t position = api_.node.status().applied_index;
  call<v1::SendTypingResponse>(ann_, fmt::format("conversation_id: {} thread_id: 7", room_));
  EXPECT_EQ(refusal(cat_, "SendTyping", fmt::format("conversation_id: {}", room_)).reason,
            "CONVERSATION_NOT_FOUND");
  api_.node.heartbeat();
  EXPECT_EQ(member.next().ShortDebugString(),
            fmt::format("position: {} typing {{ conversation_id: {} thread_id: 7 account_id: {} }}", position,
                        room_, ann_.id));
  for (const OpenWatch* const quiet : {&member, &uninterested, &typist, &outsider}) {
    EXPECT_TRUE(quiet->next().has_heartbeat());
  }
  EXPECT_EQ(api_.node.writes(), writes);
}

TEST_F(Typing, WorksInADirectConversation) {
  const std::string request =
      fmt::format("conversation_id: {}", api_.send(ann_, "cat", "hi").conversation_id());
  const OpenWatch peer = watch(ann_, "typing: true");
  EXPECT_EQ(refusal(bob_, "SendTyping", request).reason, "CONVERSATION_NOT_FOUND");
  call<v1::SendTypingResponse>(cat_, request);
  EXPECT_EQ(peer.next().typing().account_id(), cat_.id);
}

TEST_F(Typing, IsDroppedForASlowWatch) {
  constexpr std::size_t kUnread = 20;
  const OpenWatch slow = watch(bob_, "typing: true");
  for (std::size_t i = 0; i < kUnread; ++i) {
    api_.node.heartbeat();
  }
  call<v1::SendTypingResponse>(ann_, fmt::format("conversation_id: {}", room_));
  EXPECT_EQ(slow.responses->waiting_messages(), kUnread);
  EXPECT_EQ(api_.node.watchers(), 1U);
}

TEST(TypingLimiter, LimitsRepeatsEachAccountAndTheNode) {
  using service::TypingLimiter;
  TypingLimiter limiter;
  node::SteadyTime now;
  const auto admit = [&](std::uint64_t account, std::uint64_t conversation) {
    return limiter.admit(
        {.conversation = chat::ConversationId(conversation), .account = chat::AccountId(account)}, now);
  };
  for (std::uint64_t conversation = 1; conversation <= TypingLimiter::kMaxPerAccount; ++conversation) {
    EXPECT_TRUE(admit(1, conversation));
    EXPECT_FALSE(admit(1, conversation));
  }
  EXPECT_FALSE(admit(1, 99));
  std::size_t admitted = TypingLimiter::kMaxPerAccount;
  for (std::uint64_t account = 2; account < 2 * TypingLimiter::kMaxPerNode; ++account) {
    admitted += admit(account, 1) ? 1 : 0;
  }
  EXPECT_EQ(admitted, TypingLimiter::kMaxPerNode);
  now += TypingLimiter::kWindow;
  EXPECT_TRUE(admit(1, 1));
}

}  // namespace
}  // namespace parley::test
