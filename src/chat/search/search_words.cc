#include "chat/search/search_words.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "chat/model/code_points.h"

namespace parley::chat {
namespace {

constexpr CodePoint kZeroWidthSpace = 0x200b;

// Characters that writers use interchangeably, although Unicode normalization keeps them apart.
constexpr auto kSpellings = std::to_array<std::pair<char32_t, std::u32string_view>>({
    {U'æ', U"ae"},
    {U'œ', U"oe"},
    {U'þ', U"th"},
    {U'ð', U"d"},
    {U'đ', U"d"},
    {U'ħ', U"h"},
    {U'ı', U"i"},
    {U'ł', U"l"},
    {U'ø', U"o"},
    {U'ŧ', U"t"},
    {U'♯', U"#"},
    // Arabic, Persian and Urdu keyboards produce different code points for these letters. Each comment names
    // the letter and its replacement.
    {U'\u06a9', U"\u0643"},  // keheh: kaf
    {U'\u06cc', U"\u064a"},  // Farsi yeh: yeh
    {U'\u0649', U"\u064a"},  // alef maksura: yeh
    {U'\u0629', U"\u0647"},  // ta marbuta: heh
    {U'\u06c1', U"\u0647"},  // heh goal: heh
    {U'\u06c3', U"\u0647"},  // ta marbuta goal: heh
    {U'\u06d5', U"\u0647"},  // ae: heh
    {U'\u0671', U"\u0627"},  // alef wasla: alef
});

bool is_combining_mark(CodePoint c) {
  const auto category = utf8proc_category(c);
  return category >= UTF8PROC_CATEGORY_MN && category <= UTF8PROC_CATEGORY_ME;
}

// Whether search ignores `c`. This covers accents, the Hebrew and Arabic vowel signs that most writers leave
// out, and U+0640 (tatweel), which only stretches a word.
bool is_optional_mark(CodePoint c) {
  return c == 0x640 || (is_in_ranges(c, {{0x300, 0x36f}, {0x591, 0x6ff}}) && is_combining_mark(c));
}

// Whether `letter` and `accent` form a distinct letter, so that the accent must be kept. That is so for the
// Cyrillic й, ў, ї, ѓ and ќ, but not for ё, which is commonly typed as е.
bool forms_own_letter(CodePoint letter, CodePoint accent) {
  return (accent == 0x306 && (letter == U'и' || letter == U'у')) || (accent == 0x308 && letter == U'і') ||
         (accent == 0x301 && (letter == U'г' || letter == U'к'));
}

// Converts a decimal digit of any script to ASCII. Unicode encodes the digits of each script as a run from 0
// to 9. The loop searches backwards for the start of the run. Some runs are adjacent, so the loop may stop at
// the zero of an earlier run. The distance from `first` is therefore taken modulo 10.
CodePoint ascii_digit(CodePoint digit) {
  CodePoint first = digit;
  while (utf8proc_category(first - 1) == UTF8PROC_CATEGORY_ND) {
    --first;
  }
  return '0' + (digit - first) % 10;
}

// Whether `c` is a sign such as ™, № or ½, which decomposes into letters or digits that must not join the
// neighbouring word. Returns false for superscript and subscript digits. Those digits should join the word,
// so that "h2o" finds "H₂O".
bool is_abbreviation_sign(CodePoint c) {
  const utf8proc_property_t& property = *utf8proc_get_property(c);
  if (property.category == UTF8PROC_CATEGORY_NO) {
    return property.decomp_type != UTF8PROC_DECOMP_TYPE_SUPER &&
           property.decomp_type != UTF8PROC_DECOMP_TYPE_SUB;
  }
  if (property.category != UTF8PROC_CATEGORY_SO && property.category != UTF8PROC_CATEGORY_SC) {
    return false;
  }
  std::string sign;
  append_utf8(sign, c);
  return decode_utf8(sign, kFoldingOptions).size() > 1;
}

// Puts spaces around each zero-width space and each sign that abbreviates several characters, such as ™.
// Normalization later removes zero-width spaces, and expands ™ to the letters "tm". Without the added spaces,
// the words on both sides of a zero-width space would merge, and "tm" would become part of the neighbouring
// word.
std::string with_explicit_boundaries(std::string_view text) {
  std::string spaced;
  for (const CodePoint c : decode_utf8(text)) {
    if (c == kZeroWidthSpace || is_abbreviation_sign(c)) {
      spaced.push_back(' ');
      append_utf8(spaced, c);
      spaced.push_back(' ');
    } else {
      append_utf8(spaced, c);
    }
  }
  return spaced;
}

// Normalizes case, accents, digits and variant letters, so that "Cœur" and "coeur" give the same result.
CodePoints normalized_for_search(std::string_view text) {
  if (std::ranges::all_of(text, [](unsigned char c) { return c < 0x80; })) {
    CodePoints chars(text.begin(), text.end());
    std::ranges::transform(chars, chars.begin(), utf8proc_tolower);
    return chars;
  }
  CodePoints chars;
  for (const CodePoint c : decode_utf8(with_explicit_boundaries(text), kFoldingOptions)) {
    const auto* const spelling =
        std::ranges::find(kSpellings, static_cast<char32_t>(c), &decltype(kSpellings)::value_type::first);
    if (spelling != kSpellings.end()) {
      chars.insert(chars.end(), spelling->second.begin(), spelling->second.end());
    } else if (utf8proc_category(c) == UTF8PROC_CATEGORY_ND) {
      chars.push_back(ascii_digit(c));
    } else if (!is_optional_mark(c) || (!chars.empty() && forms_own_letter(chars.back(), c))) {
      chars.push_back(c);
    }
  }
  // Compose the characters again. Decomposition has split Korean syllables and voiced Japanese kana into
  // parts, and a search must not match such a part on its own.
  const auto count = utf8proc_normalize_utf32(chars.data(), std::ssize(chars), UTF8PROC_COMPOSE);
  chars.resize(count < 0 ? 0 : static_cast<std::size_t>(count));
  return chars;
}

// Whether `c` can be part of a word: a letter, a mark or a digit. U+02B9 to U+02BF are excluded. Unicode
// counts them as letters, but people type them as apostrophes.
bool is_word_char(CodePoint c) {
  const auto category = utf8proc_category(c);
  return category >= UTF8PROC_CATEGORY_LU && category <= UTF8PROC_CATEGORY_NO &&
         !is_in_ranges(c, {{0x2b9, 0x2bf}});
}

// Whether `c` belongs to a script in which each character is indexed as a word of its own. In these scripts,
// spaces do not show where words end: Thai, Lao, Burmese, Khmer, Japanese and Chinese have no spaces, and
// Korean attaches particles to its words without a space.
bool is_unspaced_script(CodePoint c) {
  return is_in_ranges(c, {{0xe00, 0xeff},
                          {0x1000, 0x109f},
                          {0x1100, 0x11ff},
                          {0x1780, 0x17ff},
                          {0x3005, 0x9fff},
                          {0xac00, 0xd7ff},
                          {0xf900, 0xfaff},
                          {0x20000, 0x3ffff}});
}

// Whether `c` is a regional indicator symbol. Two of these form a flag emoji.
bool is_regional_indicator(CodePoint c) { return is_in_ranges(c, {{0x1f1e6, 0x1f1ff}}); }

std::size_t count_leading(std::span<const CodePoint> text, auto matches) {
  return static_cast<std::size_t>(std::ranges::find_if_not(text, matches) - text.begin());
}

// Returns the length of the "++", "#" or "+" that turns a single letter into a name, as in C++, C# and A+, or
// 0 if there is no such suffix. `rest` is the text after the letter.
std::size_t name_suffix_length(std::span<const CodePoint> rest) {
  const CodePoint first = rest.empty() ? ' ' : rest[0];
  const CodePoint second = rest.size() < 2 ? ' ' : rest[1];
  const bool word_follows = is_word_char(second) && !is_unspaced_script(second);
  if (first == '+') {
    return second == '+' ? 2 : word_follows ? 0 : 1;
  }
  return first == '#' && (!word_follows || is_in_ranges(second, {{'0', '9'}})) ? 1 : 0;
}

// The length of the word at the start of `text`, or 0 if no word starts there.
std::size_t word_length(std::span<const CodePoint> text, bool follows_word) {
  const CodePoint first = text[0];
  if (is_pictograph(first)) {
    return is_regional_indicator(first) && text.size() > 1 && is_regional_indicator(text[1]) ? 2 : 1;
  }
  if (!is_word_char(first)) {
    // The "++" of "Notepad++" is a word of its own, so that a search for "notepad" still finds "Notepad++".
    return follows_word && first == '+' && text.size() > 1 && text[1] == '+' ? 2 : 0;
  }
  if (is_unspaced_script(first)) {
    return 1 + count_leading(text.subspan(1), is_combining_mark);
  }
  const std::size_t length = count_leading(
      text, [](CodePoint c) { return is_word_char(c) && !is_unspaced_script(c) && !is_pictograph(c); });
  return length == 1 && is_in_ranges(first, {{'a', 'z'}}) ? 1 + name_suffix_length(text.subspan(1)) : length;
}

// Whether the words of `text` are simply its runs of ASCII letters and digits.
bool is_simple_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](unsigned char c) { return c < 0x80 && c != '+' && c != '#'; });
}

// Splits a text that satisfies is_simple_ascii() into search words. The general Unicode rules would give the
// same result, but they need table lookups. With those lookups, sending a message would take about a sixth
// more CPU instructions.
std::string simple_ascii_words(std::string_view text) {
  std::string words;
  words.reserve(text.size());
  for (const char c : text) {
    if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9')) {
      words.push_back(c);
    } else if (c >= 'A' && c <= 'Z') {
      words.push_back(static_cast<char>(c - 'A' + 'a'));
    } else {
      end_word(words);
    }
  }
  if (words.ends_with(' ')) {
    words.pop_back();
  }
  return words;
}

// Splits any text into search words, by the general Unicode rules.
std::string unicode_words(std::string_view text) {
  const CodePoints chars = normalized_for_search(text);
  std::string words;
  bool follows_word = false;
  for (std::span<const CodePoint> rest = chars; !rest.empty();) {
    const std::size_t length = word_length(rest, follows_word);
    if (length > 0) {
      end_word(words);
      std::ranges::for_each(rest.first(length), [&words](CodePoint c) { append_utf8(words, c); });
    }
    follows_word = length > 0;
    rest = rest.subspan(std::max<std::size_t>(length, 1));
  }
  return words;
}

// Treats `text` as pieces that each end after a space, and returns the length in bytes of the leading pieces
// for which is_simple_ascii() equals `is_simple`. For "to a café now", the result is 5 (the length of
// "to a ") if `is_simple` is true, and 0 if it is false.
std::size_t leading_pieces_length(std::string_view text, bool is_simple) {
  std::size_t length = 0;
  while (length < text.size()) {
    const std::size_t end = std::min(text.find(' ', length), text.size() - 1) + 1;
    if (is_simple_ascii(text.substr(length, end - length)) != is_simple) {
      break;
    }
    length = end;
  }
  return length;
}

}  // namespace

std::string search_words(std::string_view text) {
  if (is_simple_ascii(text)) {
    return simple_ascii_words(text);
  }
  // The text can be split at spaces without changing the result. The loop therefore alternates between parts
  // that are simple ASCII and parts that are not. Only the latter go through the slow Unicode rules.
  std::string words;
  for (bool is_simple = true; !text.empty(); is_simple = !is_simple) {
    const std::string_view part = text.substr(0, leading_pieces_length(text, is_simple));
    if (const std::string more = is_simple ? simple_ascii_words(part) : unicode_words(part); !more.empty()) {
      end_word(words);
      words.append(more);
    }
    text.remove_prefix(part.size());
  }
  return words;
}

}  // namespace parley::chat
