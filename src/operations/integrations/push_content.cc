#include "operations/integrations/push_content.h"

#include <fmt/format.h>

#include <chrono>

#include "base/time_zone.h"
#include "service/markdown/plain_text.h"
#include "web_push/subscription.h"

namespace parley::operations {
namespace {

// The title of a push that names no sender.
constexpr const char* kNeutralTitle = "Parley";

bool is_room_message(const chat::Message& message) { return message.recipient.is_none(); }

std::string push_title(const chat::DuePush& push) {
  const chat::Message& message = push.message;
  std::string title = push.sender_display_name.empty()
                          ? message.sender_name
                          : fmt::format("{} ({})", push.sender_display_name, message.sender_name);
  if (message.details && !message.details->thread_id.is_none()) {
    title += " in a thread";
  }
  if (is_room_message(message)) {
    title += push.is_group ? " in a group" : " in #" + message.recipient_name;
  }
  return title;
}

std::string push_text(const chat::Message& message) {
  std::string text = service::plain_text(message.body);
  const std::size_t files = message.details ? message.details->files.size() : 0;
  if (text.empty() && files > 0) {
    text = files == 1 ? "Sent a file" : fmt::format("Sent {} files", files);
  }
  return text;
}

}  // namespace

bool is_quiet_time(const chat::DuePush& push, std::int64_t now_unix_s) {
  if (!push.quiet_hours) {
    return false;
  }
  const chat::QuietHours& hours = *push.quiet_hours;
  auto local_minute = base::minute_of_day(hours.time_zone, now_unix_s);
  if (!local_minute) {
    local_minute = base::minute_of_day(push.subscription.target.time_zone, now_unix_s);
  }
  const std::uint32_t minute =
      local_minute.value_or(static_cast<std::uint32_t>(now_unix_s / 60) % chat::QuietHours::kMinutesPerDay);
  const bool has_started = minute >= hours.start_minute;
  const bool has_ended = minute >= hours.end_minute;
  const bool includes_midnight = hours.end_minute < hours.start_minute;
  return includes_midnight ? has_started || !has_ended : has_started && !has_ended;
}

web_push::Notification notification_for(const chat::DuePush& push) {
  const chat::Message& message = push.message;
  const chat::PushTarget& target = push.subscription.target;
  // Clicking the notification opens the URL in `navigate`. If that URL ends in "/activity", the web app marks
  // the message's activity item as read, and opens the thread if the message is a reply.
  const bool is_activity = is_room_message(message) || (message.details && message.details->is_thread_only);
  web_push::Notification notification{
      .navigate =
          fmt::format("{}#/message/{}{}", target.app_url, message.id.value(), is_activity ? "/activity" : ""),
      .tag = fmt::format("c{}", message.conversation.value()),
      .app_badge = push.badge};
  const std::string count = push.count > 1 ? fmt::format("{} new messages", push.count) : "New message";
  if (target.hides_text) {
    notification.title = kNeutralTitle;
    notification.body = count;
    return notification;
  }
  notification.title = push_title(push);
  const std::string text = push_text(message);
  if (text.empty()) {
    notification.body = count;
  } else {
    notification.body = push.count > 1 ? count + ". " + text : text;
  }
  return notification;
}

web_push::Notification test_notification_for(const chat::PushTarget& target) {
  return {.title = kNeutralTitle,
          .body = "This is a test. Notifications reach this device.",
          .navigate = target.app_url,
          .tag = "test"};
}

std::expected<outbound::Request, std::string> make_push_request(const chat::PushTarget& target,
                                                                const web_push::Notification& notification,
                                                                const IntegrationKeys& keys,
                                                                std::int64_t now_unix_s,
                                                                const web_push::PushOptions& options) {
  const auto subscription =
      web_push::Subscription::from_bytes(target.endpoint, target.public_key, target.auth_secret);
  if (!subscription) {
    return std::unexpected(subscription.error().message);
  }
  return web_push::build_request(*subscription, notification, keys.push_signer(), now_unix_s, options);
}

}  // namespace parley::operations
