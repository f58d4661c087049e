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

const raft::Member kGiver{base::NodeId(2), base::Incarnation(2)};

// Simulates the sender, the receiver's disk and the link between the nodes. The seed determines the faults.
class World final : public StatePorts {
 public:
  explicit World(std::uint64_t seed, std::string state) : random_(seed), state_(std::move(state)) {}

  [[nodiscard]] bool send(base::NodeId to, PeerMessage message) override {
    EXPECT_EQ(to, kGiver.id);
    requests_.push_back(std::get<SnapshotRequest>(message));
    return true;
  }
  [[nodiscard]] bool compact(const raft::CompactionPoint&) override { return false; }
  [[nodiscard]] raft::Index last_before_newest(std::uint64_t) override { return {}; }
  [[nodiscard]] bool copy_state(std::uint64_t, const std::string&) override { return false; }
  [[nodiscard]] bool work_on_snapshot(SnapshotJob& job) override {
    if (is_bad()) {
      return false;  // Simulates a full job queue.
    }
    if (const auto* keep = std::get_if<KeepPiece>(&job)) {
      if (keep->offset_bytes == 0) {
        file.clear();
      }
      EXPECT_EQ(keep->offset_bytes, file.size()) << "in order, without a gap";
      file += keep->data.view();
      kept_.push_back({.snapshot_id = keep->snapshot_id, .end_bytes = file.size()});
    } else {
      placed = std::get<PlaceState>(job);
    }
    return true;
  }

  // Answers the pending requests, with random faults, and reports the completed disk writes to the receiver.
  void pass_on(SnapshotTaker& taker, SteadyTime now) {
    for (const SnapshotRequest& request : std::exchange(requests_, {})) {
      SnapshotPiece piece = answer(request);
      asked_bytes += piece.data.size_bytes();
      if (is_bad()) {
        continue;
      }
      if (is_bad()) {
        piece.data = base::Payload(std::string(piece.data.size_bytes(), 'x'));
      }
      taker.on_piece(kGiver, piece, now);
      if (is_bad()) {
        taker.on_piece(kGiver, piece, now);
      }
    }
    for (const PieceKept& kept : std::exchange(kept_, {})) {
      taker.on_kept(kept, now);
    }
  }

  std::string file;
  std::optional<PlaceState> placed;
  std::size_t asked_bytes = 0;

 private:
  [[nodiscard]] bool is_bad() { return random_() % 10 == 0; }
  [[nodiscard]] SnapshotPiece answer(const SnapshotRequest& request) const {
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
  std::deque<PieceKept> kept_;
};

TEST(SnapshotReceiver, ReceivesCompleteFileOverUnreliableLink) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    std::string state(12 * kSnapshotPieceBytes + 17, '\0');
    std::mt19937_64 random(seed);
    std::generate(state.begin(), state.end(), [&random] { return static_cast<char>(random()); });
    World world(seed, state);
    SnapshotTaker taker(world, [] { return std::string("state-2.db"); });
    SteadyTime now(1h);
    taker.want(kGiver, raft::Index(90), now);
    for (int turn = 0; turn < 10'000 && !world.placed; ++turn) {
      now += 100ms;
      world.pass_on(taker, now);
      taker.tick(now);
    }
    ASSERT_TRUE(world.placed) << "seed " << seed;
    EXPECT_EQ(world.placed->file, "state-2.db");
    EXPECT_EQ(world.placed->point.index, raft::Index(100));
    EXPECT_TRUE(world.file == state) << "seed " << seed;
    EXPECT_LT(world.asked_bytes, 5 * state.size()) << "it goes on from where it was";
  }
}

TEST(SnapshotReceiver, IgnoresSnapshotOlderThanRequired) {
  World world(1, "state");
  SnapshotTaker taker(world, [] { return std::string("state-2.db"); });
  SteadyTime now(1h);
  taker.want(kGiver, raft::Index(101), now);
  for (int turn = 0; turn < 100; ++turn) {
    now += 100ms;
    world.pass_on(taker, now);
    taker.tick(now);
  }
  EXPECT_FALSE(world.placed);
  EXPECT_EQ(world.file, "");
}

}  // namespace
}  // namespace parley::node
