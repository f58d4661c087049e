// A StyledLine is a line of text whose spans each have a colour or emphasis.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace parley::demo {

enum class Style : std::uint8_t { plain, dim, bold, good, bad, warn, accent, key };

struct StyledSpan {
  std::string text;  // UTF-8. Each character must be one column wide.
  Style style = Style::plain;
};
using StyledLine = std::vector<StyledSpan>;

[[nodiscard]] std::string plain_text(const StyledLine& line);
// Returns the line truncated to `width` columns. Adds the escape sequences for the styles if `color` is true.
[[nodiscard]] std::string render(const StyledLine& line, std::size_t width, bool color);

}  // namespace parley::demo
