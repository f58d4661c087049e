#include "node/snapshot/snapshot_receiver.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <utility>

#include "base/crc32c.h"

namespace parley::node {
namespace {

constexpr std::uint64_t kSnapshotWindow_bytes = 4 * kSnapshotPieceBytes;
constexpr std::chrono::milliseconds kSnapshotRequestTimeout{1000};
constexpr std::chrono::seconds kSnapshotReceiveRetryDelay{5};
// A download may switch to another sender after this long without progress. It is not restarted with the same
// sender, because that sender may need a long time to create the snapshot.
constexpr std::chrono::seconds kSnapshotStallTimeout{5};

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
  Download& download = transfer_.emplace<Download>(Download{
      .from = from, .min_index = min_index, .point = {}, .last_request_at = now, .last_progress_at = now});
  resend_requests(download, now);
}

// Requests pieces until the requests are kSnapshotWindow_bytes ahead of what is written to disk. The sender
// answers each request with one piece, in order. Only the first piece is requested until the snapshot's id
// and size are known.
void SnapshotReceiver::send_requests(Download& download, SteadyTime now) {
  const bool is_size_known = download.id != 0;
  while (download.requested_bytes < (is_size_known ? download.size_bytes : 1) &&
         download.requested_bytes < download.written_bytes + kSnapshotWindow_bytes) {
    download.last_request_at = now;
    if (!ports_.send(download.from.id, SnapshotRequest{.snapshot_id = download.id,
                                                       .min_index = download.min_index,
                                                       .offset_bytes = download.requested_bytes})) {
      return;
    }
    download.requested_bytes += kSnapshotPieceBytes;
  }
}

void SnapshotReceiver::resend_requests(Download& download, SteadyTime now) {
  download.last_request_at = now;
  download.requested_bytes = download.received_bytes;
  send_requests(download, now);
}

void SnapshotReceiver::on_piece(const raft::Member& from, SnapshotPiece piece, SteadyTime now) {
  auto* download = std::get_if<Download>(&transfer_);
  if (download == nullptr || download->from != from) {
    return;
  }
  if (piece.snapshot_id != download->id) {
    // This is the first piece received, or the sender has replaced its snapshot. Start from offset 0.
    if (piece.offset_bytes != 0 || piece.size_bytes == 0 || piece.point.index < download->min_index) {
      return;
    }
    if (const auto space_error = ports_.check_free_space(piece.size_bytes)) {
      abort_for_lack_of_space(piece.size_bytes, *space_error, now);
      return;
    }
    *download = {.from = from,
                 .min_index = download->min_index,
                 .id = piece.snapshot_id,
                 .point = piece.point,
                 .size_bytes = piece.size_bytes,
                 .requested_bytes = kSnapshotPieceBytes,
                 .last_request_at = now,
                 .last_progress_at = now};
  }
  const std::size_t size_bytes = piece.data.size_bytes();
  const bool is_next = piece.offset_bytes == download->received_bytes && size_bytes > 0;
  if (!is_next || piece.size_bytes != download->size_bytes ||
      base::crc32c(piece.data.view()) != piece.checksum) {
    return;  // tick() requests the missing piece again.
  }
  SnapshotJob job = WriteSnapshotPiece{
      .snapshot_id = download->id, .offset_bytes = piece.offset_bytes, .data = std::move(piece.data)};
  if (ports_.submit_snapshot_job(job)) {
    download->received_bytes += size_bytes;
    download->last_progress_at = now;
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
  if (download == nullptr || written.snapshot_id != download->id) {
    return;
  }
  download->written_bytes = written.end_bytes;
  if (download->written_bytes == download->size_bytes) {
    finalize(*download);
  } else {
    send_requests(*download, now);
  }
}

void SnapshotReceiver::finalize(const Download& download) {
  SnapshotJob job = FinalizeSnapshot{.file = next_file_(), .point = download.point};
  if (ports_.submit_snapshot_job(job)) {
    transfer_ = Finalizing{.from = download.from,
                           .rejection = {.snapshot_id = download.id,
                                         .min_index = download.min_index,
                                         .offset_bytes = download.size_bytes}};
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

void SnapshotReceiver::tick(SteadyTime now) {
  auto* download = std::get_if<Download>(&transfer_);
  if (download == nullptr || now - download->last_request_at < kSnapshotRequestTimeout ||
      now - download->last_progress_at < kSnapshotRequestTimeout) {
    return;
  }
  if (download->id != 0 && download->written_bytes == download->size_bytes) {
    finalize(*download);
  } else {
    resend_requests(*download, now);
  }
}

}  // namespace parley::node
