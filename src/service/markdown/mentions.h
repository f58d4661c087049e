// Finds the @mentions in a message. A node resolves them before it proposes a command, so the replicated
// state never depends on the version of a Markdown parser.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace parley::service {

// Returns the distinct names that follow an "@" outside code, links and email addresses, in lower case and in
// order. A name includes any trailing ".", "_" or "-", which may instead belong to the sentence. "all" and
// "here" are returned like names. Returns at most base::kMaxMentions + 2 names.
//
// The web app must find the same names. Both are tested against tests/service/mention_examples.json.
[[nodiscard]] std::vector<std::string> find_mentions(std::string_view body);

}  // namespace parley::service
