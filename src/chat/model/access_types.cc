#include "chat/model/access_types.h"

#include <sodium.h>

#include "base/little_endian.h"
#include "base/text/trim_and_split.h"
#include "chat/model/account_names.h"
#include "chat/sqlite/sqlite.h"

namespace parley::chat {
namespace {

std::array<std::uint8_t, crypto_hash_sha256_BYTES> sha256(std::string_view text) {
  std::array<std::uint8_t, crypto_hash_sha256_BYTES> hash{};
  crypto_hash_sha256(hash.data(), reinterpret_cast<const unsigned char*>(text.data()), text.size());
  return hash;
}

}  // namespace

LinkHash hash_of_code(std::string_view code) { return {sha256(fold_name(base::trimmed(code)))}; }

SessionId id_of(const SessionHash& session) {
  return SessionId(base::read_le<std::uint64_t>(blob_of(session.bytes).bytes, 0));
}

NameKey key_of_name(std::string_view name) {
  return NameKey(base::read_le<std::uint32_t>(blob_of(sha256(name)).bytes, 0));
}

}  // namespace parley::chat
