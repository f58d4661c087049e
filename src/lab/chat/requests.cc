#include "lab/chat/requests.h"

#include <fmt/core.h>

#include <utility>

#include "lab/chat/request_validation.h"

namespace parley::lab {

bool is_write(const Request& request) {
  return !std::holds_alternative<LogIn>(request) && !std::holds_alternative<ListAccounts>(request) &&
         !std::holds_alternative<ListMessages>(request);
}

std::string describe(Refusal refusal) {
  switch (refusal) {
    case Refusal::invalid_argument:
      return fmt::format(
          "The request is invalid. A user name needs 1 to {} ASCII letters, digits, '_', '-' or '.'. Other "
          "fields must be UTF-8 and not empty, with at most {} bytes in a password, {} in a message, {} in a "
          "pattern and {} in a message id.",
          kMaxUserNameLength, kMaxPassword_bytes, kMaxText_bytes, kMaxGlob_bytes, kMaxMessageId_bytes);
    case Refusal::account_exists:
      return "An account with this name already exists.";
    case Refusal::no_such_account:
      return "There is no account with this name.";
    case Refusal::wrong_password:
      return "The password is wrong.";
    case Refusal::no_such_recipient:
      return "The recipient has no account.";
    case Refusal::no_such_message:
      return "This account has no such message. Only the recipient can mark a message as read.";
  }
  std::unreachable();
}

}  // namespace parley::lab
