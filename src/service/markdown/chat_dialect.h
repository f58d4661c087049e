// The differences between Parley's Markdown and CommonMark that decide what is a mention (docs/markdown.md).
// The web app applies the same rules in code_ranges.ts and references.ts, in web/src/ui/text.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace parley::service {

// Returns the lines of `body` that are outside its code blocks. A code block also ends the line before it.
[[nodiscard]] std::vector<std::string_view> lines_outside_code_blocks(std::string_view body);

// Returns a text of the same length as `line`, in which a CommonMark parser finds the code spans and the
// named links that Parley finds in `line`, and no other markup.
[[nodiscard]] std::string mask_literal_markup(std::string_view line);

// Returns the length of the URL at `line[at]` together with any punctuation after it, or 0 if no URL starts
// there.
[[nodiscard]] std::size_t url_length_at(std::string_view line, std::size_t at);

// Whether an accented Latin letter starts at `text[at]`.
[[nodiscard]] bool is_accented_letter_at(std::string_view text, std::size_t at);

}  // namespace parley::service
