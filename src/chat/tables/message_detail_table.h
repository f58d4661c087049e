// MessageDetailTable holds the optional parts of messages: quotes, mentions, pins, captions, edit history and
// reactions, and whether a message is retracted.
//
// The SQL tables of this class exist from state format 2 on, except that the table of captions exists from
// format 5 on. Private to chat, and used only on the thread that owns the Store.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chat/model/room_types.h"
#include "chat/sqlite/statements.h"

namespace parley::chat {

// The text that replaces the body of a retracted message. It is not empty, because clients may rely on every
// message having a body.
inline constexpr const char* kRetractedBody = "(message deleted)";

struct MessageDetailRow {
  MessageId message;
  Position version;  // The position of the last change to the message, or none if it is unchanged.
  MessageId reply_to;
  std::int64_t edited_at_unix_ms = 0;
  bool is_retracted = false;
  // The conversation in which the message is pinned, or none if it is not pinned. In the SQL table, this
  // column has a second use: the value -1 means that the row belongs to a deleted direct message (see
  // mark_orphaned()).
  ConversationId pinned_in;
  std::string mentioned;  // The message's mentions as encoded by StoredMentions::encode(), or empty.
};

struct ReactionRow {
  Position position;
  AccountId account;
  std::string emoji;
};

struct OriginalText {
  Position replaced_at;
  std::string body;
};

class MessageDetailTable {
 public:
  MessageDetailTable(SQLite::Database& db, const StateFormat& format)
      : sql_(db, format, StateFormat::v2_rooms), captions_(db, format, StateFormat::v5_activity) {}

  // Returns nullopt if the message has no details. It then has no edit history or reactions either.
  [[nodiscard]] std::optional<MessageDetailRow> find(MessageId message);
  void put(const MessageDetailRow& row);
  // Erases the details with the edit history, the caption and the reactions. Returns the number of rows
  // deleted.
  std::size_t erase(MessageId message);
  // Marks the details of a deleted direct message as orphaned, so that a later Sweep erases them. They are
  // not erased at once, because a message can have hundreds of reactions, and one command may do only a
  // bounded amount of work (rule 9). Returns the number of rows changed.
  std::size_t mark_orphaned(MessageId message);
  // Returns a message whose details are orphaned, or none if there is no such message. The result is cached.
  [[nodiscard]] MessageId first_orphaned();
  void clear_cache() { first_orphaned_.reset(); }
  [[nodiscard]] std::vector<MessageId> pinned_in(ConversationId conversation);
  // Returns the rows of the messages with an id in (after, last], oldest first.
  [[nodiscard]] std::vector<MessageDetailRow> between(MessageId after, MessageId last, std::size_t limit);

  // The body of a message with files is either a caption, which is text that the author wrote, or a generated
  // list of the files' names. insert_caption() records that the message's body is a caption. This is recorded
  // from state format 5 on.
  void insert_caption(MessageId message);
  [[nodiscard]] bool has_caption(MessageId message);

  // The next two functions return a message's edit history and its reactions, each with the oldest row first.
  [[nodiscard]] std::vector<EarlierText> earlier_texts(MessageId message);
  [[nodiscard]] std::vector<ReactionRow> reactions(MessageId message);
  void insert_earlier_text(MessageId message, Position replaced_at, const EarlierText& text);
  // Returns the oldest text in the message's edit history, or nullopt if the message has no such history.
  [[nodiscard]] std::optional<OriginalText> original_text(MessageId message);
  void set_original_text(const OriginalText& text);
  void insert_reaction(MessageId message, const ReactionRow& reaction);
  void erase_reaction(MessageId message, Position position);

 private:
  Statements sql_;
  Statements captions_;
  std::optional<MessageId> first_orphaned_;
};

}  // namespace parley::chat
