#include "service/markdown/chat_dialect.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/ascii_case.h"
#include "base/text/link_syntax.h"
#include "base/text/utf8.h"

namespace parley::service {
namespace {

constexpr std::size_t kShortestFence = 3;
constexpr std::size_t kLongestCodeSpanMarker = 8;
constexpr std::size_t kLongestFenceIndent = 16;
constexpr std::size_t kNotFound = std::string_view::npos;

// Whether a Latin or Cyrillic letter or a digit ends just before `line[at]`.
bool follows_word(std::string_view line, std::size_t at) {
  if (at == 0) {
    return false;
  }
  if (at == 1 || !base::is_continuation_byte(line[at - 1])) {
    return base::is_ascii_alphanumeric(line[at - 1]);
  }
  const char32_t letter = base::code_point_at(line, at - 2);
  return (letter >= 0xc0 && letter <= 0x24f) || (letter >= 0x400 && letter <= 0x4ff);
}

std::size_t marker_run_end(std::string_view text, std::size_t start) {
  return std::min(text.find_first_not_of(text[start], start), text.size());
}

// A run of backticks or tildes that may open or close a code block.
struct FenceRun {
  char marker = '`';
  std::size_t start = 0;
  std::size_t end = 0;
  std::size_t line_start = 0;
  bool starts_line = false;    // Only indentation, quote markers and a list marker precede the run.
  bool ends_line = false;      // Only spaces follow the run.
  bool has_only_info = false;  // At most one word, such as a language's name, follows the run.

  [[nodiscard]] std::size_t length() const { return end - start; }
  [[nodiscard]] std::size_t column() const { return start - line_start; }
};

bool is_container_prefix(std::string_view prefix) {
  if (prefix.size() > kLongestFenceIndent) {
    return false;
  }
  prefix.remove_prefix(std::min(prefix.find_first_not_of(" >"), prefix.size()));
  const std::size_t digits = std::min(prefix.find_first_not_of("0123456789"), prefix.size());
  const std::string_view marker = prefix.substr(digits);
  return digits == 0 ? marker.empty() || marker == "- " || marker == "* " : marker == ". " || marker == ") ";
}

FenceRun describe_fence_run(std::string_view body, std::size_t line_start, std::size_t start) {
  const std::size_t end = marker_run_end(body, start);
  const auto is_line_end = [body](std::size_t from) {
    const std::size_t next = body.find_first_not_of(" \t", from);
    return next == kNotFound || body[next] == '\n' || body[next] == '\r';
  };
  std::size_t info_end = std::min(body.find_first_not_of(' ', end), body.size());
  while (info_end < body.size() && (base::is_ascii_alphanumeric(body[info_end]) ||
                                    std::string_view("_+#.-").contains(body[info_end]))) {
    ++info_end;
  }
  return {.marker = body[start],
          .start = start,
          .end = end,
          .line_start = line_start,
          .starts_line = is_container_prefix(body.substr(line_start, start - line_start)),
          .ends_line = is_line_end(end),
          .has_only_info = is_line_end(info_end)};
}

std::vector<FenceRun> find_fence_runs(std::string_view body) {
  std::vector<FenceRun> runs;
  std::size_t line_start = 0;
  for (std::size_t at = 0; at < body.size();) {
    if (body[at] == '`' || body[at] == '~') {
      const std::size_t end = marker_run_end(body, at);
      if (body[at] == '`' ? end - at >= kShortestFence : end - at == kShortestFence) {
        runs.push_back(describe_fence_run(body, line_start, at));
      }
      at = end;
    } else {
      line_start = body[at] == '\n' || body[at] == '\r' ? at + 1 : line_start;
      ++at;
    }
  }
  return runs;
}

// Returns the index in `later` of the run that closes the code block which `opener` opens.
std::optional<std::size_t> find_closing_run(std::string_view body, const FenceRun& opener,
                                            std::span<const FenceRun> later) {
  const auto matches = [&opener](const FenceRun& run) {
    return run.marker == opener.marker && run.length() >= opener.length();
  };
  if (opener.starts_line && opener.has_only_info) {
    const auto closer = std::ranges::find_if(later, [&](const FenceRun& run) {
      return run.starts_line && run.ends_line && run.column() <= opener.column() && matches(run);
    });
    if (closer != later.end()) {
      return closer - later.begin();
    }
  }
  const bool is_mentioned_in_prose =
      !opener.starts_line && !opener.ends_line && body.substr(opener.end).starts_with(' ');
  if (opener.marker != '`' || is_mentioned_in_prose) {
    return std::nullopt;
  }
  const auto closer = std::ranges::find_if(later, matches);
  return closer == later.end() ? std::nullopt : std::optional<std::size_t>(closer - later.begin());
}

void append_lines(std::string_view text, std::vector<std::string_view>& lines) {
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
    lines.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
}

// Returns the end of the code span that the backticks at `line[start]` open. A backtick directly after a word
// does not open a code span, because some people type it as an apostrophe.
std::optional<std::size_t> find_code_span_end(std::string_view line, std::size_t start) {
  const std::size_t length = marker_run_end(line, start) - start;
  if (length > kLongestCodeSpanMarker || follows_word(line, start)) {
    return std::nullopt;
  }
  for (std::size_t at = line.find('`', start + length); at != kNotFound;) {
    const std::size_t end = marker_run_end(line, at);
    if (end - at == length) {
      return end;
    }
    at = line.find('`', end);
  }
  return std::nullopt;
}

}  // namespace

std::vector<std::string_view> lines_outside_code_blocks(std::string_view body) {
  const std::vector<FenceRun> runs = find_fence_runs(body);
  std::vector<std::string_view> lines;
  std::size_t consumed = 0;
  for (std::size_t index = 0; index < runs.size(); ++index) {
    const FenceRun& opener = runs[index];
    const auto offset = find_closing_run(body, opener, std::span(runs).subspan(index + 1));
    if (!offset) {
      continue;
    }
    index += *offset + 1;
    const FenceRun& closer = runs[index];
    const bool is_code_span =
        closer.line_start == opener.line_start && !(opener.starts_line && closer.ends_line);
    if (!is_code_span) {
      append_lines(body.substr(consumed, opener.start - consumed), lines);
      consumed = closer.end;
    }
  }
  append_lines(body.substr(consumed), lines);
  return lines;
}

std::string mask_literal_markup(std::string_view line) {
  constexpr char kPlain = '%';
  std::string masked(line);
  for (std::size_t at = 0; at < line.size();) {
    std::size_t next = at + 1;
    if (line[at] != '`') {
      const bool opens_other_destination = line[at] == '(' && at > 0 && line[at - 1] == ']' &&
                                           !base::starts_with_link_scheme(line.substr(next));
      if (opens_other_destination || std::string_view("\\<>!&*_").contains(line[at])) {
        masked[at] = kPlain;
      }
    } else if (const auto end = find_code_span_end(line, at)) {
      // Mask the content of the code span. Otherwise the parser could take a bracket, quotation mark or space
      // in the code for the end of a link that surrounds the code.
      const std::size_t marker = marker_run_end(line, at) - at;
      masked.replace(at + marker, *end - at - (2 * marker), *end - at - (2 * marker), kPlain);
      next = *end;
    } else {
      next = marker_run_end(line, at);
      masked.replace(at, next - at, next - at, kPlain);
    }
    at = next;
  }
  return masked;
}

std::size_t url_length_at(std::string_view line, std::size_t at) {
  const std::string_view rest = line.substr(at);
  if ((at > 0 && base::is_ascii_alphanumeric(line[at - 1])) ||
      !(base::starts_with_link_scheme(rest) || base::starts_with_ignoring_case(rest, "www."))) {
    return 0;
  }
  const bool is_destination = at >= 2 && base::starts_with_end_of_label(line.substr(at - 2));
  int open_parentheses = 0;
  std::size_t length = 0;
  for (; length < rest.size() && base::continues_url(rest, length); ++length) {
    if (base::starts_with_end_of_label(rest.substr(length))) {
      break;
    }
    open_parentheses += (rest[length] == '(' ? 1 : 0) - (rest[length] == ')' ? 1 : 0);
    if (is_destination && open_parentheses < 0) {
      break;
    }
  }
  return length;
}

bool is_accented_letter_at(std::string_view text, std::size_t at) {
  const char32_t letter = base::code_point_at(text, at);
  return (letter >= 0xc0 && letter <= 0x24f) || (letter >= 0x300 && letter <= 0x36f) ||
         (letter >= 0x1e00 && letter <= 0x1eff);
}

}  // namespace parley::service
