// Reads a map from untrusted CBOR (RFC 8949) with libcbor. Private to this layer, and thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

namespace parley::identity {

struct CborMap {
  using Label = std::variant<std::int64_t, std::string>;

  // Only the values that are integers or byte strings are kept. Parley's passkey checks need no other types.
  std::map<Label, std::int64_t> integers;
  std::map<Label, std::string> byte_strings;
  std::size_t encoded_bytes = 0;

  [[nodiscard]] std::optional<std::int64_t> integer(const Label& label) const;
  [[nodiscard]] std::string bytes(const Label& label) const;  // Empty if there is no such byte string.
};

// Reads the map at the start of `bytes`. Rejects tags, indefinite lengths and repeated labels, which
// authenticators must not send. Also rejects a map with more than 256 items in total, counting the items
// inside nested arrays and maps.
[[nodiscard]] std::optional<CborMap> read_cbor_map(std::string_view bytes);

}  // namespace parley::identity
