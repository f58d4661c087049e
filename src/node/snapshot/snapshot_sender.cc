#include "node/snapshot/snapshot_sender.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace parley::node {
namespace {

constexpr std::chrono::seconds kKeptUnasked{15};
constexpr std::chrono::seconds kPauseAfterCopy{5};
// The assumed speed at which a receiver verifies a complete snapshot. The receiver sends no requests during
// that time but needs the following log entries afterwards, so a large snapshot is kept longer.
constexpr std::uint64_t kVerifiedBytesPerSecond = 50ULL * 1000 * 1000;

std::chrono::seconds kept_unasked(std::uint64_t size_bytes) {
  return kKeptUnasked + std::chrono::seconds(size_bytes / kVerifiedBytesPerSecond);
}

}  // namespace

std::optional<SnapshotGiver::Hold> SnapshotGiver::hold() const {
  if (const auto* making = std::get_if<Making>(&copy_)) {
    return Hold{.after = making->after};
  }
  if (const auto* ready = std::get_if<Ready>(&copy_)) {
    return Hold{.after = ready->point.index, .size_bytes = ready->size_bytes};
  }
  return std::nullopt;
}

// If the job queue is full, the file stays until the next start deletes it.
void SnapshotGiver::remove(std::uint64_t id) {
  SnapshotJob job = DropState{file_of(id)};
  [[maybe_unused]] const bool taken = ports_.work_on_snapshot(job);
}

void SnapshotGiver::drop() {
  if (const auto* ready = std::get_if<Ready>(&copy_)) {
    remove(ready->id);
  }
  copy_ = std::monostate();
}

void SnapshotGiver::make(const raft::Core& core, SteadyTime now) {
  // Avoid attempts that are likely to fail again. Each one would use disk bandwidth and log another warning.
  if (now < not_before_ || (lacked_bytes_ > 0 && ports_.lacks_room(lacked_bytes_))) {
    return;
  }
  const std::uint64_t id = next_id_++;
  if (ports_.copy_state(id, file_of(id))) {
    // The snapshot's position is not known yet, but it cannot be before the log's current compaction point.
    copy_ = Making{.id = id, .after = core.compaction().index};
  }
}

void SnapshotGiver::on_request(const raft::Member& from, const SnapshotRequest& request,
                               const raft::Core& core, SteadyTime now) {
  if (std::holds_alternative<Making>(copy_)) {
    return;
  }
  auto* ready = std::get_if<Ready>(&copy_);
  // A request for the offset at the end of the file means that the receiver got the whole snapshot and could
  // not use it.
  const bool is_refused =
      ready != nullptr && request.snapshot_id == ready->id && request.offset_bytes >= ready->size_bytes;
  if (ready != nullptr &&
      (is_refused || ready->point.index < request.least || ready->point.index < core.compaction().index)) {
    drop();
    ready = nullptr;
  }
  if (ready == nullptr) {
    make(core, now);
    return;
  }
  ready->asked_at = now;
  const std::uint64_t offset_bytes = request.snapshot_id == ready->id ? request.offset_bytes : 0;
  SnapshotJob job = GivePiece{.to = from,
                              .file = file_of(ready->id),
                              .piece = {.snapshot_id = ready->id,
                                        .point = ready->point,
                                        .size_bytes = ready->size_bytes,
                                        .offset_bytes = std::min(offset_bytes, ready->size_bytes)}};
  // If the job queue is full, the receiver repeats its request.
  [[maybe_unused]] const bool taken = ports_.work_on_snapshot(job);
}

void SnapshotGiver::on_copied(const StateCopied& copied, std::optional<raft::CompactionPoint> point,
                              SteadyTime now) {
  const auto* making = std::get_if<Making>(&copy_);
  if (making == nullptr || making->id != copied.id) {
    return;
  }
  if (!point || copied.size_bytes == 0) {
    remove(copied.id);
    lacked_bytes_ = copied.position.is_none() ? copied.size_bytes : 0;
    copy_ = std::monostate();
    not_before_ = now + kPauseAfterCopy;
    return;
  }
  copy_ =
      Ready{.id = copied.id, .point = std::move(*point), .size_bytes = copied.size_bytes, .asked_at = now};
}

void SnapshotGiver::tick(SteadyTime now) {
  const auto* ready = std::get_if<Ready>(&copy_);
  if (ready != nullptr && now - ready->asked_at >= kept_unasked(ready->size_bytes)) {
    drop();
  }
}

}  // namespace parley::node
