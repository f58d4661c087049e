// TermFilter is a Bloom filter of the words and tags in one shard of the search index. A search uses it to
// skip the shards that cannot have a match. The filter never misses a term that it was built from. For other
// terms, its false positive rate is about one in 800. The filter takes 14 bits for each term.
//
// Filters are stored in the index file, so a change to the hash or to the layout of the bits needs a new
// kIndexVersion in search_index.cc. Private to src/chat. Thread-safe.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace parley::chat {

// The hash of a term. A search computes it once, and tests it against the filters of all shards.
enum class TermHash : std::uint64_t {};

[[nodiscard]] TermHash hash_term(std::string_view term);

class TermFilter {
 public:
  explicit TermFilter(std::span<const TermHash> terms);
  // Restores a filter from the result of bytes().
  explicit TermFilter(std::string bytes) : bytes_(std::move(bytes)) {}

  // If the result is false, the filter certainly contains none of `terms`. A result of true can be wrong.
  [[nodiscard]] bool may_contain_any(std::span<const TermHash> terms) const;
  [[nodiscard]] std::string_view bytes() const { return bytes_; }

 private:
  [[nodiscard]] bool may_contain(TermHash term) const;

  std::string bytes_;
};

}  // namespace parley::chat
