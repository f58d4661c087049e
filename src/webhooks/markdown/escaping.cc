#include "webhooks/markdown/escaping.h"

#include <algorithm>

#include "base/text/ascii.h"
#include "base/text/link_syntax.h"
#include "webhooks/markdown/characters.h"

namespace parley::webhooks {
namespace {

// Whether the line could be a quote, a heading, a list item, a horizontal rule or the second row of a table.
bool looks_like_block(std::string_view line) {
  const std::size_t start = line.find_first_not_of(" \t");
  if (start == std::string_view::npos) {
    return false;
  }
  const auto at = [line](std::size_t index) { return index < line.size() ? line[index] : ' '; };
  const char first = line[start];
  const std::size_t after_digits = std::min(line.find_first_not_of("0123456789", start), line.size());
  return first == '>' || (first == '#' && is_space(at(line.find_first_not_of('#', start)))) ||
         (is_one_of(first, "-*") && is_space(at(start + 1))) ||
         (after_digits > start && is_one_of(at(after_digits), ".)") && is_space(at(after_digits + 1))) ||
         line.find_first_not_of("-*_|: \t") == std::string_view::npos;
}

bool has_escapable_character(std::string_view line) {
  return std::ranges::any_of(std::string_view("`]@\\~*_"), [line](char c) { return line.contains(c); });
}

class LiteralEscaper {
 public:
  explicit LiteralEscaper(const MarkedLine& line)
      : line_(line),
        text_(line.text),
        last_asterisk_(text_.rfind('*')),
        last_underscore_(text_.rfind('_')),
        has_several_backticks_(text_.find('`') != text_.rfind('`')) {}

  [[nodiscard]] std::string escape() const {
    const bool starts_unwanted_block =
        looks_like_block(text_) && line_.marks[text_.find_first_not_of(" \t")].is_literal;
    std::string escaped(starts_unwanted_block ? kWordJoiner : "");
    if (!has_escapable_character(text_)) {
      escaped += text_;
      return escaped;
    }
    bool is_in_url = false;
    for (std::size_t at = 0; at < text_.size(); ++at) {
      const bool is_literal = line_.marks[at].is_literal;
      is_in_url = is_literal && (is_in_url ? continues_url(at) : starts_url(at));
      if (is_literal && text_[at] == '`' && could_delimit_code(at)) {
        escaped += kBacktickSubstitute;
        continue;
      }
      escaped += text_[at];
      const bool could_end_label = base::starts_with_end_of_label(text_.substr(at));
      if (is_literal && (could_end_label || (!is_in_url && could_start_markup(at)))) {
        escaped += kWordJoiner;
      }
    }
    return escaped;
  }

 private:
  // Whether a URL starts at `at`. An "@" in a URL is not escaped, because the node skips URLs when it looks
  // for mentions. This function must therefore accept only text that the node also takes for a URL. Otherwise
  // an unescaped "@" in that text could become a mention.
  [[nodiscard]] bool starts_url(std::size_t at) const {
    return is_one_of(line_.before(at), " \t([<\"'*~") && base::starts_with_web_scheme(text_.substr(at));
  }

  // Whether the URL includes `text_[at]`. "**" ends the URL, because the web app starts bold text there.
  [[nodiscard]] bool continues_url(std::size_t at) const {
    return base::continues_url(text_, at) && !text_.substr(at).starts_with("**");
  }

  // Whether the backtick at `at` could start or end inline code. A single backtick after a letter or digit
  // starts no code, because Parley's Markdown treats it as an apostrophe.
  [[nodiscard]] bool could_delimit_code(std::size_t at) const {
    return has_several_backticks_ &&
           (!base::is_ascii_alphanumeric(line_.before(at)) || line_.at(at + 1) == '`');
  }

  [[nodiscard]] bool could_start_markup(std::size_t at) const {
    const char previous = line_.before(at);
    const char next = line_.at(at + 1);
    switch (text_[at]) {
      case '@':
        return base::is_account_name_character(next) && !base::is_ascii_alphanumeric(previous) &&
               previous != '/';
      case '\\':
        return is_one_of(next, "*_") && (is_space(previous) || !is_ascii(previous));
      case '~':
        return next == '~';
      case '*':
        // Of several asterisks in a row, only the last can be escaped. An asterisk is escaped in two cases:
        // if it is within emphasized text, where it could close the emphasis too early, or if it could open
        // emphasis.
        return next != '*' && (line_.marks[at].style != Style{} || could_open_with_asterisks(at));
      case '_':
        return at < last_underscore_ && previous != '_' && next != '_' && !is_space(next) &&
               follows_boundary(at);
      default:
        return false;
    }
  }

  // Whether the run of asterisks that ends at `at` could start emphasis.
  [[nodiscard]] bool could_open_with_asterisks(std::size_t at) const {
    const char next = line_.at(at + 1);
    if (at == last_asterisk_ || is_space(next)) {
      return false;
    }
    return line_.before(at) == '*' || !is_ascii(next) || (follows_boundary(at) && !is_one_of(next, "./,)"));
  }

  // Whether the text before `at` allows emphasis to start there. A preceding slash allows this only in a list
  // of mentions, such as "@ann/*@bob*".
  [[nodiscard]] bool follows_boundary(std::size_t at) const {
    constexpr std::size_t kLongestMention = 34;
    const char previous = line_.before(at);
    const std::size_t reach = std::min(at, kLongestMention);
    return !is_ascii(previous) || is_one_of(previous, " \t([{\"'*_~") ||
           (previous == '/' && text_.substr(at - reach, reach).contains('@'));
  }

  const MarkedLine& line_;
  std::string_view text_;
  std::size_t last_asterisk_;
  std::size_t last_underscore_;
  bool has_several_backticks_;
};

}  // namespace

bool may_need_escaping(std::string_view line) {
  return has_escapable_character(line) || looks_like_block(line);
}

std::string escape_literals(const MarkedLine& line) { return LiteralEscaper(line).escape(); }

}  // namespace parley::webhooks
