// The bytes of a backup, made and checked piece by piece in constant memory. Frames of Zstandard, of which
// `zstd -d` skips all but the state; integers are little-endian. One without blobs has format 1, and no
// count.
//
// - head: 50 2a 4d 18, u32 72, "PARLEYBACKUP", u32 format, Contents up to its hash: 16 bytes, five u64
// - count: 52 2a 4d 18, u32 16, u64 blobs, u64 their bytes
// - state: the SQLite file, compressed
// - each blob: 53 2a 4d 18, u32 size (0: no node gave it), its bytes
// - tail: 51 2a 4d 18, u32 32, BLAKE2b-256 of all bytes before the tail
//
// Errors are for people. Owned by: whoever writes or reads one. One thread.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"

namespace parley::backup {

using Done = std::expected<void, std::string>;

struct Contents {
  base::ClusterId cluster_id;
  base::Position position;
  std::uint64_t made_unix_ms = 0;
  std::uint64_t state_bytes = 0;
  std::uint64_t hash_version = 0;  // of the rows (docs/protocol.md, rule 13)
  std::uint64_t hash = 0;
  std::uint64_t blobs = 0;
  std::uint64_t blob_bytes = 0;
  std::uint64_t lacking_blobs = 0;  // among them; known once all is read
  bool operator==(const Contents&) const = default;
};

// "cluster …, entry …, made …, state hash …"
[[nodiscard]] std::string describe(const Contents& contents);

class Packer {
 public:
  explicit Packer(const Contents& contents);
  ~Packer();
  // The next bytes of the backup, perhaps none, for the next of the state, then for each blob; with the last
  // of all, the rest.
  [[nodiscard]] std::string pack(std::string_view state);
  [[nodiscard]] std::string pack_blob(std::string_view blob);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

class Unpacker {
 public:
  // Gets the state in order, then each blob whole, at offsets from state_bytes on; nothing of it is to be
  // believed before finish().
  using Sink =
      std::function<Done(std::string_view bytes, std::uint64_t offset_bytes, const Contents& contents)>;
  explicit Unpacker(Sink sink);
  ~Unpacker();
  // Not again after an error.
  [[nodiscard]] Done take(std::string_view bytes);
  [[nodiscard]] std::expected<Contents, std::string> finish();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

[[nodiscard]] std::expected<Contents, std::string> unpack_file(const std::string& path, Unpacker::Sink sink);

}  // namespace parley::backup
