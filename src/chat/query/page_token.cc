#include "chat/query/page_token.h"

#include <sodium.h>

#include "base/ensure.h"
#include "base/little_endian.h"

namespace parley::chat {
namespace {

constexpr std::size_t kPageTokenTagBytes = 8;
constexpr std::size_t kMaxTokenChars = 512;
constexpr int kBase64Variant = sodium_base64_VARIANT_URLSAFE_NO_PADDING;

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
  const std::string bytes = compute_tag(scope, cursor) + std::string(cursor);
  std::string text(sodium_base64_encoded_len(bytes.size(), kBase64Variant), '\0');
  sodium_bin2base64(text.data(), text.size(), reinterpret_cast<const unsigned char*>(bytes.data()),
                    bytes.size(), kBase64Variant);
  text.pop_back();  // libsodium's terminating NUL.
  return text;
}

std::optional<std::string> decode_page_token(const PageScope& scope, std::string_view token) {
  if (token.size() > kMaxTokenChars) {
    return std::nullopt;
  }
  std::string bytes(token.size(), '\0');
  std::size_t size_bytes = 0;
  const char* end = nullptr;
  const int failed =
      sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), token.data(),
                        token.size(), nullptr, &size_bytes, &end, kBase64Variant);
  if (failed != 0 || size_bytes < kPageTokenTagBytes || end != token.data() + token.size()) {
    return std::nullopt;
  }
  bytes.resize(size_bytes);
  std::string cursor = bytes.substr(kPageTokenTagBytes);
  const std::string tag = compute_tag(scope, cursor);
  if (sodium_memcmp(tag.data(), bytes.data(), kPageTokenTagBytes) != 0) {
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
