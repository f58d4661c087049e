#include "base/text/terminal_escaping.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <span>

#include "base/text/normalize_text.h"
#include "base/text/utf8.h"

namespace parley::base {
namespace {

struct Decoded {
  std::uint32_t code_point = 0;
  std::size_t length_bytes = 0;  // Zero if the text does not start with a valid UTF-8 sequence.
};

Decoded decode_utf8(std::string_view text) {
  const auto byte = [text](std::size_t at) { return static_cast<std::uint8_t>(text[at]); };
  const std::uint8_t first = byte(0);
  if (first < 0x80) {
    return {first, 1};
  }
  const std::size_t length = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
  if (first < 0xc2 || first > 0xf4 || text.size() < length) {
    return {};
  }
  std::uint32_t code_point = first & (0x7fU >> length);
  for (std::size_t i = 1; i < length; ++i) {
    if (!is_continuation_byte(text[i])) {
      return {};
    }
    code_point = (code_point << 6U) | (byte(i) & 0x3fU);
  }
  const bool overlong = (length == 3 && code_point < 0x800) || (length == 4 && code_point < 0x10000);
  const bool surrogate = code_point >= 0xd800 && code_point <= 0xdfff;
  return overlong || surrogate || code_point > 0x10ffff ? Decoded{} : Decoded{code_point, length};
}

struct Range {
  std::uint32_t first;
  std::uint32_t last;
};
// Code points that control a terminal, change the direction of text or are invisible.
constexpr Range kUnsafe[] = {
    {0x00, 0x1f},     {0x7f, 0x9f},     {0xad, 0xad},       {0x061c, 0x061c},
    {0x180e, 0x180e}, {0x200b, 0x200f}, {0x2028, 0x202e},   {0x2060, 0x206f},
    {0xfeff, 0xfeff}, {0xfff9, 0xfffb}, {0x1d173, 0x1d17a}, {0xe0000, 0xe0fff},
};

// The part of kUnsafe that is common and harmless in message bodies: the soft hyphen, zero-width spaces and
// joiners, the direction marks that Hebrew and Arabic keyboards insert, and the tag letters in some flag
// emoji.
constexpr Range kAllowedInBody[] = {{0xad, 0xad}, {0x200b, 0x200f}, {0x2060, 0x2060}, {0xe0020, 0xe007f}};

// The same set of white space as in the web app.
constexpr Range kWhiteSpace[] = {
    {0x09, 0x0d},     {0x20, 0x20},     {0x85, 0x85},     {0xa0, 0xa0},
    {0x1680, 0x1680}, {0x2000, 0x200a}, {0x2028, 0x2029}, {0x202f, 0x202f},
    {0x205f, 0x205f}, {0x3000, 0x3000}, {0xfeff, 0xfeff},
};
// Further code points that display nothing: joiners, fillers and variation selectors.
constexpr Range kInvisible[] = {
    {0x034f, 0x034f}, {0x115f, 0x1160}, {0x17b4, 0x17b5}, {0x180b, 0x180f},
    {0x2800, 0x2800}, {0x3164, 0x3164}, {0xfe00, 0xfe0f}, {0xffa0, 0xffa0},
};
// LF, vertical tab, form feed, CR, NEL, and Unicode's line and paragraph separators.
constexpr Range kLineBreaks[] = {{0x0a, 0x0d}, {0x85, 0x85}, {0x2028, 0x2029}};

bool is_in(std::span<const Range> ranges, std::uint32_t code_point) {
  return std::ranges::any_of(ranges, [code_point](const Range range) {
    return code_point >= range.first && code_point <= range.last;
  });
}

bool is_unsafe(std::uint32_t code_point) {
  // The zero-width non-joiner (used in Persian) and the zero-width joiner (used in emoji) are harmless.
  return code_point != 0x200c && code_point != 0x200d && is_in(kUnsafe, code_point);
}

bool is_blank_code_point(std::uint32_t code_point) {
  return is_in(kWhiteSpace, code_point) || is_in(kUnsafe, code_point) || is_in(kInvisible, code_point);
}

std::string escape_code_point(std::uint32_t code_point) {
  switch (code_point) {
    case '\n':
      return "\\n";
    case '\r':
      return "\\r";
    case '\t':
      return "\\t";
    default:
      return code_point < 0x100 ? fmt::format("\\x{:02x}", code_point)
                                : fmt::format("\\u{{{:x}}}", code_point);
  }
}

// Copies `text`, replacing each unsafe code point with the result of `on_unsafe` and each invalid byte with
// the result of `on_invalid_byte`.
template <class OnUnsafe, class OnInvalidByte>
std::string replace_unsafe(std::string_view text, const OnUnsafe& on_unsafe,
                           const OnInvalidByte& on_invalid_byte) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const Decoded next = decode_utf8(text);
    if (next.length_bytes == 0) {
      out += on_invalid_byte(static_cast<std::uint8_t>(text.front()));
      text.remove_prefix(1);
      continue;
    }
    if (is_unsafe(next.code_point)) {
      out += on_unsafe(next.code_point);
    } else {
      out += text.substr(0, next.length_bytes);
    }
    text.remove_prefix(next.length_bytes);
  }
  return out;
}

// Encodes a code point as UTF-8. The code point must not be ASCII.
std::string encode_utf8(std::uint32_t code_point) {
  const auto tail = [code_point](unsigned shift) {
    return static_cast<char>(0x80U | ((code_point >> shift) & 0x3fU));
  };
  if (code_point < 0x800) {
    return {static_cast<char>(0xc0U | (code_point >> 6U)), tail(0)};
  }
  if (code_point < 0x10000) {
    return {static_cast<char>(0xe0U | (code_point >> 12U)), tail(6), tail(0)};
  }
  return {static_cast<char>(0xf0U | (code_point >> 18U)), tail(12), tail(6), tail(0)};
}

std::string escape_byte(std::uint8_t byte) { return fmt::format("\\x{:02x}", byte); }

}  // namespace

std::string escape_line(std::string_view text) {
  return replace_unsafe(text, escape_code_point, escape_byte);
}

std::string escape_multiline(std::string_view text, std::string_view indent) {
  return replace_unsafe(
      normalize_text(text),
      [indent](std::uint32_t code_point) {
        if (is_in(kLineBreaks, code_point)) {
          return fmt::format("\n{}", indent);
        }
        return code_point == '\t'                  ? std::string("    ")
               : is_in(kAllowedInBody, code_point) ? encode_utf8(code_point)
                                                   : escape_code_point(code_point);
      },
      escape_byte);
}

std::string escape_json(std::string_view json) {
  return replace_unsafe(
      json,
      [](std::uint32_t code_point) {
        if (code_point < 0x10000) {
          return fmt::format("\\u{:04x}", code_point);
        }
        const std::uint32_t rest = code_point - 0x10000;
        return fmt::format("\\u{:04x}\\u{:04x}", 0xd800 + (rest >> 10U), 0xdc00 + (rest & 0x3ffU));
      },
      [](std::uint8_t) { return std::string("\\ufffd"); });
}

bool is_utf8(std::string_view text) {
  // Most text is ASCII, so check for pure ASCII first. The compiler vectorizes this first loop, because the
  // loop has no early exit.
  std::uint8_t all_bits = 0;
  for (const char c : text) {
    all_bits |= static_cast<std::uint8_t>(c);
  }
  if (all_bits < 0x80) {
    return true;
  }
  while (!text.empty()) {
    const std::size_t length_bytes = decode_utf8(text).length_bytes;
    if (length_bytes == 0) {
      return false;
    }
    text.remove_prefix(length_bytes);
  }
  return true;
}

bool is_blank(std::string_view text) {
  while (!text.empty()) {
    const Decoded next = decode_utf8(text);
    if (next.length_bytes == 0 || !is_blank_code_point(next.code_point)) {
      return false;
    }
    text.remove_prefix(next.length_bytes);
  }
  return true;
}

std::string_view utf8_prefix(std::string_view text, std::size_t characters) {
  std::size_t length_bytes = 0;
  for (; characters > 0 && length_bytes < text.size(); --characters) {
    length_bytes += std::max<std::size_t>(decode_utf8(text.substr(length_bytes)).length_bytes, 1);
  }
  return text.substr(0, length_bytes);
}

std::string escape_invalid_utf8(std::string_view text) {
  if (is_utf8(text)) {
    return std::string(text);
  }
  std::string out;
  while (!text.empty()) {
    const std::size_t length_bytes = decode_utf8(text).length_bytes;
    out += length_bytes == 0 ? escape_byte(static_cast<std::uint8_t>(text.front()))
                             : std::string(text.substr(0, length_bytes));
    text.remove_prefix(length_bytes == 0 ? 1 : length_bytes);
  }
  return out;
}

}  // namespace parley::base
