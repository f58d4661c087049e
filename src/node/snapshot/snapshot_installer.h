// SnapshotInstaller replaces this node's state with a peer's snapshot (docs/protocol.md, rules 7 and 8).
//
// When this node needs a snapshot, the installer downloads one through its SnapshotReceiver, and installs it
// in one of two ways:
// - A snapshot that is ahead of the node's committed entries is normally installed through Raft. The log then
//   begins with the entry that follows the snapshot's position.
// - A snapshot that is not installed through Raft can still replace an unusable state, provided that the
//   snapshot is not older than the log's compaction point. The log then keeps its entries, and only records
//   the name of the new state file.
//
// Passive. Used only on the core thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/apply/applier.h"
#include "node/log/raft_log.h"
#include "node/snapshot/snapshot_ports.h"
#include "node/snapshot/snapshot_receiver.h"

namespace parley::node {

class SnapshotInstaller {
 public:
  // `state_file` is the name of the current state file as the log records it.
  SnapshotInstaller(RaftLog& log, SnapshotPorts& ports, const ApplyProgress& progress,
                    std::string state_file);

  // Requests a snapshot if the state is unusable and the log cannot repair it. Also advances a running
  // download.
  // - `may_compact` is true if all members are known or assumed to run a release that supports compaction.
  //   install_snapshot() uses this value later, because installing a snapshot compacts the log.
  // - `can_leader_send` is true if the leader's release can send snapshots. If it is false, this method
  //   requests no snapshot.
  void tick(bool is_bootstrapped, bool may_compact, bool can_leader_send, SteadyTime now);
  // Requests a snapshot because the leader has compacted entries that this node needs.
  void request_snapshot(const raft::SnapshotWanted& wanted, SteadyTime now) {
    is_requested_by_raft_ = true;
    receiver_.request_snapshot(wanted.from, wanted.point.index, now);
  }
  void on_apply_health(const ApplyHealth& health) { apply_health_ = health; }

  void on_piece(const raft::Member& from, SnapshotPiece piece, SteadyTime now) {
    receiver_.on_piece(from, std::move(piece), now);
  }
  void on_piece_written(const SnapshotPieceWritten& written, SteadyTime now) {
    receiver_.on_piece_written(written, now);
  }
  void on_receive_failed(SteadyTime now) { receiver_.on_failed(now); }
  // Deletes an abandoned download, and submits the clean-up jobs that did not fit into the job queue.
  void delete_leftover_files(SteadyTime now);
  // Installs a received and verified snapshot, or deletes it if it is not needed. Returns true if the Raft
  // core accepted the snapshot, so that the log now begins after the snapshot. In that case the snapshot
  // includes all committed entries that are still waiting to be applied.
  [[nodiscard]] bool install_snapshot(const SnapshotFinalized& finalized);

  // Returns the name of the current state file, as the log records it.
  [[nodiscard]] const std::string& state_file() const { return state_file_; }
  // Returns true from the time a snapshot is accepted until it is passed to the apply thread.
  [[nodiscard]] bool is_installing() const { return pending_switch_ || replacement_; }
  // Returns the position of the last snapshot that this node received.
  [[nodiscard]] raft::Index last_received_index() const { return last_received_index_; }
  // Returns true while a snapshot that was installed through Raft is not yet durable in the log. No work may
  // be passed to the apply thread during that time. The other way to install a snapshot, which only replaces
  // an unusable state (see the top of this file), causes no such wait.
  [[nodiscard]] bool is_switching() const { return pending_switch_ && !log_.is_install_stored(); }
  // Removes and returns the pending StateSwitch, or nullopt if there is none or is_switching() is true. The
  // caller must pass it to the apply thread before any log entry that follows the snapshot.
  [[nodiscard]] std::optional<StateSwitch> take_pending_switch();

 private:
  void try_install_replacement();
  // Submits a job that deletes or quarantines a state file. If the job queue is full, the job waits for the
  // next call of delete_leftover_files().
  void clean_up(SnapshotJob job);
  void retire_replaced_file();
  void begin_switch(const std::string& file, raft::Index position);

  RaftLog& log_;
  SnapshotPorts& ports_;
  const ApplyProgress& progress_;
  SnapshotReceiver receiver_;
  std::string state_file_;   // The current state file, as the log records it.
  std::string newest_file_;  // The last name that was assigned to a state file.
  ApplyHealth apply_health_;
  // A received snapshot that will replace an unusable state while the log keeps its entries.
  std::optional<raft::CompactionPoint> replacement_;
  std::optional<StateSwitch> pending_switch_;
  raft::Index last_received_index_;
  std::string replaced_file_;          // The state file that `pending_switch_` replaces.
  bool quarantines_replaced_ = false;  // Whether to keep that file for inspection instead of deleting it.
  bool may_compact_ = false;
  // Raft has asked for a snapshot, because the leader has compacted entries that this node needs.
  bool is_requested_by_raft_ = false;
  std::vector<SnapshotJob> postponed_clean_ups_;
};

}  // namespace parley::node
