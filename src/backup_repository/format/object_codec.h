// ObjectCodec turns contents into stored objects and back: it compresses them, and either encrypts them or
// adds a checksum. It also derives the objects' ids. docs/backup-repository.md specifies the format.
//
// Error messages do not include the object's name, so the caller must add that name. Thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "backup_repository/format/object_id.h"
#include "backup_repository/store/error.h"
#include "base/blob_hash.h"

namespace parley::backup_repository {

// The Descriptor holds a repository's public parameters. The repository's keys are derived from these
// parameters and from the secret, which is the contents of the operator's key file.
struct Descriptor {
  bool is_encrypted = false;
  std::array<std::uint8_t, 16> repository_id{};  // Random. Also the salt of the key derivation.
  // Derived from the secret. ObjectCodec::unlock() derives this value again from the secret that the operator
  // has supplied. If the two values differ, the supplied secret is wrong.
  std::array<std::uint8_t, 16> key_check{};
  bool operator==(const Descriptor&) const = default;
};

inline constexpr std::size_t kDescriptorBytes = 61;
[[nodiscard]] std::string encode_descriptor(const Descriptor& descriptor);
[[nodiscard]] Result<Descriptor> decode_descriptor(std::string_view bytes);

enum class ObjectKind : std::uint8_t { blob = 1, state_piece = 2, index = 3 };
enum class Compression : std::uint8_t { none = 0, zstd = 1 };

class ObjectCodec {
 public:
  // Creates the codec for a new repository. An empty `secret` means no encryption.
  [[nodiscard]] static Result<ObjectCodec> create(std::string_view secret);
  // Creates the codec for an existing repository. Fails with ErrorKind::wrong_key unless `secret` is the
  // repository's secret, which is empty if the repository is not encrypted. The caller adds advice to that
  // error, because the remedy differs for reading and writing backups.
  [[nodiscard]] static Result<ObjectCodec> unlock(const Descriptor& descriptor, std::string_view secret);

  [[nodiscard]] const Descriptor& descriptor() const { return descriptor_; }

  // Returns the id of the object whose contents have the BLAKE2b-256 hash `hash`. With encryption the id also
  // depends on the secret, so an object's name does not reveal whether the backup contains a known file.
  [[nodiscard]] ObjectId id_from_hash(ObjectKind kind, const base::BlobHash& hash) const;
  [[nodiscard]] ObjectId id_of(ObjectKind kind, std::string_view contents) const;

  // Converts `contents` to the bytes that are stored. The result is bound to `name`, so decode() rejects an
  // object that was stored under another name.
  [[nodiscard]] std::string encode(const std::string& name, std::string_view contents,
                                   Compression compression) const;
  [[nodiscard]] Result<std::string> decode(const std::string& name, std::string_view stored) const;
  // Returns how much larger than its contents an uncompressed object is.
  [[nodiscard]] std::size_t overhead_bytes() const;

 private:
  explicit ObjectCodec(const Descriptor& descriptor) : descriptor_(descriptor) {}
  // Derives `name_key_`, `encryption_key_` and the descriptor's `key_check` from the secret.
  [[nodiscard]] Result<void> derive_keys(std::string_view secret);

  Descriptor descriptor_;
  // The key of the hash that turns an object's contents into its id. All zeros if the repository is
  // unencrypted.
  std::array<std::uint8_t, 32> name_key_{};
  std::array<std::uint8_t, 32> encryption_key_{};
};

// Returns the secret that a key file holds. A text file yields the same secret whichever editor saved it: the
// byte order mark, the kind of line endings and surrounding spaces are ignored. The bytes of a file that is
// not text are used unchanged.
[[nodiscard]] Result<std::string> secret_from_key_file(std::string_view bytes);

}  // namespace parley::backup_repository
