// The commands that send, change and delete messages, or mark them as read. chat/commands/command.h explains
// the parts of a command.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/limits.h"
#include "chat/commands/command_validator.h"
#include "chat/commands/common_fields.h"
#include "chat/commands/field_list.h"
#include "chat/model/account_names.h"
#include "chat/model/room_types.h"
#include "chat/model/types.h"

namespace parley::chat {

// Sends a direct message, or a message to a room.
struct SendMessage {
  static constexpr std::uint32_t kNumber = 6;
  static constexpr StateFormat kSinceFormat = StateFormat::v1;

  RequestKey request;
  Principal principal;
  std::string recipient;   // In lower case.
  AccountId recipient_id;  // If set, the name must still belong to this account (rule 17).
  std::string body;
  RoomId room;  // Set instead of `recipient` for a message to a room.
  MessageId reply_to;
  std::vector<FileId> files;  // The body may be empty if there are files.
  // For a reply in a thread, the id of any message of that thread: the first message or a reply. Otherwise
  // none.
  MessageId thread;
  // Whether a reply in a thread appears in the room or direct conversation as well. In a direct conversation
  // the reply appears regardless of this field if the recipient has deleted the thread's first message, or if
  // the state format is below 6.
  bool also_to_room = false;
  // The mentions that the proposing node found in the body. If the field is absent, the state machine scans
  // the body itself with find_mentions(). Ignored in a direct message.
  std::optional<Mentions> mentions;

  using Fields =
      FieldList<Field<1, &SendMessage::request>, Field<2, &SendMessage::principal>,
                Field<3, &SendMessage::recipient>, Field<4, &SendMessage::recipient_id>,
                Field<5, &SendMessage::body>, Field<6, &SendMessage::room>, Field<7, &SendMessage::reply_to>,
                Field<8, &SendMessage::files>, Field<9, &SendMessage::thread>,
                Field<10, &SendMessage::also_to_room>, Field<11, &SendMessage::mentions>>;
  bool operator==(const SendMessage&) const = default;

  // Returns the oldest state format that supports all the fields in use.
  [[nodiscard]] StateFormat required_format() const {
    return mentions ? StateFormat::v5_activity : request_format();
  }
  // Like required_format(), but only for the fields that come from the client's request.
  [[nodiscard]] StateFormat request_format() const {
    if (!thread.is_none() || also_to_room) {
      return StateFormat::v5_activity;
    }
    if (!files.empty()) {
      return StateFormat::v3_files;
    }
    return room.is_none() && reply_to.is_none() ? StateFormat::v1 : StateFormat::v2_rooms;
  }

  void validate(CommandValidator& validator) const {
    validator.require(room.is_none() ? is_valid_name(recipient) : recipient.empty(),
                      "a message needs either a valid recipient or a room, but not both");
    validator.require((!body.empty() || !files.empty()) && is_valid_text(body, base::kMaxBodyBytes),
                      "the message body is empty, too long or not UTF-8");
  }
};

// Marks direct messages that the caller has received as read.
struct MarkRead {
  static constexpr std::uint32_t kNumber = 7;
  static constexpr StateFormat kSinceFormat = StateFormat::v1;

  RequestKey request;
  Principal principal;
  std::vector<MessageId> message_ids;  // Between 1 and base::kMaxIdsPerRequest distinct ids.

  using Fields = FieldList<Field<1, &MarkRead::request>, Field<2, &MarkRead::principal>,
                           Field<3, &MarkRead::message_ids>>;
  bool operator==(const MarkRead&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(!message_ids.empty(), "the list of messages is empty");
  }
};

// Deletes direct messages from the caller's own view. The other account still sees them.
struct DeleteMessages {
  static constexpr std::uint32_t kNumber = 8;
  static constexpr StateFormat kSinceFormat = StateFormat::v1;

  RequestKey request;
  Principal principal;
  std::vector<MessageId> message_ids;

  using Fields = FieldList<Field<1, &DeleteMessages::request>, Field<2, &DeleteMessages::principal>,
                           Field<3, &DeleteMessages::message_ids>>;
  bool operator==(const DeleteMessages&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(!message_ids.empty(), "the list of messages is empty");
  }
};

// Edits or retracts a message, or changes its reactions or its pin.
struct ChangeMessage {
  static constexpr std::uint32_t kNumber = 26;
  static constexpr StateFormat kSinceFormat = StateFormat::v2_rooms;

  RequestKey request;
  Principal principal;
  MessageId message;
  MessageChange change{};
  std::string text;  // The new body for an edit, or the emoji for a reaction.
  // For an edit, the mentions in the new body. If this field is absent, the message keeps its existing
  // mentions. The field is ignored if the change is not an edit, and in a direct message.
  std::optional<Mentions> mentions;

  using Fields = FieldList<Field<1, &ChangeMessage::request>, Field<2, &ChangeMessage::principal>,
                           Field<3, &ChangeMessage::message>, Field<4, &ChangeMessage::change>,
                           Field<5, &ChangeMessage::text>, Field<6, &ChangeMessage::mentions>>;
  bool operator==(const ChangeMessage&) const = default;

  [[nodiscard]] StateFormat required_format() const {
    return mentions ? StateFormat::v5_activity : kSinceFormat;
  }

  void validate(CommandValidator& validator) const {
    validator.require(change >= MessageChange::edit && change <= MessageChange::unpin,
                      "the kind of message change is unknown");
    const bool is_edit = change == MessageChange::edit;
    const bool has_text = is_edit || change == MessageChange::react || change == MessageChange::unreact;
    validator.require(
        text.empty() != has_text && is_valid_text(text, is_edit ? base::kMaxBodyBytes : base::kMaxEmojiBytes),
        "the text is invalid for this kind of message change");
  }
};

}  // namespace parley::chat
