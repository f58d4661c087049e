#include "chat/search/search_query.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>

#include "base/limits.h"
#include "base/text/quotation_marks.h"
#include "chat/model/account_names.h"
#include "chat/model/text_normalization.h"
#include "chat/search/search_words.h"

namespace parley::chat {
namespace {

// The shortest prefix that a search such as "pla*" accepts. A shorter prefix would match too many words.
// Also, pair_term() in search_terms.cc needs the first 3 bytes of a word.
constexpr std::size_t kMinPrefixBytes = 3;

// Returns the length in bytes of the quotation mark at the start of `text`, or 0 if there is none.
std::size_t quotation_mark_length(std::string_view text) {
  const auto* const mark = std::ranges::find_if(
      base::kQuotationMarks, [text](std::string_view each) { return text.starts_with(each); });
  return mark == base::kQuotationMarks.end() ? 0 : mark->size();
}

// Replaces the special whitespace of pasted text with spaces.
std::string normalize_spaces(std::string_view input) {
  std::string text(input);
  for (const std::string_view space : {"\t", "\r", "\n", "\u00a0", "\u3000"}) {
    for (std::size_t at = text.find(space); at != std::string::npos; at = text.find(space, at)) {
      text.replace(at, space.size(), " ");
    }
  }
  return text;
}

void skip_spaces(std::string_view& rest) {
  rest.remove_prefix(std::min(rest.size(), rest.find_first_not_of(' ')));
}

struct QueryTerm {
  std::string text;  // Without quotation marks.
  bool was_quoted = false;
};

// Removes the next term from `rest`. A term ends at the first unquoted space.
QueryTerm take_term(std::string_view& rest) {
  QueryTerm term;
  for (bool is_in_quotes = false; !rest.empty() && (is_in_quotes || rest.front() != ' ');) {
    const std::size_t mark_length = quotation_mark_length(rest);
    if (mark_length > 0) {
      is_in_quotes = !is_in_quotes;
      term.was_quoted = true;
    } else {
      term.text.push_back(rest.front());
    }
    rest.remove_prefix(std::max(mark_length, 1UZ));
  }
  skip_spaces(rest);
  return term;
}

// Removes the value of a filter such as `from:` from `rest`, and returns it. A value between two ASCII
// quotation marks is taken literally, except for the escapes \" and \\, so it can be any name. Every other
// value is parsed like a search term, by take_term().
std::string take_filter_value(std::string_view& rest) {
  skip_spaces(rest);  // Allows "from: ann".
  std::string value;
  for (std::size_t at = 1; rest.starts_with('"') && at < rest.size(); ++at) {
    const std::string_view ahead = rest.substr(at);
    if (ahead == "\"" || ahead.starts_with("\" ")) {
      rest.remove_prefix(at + 1);
      skip_spaces(rest);
      return value;
    }
    at += ahead.starts_with("\\\"") || ahead.starts_with("\\\\") ? 1 : 0;
    value.push_back(rest[at]);
  }
  return take_term(rest).text;
}

std::optional<std::chrono::sys_days> parse_day(std::string_view text) {
  std::array<unsigned, 3> parts{};
  for (unsigned& part : parts) {
    text = {std::from_chars(text.begin(), text.end(), part).ptr, text.end()};
    text.remove_prefix(text.starts_with('-') ? 1 : 0);
  }
  const std::chrono::year_month_day day{std::chrono::year(static_cast<int>(parts[0])),
                                        std::chrono::month(parts[1]), std::chrono::day(parts[2])};
  const bool is_valid =
      text.empty() && parts[0] >= 1970 && parts[0] <= 9999 && parts[1] <= 12 && parts[2] <= 31 && day.ok();
  return is_valid ? std::optional<std::chrono::sys_days>(day) : std::nullopt;
}

}  // namespace

std::string without_quotation_marks(std::string_view text) {
  std::string plain;
  while (!text.empty()) {
    const std::size_t mark_length = quotation_mark_length(text);
    plain.append(text.substr(0, mark_length == 0 ? 1 : 0));
    text.remove_prefix(std::max(mark_length, 1UZ));
  }
  return plain;
}

base::Error invalid_search(std::string message) {
  auto error = base::refused(base::Code::invalid_argument, "INVALID_QUERY", std::move(message));
  error.field = "query";
  return error;
}

base::Result<SearchQuery> parse_search(std::string_view input, std::int32_t utc_offset_minutes) {
  const auto line = check_line(input.size() <= 4 * base::kMaxLineChars ? normalize_spaces(input) : input,
                               "query", base::kMaxLineChars);
  if (!line) {
    return std::unexpected(line.error());
  }
  SearchQuery query;
  for (std::string_view rest = *line; !rest.empty();) {
    const std::string keyword = fold_name(rest.substr(0, rest.find(':') + 1));
    const bool is_day = keyword == "before:" || keyword == "after:";
    if (!is_day && keyword != "from:" && keyword != "in:") {
      const QueryTerm term = take_term(rest);
      if (std::string words = search_words(term.text); !words.empty()) {
        const bool is_long = words.size() - (words.rfind(' ') + 1) >= kMinPrefixBytes;
        query.phrases.push_back({std::move(words), is_long && term.text.ends_with('*'), term.was_quoted});
      }
      continue;
    }
    rest.remove_prefix(keyword.size());
    const std::string value = take_filter_value(rest);
    if (!is_day) {
      (keyword == "in:" ? query.in : query.from) = value;
    } else if (const auto day = parse_day(value)) {
      const bool is_after = keyword == "after:";
      const std::chrono::milliseconds at = day->time_since_epoch() + std::chrono::days(is_after ? 1 : 0) -
                                           std::chrono::minutes(utc_offset_minutes);
      (is_after ? query.since_unix_ms : query.before_unix_ms) = at.count();
    } else {
      return std::unexpected(invalid_search("\"" + value +
                                            "\" is not a valid date. Enter a day that exists, in the form " +
                                            keyword + "2026-12-24."));
    }
  }
  if (query == SearchQuery()) {
    return std::unexpected(invalid_search("Enter at least one word to search for."));
  }
  return query;
}

}  // namespace parley::chat
