// Checks a message that was just sent to a room, and finds each mention that notified nobody, so that the
// `send` command can warn about it.
//
// Only the nodes decide what is a mention. This file merely finds the words that the writer probably meant as
// mentions, and compares them with the mentions that the nodes stored for the message. Any thread may use it.
#pragma once

#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "client/client.h"

namespace parley::cli {

// Returns, in lower case, the distinct names that follow an "@" at the start of a word outside backticks.
// Stops after base::kMaxMentions names.
[[nodiscard]] std::vector<std::string> intended_mentions(std::string_view body);

// Checks a room message, and returns a warning for each intended mention that notified nobody. The check
// makes API calls through `client`. If one of them fails, the check ends early without an error, because the
// message was sent successfully all the same.
[[nodiscard]] std::vector<std::string> describe_missed_mentions(client::Client& client,
                                                                const v1::Message& sent,
                                                                const std::stop_token& stop);

}  // namespace parley::cli
