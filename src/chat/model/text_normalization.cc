#include "chat/model/text_normalization.h"

#include <utf8proc.h>

#include <algorithm>

#include "base/limits.h"
#include "base/text/normalize_text.h"
#include "base/text/trim_and_split.h"
#include "chat/model/code_points.h"

namespace parley::chat {
namespace {

constexpr CodePoint kEmojiVariationSelector = 0xfe0f;
constexpr CodePoint kKeycap = 0x20e3;

// Besides combining accents, this includes the vowel points of Hebrew and Arabic, which most writers omit.
bool is_accent(CodePoint c) {
  return is_in_ranges(c, {{0x300, 0x36f}, {0x591, 0x5bd}, {0x5c1, 0x5c2}, {0x640, 0x640}, {0x64b, 0x65f}});
}

// Matches control characters, line and paragraph separators, and bidirectional embeddings, overrides and
// isolates.
bool is_control(CodePoint c) {
  return is_in_ranges(c, {{0, 0x1f}, {0x7f, 0x9f}, {0x2028, 0x202e}, {0x2066, 0x2069}});
}

// Emoji that Unicode classes as letters, punctuation or mathematical symbols.
bool is_emoji_of_another_category(CodePoint c) {
  return is_in_ranges(c, {{0x203c, 0x203c},
                          {0x2049, 0x2049},
                          {0x2139, 0x2139},
                          {0x2194, 0x2194},
                          {0x25fb, 0x25fe},
                          {0x2934, 0x2935},
                          {0x3030, 0x3030},
                          {0x303d, 0x303d}});
}

// Returns a known pictograph in place of an unassigned code point in the blocks that Unicode reserves for
// pictographs. This is used only to find character boundaries: utf8proc would otherwise split an emoji
// sequence at an emoji that is newer than its tables.
CodePoint replace_unassigned_pictograph(CodePoint c) {
  constexpr CodePoint kGrinningFace = 0x1f600;
  return is_in_ranges(c, {{0x1f000, 0x1faff}}) && utf8proc_category(c) == UTF8PROC_CATEGORY_CN ? kGrinningFace
                                                                                               : c;
}

// Maps letters such as ø and ł to their base letter. Unicode does not decompose them into a letter and an
// accent.
CodePoint without_stroke(CodePoint c) {
  constexpr std::u32string_view kWithStroke = U"øłđħı";
  constexpr std::string_view kWithoutStroke = "oldhi";
  const std::size_t at = kWithStroke.find(static_cast<char32_t>(c));
  return at == std::u32string_view::npos ? c : static_cast<unsigned char>(kWithoutStroke[at]);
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

std::string_view strip_prefix_and_trim(std::string_view text, std::string_view prefix) {
  return base::trimmed(text.substr(text.starts_with(prefix) ? prefix.size() : 0));
}

// Case-folds `name` and collapses its spaces. Turkish has a dotted and a dotless i, each with its own
// capital, and all four of these letters become "i". U+0131 is the dotless i, and U+0307 is the dot that
// remains after case-folding the dotted capital.
std::string normalized_name_key(std::string_view name) {
  std::string key;
  for (const CodePoint c : decode_utf8(name, kFoldingOptions)) {
    if (utf8proc_category(c) == UTF8PROC_CATEGORY_ZS) {
      end_word(key);
    } else if (c != 0x307 || !key.ends_with('i')) {
      append_utf8(key, c == 0x131 ? 'i' : c);
    }
  }
  return std::string(base::trimmed(key));
}

}  // namespace

base::Result<std::string> check_line(std::string_view text, std::string_view field, std::size_t max_chars) {
  text = strip_prefix_and_trim(text, base::kByteOrderMark);
  const CodePoints chars = text.size() <= 4 * max_chars ? decode_utf8(text) : CodePoints(max_chars + 1);
  if (chars.size() > max_chars) {
    return invalid_text(field, "at most " + std::to_string(max_chars) + " characters");
  }
  if (std::ranges::any_of(chars, is_control)) {
    return invalid_text(field, "one line, without control characters");
  }
  return std::string(text);
}

base::Result<NormalizedName> check_room_name(std::string_view text) {
  text = strip_prefix_and_trim(text, base::kByteOrderMark);
  while (text.starts_with('#')) {
    text = strip_prefix_and_trim(text, "#");
  }
  const auto shown = check_line(text, "name", base::kMaxDisplayNameChars);
  if (!shown) {
    return std::unexpected(shown.error());
  }
  const NormalizedName name{*shown, normalized_name_key(*shown)};
  return name.key.empty() ? invalid_text("name", "1 to 64 visible characters")
                          : base::Result<NormalizedName>(name);
}

base::Result<NormalizedName> check_display_name(std::string_view text) {
  const auto shown = check_line(text, "display_name", base::kMaxDisplayNameChars);
  if (!shown) {
    return std::unexpected(shown.error());
  }
  return normalized_name_key(*shown).empty() ? NormalizedName()
                                             : NormalizedName{*shown, display_name_key(*shown)};
}

base::Result<std::string> check_file_name(std::string_view text) {
  text = strip_prefix_and_trim(text.substr(text.find_last_of("/\\") + 1), base::kByteOrderMark);
  if (text.find_first_not_of('.') == std::string_view::npos || text.size() > base::kMaxFileNameBytes) {
    return invalid_text("name", "a file name of 1 to 255 bytes");
  }
  std::string name;
  for (const CodePoint c : decode_utf8(text)) {
    append_utf8(name, is_control(c) ? '_' : c);
  }
  return name;
}

base::Result<std::string> check_emoji(std::string_view text) {
  text = base::trimmed(text);
  const CodePoints chars = text.size() <= base::kMaxEmojiBytes ? decode_utf8(text) : CodePoints();
  const bool is_single = chars.size() == 1 || (chars.size() == 2 && chars.back() == kEmojiVariationSelector);
  CodePoint state = 0;
  const auto is_break = [&state](CodePoint a, CodePoint b) {
    return utf8proc_grapheme_break_stateful(a, b, &state);
  };
  const bool is_emoji =
      !chars.empty() &&
      (is_pictograph(chars.front()) || is_emoji_of_another_category(chars.front()) ||
       chars.back() == kKeycap ||
       (chars.back() == kEmojiVariationSelector && is_in_ranges(chars.front(), {{0x203c, 0x303d}})));
  if (!is_emoji ||
      std::ranges::adjacent_find(chars, is_break, replace_unassigned_pictograph) != chars.end()) {
    return invalid_text("emoji", "one emoji, such as 👍");
  }
  if (!is_single) {
    return std::string(text);
  }
  std::string emoji;
  append_utf8(emoji, chars.front());
  // Append the emoji variation selector only to a narrow character. A wide character is shown as an emoji
  // even without the selector.
  if (utf8proc_charwidth(chars.front()) < 2) {
    append_utf8(emoji, kEmojiVariationSelector);
  }
  return emoji;
}

std::string display_name_key(std::string_view text) {
  std::string letters;
  for (const CodePoint c : decode_utf8(text, kFoldingOptions)) {
    const auto category = utf8proc_category(c);
    // This range of categories covers letters, marks and numbers.
    const bool is_letter = category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_NO;
    if ((is_letter || is_pictograph(c)) && !is_accent(c)) {
      append_utf8(letters, without_stroke(c));
    }
  }
  return letters;
}

}  // namespace parley::chat
