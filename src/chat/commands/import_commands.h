// The commands that import the history of another chat (docs/import-design.md). Only the operator can propose
// them. They have no request ids. Instead, a command with an import key (chat/model/import_types.h) does not
// create anything if that key is already stored, so the command is safe to repeat. chat/commands/command.h
// explains the parts of a command.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/blob_hash.h"
#include "base/limits.h"
#include "chat/commands/command_validator.h"
#include "chat/commands/common_fields.h"
#include "chat/commands/field_list.h"
#include "chat/model/account_names.h"
#include "chat/model/file_types.h"
#include "chat/model/format_limits.h"
#include "chat/model/import_types.h"

namespace parley::chat {

// Records in the audit log that the operator has started an import.
struct StartImport {
  static constexpr std::uint32_t kNumber = 60;
  static constexpr StateFormat kSinceFormat = StateFormat::v8_imports;

  using Fields = FieldList<>;
  bool operator==(const StartImport&) const = default;
};

// Creates an account without a password, or links a person of the source chat to an existing account. The
// result contains the account's id.
struct ImportAccount {
  static constexpr std::uint32_t kNumber = 61;
  static constexpr StateFormat kSinceFormat = StateFormat::v8_imports;

  std::string key;
  std::uint32_t fingerprint = 0;
  // The account to link the key to. If set, the remaining fields have no effect, but must still be valid.
  AccountId existing;
  std::string name;             // The account name, in lower case.
  NormalizedName display_name;  // The display name, which may be empty.
  std::string about;
  bool is_bot = false;
  bool is_disabled = false;

  using Fields = FieldList<Field<1, &ImportAccount::key>, Field<2, &ImportAccount::fingerprint>,
                           Field<3, &ImportAccount::existing>, Field<4, &ImportAccount::name>,
                           Field<5, &ImportAccount::display_name>, Field<6, &ImportAccount::about>,
                           Field<7, &ImportAccount::is_bot>, Field<8, &ImportAccount::is_disabled>>;
  bool operator==(const ImportAccount&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require_import_key(key);
    validator.require(is_valid_name(name) && (!is_bot || name.ends_with(kBotSuffix)),
                      "the account name is invalid");
    validator.require_line(about);
  }
};

// Locks a conversation, so that only an import can add messages to it. The result's `room` is the
// conversation's id. If the import key `key` is already stored, the key identifies the conversation. For a
// new key, the command looks for an existing conversation with the same room name or the same accounts:
// - If there is no such conversation, the command creates one.
// - If there is one, the command uses it if ImportTarget::can_be_taken_over() is true, and is refused if not.
struct LockForImport {
  static constexpr std::uint32_t kNumber = 62;
  static constexpr StateFormat kSinceFormat = StateFormat::v8_imports;

  std::string key;
  std::uint32_t fingerprint = 0;
  // The position at which the conversation was last locked or unlocked, as the importer has read it. The
  // command does not lock the conversation if that position has changed, so that a delayed duplicate cannot
  // lock the conversation again after the import. Ignored if the key is new.
  Position lock_version;
  // The accounts of a direct conversation or a group, in id order. Empty for a room, which the remaining
  // fields describe.
  std::vector<AccountId> accounts;
  NormalizedName name;
  std::string topic;
  bool by_invitation = false;  // Whether the room is private.
  bool hides_past = false;
  bool is_archived = false;  // Whether a newly created room stays read-only after the import.

  using Fields = FieldList<Field<1, &LockForImport::key>, Field<2, &LockForImport::fingerprint>,
                           Field<3, &LockForImport::lock_version>, Field<4, &LockForImport::accounts>,
                           Field<5, &LockForImport::name>, Field<6, &LockForImport::topic>,
                           Field<7, &LockForImport::by_invitation>, Field<8, &LockForImport::hides_past>,
                           Field<9, &LockForImport::is_archived>>;
  bool operator==(const LockForImport&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require_import_key(key);
    validator.require(accounts.empty() != name.key.empty(),
                      "a conversation needs either accounts or a name, but not both");
    validator.require(accounts.size() <= 1 + kMaxGroupPeers && std::ranges::is_sorted(accounts),
                      "the conversation's accounts are too many or out of order");
    validator.require_line(topic);
  }
};

// All reactions with one emoji to an imported message.
struct ImportedReaction {
  std::string emoji;  // As returned by check_emoji(), which may add or remove a variation selector.
  std::vector<AccountId> accounts;

  using Fields = FieldList<Field<1, &ImportedReaction::emoji>, Field<2, &ImportedReaction::accounts>>;
  bool operator==(const ImportedReaction&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(!emoji.empty() && is_valid_text(emoji, base::kMaxEmojiBytes), "an emoji is invalid");
  }
};

// A text that an imported message had before an edit.
struct ImportedText {
  std::string body;
  std::uint64_t written_at_unix_ms = 0;  // When the text was sent or written.

  using Fields = FieldList<Field<1, &ImportedText::body>, Field<2, &ImportedText::written_at_unix_ms>>;
  bool operator==(const ImportedText&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(is_valid_text(body, base::kMaxBodyBytes), "an earlier text is too long or not UTF-8");
    validator.require_unix_ms(written_at_unix_ms);
  }
};

// The parts that most imported messages lack.
struct ImportedDetails {
  // For a reply, the import key of the thread's first message. It is ignored unless that message is in the
  // same conversation and is not itself a reply in a thread.
  std::string thread_key;
  bool also_to_room = false;  // Whether a reply is also shown outside its thread.
  // The import key of the quoted message. It is ignored unless that message is in the same conversation.
  std::string quoted_key;
  std::uint64_t edited_at_unix_ms = 0;      // The time of the last edit, or 0.
  std::vector<ImportedText> earlier_texts;  // The edit history, oldest first.
  bool is_retracted = false;                // Whether the message was deleted for everyone.
  bool is_pinned = false;
  // In a direct conversation, the account that has deleted the message from its own view.
  AccountId hidden_from;
  // The accounts that the message mentions. Clients highlight the mentions, but nobody is notified. Ignored
  // in a direct conversation.
  std::vector<AccountId> mentioned;
  std::vector<ImportedReaction> reactions;
  std::vector<FileId> files;  // Completely uploaded files that belong to the author.

  using Fields =
      FieldList<Field<1, &ImportedDetails::thread_key>, Field<2, &ImportedDetails::also_to_room>,
                Field<3, &ImportedDetails::quoted_key>, Field<4, &ImportedDetails::edited_at_unix_ms>,
                Field<5, &ImportedDetails::earlier_texts>, Field<6, &ImportedDetails::is_retracted>,
                Field<7, &ImportedDetails::is_pinned>, Field<8, &ImportedDetails::hidden_from>,
                Field<9, &ImportedDetails::mentioned>, Field<10, &ImportedDetails::reactions>,
                Field<11, &ImportedDetails::files>>;
  bool operator==(const ImportedDetails&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(std::max(thread_key.size(), quoted_key.size()) <= kMaxImportKeyBytes,
                      "an import key is too long");
    validator.require_unix_ms(edited_at_unix_ms);
    validator.require(earlier_texts.size() <= base::kMaxEdits, "the message has too many earlier texts");
    validator.require(mentioned.size() <= base::kMaxMentions, "the message has too many mentions");
    std::size_t reaction_count = 0;
    for (const ImportedReaction& reaction : reactions) {
      reaction_count += reaction.accounts.size();
    }
    validator.require(reactions.size() <= base::kMaxEmojis && reaction_count <= base::kMaxReactions,
                      "the message has too many reactions");
  }
};

// Appends a message to a locked conversation. The message counts as read, and notifies nobody.
struct ImportMessage {
  static constexpr std::uint32_t kNumber = 63;
  static constexpr StateFormat kSinceFormat = StateFormat::v8_imports;

  std::string key;
  std::uint32_t fingerprint = 0;
  // The id of the first conversation into which this message's source conversation was imported. Messages
  // that cannot be added to that first conversation go into archives (read-only rooms). The import keys of
  // all the source conversation's messages are stored under `scope`, even for messages in an archive. So
  // `scope` differs from `conversation` if this message goes into an archive.
  ConversationId scope;
  // If not empty, the command is refused unless the message with this key has been imported. That keeps the
  // messages in order if a change of leader drops or reorders commands.
  std::string previous_key;
  ConversationId conversation;             // The conversation that receives the message.
  AccountId sender;                        // The author, who need not be a member of the room.
  std::uint64_t sent_at_unix_ms = 0;       // When the message was sent in the source chat.
  std::string body;                        // The text, which may be empty if there are files.
  std::optional<ImportedDetails> details;  // Absent for a message that has only text.

  using Fields = FieldList<Field<1, &ImportMessage::key>, Field<2, &ImportMessage::fingerprint>,
                           Field<3, &ImportMessage::scope>, Field<4, &ImportMessage::previous_key>,
                           Field<5, &ImportMessage::conversation>, Field<6, &ImportMessage::sender>,
                           Field<7, &ImportMessage::sent_at_unix_ms>, Field<8, &ImportMessage::body>,
                           Field<9, &ImportMessage::details>>;
  bool operator==(const ImportMessage&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require_import_key(key);
    validator.require(previous_key.size() <= kMaxImportKeyBytes, "an import key is too long");
    validator.require_unix_ms(sent_at_unix_ms);
    validator.require(
        (!body.empty() || (details && !details->files.empty())) && is_valid_text(body, base::kMaxBodyBytes),
        "the message body is empty, too long or not UTF-8");
  }
};

// A member of an imported room or group.
struct ImportedMember {
  AccountId account;
  bool is_owner = false;
  MessageId visible_after;  // If the room hides its past, the member sees only messages with a higher id.

  using Fields = FieldList<Field<1, &ImportedMember::account>, Field<2, &ImportedMember::is_owner>,
                           Field<3, &ImportedMember::visible_after>>;
  bool operator==(const ImportedMember&) const = default;
};

// Adds members to an imported room or group. An account that an import has added before is skipped, so a
// repeated import does not bring back someone who has left.
struct ImportMembers {
  static constexpr std::uint32_t kNumber = 64;
  static constexpr StateFormat kSinceFormat = StateFormat::v8_imports;

  RoomId room;
  std::vector<ImportedMember> members;

  using Fields = FieldList<Field<1, &ImportMembers::room>, Field<2, &ImportMembers::members>>;
  bool operator==(const ImportMembers&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(members.size() <= base::kMaxMembersPerChange, "the command has too many members");
  }
};

// Marks a locked conversation as read for all its members, and unlocks it. In a large room this takes several
// commands, so the importer repeats the command while the result says `has_more`.
struct UnlockAfterImport {
  static constexpr std::uint32_t kNumber = 65;
  static constexpr StateFormat kSinceFormat = StateFormat::v8_imports;

  ConversationId conversation;  // The conversation to unlock.

  using Fields = FieldList<Field<1, &UnlockAfterImport::conversation>>;
  bool operator==(const UnlockAfterImport&) const = default;
};

// Like CreateFile, but the only size limits are base::kMaxFileBytes and the cluster's limit on file space. A
// repeated command creates a second file, which expires unused.
struct ImportFile {
  static constexpr std::uint32_t kNumber = 66;
  static constexpr StateFormat kSinceFormat = StateFormat::v8_imports;

  AccountId owner;  // The account whose space the file uses.
  FileMetadata metadata;

  using Fields = FieldList<Field<1, &ImportFile::owner>, Field<2, &ImportFile::metadata>>;
  bool operator==(const ImportFile&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(metadata.size_bytes <= base::kMaxFileBytes, "the file is too large");
  }
};

// Like NoteChunk, but needs no session of the file's owner.
struct ImportChunk {
  static constexpr std::uint32_t kNumber = 67;
  static constexpr StateFormat kSinceFormat = StateFormat::v8_imports;

  FileId file;
  ChunkNumber number;  // The chunk's number, counted from 1, or 0 for the file's preview.
  std::uint32_t size_bytes = 0;
  base::BlobHash hash;  // The hash of the chunk, which names its blob.
  // True once the blob is stored, as in NoteChunk.
  bool is_stored = false;

  using Fields = FieldList<Field<1, &ImportChunk::file>, Field<2, &ImportChunk::number>,
                           Field<3, &ImportChunk::size_bytes>, Field<4, &ImportChunk::hash>,
                           Field<5, &ImportChunk::is_stored>>;
  bool operator==(const ImportChunk&) const = default;
};

// Sets the picture of an account or a room. Does nothing if that account or room already has a picture, or
// has received a picture from an import before.
struct ImportPicture {
  static constexpr std::uint32_t kNumber = 68;
  static constexpr StateFormat kSinceFormat = StateFormat::v8_imports;

  // The room. If it is not set, the picture is the profile picture of the file's owner.
  RoomId room;
  FileId file;  // A completely uploaded image.

  using Fields = FieldList<Field<1, &ImportPicture::room>, Field<2, &ImportPicture::file>>;
  bool operator==(const ImportPicture&) const = default;
};

}  // namespace parley::chat
