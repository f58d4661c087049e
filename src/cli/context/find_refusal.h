// Lets a CLI command find a particular refusal in order to reword it. Most of a node's error messages are
// written for all clients, so they do not refer to the CLI's arguments or options.
#pragma once

#include <string_view>
#include <variant>

#include "client/write_outcome.h"

namespace parley::cli {

// Returns the error within `outcome` if the write was refused for `reason`, and null otherwise.
template <class Response>
[[nodiscard]] base::Error* find_refusal(client::WriteOutcome<Response>& outcome, std::string_view reason) {
  auto* const refused = std::get_if<client::Refused>(&outcome);
  return refused != nullptr && refused->error.reason == reason ? &refused->error : nullptr;
}

}  // namespace parley::cli
