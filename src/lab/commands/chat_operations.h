// The commands that a user types into `parley-lab client`, such as "send bob Hello", and the text of their
// results.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lab/chat/requests.h"

namespace parley::lab {

// Converts the words of a command to a request. The command's last argument, such as a message's text, takes
// all remaining words. `account` is the account for which the user acts, if there is one. The error is a
// message for the user.
[[nodiscard]] std::expected<Request, std::string> parse_operation(const std::vector<std::string>& words,
                                                                  const std::optional<Credentials>& account);

// Splits a typed line into the words of a command. The command's last argument keeps its inner spaces, and
// quotation marks have no special meaning.
[[nodiscard]] std::vector<std::string> split_operation(std::string_view line);

// Returns one line for each command.
[[nodiscard]] std::vector<std::string> operations_help();

// Returns the lines that report a request that the chat has executed.
[[nodiscard]] std::vector<std::string> describe_success(const Request& request, const Response& response);

}  // namespace parley::lab
