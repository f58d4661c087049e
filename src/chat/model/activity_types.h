// Value types for mentions, activity items, followed threads and notification preferences. The enumerators'
// numbers are also used in the log, the state or the API, so they must not change.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chat/model/types.h"

namespace parley::chat {

// The mentions that the proposing node found in a message's text. The state machine only looks the names up,
// so replicas agree even if their Markdown parsers differ.
struct Mentions {
  // At most base::kMaxMentions valid account names, in lower case. Each keeps any trailing ".", "_" or "-":
  // in "@bob." the dot may end the sentence or be part of the name, and only a look-up in the state can
  // decide that.
  std::vector<std::string> names;
  bool all = false;   // The text contains @all.
  bool here = false;  // The text contains @here.
  // For @here, distinct accounts that are online. The state machine mentions only those that are members of
  // the room, up to kMaxHereMentions.
  std::vector<AccountId> online;
  bool operator==(const Mentions&) const = default;
};

// The reason why an account has an activity item: a mention by name or with @here (`mention`), a quote of its
// message (`reply`), @all (`all`), or a reply in a followed thread (`thread`). If more than one of `mention`,
// `reply` and `all` applies to a message, the item gets the kind with the lowest value.
enum class ActivityKind : std::uint8_t { mention = 1, reply = 2, all = 3, thread = 4 };

struct ActivityItem {
  ActivityKind kind{};
  Message message;  // For a thread, its first message.
  bool is_unread = false;
  // The sort key of the activity list: the position of the message, edit, reply or follow that caused the
  // item.
  Position order;
  std::uint32_t unread_replies = 0;  // For a thread. At most kMaxUnreadRepliesCounted.
};

// A thread as one account sees it.
struct ThreadView {
  Message message;  // The thread's first message.
  bool is_following = false;
  MessageId read_up_to;  // None if the account does not follow the thread.
};

enum class NotificationLevel : std::uint8_t { unspecified = 0, all = 1, mentions = 2, nothing = 3 };

struct ConversationPreference {
  ConversationId conversation;
  NotificationLevel level = NotificationLevel::unspecified;
  bool is_favorite = false;
  bool operator==(const ConversationPreference&) const = default;
};

// A daily period without notifications. The minutes are counted from midnight.
struct QuietHours {
  static constexpr std::uint32_t kMinutesPerDay = 1'440;
  static constexpr std::size_t kMaxTimeZoneBytes = 64;
  std::uint32_t start_minute = 0;
  std::uint32_t end_minute = 0;
  std::string time_zone;
  bool operator==(const QuietHours&) const = default;
};

struct Preferences {
  std::optional<QuietHours> quiet_hours;
  std::vector<ConversationPreference> conversations;  // Those that differ from the defaults, in id order.
  std::vector<MessageId> saved_messages;              // In id order.
};

enum class PersonalChangeKind : std::uint8_t {
  activity_read = 1,
  marked_unread = 2,
  thread = 3,
  saved = 4,
  preferences = 5,
  // A Sweep has changed the account's activity items, for a deferred change or after erasing replies.
  late_activity = 6,
  history_imported = 7,
};

}  // namespace parley::chat
