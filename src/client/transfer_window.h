// TransferWindow decides how many chunks of a file transfer may be in flight at once.
//
// More chunks in flight hide the round-trip time, and let the nodes share log writes and syncs among chunks.
// On a slow connection the chunks only compete for the bandwidth, until all of them time out. The window
// therefore starts at 1 chunk, and is adjusted after each response:
//
// - If the transfer had to wait more than 500 ms for this response after handling the previous one, the
//   window becomes 1.
// - Otherwise the whole time of the call, from request to response, decides. The window grows by one if that
//   time is at most 500 ms, and shrinks by one if it is longer. The result is then clamped to between 4 and
//   16, so a window of 1 jumps to 4.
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
