#include "chat/folding.h"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <initializer_list>
#include <vector>

#include "base/limits.h"
#include "base/plain_text.h"
#include "base/text_list.h"

namespace parley::chat {
namespace {

using Char = utf8proc_int32_t;
using Chars = std::vector<Char>;

constexpr unsigned kFolded = UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE;
constexpr Char kAsEmoji = 0xfe0f;
constexpr Char kKeycap = 0x20e3;

Chars chars_of(std::string_view text, unsigned options = 0) {
  Chars chars(text.size());
  for (bool has_fitted = false; !has_fitted;) {
    // NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): a set of flags
    const auto how = static_cast<utf8proc_option_t>(options);
    const auto count = utf8proc_decompose(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                                          std::ssize(text), chars.data(), std::ssize(chars), how);
    has_fitted = count <= std::ssize(chars);
    chars.resize(count < 0 ? 0 : static_cast<std::size_t>(count));
  }
  return chars;
}

void append_char(std::string& out, Char c) {
  std::array<utf8proc_uint8_t, 4> bytes{};
  out.append(bytes.begin(), bytes.begin() + utf8proc_encode_char(c, bytes.data()));
}

void end_word(std::string& out) {
  if (!out.empty() && out.back() != ' ') {
    out.push_back(' ');
  }
}

bool is_within(Char c, std::initializer_list<std::pair<Char, Char>> ranges) {
  return std::ranges::any_of(ranges, [c](auto range) { return c >= range.first && c <= range.second; });
}

// With the vowel points of Hebrew and Arabic, which most writers leave out.
bool is_accent(Char c) {
  return is_within(c, {{0x300, 0x36f}, {0x591, 0x5bd}, {0x5c1, 0x5c2}, {0x640, 0x640}, {0x64b, 0x65f}});
}

// It breaks the line, or reorders its neighbours.
bool is_control(Char c) {
  return is_within(c, {{0, 0x1f}, {0x7f, 0x9f}, {0x2028, 0x202e}, {0x2066, 0x2069}});
}

bool is_pictograph(Char c) {
  return utf8proc_category(c) == UTF8PROC_CATEGORY_SO || is_within(c, {{0x1f000, 0x1faff}});
}

// Thai, Lao, Burmese, Khmer, kana, Han; and Korean, whose words take on endings.
bool is_word_by_itself(Char c) {
  return is_within(c, {{0xe00, 0xeff},
                       {0x1000, 0x109f},
                       {0x1100, 0x11ff},
                       {0x1780, 0x17ff},
                       {0x3040, 0x9fff},
                       {0x20000, 0x3ffff}}) ||
         is_pictograph(c);
}

// Letters whose stroke is no accent to Unicode.
Char without_stroke(Char c) {
  constexpr std::u32string_view kWith = U"øłđħı";
  constexpr std::string_view kWithout = "oldhi";
  const std::size_t at = kWith.find(static_cast<char32_t>(c));
  return at == std::u32string_view::npos ? c : static_cast<unsigned char>(kWithout[at]);
}

std::unexpected<base::Error> invalid_text(std::string_view field, const std::string& allowed) {
  std::string words(field);
  std::ranges::replace(words, '_', ' ');
  auto error =
      base::refused(base::Code::invalid_argument, "INVALID_TEXT", "the " + words + " must be " + allowed);
  error.field = field;
  error.limit = allowed;
  return std::unexpected(std::move(error));
}

std::string_view without_front(std::string_view text, std::string_view front) {
  return base::trimmed(text.substr(text.starts_with(front) ? front.size() : 0));
}

std::string key_of(std::string_view name) {
  std::string key;
  for (const Char c : chars_of(name, kFolded)) {
    if (utf8proc_category(c) == UTF8PROC_CATEGORY_ZS) {
      end_word(key);
    } else if (c != 0x307 || !key.ends_with('i')) {  // Turkish has two i, and other capitals for them
      append_char(key, c == 0x131 ? 'i' : c);
    }
  }
  return std::string(base::trimmed(key));
}

}  // namespace

base::Result<std::string> check_line(std::string_view text, std::string_view field, std::size_t max_chars) {
  text = without_front(text, base::kByteOrderMark);
  const Chars chars = text.size() <= 4 * max_chars ? chars_of(text) : Chars(max_chars + 1);
  if (chars.size() > max_chars) {
    return invalid_text(field, "at most " + std::to_string(max_chars) + " characters");
  }
  if (std::ranges::any_of(chars, is_control)) {
    return invalid_text(field, "one line, without control characters");
  }
  return std::string(text);
}

base::Result<FoldedName> check_room_name(std::string_view text) {
  text = without_front(text, base::kByteOrderMark);
  while (text.starts_with('#')) {
    text = without_front(text, "#");
  }
  const auto shown = check_line(text, "name", base::kMaxShownNameChars);
  if (!shown) {
    return std::unexpected(shown.error());
  }
  const FoldedName name{*shown, key_of(*shown)};
  return name.key.empty() ? invalid_text("name", "1 to 64 characters that can be seen")
                          : base::Result<FoldedName>(name);
}

base::Result<FoldedName> check_display_name(std::string_view text) {
  const auto shown = check_line(text, "display_name", base::kMaxShownNameChars);
  if (!shown) {
    return std::unexpected(shown.error());
  }
  return key_of(*shown).empty() ? FoldedName() : FoldedName{*shown, letters_of(*shown)};
}

base::Result<std::string> check_file_name(std::string_view text) {
  text = without_front(text.substr(text.find_last_of("/\\") + 1), base::kByteOrderMark);
  if (text.find_first_not_of('.') == std::string_view::npos || text.size() > base::kMaxFileNameBytes) {
    return invalid_text("name", "a file's, of 1 to 255 bytes");
  }
  std::string name;
  for (const Char c : chars_of(text)) {
    append_char(name, is_control(c) ? '_' : c);
  }
  return name;
}

base::Result<std::string> check_emoji(std::string_view text) {
  text = base::trimmed(text);
  const Chars chars = text.size() <= base::kMaxEmojiBytes ? chars_of(text) : Chars();
  const bool is_single = chars.size() == 1 || (chars.size() == 2 && chars.back() == kAsEmoji);
  Char state = 0;
  const auto is_break = [&state](Char a, Char b) { return utf8proc_grapheme_break_stateful(a, b, &state); };
  const bool is_emoji =
      !chars.empty() && (is_pictograph(chars.front()) || chars.back() == kKeycap ||
                         (chars.back() == kAsEmoji && is_within(chars.front(), {{0x203c, 0x303d}})));
  if (!is_emoji || std::ranges::adjacent_find(chars, is_break) != chars.end()) {
    return invalid_text("emoji", "one emoji, as 👍");
  }
  if (!is_single) {
    return std::string(text);
  }
  std::string emoji;
  append_char(emoji, chars.front());
  if (utf8proc_charwidth(chars.front()) < 2) {  // else it is one by itself
    append_char(emoji, kAsEmoji);
  }
  return emoji;
}

std::string words_of(std::string_view text) {
  const bool is_ascii = std::ranges::all_of(text, [](unsigned char c) { return c < 0x80; });
  std::string words;
  for (const Char c : is_ascii ? Chars(text.begin(), text.end()) : chars_of(text, kFolded)) {
    const auto category = utf8proc_category(c);
    const bool is_letter =
        category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_NO;  // or mark, or digit
    if (c < 0x80 && is_letter) {
      words.push_back(static_cast<char>(c | ' '));
    } else if (c < 0x80 || (!is_letter && !is_pictograph(c))) {
      end_word(words);
    } else if (is_word_by_itself(c)) {
      end_word(words);
      append_char(words, c);
      end_word(words);
    } else if (!is_accent(c)) {
      append_char(words, without_stroke(c));
    }
  }
  words.resize(words.size() - (words.ends_with(' ') ? 1 : 0));
  return words;
}

std::string letters_of(std::string_view text) {
  std::string letters = words_of(text);
  std::erase(letters, ' ');
  return letters;
}

}  // namespace parley::chat
