// The bytes of a backup, made and checked piece by piece in constant memory. Three frames of Zstandard, of
// which `zstd -d` skips the first and the last; integers are little-endian:
//
//   head   50 2a 4d 18, u32 72, "PARLEYBACKUP", u32 format (1), then Contents in its order: 16 bytes, five
//   times u64 state  the SQLite file, compressed tail   51 2a 4d 18, u32 32, BLAKE2b-256 of all bytes before
//   the tail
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
  bool operator==(const Contents&) const = default;
};

// "cluster …, entry …, made …, state hash …"
[[nodiscard]] std::string describe(const Contents& contents);

class Packer {
 public:
  explicit Packer(const Contents& contents);
  ~Packer();
  // The next bytes of the backup, perhaps none, for the next of the state; with its last ones, all the rest.
  [[nodiscard]] std::string pack(std::string_view state);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

class Unpacker {
 public:
  // Gets the state in order; nothing of it is to be believed before finish().
  using Sink =
      std::function<Done(std::string_view state, std::uint64_t offset_bytes, const Contents& contents)>;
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
