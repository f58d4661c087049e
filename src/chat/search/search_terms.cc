#include "chat/search/search_terms.h"

#include <algorithm>
#include <cstdint>
#include <ranges>
#include <set>

#include "base/crc32c.h"
#include "chat/search/word_forms.h"

namespace parley::chat {
namespace {

// Examples of short words are "the" and "会". parse_search() accepts no prefix that is shorter than this.
constexpr std::size_t kShortWordBytes = 3;
// The number of different hashes of pairs. With few hashes, the messages that share a hash are close
// together, so FTS5 needs only one byte for the distance between their ids. With 1,024 hashes, about 3% of
// all 200-byte messages have a given hash.
constexpr std::uint32_t kPairHashes = 1'024;
// Short words are so common that they exclude few candidates, so their pairs need more selective hashes.
constexpr std::uint32_t kShortPairHashes = 16'384;
// A text of 16 KiB would have nearly all of the kPairHashes, and so be a candidate for every phrase of its
// words. Texts with more than kMaxShortTextWords therefore use a separate, larger set of hashes.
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

// Returns the term for two adjacent words, such as "_417". No word contains '_'. The hash covers only the
// start of the second word, so that the term is also known for a phrase that ends in a prefix.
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

// Whether `phrase` is a single word that also matches its plural and verb forms.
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
    std::string forms;
    for (const std::string& form : word_forms(phrase.words)) {
      append_operand(forms, "OR", fts_string(form));
    }
    add_filter(forms);
    return;
  }
  const auto words = split_words(phrase.words);
  for (std::size_t at = 0; at < words.size(); ++at) {
    std::string pair = at == 0 ? "" : pair_expression(words[at - 1], words[at]);
    if (phrase.is_prefix && at + 1 == words.size()) {
      append_operand(slow_part, "AND", fts_string(words[at]) + '*');
      if (at > 0) {
        // The prefix may be a short word, while the longer words that start with it are not. All those words
        // form the same pair term, so any letter can stand for their endings.
        append_operand(pair, "OR",
                       pair_term(words[at - 1], std::string(words[at]) + 'x', TextLength::short_text));
      }
    } else if (words.size() > 1 && words[at].size() <= kShortWordBytes) {
      append_operand(slow_part, "AND", fts_string(words[at]));
    } else {
      add_filter(fts_string(words[at]));
    }
    if (!pair.empty()) {
      add_filter(pair);
    }
  }
}

void FtsQuery::add_filter(const std::string& filter) { append_operand(fast_part, "AND", '(' + filter + ')'); }

std::string FtsQuery::expression() const {
  return fast_part + (fast_part.empty() || slow_part.empty() ? "" : " AND ") + slow_part;
}

void append_operand(std::string& expression, std::string_view fts_operator, std::string_view operand) {
  if (!expression.empty()) {
    expression.append(" ").append(fts_operator).append(" ");
  }
  expression.append(operand);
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
