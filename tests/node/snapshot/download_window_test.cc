// Tests DownloadWindow, partly against a model of a link with a given speed and round-trip time.
#include "node/snapshot/download_window.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <deque>
#include <string>
#include <vector>

#include "node/peer/peer_message.h"

namespace parley::node {
namespace {

using namespace std::chrono_literals;

base::Payload full_piece() { return base::Payload(std::string(kSnapshotPieceBytes, 'x')); }

// Sends all requests that the window allows, and returns the numbers of their pieces.
std::vector<std::uint64_t> request_pieces(DownloadWindow& window, SteadyTime now) {
  std::vector<std::uint64_t> numbers;
  while (const auto offset_bytes = window.next_request()) {
    window.on_requested(*offset_bytes, now);
    numbers.push_back(*offset_bytes / kSnapshotPieceBytes);
  }
  return numbers;
}

// Writes all pieces that are ready, and returns their numbers.
std::vector<std::uint64_t> write_pieces(DownloadWindow& window) {
  std::vector<std::uint64_t> numbers;
  while (const auto piece = window.next_write()) {
    window.on_write_queued();
    window.on_written(piece->offset_bytes + piece->data.size_bytes());
    numbers.push_back(piece->offset_bytes / kSnapshotPieceBytes);
  }
  return numbers;
}

struct ModelledDownload {
  SteadyTime::duration time{};
  SteadyTime::duration longest_queue_delay{};  // The longest time that a piece has waited for the link.
};

ModelledDownload download_over_link(std::uint64_t pieces, SteadyTime::duration time_per_piece,
                                    SteadyTime::duration round_trip) {
  DownloadWindow window(pieces * kSnapshotPieceBytes);
  const base::Payload data = full_piece();
  ModelledDownload result;
  SteadyTime link_free_at;
  std::deque<std::pair<std::uint64_t, SteadyTime>> arrivals{{0, SteadyTime()}};
  while (!arrivals.empty()) {
    const auto [number, now] = arrivals.front();
    arrivals.pop_front();
    EXPECT_TRUE(window.on_piece(number * kSnapshotPieceBytes, data, now));
    write_pieces(window);
    for (const std::uint64_t requested : request_pieces(window, now)) {
      result.longest_queue_delay = std::max(result.longest_queue_delay, link_free_at - now);
      link_free_at = std::max(link_free_at, now) + time_per_piece;
      arrivals.emplace_back(requested, link_free_at + round_trip);
    }
    result.time = now - SteadyTime();
  }
  EXPECT_TRUE(window.is_complete());
  return result;
}

// A piece takes 1 ms on a link of 1 Gbit/s.
TEST(DownloadWindow, KeepsFastLinkBusyDespiteLongRoundTrip) {
  for (const auto round_trip : {1ms, 20ms, 80ms}) {
    const ModelledDownload download = download_over_link(4'000, 1ms, round_trip);
    EXPECT_LT(download.time, 4'800ms) << round_trip.count() << " ms";
    EXPECT_LT(download.longest_queue_delay, 80ms) << round_trip.count() << " ms";
  }
}

// The link's queue must stay short, because Raft's messages wait behind the pieces in it.
TEST(DownloadWindow, QueuesFewPiecesOnSlowLink) {
  for (const auto time_per_piece : {10ms, 100ms}) {
    const ModelledDownload download = download_over_link(1'000, time_per_piece, 80ms);
    EXPECT_LT(download.time, 1'100 * time_per_piece);
    EXPECT_LE(download.longest_queue_delay, std::max<SteadyTime::duration>(120ms, 4 * time_per_piece));
  }
}

TEST(DownloadWindow, StopsRequestingWhileDiskLags) {
  DownloadWindow window(1'000 * kSnapshotPieceBytes);
  const base::Payload data = full_piece();
  std::uint64_t received = 0;
  while (window.on_piece(received * kSnapshotPieceBytes, data, {})) {
    ++received;
    window.on_write_queued();
    request_pieces(window, {});
  }
  EXPECT_EQ(received, DownloadWindow::kMaxPieces);
  window.on_written(kSnapshotPieceBytes);
  EXPECT_EQ(request_pieces(window, {}), std::vector<std::uint64_t>{DownloadWindow::kMaxPieces});
}

TEST(DownloadWindow, ReordersPiecesAndRequestsOnlyLostOnesAgain) {
  using Numbers = std::vector<std::uint64_t>;
  DownloadWindow window(4 * kSnapshotPieceBytes);
  EXPECT_EQ(request_pieces(window, {}), (Numbers{1, 2, 3}));
  EXPECT_TRUE(window.on_piece(3 * kSnapshotPieceBytes, full_piece(), {}));
  EXPECT_TRUE(window.on_piece(0, full_piece(), {}));
  EXPECT_TRUE(window.on_piece(2 * kSnapshotPieceBytes, full_piece(), {}));
  EXPECT_EQ(write_pieces(window), Numbers{0});
  window.on_timeout();
  EXPECT_EQ(request_pieces(window, {}), Numbers{1});
  EXPECT_TRUE(window.on_piece(kSnapshotPieceBytes, full_piece(), {}));
  EXPECT_EQ(write_pieces(window), (Numbers{1, 2, 3}));
  EXPECT_TRUE(window.is_complete());
}

TEST(DownloadWindow, IgnoresRepeatedUnrequestedAndMalformedPieces) {
  DownloadWindow window(100 * kSnapshotPieceBytes);
  request_pieces(window, {});
  EXPECT_TRUE(window.on_piece(0, full_piece(), {}));
  EXPECT_FALSE(window.on_piece(0, full_piece(), {}));
  write_pieces(window);
  EXPECT_FALSE(window.on_piece(0, full_piece(), {}));
  EXPECT_FALSE(window.on_piece(50 * kSnapshotPieceBytes, full_piece(), {}));
  EXPECT_FALSE(window.on_piece(kSnapshotPieceBytes + 1, full_piece(), {}));
  EXPECT_FALSE(window.on_piece(kSnapshotPieceBytes, base::Payload("too short"), {}));
  window.on_written(window.size_bytes());
  EXPECT_FALSE(window.is_complete()) << "that write belongs to an earlier attempt";
}

}  // namespace
}  // namespace parley::node
