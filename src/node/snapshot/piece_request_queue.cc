#include "node/snapshot/piece_request_queue.h"

#include <algorithm>
#include <chrono>

#include "node/snapshot/download_window.h"

namespace parley::node {
namespace {

constexpr std::chrono::milliseconds kPacedPieceInterval{6};  // About 22 MB/s for each receiver.

}  // namespace

void PieceRequestQueue::add(const Request& request, SteadyTime now) {
  Receiver& receiver = receivers_[request.from.id];
  if (receiver.requests.empty()) {
    // Idle time earns no credit under the rate limit, so a receiver gets no burst of pieces after a pause.
    receiver.next_piece_at = std::max(receiver.next_piece_at, now);
  }
  if (receiver.requests.size() < DownloadWindow::kMaxPieces) {
    receiver.requests.push_back(request);
  }
}

std::optional<PieceRequestQueue::Request> PieceRequestQueue::take_due(bool is_paced, SteadyTime now) {
  for (auto& [id, receiver] : receivers_) {
    if (receiver.requests.empty() || (is_paced && now < receiver.next_piece_at)) {
      continue;
    }
    // The next piece is due one interval after this piece was due, even if this piece is taken late. A delay
    // in calling take_due() therefore does not lower the transfer rate.
    receiver.next_piece_at = std::min(receiver.next_piece_at, now) + kPacedPieceInterval;
    const Request request = receiver.requests.front();
    receiver.requests.pop_front();
    return request;
  }
  return std::nullopt;
}

}  // namespace parley::node
