// CostCounters holds the counts of a node's allocations, system calls and frames. A preloaded library
// (count_preload.cc) updates them in a file that the test also maps. The work of the node's search thread is
// not counted.
//
// Any thread of either process may access the counters.
#pragma once

#include <atomic>
#include <cstdint>

namespace parley::testing {

struct CostCounters {
  std::atomic<std::uint64_t> allocations;
  std::atomic<std::uint64_t> socket_calls;    // Sends, receives and epoll waits.
  std::atomic<std::uint64_t> file_calls;      // Calls of pread(), pwrite() and fdatasync().
  std::atomic<std::uint64_t> frames;          // HTTP/2 frames and peer frames that were sent.
  std::atomic<std::uint64_t> write_backs;     // Calls of sync_file_range().
  std::atomic<std::uint64_t> folder_syncs;    // Calls of fsync() and syncfs(), which mostly sync folders.
  std::atomic<std::uint64_t> metadata_calls;  // Calls of open(), rename(), unlink() and fcntl64().
  std::atomic<std::uint64_t> socket_writes;   // Calls of send() and sendmsg(), also in `socket_calls`.
};

inline constexpr const char* kCostCountersVariable = "PARLEY_TEST_COST_PAGE";

}  // namespace parley::testing
