#include "client/transfer_window.h"

#include <algorithm>

namespace parley::client {
namespace {

constexpr std::size_t kUsualWindow = 4;
// A larger window would gain little for uploads. The node that receives a chunk must replicate it to its
// peers, and that node has at most 16 full chunks in flight to each peer (kDiskWindowBytes in
// blobs/upload_quorum_replicator.cc).
constexpr std::size_t kMaxWindow = 16;
constexpr std::chrono::milliseconds kSlowChunkTime{500};

}  // namespace

void TransferWindow::on_response(const ChunkTimes& times) {
  if (times.blocked > kSlowChunkTime) {
    size_ = 1;
    return;
  }
  size_ = std::clamp(times.call > kSlowChunkTime ? size_ - 1 : size_ + 1, kUsualWindow, kMaxWindow);
}

}  // namespace parley::client
