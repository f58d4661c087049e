#include "node/snapshot/snapshot_receiver.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/crc32c.h"
#include "node/storage/snapshot_files.h"

namespace parley::node {
namespace {

constexpr std::chrono::milliseconds kSnapshotRequestTimeout{1000};
constexpr std::chrono::seconds kSnapshotReceiveRetryDelay{5};
// A download may switch to another sender after this long without progress. It is not restarted with the same
// sender, because that sender may need a long time to create the snapshot.
constexpr std::chrono::seconds kSnapshotStallTimeout{5};
constexpr std::chrono::minutes kDownloadAbandonedAfter{10};

}  // namespace

void SnapshotReceiver::request_snapshot(const raft::Member& from, raft::Index min_index, SteadyTime now) {
  if (std::holds_alternative<Finalizing>(transfer_) || now < retry_at_ ||
      (needed_bytes_ > 0 && ports_.check_free_space(needed_bytes_))) {
    return;
  }
  if (const auto* download = std::get_if<Download>(&transfer_);
      download != nullptr &&
      (download->from == from || now - download->last_progress_at < kSnapshotStallTimeout)) {
    return;
  }
  Download& download = transfer_.emplace<Download>(Download{.from = from,
                                                            .min_index = min_index,
                                                            .point = {},
                                                            .window = {},
                                                            .last_request_at = now,
                                                            .last_progress_at = now});
  request_first_piece(download, now);
}

// Only the first piece can be requested until the snapshot's id and size are known.
void SnapshotReceiver::request_first_piece(Download& download, SteadyTime now) {
  download.last_request_at = now;
  // If the request cannot be sent, tick() repeats it.
  [[maybe_unused]] const bool sent = send_request(download, 0, now);
}

bool SnapshotReceiver::send_request(Download& download, std::uint64_t offset_bytes, SteadyTime now) {
  const SnapshotRequest request{
      .snapshot_id = download.id, .min_index = download.min_index, .offset_bytes = offset_bytes};
  if (!ports_.send(download.from.id, request)) {
    return false;
  }
  download.last_request_at = now;
  return true;
}

// Queues as many disk writes of received pieces, and as many requests for further pieces, as possible. If a
// queue is full, the next call of this function does the rest. Finalizes the snapshot file once it is
// complete. This function may destroy `download`, so the caller must not use it again.
void SnapshotReceiver::advance(Download& download, DownloadWindow& window, SteadyTime now) {
  while (auto piece = window.next_write()) {
    SnapshotJob job = WriteSnapshotPiece{
        .snapshot_id = download.id, .offset_bytes = piece->offset_bytes, .data = std::move(piece->data)};
    if (!ports_.submit_snapshot_job(job)) {
      break;
    }
    window.on_write_queued();
  }
  while (const auto offset_bytes = window.next_request()) {
    if (!send_request(download, *offset_bytes, now)) {
      break;
    }
    window.on_requested(*offset_bytes, now);
  }
  if (window.is_complete()) {
    finalize(download, window.size_bytes());
  }
}

void SnapshotReceiver::on_piece(const raft::Member& from, SnapshotPiece piece, SteadyTime now) {
  auto* download = std::get_if<Download>(&transfer_);
  if (download == nullptr || download->from != from || base::crc32c(piece.data.view()) != piece.checksum) {
    return;  // tick() requests a damaged piece again.
  }
  if (!download->window || piece.snapshot_id != download->id) {
    // This is the first piece received, or the sender has replaced its snapshot. Start from offset 0.
    if (piece.offset_bytes != 0 || piece.size_bytes == 0 || piece.point.index < download->min_index) {
      return;
    }
    if (const auto space_error = ports_.check_free_space(piece.size_bytes)) {
      abort_for_lack_of_space(piece.size_bytes, *space_error, now);
      return;
    }
    download->id = piece.snapshot_id;
    download->point = piece.point;
    download->window.emplace(piece.size_bytes);
  }
  DownloadWindow& window = *download->window;
  if (piece.size_bytes == window.size_bytes() &&
      window.on_piece(piece.offset_bytes, std::move(piece.data), now)) {
    download->last_progress_at = now;
    advance(*download, window, now);
  }
}

// Abandons the download, because the snapshot does not fit on the disk. No snapshot is requested again until
// there is enough free space, because each attempt can make the sender copy its whole state.
void SnapshotReceiver::abort_for_lack_of_space(std::uint64_t size_bytes, const std::string& reason,
                                               SteadyTime now) {
  spdlog::warn("cannot receive a snapshot: {}", reason);
  needed_bytes_ = size_bytes;
  transfer_ = std::monostate();
  retry_at_ = now + kSnapshotReceiveRetryDelay;
}

void SnapshotReceiver::on_piece_written(const SnapshotPieceWritten& written, SteadyTime now) {
  auto* download = std::get_if<Download>(&transfer_);
  if (download == nullptr || !download->window || written.snapshot_id != download->id) {
    return;
  }
  download->window->on_written(written.end_bytes);
  advance(*download, *download->window, now);
}

void SnapshotReceiver::finalize(const Download& download, std::uint64_t size_bytes) {
  SnapshotJob job = FinalizeSnapshot{.file = next_file_(), .point = download.point};
  if (ports_.submit_snapshot_job(job)) {
    transfer_ = Finalizing{
        .from = download.from,
        .rejection = {
            .snapshot_id = download.id, .min_index = download.min_index, .offset_bytes = size_bytes}};
  }
}

void SnapshotReceiver::on_failed(SteadyTime now) {
  if (const auto* finalizing = std::get_if<Finalizing>(&transfer_)) {
    // Report to the sender that its snapshot is unusable. If this rejection is lost, the sender offers the
    // same snapshot once more.
    [[maybe_unused]] const bool sent = ports_.send(finalizing->from.id, finalizing->rejection);
  }
  transfer_ = std::monostate();
  retry_at_ = now + kSnapshotReceiveRetryDelay;
}

void SnapshotReceiver::delete_abandoned_download(SteadyTime now) {
  if (const auto* download = std::get_if<Download>(&transfer_);
      download != nullptr && now - download->last_progress_at >= kDownloadAbandonedAfter) {
    transfer_ = std::monostate();
  }
  if (std::holds_alternative<std::monostate>(transfer_)) {
    // If the job queue is full, the next purge round deletes the file.
    SnapshotJob job = DeleteStateFile{std::string(kIncomingSnapshotFile)};
    [[maybe_unused]] const bool queued = ports_.submit_snapshot_job(job);
  }
}

void SnapshotReceiver::tick(SteadyTime now) {
  auto* download = std::get_if<Download>(&transfer_);
  if (download == nullptr) {
    return;
  }
  const bool has_timed_out =
      now - std::max(download->last_request_at, download->last_progress_at) >= kSnapshotRequestTimeout;
  if (download->window) {
    if (has_timed_out) {
      download->window->on_timeout();
    }
    advance(*download, *download->window, now);
  } else if (has_timed_out) {
    request_first_piece(*download, now);
  }
}

}  // namespace parley::node
