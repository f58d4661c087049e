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
    notify_if_wanted(event.message());
  } else if (event.message_changed().change() == v1::MESSAGE_CHANGE_EDITED) {
    on_edit(event.message_changed().message(), event.position());
  } else if (event.personal_change().kind() == v1::PERSONAL_CHANGE_KIND_LATE_ACTIVITY ||
             (event.has_heartbeat() && must_recheck_edits_)) {
    notify_of_added_mentions();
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
  must_recheck_edits_ = true;
}

void Notifier::notify_if_wanted(const v1::Message& message) {
  if (message.sender_id() == account_id_) {
    return;
  }
  refresh_preferences();
  const bool is_quiet =
      preferences_.has_quiet_hours() && is_quiet_time(preferences_.quiet_hours(), std::time(nullptr));
  if (!is_quiet && should_notify(message, account_id_, settings_for(message))) {
    show_notification(message);
  }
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

// An edit notifies only if it added a mention of this account. The event does not say whom the earlier text
// mentioned, so the notifier looks for the activity item that such an edit creates. In a large room or a busy
// cluster that item is created later, so the notifier remembers the edit until then.
void Notifier::on_edit(const v1::Message& message, std::uint64_t position) {
  // An edit that merely keeps an existing mention never gets an item, and would be remembered forever. So at
  // most this many edits are remembered, and the oldest is dropped first.
  constexpr std::size_t kMaxUnconfirmedEdits = 100;
  if (message.room_id() == 0 || !is_addressed_to(message, account_id_)) {
    return;
  }
  unconfirmed_edits_.insert(position);
  if (unconfirmed_edits_.size() > kMaxUnconfirmedEdits) {
    unconfirmed_edits_.erase(unconfirmed_edits_.begin());
  }
  notify_of_added_mentions();
}

// Notifies of each remembered edit that appears among the newest unread activity items. Such an item's
// `order_id` is the position of the edit.
void Notifier::notify_of_added_mentions() {
  if (unconfirmed_edits_.empty()) {
    return;
  }
  v1::ListActivityRequest request;
  request.set_unread_only(true);
  const auto page = client_.read<v1::ListActivityResponse>(request, {.timeout = kSettingReadTimeout});
  must_recheck_edits_ = !page;
  if (!page) {
    return;
  }
  for (const v1::ActivityItem& item : page->items()) {
    if (unconfirmed_edits_.erase(item.order_id()) != 0) {
      notify_if_wanted(item.message());
    }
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
