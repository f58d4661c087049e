// Helpers for the chat's own little-endian encodings, which are used in columns of the state, page tokens and
// request digests. Private to chat.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/little_endian.h"

namespace parley::chat {

// Appends the number of ids (32 bits), followed by each id (64 bits).
template <class Id>
void append_ids(std::string& out, const std::vector<Id>& ids) {
  base::append_le(out, static_cast<std::uint32_t>(ids.size()));
  for (const Id id : ids) {
    base::append_le(out, id.value());
  }
}

template <class Id>
[[nodiscard]] std::string encode_ids(const std::vector<Id>& ids) {
  std::string out;
  append_ids(out, ids);
  return out;
}

// Reads consecutive fields from a byte string. Once a read runs past the end, that read and all later reads
// return zero or empty values, and failed() returns true.
class ByteReader {
 public:
  explicit ByteReader(std::string_view bytes) : rest_(bytes) {}

  template <std::unsigned_integral T>
  T take() {
    const std::string_view raw = take_bytes(sizeof(T));
    return raw.empty() ? T{} : base::read_le<T>(raw, 0);
  }
  // Reads a list that append_ids() wrote.
  template <class Id>
  std::vector<Id> take_ids() {
    std::vector<Id> ids;
    for (auto remaining = take<std::uint32_t>(); remaining > 0 && !failed_; --remaining) {
      ids.emplace_back(take<std::uint64_t>());
    }
    return ids;
  }
  std::string_view take_bytes(std::size_t size_bytes) {
    if (rest_.size() < size_bytes) {
      failed_ = true;
      rest_ = {};
      return {};
    }
    const std::string_view taken = rest_.substr(0, size_bytes);
    rest_.remove_prefix(size_bytes);
    return taken;
  }
  [[nodiscard]] std::string_view rest() const { return rest_; }
  [[nodiscard]] bool failed() const { return failed_; }

 private:
  std::string_view rest_;
  bool failed_ = false;
};

// Reverses encode_ids(). Empty input is an empty list.
template <class Id>
[[nodiscard]] std::vector<Id> decode_ids(std::string_view bytes) {
  return ByteReader(bytes).take_ids<Id>();
}

}  // namespace parley::chat
