#include "webhooks/markdown/emphasis.h"

#include <utf8proc.h>

#include <algorithm>
#include <initializer_list>

#include "base/text/ascii.h"
#include "base/text/utf8.h"
#include "webhooks/markdown/characters.h"

namespace parley::webhooks {
namespace {

struct ByteRange {
  std::size_t start = 0;
  std::size_t end = 0;
};

utf8proc_int32_t code_point_or_space_at(const MarkedLine& line, std::size_t at) {
  utf8proc_int32_t code_point = ' ';
  if (at < line.text.size()) {
    utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(&line.text[at]),
                     static_cast<utf8proc_ssize_t>(line.text.size() - at), &code_point);
  }
  return code_point;
}

utf8proc_int32_t code_point_or_space_before(const MarkedLine& line, std::size_t at) {
  while (at > 0 && base::is_continuation_byte(line.text[at - 1])) {
    --at;
  }
  return at == 0 ? ' ' : code_point_or_space_at(line, at - 1);
}

bool has_category(utf8proc_int32_t code_point, std::initializer_list<utf8proc_category_t> categories) {
  return std::ranges::find(categories, utf8proc_category(code_point)) != categories.end();
}

bool is_unicode_space(utf8proc_int32_t code_point) {
  return code_point == '\t' ||
         has_category(code_point, {UTF8PROC_CATEGORY_ZS, UTF8PROC_CATEGORY_ZL, UTF8PROC_CATEGORY_ZP});
}

bool may_insert_at(const MarkedLine& line, std::size_t at) {
  return at == line.text.size() ||
         (!line.marks[at].is_attached && !base::is_continuation_byte(line.text[at]));
}

bool can_open_at(const MarkedLine& line, std::size_t at) {
  const auto previous = code_point_or_space_before(line, at);
  const bool follows_boundary = is_unicode_space(previous) || is_one_of(line.before(at), "([{\"'");
  const bool starts_code = line.at(at) == '`' && !line.marks[at].is_literal;
  const bool starts_word =
      base::is_ascii_alphanumeric(line.at(at)) || is_one_of(line.at(at), "\"'#@") || starts_code ||
      has_category(code_point_or_space_at(line, at),
                   {UTF8PROC_CATEGORY_LU, UTF8PROC_CATEGORY_LL, UTF8PROC_CATEGORY_LO, UTF8PROC_CATEGORY_ND,
                    UTF8PROC_CATEGORY_SC, UTF8PROC_CATEGORY_SO, UTF8PROC_CATEGORY_PS, UTF8PROC_CATEGORY_PI});
  return may_insert_at(line, at) && follows_boundary && starts_word;
}

bool can_close_at(const MarkedLine& line, std::size_t at) {
  const auto next = code_point_or_space_at(line, at);
  const bool is_cjk_punctuation = next == U'、' || next == U'。' || next == U'，' || next == U'：';
  const bool ends_sentence = is_one_of(line.at(at), ".,;:!?") &&
                             !base::is_ascii_alphanumeric(line.at(at + 1)) && line.at(at + 1) != '_';
  const bool ends_word = is_unicode_space(next) || is_one_of(line.at(at), ")]}\"'-") || ends_sentence;
  return may_insert_at(line, at) && (ends_word || is_cjk_punctuation) &&
         !is_unicode_space(code_point_or_space_before(line, at)) && !is_one_of(line.before(at), "/\\(*~");
}

// Returns the part of `run` that emphasis markers can surround, which may be empty. If a marker is not
// allowed at the start or the end of `run`, that boundary moves inwards to a space where a marker is
// allowed. The boundary must be at a space, because any other place might be inside a URL.
//
// `follows_marker` is true if a closing marker was written directly before `run`. An opening marker is then
// not allowed at the start of `run`.
ByteRange narrow_to_words(const MarkedLine& line, ByteRange run, bool follows_marker) {
  ByteRange words = run;
  const auto is_start = [&](std::size_t at) {
    return ((at == run.start && !follows_marker) || is_space(line.before(at))) && can_open_at(line, at);
  };
  while (words.start < words.end && !is_start(words.start)) {
    ++words.start;
  }
  const auto is_end = [&](std::size_t at) {
    return (at == run.end || is_space(line.at(at))) && can_close_at(line, at);
  };
  while (words.end > words.start && !is_end(words.end)) {
    --words.end;
  }
  return words;
}

void copy_bytes(const MarkedLine& from, ByteRange range, Style style, MarkedLine& to) {
  const std::size_t offset = to.marks.size();
  to.append(std::string_view(from.text).substr(range.start, range.end - range.start), {.style = style});
  for (std::size_t at = range.start; at < range.end; ++at) {
    to.marks[offset + at - range.start].is_literal = from.marks[at].is_literal;
  }
}

}  // namespace

MarkedLine add_emphasis_markers(const MarkedLine& line) {
  MarkedLine result;
  std::size_t copied = 0;
  for (ByteRange run; run.start < line.text.size(); run.start = run.end) {
    const Style style = line.marks[run.start].style;
    while (run.end < line.text.size() && line.marks[run.end].style == style) {
      ++run.end;
    }
    if (style == Style{}) {
      continue;
    }
    const ByteRange words = narrow_to_words(line, run, copied > 0 && copied == run.start);
    if (words.start == words.end) {
      continue;
    }
    const std::string asterisks((style.is_bold ? 2U : 0U) + (style.is_italic ? 1U : 0U), '*');
    const std::string tildes = style.is_struck ? "~~" : "";
    copy_bytes(line, {copied, words.start}, {}, result);
    result.append(asterisks + tildes, {});
    copy_bytes(line, words, style, result);
    result.append(tildes + asterisks, {});
    copied = words.end;
  }
  copy_bytes(line, {copied, line.text.size()}, {}, result);
  return result;
}

}  // namespace parley::webhooks
