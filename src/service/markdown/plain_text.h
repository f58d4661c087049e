// Converts a message's Markdown into plain text, for places that show no formatting, such as a push
// notification. Any thread may call this function.
#pragma once

#include <string>
#include <string_view>

namespace parley::service {

// Returns the text of the first 4 KiB of `body` as one line. The result omits most of Markdown's markers, the
// URLs of named links, and the invisible word joiners (U+2060) with which text from a webhook is kept
// literal. List markers stay. The result is valid UTF-8 if `body` is.
[[nodiscard]] std::string plain_text(std::string_view body);

}  // namespace parley::service
