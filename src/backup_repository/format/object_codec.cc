#include "backup_repository/format/object_codec.h"

#include <fmt/format.h>
#include <sodium.h>
#include <zstd.h>

#include <algorithm>
#include <span>

#include "backup_repository/store/object_store.h"
#include "base/byte_reader.h"
#include "base/ensure.h"
#include "base/text/normalize_text.h"
#include "base/text/terminal_escaping.h"
#include "base/text/trim_and_split.h"
#include "base/unsigned_bytes.h"

namespace parley::backup_repository {
namespace {

constexpr std::string_view kDescriptorMagic = "PARLEYREPO";
constexpr std::uint16_t kRepositoryFormat = 1;
constexpr std::size_t kChecksumBytes = 16;
constexpr std::size_t kNonceBytes = crypto_aead_xchacha20poly1305_ietf_NPUBBYTES;
constexpr std::size_t kTagBytes = crypto_aead_xchacha20poly1305_ietf_ABYTES;

std::string checksum_of(std::string_view name, std::string_view body) {
  std::string checksum(kChecksumBytes, '\0');
  crypto_generichash_state state{};
  crypto_generichash_init(&state, nullptr, 0, checksum.size());
  crypto_generichash_update(&state, base::unsigned_bytes(name), name.size());
  crypto_generichash_update(&state, base::unsigned_bytes(body), body.size());
  crypto_generichash_final(&state, base::writable_unsigned_bytes(checksum), checksum.size());
  return checksum;
}

// Verifies the checksum at the end of a stored object, and returns the bytes before it.
Result<std::string> strip_checksum(std::string_view name, std::string_view stored) {
  const std::string_view body = stored.substr(0, stored.size() - std::min(stored.size(), kChecksumBytes));
  if (body.empty() || stored.substr(body.size()) != checksum_of(name, body)) {
    return fail(ErrorKind::damaged, "its checksum does not match");
  }
  return std::string(body);
}

Result<std::string> decrypt_object(std::string_view name, std::string_view stored, const std::uint8_t* key) {
  std::string body(stored.size() - std::min(stored.size(), kNonceBytes + kTagBytes), '\0');
  if (body.empty() || crypto_aead_xchacha20poly1305_ietf_decrypt(
                          base::writable_unsigned_bytes(body), nullptr, nullptr,
                          base::unsigned_bytes(stored) + kNonceBytes, stored.size() - kNonceBytes,
                          base::unsigned_bytes(name), name.size(), base::unsigned_bytes(stored), key) != 0) {
    return fail(ErrorKind::damaged, "its authentication tag does not match");
  }
  return body;
}

std::string compress_contents(std::string_view contents) {
  std::string compressed(ZSTD_compressBound(contents.size()), '\0');
  const std::size_t size_bytes = ZSTD_compress(compressed.data(), compressed.size(), contents.data(),
                                               contents.size(), ZSTD_CLEVEL_DEFAULT);
  base::ensure(ZSTD_isError(size_bytes) == 0, "Zstandard compression must not fail");
  compressed.resize(size_bytes);
  return compressed;
}

Result<std::string> decompress_contents(std::string_view compressed) {
  // On an error, this zstd function returns a huge number, which the size limit below rejects.
  const auto size_bytes = ZSTD_getFrameContentSize(compressed.data(), compressed.size());
  std::string contents(size_bytes <= kMaxObjectBytes ? size_bytes : 0, '\0');
  if (size_bytes > kMaxObjectBytes ||
      ZSTD_decompress(contents.data(), contents.size(), compressed.data(), compressed.size()) != size_bytes) {
    return fail(ErrorKind::damaged, "it cannot be decompressed");
  }
  return contents;
}

}  // namespace

std::string encode_descriptor(const Descriptor& descriptor) {
  std::string bytes(kDescriptorMagic);
  base::append_le(bytes, kRepositoryFormat);
  bytes.push_back(descriptor.is_encrypted ? 1 : 0);
  bytes.append(descriptor.repository_id.begin(), descriptor.repository_id.end());
  bytes.append(descriptor.key_check.begin(), descriptor.key_check.end());
  return bytes + checksum_of("", bytes);
}

Result<Descriptor> decode_descriptor(std::string_view bytes) {
  // The checksum is verified first, so that a damaged format number is not mistaken for a newer format.
  const auto body = strip_checksum("", bytes);
  if (!body) {
    return std::unexpected(body.error());
  }
  base::ByteReader reader(*body);
  const bool has_magic = reader.take_bytes(kDescriptorMagic.size()) == kDescriptorMagic;
  if (const auto format = reader.take<std::uint16_t>(); has_magic && format > kRepositoryFormat) {
    return fail(ErrorKind::newer_format,
                fmt::format("it has format {}, which only a newer release of Parley can use", format));
  }
  Descriptor descriptor{.is_encrypted = reader.take<std::uint8_t>() != 0};
  std::ranges::copy(reader.take_bytes(descriptor.repository_id.size()), descriptor.repository_id.begin());
  std::ranges::copy(reader.take_bytes(descriptor.key_check.size()), descriptor.key_check.begin());
  if (!has_magic || !reader.is_done()) {
    return fail(ErrorKind::damaged, "it is malformed");
  }
  return descriptor;
}

Result<ObjectCodec> ObjectCodec::create(std::string_view secret) {
  base::ensure(sodium_init() >= 0, "libsodium must initialize");
  ObjectCodec codec({.is_encrypted = !secret.empty()});
  randombytes_buf(codec.descriptor_.repository_id.data(), codec.descriptor_.repository_id.size());
  const auto derived = codec.derive_keys(secret);
  return derived ? Result<ObjectCodec>(codec) : std::unexpected(derived.error());
}

Result<ObjectCodec> ObjectCodec::unlock(const Descriptor& descriptor, std::string_view secret) {
  base::ensure(sodium_init() >= 0, "libsodium must initialize");
  if (descriptor.is_encrypted && secret.empty()) {
    return fail(ErrorKind::wrong_key, "its backups are encrypted, but backup-key-file is not set");
  }
  // A caller that has a key refuses an unencrypted repository. Otherwise anyone who can write to the location
  // could turn encryption off, or plant a forged backup.
  if (!descriptor.is_encrypted && !secret.empty()) {
    return fail(ErrorKind::wrong_key, "its backups are not encrypted, but backup-key-file is set");
  }
  ObjectCodec codec(descriptor);
  if (const auto derived = codec.derive_keys(secret); !derived) {
    return std::unexpected(derived.error());
  }
  if (codec.descriptor_ != descriptor) {
    return fail(ErrorKind::wrong_key, "backup-key-file holds the wrong key for its backups");
  }
  return codec;
}

Result<void> ObjectCodec::derive_keys(std::string_view secret) {
  // The secret may be a passphrase, so the key derivation is made expensive to slow down guessing. These two
  // parameters are part of the format: changing them would change every repository's keys.
  constexpr unsigned kPasses = 3;
  constexpr std::size_t kMemoryBytes = std::size_t{32} << 20U;
  if (secret.empty()) {
    return {};
  }
  std::array<std::uint8_t, crypto_kdf_KEYBYTES> master{};
  if (crypto_pwhash(master.data(), master.size(), secret.data(), secret.size(),
                    descriptor_.repository_id.data(), kPasses, kMemoryBytes,
                    crypto_pwhash_ALG_ARGON2ID13) != 0) {
    return fail("there is not enough memory to derive its keys");
  }
  std::uint64_t number = 0;
  for (const std::span<std::uint8_t> key :
       std::initializer_list<std::span<std::uint8_t>>{descriptor_.key_check, name_key_, encryption_key_}) {
    crypto_kdf_derive_from_key(key.data(), key.size(), ++number, "parleybk", master.data());
  }
  sodium_memzero(master.data(), master.size());
  return {};
}

ObjectId ObjectCodec::id_from_hash(ObjectKind kind, const base::BlobHash& hash) const {
  std::array<std::uint8_t, 1 + sizeof(hash.bytes)> input{static_cast<std::uint8_t>(kind)};
  std::ranges::copy(hash.bytes, input.begin() + 1);
  ObjectId id;
  crypto_generichash(id.bytes.data(), id.bytes.size(), input.data(), input.size(), name_key_.data(),
                     name_key_.size());
  return id;
}

ObjectId ObjectCodec::id_of(ObjectKind kind, std::string_view contents) const {
  base::BlobHash hash;
  crypto_generichash(hash.bytes.data(), hash.bytes.size(), base::unsigned_bytes(contents), contents.size(),
                     nullptr, 0);
  return id_from_hash(kind, hash);
}

std::string ObjectCodec::encode(const std::string& name, std::string_view contents,
                                Compression compression) const {
  std::string body(1, static_cast<char>(compression));
  if (compression == Compression::zstd) {
    body += compress_contents(contents);
  } else {
    body += contents;
  }
  if (!descriptor_.is_encrypted) {
    return body + checksum_of(name, body);
  }
  std::string stored(kNonceBytes + body.size() + kTagBytes, '\0');
  randombytes_buf(stored.data(), kNonceBytes);
  crypto_aead_xchacha20poly1305_ietf_encrypt(
      base::writable_unsigned_bytes(stored) + kNonceBytes, nullptr, base::unsigned_bytes(body), body.size(),
      base::unsigned_bytes(name), name.size(), nullptr, base::unsigned_bytes(stored), encryption_key_.data());
  return stored;
}

Result<std::string> ObjectCodec::decode(const std::string& name, std::string_view stored) const {
  auto body = descriptor_.is_encrypted ? decrypt_object(name, stored, encryption_key_.data())
                                       : strip_checksum(name, stored);
  if (!body) {
    return body;
  }
  const auto compression = static_cast<Compression>(body->front());
  body->erase(0, 1);
  if (compression == Compression::none) {
    return body;
  }
  return compression == Compression::zstd ? decompress_contents(*body)
                                          : fail(ErrorKind::damaged, "its compression method is unknown");
}

std::size_t ObjectCodec::overhead_bytes() const {
  return sizeof(Compression) + (descriptor_.is_encrypted ? kNonceBytes + kTagBytes : kChecksumBytes);
}

Result<std::string> secret_from_key_file(std::string_view bytes) {
  constexpr std::size_t kMinSecretBytes = 16;
  const std::string text = base::normalize_text(bytes);
  const bool is_text = base::is_utf8(text) && !text.contains('\0');
  const std::string_view secret = is_text ? base::trimmed(text) : bytes;
  if (secret.size() < kMinSecretBytes) {
    return fail("the key must have at least 16 characters; `openssl rand -hex 32` prints a good one");
  }
  return std::string(secret);
}

}  // namespace parley::backup_repository
