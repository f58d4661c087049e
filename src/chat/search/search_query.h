// SearchQuery is the parsed form of the text that a user typed into a search box. See docs/rooms.md for the
// syntax.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace parley::chat {

struct SearchQuery {
  struct Phrase {
    std::string words;       // The output of search_words(), which contains no FTS5 operators.
    bool is_prefix = false;  // The last word also matches longer words, as in "plan*".
    // The phrase was in quotation marks, so a single word does not also match its plural and verb forms.
    bool is_exact = false;
    bool operator==(const Phrase&) const = default;
  };
  std::vector<Phrase> phrases;
  std::string from;  // The sender's account name or display name, or "me"; empty for any sender.
  std::string in;    // "#room" or "@name", where the sign is optional; empty for all conversations.
  std::optional<std::int64_t> before_unix_ms;
  std::optional<std::int64_t> since_unix_ms;
  bool operator==(const SearchQuery&) const = default;
};

// `utc_offset_minutes` is the user's time zone. It determines when a day begins, for the dates in the filters
// `before:` and `after:`.
[[nodiscard]] base::Result<SearchQuery> parse_search(std::string_view input, std::int32_t utc_offset_minutes);
// Returns `text` without the quotation marks that parse_search() recognizes.
[[nodiscard]] std::string without_quotation_marks(std::string_view text);
[[nodiscard]] base::Error invalid_search(std::string message);

}  // namespace parley::chat
