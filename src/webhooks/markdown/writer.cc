#include "webhooks/markdown/writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "base/ensure.h"
#include "base/text/ascii.h"
#include "base/text/normalize_text.h"
#include "base/text/terminal_escaping.h"
#include "base/text/trim_and_split.h"
#include "base/text/utf8.h"
#include "webhooks/markdown/characters.h"
#include "webhooks/markdown/line.h"

namespace parley::webhooks {
namespace {

constexpr std::string_view kNoticeSeparator = "\n\n";
constexpr std::size_t kNoticeBytes = kNoticeSeparator.size() + kCutNotice.size();
// Overlong text is cut at the end of a line or word, if such an end lies within this many bytes before the
// size limit.
constexpr std::size_t kBoundarySearchBytes = 500;
constexpr std::string_view kShortestFence = "```";

std::string clean_text(std::string_view bytes) {
  std::string text = base::is_utf8(bytes) ? base::normalize_text(bytes)
                                          : base::normalize_text(base::escape_invalid_utf8(bytes));
  std::erase_if(text, [](char c) { return is_ascii(c) && c < ' ' && c != '\n' && c != '\t'; });
  return text;
}

// Returns at most `max_bytes` of `text`. The cut is at the end of a line, or else of a word, within
// kBoundarySearchBytes of the limit. If there is neither, the cut follows the last whole character that fits.
std::string_view cut_at_boundary(std::string_view text, std::size_t max_bytes) {
  if (text.size() <= max_bytes) {
    return text;
  }
  for (const char boundary : {'\n', ' '}) {
    const std::size_t end = text.rfind(boundary, max_bytes);
    if (end != std::string_view::npos && max_bytes - end <= kBoundarySearchBytes) {
      return text.substr(0, end);
    }
  }
  return base::prefix_of_whole_characters(text, max_bytes);
}

std::size_t least_rendered_bytes(const Span& span) { return std::max(span.text.size(), span.url.size()); }

// Returns the beginning of `spans`, with at most `max_bytes` of text. The first span that does not fit is cut
// short. If that span is a link or a mention, it is dropped instead, because cutting it would change its
// target.
std::vector<Span> first_spans(std::span<const Span> spans, std::size_t max_bytes) {
  std::vector<Span> kept;
  for (const Span& span : spans) {
    if (least_rendered_bytes(span) > max_bytes) {
      if (span.kind != SpanKind::link && span.kind != SpanKind::mention) {
        kept.push_back({.kind = span.kind,
                        .text = std::string(cut_at_boundary(span.text, max_bytes)),
                        .style = span.style});
      }
      break;
    }
    max_bytes -= least_rendered_bytes(span);
    kept.push_back(span);
  }
  return kept;
}

// Renders the beginning of `spans` as a line of at most `max_bytes`. Returns an empty string if no such line
// fits. The size of the markup is known only after rendering, so this function tries again with less text
// until the line fits. Each attempt has a tenth less text than the previous one, which keeps the total time
// linear.
std::string shortened_line(const std::string& prefix, std::span<const Span> spans, std::size_t max_bytes) {
  for (std::size_t text_bytes = max_bytes; text_bytes > 0; text_bytes = text_bytes * 9 / 10) {
    if (std::string line = prefix + render_line(first_spans(spans, text_bytes)); line.size() <= max_bytes) {
      return line;
    }
  }
  return "";
}

std::string fence_for(std::string_view code) {
  std::size_t fence_size = kShortestFence.size();
  std::size_t run = 0;
  for (const char c : code) {
    run = c == '`' ? run + 1 : 0;
    fence_size = std::max(fence_size, run + 1);
  }
  std::string fence(fence_size, '`');
  return fence;
}

// Removes the first line from `text` and returns it.
std::string_view take_first_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return line;
}

// Removes the lines up to and including the closing `fence` from `text`, and returns those before the fence.
std::string_view take_fenced_code(std::string_view& text, std::string_view fence) {
  const std::string_view all = text;
  while (!text.empty()) {
    const std::size_t code_bytes = all.size() - text.size();
    const std::string_view line = base::trimmed(take_first_line(text));
    if (line.starts_with(fence) && line.find_first_not_of('`') == std::string_view::npos) {
      return all.substr(0, code_bytes);
    }
  }
  return all;
}

}  // namespace

MarkdownWriter::MarkdownWriter(std::size_t max_bytes) : max_bytes_(max_bytes) {
  base::ensure(max_bytes >= kNoticeBytes, "the size limit leaves space for the notice");
}

void MarkdownWriter::add(Span span) {
  if (is_full()) {
    return;
  }
  span.text = clean_text(span.text);
  if (span.kind == SpanKind::link) {
    std::ranges::replace(span.text, '\n', ' ');
    span.url = clean_text(base::trimmed(span.url));
    std::erase(span.url, '\n');
    span.kind = span.url.empty() ? SpanKind::literal : SpanKind::link;
    add_within_line(std::move(span));
    return;
  }
  for (std::string_view rest = span.text; !rest.empty() && !is_full();) {
    const bool has_break = rest.contains('\n');
    add_within_line({.kind = span.kind, .text = std::string(take_first_line(rest)), .style = span.style});
    if (has_break) {
      break_line();
    }
  }
}

void MarkdownWriter::add_literal(std::string_view text, Style style) {
  add({.text = std::string(text), .style = style});
}

void MarkdownWriter::add_within_line(Span span) {
  if (least_rendered_bytes(span) == 0) {
    return;
  }
  if (!base::is_blank(span.text) || !base::is_blank(span.url)) {
    if (std::string before = (is_line_visible_ ? separator_ : "") + lead_; !before.empty()) {
      line_.push_back({.text = std::move(before)});
    }
    separator_.clear();
    lead_.clear();
    is_line_visible_ = true;
    ++content_count_;
  }
  line_bytes_ += least_rendered_bytes(span);
  line_.push_back(std::move(span));
  if (line_bytes_ > max_bytes_) {
    end_line();  // The line cannot fit, so there is no point in collecting more of it.
  }
}

void MarkdownWriter::add_code_block(std::string_view code, std::string_view language) {
  const std::string cleaned = is_full() ? "" : clean_text(code);
  if (base::is_blank(cleaned)) {
    return;
  }
  write_lead_as_line();
  ++content_count_;
  std::string_view lines = cleaned;
  lines.remove_prefix(lines.starts_with('\n') ? 1 : 0);
  lines.remove_suffix(lines.ends_with('\n') ? 1 : 0);
  const bool is_language_valid = base::has_only_alphanumerics_and("._-+#", language);
  const auto fenced = [&, fence = fence_for(lines)](std::string_view content) {
    return fmt::format("{0}{1}\n{2}\n{0}", fence, is_language_valid ? language : "", content);
  };
  write(fenced(lines), [&](std::size_t max_bytes) {
    const std::size_t markup_bytes = fenced("").size();
    return max_bytes > markup_bytes ? fenced(cut_at_boundary(lines, max_bytes - markup_bytes)) : "";
  });
}

// A line that consists of three or more backticks and an optional language name opens a code block. Such a
// block is written with add_code_block(), which always adds a closing fence. The block is therefore closed
// even if the message is truncated or the input has no closing fence.
void MarkdownWriter::add_markdown(std::string_view markdown) {
  const std::string cleaned = is_full() ? "" : clean_text(markdown);
  if (base::is_blank(cleaned)) {
    return;
  }
  write_lead_as_line();
  for (std::string_view rest = cleaned; !rest.empty() && !is_full();) {
    const std::string_view line = take_first_line(rest);
    const std::string_view fence = line.substr(0, line.find_first_not_of('`'));
    const std::string_view language = base::trimmed(line.substr(fence.size()));
    if (fence.size() >= kShortestFence.size() && language.find_first_of("` ") == std::string_view::npos) {
      add_code_block(take_fenced_code(rest, fence), language);
    } else {
      add_within_line({.kind = SpanKind::markdown, .text = std::string(line)});
      break_line();
    }
  }
}

void MarkdownWriter::add_divider() {
  end_line();
  has_pending_divider_ = true;
}

void MarkdownWriter::end_line() {
  if (is_line_visible_) {
    const std::string prefix = std::exchange(prefix_.first, prefix_.others);
    std::string line = prefix + render_line(line_);
    if (prefix.starts_with('#') && base::trimmed(line).ends_with('#')) {
      // The web app does not show a line as a heading if the line ends with "#", so append an invisible
      // character.
      line += kWordJoiner;
    }
    write(line, [&](std::size_t max_bytes) { return shortened_line(prefix, line_, max_bytes); });
  }
  line_.clear();
  separator_.clear();
  line_bytes_ = 0;
  is_line_visible_ = false;
}

void MarkdownWriter::break_line() {
  pending_blank_lines_ += is_line_visible_ ? 0U : 1U;
  end_line();
}

void MarkdownWriter::end_paragraph() {
  end_line();
  pending_blank_lines_ = 1;
}

void MarkdownWriter::set_prefix(LinePrefix prefix) {
  end_line();
  prefix_ = std::move(prefix);
}

void MarkdownWriter::write_lead_as_line() {
  end_line();
  add_literal(base::trimmed(std::exchange(lead_, "")));
  end_line();
}

void MarkdownWriter::write(std::string_view lines, const Shortener& shorten) {
  std::string separator = has_pending_divider_ ? "\n\n---\n\n" : std::string(pending_blank_lines_ + 1, '\n');
  has_pending_divider_ = false;
  pending_blank_lines_ = 0;
  if (is_full()) {
    return;
  }
  if (text_.empty()) {
    separator.clear();
  }
  const std::size_t used_bytes = text_.size() + separator.size();
  const std::size_t max_bytes_if_cut = max_bytes_ - kNoticeBytes;
  if (!text_if_cut_ && used_bytes + lines.size() > max_bytes_if_cut) {
    const std::size_t free_bytes = max_bytes_if_cut - std::min(used_bytes, max_bytes_if_cut);
    const std::string start = free_bytes > kBoundarySearchBytes || text_.empty() ? shorten(free_bytes) : "";
    text_if_cut_ = start.empty() ? text_ : text_ + separator + start;
  }
  text_ += separator;
  text_ += lines;
}

Markdown MarkdownWriter::finish() && {
  end_line();
  if (!is_full()) {
    return {.text = std::move(text_)};
  }
  return {
      .text = fmt::format("{}{}{}", *text_if_cut_, text_if_cut_->empty() ? "" : kNoticeSeparator, kCutNotice),
      .is_cut = true};
}

}  // namespace parley::webhooks
