#include "lab/commands/console.h"

#include <fmt/format.h>
#include <utf8proc.h>

#include <cstddef>
#include <cstdio>
#include <string>

namespace parley::lab {
namespace {

bool needs_escape(utf8proc_int32_t code_point) {
  // Persian text and emoji need these two invisible characters.
  constexpr utf8proc_int32_t kZeroWidthNonJoiner = 0x200c;
  constexpr utf8proc_int32_t kZeroWidthJoiner = 0x200d;
  switch (utf8proc_category(code_point)) {
    case UTF8PROC_CATEGORY_CC:
    case UTF8PROC_CATEGORY_CF:
    case UTF8PROC_CATEGORY_ZL:
    case UTF8PROC_CATEGORY_ZP:
      return code_point != kZeroWidthNonJoiner && code_point != kZeroWidthJoiner;
    default:
      return false;
  }
}

std::string escaped_for_terminal(std::string_view text) {
  std::string escaped;
  while (!text.empty()) {
    const auto* const bytes = reinterpret_cast<const utf8proc_uint8_t*>(text.data());
    utf8proc_int32_t code_point = 0;
    const utf8proc_ssize_t length = utf8proc_iterate(bytes, std::ssize(text), &code_point);
    const std::string_view character = text.substr(0, length > 0 ? static_cast<std::size_t>(length) : 1);
    if (length <= 0) {
      escaped += fmt::format("\\x{:02x}", *bytes);
    } else if (needs_escape(code_point)) {
      escaped += fmt::format("\\u{{{:x}}}", code_point);
    } else {
      escaped += character;
    }
    text.remove_prefix(character.size());
  }
  return escaped;
}

}  // namespace

void print_line(std::string_view text) {
  fmt::print("{}\n", escaped_for_terminal(text));
  std::fflush(stdout);
}

void print_error(std::string_view text) {
  fmt::print(stderr, "parley-lab: {}\n", escaped_for_terminal(text));
}

}  // namespace parley::lab
