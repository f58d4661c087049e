// SearchQuery: what somebody typed into a search box, taken apart. Owned by: nobody, a value. Any thread.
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
    std::string words;  // search_words(): nothing that FTS5 would obey
    bool is_beginning = false;
    bool operator==(const Phrase&) const = default;
  };
  std::vector<Phrase> phrases;
  std::string from;  // a name
  std::string in;    // "#room", "@name", or either without its sign
  std::optional<std::int64_t> before_unix_ms;
  std::optional<std::int64_t> since_unix_ms;
  bool operator==(const SearchQuery&) const = default;
};

// Days begin at the asker's midnight.
[[nodiscard]] base::Result<SearchQuery> parse_search(std::string_view typed, std::int32_t utc_offset_minutes);
[[nodiscard]] base::Error invalid_search(std::string why);

}  // namespace parley::chat
