// Tests which messages notify an account, when its quiet hours apply, and which words `send` takes for
// mentions.
#include "cli/chat/notification_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/chat/missed_mentions.h"

namespace parley::cli {
namespace {

constexpr std::uint64_t kReader = 7;
constexpr std::uint64_t kReadersMessage = 40;

// Builds one message of each kind, and returns the names of the kinds that notify the account kReader.
std::string notifying_kinds(const NotificationSettings& settings) {
  v1::Message plain;
  plain.set_sender_id(8);
  plain.set_room_id(20);
  v1::Message own = plain;
  own.set_sender_id(kReader);
  own.mutable_details()->set_mentions_all(true);
  v1::Message mention = plain;
  mention.mutable_details()->add_mentioned_ids(kReader);
  v1::Message all = plain;
  all.mutable_details()->set_mentions_all(true);
  v1::Message reply = plain;
  reply.mutable_details()->mutable_reply_to()->set_sender_id(kReader);
  reply.mutable_details()->mutable_reply_to()->set_message_id(kReadersMessage);
  v1::Message thread = reply;
  thread.mutable_details()->set_thread_id(kReadersMessage);
  thread.mutable_details()->set_thread_only(true);
  std::string kinds;
  for (const auto& [kind, message] : {std::pair("plain ", plain),
                                      {"own ", own},
                                      {"mention ", mention},
                                      {"all ", all},
                                      {"reply ", reply},
                                      {"thread ", thread}}) {
    NotificationSettings for_message = settings;
    for_message.follows_thread = settings.follows_thread && message.details().thread_id() != 0;
    kinds += should_notify(message, kReader, for_message) ? kind : "";
  }
  return kinds;
}

TEST(NotificationRules, LevelMutingAndFollowingSelectTheMessages) {
  EXPECT_EQ(notifying_kinds({}), "mention all reply ");
  EXPECT_EQ(notifying_kinds({.follows_thread = true}), "mention all reply thread ");
  EXPECT_EQ(notifying_kinds({.is_group = true}), "plain mention all reply ");
  EXPECT_EQ(notifying_kinds({.level = v1::NOTIFICATION_LEVEL_ALL}), "plain mention all reply ");
  EXPECT_EQ(notifying_kinds({.level = v1::NOTIFICATION_LEVEL_MENTIONS, .is_group = true}),
            "mention all reply ");
  EXPECT_EQ(notifying_kinds({.level = v1::NOTIFICATION_LEVEL_ALL, .is_muted = true}), "mention reply ");
  EXPECT_EQ(notifying_kinds({.level = v1::NOTIFICATION_LEVEL_NOTHING, .follows_thread = true}), "");
}

TEST(NotificationRules, EveryThreadOfADirectConversationNotifiesUnlessTheLevelIsNothing) {
  v1::Message message;
  message.set_sender_id(8);
  EXPECT_FALSE(should_notify(message, kReader, {.level = v1::NOTIFICATION_LEVEL_MENTIONS}));
  message.mutable_details()->set_thread_id(kReadersMessage);
  message.mutable_details()->set_thread_only(true);
  EXPECT_TRUE(should_notify(message, kReader, {}));
  EXPECT_TRUE(should_notify(message, kReader, {.level = v1::NOTIFICATION_LEVEL_MENTIONS}));
  EXPECT_FALSE(should_notify(message, kReader, {.level = v1::NOTIFICATION_LEVEL_NOTHING}));
}

TEST(NotificationRules, QuietHoursUseTheirTimeZoneAndMayIncludeMidnight) {
  constexpr std::time_t kMidnightInTokyo = 1'800'025'200;  // 2027-01-15 15:00 UTC
  constexpr std::time_t kHour = 3'600;
  v1::QuietHours hours;
  hours.set_time_zone("Asia/Tokyo");
  const auto quiet_around_the_limits = [&hours] {
    std::vector<bool> results;
    for (const std::time_t offset : {-2 * kHour - 1, -2 * kHour, std::time_t(0), 7 * kHour - 1, 7 * kHour}) {
      results.push_back(is_quiet_time(hours, kMidnightInTokyo + offset));
    }
    return results;
  };
  hours.set_start_minute(22 * 60);
  hours.set_end_minute(7 * 60);
  EXPECT_THAT(quiet_around_the_limits(), ::testing::ElementsAre(false, true, true, true, false));
  hours.set_start_minute(7 * 60);
  hours.set_end_minute(22 * 60);
  EXPECT_THAT(quiet_around_the_limits(), ::testing::ElementsAre(true, false, false, false, true));
  EXPECT_FALSE(is_known_time_zone("/usr/share/zoneinfo/Asia/Tokyo"));
}

TEST(MissedMentions, CodeAddressesAndRepetitionsAreNotMentions) {
  EXPECT_THAT(
      intended_mentions("@Ann, (@bob.) a@b.org https://c.org/@d `@e` ``f ` @g`` \\@h @ @. @ann ` @cy"),
      ::testing::ElementsAre("ann", "bob.", "cy"));
}

}  // namespace
}  // namespace parley::cli
