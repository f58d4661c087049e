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
#include "chat/search/term_filter.h"

namespace parley::chat {

// Returns the terms to index for a text, separated by spaces. `words` must come from search_words().
[[nodiscard]] std::string index_terms(std::string_view words);

// The term for a pair of words is '_' followed by a decimal hash, such as "_417". The character ':' comes
// after '9', so the sorted range [kPairTermsBegin, kPairTermsEnd) contains all such terms and no others.
inline constexpr std::string_view kPairTermsBegin = "_0";
inline constexpr std::string_view kPairTermsEnd = "_:";

// An FTS5 query for the messages that may match a search. A message must match both `fast_part` and
// `slow_part`, which are FTS5 expressions. Either may be empty.
struct FtsQuery {
  // Narrows the query to the messages that may contain `phrase`. Such a message has the words of the phrase,
  // and the pair term for each two adjacent words.
  void add_phrase(const SearchQuery::Phrase& phrase);
  // Requires at least one of `terms`, which are words or tags. `terms` must not be empty.
  void require_any(const std::vector<std::string>& terms);
  // Returns `fast_part` and `slow_part`, joined with AND.
  [[nodiscard]] std::string expression() const;

  std::string fast_part;
  // The conditions that are slow in FTS5: prefixes and the short words of a phrase. A prefix matches many
  // words, and a short word occurs in many messages. If `fast_part` alone matches only a few messages, the
  // search skips `slow_part` and relies on TextMatcher to check the text of those messages.
  std::string slow_part;
  // A matching message has at least one term of each of these groups. The search skips a shard whose
  // TermFilter rules out all terms of a group. The groups hold the query's tags and complete words. They
  // leave out its prefixes and word-pair hashes, because a TermFilter does not hold those.
  std::vector<std::vector<TermHash>> required_terms;
};

// Decides whether a text contains all phrases of a query.
class TextMatcher {
 public:
  explicit TextMatcher(const std::vector<SearchQuery::Phrase>& phrases);

  // `words` must come from search_words().
  [[nodiscard]] bool matches(const std::string& words) const;

 private:
  // One list for each phrase, with the accepted forms of that phrase, such as " cat " and " cats ". A text
  // matches if it contains at least one form from every list.
  std::vector<std::vector<std::string>> alternatives_;
};

}  // namespace parley::chat
