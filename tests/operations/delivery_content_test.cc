// Tests the texts of pushes, quiet hours, the bodies and signatures of calls to hooks, and which HTTP
// statuses let later calls overtake a failed one.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "operations/integrations/outgoing_hook_request.h"
#include "operations/integrations/push_content.h"

namespace parley::operations {
namespace {

constexpr std::int64_t kEightOClockUtc_s = 1'800'000'000;  // 2027-01-15 08:00:00 UTC

chat::Message room_message_from_ann(const std::string& body) {
  return {.id = chat::MessageId(123),
          .conversation = chat::ConversationId(45),
          .sender = chat::AccountId(7),
          .sender_name = "ann",
          .recipient_name = "ops",
          .body = body,
          .sent_at_unix_ms = kEightOClockUtc_s * 1'000 + 7};
}

chat::DuePush push_from_ann(const std::string& body = "the **disk** is full") {
  return {.subscription = {.target = {.app_url = "https://chat.test/"}},
          .message = room_message_from_ann(body),
          .badge = 4};
}

TEST(PushContent, NamesTheSenderAndThePlaceAndLinksToTheMessage) {
  chat::DuePush push = push_from_ann();
  const web_push::Notification notification = notification_for(push);
  EXPECT_EQ(notification.title, "ann in #ops");
  EXPECT_EQ(notification.body, "the disk is full");
  EXPECT_EQ(notification.navigate, "https://chat.test/#/message/123/activity");
  EXPECT_EQ(notification.tag, "c45");
  EXPECT_EQ(notification.app_badge, 4U);

  push.message.details = chat::SharedDetails(chat::MessageDetails{.thread_id = chat::MessageId(100)});
  EXPECT_EQ(notification_for(push).title, "ann in a thread in #ops");
  push.message.details = {};
  push.is_group = true;
  EXPECT_EQ(notification_for(push).title, "ann in a group");
  push.message.recipient = chat::AccountId(8);
  push.sender_display_name = "Ann Lee";
  EXPECT_EQ(notification_for(push).title, "Ann Lee (ann)");
  EXPECT_EQ(notification_for(push).navigate, "https://chat.test/#/message/123");
}

TEST(PushContent, CountsABurstAndDescribesAFileWithoutText) {
  chat::DuePush push = push_from_ann("");
  push.message.details = chat::SharedDetails(chat::MessageDetails{.files = std::vector<chat::File>(1)});
  push.count = 3;
  EXPECT_EQ(notification_for(push).body, "3 new messages. Sent a file");
}

TEST(PushContent, HidesTheTextTheSenderAndTheRoomOnRequest) {
  chat::DuePush push = push_from_ann();
  push.subscription.target.hides_text = true;
  EXPECT_EQ(notification_for(push).title, "Parley");
  EXPECT_EQ(notification_for(push).body, "New message");
  push.count = 2;
  EXPECT_EQ(notification_for(push).body, "2 new messages");
}

TEST(PushContent, QuietHoursUseTheirOwnTimeZoneThenTheDevicesThenUtc) {
  const auto is_quiet = [](std::uint32_t from_h, std::uint32_t until_h, const char* own, const char* device) {
    chat::DuePush push = push_from_ann();
    push.quiet_hours =
        chat::QuietHours{.start_minute = from_h * 60, .end_minute = until_h * 60, .time_zone = own};
    push.subscription.target.time_zone = device;
    return is_quiet_time(push, kEightOClockUtc_s);
  };
  // It is 03:00 in New York, and 17:00 in Tokyo.
  EXPECT_TRUE(is_quiet(22, 7, "America/New_York", "Asia/Tokyo"));
  EXPECT_FALSE(is_quiet(22, 7, "Asia/Tokyo", "America/New_York"));
  EXPECT_TRUE(is_quiet(22, 7, "Nowhere/Land", "America/New_York"));
  EXPECT_FALSE(is_quiet(22, 7, "", "../zoneinfo/America/New_York"));
  EXPECT_TRUE(is_quiet(8, 9, "", ""));
  EXPECT_FALSE(is_quiet(7, 8, "", ""));
  EXPECT_FALSE(is_quiet_time(push_from_ann(), kEightOClockUtc_s));
}

TEST(CallContent, DescribesACommandAndADirectMessage) {
  chat::DueCall call{.hook = {.id = chat::HookId(90), .kind = chat::HookKind::command, .command = "deploy"},
                     .message = room_message_from_ann("/Deploy \"web\""),
                     .sender_display_name = "Ann Lee",
                     .bot_name = "deploy-bot"};
  const auto expected = nlohmann::json::parse(R"({
    "type": "command.invoked", "timestamp": "2027-01-15T08:00:00.007Z",
    "data": {"hook_id": "90", "bot": "deploy-bot", "message_id": "123", "conversation_id": "45", "thread_id": "0",
             "room": "ops", "sender": {"id": "7", "name": "ann", "display_name": "Ann Lee"},
             "text": "/Deploy \"web\"", "command": "deploy", "arguments": "\"web\""}})");
  EXPECT_EQ(nlohmann::json::parse(call_body(call)).dump(), expected.dump());

  call.hook.kind = chat::HookKind::outgoing;
  call.message.recipient = chat::AccountId(8);
  const auto direct = nlohmann::json::parse(call_body(call));
  EXPECT_EQ(direct.at("type").get<std::string>(), "message.created");
  EXPECT_TRUE(direct.at("data").at("room").is_null());
  EXPECT_FALSE(direct.at("data").contains("command"));
}

// The expected secret was computed with Python's hmac module. The secret for a given key and salt must never
// change, because the hooks' servers store their secrets.
TEST(CallContent, ASigningSecretDependsOnlyOnTheRootKeyAndTheSalt) {
  const IntegrationKeys keys(std::string(IntegrationKeys::kRootKeyBytes, 'r'), web_push::VapidKey::generate(),
                             *web_push::Contact::parse("ann@example.org"));
  EXPECT_EQ(keys.signing_secret({.bytes = {1}}).reveal(),
            "whsec_6gX3UEsrSbDtHLNawn8j96Wn4BuhYHd13C5pQWLAhbA=");
  EXPECT_NE(keys.signing_secret({.bytes = {2}}).reveal(), keys.signing_secret({.bytes = {1}}).reveal());
}

TEST(CallContent, OnlyStatusesThatOneMessageCanCauseLetLaterCallsOvertake) {
  for (const unsigned status : {400U, 413U, 422U, 500U}) {
    EXPECT_TRUE(may_be_caused_by_message(status)) << status;
  }
  for (const unsigned status : {0U, 302U, 401U, 403U, 404U, 408U, 410U, 429U, 502U, 503U}) {
    EXPECT_FALSE(may_be_caused_by_message(status)) << status;
  }
}

}  // namespace
}  // namespace parley::operations
