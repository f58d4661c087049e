#include "chat/search/term_filter.h"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <climits>
#include <cstddef>

namespace parley::chat {
namespace {

// A filter's size is this many bits times the number of its terms. More bits would take more memory. Fewer
// bits would cause more false positives, each of which costs an FTS5 query. At this size, a search for a word
// with six plural and verb forms (see word_forms()) needlessly queries about one shard in 140.
constexpr std::size_t kBitsPerTerm = 14;
// The number of bits that each term sets. kBitsPerTerm * ln 2 gives the fewest false positives.
constexpr std::uint32_t kProbes = 10;

struct BitPosition {
  std::size_t byte = 0;
  unsigned char mask = 0;
};

// Returns the position of one of a term's bits in a filter of `size` bytes. All positions derive from the two
// halves of one hash (double hashing). The resulting 32-bit `value` is scaled to the filter's number of bits
// by multiplying by that number and dividing by 2^32.
BitPosition bit_position(TermHash term, std::uint32_t probe, std::size_t size) {
  const std::uint64_t hash = std::to_underlying(term);
  const auto value = static_cast<std::uint32_t>(hash + probe * (hash >> 32U));
  const std::uint64_t bit = (std::uint64_t{value} * size * CHAR_BIT) >> 32U;
  return {.byte = bit / CHAR_BIT, .mask = static_cast<unsigned char>(1U << (bit % CHAR_BIT))};
}

}  // namespace

// SipHash gives the same result in every process and on every machine, which stored filters need. The key
// does not have to be secret, because a collision costs only a needless query.
TermHash hash_term(std::string_view term) {
  constexpr std::array<unsigned char, crypto_shorthash_siphash24_KEYBYTES> kKey{};
  std::array<unsigned char, crypto_shorthash_siphash24_BYTES> digest{};
  crypto_shorthash_siphash24(digest.data(), reinterpret_cast<const unsigned char*>(term.data()), term.size(),
                             kKey.data());
  std::uint64_t hash = 0;
  for (const unsigned char byte : digest) {
    hash = (hash << 8U) | byte;
  }
  return TermHash{hash};
}

TermFilter::TermFilter(std::span<const TermHash> terms)
    : bytes_(terms.size() * kBitsPerTerm / CHAR_BIT + 1, '\0') {
  for (const TermHash term : terms) {
    for (std::uint32_t probe = 0; probe < kProbes; ++probe) {
      const auto [byte, mask] = bit_position(term, probe, bytes_.size());
      bytes_[byte] = static_cast<char>(static_cast<unsigned char>(bytes_[byte]) | mask);
    }
  }
}

bool TermFilter::may_contain_any(std::span<const TermHash> terms) const {
  // Only a damaged index has a filter without bytes. Such a filter rules out nothing.
  return bytes_.empty() || std::ranges::any_of(terms, [this](TermHash term) { return may_contain(term); });
}

bool TermFilter::may_contain(TermHash term) const {
  for (std::uint32_t probe = 0; probe < kProbes; ++probe) {
    const auto [byte, mask] = bit_position(term, probe, bytes_.size());
    if ((static_cast<unsigned char>(bytes_[byte]) & mask) == 0) {
      return false;
    }
  }
  return true;
}

}  // namespace parley::chat
