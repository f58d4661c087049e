// The MessageSpool stores an export's messages on disk, and returns them sorted. Parley shows messages in the
// order in which they were imported, so the importer must sort them first. An export lists its messages in
// any order, and they may not all fit into memory.
//
// The spool is a temporary SQLite database. SQLite unlinks its file at once, so no copy of the messages
// remains even if the process is killed. Not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "importer/model/result.h"
#include "importer/model/types.h"

namespace parley::importer {

using MessageVisitor = std::function<Status(Message message)>;

class MessageSpool {
 public:
  MessageSpool();
  ~MessageSpool();

  // Returns false, and stores nothing, if the conversation already has a message with the same key.
  [[nodiscard]] Result<bool> add(const Message& message);
  // The message must exist.
  [[nodiscard]] Result<Message> get(ConversationId conversation, const std::string& key);
  [[nodiscard]] Status update_pin_and_reactions(const Message& message);
  // Whether `reply.thread_key` names a message that can start the thread. That message must not be a thread
  // reply itself, and must not be newer than `reply`.
  [[nodiscard]] Result<bool> has_thread_start(const Message& reply);
  // Whether the message's `quoted_key` names an earlier message of its conversation.
  [[nodiscard]] Result<bool> has_quoted_message(const Message& message);
  [[nodiscard]] Result<std::uint64_t> count_sent_before(ConversationId conversation, std::int64_t unix_us);
  // Visits the messages, one conversation after another. Within a conversation, the messages are sorted by
  // Message::sequence and then by time. Among messages with the same sequence and the same time, replies come
  // last. `visit` may call has_thread_start() and has_quoted_message().
  //
  // The conversations are visited from the least recently active to the most recently active. Messages are
  // imported in this order, so a more recently active conversation gets higher message ids. Parley sorts
  // conversations by the id of their last message, and therefore lists them in the source chat's order.
  [[nodiscard]] Status for_each(const MessageVisitor& visit);

 private:
  struct Database;
  // Opens the database at the first call, runs `action`, and converts SQLite's exceptions to errors.
  template <class Value>
  Result<Value> with_database(const std::function<Result<Value>(Database&)>& action);

  std::unique_ptr<Database> database_;
  std::map<ConversationId, std::int64_t> last_activity_unix_us_;
};

}  // namespace parley::importer
