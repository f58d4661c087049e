#include "chat/query/page_token.h"

#include <sodium.h>

#include "base/base64.h"
#include "base/ensure.h"
#include "base/little_endian.h"

namespace parley::chat {
namespace {

constexpr std::size_t kPageTokenTagBytes = 8;
constexpr std::size_t kMaxTokenChars = 512;
constexpr auto kBase64Variant = base::Base64Variant::url_unpadded;

std::string compute_tag(const PageScope& scope, std::string_view cursor) {
  std::string input(reinterpret_cast<const char*>(scope.cluster_id.bytes.data()),
                    scope.cluster_id.bytes.size());
  base::append_le(input, static_cast<std::uint32_t>(scope.query.size()));
  input += scope.query;
  input += cursor;
  std::string tag(crypto_generichash_BYTES_MIN, '\0');
  const int failed = crypto_generichash(reinterpret_cast<unsigned char*>(tag.data()), tag.size(),
                                        reinterpret_cast<const unsigned char*>(input.data()), input.size(),
                                        scope.key.bytes.data(), scope.key.bytes.size());
  base::ensure(failed == 0, "BLAKE2b must accept a 32-byte key");
  tag.resize(kPageTokenTagBytes);
  return tag;
}

}  // namespace

std::string make_page_token(const PageScope& scope, std::string_view cursor) {
  return base::to_base64(compute_tag(scope, cursor) + std::string(cursor), kBase64Variant);
}

std::optional<std::string> decode_page_token(const PageScope& scope, std::string_view token) {
  if (token.size() > kMaxTokenChars) {
    return std::nullopt;
  }
  const auto bytes = base::from_base64(token, kBase64Variant);
  if (!bytes || bytes->size() < kPageTokenTagBytes) {
    return std::nullopt;
  }
  std::string cursor = bytes->substr(kPageTokenTagBytes);
  const std::string tag = compute_tag(scope, cursor);
  if (sodium_memcmp(tag.data(), bytes->data(), kPageTokenTagBytes) != 0) {
    return std::nullopt;
  }
  return cursor;
}

std::string make_id_page_token(const PageScope& scope, std::uint64_t id) {
  std::string cursor;
  base::append_le(cursor, id);
  return make_page_token(scope, cursor);
}

std::optional<std::uint64_t> decode_id_page_token(const PageScope& scope, std::string_view token) {
  if (token.empty()) {
    return 0;
  }
  const auto cursor = decode_page_token(scope, token);
  return cursor && cursor->size() == sizeof(std::uint64_t)
             ? std::optional(base::read_le<std::uint64_t>(*cursor, 0))
             : std::nullopt;
}

}  // namespace parley::chat
