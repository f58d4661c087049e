// Finds the @mentions in a message. A node resolves them before it proposes a command, so all replicas store
// the same mentions even if their Markdown parsers differ.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "chat/model/activity_types.h"

namespace parley::service {

// Returns the distinct names that follow an "@" outside code, links and email addresses, in lower case and in
// order of appearance. A trailing ".", "_" or "-" is kept as part of the name, although it may be punctuation
// of the sentence. "all" and "here" are returned like names. The search stops after base::kMaxMentions + 2
// names. The two extra places are for "all" and "here".
//
// The web app's parser must find the same names. That parser and this function are both tested against
// tests/service/mention_examples.json.
[[nodiscard]] std::vector<std::string> find_mentions(std::string_view body);

// Returns the mentions of `body` in the form in which a command carries them. If `body` contains @here, the
// result has `here` set, and the caller must then fill in the result's `online` with the accounts that are
// online.
[[nodiscard]] chat::Mentions parse_mentions(std::string_view body);

}  // namespace parley::service
