// Tests which messages notify an account, when its quiet hours apply, and which words in a message the
// command `parley send` treats as mentions.
#include "cli/chat/notification_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "cli/chat/missed_mentions.h"
#include "tests/support/notification_examples.h"

namespace parley::cli {
namespace {

constexpr std::uint64_t kReader = 7;
constexpr std::uint64_t kSender = 8;

v1::Message plain_message(bool is_direct = false) {
  v1::Message message;
  message.set_sender_id(kSender);
  message.set_room_id(is_direct ? 0 : 20);
  return message;
}

// Returns `message` with a quote of an earlier message by `author`.
v1::Message quoting(v1::Message message, std::uint64_t author) {
  message.mutable_details()->mutable_reply_to()->set_sender_id(author);
  message.mutable_details()->mutable_reply_to()->set_message_id(40);
  return message;
}

// Returns `message` as a thread-only reply to an earlier message by `author`.
v1::Message in_thread_of(const v1::Message& message, std::uint64_t author) {
  v1::Message reply = quoting(message, author);
  reply.mutable_details()->set_thread_id(reply.details().reply_to().message_id());
  reply.mutable_details()->set_thread_only(true);
  return reply;
}

TEST(NotificationRules, NotificationsFollowTheSharedExamples) {
  const std::map<std::string, v1::NotificationLevel> levels{{"default", v1::NOTIFICATION_LEVEL_UNSPECIFIED},
                                                            {"all", v1::NOTIFICATION_LEVEL_ALL},
                                                            {"mentions", v1::NOTIFICATION_LEVEL_MENTIONS},
                                                            {"nothing", v1::NOTIFICATION_LEVEL_NOTHING}};
  for (const auto& example : testing::notification_examples()) {
    std::vector<std::string> notifying_kinds;
    const auto send = [&](const std::string& kind, const v1::Message& message) {
      const NotificationSettings settings{.level = levels.at(example.level),
                                          .is_group = example.is_group(),
                                          .is_muted = example.is_muted,
                                          .follows_thread = !example.is_direct() && kind == "own thread"};
      if (should_notify(message, kReader, settings)) {
        notifying_kinds.push_back(kind);
      }
    };
    const v1::Message plain = plain_message(example.is_direct());
    send("plain", plain);
    if (!example.is_direct()) {
      v1::Message mention = plain;
      mention.mutable_details()->add_mentioned_ids(kReader);
      send("mention", mention);
      v1::Message to_all = plain;
      to_all.mutable_details()->set_mentions_all(true);
      send("@all", to_all);
    }
    send("quote", quoting(plain, kReader));
    send("own thread", in_thread_of(plain, kReader));
    send("other thread", in_thread_of(plain, kSender));
    EXPECT_EQ(notifying_kinds, example.notifying_kinds) << example;
  }
}

TEST(NotificationRules, GroupNotifiesOfAllMessagesByDefault) {
  EXPECT_TRUE(should_notify(plain_message(), kReader, {.is_group = true}));
  EXPECT_FALSE(should_notify(in_thread_of(plain_message(), kSender), kReader, {.is_group = true}));
  EXPECT_FALSE(
      should_notify(plain_message(), kReader, {.level = v1::NOTIFICATION_LEVEL_MENTIONS, .is_group = true}));
}

TEST(NotificationRules, MessageDoesNotNotifyItsSender) {
  v1::Message message = plain_message();
  message.mutable_details()->set_mentions_all(true);
  EXPECT_FALSE(should_notify(message, kSender, {.level = v1::NOTIFICATION_LEVEL_ALL}));
}

TEST(NotificationRules, ThreadDoesNotNotifyAnAuthorWhoUnfollowedIt) {
  EXPECT_FALSE(should_notify(in_thread_of(plain_message(), kReader), kReader, {.follows_thread = false}));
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
