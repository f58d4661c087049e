#include "lab/presentation/text_layout.h"

#include <utf8proc.h>

#include <algorithm>
#include <span>

namespace parley::lab {
namespace {

constexpr std::string_view kEllipsis = "…";
constexpr std::string_view kReplacementCharacter = "\xef\xbf\xbd";

// One character as the reader sees it. It may consist of several code points.
struct Grapheme {
  std::string bytes;
  int width_percent = 0;  // Relative to the font size.
};

bool is_unprintable(utf8proc_int32_t code_point) {
  const bool overrides_direction =
      (code_point >= 0x202a && code_point <= 0x202e) || (code_point >= 0x2066 && code_point <= 0x2069);
  const bool is_forbidden_in_xml = code_point == 0xfffe || code_point == 0xffff;
  return overrides_direction || is_forbidden_in_xml || utf8proc_category(code_point) == UTF8PROC_CATEGORY_CC;
}

int width_percent_of(utf8proc_int32_t code_point) {
  if (code_point == U'“' || code_point == U'”') {
    return 50;
  }
  if (code_point == U'…') {
    return 100;
  }
  if (code_point > 0x7f) {
    return utf8proc_charwidth(code_point) == 2 ? 130 : 80;
  }
  const auto character = static_cast<char>(code_point);
  if (std::string_view(" .,:;'|ijlI").contains(character)) {
    return 31;
  }
  if (std::string_view("frt!()-/").contains(character)) {
    return 40;
  }
  if (std::string_view("mwMW@%").contains(character)) {
    return 96;
  }
  return character >= 'a' && character <= 'z' ? 60 : 70;
}

std::vector<Grapheme> split_graphemes(std::string_view text) {
  std::vector<Grapheme> graphemes;
  utf8proc_int32_t previous = 0;
  utf8proc_int32_t break_state = 0;
  while (!text.empty()) {
    utf8proc_int32_t code_point = 0;
    const auto size = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                                       static_cast<utf8proc_ssize_t>(text.size()), &code_point);
    std::string_view bytes = text.substr(0, size > 0 ? static_cast<std::size_t>(size) : 1);
    text.remove_prefix(bytes.size());
    if (size <= 0) {
      code_point = 0xfffd;
      bytes = kReplacementCharacter;
    } else if (is_unprintable(code_point)) {
      code_point = ' ';
      bytes = " ";
    }
    if (utf8proc_grapheme_break_stateful(previous, code_point, &break_state) || graphemes.empty()) {
      graphemes.push_back({.width_percent = width_percent_of(code_point)});
    }
    graphemes.back().bytes += bytes;
    previous = code_point;
  }
  return graphemes;
}

std::string join_graphemes(std::span<const Grapheme> graphemes) {
  std::string text;
  for (const Grapheme& grapheme : graphemes) {
    text += grapheme.bytes;
  }
  return text;
}

// Returns true if a line may break at the grapheme `index`. That must be a space, but not one before a single
// digit, so that "server 2" stays together.
bool can_break_at(std::span<const Grapheme> graphemes, std::size_t index) {
  const auto is_digit = [&](std::size_t i) {
    return i < graphemes.size() && graphemes[i].bytes.front() >= '0' && graphemes[i].bytes.front() <= '9';
  };
  return graphemes[index].bytes == " " && (!is_digit(index + 1) || is_digit(index + 2));
}

// Returns how many leading graphemes fit into the width, but at least one, so that wrapping always advances.
std::size_t count_fitting(std::span<const Grapheme> graphemes, int width_percent) {
  std::size_t count = 0;
  while (count < graphemes.size() && graphemes[count].width_percent <= width_percent) {
    width_percent -= graphemes[count++].width_percent;
  }
  return std::max<std::size_t>(count, 1);
}

}  // namespace

std::string printable_text(std::string_view text) { return join_graphemes(split_graphemes(text)); }

std::string escape_xml(std::string_view text) {
  std::string escaped;
  for (const char character : printable_text(text)) {
    switch (character) {
      case '&':
        escaped += "&amp;";
        break;
      case '<':
        escaped += "&lt;";
        break;
      case '>':
        escaped += "&gt;";
        break;
      case '"':
        escaped += "&quot;";
        break;
      default:
        escaped += character;
    }
  }
  return escaped;
}

std::string shorten_text(std::string_view text, std::size_t max_characters) {
  const std::vector<Grapheme> graphemes = split_graphemes(text);
  if (graphemes.size() <= max_characters) {
    return join_graphemes(graphemes);
  }
  return join_graphemes(std::span(graphemes).first(max_characters - 1)).append(kEllipsis);
}

int estimate_text_width(std::string_view text, int font_size_px) {
  int width_percent = 0;
  for (const Grapheme& grapheme : split_graphemes(text)) {
    width_percent += grapheme.width_percent;
  }
  return (width_percent * font_size_px + 99) / 100;
}

std::vector<std::string> wrap_text(std::string_view text, const TextFrame& frame) {
  const std::vector<Grapheme> graphemes = split_graphemes(text);
  const int width_percent = frame.width_px * 100 / frame.font_size_px;
  std::vector<std::string> lines;
  for (std::span<const Grapheme> rest = graphemes; !rest.empty();) {
    std::size_t count = count_fitting(rest, width_percent);
    if (count < rest.size() && lines.size() + 1 == frame.max_lines) {
      count = count_fitting(rest, width_percent - width_percent_of(U'…'));
      lines.push_back(join_graphemes(rest.first(count)).append(kEllipsis));
      break;
    }
    if (count < rest.size()) {
      std::size_t space = count;
      while (space > 0 && !can_break_at(rest, space)) {
        --space;
      }
      if (space > 0) {
        count = space;
      }
    }
    lines.push_back(join_graphemes(rest.first(count)));
    rest = rest.subspan(count);
    while (!rest.empty() && rest.front().bytes == " ") {
      rest = rest.subspan(1);
    }
  }
  return lines;
}

}  // namespace parley::lab
