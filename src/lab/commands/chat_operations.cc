#include "lab/commands/chat_operations.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <variant>

#include "base/text/closest_name.h"
#include "base/text/trim_and_split.h"

namespace parley::lab {
namespace {

using OperationValues = std::vector<std::string>;

struct ChatOperation {
  std::string_view name;
  std::string_view parameters;  // As the help shows them. A parameter in brackets is optional.
  std::string_view help;
  bool needs_account = false;
  Request (*make_request)(const Credentials& account, const OperationValues& values) = nullptr;

  [[nodiscard]] std::size_t max_values() const {
    return parameters.empty() ? 0 : 1 + static_cast<std::size_t>(std::ranges::count(parameters, ' '));
  }
  [[nodiscard]] std::size_t min_values() const { return max_values() - (parameters.contains('[') ? 1 : 0); }
  [[nodiscard]] std::string usage() const {
    return fmt::format("{}{}{}", name, parameters.empty() ? "" : " ", parameters);
  }
};

constexpr std::array kChatOperations{
    ChatOperation{.name = "create-account",
                  .parameters = "NAME PASSWORD",
                  .help = "Create an account, and act for it from now on",
                  .make_request = [](const Credentials&, const OperationValues& values) -> Request {
                    return CreateAccount{{values[0], values[1]}};
                  }},
    ChatOperation{.name = "login",
                  .parameters = "NAME PASSWORD",
                  .help = "Check an account's password, and act for it from now on",
                  .make_request = [](const Credentials&, const OperationValues& values) -> Request {
                    return LogIn{{values[0], values[1]}};
                  }},
    ChatOperation{.name = "accounts",
                  .parameters = "[GLOB]",
                  .help = "List the accounts whose names match a pattern, such as a* or b?b",
                  .make_request = [](const Credentials&, const OperationValues& values) -> Request {
                    return values.empty() ? ListAccounts{} : ListAccounts{values[0]};
                  }},
    ChatOperation{.name = "send",
                  .parameters = "RECIPIENT TEXT",
                  .help = "Send a message",
                  .needs_account = true,
                  .make_request = [](const Credentials& account, const OperationValues& values) -> Request {
                    return SendMessage{account, values[0], values[1]};
                  }},
    ChatOperation{.name = "messages",
                  .help = "List the messages that you have sent or received, with their ids",
                  .needs_account = true,
                  .make_request = [](const Credentials& account, const OperationValues&) -> Request {
                    return ListMessages{account};
                  }},
    ChatOperation{.name = "mark-read",
                  .parameters = "ID",
                  .help = "Mark a message that you have received as read",
                  .needs_account = true,
                  .make_request = [](const Credentials& account, const OperationValues& values) -> Request {
                    return MarkRead{account, {values[0]}};
                  }},
    ChatOperation{.name = "delete-message",
                  .parameters = "ID",
                  .help = "Delete a message that you have sent or received",
                  .needs_account = true,
                  .make_request = [](const Credentials& account, const OperationValues& values) -> Request {
                    return DeleteMessage{account, {values[0]}};
                  }},
    ChatOperation{.name = "delete-account",
                  .help = "Delete your account and its messages",
                  .needs_account = true,
                  .make_request = [](const Credentials& account, const OperationValues&) -> Request {
                    return DeleteAccount{account};
                  }}};

const ChatOperation* find_operation(std::string_view name) {
  const auto* const found = std::ranges::find(kChatOperations, name, &ChatOperation::name);
  return found == kChatOperations.end() ? nullptr : found;
}

std::string unknown_operation_error(std::string_view typed) {
  std::vector<std::string_view> names;
  for (const ChatOperation& operation : kChatOperations) {
    names.push_back(operation.name);
  }
  if (const auto closest = base::closest_name(typed, names)) {
    return fmt::format("unknown command \"{}\"; did you mean {}?", typed, *closest);
  }
  return fmt::format("unknown command \"{}\"; use one of {}", typed, fmt::join(names, ", "));
}

// Removes the first word from `rest`, together with the white space around it.
std::string take_word(std::string_view& rest) {
  const std::string_view word = rest.substr(0, rest.find_first_of(" \t"));
  rest = base::trimmed(rest.substr(word.size()));
  return std::string(word);
}

struct SuccessText {
  using Lines = std::vector<std::string>;
  const Response& response;

  Lines operator()(const CreateAccount& request) const {
    return {"Created the account " + request.account.user + "."};
  }
  Lines operator()(const DeleteAccount& request) const {
    return {"Deleted the account " + request.account.user + "."};
  }
  Lines operator()(const LogIn& request) const { return {"Logged in as " + request.account.user + "."}; }
  Lines operator()(const ListAccounts&) const {
    return response.accounts.empty() ? Lines{"No account matches."} : response.accounts;
  }
  Lines operator()(const SendMessage&) const {
    return {"Sent message " + response.messages.at(0).id.text + "."};
  }
  Lines operator()(const MarkRead& request) const {
    return {"Marked message " + request.id.text + " as read."};
  }
  Lines operator()(const DeleteMessage& request) const {
    return {"Deleted message " + request.id.text + "."};
  }
  Lines operator()(const ListMessages&) const {
    Lines lines;
    for (const ChatMessage& message : response.messages) {
      lines.push_back(fmt::format("{}  {:<6}  {} to {}: {}", message.id.text,
                                  message.is_read ? "read" : "unread", message.sender, message.recipient,
                                  message.text));
    }
    return lines.empty() ? Lines{"There are no messages."} : lines;
  }
};

}  // namespace

std::expected<Request, std::string> parse_operation(const std::vector<std::string>& words,
                                                    const std::optional<Credentials>& account) {
  const ChatOperation* const operation = find_operation(words.at(0));
  if (operation == nullptr) {
    return std::unexpected(unknown_operation_error(words[0]));
  }
  OperationValues values(words.begin() + 1, words.end());
  if (values.size() < operation->min_values() || (operation->max_values() == 0 && !values.empty())) {
    return std::unexpected("write the command as: " + operation->usage());
  }
  if (values.size() > operation->max_values()) {
    const auto last = values.begin() + static_cast<std::ptrdiff_t>(operation->max_values()) - 1;
    *last = fmt::format("{}", fmt::join(last, values.end(), " "));
  }
  if (operation->needs_account && !account) {
    return std::unexpected(
        fmt::format("{} needs an account; give --user and --password, or type login first", operation->name));
  }
  return operation->make_request(account.value_or(Credentials{}), values);
}

std::vector<std::string> split_operation(std::string_view line) {
  std::string_view rest = base::trimmed(line);
  std::vector<std::string> words{take_word(rest)};
  const ChatOperation* const operation = find_operation(words[0]);
  while (operation != nullptr && words.size() < operation->max_values() && !rest.empty()) {
    words.push_back(take_word(rest));
  }
  if (!rest.empty()) {
    words.emplace_back(rest);
  }
  return words;
}

std::vector<std::string> operations_help() {
  std::vector<std::string> lines;
  for (const ChatOperation& operation : kChatOperations) {
    lines.push_back(fmt::format("  {:<30}{}", operation.usage(), operation.help));
  }
  return lines;
}

std::vector<std::string> describe_success(const Request& request, const Response& response) {
  return std::visit(SuccessText{response}, request);
}

}  // namespace parley::lab
