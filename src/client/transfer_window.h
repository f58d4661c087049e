// TransferWindow decides how many chunks of a file transfer may be in flight at once.
//
// More chunks in flight hide the round-trip time, and let the nodes share log writes and syncs among chunks.
// On a slow connection they only compete for the bandwidth, until all of them time out. The window therefore
// has three ranges:
//
// - It is 1 at the start, and after the transfer has waited more than 500 ms for the next response.
// - Otherwise it is at least 4.
// - It grows by one, up to 16, for each call that takes at most 500 ms from its request to its response.
//   It shrinks by one for each slower call.
//
// Not thread-safe.
#pragma once

#include <chrono>
#include <cstddef>

namespace parley::client {

class TransferWindow {
 public:
  struct ChunkTimes {
    // From the start of the chunk's call to its response. This grows when chunks queue behind each other.
    std::chrono::steady_clock::duration call{};
    // How long the transfer was blocked on this response, after it had handled the previous one.
    std::chrono::steady_clock::duration blocked{};
  };

  [[nodiscard]] std::size_t size() const { return size_; }
  void on_response(const ChunkTimes& times);

 private:
  std::size_t size_ = 1;
};

}  // namespace parley::client
