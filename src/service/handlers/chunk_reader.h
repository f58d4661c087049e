// ChunkReader reads a byte range of an uploaded file, chunk by chunk, for a download. It is faster than a
// series of ReadFile calls: it checks the caller's access once for several chunks, reads a few chunks ahead,
// and does not wrap the bytes in protobuf messages. Unlike ReadFile, it never forwards a read to the leader.
//
// Service::read_file() creates it. Used only on the thread of FileRead::executor.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/requests/pending_requests.h"
#include "service/service.h"

namespace parley::service {

struct FileRead {
  std::string authorization;
  chat::FileId file;
  // The range must lie within the file.
  std::uint64_t offset_bytes = 0;
  std::uint64_t size_bytes = 0;
  bool room_preview = false;
  bool is_stale = false;
  std::shared_ptr<Executor> executor;
  // Each chunk that is read ahead holds one of these permits. All ChunkReaders share the permits, which
  // limits the total memory for reading ahead.
  std::shared_ptr<node::Permits> read_ahead_permits;
  // Turns a chunk's bytes into the bytes to send. It runs on the thread that has read the chunk.
  std::string (*encode)(std::string_view) = nullptr;
};

class ChunkReader : public std::enable_shared_from_this<ChunkReader> {
 public:
  using Wake = std::function<void()>;

  ChunkReader(std::shared_ptr<Service::State> service, FileRead read);

  // Returns the next chunk, encoded, or nullopt if it is not ready. In that case `wake` is called later, and
  // the caller should try again. `wake` may also be called at other times. Do not call this method after it
  // has returned an error or the last chunk.
  [[nodiscard]] std::optional<base::Result<std::string>> try_next(const Wake& wake);

 private:
  using Hashes = base::Result<std::vector<base::BlobHash>>;
  struct Chunk {
    std::optional<base::Result<EncodedResponse>> result;  // nullopt while the chunk is being read.
    node::Permit permit;
  };

  void start_reads(const Wake& wake);
  void read_chunk(node::Permit permit, const Wake& wake);
  // Checks the caller's access to the file, and gets the hashes of the next chunks.
  void look_up_hashes(const Wake& wake);
  void on_hashes(const Hashes& hashes, const Wake& wake);

  const std::shared_ptr<Service::State> service_;
  const FileRead read_;
  std::uint64_t next_offset_bytes_;  // The first byte for which no read has started.
  std::uint64_t end_offset_bytes_;
  std::deque<base::BlobHash> hashes_;  // The hashes of the chunks from `next_offset_bytes_` on.
  std::chrono::steady_clock::time_point hashes_expire_at_;
  bool is_looking_up_ = false;
  bool is_awaited_ = false;                    // The last call of try_next() has returned nullopt.
  std::deque<std::shared_ptr<Chunk>> chunks_;  // The chunks that try_next() has yet to return, in order.
};

}  // namespace parley::service
