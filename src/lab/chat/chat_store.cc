#include "lab/chat/chat_store.h"

#include <utility>

#include "lab/chat/password_hash.h"

namespace parley::lab {
namespace {

constexpr const char* kChatSchema = R"(
  CREATE TABLE IF NOT EXISTS accounts(user TEXT PRIMARY KEY, password_hash TEXT) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS messages(
    id TEXT PRIMARY KEY, sender TEXT, recipient TEXT, text TEXT, is_read INT, list_order INT) WITHOUT ROWID)";

ChatMessage read_message(SQLite::Statement& row) {
  return {.id = {row.getColumn(0).getString()},
          .sender = row.getColumn(1).getString(),
          .recipient = row.getColumn(2).getString(),
          .text = row.getColumn(3).getString(),
          .is_read = row.getColumn(4).getInt() != 0};
}

StoredMessage read_stored_message(SQLite::Statement& row) {
  return {.message = read_message(row), .order = row.getColumn(5).getInt64()};
}

StoredAccount read_account(SQLite::Statement& row) {
  return {.user = row.getColumn(0).getString(), .password_hash = row.getColumn(1).getString()};
}

}  // namespace

ChatStore::ChatStore(SQLite::Database& database) : sql_(database) { database.exec(kChatSchema); }

Response ChatStore::execute(const Request& request, const MessageStamp& stamp) {
  if (!is_valid(request)) {
    return {.refusal = Refusal::invalid_argument};
  }
  return std::visit(
      [&]<typename Alternative>(const Alternative& alternative) {
        if constexpr (std::is_same_v<Alternative, SendMessage>) {
          return apply(alternative, stamp);
        } else {
          return apply(alternative);
        }
      },
      request);
}

Response ChatStore::apply(const CreateAccount& request) {
  if (password_hash_of(request.account.user)) {
    return {.refusal = Refusal::account_exists};
  }
  insert(StoredAccount{.user = request.account.user, .password_hash = hash_password(request.account)});
  return {};
}

Response ChatStore::apply(const DeleteAccount& request) {
  if (const auto refusal = authenticate(request.account)) {
    return {.refusal = refusal};
  }
  sql_.run("DELETE FROM messages WHERE ? IN (sender, recipient)", request.account.user);
  sql_.run("DELETE FROM accounts WHERE user = ?", request.account.user);
  return {};
}

Response ChatStore::apply(const LogIn& request) { return {.refusal = authenticate(request.account)}; }

Response ChatStore::apply(const ListAccounts& request) {
  return {.accounts = sql_.query("SELECT user FROM accounts WHERE user GLOB ? ORDER BY user", read_text,
                                 request.glob)};
}

Response ChatStore::apply(const SendMessage& request, const MessageStamp& stamp) {
  if (const auto refusal = authenticate(request.account)) {
    return {.refusal = refusal};
  }
  if (!password_hash_of(request.recipient)) {
    return {.refusal = Refusal::no_such_recipient};
  }
  if (!is_valid(stamp.id) || find_message(stamp.id)) {
    return {.refusal = Refusal::invalid_argument};
  }
  const ChatMessage message{
      .id = stamp.id, .sender = request.account.user, .recipient = request.recipient, .text = request.text};
  insert(StoredMessage{.message = message, .order = stamp.order});
  return {.messages = {message}};
}

Response ChatStore::apply(const ListMessages& request) {
  if (const auto refusal = authenticate(request.account)) {
    return {.refusal = refusal};
  }
  return {.messages =
              sql_.query("SELECT * FROM messages WHERE ? IN (sender, recipient) ORDER BY list_order, id",
                         read_message, request.account.user)};
}

Response ChatStore::apply(const MarkRead& request) {
  if (const auto refusal = authenticate(request.account)) {
    return {.refusal = refusal};
  }
  const int changed = sql_.run("UPDATE messages SET is_read = 1 WHERE id = ? AND recipient = ?",
                               request.id.text, request.account.user);
  if (changed == 0) {
    return {.refusal = Refusal::no_such_message};
  }
  return {};
}

Response ChatStore::apply(const DeleteMessage& request) {
  if (const auto refusal = authenticate(request.account)) {
    return {.refusal = refusal};
  }
  const int changed = sql_.run("DELETE FROM messages WHERE id = ? AND ? IN (sender, recipient)",
                               request.id.text, request.account.user);
  if (changed == 0) {
    return {.refusal = Refusal::no_such_message};
  }
  return {};
}

std::vector<ChatMessage> ChatStore::all_messages() const {
  return sql_.query("SELECT * FROM messages ORDER BY list_order, id", read_message);
}

std::vector<std::string> ChatStore::all_accounts() const {
  return sql_.query("SELECT * FROM accounts ORDER BY user", read_text);
}

std::optional<ChatMessage> ChatStore::find_message(const MessageId& id) const {
  return sql_.query_one("SELECT * FROM messages WHERE id = ?", read_message, id.text);
}

ChatSnapshot ChatStore::snapshot() const {
  return {.accounts = sql_.query("SELECT * FROM accounts ORDER BY user", read_account),
          .messages = sql_.query("SELECT * FROM messages ORDER BY list_order, id", read_stored_message)};
}

void ChatStore::replace_with(const ChatSnapshot& snapshot) {
  sql_.run("DELETE FROM accounts");
  sql_.run("DELETE FROM messages");
  for (const StoredAccount& account : snapshot.accounts) {
    insert(account);
  }
  for (const StoredMessage& message : snapshot.messages) {
    insert(message);
  }
}

std::optional<std::string> ChatStore::password_hash_of(const std::string& user) const {
  return sql_.query_one("SELECT password_hash FROM accounts WHERE user = ?", read_text, user);
}

std::optional<Refusal> ChatStore::authenticate(const Credentials& account) const {
  const std::optional<std::string> hash = password_hash_of(account.user);
  if (!hash) {
    return Refusal::no_such_account;
  }
  if (*hash != hash_password(account)) {
    return Refusal::wrong_password;
  }
  return std::nullopt;
}

void ChatStore::insert(const StoredAccount& account) {
  sql_.run("REPLACE INTO accounts VALUES (?, ?)", account.user, account.password_hash);
}

void ChatStore::insert(const StoredMessage& stored) {
  const ChatMessage& message = stored.message;
  sql_.run("REPLACE INTO messages VALUES (?, ?, ?, ?, ?, ?)", message.id.text, message.sender,
           message.recipient, message.text, message.is_read ? 1 : 0, stored.order);
}

}  // namespace parley::lab
