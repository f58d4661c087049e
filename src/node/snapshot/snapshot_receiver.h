// SnapshotReceiver downloads a peer's state when this node cannot bring its own state up to date from the
// log.
//
// It requests the snapshot piece by piece, with a few requests in flight. If a piece is lost, it resumes from
// that piece. The complete file is then verified, synced and given its final name, after which the
// SnapshotManager installs it.
//
// Passive. Used only by the core loop, on the network thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "node/snapshot/snapshot_ports.h"
#include "node/util/steady_time.h"
#include "raft/types.h"

namespace parley::node {

class SnapshotTaker {
 public:
  // `next_file` returns the file name for the next received snapshot.
  SnapshotTaker(StatePorts& ports, std::function<std::string()> next_file)
      : ports_(ports), next_file_(std::move(next_file)) {}

  // Starts downloading a snapshot from `from` that has applied at least `min_index`. The caller repeats this
  // call for as long as it needs a snapshot. A running download switches to a different peer only after it
  // has stalled.
  void want(const raft::Member& from, raft::Index least, SteadyTime now);
  void on_piece(const raft::Member& from, SnapshotPiece piece, SteadyTime now);
  void on_kept(const PieceKept& kept, SteadyTime now);
  // Ends the transfer after the snapshot was finalized, so that another transfer can start.
  void done() { taking_ = std::monostate(); }
  // Abandons the transfer. The next one starts from the beginning and only after a pause, because the disk
  // may be full.
  void failed(SteadyTime now);
  void tick(SteadyTime now);

 private:
  struct Taking {
    raft::Member from;
    raft::Index least;
    std::uint64_t id = 0;  // The snapshot's id. Zero until the first piece arrives.
    raft::CompactionPoint point;
    std::uint64_t size_bytes = 0;
    std::uint64_t asked_bytes = 0;
    std::uint64_t came_bytes = 0;
    std::uint64_t kept_bytes = 0;
    SteadyTime asked_at;
    SteadyTime moved_at;
  };
  struct Placing {
    raft::Member from;
    SnapshotRequest refusal;  // Sent to `from` if the snapshot turns out to be unusable.
  };

  void ask(Taking& taking, SteadyTime now);
  void ask_again(Taking& taking, SteadyTime now);
  void place(const Taking& taking);
  void lack_room(std::uint64_t size_bytes, const std::string& why, SteadyTime now);

  StatePorts& ports_;
  const std::function<std::string()> next_file_;
  SteadyTime not_before_;  // After a failure, no transfer starts before this time.
  // The size of the last snapshot for which there was not enough free space.
  std::uint64_t lacked_bytes_ = 0;
  std::variant<std::monostate, Taking, Placing> taking_;
};

}  // namespace parley::node
