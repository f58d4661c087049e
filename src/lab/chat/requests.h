// The requests and responses of the lab's chat. Every protocol in the lab replicates this chat.
//
// The chat has accounts and direct messages, and no sessions: each request that acts for an account carries
// that account's credentials.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace parley::lab {

struct Credentials {
  std::string user;
  std::string password;
  bool operator==(const Credentials&) const = default;
};

// Each protocol chooses the form of its message ids, such as a UUID or a decimal number.
struct MessageId {
  std::string text;
  auto operator<=>(const MessageId&) const = default;
};

struct ChatMessage {
  MessageId id;
  std::string sender;
  std::string recipient;
  std::string text;
  bool is_read = false;
  bool operator==(const ChatMessage&) const = default;
};

struct CreateAccount {
  Credentials account;
};
// Also deletes the messages that the account has sent or received.
struct DeleteAccount {
  Credentials account;
};
// Checks the credentials. It opens no session, because the lab's chat has none.
struct LogIn {
  Credentials account;
};
struct ListAccounts {
  std::string glob = "*";
};
struct SendMessage {
  Credentials account;
  std::string recipient;
  std::string text;
};
// Lists the messages that the account has sent or received, in the order that the protocol defines.
struct ListMessages {
  Credentials account;
};
// Only the recipient may mark a message as read.
struct MarkRead {
  Credentials account;
  MessageId id;
};
// The sender or the recipient may delete a message.
struct DeleteMessage {
  Credentials account;
  MessageId id;
};

using Request = std::variant<CreateAccount, DeleteAccount, LogIn, ListAccounts, SendMessage, ListMessages,
                             MarkRead, DeleteMessage>;

// Returns true if the request can change the chat.
[[nodiscard]] bool is_write(const Request& request);

// The reason why the chat refused a request. A refused request changes nothing.
enum class Refusal : std::uint8_t {
  invalid_argument,
  account_exists,
  no_such_account,
  wrong_password,
  no_such_recipient,
  no_such_message
};

// Returns a sentence for the user.
[[nodiscard]] std::string describe(Refusal refusal);

struct Response {
  std::optional<Refusal> refusal;
  std::vector<std::string> accounts;  // The result of ListAccounts.
  std::vector<ChatMessage> messages;  // The result of ListMessages, or the message that SendMessage stored.
  bool operator==(const Response&) const = default;
};

}  // namespace parley::lab
