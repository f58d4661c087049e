// Recovers the log at startup: reads and verifies all segments, distinguishes a torn tail from damage,
// discards a torn tail, and makes sure that everything else is on stable storage. The contents of the files
// are treated as untrusted input. Runs on the thread that calls Log::open().
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "wal/file_system.h"
#include "wal/log.h"
#include "wal/log_index.h"
#include "wal/segment_allocator.h"

namespace parley::wal {

// The contents of a recovered log, and the position at which writing continues.
struct RecoveryResult {
  LogIndex index;
  raft::RecoveredLog log;
  // The segments that contain batches, by number. The next batch goes into the last one if it fits.
  std::map<std::uint64_t, Segment> used;
  std::vector<Segment> unused;                    // Preallocated segments, with only zeros after the header.
  std::uint64_t end_bytes = kSegmentHeaderBytes;  // Where the batches end in the last used segment.
  std::uint64_t next_batch_number = 1;
  // The segment that holds the newest compaction record, or the oldest segment if there is no such record.
  std::uint64_t compaction_segment = 0;
  bool ends_with_seal = false;
  bool dropped_torn_tail = false;
};

[[nodiscard]] inline std::unexpected<OpenError> disk_failed(DiskError error) {
  return std::unexpected(OpenError{.disk = std::move(error)});
}

// Reads and repairs the log (see "Recovery" in docs/log-format.md). The folder must be locked. Returns
// nullopt if there are no segments. If a crash interrupted the creation of the log, there are segments but no
// batches, and RecoveryResult::used is empty.
[[nodiscard]] std::expected<std::optional<RecoveryResult>, OpenError> recover(FileSystem& files,
                                                                              const std::string& folder,
                                                                              const Options& options);

}  // namespace parley::wal
