#include "chat/model/access_types.h"

#include <sodium.h>

#include <span>

#include "base/little_endian.h"
#include "base/text/trim_and_split.h"
#include "chat/model/account_names.h"

namespace parley::chat {
namespace {

std::array<std::uint8_t, crypto_hash_sha256_BYTES> sha256(std::string_view text) {
  std::array<std::uint8_t, crypto_hash_sha256_BYTES> hash{};
  crypto_hash_sha256(hash.data(), reinterpret_cast<const unsigned char*>(text.data()), text.size());
  return hash;
}

std::string_view as_text(std::span<const std::uint8_t> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

}  // namespace

LinkHash hash_link_code(std::string_view code) { return {sha256(fold_name(base::trimmed(code)))}; }

SessionId session_id_of(const SessionHash& session) {
  return SessionId(base::read_le<std::uint64_t>(as_text(session.bytes), 0));
}

LoginNameKey login_name_key(std::string_view name) {
  return LoginNameKey(base::read_le<std::uint32_t>(as_text(sha256(name)), 0));
}

}  // namespace parley::chat
