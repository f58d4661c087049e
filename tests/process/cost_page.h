// CostPage: what a node asks of its kernel and its allocator, counted by a library that stands in front of
// both (count_preload.cc), in a file that the test has mapped. Owned by: the test. Any thread of either
// process.
#pragma once

#include <atomic>
#include <cstdint>

namespace parley::testing {

struct CostPage {
  std::atomic<std::uint64_t> allocations;
  std::atomic<std::uint64_t> socket_calls;  // to send, receive, or wait for either
  std::atomic<std::uint64_t> file_calls;    // to read, write or sync
  std::atomic<std::uint64_t> frames;        // sent: of HTTP/2, and to other nodes
};

inline constexpr const char* kCostPageVariable = "PARLEY_TEST_COST_PAGE";

}  // namespace parley::testing
