#include "service/markdown/plain_text.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "base/text/ascii.h"
#include "base/text/link_syntax.h"
#include "base/text/utf8.h"
#include "service/markdown/chat_dialect.h"
#include "service/markdown/inline_markup.h"

namespace parley::service {
namespace {

// Only this many bytes at the start of a message are converted, which is more text than a push can hold. The
// limit also bounds the conversion time of a message with very many code fences.
constexpr std::size_t kMaxConvertedBytes = 4UL * 1024;
constexpr std::string_view kWordJoiner = "\xe2\x81\xa0";  // U+2060
constexpr std::string_view kLanguageCharacters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_+#.-";

bool is_space_or_control(char c) { return static_cast<unsigned char>(c) <= ' ' || c == '\x7f'; }

// Returns the first offset at or after `from` whose character is not in `characters`, or else text.size().
std::size_t skip_characters(std::string_view text, std::string_view characters, std::size_t from = 0) {
  return std::min(text.find_first_not_of(characters, from), text.size());
}

// The next four functions approximate the Unicode properties that web/src/ui/text/inline_rules.ts uses.
bool is_cjk_punctuation(char32_t c) { return (c >= 0x3001 && c <= 0x303f) || (c >= 0xff01 && c <= 0xff65); }

// Whether `c` is a letter of a script in which an emphasized word may have no spaces around it: Thai, Hangul,
// Hiragana, Katakana or Han.
bool is_unspaced_letter(char32_t c) {
  return (c >= 0xe00 && c <= 0xe7f) || (c >= 0x3040 && c <= 0x9fff) || (c >= 0xac00 && c <= 0xd7ff);
}

bool is_unspaced(char32_t c) { return is_unspaced_letter(c) || is_cjk_punctuation(c); }

// Whether `c` is a non-ASCII letter of a script that puts spaces between words, such as Latin or Cyrillic.
bool is_spaced_letter(char32_t c) {
  constexpr std::u32string_view kArabicAndIndicPunctuation = U"\u060c\u061b\u061f\u06d4\u0964\u0965";
  return c >= 0xc0 && c <= 0x1fff && !is_unspaced_letter(c) && !kArabicAndIndicPunctuation.contains(c);
}

// Returns the character that ends before `line[at]`, or a space at the start of the line.
char32_t code_point_before(std::string_view line, std::size_t at) {
  return at == 0 ? U' ' : base::code_point_at(line, base::prefix_of_whole_characters(line, at - 1).size());
}

// A run of equal emphasis markers, such as "**".
struct MarkerRun {
  char marker = '*';
  std::size_t start = 0;
  std::size_t end = 0;
  [[nodiscard]] std::size_t length() const { return end - start; }
};

// Whether `run` may open emphasis directly after a Chinese, Japanese, Korean or Thai character. In such text,
// underscores join the parts of a file's name, single asterisks around one character mean multiplication, and
// tildes at the end of a phrase soften its tone. Those three uses must not open emphasis.
bool may_open_in_unspaced_text(std::string_view line, const MarkerRun& run) {
  const std::size_t next = std::min(line.find(run.marker, run.end), line.size());
  if (run.marker == '*') {
    return run.length() > 1 || base::count_characters(line.substr(run.end, next - run.end)) > 1;
  }
  return run.marker == '~' && line.substr(next).starts_with("~~") &&
         is_unspaced(base::code_point_at(line, next + 2));
}

// Parley's emphasis must surround whole words, so "2*3*4", "*.o" and "snake_case" contain none. Languages
// that put no spaces around words are an exception.
bool may_open_emphasis(std::string_view line, const MarkerRun& run) {
  const std::string_view after = line.substr(run.end);
  const char before = run.start == 0 ? ' ' : line[run.start - 1];
  if (after.empty() || is_space_or_control(after.front()) || after.starts_with(kWordJoiner) ||
      (static_cast<unsigned char>(before) < 0x80 && !std::string_view(" \t([{\"'*_~").contains(before))) {
    return false;
  }
  constexpr std::u32string_view kOpeningBrackets = U"〈《「『【〔（［｛";
  const char32_t previous = code_point_before(line, run.start);
  if (is_spaced_letter(previous) || (is_unspaced(previous) && !kOpeningBrackets.contains(previous) &&
                                     !may_open_in_unspaced_text(line, run))) {
    return false;
  }
  if (run.marker == '_') {
    // Two underscores ("__init__"), or underscores around a single character ("_x_"), are taken as part of an
    // identifier, and open no emphasis.
    return run.length() == 1 && !after.substr(1).starts_with('_');
  }
  if (run.marker == '~') {
    return run.length() == 2;
  }
  return run.length() == 1 ? !std::string_view("./,)").contains(after.front()) : run.length() <= 3;
}

bool may_close_emphasis(std::string_view line, const MarkerRun& run) {
  const std::string_view after = line.substr(run.end);
  const char32_t next = base::code_point_at(line, run.end);
  if (run.marker == '_' && (is_spaced_letter(next) || is_unspaced_letter(next))) {
    return false;
  }
  return run.start > 0 && !is_space_or_control(line[run.start - 1]) && !after.starts_with(kWordJoiner) &&
         (after.empty() || !base::is_ascii_alphanumeric(after.front())) &&
         (run.marker == '*' || run.length() == (run.marker == '~' ? 2U : 1U));
}

// Matches the markers of `closer` with the newest opening markers in `open`. Hides both markers of each pair,
// and removes the opening one from `open`. One closing run can match several opening runs, as in "**bold
// *both***". Returns false if `closer` matches nothing.
bool close_emphasis(MarkerRun closer, std::vector<MarkerRun>& open, std::vector<ByteRole>& roles) {
  const std::size_t length = closer.length();
  while (closer.length() > 0 && !open.empty()) {
    roles[closer.start++] = ByteRole::hidden;
    roles[--open.back().end] = ByteRole::hidden;
    if (open.back().length() == 0) {
      open.pop_back();
    }
  }
  return closer.length() < length;
}

void hide_emphasis(std::string_view line, char marker, std::vector<ByteRole>& roles) {
  std::vector<MarkerRun> open;
  for (std::size_t at = line.find(marker); at != std::string_view::npos;) {
    const MarkerRun run{marker, at, skip_characters(line, std::string_view(&marker, 1), at)};
    if (roles[at] == ByteRole::prose || roles[at] == ByteRole::link_label) {
      const bool has_closed = may_close_emphasis(line, run) && close_emphasis(run, open, roles);
      if (!has_closed && may_open_emphasis(line, run)) {
        open.push_back(run);
      }
    }
    at = line.find(marker, run.end);
  }
}

// Removes the markers of a quote and of a heading. A single "#" stays, because it often begins a comment in a
// script. The markers of a list stay too, because they separate the items once the lines are joined.
std::string_view without_block_markers(std::string_view line) {
  while (line.starts_with("> ") || line == ">") {
    line.remove_prefix(std::min<std::size_t>(2, line.size()));
  }
  const std::size_t level = skip_characters(line, "#");
  return level >= 2 && line.substr(level).starts_with(' ') ? line.substr(level) : line;
}

void append_prose_line(std::string_view line, std::string& text) {
  line = without_block_markers(line);
  if (line.contains("---") && skip_characters(line, "-|: ") == line.size()) {
    return;  // A horizontal rule, or the second row of a table.
  }
  std::vector<ByteRole> roles = find_byte_roles(line);
  for (const char marker : {'*', '_', '~'}) {
    hide_emphasis(line, marker, roles);
  }
  for (std::size_t at = 0; at < line.size(); ++at) {
    if (roles[at] != ByteRole::hidden) {
      text += line[at];
    }
  }
}

// `block` is the text between two lines of prose. It can contain a line break, a code block with its fences,
// or both. Returns the code, if any.
std::string_view code_of_block(std::string_view block) {
  block.remove_prefix(skip_characters(block, "\r\n"));
  if (block.empty()) {
    return block;
  }
  const std::string_view fence = block.substr(0, 1);
  block.remove_prefix(skip_characters(block, fence));
  block = block.substr(0, block.find_last_not_of(fence) + 1);
  // A word directly after the opening fence names the language, as in "```python". This applies only if the
  // line ends after that word, and the closing fence is on a line of its own.
  const std::size_t after_word = skip_characters(block, kLanguageCharacters);
  const bool has_language =
      block.ends_with('\n') && after_word + 2 < block.size() && block.find_first_of("\r\n") == after_word;
  return has_language ? block.substr(after_word) : block;
}

// Removes the word joiners, and replaces each run of white space and control characters with one space.
std::string as_one_line(std::string_view text) {
  std::string line;
  while (!text.empty()) {
    if (text.starts_with(kWordJoiner)) {
      text.remove_prefix(kWordJoiner.size());
      continue;
    }
    if (!is_space_or_control(text.front())) {
      line += text.front();
    } else if (!line.empty() && !line.ends_with(' ')) {
      line += ' ';
    }
    text.remove_prefix(1);
  }
  if (line.ends_with(' ')) {
    line.pop_back();
  }
  return line;
}

}  // namespace

std::string plain_text(std::string_view body) {
  const std::string_view source = base::prefix_of_whole_characters(body, kMaxConvertedBytes);
  std::string text;
  std::size_t consumed = 0;
  for (const std::string_view line : lines_outside_code_blocks(source)) {
    const auto start = static_cast<std::size_t>(line.data() - source.data());
    text.append(" ").append(code_of_block(source.substr(consumed, start - consumed))).append(" ");
    // `source` may be only the beginning of the body. If it ends inside a code block, the block has no
    // closing fence, so lines_outside_code_blocks() returns its opening fence as an ordinary line. Remove the
    // backticks from that line.
    const bool is_cut_fence = source.size() < body.size() && line.starts_with("```");
    append_prose_line(is_cut_fence ? line.substr(skip_characters(line, "`")) : line, text);
    consumed = start + line.size();
  }
  text.append(" ").append(code_of_block(source.substr(consumed)));
  // A message that consists only of markup, such as "---", is returned as it was typed.
  return as_one_line(std::ranges::all_of(text, is_space_or_control) ? source : std::string_view(text));
}

}  // namespace parley::service
