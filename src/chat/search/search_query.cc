#include "chat/search/search_query.h"

#include <array>
#include <charconv>
#include <chrono>

#include "base/limits.h"
#include "chat/model/account_names.h"
#include "chat/model/text_normalization.h"
#include "chat/search/search_words.h"

namespace parley::chat {
namespace {

constexpr std::size_t kMinPrefixBytes = 3;  // A shorter prefix would match too many words.

// Replaces typographic quotes, which phones insert, and the special whitespace of pasted text with their
// ASCII equivalents.
std::string normalize_quotes_and_spaces(std::string_view input) {
  std::string text(input);
  const auto replace = [&text](std::initializer_list<std::string_view> characters, const char* replacement) {
    for (const std::string_view character : characters) {
      for (std::size_t at = text.find(character); at != std::string::npos; at = text.find(character, at)) {
        text.replace(at, character.size(), replacement);
      }
    }
  };
  replace({"“", "”", "„", "«", "»"}, "\"");
  replace({"\t", "\r", "\n", "\u00a0", "\u3000"}, " ");
  return text;
}

// Removes the next term from `rest` and returns it without quotes. A term ends at the first unquoted space.
std::string take_term(std::string_view& rest) {
  std::string term;
  for (bool is_quoted = false; !rest.empty() && (is_quoted || rest.front() != ' '); rest.remove_prefix(1)) {
    if (rest.front() == '"') {
      is_quoted = !is_quoted;
    } else {
      term.push_back(rest.front());
    }
  }
  rest.remove_prefix(std::min(rest.size(), rest.find_first_not_of(' ')));
  return term;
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

base::Error invalid_search(std::string message) {
  auto error = base::refused(base::Code::invalid_argument, "INVALID_QUERY", std::move(message));
  error.field = "query";
  return error;
}

base::Result<SearchQuery> parse_search(std::string_view input, std::int32_t utc_offset_minutes) {
  const auto line =
      check_line(input.size() <= 4 * base::kMaxLineChars ? normalize_quotes_and_spaces(input) : input,
                 "query", base::kMaxLineChars);
  if (!line) {
    return std::unexpected(line.error());
  }
  SearchQuery query;
  for (std::string_view rest = *line; !rest.empty();) {
    const std::string keyword = fold_name(rest.substr(0, rest.find(':') + 1));
    std::string term = take_term(rest);
    const bool is_day = keyword == "before:" || keyword == "after:";
    if (!is_day && keyword != "from:" && keyword != "in:") {
      if (std::string words = search_words(term); !words.empty()) {
        const bool is_long = words.size() - (words.rfind(' ') + 1) >= kMinPrefixBytes;
        query.phrases.push_back({std::move(words), is_long && term.ends_with('*')});
      }
      continue;
    }
    term =
        term.size() == keyword.size() ? take_term(rest) : term.substr(keyword.size());  // Allows "from: ann".
    if (!is_day) {
      (keyword == "in:" ? query.in : query.from) = term;
    } else if (const auto day = parse_day(term)) {
      const bool is_after = keyword == "after:";
      const std::chrono::milliseconds at = day->time_since_epoch() + std::chrono::days(is_after ? 1 : 0) -
                                           std::chrono::minutes(utc_offset_minutes);
      (is_after ? query.since_unix_ms : query.before_unix_ms) = at.count();
    } else {
      return std::unexpected(invalid_search("Write the date in the form " + keyword + "2026-12-24."));
    }
  }
  if (query == SearchQuery()) {
    return std::unexpected(invalid_search("Enter at least one word to search for."));
  }
  return query;
}

}  // namespace parley::chat
