// SnapshotManager coordinates log compaction, sending snapshots and installing snapshots (docs/protocol.md,
// rules 7 and 8).
//
// It compacts old entries once their effects are synced to the state file, and sends a snapshot to any peer
// that needs compacted entries. When this node needs a snapshot, it downloads one and installs it in one of
// two ways:
// - A snapshot that is ahead of the node's committed entries is installed through Raft, and the log restarts
//   after it.
// - Any other snapshot can still replace an unusable state. The log then keeps its entries, and only records
//   the name of the new state file.
//
// Passive. Used only by the core loop, on the network thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "node/apply/applier.h"
#include "node/log/raft_log.h"
#include "node/snapshot/log_compactor.h"
#include "node/snapshot/snapshot_ports.h"
#include "node/snapshot/snapshot_receiver.h"
#include "node/snapshot/snapshot_sender.h"

namespace parley::node {

class StateKeeper {
 public:
  // `state_file` is the name of the current state file as the log records it. `first_id` is a random id for
  // the first snapshot that this node sends.
  StateKeeper(RaftLog& log, StatePorts& ports, const ApplyProgress& progress, LogRetention retention,
              std::string state_file, std::uint64_t first_id);

  // `bootstrap` is entry 1, or nullopt while the log is empty. `may_compact` is true if all members run a
  // release that supports compaction. `can_leader_send` is true if the leader's release can send snapshots.
  void tick(const std::optional<raft::Founding>& founding, bool may_compact, bool can_leader_give,
            SteadyTime now);
  // Requests a snapshot because the leader has compacted entries that this node needs.
  void want(const raft::SnapshotWanted& wanted, SteadyTime now) {
    is_wanted_by_log_ = true;
    taker_.want(wanted.from, wanted.point.index, now);
  }
  void on_trouble(const ApplyTrouble& trouble) { trouble_ = trouble; }
  void room_is(Space room) { keeper_.room_is(room); }

  void on_request(const raft::Member& from, const SnapshotRequest& request, SteadyTime now) {
    giver_.on_request(from, request, log_.core(), now);
  }
  void on_piece(const raft::Member& from, SnapshotPiece piece, SteadyTime now) {
    taker_.on_piece(from, std::move(piece), now);
  }
  void on_copied(const StateCopied& copied, const raft::Founding& founding, SteadyTime now);
  void on_kept(const PieceKept& kept, SteadyTime now) { taker_.on_kept(kept, now); }
  void on_failed(SteadyTime now) { taker_.failed(now); }
  // Installs a received and verified snapshot, or deletes it if it is not needed. Returns true if the log now
  // restarts after the snapshot. The snapshot then includes all committed entries that are still waiting to
  // be applied.
  [[nodiscard]] bool on_placed(const StatePlaced& placed);

  // Returns the position of the last snapshot that this node received.
  [[nodiscard]] raft::Index taken() const { return taken_; }
  // Returns true while the switch to a new state is not yet durable in the log. No work may be passed to the
  // apply thread during that time.
  [[nodiscard]] bool is_switching() const { return change_ && !log_.is_install_stored(); }
  // Returns a pending switch to a new state exactly once. The caller must pass it to the apply thread before
  // any later entry.
  [[nodiscard]] std::optional<StateChange> take_change();

 private:
  [[nodiscard]] std::optional<raft::CompactionPoint> point_at(raft::Index index,
                                                              const raft::Founding& founding) const;
  void compact(const raft::Founding& founding);
  void use_spare();
  void drop(const std::string& file);
  void replace_file();
  void use(const std::string& file, raft::Index position);

  RaftLog& log_;
  StatePorts& ports_;
  const ApplyProgress& progress_;
  LogKeeper keeper_;
  SnapshotGiver giver_;
  SnapshotTaker taker_;
  std::string state_file_;   // The current state file, as the log records it.
  std::string newest_file_;  // The last name that was assigned to a state file.
  ApplyTrouble trouble_;
  // A received snapshot that will replace an unusable state without restarting the log.
  std::optional<raft::CompactionPoint> spare_;
  std::optional<StateChange> change_;
  raft::Index taken_;
  std::string replaced_file_;    // The state file that `pending_switch_` replaces.
  bool keeps_replaced_ = false;  // Whether to keep that file for inspection instead of deleting it.
  bool may_compact_ = false;
  // Raft has asked for a snapshot, because the leader has compacted entries that this node needs.
  bool is_wanted_by_log_ = false;
  SteadyTime next_compaction_;
};

}  // namespace parley::node
