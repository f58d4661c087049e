// Tests SnapshotSender and SnapshotReceiver without threads or a disk. Each test sets the time, and checks
// which jobs and messages they produce.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "base/crc32c.h"
#include "node/snapshot/download_window.h"
#include "node/snapshot/snapshot_receiver.h"
#include "node/snapshot/snapshot_sender.h"
#include "tests/node/support/fake_log.h"
#include "tests/node/support/recording_snapshot_ports.h"

namespace parley::node::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::uint64_t kGigabyte = 1'000'000'000;

class SnapshotSenderTest : public ::testing::Test {
 protected:
  void send_request(const SnapshotRequest& request) { sender_.on_request(member(2), request, core_, now_); }
  // Requests a snapshot, and reports that the copy of the state is complete. `point` is nullopt if the log no
  // longer has the copy's position.
  void create_snapshot(std::uint64_t size_bytes, std::optional<raft::CompactionPoint> point) {
    send_request({});
    sender_.on_copied({.id = ports_.copy_id, .position = base::Position(7), .size_bytes = size_bytes},
                      std::move(point), now_);
  }
  [[nodiscard]] static raft::CompactionPoint point() {
    return {.index = raft::Index(7), .term = raft::Term(1)};
  }

  void request_pieces(const raft::Member& from, std::uint64_t count) {
    for (std::uint64_t piece = 0; piece < count; ++piece) {
      sender_.on_request(from, {.snapshot_id = 17, .offset_bytes = piece * kSnapshotPieceBytes}, core_, now_);
    }
  }
  // Runs iterations of the core loop, `gap` apart. Each iteration advances the commit index by `entries`.
  // Returns the number of pieces that are sent.
  std::size_t run_loop(int iterations, milliseconds gap, std::uint64_t entries) {
    ports_.jobs.clear();
    for (int i = 0; i < iterations; ++i, now_ += gap) {
      commit_index_ += entries;
      sender_.tick(now_);
      sender_.send_due_pieces(raft::Index(commit_index_), now_);
    }
    return ports_.jobs.size();
  }

  SteadyTime now_{std::chrono::hours(1)};
  std::uint64_t commit_index_ = 0;
  RecordingSnapshotPorts ports_;
  const raft::Core core_{{.self = member(1), .seed = 1}, {}, {}};
  SnapshotSender sender_{ports_, 17};
};

// A receiver sends no requests while it verifies a snapshot, which takes long for a large one. The sender
// must not take that silence to mean that the snapshot is no longer needed.
TEST_F(SnapshotSenderTest, KeepsLargeSnapshotWhileReceiverMayBeVerifyingIt) {
  create_snapshot(10 * kGigabyte, point());
  now_ += seconds(120);
  sender_.tick(now_);
  EXPECT_TRUE(sender_.log_hold()) << "the entries after the snapshot would otherwise be compacted";
  now_ += seconds(600);
  sender_.tick(now_);
  EXPECT_FALSE(sender_.log_hold());
  EXPECT_TRUE(ports_.has_deleted("copy-17.db"));
}

TEST_F(SnapshotSenderTest, SendsFirstPieceToWaitingPeersAsSoonAsTheCopyIsComplete) {
  sender_.on_request(member(3), {}, core_, now_);
  send_request({});
  EXPECT_TRUE(ports_.jobs.empty());
  create_snapshot(kGigabyte, point());
  std::vector<raft::Member> receivers;
  for (const SnapshotJob& job : ports_.jobs) {
    receivers.push_back(std::get<ReadSnapshotPiece>(job).to);
    EXPECT_EQ(std::get<ReadSnapshotPiece>(job).piece.offset_bytes, 0U);
  }
  EXPECT_EQ(receivers, (std::vector{member(2), member(3)}));
}

TEST_F(SnapshotSenderTest, SendsAWindowOfPiecesAtOnceWhileNobodyWrites) {
  create_snapshot(kGigabyte, point());
  request_pieces(member(2), 2 * DownloadWindow::kMaxPieces);
  EXPECT_EQ(run_loop(1, milliseconds(1), 0), DownloadWindow::kMaxPieces) << "further requests are dropped";
}

TEST_F(SnapshotSenderTest, SpreadsPiecesOverTimeUntilTheWritesEnd) {
  create_snapshot(kGigabyte, point());
  request_pieces(member(2), 100);
  EXPECT_EQ(run_loop(60, milliseconds(1), 1), 10U);
  for (std::size_t piece = 0; piece < ports_.jobs.size(); ++piece) {
    EXPECT_EQ(std::get<ReadSnapshotPiece>(ports_.jobs[piece]).piece.offset_bytes,
              piece * kSnapshotPieceBytes);
  }
  EXPECT_EQ(run_loop(4, milliseconds(20), 20), 11U) << "fewer iterations of the loop do not lower the rate";
  now_ += WriteActivity::kMaxBusyTime;
  EXPECT_EQ(run_loop(1, milliseconds(1), 0), 79U);
}

TEST_F(SnapshotSenderTest, PacesEachReceiverSeparatelyAndAllowsNoBurstAfterAPause) {
  create_snapshot(kGigabyte, point());
  request_pieces(member(2), 1);
  EXPECT_EQ(run_loop(1'000, milliseconds(1), 1), 1U);
  request_pieces(member(2), 100);
  request_pieces(member(3), 100);
  EXPECT_EQ(run_loop(60, milliseconds(1), 1), 20U);
}

TEST_F(SnapshotSenderTest, StopsPacingBeforeTheLogOutgrowsItsAllowanceForTheSnapshot) {
  create_snapshot(kGigabyte, point());
  request_pieces(member(2), 100);
  ports_.log_bytes_after_entry_8 = kGigabyte / 2 - 1;
  EXPECT_EQ(run_loop(1, milliseconds(1), 1), 1U);
  ports_.log_bytes_after_entry_8 = kGigabyte / 2;
  EXPECT_EQ(run_loop(1, milliseconds(1), 1), 99U);
}

TEST_F(SnapshotSenderTest, ReplacesAnUnreadableSnapshotAfterADelay) {
  create_snapshot(kGigabyte, point());
  sender_.on_read_failed({.snapshot_id = 16, .error = "an older snapshot is gone"}, now_);
  EXPECT_FALSE(ports_.has_deleted("copy-17.db"));
  sender_.on_read_failed({.snapshot_id = 17, .error = "Input/output error"}, now_);
  EXPECT_TRUE(ports_.has_deleted("copy-17.db"));
  send_request({.snapshot_id = 17});
  EXPECT_EQ(ports_.copy_id, 17U);
  now_ += seconds(5);
  send_request({.snapshot_id = 17});
  EXPECT_EQ(ports_.copy_id, 18U);
}

// A receiver rejects a snapshot by requesting the offset that equals the snapshot's size.
TEST_F(SnapshotSenderTest, CreatesNewSnapshotAfterReceiverRejectsFirst) {
  create_snapshot(kGigabyte, point());
  send_request({.snapshot_id = 17, .offset_bytes = kGigabyte - 1});
  EXPECT_FALSE(ports_.has_deleted("copy-17.db"));
  send_request({.snapshot_id = 17, .offset_bytes = kGigabyte});
  EXPECT_TRUE(ports_.has_deleted("copy-17.db"));
  EXPECT_EQ(ports_.copy_file, "copy-18.db");
}

TEST_F(SnapshotSenderTest, DeletesSnapshotWhosePositionIsNoLongerInLog) {
  create_snapshot(kGigabyte, std::nullopt);
  EXPECT_TRUE(ports_.has_deleted("copy-17.db"));
}

// The sender must not retry while space is still lacking, because each attempt causes disk writes and a log
// message.
TEST_F(SnapshotSenderTest, RetriesSnapshotOnlyOnceThereIsEnoughSpace) {
  ports_.free_bytes = kGigabyte / 2;
  send_request({});
  sender_.on_copied({.id = 17,
                     .position = {},
                     .size_bytes = kGigabyte,
                     .failure = CopyFailure{CopyFailure::Cause::disk_full, "there is no free space"}},
                    {}, now_);
  EXPECT_TRUE(ports_.has_deleted("copy-17.db"));
  now_ += seconds(600);
  send_request({});
  EXPECT_EQ(ports_.copy_file, "copy-17.db");
  ports_.free_bytes = kGigabyte;
  send_request({});
  EXPECT_EQ(ports_.copy_file, "copy-18.db");
}

// Returns the only piece of snapshot 17, whose content is `data`.
SnapshotPiece whole_snapshot(const std::string& data) {
  return {.snapshot_id = 17,
          .point = {.index = raft::Index(7), .term = raft::Term(1)},
          .size_bytes = data.size(),
          .checksum = base::crc32c(data),
          .data = base::Payload(data)};
}

TEST(SnapshotReceiverTest, RetriesDownloadOnlyOnceThereIsEnoughSpace) {
  SteadyTime now{std::chrono::hours(1)};
  RecordingSnapshotPorts ports;
  ports.free_bytes = 5;
  SnapshotReceiver receiver(ports, [] { return "state-2.db"; });
  const std::string data = "a state";
  const auto offer = [&] {
    receiver.request_snapshot(member(1), raft::Index(5), now);
    receiver.on_piece(member(1), whole_snapshot(data), now);
    now += seconds(600);
  };
  offer();
  offer();
  EXPECT_TRUE(ports.jobs.empty());
  EXPECT_EQ(ports.requests.size(), 1U) << "the sender would otherwise make a needless copy";
  ports.free_bytes = 50;
  offer();
  EXPECT_EQ(ports.jobs.size(), 1U);
}

TEST(SnapshotReceiverTest, ReportsUnusableSnapshotByRequestingItsEnd) {
  const SteadyTime now{std::chrono::hours(1)};
  RecordingSnapshotPorts ports;
  SnapshotReceiver receiver(ports, [] { return "state-2.db"; });
  receiver.request_snapshot(member(1), raft::Index(5), now);
  const std::string data = "a state";
  receiver.on_piece(member(1), whole_snapshot(data), now);
  receiver.on_piece_written({.snapshot_id = 17, .end_bytes = data.size()}, now);
  ASSERT_TRUE(std::holds_alternative<FinalizeSnapshot>(ports.jobs.back()));
  receiver.on_failed(now);
  EXPECT_EQ(ports.requests.back(),
            (SnapshotRequest{.snapshot_id = 17, .min_index = raft::Index(5), .offset_bytes = data.size()}));
}

TEST(AbandonedDownload, IsDeletedOnlyAfterLongTimeWithoutProgress) {
  RecordingSnapshotPorts ports;
  SnapshotReceiver receiver(ports, [] { return "state-2.db"; });
  const SteadyTime start{std::chrono::hours(1)};
  receiver.request_snapshot(member(2), raft::Index(1), start);
  receiver.delete_abandoned_download(start + seconds(60));
  EXPECT_FALSE(ports.has_deleted("incoming.db"));
  receiver.delete_abandoned_download(start + seconds(600));
  EXPECT_TRUE(ports.has_deleted("incoming.db"));
}

}  // namespace
}  // namespace parley::node::testing
