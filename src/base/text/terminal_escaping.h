// Makes text from other users safe to print on a terminal. Control sequences and characters that reorder or
// hide text are replaced by visible escapes. Also has small UTF-8 helpers.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace parley::base {

// Escapes text so that it stays on one line. C0 and C1 controls, DEL, bidirectional overrides, line
// separators, tag characters and some invisible characters, such as the zero-width space, become escapes such
// as \n, \x1b and \u{202e}. Bytes that are not valid UTF-8 become \xNN.
[[nodiscard]] std::string escape_line(std::string_view text);

// Like escape_line(), but for message bodies. Every kind of line break becomes a newline followed by
// `indent`, so that a message cannot imitate the program's own output. Tabs become spaces, and invisible
// characters that are common in ordinary text are kept.
[[nodiscard]] std::string escape_multiline(std::string_view text, std::string_view indent);

// Like escape_line(), but writes each escape as \uNNNN, so that the JSON keeps its meaning and becomes safe
// to print. Bytes that are not valid UTF-8 become \ufffd. `json` must have no line breaks or tabs between its
// tokens, because those would be escaped too.
[[nodiscard]] std::string escape_json(std::string_view json);

[[nodiscard]] bool is_utf8(std::string_view text);
// True if the text contains only white space and invisible characters.
[[nodiscard]] bool is_blank(std::string_view text);
// Returns the first `characters` code points of the text, or all of it if it is shorter.
[[nodiscard]] std::string_view utf8_prefix(std::string_view text, std::size_t characters);
// Replaces bytes that are not valid UTF-8 with \xNN and keeps everything else. Use this for text that goes
// into a JSON string, which must be valid UTF-8.
[[nodiscard]] std::string escape_invalid_utf8(std::string_view text);

}  // namespace parley::base
