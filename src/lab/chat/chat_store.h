// ChatStore keeps one replica's chat in an SQLite database, and executes requests against it.
//
// The store is deterministic: two stores that execute the same requests with the same stamps hold the same
// chat. It begins no transaction, so that a protocol can commit a write together with its own bookkeeping.
// Several stores may share a database, on one thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lab/chat/request_validation.h"
#include "lab/chat/requests.h"
#include "lab/chat/statement_cache.h"

namespace parley::lab {

// A stamp holds the values that the protocol assigns to a new message. ChatStore::execute() accepts a stamp
// with any request, but uses it only for SendMessage.
struct MessageStamp {
  MessageId id;
  std::int64_t order = 0;  // Messages are listed by this number, and then by id.
};

struct StoredAccount {
  std::string user;
  std::string password_hash;
  bool operator==(const StoredAccount&) const = default;
};

struct StoredMessage {
  ChatMessage message;
  std::int64_t order = 0;
  bool operator==(const StoredMessage&) const = default;
};

struct ChatSnapshot {
  std::vector<StoredAccount> accounts;
  std::vector<StoredMessage> messages;
  bool operator==(const ChatSnapshot&) const = default;
};

class ChatStore {
 public:
  // Creates the tables if they do not exist. The database must outlive the store.
  explicit ChatStore(SQLite::Database& database);

  // Executes a read or a write. `stamp` is used only by SendMessage, and gives the new message its id and
  // order. The send is refused if that id is invalid or already in use.
  Response execute(const Request& request, const MessageStamp& stamp = {});

  // Returns every message, in the order in which ListMessages lists them.
  [[nodiscard]] std::vector<ChatMessage> all_messages() const;
  // Returns every user name, in ASCII order.
  [[nodiscard]] std::vector<std::string> all_accounts() const;
  [[nodiscard]] std::optional<ChatMessage> find_message(const MessageId& id) const;

  [[nodiscard]] ChatSnapshot snapshot() const;
  // Discards the whole chat and loads the snapshot instead.
  void replace_with(const ChatSnapshot& snapshot);

 private:
  Response apply(const CreateAccount& request);
  Response apply(const DeleteAccount& request);
  Response apply(const LogIn& request);
  Response apply(const ListAccounts& request);
  Response apply(const SendMessage& request, const MessageStamp& stamp);
  Response apply(const ListMessages& request);
  Response apply(const MarkRead& request);
  Response apply(const DeleteMessage& request);

  [[nodiscard]] std::optional<std::string> password_hash_of(const std::string& user) const;
  [[nodiscard]] std::optional<Refusal> authenticate(const Credentials& account) const;
  void insert(const StoredAccount& account);
  void insert(const StoredMessage& stored);

  mutable StatementCache sql_;
};

}  // namespace parley::lab
