// A line of Markdown under construction, which records for each byte whether it is text or markup.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "webhooks/markdown/span.h"

namespace parley::webhooks {

struct ByteMark {
  bool is_literal = false;  // The byte must not act as markup.
  // The byte is part of a link, a code span or a mention, and is not its first byte. No emphasis marker such
  // as "*" may be inserted before such a byte.
  bool is_attached = false;
  Style style;
};

struct MarkedLine {
  std::string text;
  std::vector<ByteMark> marks;  // One element for each byte of `text`.

  void append(std::string_view bytes, ByteMark mark) {
    text += bytes;
    marks.insert(marks.end(), bytes.size(), mark);
  }

  // at() returns the byte at `index`, and before() returns the byte at `index - 1`. Both return a space if
  // that place is outside the line.
  [[nodiscard]] char at(std::size_t index) const { return index < text.size() ? text[index] : ' '; }
  [[nodiscard]] char before(std::size_t index) const { return index > 0 ? at(index - 1) : ' '; }
};

}  // namespace parley::webhooks
