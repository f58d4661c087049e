// SnapshotSender sends this node's state to peers that cannot catch up from the log.
//
// The first request creates a snapshot, which then serves all peers. The snapshot is deleted when no peer has
// requested it for a while. Until then the log keeps the entries after the snapshot, within the limits of the
// LogCompactor, because otherwise a receiver would immediately need another snapshot.
//
// While clients are writing, the pieces are sent at a limited rate (see PieceRequestQueue), so that the
// transfer does not delay those writes. The rate limit is lifted if the log has grown too much since the
// snapshot, so that the transfer can finish before compaction deletes the entries that the receiver needs
// next.
//
// Passive. Used only on the core thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "node/snapshot/piece_request_queue.h"
#include "node/snapshot/snapshot_ports.h"
#include "node/util/steady_time.h"
#include "node/util/write_activity.h"
#include "raft/core.h"

namespace parley::node {

class SnapshotSender {
 public:
  // `first_id` is the id of the first snapshot. It must be random, so that a receiver never combines pieces
  // of snapshots from different process runs.
  SnapshotSender(SnapshotPorts& ports, std::uint64_t first_id) : ports_(ports), next_id_(first_id) {}

  void on_request(const raft::Member& from, const SnapshotRequest& request, const raft::Core& core,
                  SteadyTime now);
  // Handles the result of copying the state. `point` is the copy's position in the log, or nullopt if the
  // copy is unusable.
  void on_copied(const StateCopied& copied, std::optional<raft::CompactionPoint> point, SteadyTime now);
  // Discards a snapshot whose file cannot be read, so that a later request creates a new snapshot. Otherwise
  // the receiver's repeated requests would keep the unreadable file in use.
  void on_read_failed(const SnapshotReadFailed& failed, SteadyTime now);
  // Sends as many requested pieces as the rate limit allows. Call it in every iteration of the core loop.
  void send_due_pieces(raft::Index commit_index, SteadyTime now);
  void tick(SteadyTime now);
  // Repeats the deletions that did not fit into the job queue.
  void delete_leftover_files();

  // Asks the LogCompactor to keep the entries after `after`, for a snapshot that exists or is being created.
  struct LogHold {
    raft::Index after;
    std::uint64_t size_bytes = 0;
  };
  [[nodiscard]] std::optional<LogHold> log_hold() const;

 private:
  struct Creating {
    std::uint64_t id = 0;
    raft::Index after;
    // The peers that have asked for the snapshot. As soon as the snapshot is ready, the sender sends them its
    // first piece. Otherwise they would get nothing until they repeat their requests after a timeout.
    std::map<base::NodeId, raft::Member> waiting;
  };
  struct Ready {
    std::uint64_t id = 0;
    raft::CompactionPoint point;
    std::uint64_t size_bytes = 0;
    SteadyTime last_requested_at;
    PieceRequestQueue requests{};
    // True if the log has grown so much since the snapshot that the rate limit on pieces no longer applies.
    bool is_urgent = false;
  };

  void create_snapshot(const raft::Core& core, SteadyTime now);
  void send_piece(const raft::Member& to, const Ready& ready, std::uint64_t offset_bytes);
  void drop_snapshot();
  void delete_file(std::uint64_t id);
  [[nodiscard]] static std::string file_name(std::uint64_t id) {
    return "copy-" + std::to_string(id) + ".db";
  }

  SnapshotPorts& ports_;
  std::uint64_t next_id_;
  std::variant<std::monostate, Creating, Ready> snapshot_;
  WriteActivity write_activity_;
  SteadyTime retry_at_;  // After a failure, no snapshot is created before this time.
  // The size of the last snapshot that failed, if the cause was a lack of free space. Otherwise zero.
  std::uint64_t needed_bytes_ = 0;
  std::vector<std::uint64_t> leftover_ids_;
};

}  // namespace parley::node
