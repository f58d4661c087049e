// Tests SnapshotReceiver on an unreliable link that loses, damages and duplicates pieces. The received file
// must still be correct, and the transfer must resume after a fault instead of starting over.
#include "node/snapshot/snapshot_receiver.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <random>
#include <string>

#include "base/crc32c.h"

namespace parley::node {
namespace {

using namespace std::chrono_literals;

const raft::Member kSender{base::NodeId(2), base::Incarnation(2)};

// Simulates the sender, the receiver's disk and the link between the nodes. The seed determines the faults.
class UnreliableSender final : public SnapshotPorts {
 public:
  explicit UnreliableSender(std::uint64_t seed, std::string state)
      : random_(seed), state_(std::move(state)) {}

  [[nodiscard]] bool send(base::NodeId to, PeerMessage message) override {
    EXPECT_EQ(to, kSender.id);
    requests_.push_back(std::get<SnapshotRequest>(message));
    EXPECT_GE(requests_.back().offset_bytes, file.size()) << "the transfer resumes where it stopped";
    return true;
  }
  [[nodiscard]] bool compact(const raft::CompactionPoint&) override { return false; }
  [[nodiscard]] raft::Index compaction_limit_keeping(std::uint64_t) override { return {}; }
  [[nodiscard]] bool copy_state(std::uint64_t, const std::string&) override { return false; }
  [[nodiscard]] bool submit_snapshot_job(SnapshotJob& job) override {
    if (draw_fault()) {
      return false;  // Simulates a full job queue.
    }
    if (const auto* write_job = std::get_if<WriteSnapshotPiece>(&job)) {
      if (write_job->offset_bytes == 0) {
        file.clear();
      }
      EXPECT_EQ(write_job->offset_bytes, file.size()) << "in order, without a gap";
      file += write_job->data.view();
      written_.push_back({.snapshot_id = write_job->snapshot_id, .end_bytes = file.size()});
    } else {
      finalize_job = std::get<FinalizeSnapshot>(job);
    }
    return true;
  }

  // Answers the pending requests, with random faults, and reports the completed disk writes to the receiver.
  void deliver_pending(SnapshotReceiver& receiver, SteadyTime now) {
    for (const SnapshotRequest& request : std::exchange(requests_, {})) {
      SnapshotPiece piece = piece_for(request);
      requested_bytes += piece.data.size_bytes();
      if (draw_fault()) {
        continue;
      }
      if (draw_fault()) {
        piece.data = base::Payload(std::string(piece.data.size_bytes(), 'x'));
      }
      receiver.on_piece(kSender, piece, now);
      if (draw_fault()) {
        receiver.on_piece(kSender, piece, now);
      }
    }
    for (const SnapshotPieceWritten& written : std::exchange(written_, {})) {
      receiver.on_piece_written(written, now);
    }
  }

  std::string file;
  std::optional<FinalizeSnapshot> finalize_job;
  std::size_t requested_bytes = 0;

 private:
  [[nodiscard]] bool draw_fault() { return random_() % 10 == 0; }
  [[nodiscard]] SnapshotPiece piece_for(const SnapshotRequest& request) const {
    const std::size_t offset = request.snapshot_id == 7 ? request.offset_bytes : 0;
    const std::string data = state_.substr(offset, kSnapshotPieceBytes);
    return {.snapshot_id = 7,
            .point = {.index = raft::Index(100), .term = raft::Term(2)},
            .size_bytes = state_.size(),
            .offset_bytes = offset,
            .checksum = base::crc32c(data),
            .data = base::Payload(data)};
  }

  std::mt19937_64 random_;
  const std::string state_;
  std::deque<SnapshotRequest> requests_;
  std::deque<SnapshotPieceWritten> written_;
};

TEST(SnapshotReceiver, ReceivesCompleteFileOverUnreliableLink) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    std::string state(12 * kSnapshotPieceBytes + 17, '\0');
    std::mt19937_64 random(seed);
    std::generate(state.begin(), state.end(), [&random] { return static_cast<char>(random()); });
    UnreliableSender sender(seed, state);
    SnapshotReceiver receiver(sender, [] { return std::string("state-2.db"); });
    SteadyTime now(1h);
    receiver.request_snapshot(kSender, raft::Index(90), now);
    for (int iteration = 0; iteration < 10'000 && !sender.finalize_job; ++iteration) {
      now += 100ms;
      sender.deliver_pending(receiver, now);
      receiver.tick(now);
    }
    ASSERT_TRUE(sender.finalize_job) << "seed " << seed;
    EXPECT_EQ(sender.finalize_job->file, "state-2.db");
    EXPECT_EQ(sender.finalize_job->point.index, raft::Index(100));
    EXPECT_TRUE(sender.file == state) << "seed " << seed;
    EXPECT_LT(sender.requested_bytes, 5 * state.size()) << "too many pieces were requested again";
  }
}

TEST(SnapshotReceiver, IgnoresSnapshotOlderThanRequired) {
  UnreliableSender sender(1, "state");
  SnapshotReceiver receiver(sender, [] { return std::string("state-2.db"); });
  SteadyTime now(1h);
  receiver.request_snapshot(kSender, raft::Index(101), now);
  for (int iteration = 0; iteration < 100; ++iteration) {
    now += 100ms;
    sender.deliver_pending(receiver, now);
    receiver.tick(now);
  }
  EXPECT_FALSE(sender.finalize_job);
  EXPECT_EQ(sender.file, "");
}

}  // namespace
}  // namespace parley::node
