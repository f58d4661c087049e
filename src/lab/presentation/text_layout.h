// Measures, wraps and escapes text for SVG, which has no text layout of its own.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace parley::lab {

// Returns valid UTF-8 that is safe in XML and on a terminal. Control characters and characters that override
// the direction of the text become spaces, and invalid bytes become U+FFFD.
[[nodiscard]] std::string printable_text(std::string_view text);

// Returns the printable form of `text`, escaped for the content of an element or for an attribute.
[[nodiscard]] std::string escape_xml(std::string_view text);

// Returns the printable form of `text`. If that exceeds `max_characters`, its end is replaced by an ellipsis.
[[nodiscard]] std::string shorten_text(std::string_view text, std::size_t max_characters);

// Estimates the width in pixels. The reader's font is unknown, so the estimate assumes a wide one.
[[nodiscard]] int estimate_text_width(std::string_view text, int font_size_px);

struct TextFrame {
  int font_size_px = 0;
  int width_px = 0;
  std::size_t max_lines = 1;
};

// Breaks `text` into lines at spaces, or inside a word that is wider than the frame. If the text does not
// fit, the last line ends with an ellipsis.
[[nodiscard]] std::vector<std::string> wrap_text(std::string_view text, const TextFrame& frame);

}  // namespace parley::lab
