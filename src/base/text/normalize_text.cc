#include "base/text/normalize_text.h"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace parley::base {
namespace {

void append_utf8(std::string& out, std::uint32_t code_point) {
  const auto add = [&out](std::uint32_t byte) { out.push_back(static_cast<char>(byte)); };
  const auto add_continuation = [&add, code_point](unsigned shift) {
    add(0x80U | ((code_point >> shift) & 0x3fU));
  };
  if (code_point < 0x80) {
    return add(code_point);
  }
  if (code_point < 0x800) {
    add(0xc0U | (code_point >> 6U));
  } else if (code_point < 0x10000) {
    add(0xe0U | (code_point >> 12U));
    add_continuation(6);
  } else {
    add(0xf0U | (code_point >> 18U));
    add_continuation(12);
    add_continuation(6);
  }
  add_continuation(0);
}

// Converts UTF-16 text, without its byte order mark, to UTF-8. Returns nullopt if the length is odd or a
// surrogate is unpaired.
std::optional<std::string> utf16_to_utf8(std::string_view bytes, bool is_big_endian) {
  const auto unit = [bytes, is_big_endian](std::size_t at) {
    const std::uint32_t first = static_cast<std::uint8_t>(bytes[at]);
    const std::uint32_t second = static_cast<std::uint8_t>(bytes[at + 1]);
    return is_big_endian ? (first << 8U) | second : (second << 8U) | first;
  };
  if (bytes.size() % 2 != 0) {
    return std::nullopt;
  }
  std::string out;
  for (std::size_t at = 0; at < bytes.size(); at += 2) {
    std::uint32_t code_point = unit(at);
    if (code_point >= 0xd800 && code_point < 0xe000) {
      const std::uint32_t low = at + 2 < bytes.size() ? unit(at + 2) : 0;
      if (code_point >= 0xdc00 || low < 0xdc00 || low >= 0xe000) {
        return std::nullopt;
      }
      code_point = 0x10000 + ((code_point - 0xd800) << 10U) + (low - 0xdc00);
      at += 2;
    }
    append_utf8(out, code_point);
  }
  return out;
}

std::string normalize_line_endings(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t at = text.find('\r'); at != std::string_view::npos; at = text.find('\r')) {
    out += text.substr(0, at);
    text.remove_prefix(at + 1);
    out += text.starts_with('\n') ? "" : "\n";
  }
  out += text;
  return out;
}

}  // namespace

std::string normalize_text(std::string_view bytes) {
  const bool is_little_endian = bytes.starts_with("\xff\xfe");
  if (is_little_endian || bytes.starts_with("\xfe\xff")) {
    const auto text = utf16_to_utf8(bytes.substr(2), !is_little_endian);
    return text ? normalize_line_endings(*text) : std::string(bytes);
  }
  return normalize_line_endings(bytes.starts_with(kByteOrderMark) ? bytes.substr(kByteOrderMark.size())
                                                                  : bytes);
}

}  // namespace parley::base
