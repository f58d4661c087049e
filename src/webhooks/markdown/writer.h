// Builds a message in Parley's Markdown (docs/markdown.md) from spans, within a size limit. One thread at a
// time may use a writer.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/limits.h"
#include "webhooks/markdown/span.h"

namespace parley::webhooks {

// If a message exceeds the size limit, the writer cuts the message short and adds this notice as its last
// line.
inline constexpr std::string_view kCutNotice = "*(The rest was cut off, because the message is too long.)*";

struct Markdown {
  std::string text;     // Valid UTF-8. It is empty if nothing visible was written.
  bool is_cut = false;  // If true, `text` ends with kCutNotice.
};

// The markup that makes lines into a quote, a heading or a list item. `first` is written before the first
// line, and `others` before each later line.
struct LinePrefix {
  std::string first;
  std::string others;
};

// The methods accept any bytes as text. The writer removes the control characters below U+0020 other than
// line breaks and tabs, and replaces bytes that are not valid UTF-8 with visible escape sequences. It drops
// blank lines at both ends of the message.
class MarkdownWriter {
 public:
  // `max_bytes` must leave space for kCutNotice and the two line breaks before it.
  explicit MarkdownWriter(std::size_t max_bytes = base::kMaxBodyBytes);

  // Appends to the current line. A line break starts a new line, except in a link, where it becomes a space.
  void add(Span span);
  void add_literal(std::string_view text, Style style = {});
  void add_code_block(std::string_view code, std::string_view language = "");
  // Adds text that is already Markdown, as whole lines.
  void add_markdown(std::string_view markdown);
  // Adds a horizontal rule, if there is content both before and after it.
  void add_divider();

  // Ends the current line, unless it is empty.
  void end_line();
  // Leaves one blank line before the next content.
  void end_paragraph();
  // Ends the current line, and sets the prefix of the following lines.
  void set_prefix(LinePrefix prefix);
  // Sets a text, such as the color marker of a Slack attachment, that is written directly before the next
  // content. If no content follows, the text is not written.
  void set_lead(std::string_view text) { lead_ = text; }
  // Like set_lead(), but the text is written only between two pieces of content on the current line.
  void set_separator(std::string_view text) { separator_ = text; }

  // The number of visible spans and code blocks that have been added so far. A caller can compare the counts
  // before and after it adds a part of its input, to find out whether that part had any content.
  [[nodiscard]] std::size_t content_count() const { return content_count_; }
  // Whether the size limit was exceeded. The writer then ignores all further input.
  [[nodiscard]] bool is_full() const { return text_.size() > max_bytes_; }

  [[nodiscard]] Markdown finish() &&;

 private:
  // Shortens a line or a code block to at most `max_bytes`. Returns an empty string if that is impossible.
  using Shortener = std::function<std::string(std::size_t max_bytes)>;

  void add_within_line(Span span);
  void break_line();
  void write_lead_as_line();
  void write(std::string_view lines, const Shortener& shorten);

  std::size_t max_bytes_;
  std::string text_;
  // The text to return if the message turns out to be too long. It is saved just before `text_` becomes so
  // long that kCutNotice would no longer fit after it within `max_bytes_`.
  std::optional<std::string> text_if_cut_;
  std::vector<Span> line_;
  std::size_t line_bytes_ = 0;  // A lower bound for the rendered size of `line_`.
  bool is_line_visible_ = false;
  LinePrefix prefix_;
  std::string lead_;
  std::string separator_;
  std::size_t pending_blank_lines_ = 0;
  bool has_pending_divider_ = false;
  std::size_t content_count_ = 0;
};

}  // namespace parley::webhooks
