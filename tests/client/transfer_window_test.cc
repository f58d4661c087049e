#include "client/transfer_window.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <deque>

namespace parley::client {
namespace {

using std::chrono::milliseconds;

// Models a transfer over a link that carries one chunk at a time.
class ModelledTransfer {
 public:
  struct Link {
    milliseconds time_per_chunk{};
    milliseconds round_trip{};
  };

  // Continues until `responses` more responses have arrived, and returns the size of the window then.
  std::size_t window_after(int responses, const Link& link) {
    for (int i = 0; i < responses; ++i) {
      while (started_at_.size() < window_.size()) {
        started_at_.push_back(now_);
      }
      const milliseconds arrival =
          std::max(now_, started_at_.front() + link.round_trip) + link.time_per_chunk;
      window_.on_response({.call = arrival - started_at_.front(), .blocked = arrival - now_});
      started_at_.pop_front();
      now_ = arrival;
    }
    return window_.size();
  }

 private:
  TransferWindow window_;
  milliseconds now_{};
  std::deque<milliseconds> started_at_;
};

constexpr ModelledTransfer::Link kFastDistantLink{.time_per_chunk = milliseconds(2),
                                                  .round_trip = milliseconds(80)};

TEST(TransferWindow, GrowsToSixteenChunksOnAFastLink) {
  ModelledTransfer transfer;
  EXPECT_EQ(transfer.window_after(0, kFastDistantLink), 1U);
  EXPECT_EQ(transfer.window_after(1, kFastDistantLink), 4U);
  EXPECT_EQ(transfer.window_after(100, kFastDistantLink), 16U);
}

TEST(TransferWindow, ShrinksToFourChunksWhenTheyOnlyQueue) {
  ModelledTransfer transfer;
  transfer.window_after(100, kFastDistantLink);
  EXPECT_EQ(transfer.window_after(100, {.time_per_chunk = milliseconds(200)}), 4U);
}

TEST(TransferWindow, FallsToOneChunkAtOnceOnASlowLinkAndRecovers) {
  ModelledTransfer transfer;
  transfer.window_after(100, kFastDistantLink);
  EXPECT_EQ(transfer.window_after(1, {.time_per_chunk = milliseconds(2'000)}), 1U);
  EXPECT_EQ(transfer.window_after(100, {.time_per_chunk = milliseconds(2'000)}), 1U);
  EXPECT_EQ(transfer.window_after(100, kFastDistantLink), 16U);
}

}  // namespace
}  // namespace parley::client
