#include "identity/cbor_map.h"

#include <cbor.h>

#include <algorithm>
#include <memory>
#include <set>
#include <span>
#include <utility>

#include "base/unsigned_bytes.h"
#include "tls/openssl.h"

namespace parley::identity {
namespace {

constexpr std::size_t kMaxCborItems = 256;

void declare_items(void* declared, std::size_t count) {
  *static_cast<std::size_t*>(declared) += std::min(count, kMaxCborItems);
}

// cbor_load() allocates as much memory as an array or a map declares, and recurses into nested items. Hostile
// input could thus exhaust the memory or the stack. So before cbor_load() runs, this function checks that the
// item at the start of `bytes`, with everything nested in it, has at most kMaxCborItems items. A tag or an
// item of indefinite length always fails the check. The function uses the streaming decoder, which neither
// allocates nor recurses.
bool is_within_cbor_limits(std::string_view bytes) {
  cbor_callbacks callbacks = cbor_empty_callbacks;
  callbacks.array_start = declare_items;
  callbacks.map_start = [](void* declared, std::size_t pairs) {
    declare_items(declared, 2 * std::min(pairs, kMaxCborItems));
  };
  callbacks.tag = [](void* declared, std::uint64_t) { declare_items(declared, kMaxCborItems); };
  for (auto* indefinite : {&callbacks.indef_array_start, &callbacks.indef_map_start, &callbacks.string_start,
                           &callbacks.byte_string_start, &callbacks.indef_break}) {
    *indefinite = [](void* declared) { declare_items(declared, kMaxCborItems); };
  }
  std::size_t declared = 1;
  for (std::size_t decoded = 0; decoded < declared; ++decoded) {
    const auto result = cbor_stream_decode(base::unsigned_bytes(bytes), bytes.size(), &callbacks, &declared);
    if (result.status != CBOR_DECODER_FINISHED || declared > kMaxCborItems) {
      return false;
    }
    bytes.remove_prefix(result.read);
  }
  return true;
}

std::optional<std::int64_t> integer_of(const cbor_item_t* item) {
  if (!cbor_is_int(item) || !std::in_range<std::int64_t>(cbor_get_int(item))) {
    return std::nullopt;
  }
  const auto argument = static_cast<std::int64_t>(cbor_get_int(item));
  return cbor_isa_negint(item) ? -1 - argument : argument;
}

std::optional<CborMap::Label> label_of(const cbor_item_t* item) {
  if (cbor_isa_string(item)) {
    return std::string(tls::view_of(cbor_string_handle(item), cbor_string_length(item)));
  }
  return integer_of(item);
}

}  // namespace

std::optional<std::int64_t> CborMap::integer(const Label& label) const {
  const auto found = integers.find(label);
  return found == integers.end() ? std::nullopt : std::optional(found->second);
}

std::string CborMap::bytes(const Label& label) const {
  const auto found = byte_strings.find(label);
  return found == byte_strings.end() ? std::string() : found->second;
}

std::optional<CborMap> read_cbor_map(std::string_view bytes) {
  if (!is_within_cbor_limits(bytes)) {
    return std::nullopt;
  }
  cbor_load_result loaded{};
  const tls::Owned<cbor_item_t, cbor_intermediate_decref> root(
      cbor_load(base::unsigned_bytes(bytes), bytes.size(), &loaded));
  if (!root || !cbor_isa_map(root.get())) {
    return std::nullopt;
  }
  CborMap map{.encoded_bytes = loaded.read};
  std::set<CborMap::Label> labels;
  for (const auto& [key, value] : std::span(cbor_map_handle(root.get()), cbor_map_size(root.get()))) {
    const auto label = label_of(key);
    if (!label || !labels.insert(*label).second) {
      return std::nullopt;
    }
    if (const auto integer = integer_of(value)) {
      map.integers.emplace(*label, *integer);
    } else if (cbor_isa_bytestring(value)) {
      map.byte_strings.emplace(*label,
                               tls::view_of(cbor_bytestring_handle(value), cbor_bytestring_length(value)));
    }
  }
  return map;
}

}  // namespace parley::identity
