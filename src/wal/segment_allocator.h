// The names of segment files, and the SegmentAllocator, which creates segments before the log needs them.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

#include "wal/file_system.h"
#include "wal/record_format.h"

namespace parley::wal {

enum class SegmentFileKind : std::uint8_t {
  complete,   // NUMBER.log: a complete segment.
  tail,       // NUMBER.tail: the zeros that erase an incomplete batch in this segment are not synced yet.
  temporary,  // NUMBER.tmp: a segment that is still being created.
};

struct SegmentFileName {
  std::uint64_t number = 0;
  SegmentFileKind kind = SegmentFileKind::complete;
};

[[nodiscard]] std::string segment_file_name(std::uint64_t number,
                                            SegmentFileKind kind = SegmentFileKind::complete);
// Returns nullopt if `name` is not the name of a segment file.
[[nodiscard]] std::optional<SegmentFileName> parse_segment_file_name(std::string_view name);

struct Segment {
  SegmentHeader header;
  std::shared_ptr<File> file;
};

// Preallocates segments. Each is filled with zeros under a temporary name, synced and renamed, and then the
// folder is synced. A background thread normally does this work. Without that thread, ensure_created() does
// it. The public methods are called by one thread at a time: first in Log::open(), then on the disk thread.
class SegmentAllocator {
 public:
  struct Settings {
    std::string folder;
    raft::Incarnation incarnation;
    std::uint64_t seed = 0;
    std::uint64_t max_size_bytes = 0;
    std::uint64_t min_free_bytes = 0;       // See Options::min_free_bytes in wal/log.h.
    std::uint32_t version = kFirstVersion;  // The format of new segments, until set_version().
    bool in_thread = true;
  };

  // `next_number` is the number of the first segment that does not exist yet.
  SegmentAllocator(FileSystem& files, Settings settings, std::uint64_t next_number);
  SegmentAllocator(const SegmentAllocator&) = delete;
  SegmentAllocator& operator=(const SegmentAllocator&) = delete;
  ~SegmentAllocator();

  // Adds an existing, unused segment that recovery has found.
  void adopt(Segment segment);
  // Asks the background thread, if there is one, to create all segments up to `number`. Does not wait.
  void request_up_to(std::uint64_t number);
  // Blocks until all segments up to `number` exist, or returns an error.
  [[nodiscard]] DiskResult<void> ensure_created(std::uint64_t number);
  // Hands over the unused segment `number`, which must already exist. If it is smaller than `size_bytes`, it
  // is first replaced by a larger one.
  [[nodiscard]] DiskResult<Segment> take(std::uint64_t number, std::uint64_t size_bytes);
  // Returns true if the last take() has failed while it replaced the file of segment `number`. The old file
  // may no longer be in the folder, so nothing may be written to the segment until a take() succeeds.
  [[nodiscard]] bool is_replacement_unfinished(std::uint64_t number) const { return replacing_ == number; }
  // Sets the format version of the segments that are created from now on.
  void set_version(std::uint32_t version);

 private:
  void run();
  [[nodiscard]] std::uint64_t default_size_bytes(std::uint64_t number) const;
  [[nodiscard]] DiskResult<Segment> create_segment(std::uint64_t number, std::uint64_t size_bytes);
  [[nodiscard]] DiskResult<Segment> write_temporary(std::uint64_t number, std::uint64_t size_bytes);
  [[nodiscard]] DiskResult<Segment> rename_into_place(Segment segment);
  [[nodiscard]] DiskResult<void> check_free_space(std::uint64_t size_bytes) const;
  [[nodiscard]] DiskResult<void> fill(File& file, const SegmentHeader& header) const;
  [[nodiscard]] bool is_stopping() const;

  FileSystem& files_;
  const Settings settings_;
  std::optional<std::uint64_t> replacing_;  // Not used by the background thread.
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::uint64_t, Segment> unused_;
  std::uint64_t next_number_;
  std::uint64_t requested_number_ = 0;
  std::uint64_t salt_counter_ = 0;
  std::uint32_t version_;
  bool is_stopping_ = false;
  std::optional<DiskError> error_;  // The background thread's error, which ensure_created() handles.
  std::thread thread_;
};

}  // namespace parley::wal
