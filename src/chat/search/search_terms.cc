#include "chat/search/search_terms.h"

#include <algorithm>
#include <cstdint>
#include <ranges>
#include <set>

#include "base/crc32c.h"
#include "chat/search/word_forms.h"

namespace parley::chat {
namespace {

// A word of at most this many bytes, such as "the" or "会", is *short*.
//
// The constant has a second use. When pair_term() hashes two adjacent words, it takes only this many bytes
// from the second word. A search may give only a prefix of the second word, and that prefix must yield the
// same hash as the whole word. The constant must therefore not exceed kMinPrefixBytes in search_query.cc.
constexpr std::size_t kShortWordBytes = 3;
// The number of possible hash values for two adjacent words. The index stores these hashes to find phrases
// (see pair_term()). The number is low in order to keep the index small. For each value, FTS5 stores only the
// gaps between the ids of the messages that have the value. The more messages share a value, the smaller
// those gaps are. About 3% of all 200-byte messages (one in 30) have any given hash value, so a gap usually
// fits in one byte.
constexpr std::uint32_t kPairHashes = 1'024;
// The number of hash values if both words are short, as in "of the". Such words occur in many messages, so a
// search relies on the pair's hash to narrow the candidates, and that hash must collide less often.
constexpr std::uint32_t kShortPairHashes = 16'384;
// A text of 16 KiB has so many word pairs that it would contain nearly all kPairHashes values, and so match
// the pair hashes of almost any phrase. A text of more than kMaxShortTextWords words therefore uses a
// separate, larger range of hash values.
constexpr std::size_t kMaxShortTextWords = 128;
constexpr std::uint32_t kLongTextPairHashes = 32'768;

enum class TextLength : std::uint8_t { short_text, long_text };

std::vector<std::string_view> split_words(std::string_view words) {
  std::vector<std::string_view> result;
  for (const auto word : std::views::split(words, ' ')) {
    if (!word.empty()) {
      result.emplace_back(word.begin(), word.end());
    }
  }
  return result;
}

// Returns the *pair term* of two adjacent words: '_' and their hash, such as "_417". No word contains '_', so
// a pair term never equals a word. Only the start of the second word is hashed, so that a search can compute
// the term from a prefix of that word.
std::string pair_term(std::string_view first, std::string_view second, TextLength length) {
  const std::uint32_t hash = base::crc32c(second.substr(0, kShortWordBytes), base::crc32c(first));
  if (length == TextLength::long_text) {
    return '_' + std::to_string(kPairHashes + kShortPairHashes + hash % kLongTextPairHashes);
  }
  const bool is_short = first.size() <= kShortWordBytes && second.size() <= kShortWordBytes;
  return '_' + std::to_string(is_short ? kPairHashes + hash % kShortPairHashes : hash % kPairHashes);
}

// Returns the FTS5 expression that matches the term for two adjacent words in a text of any length.
std::string pair_expression(std::string_view first, std::string_view second) {
  return pair_term(first, second, TextLength::short_text) + " OR " +
         pair_term(first, second, TextLength::long_text);
}

std::string fts_string(std::string_view word) { return '"' + std::string(word) + '"'; }

// Appends `operand` to `expression`. Unless `expression` is empty, puts `fts_operator` (AND or OR) between
// them.
void append_operand(std::string& expression, std::string_view fts_operator, std::string_view operand) {
  if (!expression.empty()) {
    expression.append(" ").append(fts_operator).append(" ");
  }
  expression.append(operand);
}

// Whether `phrase` is a single word whose plural and verb forms, if it has any, should match too.
bool has_other_forms(const SearchQuery::Phrase& phrase) {
  return !phrase.is_prefix && !phrase.is_exact && !phrase.words.contains(' ');
}

}  // namespace

std::string index_terms(std::string_view words) {
  std::string terms(words);
  const auto split = split_words(words);
  const auto length = split.size() > kMaxShortTextWords ? TextLength::long_text : TextLength::short_text;
  for (std::size_t at = 1; at < split.size(); ++at) {
    terms.append(" ").append(pair_term(split[at - 1], split[at], length));
  }
  return terms;
}

void FtsQuery::add_phrase(const SearchQuery::Phrase& phrase) {
  if (has_other_forms(phrase)) {
    const std::set<std::string> forms = word_forms(phrase.words);
    require_any(std::vector<std::string>(forms.begin(), forms.end()));
    return;
  }
  const auto words = split_words(phrase.words);
  for (std::size_t at = 0; at < words.size(); ++at) {
    std::string pair = at == 0 ? "" : pair_expression(words[at - 1], words[at]);
    if (phrase.is_prefix && at + 1 == words.size()) {
      append_operand(slow_part, "AND", fts_string(words[at]) + '*');
      if (at > 0) {
        // A search for "in the*" must match both "in the" and "in theory". Their pair terms differ, because
        // pair_term() uses a separate range of hash values if both words have at most 3 bytes. So also accept
        // the term for a longer second word. To compute that term, append 'x' to the prefix. Any longer word
        // gives the same term, because only the first 3 bytes of the second word are hashed, and a prefix
        // always has at least 3 bytes.
        append_operand(pair, "OR",
                       pair_term(words[at - 1], std::string(words[at]) + 'x', TextLength::short_text));
      }
    } else if (words.size() > 1 && words[at].size() <= kShortWordBytes) {
      append_operand(slow_part, "AND", fts_string(words[at]));
      required_terms.push_back({hash_term(words[at])});
    } else {
      require_any({std::string(words[at])});
    }
    if (!pair.empty()) {
      append_operand(fast_part, "AND", '(' + pair + ')');
    }
  }
}

void FtsQuery::require_any(const std::vector<std::string>& terms) {
  std::string alternatives;
  std::vector<TermHash>& hashes = required_terms.emplace_back();
  for (const std::string& term : terms) {
    append_operand(alternatives, "OR", fts_string(term));
    hashes.push_back(hash_term(term));
  }
  append_operand(fast_part, "AND", '(' + alternatives + ')');
}

std::string FtsQuery::expression() const {
  return fast_part + (fast_part.empty() || slow_part.empty() ? "" : " AND ") + slow_part;
}

TextMatcher::TextMatcher(const std::vector<SearchQuery::Phrase>& phrases) {
  for (const SearchQuery::Phrase& phrase : phrases) {
    std::vector<std::string>& alternatives = alternatives_.emplace_back();
    for (const std::string& form :
         has_other_forms(phrase) ? word_forms(phrase.words) : std::set<std::string>{phrase.words}) {
      alternatives.push_back(' ' + form + (phrase.is_prefix ? "" : " "));
    }
  }
}

bool TextMatcher::matches(const std::string& words) const {
  const std::string text = ' ' + words + ' ';
  return std::ranges::all_of(alternatives_, [&text](const std::vector<std::string>& alternatives) {
    return std::ranges::any_of(alternatives,
                               [&text](const std::string& part) { return text.contains(part); });
  });
}

}  // namespace parley::chat
