// SnapshotManager coordinates log compaction with the snapshots that this node sends and installs
// (docs/protocol.md, rules 7 and 8).
//
// The manager compacts old entries once their effects are synced to the state file, but not while the
// SnapshotInstaller is installing a snapshot. The manager also sends snapshots to peers on request. A peer
// requests a snapshot if it needs entries that have been compacted, or if its log cannot repair its state.
//
// Passive. Used only on the core thread.
#pragma once

#include <cstdint>
#include <optional>

#include "node/apply/applier.h"
#include "node/log/raft_log.h"
#include "node/snapshot/log_compactor.h"
#include "node/snapshot/snapshot_installer.h"
#include "node/snapshot/snapshot_ports.h"
#include "node/snapshot/snapshot_sender.h"

namespace parley::node {

class SnapshotManager {
 public:
  // `first_id` is a random id for the first snapshot that this node sends.
  SnapshotManager(RaftLog& log, SnapshotPorts& ports, const ApplyProgress& progress,
                  SnapshotInstaller& installer, LogRetention retention, std::uint64_t first_id,
                  SteadyTime now);

  // `bootstrap` is entry 1, or nullopt while the log is empty. `may_compact` is true if all members are known
  // or assumed to run a release that supports compaction. `can_leader_send` is true if the leader's release
  // can send snapshots.
  void tick(const std::optional<raft::BootstrapRecord>& bootstrap, bool may_compact, bool can_leader_send,
            SteadyTime now);
  void set_space_level(SpaceLevel level) { compactor_.set_space_level(level); }

  void on_request(const raft::Member& from, const SnapshotRequest& request, SteadyTime now) {
    sender_.on_request(from, request, log_.core(), now);
  }
  void send_due_pieces(SteadyTime now) { sender_.send_due_pieces(log_.core().commit_index(), now); }
  void on_copied(const StateCopied& copied, const raft::BootstrapRecord& bootstrap, SteadyTime now);
  void on_read_failed(const SnapshotReadFailed& failed, SteadyTime now) {
    sender_.on_read_failed(failed, now);
  }
  [[nodiscard]] bool is_sending() const { return sender_.log_hold().has_value(); }

 private:
  void purge(SteadyTime now);
  void compact(const raft::BootstrapRecord& bootstrap);

  RaftLog& log_;
  SnapshotPorts& ports_;
  const ApplyProgress& progress_;
  SnapshotInstaller& installer_;
  LogCompactor compactor_;
  SnapshotSender sender_;
  SteadyTime next_compaction_;
  PurgeTimer purge_timer_;
  // The last entry of the segments that expire in the next purge round.
  raft::Index expires_next_;
  SteadyTime grace_period_end_;
  bool needs_new_segment_ = false;
};

}  // namespace parley::node
