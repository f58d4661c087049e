#include "cli/demo/styled_line.h"

#include "base/ensure.h"
#include "cli/demo/strip_chart.h"

namespace parley::demo {
namespace {

const char* escape_sequence(Style style) {
  switch (style) {
    case Style::plain:
      return "";
    case Style::dim:
      return "\x1b[2m";
    case Style::bold:
      return "\x1b[1m";
    case Style::good:
      return "\x1b[32m";
    case Style::bad:
      return "\x1b[1;31m";
    case Style::warn:
      return "\x1b[33m";
    case Style::accent:
      return "\x1b[36m";
    case Style::key:
      return "\x1b[7m";
  }
  base::stop_process("unknown Style value");
}

}  // namespace

std::string plain_text(const StyledLine& line) {
  std::string text;
  for (const StyledSpan& span : line) {
    text += span.text;
  }
  return text;
}

std::string render(const StyledLine& line, std::size_t width, bool color) {
  std::string out;
  std::size_t used = 0;
  for (const StyledSpan& span : line) {
    const std::string text = truncate_to(span.text, width - used);
    used += display_width(text);
    const bool styled = color && span.style != Style::plain && !text.empty();
    out += styled ? escape_sequence(span.style) + text + "\x1b[0m" : text;
  }
  return out;
}

}  // namespace parley::demo
