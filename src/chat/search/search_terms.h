// Defines which terms the search index stores for a text, and how a phrase of a query is found among them.
//
// To stay small, the index stores neither the text nor the positions of its words. It only records which
// messages have which terms. The terms of a text are its words, and a short hash of each pair of adjacent
// words. A message that has all terms of a phrase is a candidate. Hashes collide, so TextMatcher must check
// each candidate against the message's text.
//
// A change to the terms needs a new kIndexVersion in search_index.cc. Private to src/chat. Thread-safe.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "chat/search/search_query.h"

namespace parley::chat {

// Returns the terms of `words`, which must come from search_words(), separated by spaces.
[[nodiscard]] std::string index_terms(std::string_view words);

// A query for the candidates of a search. It consists of two FTS5 expressions, either of which may be empty.
// A candidate must match both.
struct FtsQuery {
  // Requires the terms that every text with `phrase` has.
  void add_phrase(const SearchQuery::Phrase& phrase);
  // Requires a match for `filter`, which is an FTS5 expression without prefixes.
  void add_filter(const std::string& filter);
  // Returns the conjunction of both expressions.
  [[nodiscard]] std::string expression() const;

  std::string fast_part;
  // The prefixes, for which FTS5 must first merge the lists of many words, and the short words of phrases,
  // whose lists are long. If `fast_part` alone has few matches, it is faster to leave the rest to
  // TextMatcher.
  std::string slow_part;
};

// Extends the FTS5 expression in `expression` with `operand`.
void append_operand(std::string& expression, std::string_view fts_operator, std::string_view operand);

// Decides whether a text contains all phrases of a query.
class TextMatcher {
 public:
  explicit TextMatcher(const std::vector<SearchQuery::Phrase>& phrases);

  // `words` must come from search_words().
  [[nodiscard]] bool matches(const std::string& words) const;

 private:
  // For each phrase, the strings of which the text must contain one. Spaces mark the ends of words.
  std::vector<std::vector<std::string>> alternatives_;
};

}  // namespace parley::chat
