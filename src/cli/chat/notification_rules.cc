#include "cli/chat/notification_rules.h"

#include <algorithm>

#include "base/time_zone.h"

namespace parley::cli {
namespace {

std::uint32_t local_minute_of_day(std::time_t now) {
  std::tm parts{};
  ::localtime_r(&now, &parts);
  return static_cast<std::uint32_t>(parts.tm_hour * 60 + parts.tm_min);
}

}  // namespace

bool should_notify(const v1::Message& message, std::uint64_t account_id,
                   const NotificationSettings& settings) {
  if (message.sender_id() == account_id || settings.level == v1::NOTIFICATION_LEVEL_NOTHING) {
    return false;
  }
  const v1::MessageDetails& details = message.details();
  // Every reply in a thread quotes the thread's first message by default. That quote must not notify an
  // author who has unfollowed the thread.
  const bool is_reply_to_account =
      details.reply_to().sender_id() == account_id && details.reply_to().message_id() != details.thread_id();
  // Both accounts of a direct conversation count as followers of all its threads.
  const bool follows_thread = message.room_id() == 0 ? details.thread_id() != 0 : settings.follows_thread;
  if (is_reply_to_account || follows_thread || std::ranges::count(details.mentioned_ids(), account_id) != 0) {
    return true;
  }
  const bool is_direct_or_group = message.room_id() == 0 || settings.is_group;
  const bool wants_all = settings.level == v1::NOTIFICATION_LEVEL_ALL ||
                         (settings.level == v1::NOTIFICATION_LEVEL_UNSPECIFIED && is_direct_or_group);
  return !settings.is_muted && (details.mentions_all() || (wants_all && !details.thread_only()));
}

bool is_known_time_zone(const std::string& name) { return base::minute_of_day(name, 0).has_value(); }

bool is_quiet_time(const v1::QuietHours& hours, std::time_t now) {
  const std::uint32_t minute = base::minute_of_day(hours.time_zone(), now).value_or(local_minute_of_day(now));
  const bool has_started = minute >= hours.start_minute();
  const bool has_ended = minute >= hours.end_minute();
  const bool includes_midnight = hours.end_minute() < hours.start_minute();
  return includes_midnight ? has_started || !has_ended : has_started && !has_ended;
}

}  // namespace parley::cli
