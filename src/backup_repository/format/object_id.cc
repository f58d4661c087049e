#include "backup_repository/format/object_id.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/hex.h"

namespace parley::backup_repository {
namespace {

constexpr std::string_view kDataFolder = "data/";

std::string name_from_digits(std::string digits) {
  if (digits.size() >= 2) {
    digits.insert(2, "/");
  }
  return std::string(kDataFolder) + digits;
}

}  // namespace

std::uint32_t ObjectId::sort_key() const {
  std::uint32_t key = 0;
  for (std::size_t i = 0; i < sizeof(key); ++i) {
    key = (key << 8U) | bytes[i];
  }
  return key;
}

std::string object_name(const ObjectId& id) {
  return name_from_digits(base::to_hex(std::string(id.bytes.begin(), id.bytes.end())));
}

std::optional<ObjectId> parse_object_name(std::string_view name) {
  std::string digits(name.substr(std::min(name.size(), kDataFolder.size())));
  std::erase(digits, '/');
  const auto bytes = base::from_hex(digits);
  ObjectId id;
  if (!bytes || bytes->size() != id.bytes.size()) {
    return std::nullopt;
  }
  std::ranges::copy(*bytes, id.bytes.begin());
  return object_name(id) == name ? std::optional(id) : std::nullopt;
}

bool IdRange::overlaps(std::uint32_t first_key, std::uint32_t last_key) const {
  const unsigned other_bits = 32 - (4 * digits_);
  return std::uint64_t{first_key} >> other_bits <= prefix_ &&
         prefix_ <= std::uint64_t{last_key} >> other_bits;
}

std::string IdRange::name_prefix() const {
  return name_from_digits(digits_ == 0 ? "" : fmt::format("{:0{}x}", prefix_, digits_));
}

std::vector<IdRange> IdRange::split() const {
  std::vector<IdRange> parts;
  for (unsigned digit = 0; digit < 16; ++digit) {
    parts.push_back({digits_ + 1, (prefix_ * 16) + digit});
  }
  return parts;
}

}  // namespace parley::backup_repository
