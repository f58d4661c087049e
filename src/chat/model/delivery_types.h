// The value types of the queries that find out which pushes and webhook calls are due (docs/delivery.md).
//
// Sending a message stores nothing about its delivery. The leader later *scans* the messages in a range of
// positions, and so derives a *notice* for each *receiver* that should learn of them.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chat/model/activity_types.h"
#include "chat/model/integration_types.h"
#include "chat/model/types.h"

namespace parley::chat {

// A `push` receiver is a Web Push subscription. A `hook` receiver is an outgoing hook or a slash command.
enum class ReceiverKind : std::uint8_t { push, hook };

struct Receiver {
  ReceiverId id;     // The position that created the receiver. Only later messages are due to it.
  Position version;  // The position of the last change to the subscription or hook.
  ReceiverKind kind{};
  AccountId account;   // The subscription's account, or the hook's bot.
  std::string origin;  // The start of the receiver's URL, up to its path. It identifies the server.
  bool operator==(const Receiver&) const = default;
};

// A Notice records that messages are due to a receiver. A hook's notice stands for one message. A
// subscription's notice stands for all due messages from `first` to `last` that have the same *subject*, that
// is, the same `conversation`, `topic` and `is_edit`.
struct Notice {
  ConversationId conversation;
  MessageId topic;       // The thread of a thread-only reply, the edited message of an edit, or else none.
  bool is_edit = false;  // Whether the cause is an edit that added a mention, and not a new message.
  // The positions and the times of the oldest and the newest send or edit that the notice covers.
  Position first;
  Position last;
  std::int64_t first_unix_ms = 0;
  std::int64_t last_unix_ms = 0;
  std::uint32_t count = 1;  // The number of messages. It can be too high after part_after().
  // The ids of the last four messages that the notice covers, newest first. If it covers fewer, the remaining
  // elements are none.
  std::array<MessageId, 4> newest{};
  bool operator==(const Notice&) const = default;
};

[[nodiscard]] bool have_same_subject(const Notice& a, const Notice& b);
// Returns a notice that covers both `a` and `b`, which must have the same subject.
[[nodiscard]] Notice merged(const Notice& a, const Notice& b);
// Returns a notice for those messages of `notice` that come after `position`. `position` must be below
// `notice.last`. A notice does not list all its messages, so the result's `first` and `first_unix_ms` may be
// too low, and its `count` too high.
[[nodiscard]] Notice part_after(const Notice& notice, Position position);

// A notice for one hook or, if `hook` is none, for all subscriptions of `account`.
struct AddressedNotice {
  AccountId account;  // None in a notice for a hook.
  HookId hook;
  Notice notice;
  bool operator==(const AddressedNotice&) const = default;
};

// A scan ends early when it reaches one of these limits, so that it holds its read snapshot only briefly. It
// covers at least one send or edit if its range contains any.
struct ScanLimits {
  std::size_t max_messages = 1'000;  // Counts sends and edits.
  // Counts the (message, account) and (message, hook) pairs for which a scan tests whether the message is
  // due. A scan checks this limit only between messages, so its last message can exceed it.
  std::size_t max_pairs = 50'000;
  // The longest time between the earliest and the latest send of one scan, not counting imported messages. A
  // scan can combine several messages into one notice, and all messages of a notice expire together. They
  // must therefore be of similar age.
  std::int64_t max_time_span_ms = 3'600'000;
  bool operator==(const ScanLimits&) const = default;
};

struct ScanRequest {
  Position after;                 // The scan begins with the next position.
  std::optional<Position> until;  // The last position to scan. The default is the end of the read snapshot.
  // The `receivers_version` of the list of receivers that the caller already has.
  std::optional<Position> known_receivers_version;
  ScanLimits limits;
  bool operator==(const ScanRequest&) const = default;
};

struct ScanResult {
  Position after;    // As in the request.
  Position through;  // The notices are complete for the positions in (after, through]. Never below `after`.
  Position applied;  // The last position that the read snapshot contains.
  std::size_t message_count = 0;         // The number of sends and edits that were examined.
  std::vector<AddressedNotice> notices;  // In order of `first`.
  Position receivers_version;            // The position of the last change to any receiver.
  // All receivers in order of id. Absent if the request already knew `receivers_version`.
  std::optional<std::vector<Receiver>> receivers;
};

// The data from which one push is built.
struct DuePush {
  PushSubscription subscription;
  // Of the unread messages that the push announces, the one that was most recently sent or edited.
  Message message;
  std::string sender_display_name;  // May be empty.
  bool is_group = false;            // Whether the message's room is a group.
  std::uint32_t count = 1;          // The number of messages that the push announces.
  // The number for the app's icon: the account's unread activity items plus up to 1,000 of its unread direct
  // messages. Conversations with the notification level `nothing` are left out. The push itself announces an
  // unread message, so the badge is 1 even if the sum is 0.
  std::uint32_t badge = 1;
  std::optional<QuietHours> quiet_hours;
};

// The data from which one call to a hook is built.
struct DueCall {
  Hook hook;
  Message message;                  // If the hook is a slash command, this message begins with that command.
  std::string sender_display_name;  // May be empty.
  std::string bot_name;
};

}  // namespace parley::chat
