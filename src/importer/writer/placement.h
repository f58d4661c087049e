// A Placement chooses the conversation that receives the history of one source conversation, and locks it.
//
// Parley shows messages in the order in which they were stored, so old messages cannot be inserted before
// newer ones. The history can therefore consist of several *parts*: the conversation itself, and archives.
// An archive is a read-only room. It is created when the messages that remain to be imported cannot be
// appended to the conversation or to its latest archive. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "importer/writer/context.h"

namespace parley::importer {

class Placement {
 public:
  struct Part {
    chat::ImportTarget target;
    std::size_t archive_number = 0;  // Counted from 1. Zero for the conversation itself.
    bool is_deleted = false;         // Whether an admin has deleted this room.

    [[nodiscard]] bool is_archive() const { return archive_number != 0; }
  };

  Placement(const WriterContext& context, ConversationId conversation);

  // Finds the parts that earlier imports have created. Call this first.
  [[nodiscard]] Status load();
  // Locks a part that can take the messages from `first_new` on, and creates such a part if necessary. That
  // part is then the last of parts(). `first_new` is the first message that is not imported yet.
  [[nodiscard]] Status lock_for(const Message& first_new);
  // Creates the conversation for a source conversation that has no messages to import. If the destination
  // already has a conversation with the same name or accounts, nothing is created. The import then uses the
  // existing conversation if can_be_taken_over() allows that.
  [[nodiscard]] Status create_empty();

  [[nodiscard]] const std::vector<Part>& parts() const { return parts_; }
  // Whether an admin has deleted the conversation or one of its archives. A later import then adds no
  // messages.
  [[nodiscard]] bool is_deleted() const { return std::ranges::any_of(parts_, &Part::is_deleted); }
  // Returns the scope in which the import keys of this conversation's messages are unique. All parts share
  // this scope. Call this only if parts() is not empty.
  [[nodiscard]] chat::ImportScope message_scope() const {
    return {chat::ImportKeyKind::message, parts_.front().target.id};
  }
  // Returns the accounts of a group or a direct conversation, or an empty list for a room.
  [[nodiscard]] const std::vector<chat::AccountId>& participants() const { return participants_; }
  [[nodiscard]] bool is_direct() const { return !participants_.empty() && participants_.size() <= 2; }

 private:
  // Locks the last existing part, to append the new messages to it. Returns false if that part cannot take
  // them, for example because it has a message that did not come from an import, or a message that is newer
  // than `first_new`.
  [[nodiscard]] Result<bool> continue_last_part(const Message& first_new);
  // Creates and locks the conversation itself, as opposed to an archive. If a conversation with the same name
  // or accounts already exists, reuses it instead. Returns false if can_be_taken_over() forbids that reuse.
  [[nodiscard]] Result<bool> create_conversation();
  // Runs `command`, and appends the locked part to parts(). Returns false if the destination refuses the
  // command with Verdict::import_conflict.
  [[nodiscard]] Result<bool> create_part(const chat::LockForImport& command, std::size_t archive_number);
  [[nodiscard]] Status create_archive();
  // Whether an earlier import has added someone to the room who is not a member in this export.
  [[nodiscard]] Result<bool> has_former_member(chat::RoomId room);
  [[nodiscard]] chat::LockForImport lock_command(std::size_t archive_number) const;

  const WriterContext& context_;
  const Conversation& conversation_;
  std::string title_;
  std::string key_;  // Identifies the conversation across exports.
  std::vector<chat::AccountId> participants_;
  std::vector<Part> parts_;
};

}  // namespace parley::importer
