// FaultControl is the shared memory through which a test (NodeFaults) controls the library that is preloaded
// into a node (fault_preload.cc). Both processes map the same file, so the settings can change while the node
// runs, and survive its restart.
//
// Any thread of either process may access the fields.
#pragma once

#include <atomic>
#include <cstdint>

namespace parley::testing {

// How a sync of a log file behaves. A sync is an fdatasync(), or a write to a file opened with O_DSYNC.
enum class LogSync : std::uint32_t {
  works = 0,
  // Returns EIO. After a failed fdatasync(), the written pages count as clean although they never reached the
  // disk, as in Linux.
  fails = 1,
  stalls = 2,  // Blocks until the test sets another value.
};

struct FaultControl {
  std::atomic<std::int64_t> wall_offset_ms;  // Added to the node's wall clock.
  std::atomic<LogSync> log_sync;
  std::atomic<std::uint32_t> is_stalled;  // Nonzero if a sync has blocked since `log_sync` was last set.
  // Added to the wall clock and the monotonic clocks, as if this much time had passed. It must never
  // decrease. tests/support/purging.py depends on this field's byte offset within the struct.
  std::atomic<std::int64_t> skipped_ms;
};

static_assert(std::atomic<std::int64_t>::is_always_lock_free && std::atomic<LogSync>::is_always_lock_free);

inline constexpr const char* kFaultControlVariable = "PARLEY_TEST_FAULT_PAGE";
// This environment variable names a folder that holds the previous content of each log page that was written
// but not yet synced. NodeFaults::lose_power() uses the folder to simulate a power failure.
inline constexpr const char* kUnsyncedFolderVariable = "PARLEY_TEST_UNSYNCED";
inline constexpr std::uint64_t kDiskPageSize_bytes = 4096;

}  // namespace parley::testing
