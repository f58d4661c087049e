#include "node/snapshot/download_window.h"

#include <algorithm>
#include <utility>

#include "node/peer/peer_message.h"

namespace parley::node {
namespace {

// A piece is *late* if its round trip takes more than 1.25 times the shortest round trip so far, plus this
// delay. Otherwise it is *prompt*. The factor allows for jitter.
constexpr std::chrono::milliseconds kToleratedQueueDelay{10};

}  // namespace

DownloadWindow::DownloadWindow(std::uint64_t size_bytes) : size_bytes_(size_bytes) {
  slots_.push_back(Slot{.is_in_flight = true, .requested_at = {}, .data = {}});
}

std::optional<std::uint64_t> DownloadWindow::next_request() const {
  if (in_flight_ >= static_cast<std::size_t>(window_pieces_)) {
    return std::nullopt;
  }
  // Request a lost piece first. If no piece is lost, request the first piece that has no slot yet.
  const auto lost =
      std::ranges::find_if(slots_, [](const Slot& slot) { return !slot.is_in_flight && slot.data.empty(); });
  const std::uint64_t offset_bytes =
      queued_bytes_ + static_cast<std::uint64_t>(lost - slots_.begin()) * kSnapshotPieceBytes;
  if (offset_bytes >= size_bytes_ || offset_bytes >= written_bytes_ + kMaxPieces * kSnapshotPieceBytes) {
    return std::nullopt;
  }
  return offset_bytes;
}

void DownloadWindow::on_requested(std::uint64_t offset_bytes, SteadyTime now) {
  const std::size_t index = (offset_bytes - queued_bytes_) / kSnapshotPieceBytes;
  if (index == slots_.size()) {
    slots_.push_back(Slot{.is_in_flight = true, .requested_at = now, .data = {}});
  } else {
    slots_[index].is_in_flight = true;
  }
  ++in_flight_;
}

bool DownloadWindow::on_piece(std::uint64_t offset_bytes, base::Payload data, SteadyTime now) {
  if (offset_bytes < queued_bytes_ || offset_bytes >= size_bytes_ ||
      offset_bytes % kSnapshotPieceBytes != 0 ||
      data.size_bytes() != std::min<std::uint64_t>(kSnapshotPieceBytes, size_bytes_ - offset_bytes)) {
    return false;
  }
  const std::size_t index = (offset_bytes - queued_bytes_) / kSnapshotPieceBytes;
  if (index >= slots_.size() || !slots_[index].data.empty()) {
    return false;
  }
  Slot& slot = slots_[index];
  slot.data = std::move(data);
  if (slot.requested_at) {
    adapt_to(now - *slot.requested_at);
  }
  if (std::exchange(slot.is_in_flight, false)) {
    --in_flight_;
  }
  return true;
}

// A late piece (see kToleratedQueueDelay) shrinks the window by half a piece, and a prompt piece enlarges it
// by one piece. A whole window of pieces arrives in one round trip, so the window can halve or double in that
// time. The window grows only if it is full, which means that as many requests are in flight as it allows.
// While the window is not full, the disk may be the bottleneck, so prompt pieces do not show that the link
// could carry more.
void DownloadWindow::adapt_to(SteadyTime::duration round_trip) {
  const SteadyTime::duration shortest = std::min(round_trip, shortest_round_trip_.value_or(round_trip));
  shortest_round_trip_ = shortest;
  if (round_trip > shortest + shortest / 4 + kToleratedQueueDelay) {
    window_pieces_ = std::max<double>(window_pieces_ - 0.5, kMinPieces);
  } else if (in_flight_ >= static_cast<std::size_t>(window_pieces_)) {
    window_pieces_ = std::min<double>(window_pieces_ + 1, kMaxPieces);
  }
}

void DownloadWindow::on_timeout() {
  if (in_flight_ == 0) {
    return;
  }
  for (Slot& slot : slots_) {
    slot.is_in_flight = false;
    slot.requested_at.reset();
  }
  in_flight_ = 0;
  // The link may have been replaced by one that takes another route, so measure it anew.
  window_pieces_ = kMinPieces;
  shortest_round_trip_.reset();
}

std::optional<DownloadWindow::Piece> DownloadWindow::next_write() const {
  if (slots_.empty() || slots_.front().data.empty()) {
    return std::nullopt;
  }
  return Piece{.offset_bytes = queued_bytes_, .data = slots_.front().data};
}

void DownloadWindow::on_write_queued() {
  queued_bytes_ += slots_.front().data.size_bytes();
  slots_.pop_front();
}

void DownloadWindow::on_written(std::uint64_t end_bytes) {
  // Ignore a write that ends beyond all writes that this object has queued. It belongs to an earlier attempt
  // to download the same snapshot.
  if (end_bytes <= queued_bytes_) {
    written_bytes_ = end_bytes;
  }
}

}  // namespace parley::node
