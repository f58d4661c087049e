// Parley's Markdown differs from CommonMark (docs/markdown.md). This file implements the differences that
// affect which text counts as a mention. The web app applies the same rules in code_ranges.ts and
// references.ts, in web/src/ui/text.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace parley::service {

// Returns the lines of `body` that are outside its code blocks. If a code block starts in the middle of a
// line, the text before it is returned as a line of its own.
[[nodiscard]] std::vector<std::string_view> lines_outside_code_blocks(std::string_view body);

// Prepares `line` for a CommonMark parser, so that the parser finds only Parley's code spans and named links,
// such as [label](https://example.com). To that end, replaces the markers of all other inline markup with a
// character that has no meaning in Markdown. This covers emphasis, and markup that Parley lacks, such as
// images and HTML. The result has the same length as `line`, so offsets apply to both.
[[nodiscard]] std::string mask_literal_markup(std::string_view line);

// Returns the length of the URL at `line[at]`, or 0 if no URL starts there. A period or comma at the end of
// the URL is counted too. In a named link, a URL in the label ends before the "](", and the destination ends
// before the link's closing parenthesis.
[[nodiscard]] std::size_t url_length_at(std::string_view line, std::size_t at);

// Whether an accented Latin letter or a combining accent starts at `text[at]`.
[[nodiscard]] bool is_accented_letter_at(std::string_view text, std::size_t at);

}  // namespace parley::service
