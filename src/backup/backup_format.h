// Writes and reads the backup file format as a stream, in constant memory. Errors are messages for the
// operator. The classes are not thread-safe.
//
// A backup is a sequence of Zstandard frames. All except the state are skippable frames, so `zstd -d`
// extracts just the state. Integers are little-endian. A backup with blobs has format 2. A backup without
// blobs has format 1, and omits the frame that is called "count" below. Each skippable frame starts with four
// magic bytes, shown here in hex, and a u32 with the size of the rest of the frame. The frames are:
//
// - header: 50 2a 4d 18, u32 72, "PARLEYBACKUP", u32 format, the 16-byte cluster id, and five u64:
//   position, creation time, state size, hash version and state hash
// - count: 52 2a 4d 18, u32 16, u64 number of blobs, u64 total size of the blobs
// - state: the compressed SQLite file
// - one frame per blob: 53 2a 4d 18, u32 size (0 if the blob could not be obtained), the blob's bytes
// - trailer: 51 2a 4d 18, u32 32, the BLAKE2b-256 hash of all bytes before the trailer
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

using Status = std::expected<void, std::string>;

struct Contents {
  base::ClusterId cluster_id;
  base::Position position;
  std::uint64_t created_unix_ms = 0;
  std::uint64_t state_bytes = 0;
  std::uint64_t hash_version = 0;  // The version of the state hash in `hash` (rule 13).
  std::uint64_t hash = 0;
  std::uint64_t blobs = 0;
  std::uint64_t blob_bytes = 0;
  std::uint64_t missing_blobs = 0;  // How many of `blobs` are missing. Final only after the last blob.
  bool operator==(const Contents&) const = default;
};

// Returns a one-line summary, such as "cluster …, entry …, made …, state hash …".
[[nodiscard]] std::string describe(const Contents& contents);

class Packer {
 public:
  explicit Packer(const Contents& contents);
  ~Packer();
  // Pass the whole state to pack(), in pieces, and then each blob to pack_blob(). An empty blob marks a
  // missing one. Each call returns the next bytes of the backup, which may be empty. The Packer knows the
  // state's size and the number of blobs from `contents`, and adds the trailer to the result of the last
  // call.
  [[nodiscard]] std::string pack(std::string_view state);
  [[nodiscard]] std::string pack_blob(std::string_view blob);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

class Unpacker {
 public:
  // Receives the state in consecutive pieces, and then each blob that is not missing, in one piece.
  // `offset_bytes` is the total size of all earlier pieces, so the first blob has the offset
  // `contents.state_bytes`. The data is unverified until finish() has succeeded.
  using Sink =
      std::function<Status(std::string_view bytes, std::uint64_t offset_bytes, const Contents& contents)>;
  explicit Unpacker(Sink sink);
  ~Unpacker();
  // Processes the next bytes of the backup. Must not be called again after an error.
  [[nodiscard]] Status feed(std::string_view bytes);
  // Verifies that the backup is complete and matches its checksum.
  [[nodiscard]] std::expected<Contents, std::string> finish();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// Unpacks and verifies the backup at `path`. The path "-" means standard input.
[[nodiscard]] std::expected<Contents, std::string> unpack_file(const std::string& path, Unpacker::Sink sink);

}  // namespace parley::backup
