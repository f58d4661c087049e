#include "node/snapshot/snapshot_receiver.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <utility>

#include "base/crc32c.h"

namespace parley::node {
namespace {

constexpr std::uint64_t kAskedAhead_bytes = 4 * kSnapshotPieceBytes;
constexpr std::chrono::milliseconds kAskAgain{1000};
constexpr std::chrono::seconds kPauseAfterTaking{5};
// A download switches to another peer after this long without progress. The same peer is never timed out,
// because creating a snapshot can take long.
constexpr std::chrono::seconds kGivenUp{5};

}  // namespace

void SnapshotTaker::want(const raft::Member& from, raft::Index least, SteadyTime now) {
  if (std::holds_alternative<Placing>(taking_) || now < not_before_ ||
      (lacked_bytes_ > 0 && ports_.lacks_room(lacked_bytes_))) {
    return;
  }
  if (const auto* taking = std::get_if<Taking>(&taking_);
      taking != nullptr && (taking->from == from || now - taking->moved_at < kGivenUp)) {
    return;
  }
  Taking& taking = taking_.emplace<Taking>(
      Taking{.from = from, .least = least, .point = {}, .asked_at = now, .moved_at = now});
  ask_again(taking, now);
}

// Sends requests until the window is full. The sender answers each request with one piece, in order. Only the
// first piece is requested until the snapshot's id and size are known.
void SnapshotTaker::ask(Taking& taking, SteadyTime now) {
  const bool is_known = taking.id != 0;
  while (taking.asked_bytes < (is_known ? taking.size_bytes : 1) &&
         taking.asked_bytes < taking.kept_bytes + kAskedAhead_bytes) {
    taking.asked_at = now;
    if (!ports_.send(taking.from.id, SnapshotRequest{.snapshot_id = taking.id,
                                                     .least = taking.least,
                                                     .offset_bytes = taking.asked_bytes})) {
      return;
    }
    taking.asked_bytes += kSnapshotPieceBytes;
  }
}

void SnapshotTaker::ask_again(Taking& taking, SteadyTime now) {
  taking.asked_at = now;
  taking.asked_bytes = taking.came_bytes;
  ask(taking, now);
}

void SnapshotTaker::on_piece(const raft::Member& from, SnapshotPiece piece, SteadyTime now) {
  auto* taking = std::get_if<Taking>(&taking_);
  if (taking == nullptr || taking->from != from) {
    return;
  }
  if (piece.snapshot_id != taking->id) {
    // This is the first piece received, or the sender has replaced its snapshot. Start from offset 0.
    if (piece.offset_bytes != 0 || piece.size_bytes == 0 || piece.point.index < taking->least) {
      return;
    }
    if (const auto lacking = ports_.lacks_room(piece.size_bytes)) {
      lack_room(piece.size_bytes, *lacking, now);
      return;
    }
    *taking = {.from = from,
               .least = taking->least,
               .id = piece.snapshot_id,
               .point = piece.point,
               .size_bytes = piece.size_bytes,
               .asked_bytes = kSnapshotPieceBytes,
               .asked_at = now,
               .moved_at = now};
  }
  const std::size_t size_bytes = piece.data.size_bytes();
  const bool is_next = piece.offset_bytes == taking->came_bytes && size_bytes > 0;
  if (!is_next || piece.size_bytes != taking->size_bytes ||
      base::crc32c(piece.data.view()) != piece.checksum) {
    return;  // tick() requests the missing piece again.
  }
  SnapshotJob job =
      KeepPiece{.snapshot_id = taking->id, .offset_bytes = piece.offset_bytes, .data = std::move(piece.data)};
  if (ports_.work_on_snapshot(job)) {
    taking->came_bytes += size_bytes;
    taking->moved_at = now;
  }
}

// No snapshot is requested again until there is enough free space, because each attempt can make the sender
// copy its whole state.
void SnapshotTaker::lack_room(std::uint64_t size_bytes, const std::string& why, SteadyTime now) {
  spdlog::warn("the state of another node is not taken: {}", why);
  lacked_bytes_ = size_bytes;
  taking_ = std::monostate();
  not_before_ = now + kPauseAfterTaking;
}

void SnapshotTaker::on_kept(const PieceKept& kept, SteadyTime now) {
  auto* taking = std::get_if<Taking>(&taking_);
  if (taking == nullptr || kept.snapshot_id != taking->id) {
    return;
  }
  taking->kept_bytes = kept.end_bytes;
  if (taking->kept_bytes == taking->size_bytes) {
    place(*taking);
  } else {
    ask(*taking, now);
  }
}

void SnapshotTaker::place(const Taking& taking) {
  SnapshotJob job = PlaceState{.file = next_file_(), .point = taking.point};
  if (ports_.work_on_snapshot(job)) {
    taking_ = Placing{
        .from = taking.from,
        .refusal = {.snapshot_id = taking.id, .least = taking.least, .offset_bytes = taking.size_bytes}};
  }
}

void SnapshotTaker::failed(SteadyTime now) {
  if (const auto* placing = std::get_if<Placing>(&taking_)) {
    // If this message is lost, the sender offers the same snapshot once more.
    [[maybe_unused]] const bool sent = ports_.send(placing->from.id, placing->refusal);
  }
  taking_ = std::monostate();
  not_before_ = now + kPauseAfterTaking;
}

void SnapshotTaker::tick(SteadyTime now) {
  auto* taking = std::get_if<Taking>(&taking_);
  if (taking == nullptr || now - taking->asked_at < kAskAgain || now - taking->moved_at < kAskAgain) {
    return;
  }
  if (taking->id != 0 && taking->kept_bytes == taking->size_bytes) {
    place(*taking);
  } else {
    ask_again(*taking, now);
  }
}

}  // namespace parley::node
