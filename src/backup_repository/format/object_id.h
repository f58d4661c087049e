// The ids and names of a repository's data objects, which hold blobs, pieces of the state, and indexes.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace parley::backup_repository {

// An id is a keyed hash, which ObjectCodec computes from the object's contents. Ids are therefore evenly
// distributed.
struct ObjectId {
  std::array<std::uint8_t, 20> bytes{};
  auto operator<=>(const ObjectId&) const = default;

  // Returns the first four bytes as a number, which sorts like the id.
  [[nodiscard]] std::uint32_t sort_key() const;
};

// Returns "data/", the first two hex digits of the id, a slash, and the remaining digits.
[[nodiscard]] std::string object_name(const ObjectId& id);
[[nodiscard]] std::optional<ObjectId> parse_object_name(std::string_view name);

// IdRange is the set of ids that begin with certain hex digits. Some operations must keep a set of ids in
// memory. Such an operation processes one range at a time, so that its memory use does not grow with the
// repository.
class IdRange {
 public:
  IdRange() = default;  // All ids.

  [[nodiscard]] bool contains(const ObjectId& id) const { return overlaps(id.sort_key(), id.sort_key()); }
  // Returns true if the range has an id whose sort key lies between the two keys, inclusive.
  [[nodiscard]] bool overlaps(std::uint32_t first_key, std::uint32_t last_key) const;
  // Returns the text with which the names of the range's objects begin.
  [[nodiscard]] std::string name_prefix() const;
  [[nodiscard]] bool can_split() const { return digits_ < 8; }
  // Splits this range into the 16 ranges whose prefix has one more hex digit, and returns them in order.
  [[nodiscard]] std::vector<IdRange> split() const;

 private:
  IdRange(unsigned digits, std::uint64_t prefix) : digits_(digits), prefix_(prefix) {}

  unsigned digits_ = 0;
  std::uint64_t prefix_ = 0;
};

}  // namespace parley::backup_repository
