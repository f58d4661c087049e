#include "webhooks/markdown/line.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/ascii.h"
#include "base/text/link_syntax.h"
#include "base/text/terminal_escaping.h"
#include "base/text/utf8.h"
#include "webhooks/markdown/characters.h"
#include "webhooks/markdown/emphasis.h"
#include "webhooks/markdown/escaping.h"
#include "webhooks/markdown/marked_line.h"

namespace parley::webhooks {
namespace {

// The longest label of a named link, in UTF-16 units. The web app accepts up to 200 units. The difference
// leaves space for the word joiners (U+2060) that escaping may insert into the label.
constexpr std::size_t kLongestLabelUnits = 150;
constexpr std::size_t kShortenedUrlChars = 60;

// Returns the number of UTF-16 units in the UTF-8 `text`. A character of four bytes takes two units.
std::size_t utf16_length(std::string_view text) {
  const auto starts_four_bytes = [](unsigned char byte) { return byte >= 0xF0U; };
  return base::count_characters(text) +
         static_cast<std::size_t>(std::ranges::count_if(text, starts_four_bytes));
}

void append_literal(MarkedLine& line, std::string_view text, Style style) {
  line.append(text, {.is_literal = true, .style = style});
}

// Appends markup that emphasis may surround but must not split.
void append_markup(MarkedLine& line, std::string_view markup, Style style) {
  line.append(markup.substr(0, 1), {.style = style});
  line.append(markup.substr(1), {.is_attached = true, .style = style});
}

void append_code(MarkedLine& line, const Span& span) {
  // A backtick directly after a digit or a Latin or Cyrillic letter does not start inline code, and one
  // directly after another backtick would merge with it. In these cases, insert an invisible word joiner
  // first. Only the previous byte is examined, so every non-ASCII character is treated as a letter.
  const char previous = line.before(line.text.size());
  if (base::is_ascii_alphanumeric(previous) || !is_ascii(previous) || previous == '`') {
    append_literal(line, kWordJoiner, {});
  }
  // Runs of backticks are split, so that they neither end the code nor count as the fence of a code block.
  std::string code;
  for (const char c : span.text) {
    code += c == '`' && code.ends_with('`') ? kWordJoiner : "";
    code += c;
  }
  const bool needs_padding = code.contains('`') || (code.starts_with(' ') && code.ends_with(' '));
  append_markup(line, needs_padding ? "`` " + code + " ``" : "`" + code + "`", span.style);
}

// Percent-encodes the bytes that would end a URL in Markdown.
std::string encode_destination(std::string_view url) {
  std::string encoded;
  for (const char c : url) {
    if (!is_ascii(c) || c <= ' ' || is_one_of(c, "\"()<>\\`|\x7f")) {
      encoded += fmt::format("%{:02X}", static_cast<unsigned char>(c));
    } else {
      encoded += c;
    }
  }
  return encoded;
}

// A label may contain brackets only in pairs, as in "[FIRING:2] DiskFull", and nested at most four deep.
// Otherwise all of its brackets are replaced by their full-width forms.
std::string with_safe_brackets(std::string_view label) {
  constexpr int kDeepestBrackets = 4;
  int depth = 0;
  bool are_paired = true;
  std::string replaced;
  for (const char& c : label) {
    depth += (c == '[' ? 1 : 0) - (c == ']' ? 1 : 0);
    are_paired = are_paired && depth >= 0 && depth <= kDeepestBrackets;
    replaced += c == '[' ? "［" : c == ']' ? "］" : std::string_view(&c, 1);
  }
  return are_paired && depth == 0 ? std::string(label) : replaced;
}

void append_named_link(MarkedLine& line, std::string_view label, const std::string& destination,
                       Style style) {
  append_markup(line, "[", style);
  line.append(with_safe_brackets(label), {.is_literal = true, .is_attached = true, .style = style});
  line.append("](" + destination + ")", {.is_attached = true, .style = style});
}

// Whether `url` is simple enough for the web app to detect all of it as a link when it stands between spaces.
// The host and port are not validated, so the web app may still reject the URL and show it as text.
bool is_detected_as_link(std::string_view url) {
  return base::starts_with_web_scheme(url) &&
         (base::is_ascii_alphanumeric(url.back()) || url.back() == '/') &&
         base::has_only_alphanumerics_and("._-:/?#&=%+~", url) && !url.contains("..");
}

void append_link(MarkedLine& line, const Span& span, bool is_before_space) {
  const bool has_label = !base::is_blank(span.text) && span.text != span.url;
  if (!base::starts_with_link_scheme(span.url)) {
    append_literal(line, has_label ? span.text + " (" + span.url + ")" : span.url, span.style);
    return;
  }
  const std::string destination = encode_destination(span.url);
  if (has_label && utf16_length(span.text) <= kLongestLabelUnits) {
    append_named_link(line, span.text, destination, span.style);
  } else if (has_label) {
    append_literal(line, span.text + " ", span.style);
    append_named_link(line, "link", destination, span.style);
  } else if (is_space(line.before(line.text.size())) && is_before_space && is_detected_as_link(span.url)) {
    append_markup(line, span.url, span.style);
  } else {
    const std::string start(base::utf8_prefix(span.url, kShortenedUrlChars));
    append_named_link(line, start == span.url ? start : start + "…", destination, span.style);
  }
}

// Appends the span as a mention, or as literal text if it contains characters that no account name has.
// `following` is the text after the mention. If that text could be read as part of the name, a word joiner is
// added to end the name.
void append_mention(MarkedLine& line, const Span& span, std::string_view following) {
  if (!std::ranges::all_of(span.text, base::is_account_name_character)) {
    append_literal(line, "@" + span.text, span.style);
    return;
  }
  if (!is_one_of(line.before(line.text.size()), " \t([")) {
    append_literal(line, " ", {});
  }
  const bool is_name_complete = following.empty() || is_one_of(following.front(), " \t,:;!?)]'") ||
                                following == "." || following.starts_with(". ");
  append_markup(line, fmt::format("@{}{}", span.text, is_name_complete ? "" : kWordJoiner), span.style);
}

// Whether a line that consists only of `span` needs neither emphasis markers nor escaping. Most lines are
// like that, and render_line() saves time by returning them as they are.
bool renders_unchanged(const Span& span) {
  return span.kind == SpanKind::markdown ||
         (span.kind == SpanKind::literal && span.style == Style{} && !may_need_escaping(span.text));
}

}  // namespace

std::string render_line(std::span<const Span> spans) {
  if (spans.size() == 1 && renders_unchanged(spans.front())) {
    return spans.front().text;
  }
  MarkedLine line;
  for (std::size_t index = 0; index < spans.size(); ++index) {
    const Span& span = spans[index];
    std::string_view following;
    if (index + 1 < spans.size()) {
      // If the next span is not literal text, its first character is not known until it is rendered. Use "["
      // as a stand-in, which is neither a space nor a character that ends a name. The current span then takes
      // the cautious form: a URL becomes a named link, and a mention ends with a word joiner.
      following = spans[index + 1].kind == SpanKind::literal ? std::string_view(spans[index + 1].text) : "[";
    }
    switch (span.kind) {
      case SpanKind::literal:
        append_literal(line, span.text, span.style);
        break;
      case SpanKind::code:
        base::is_blank(span.text) ? append_literal(line, span.text, span.style) : append_code(line, span);
        break;
      case SpanKind::link:
        append_link(line, span, following.empty() || is_space(following.front()));
        break;
      case SpanKind::mention:
        append_mention(line, span, following);
        break;
      case SpanKind::markdown:
        line.append(span.text, {});
        break;
    }
  }
  return escape_literals(add_emphasis_markers(line));
}

}  // namespace parley::webhooks
