#include "node/snapshot/snapshot_sender.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace parley::node {
namespace {

constexpr std::chrono::seconds kSnapshotIdleTimeout{15};
constexpr std::chrono::seconds kSnapshotCreateRetryDelay{5};
// The assumed speed at which a receiver verifies a complete snapshot. The receiver sends no requests while it
// verifies, so the sender adds the expected time of that check to the snapshot's idle timeout. Otherwise the
// sender could drop a large snapshot too early, and compact the log entries that the receiver needs next.
constexpr std::uint64_t kVerifiedBytesPerSecond = 50ULL * 1000 * 1000;

std::chrono::seconds snapshot_idle_timeout(std::uint64_t size_bytes) {
  return kSnapshotIdleTimeout + std::chrono::seconds(size_bytes / kVerifiedBytesPerSecond);
}

}  // namespace

std::optional<SnapshotSender::LogHold> SnapshotSender::log_hold() const {
  if (const auto* creating = std::get_if<Creating>(&snapshot_)) {
    return LogHold{.after = creating->after};
  }
  if (const auto* ready = std::get_if<Ready>(&snapshot_)) {
    return LogHold{.after = ready->point.index, .size_bytes = ready->size_bytes};
  }
  return std::nullopt;
}

// Queues the deletion of a snapshot's file. If the job queue is full, the file stays until the next purge
// round, or until the node restarts.
void SnapshotSender::delete_file(std::uint64_t id) {
  SnapshotJob job = DeleteStateFile{file_name(id)};
  if (!ports_.submit_snapshot_job(job)) {
    leftover_ids_.push_back(id);
  }
}

void SnapshotSender::delete_leftover_files() {
  for (const std::uint64_t id : std::exchange(leftover_ids_, {})) {
    delete_file(id);
  }
}

void SnapshotSender::drop_snapshot() {
  if (const auto* ready = std::get_if<Ready>(&snapshot_)) {
    delete_file(ready->id);
  }
  snapshot_ = std::monostate();
}

void SnapshotSender::create_snapshot(const raft::Core& core, SteadyTime now) {
  // After a failure to copy the state or to read the copy, do not start another copy until the retry delay
  // has passed and the disk has the space that was missing. A copy that fails again would only use disk
  // bandwidth and log another warning.
  if (now < retry_at_ || (needed_bytes_ > 0 && ports_.check_free_space(needed_bytes_))) {
    return;
  }
  const std::uint64_t id = next_id_++;
  if (ports_.copy_state(id, file_name(id))) {
    // The log must keep the entries after the snapshot's position. That position is not known yet, but it
    // cannot be before the log's current compaction point. Therefore keep all entries after that point.
    snapshot_ = Creating{.id = id, .after = core.compaction().index, .waiting = {}};
  }
}

void SnapshotSender::on_request(const raft::Member& from, const SnapshotRequest& request,
                                const raft::Core& core, SteadyTime now) {
  auto* ready = std::get_if<Ready>(&snapshot_);
  // A request for the offset at the end of the file means that the receiver got the whole snapshot and could
  // not use it.
  const bool was_rejected =
      ready != nullptr && request.snapshot_id == ready->id && request.offset_bytes >= ready->size_bytes;
  if (ready != nullptr && (was_rejected || ready->point.index < request.min_index ||
                           ready->point.index < core.compaction().index)) {
    drop_snapshot();
    ready = nullptr;
  }
  if (ready != nullptr) {
    ready->last_requested_at = now;
    const std::uint64_t offset_bytes = request.snapshot_id == ready->id ? request.offset_bytes : 0;
    ready->requests.add({.from = from, .offset_bytes = offset_bytes}, now);
    return;
  }
  if (std::holds_alternative<std::monostate>(snapshot_)) {
    create_snapshot(core, now);
  }
  if (auto* creating = std::get_if<Creating>(&snapshot_)) {
    creating->waiting.insert_or_assign(from.id, from);
  }
}

void SnapshotSender::send_due_pieces(raft::Index commit_index, SteadyTime now) {
  write_activity_.observe(commit_index, now);
  auto* ready = std::get_if<Ready>(&snapshot_);
  if (ready == nullptr) {
    return;
  }
  const bool is_paced = write_activity_.is_busy(now) && !ready->is_urgent;
  while (const auto request = ready->requests.take_due(is_paced, now)) {
    send_piece(request->from, *ready, request->offset_bytes);
  }
}

void SnapshotSender::send_piece(const raft::Member& to, const Ready& ready, std::uint64_t offset_bytes) {
  SnapshotJob job = ReadSnapshotPiece{.to = to,
                                      .file = file_name(ready.id),
                                      .piece = {.snapshot_id = ready.id,
                                                .point = ready.point,
                                                .size_bytes = ready.size_bytes,
                                                .offset_bytes = std::min(offset_bytes, ready.size_bytes)}};
  // A full job queue is ignored, because the receiver repeats a request that gets no response.
  [[maybe_unused]] const bool queued = ports_.submit_snapshot_job(job);
}

void SnapshotSender::on_copied(const StateCopied& copied, std::optional<raft::CompactionPoint> point,
                               SteadyTime now) {
  const auto* creating = std::get_if<Creating>(&snapshot_);
  if (creating == nullptr || creating->id != copied.id) {
    return;
  }
  if (!point || copied.size_bytes == 0) {
    delete_file(copied.id);
    needed_bytes_ = copied.position.is_none() ? copied.size_bytes : 0;
    snapshot_ = std::monostate();
    retry_at_ = now + kSnapshotCreateRetryDelay;
    return;
  }
  Ready ready{
      .id = copied.id, .point = std::move(*point), .size_bytes = copied.size_bytes, .last_requested_at = now};
  for (const auto& [id, peer] : creating->waiting) {
    send_piece(peer, ready, 0);
  }
  snapshot_ = std::move(ready);
}

void SnapshotSender::on_read_failed(const SnapshotReadFailed& failed, SteadyTime now) {
  const auto* ready = std::get_if<Ready>(&snapshot_);
  if (ready == nullptr || ready->id != failed.snapshot_id) {
    return;  // That snapshot has been discarded already.
  }
  spdlog::warn(
      "cannot read the snapshot that another node is downloading: {}; a new snapshot will be created. If "
      "this happens again, check the disk",
      failed.error);
  drop_snapshot();
  needed_bytes_ = 0;
  retry_at_ = now + kSnapshotCreateRetryDelay;
}

void SnapshotSender::tick(SteadyTime now) {
  auto* ready = std::get_if<Ready>(&snapshot_);
  if (ready == nullptr) {
    return;
  }
  // The receiver will need the log entries that follow the snapshot. Compaction keeps those entries only
  // until the log grows beyond its usual size limit plus the snapshot's size. If the transfer is still
  // running then, the receiver will need a second snapshot. To avoid this, speed up the transfer early: lift
  // the rate limit on pieces when those entries add up to half the snapshot's size.
  ready->is_urgent = ports_.compaction_limit_keeping(ready->size_bytes / 2) > ready->point.index;
  if (now - ready->last_requested_at >= snapshot_idle_timeout(ready->size_bytes)) {
    drop_snapshot();
  }
}

}  // namespace parley::node
