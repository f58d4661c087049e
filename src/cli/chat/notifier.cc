#include "cli/chat/notifier.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>

#include "base/text/terminal_escaping.h"
#include "cli/terminal/message_format.h"

namespace parley::cli {
namespace {

// The watch prints no events while the notifier reads a setting from a node, so the timeout is short.
constexpr std::chrono::seconds kSettingReadTimeout{2};

// Asks the terminal for a desktop notification, with the escape sequence OSC 9 or OSC 777. Both also work
// over ssh.
void show_notification(const v1::Message& message) {
  constexpr std::size_t kShownChars = 120;
  const std::string text = base::escape_line(
      fmt::format("{}: {}", sender_label(message), base::utf8_prefix(message.body(), kShownChars)));
  const bool supports_osc_9 =
      std::getenv("TERM_PROGRAM") != nullptr || std::getenv("KITTY_WINDOW_ID") != nullptr;
  std::fputs(fmt::format("\x1b]{}{}\a\a", supports_osc_9 ? "9;Parley, " : "777;notify;Parley;", text).c_str(),
             stderr);
}

}  // namespace

void Notifier::on_event(const v1::WatchResponse& event) {
  if (event.has_message()) {
    on_message(event.message());
  } else if (event.message_changed().change() == v1::MESSAGE_CHANGE_EDITED) {
    on_edit(event.message_changed().message(), event.position());
  } else if (event.personal_change().kind() == v1::PERSONAL_CHANGE_KIND_LATE_ACTIVITY ||
             (event.has_heartbeat() && must_recheck_items_)) {
    notify_of_awaited_items();
  } else if (event.personal_change().kind() == v1::PERSONAL_CHANGE_KIND_PREFERENCES) {
    are_preferences_current_ = false;
  } else if (event.has_seat_changed()) {
    rooms_.erase(event.seat_changed().room_id());
  } else if (event.has_room_changed()) {
    rooms_.erase(event.room_changed().room().id());
    // Reload the preferences too. The event may mean that the account has left the room, and leaving discards
    // the account's preferences for that room.
    are_preferences_current_ = false;
  }
}

void Notifier::forget_settings() {
  are_preferences_current_ = false;
  rooms_.clear();
  must_recheck_items_ = true;
}

// In a muted room, @all does not notify, but a mention by name does. The API lists no mentioned accounts for
// a message with @all, so only the message's activity item shows whether it names this account too.
void Notifier::on_message(const v1::Message& message) {
  if (message.sender_id() == account_id_ || notify_if_wanted(message)) {
    return;
  }
  if (message.details().mentions_all() && is_muted(message.room_id())) {
    await_activity_item(message.id());
  }
}

// An edit notifies only if it added a mention of this account. The event does not say whom the earlier text
// mentioned, so the notifier looks for the activity item that such an edit creates.
void Notifier::on_edit(const v1::Message& message, std::uint64_t position) {
  if (message.room_id() != 0 && is_addressed_to(message, account_id_)) {
    await_activity_item(position);
  }
}

bool Notifier::notify_if_wanted(const v1::Message& message) {
  refresh_preferences();
  const bool is_quiet =
      preferences_.has_quiet_hours() && is_quiet_time(preferences_.quiet_hours(), std::time(nullptr));
  if (is_quiet || !should_notify(message, account_id_, settings_for(message))) {
    return false;
  }
  show_notification(message);
  return true;
}

NotificationSettings Notifier::settings_for(const v1::Message& message) {
  NotificationSettings settings;
  const auto preference = std::ranges::find(preferences_.conversations(), message.conversation_id(),
                                            &v1::ConversationPreference::conversation_id);
  if (preference != preferences_.conversations().end()) {
    settings.level = preference->level();
  }
  if (message.room_id() == 0) {
    return settings;
  }
  if (const auto room = find_room(message.room_id())) {
    settings.is_group = room->group();
    settings.is_muted = room->seat().muted();
  }
  // For every reply, ask the node whether this account follows the thread. The answer cannot be cached,
  // because a reply can make the account a follower without a separate event.
  if (message.details().thread_id() != 0) {
    v1::GetThreadRequest request;
    request.set_thread_id(message.details().thread_id());
    const auto thread = client_.read<v1::GetThreadResponse>(request, {.timeout = kSettingReadTimeout});
    settings.follows_thread = thread && thread->following();
  }
  return settings;
}

// Remembers the message or edit at `position` until its activity item exists, and then decides whether to
// notify. In a large room or a busy cluster that item is created some time after the event.
void Notifier::await_activity_item(std::uint64_t position) {
  // An edit that merely keeps an existing mention never gets an item, and would be remembered forever. So at
  // most this many positions are remembered, and the oldest is dropped first.
  constexpr std::size_t kMaxAwaitedPositions = 100;
  awaited_positions_.insert(position);
  if (awaited_positions_.size() > kMaxAwaitedPositions) {
    awaited_positions_.erase(awaited_positions_.begin());
  }
  notify_of_awaited_items();
}

// Searches the newest unread activity items for the messages and edits in `awaited_positions_`. Removes each
// match from that set, and notifies the user if the settings allow it. The `order_id` of a mention or quote
// is the position of the message or edit that created the item. Items of followed threads are skipped: their
// `order_id` can match a reply, but they hold the thread's first message, so the notification would show the
// wrong message.
void Notifier::notify_of_awaited_items() {
  if (awaited_positions_.empty()) {
    return;
  }
  v1::ListActivityRequest request;
  request.set_unread_only(true);
  const auto page = client_.read<v1::ListActivityResponse>(request, {.timeout = kSettingReadTimeout});
  must_recheck_items_ = !page;
  if (!page) {
    return;
  }
  for (const v1::ActivityItem& item : page->items()) {
    if (item.kind() == v1::ACTIVITY_KIND_THREAD || awaited_positions_.erase(item.order_id()) == 0) {
      continue;
    }
    // In a muted room, an item for @all never notifies. If an edit has since added this account's name, that
    // edit has an item of its own, and notifying here too would show the message twice.
    if (item.kind() == v1::ACTIVITY_KIND_ALL && is_muted(item.message().room_id())) {
      continue;
    }
    v1::Message message = item.message();
    if (item.kind() == v1::ACTIVITY_KIND_MENTION && message.details().mentions_all()) {
      // The API leaves `mentioned_ids` empty for a message with @all. The item shows that the message also
      // names this account, so add the account's id for should_notify().
      message.mutable_details()->add_mentioned_ids(account_id_);
    }
    notify_if_wanted(message);
  }
}

void Notifier::refresh_preferences() {
  if (are_preferences_current_) {
    return;
  }
  auto response =
      client_.read<v1::GetPreferencesResponse>(v1::GetPreferencesRequest(), {.timeout = kSettingReadTimeout});
  if (response) {
    preferences_ = *std::move(response);
    are_preferences_current_ = true;
  }
}

bool Notifier::is_muted(std::uint64_t room_id) {
  const auto room = find_room(room_id);
  return room && room->seat().muted();
}

std::optional<v1::Room> Notifier::find_room(std::uint64_t room_id) {
  if (const auto known = rooms_.find(room_id); known != rooms_.end()) {
    return known->second;
  }
  v1::GetRoomRequest request;
  request.set_room_id(room_id);
  const auto response = client_.read<v1::GetRoomResponse>(request, {.timeout = kSettingReadTimeout});
  return response ? std::optional(rooms_[room_id] = response->room()) : std::nullopt;
}

}  // namespace parley::cli
