// Notifier examines the events of one account's watch. If an event should notify that account, Notifier rings
// the terminal's bell and requests a desktop notification. Notifier reads the account's preferences and rooms
// when it needs them, and caches them until an event reports a change.
//
// Used only on the main thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "cli/chat/notification_rules.h"
#include "client/client.h"

namespace parley::cli {

class Notifier {
 public:
  Notifier(client::Client& client, std::uint64_t account_id) : client_(client), account_id_(account_id) {}

  // Handles one event of the watch. The watch must have been opened with `all_events` and `late_activity`
  // set.
  void on_event(const v1::WatchResponse& event);
  // Makes the notifier read the settings again. Call this after the watch has missed events.
  void forget_settings();

 private:
  void on_message(const v1::Message& message);
  void on_edit(const v1::Message& message, std::uint64_t position);
  // Returns true if it has shown a notification.
  bool notify_if_wanted(const v1::Message& message);
  [[nodiscard]] NotificationSettings settings_for(const v1::Message& message);
  void await_activity_item(std::uint64_t position);
  void notify_of_awaited_items();
  void refresh_preferences();
  [[nodiscard]] bool is_muted(std::uint64_t room_id);
  [[nodiscard]] std::optional<v1::Room> find_room(std::uint64_t room_id);

  client::Client& client_;
  const std::uint64_t account_id_;
  v1::GetPreferencesResponse preferences_;  // If a refresh fails, the last known preferences still apply.
  bool are_preferences_current_ = false;
  std::map<std::uint64_t, v1::Room> rooms_;
  // The log positions of recent messages and edits whose activity item has not been found yet. Only that item
  // shows whether the message or edit should notify.
  std::set<std::uint64_t> awaited_positions_;
  // True if reading the activity items has failed, or if the watch has missed events. At the next heartbeat,
  // the notifier then looks again for the activity items of `awaited_positions_`.
  bool must_recheck_items_ = false;
};

}  // namespace parley::cli
