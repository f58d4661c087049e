// Decides whether a message notifies an account. The nodes apply notification levels and quiet hours only to
// Web Push, so a client that shows notifications from a watch must apply those settings itself. These
// functions do not contact a node, and any thread may use them.
#pragma once

#include <cstdint>
#include <ctime>
#include <string>

#include "parley/v1/api.pb.h"

namespace parley::cli {

// The notification settings of an account that apply to one message: those for the message's conversation and
// for the message's thread.
struct NotificationSettings {
  v1::NotificationLevel level = v1::NOTIFICATION_LEVEL_UNSPECIFIED;
  bool is_group = false;
  // In a muted room, only these can notify: a quote of the account's message, a reply in a followed thread,
  // and a mention other than @all.
  bool is_muted = false;
  bool follows_thread = false;
};

[[nodiscard]] bool should_notify(const v1::Message& message, std::uint64_t account_id,
                                 const NotificationSettings& settings);

// True if `name` is an IANA name in this machine's time zone database.
[[nodiscard]] bool is_known_time_zone(const std::string& name);

// True if `now` is within the quiet hours. Uses this machine's time zone if the time zone in `hours` is empty
// or unknown.
[[nodiscard]] bool is_quiet_time(const v1::QuietHours& hours, std::time_t now);

}  // namespace parley::cli
