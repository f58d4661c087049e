// PieceRequestQueue holds the requests for pieces of one snapshot until the SnapshotSender may answer them.
//
// Pieces pass through the network thread, which also runs Raft, so a fast transfer would delay the writes of
// clients. While clients are writing, the queue therefore releases each receiver's requests one at a time and
// at a limited rate. To a receiver, this rate limit just looks like a slow link, so it also works with
// receivers that run an older release.
//
// Passive. Used only by the SnapshotSender.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>

#include "node/util/steady_time.h"
#include "raft/types.h"

namespace parley::node {

class PieceRequestQueue {
 public:
  struct Request {
    raft::Member from;
    std::uint64_t offset_bytes = 0;
  };

  // Queues the request, or drops it if this receiver already has DownloadWindow::kMaxPieces requests queued.
  void add(const Request& request, SteadyTime now);
  // Removes and returns a request that is due, if any. If `is_paced` is false, the rate limit does not apply.
  [[nodiscard]] std::optional<Request> take_due(bool is_paced, SteadyTime now);

 private:
  struct Receiver {
    std::deque<Request> requests;
    SteadyTime next_piece_at;
  };

  std::map<base::NodeId, Receiver> receivers_;
};

}  // namespace parley::node
