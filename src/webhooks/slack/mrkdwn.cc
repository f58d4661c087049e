#include "webhooks/slack/mrkdwn.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/text/ascii.h"
#include "base/text/link_syntax.h"
#include "base/text/normalize_text.h"
#include "base/text/terminal_escaping.h"
#include "base/text/utf8.h"
#include "webhooks/markdown/characters.h"

namespace parley::webhooks {
namespace {

constexpr std::size_t kAbsent = std::string_view::npos;
constexpr std::string_view kSlackFence = "```";
constexpr std::string_view kEmphasisMarkers = "*_~";

// The kind of Slack markup that begins at a given byte of a line, or `none` for plain text.
enum class Syntax : std::uint8_t { none, emphasis_marker, double_asterisk, code, reference, name };

// Returns the length of the "<…>" at the start of `text`, or 0. Callers try this function at each "<" in a
// text. The search stops at the next "<", so those calls never search the same byte twice.
std::size_t bracketed_length(std::string_view text) {
  const std::size_t end = text.find_first_of("<>\n", 1);
  return end != kAbsent && text[end] == '>' && !is_space(text[1]) ? end + 1 : 0;
}

// Returns the length of the "`…`" at the start of `text`, or 0.
std::size_t code_length(std::string_view text) {
  const std::size_t end = text.find('`', 1);
  return end != kAbsent && end > 1 ? end + 1 : 0;
}

// Returns the length of the "@name" at the start of `text`, without any punctuation after the name, or 0.
std::size_t name_length(std::string_view text) {
  auto length = static_cast<std::size_t>(
      std::find_if_not(text.begin() + 1, text.end(), base::is_account_name_character) - text.begin());
  while (length > 0 && !base::is_ascii_alphanumeric(text[length - 1])) {
    --length;
  }
  return length;
}

// Slack puts angle brackets around URLs even inside code. Returns the code as its author typed it.
std::string decode_code(std::string_view code) {
  std::string unwrapped;
  while (!code.empty()) {
    const bool is_link =
        code.starts_with('<') && (base::starts_with_link_scheme(code.substr(1)) || code.starts_with("<tel:"));
    const std::size_t length = is_link ? bracketed_length(code) : 0;
    if (length == 0) {
      unwrapped += code.front();
    } else {
      const std::string_view content = code.substr(1, length - 2);
      unwrapped += content.contains('|') ? content.substr(content.find('|') + 1) : content;
    }
    code.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return decode_entities(unwrapped);
}

// Whether `at` is past the end of the line, or is a byte of a space or a punctuation character. Outside
// ASCII, this accepts Unicode's General Punctuation, CJK punctuation, the no-break space, symbols and emoji.
bool is_word_boundary(std::string_view line, std::size_t at) {
  if (at >= line.size()) {
    return true;
  }
  while (at > 0 && base::is_continuation_byte(line[at])) {
    --at;
  }
  const std::string_view rest = line.substr(at);
  static constexpr auto kStarts = std::to_array<std::string_view>(
      {"\u00a0", "«", "»", "，", "：", "\ufe0f", "\xe2", "\xe3\x80", "\xf0\x9f"});
  return is_ascii(rest.front()) ? !base::is_ascii_alphanumeric(rest.front())
                                : std::ranges::any_of(kStarts, [rest](std::string_view start) {
                                    return rest.starts_with(start);
                                  });
}

// Finds where Slack markup begins in one line. An opening emphasis marker counts as markup only if a matching
// closing marker follows.
class LineScanner {
 public:
  LineScanner(std::string_view line, const MrkdwnOptions& options)
      : line_(line), options_(options), syntax_(line.size(), Syntax::none) {}

  std::vector<Syntax> scan() && {
    // Most lines have none of the characters with which markup can begin.
    if (std::ranges::none_of(std::string_view("<@`*_~"), [this](char c) { return line_.contains(c); })) {
      return std::move(syntax_);
    }
    for (std::size_t at = 0; at < line_.size();) {
      is_in_url_ = is_in_url_ ? !is_space(line_[at]) : base::starts_with_web_scheme(line_.substr(at));
      at += std::max<std::size_t>(scan_at(at), 1);
    }
    return std::move(syntax_);
  }

 private:
  // Records the markup that begins at `at`, if any. Returns the number of bytes that the scan can skip from
  // there, or 0 for a byte of plain text.
  std::size_t scan_at(std::size_t at) {
    const std::string_view rest = line_.substr(at);
    const auto record = [&](Syntax syntax, std::size_t length) {
      syntax_[at] = length > 0 ? syntax : Syntax::none;
      return length;
    };
    if (rest.front() == '<') {
      return record(Syntax::reference, bracketed_length(rest));
    }
    if (rest.front() == '@' && options_.links_names && starts_word(at)) {
      return record(Syntax::name, name_length(rest));
    }
    if (rest.front() == '`' && options_.has_formatting) {
      return record(Syntax::code, code_length(rest));
    }
    if (!is_one_of(rest.front(), kEmphasisMarkers) || !options_.has_formatting) {
      return 0;
    }
    // A repeated marker, as in __init__, means nothing in mrkdwn. But Grafana and programs written for
    // Mattermost send **this** for bold, so "**" is accepted as a marker. "**/" stays literal text, because
    // it begins a file pattern.
    const std::size_t run = std::min(rest.find_first_not_of(rest.front()), rest.size());
    if (run == 1) {
      scan_marker(at, run, Syntax::emphasis_marker, openers_.at(kEmphasisMarkers.find(rest.front())));
    } else if (run == 2 && rest.front() == '*' && !rest.starts_with("**/")) {
      scan_marker(at, run, Syntax::double_asterisk, double_asterisk_opener_);
    }
    return run;
  }

  // Handles the emphasis marker, such as "*", at index `at`. `opener` is the index of the last opening marker
  // of the same kind that has not been closed yet, or kAbsent.
  // - If there is an `opener` and this marker ends a word, this marker closes the emphasis. Both markers are
  //   recorded as markup, and `opener` becomes kAbsent.
  // - Otherwise, if this marker starts a word, it becomes the new `opener`.
  void scan_marker(std::size_t at, std::size_t length, Syntax syntax, std::size_t& opener) {
    const std::size_t end = at + length;
    if (opener != kAbsent && !is_space(line_[at - 1]) && is_word_boundary(line_, end)) {
      syntax_[std::exchange(opener, kAbsent)] = syntax;
      syntax_[at] = syntax;
    } else if (starts_word(at) && end < line_.size() && !is_space(line_[end])) {
      opener = at;
    }
  }

  // Whether a word starts at `at`, so that emphasis or a mention could begin there. No word starts inside a
  // URL or after a slash or backslash, so that a file pattern with several asterisks stays as it was typed.
  [[nodiscard]] bool starts_word(std::size_t at) const {
    return !is_in_url_ && (at == 0 || (is_word_boundary(line_, at - 1) && !is_one_of(line_[at - 1], "/\\")));
  }

  std::string_view line_;
  const MrkdwnOptions& options_;
  std::vector<Syntax> syntax_;
  std::array<std::size_t, 3> openers_ = {kAbsent, kAbsent, kAbsent};  // In the order of kEmphasisMarkers.
  std::size_t double_asterisk_opener_ = kAbsent;
  bool is_in_url_ = false;
};

// Removes `count` quote markers from the start of `line` and returns true, if the line has that many. A
// marker is "&gt;", as Slack's format specifies, or a plain ">", because not all senders escape it.
bool take_quote_markers(std::string_view& line, int count) {
  std::string_view rest = line;
  for (; count > 0; --count) {
    if (!rest.starts_with('>') && !rest.starts_with("&gt;")) {
      return false;
    }
    rest.remove_prefix(rest.starts_with('>') ? 1 : 4);
  }
  line = rest.substr(rest.starts_with(' ') ? 1 : 0);
  return true;
}

class MrkdwnConverter {
 public:
  MrkdwnConverter(MarkdownWriter& writer, const IdResolver& resolver, const MrkdwnOptions& options)
      : writer_(writer), resolver_(resolver), options_(options) {}

  void write_text(std::string_view text) {
    while (options_.has_formatting && !writer_.is_full()) {
      const std::size_t opener = text.find(kSlackFence);
      const std::size_t start = opener == kAbsent ? kAbsent : opener + kSlackFence.size();
      const std::size_t closer = start == kAbsent ? kAbsent : text.find(kSlackFence, start + 1);
      if (closer == kAbsent) {
        break;
      }
      write_lines(text.substr(0, opener));
      writer_.add_code_block(decode_code(text.substr(start, closer - start)));
      text.remove_prefix(std::min(text.find_first_not_of(' ', closer + kSlackFence.size()), text.size()));
      text.remove_prefix(text.starts_with('\n') ? 1 : 0);
    }
    write_lines(text);
    set_quoted(false);
  }

 private:
  void write_lines(std::string_view text) {
    while (!text.empty() && !writer_.is_full()) {
      std::string_view line = text.substr(0, text.find('\n'));
      text.remove_prefix(line.size());
      if (options_.has_formatting) {
        is_rest_quoted_ = is_rest_quoted_ || take_quote_markers(line, 3);
        set_quoted(is_rest_quoted_ || take_quote_markers(line, 1));
      }
      write_line(line);
      if (!text.empty()) {
        writer_.add_literal("\n");
        text.remove_prefix(1);
      }
    }
  }

  void set_quoted(bool is_quoted) {
    if (std::exchange(is_quoted_, is_quoted) != is_quoted) {
      writer_.set_prefix(is_quoted ? LinePrefix{"> ", "> "} : LinePrefix{});
    }
  }

  void write_line(std::string_view line) {
    const std::vector<Syntax> syntax = LineScanner(line, options_).scan();
    for (std::size_t at = 0; at < line.size() && !writer_.is_full();) {
      std::size_t end = at;
      while (end < line.size() && syntax[end] == Syntax::none) {
        ++end;
      }
      add({.text = decode_text(line.substr(at, end - at))});
      at = end < line.size() ? end + write_syntax(syntax[end], line.substr(end)) : end;
    }
  }

  // Converts the syntax at the start of `rest`, and returns its length.
  std::size_t write_syntax(Syntax syntax, std::string_view rest) {
    if (syntax == Syntax::code) {
      const std::size_t length = code_length(rest);
      add({.kind = SpanKind::code, .text = decode_code(rest.substr(1, length - 2))});
      return length;
    }
    if (syntax == Syntax::reference) {
      const std::size_t length = bracketed_length(rest);
      add(parse_reference(rest.substr(1, length - 2), resolver_)
              .value_or(Span{.text = decode_entities(rest.substr(0, length))}));
      return length;
    }
    if (syntax == Syntax::name) {
      const std::string_view name = rest.substr(1, name_length(rest) - 1);
      add(broadcast_reference(name).value_or(Span{.kind = SpanKind::mention, .text = std::string(name)}));
      return name.size() + 1;
    }
    if (syntax == Syntax::double_asterisk) {
      is_between_double_asterisks_ = !is_between_double_asterisks_;
      return 2;
    }
    bool& is_on = rest.front() == '*'   ? style_.is_bold
                  : rest.front() == '_' ? style_.is_italic
                                        : style_.is_struck;
    is_on = !is_on;
    return 1;
  }

  void add(Span span) {
    span.style = {.is_bold = style_.is_bold || is_between_double_asterisks_ || options_.style.is_bold,
                  .is_italic = style_.is_italic || options_.style.is_italic,
                  .is_struck = style_.is_struck || options_.style.is_struck};
    writer_.add(std::move(span));
  }

  MarkdownWriter& writer_;
  const IdResolver& resolver_;
  const MrkdwnOptions& options_;
  Style style_;
  bool is_between_double_asterisks_ = false;
  bool is_quoted_ = false;
  bool is_rest_quoted_ = false;  // ">>>" quotes everything that follows it.
};

}  // namespace

void write_mrkdwn(MarkdownWriter& writer, std::string_view text, const IdResolver& resolver,
                  const MrkdwnOptions& options) {
  MrkdwnConverter(writer, resolver, options)
      .write_text(base::normalize_text(base::escape_invalid_utf8(text)));
}

Markdown convert_mrkdwn(std::string_view text, const IdResolver& resolver, const MrkdwnOptions& options,
                        std::size_t max_bytes) {
  MarkdownWriter writer(max_bytes);
  write_mrkdwn(writer, text, resolver, options);
  return std::move(writer).finish();
}

}  // namespace parley::webhooks
