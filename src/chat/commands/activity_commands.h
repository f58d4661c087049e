// The commands with which an account changes its own activity, followed threads, saved messages and
// preferences. chat/commands/command.h explains the parts of a command.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "chat/commands/command_validator.h"
#include "chat/commands/common_fields.h"
#include "chat/commands/field_list.h"
#include "chat/model/activity_types.h"
#include "chat/model/format_limits.h"
#include "chat/model/types.h"

namespace parley::chat {

// Marks the caller's activity items as read.
struct MarkActivityRead {
  static constexpr std::uint32_t kNumber = 35;
  static constexpr StateFormat kSinceFormat = StateFormat::v5_activity;

  RequestKey request;
  Principal principal;
  // For each listed message that mentions or quotes the caller, the command marks the caller's item for that
  // message. A followed thread has a separate item for its replies. Listing the thread's first message here
  // does not select that separate item. The list may be empty.
  std::vector<MessageId> message_ids;
  // If this is not none, the command also selects the unread items up to this position. It takes the oldest
  // first, and at most kMaxItemsMarkedAtOnce of them.
  MessageId up_to;

  using Fields = FieldList<Field<1, &MarkActivityRead::request>, Field<2, &MarkActivityRead::principal>,
                           Field<3, &MarkActivityRead::message_ids>, Field<4, &MarkActivityRead::up_to>>;
  bool operator==(const MarkActivityRead&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(message_ids.size() <= kMaxItemsMarkedAtOnce, "too many items are marked at once");
  }
};

// Marks a message as unread. In a room or its threads, the caller's read position moves back to just before
// the message.
struct MarkUnread {
  static constexpr std::uint32_t kNumber = 36;
  static constexpr StateFormat kSinceFormat = StateFormat::v5_activity;

  RequestKey request;
  Principal principal;
  MessageId message;

  using Fields = FieldList<Field<1, &MarkUnread::request>, Field<2, &MarkUnread::principal>,
                           Field<3, &MarkUnread::message>>;
  bool operator==(const MarkUnread&) const = default;
};

// Follows or unfollows a thread in a room.
struct FollowThread {
  static constexpr std::uint32_t kNumber = 37;
  static constexpr StateFormat kSinceFormat = StateFormat::v5_activity;

  RequestKey request;
  Principal principal;
  MessageId thread;  // The first message of the thread, or one of its replies.
  bool remove = false;

  using Fields = FieldList<Field<1, &FollowThread::request>, Field<2, &FollowThread::principal>,
                           Field<3, &FollowThread::thread>, Field<4, &FollowThread::remove>>;
  bool operator==(const FollowThread&) const = default;
};

// Advances the caller's read position in a followed thread.
struct MarkThreadRead {
  static constexpr std::uint32_t kNumber = 38;
  static constexpr StateFormat kSinceFormat = StateFormat::v5_activity;

  RequestKey request;
  Principal principal;
  MessageId thread;  // The first message of the thread, or one of its replies.
  MessageId up_to;   // The last reply to mark as read. If this is none, all replies are marked.

  using Fields = FieldList<Field<1, &MarkThreadRead::request>, Field<2, &MarkThreadRead::principal>,
                           Field<3, &MarkThreadRead::thread>, Field<4, &MarkThreadRead::up_to>>;
  bool operator==(const MarkThreadRead&) const = default;
};

// Adds a message to the caller's saved messages, or removes it.
struct SaveMessage {
  static constexpr std::uint32_t kNumber = 39;
  static constexpr StateFormat kSinceFormat = StateFormat::v5_activity;

  RequestKey request;
  Principal principal;
  MessageId message;
  bool remove = false;

  using Fields = FieldList<Field<1, &SaveMessage::request>, Field<2, &SaveMessage::principal>,
                           Field<3, &SaveMessage::message>, Field<4, &SaveMessage::remove>>;
  bool operator==(const SaveMessage&) const = default;
};

// Changes the caller's preferences for a conversation. An absent field stays unchanged.
struct SetConversationPreference {
  static constexpr std::uint32_t kNumber = 40;
  static constexpr StateFormat kSinceFormat = StateFormat::v5_activity;

  RequestKey request;
  Principal principal;
  ConversationId conversation;
  std::optional<NotificationLevel> level;
  std::optional<bool> favorite;

  using Fields =
      FieldList<Field<1, &SetConversationPreference::request>,
                Field<2, &SetConversationPreference::principal>,
                Field<3, &SetConversationPreference::conversation>,
                Field<4, &SetConversationPreference::level>, Field<5, &SetConversationPreference::favorite>>;
  bool operator==(const SetConversationPreference&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(level <= NotificationLevel::nothing, "the notification level is unknown");
  }
};

// Sets or clears the caller's quiet hours.
struct SetQuietHours {
  static constexpr std::uint32_t kNumber = 41;
  static constexpr StateFormat kSinceFormat = StateFormat::v5_activity;

  RequestKey request;
  Principal principal;
  std::optional<QuietHours> quiet_hours;  // If absent, the caller has no quiet hours.

  using Fields = FieldList<Field<1, &SetQuietHours::request>, Field<2, &SetQuietHours::principal>,
                           Field<3, &SetQuietHours::quiet_hours>>;
  bool operator==(const SetQuietHours&) const = default;
};

}  // namespace parley::chat
