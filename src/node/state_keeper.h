// StateKeeper: keeps log and state small, and fit for each other. What the state has on its disk leaves the
// log, but for the newest part; who needs what is gone gets a copy of the state; and where this node needs
// another's, it takes it and has the log switch to it (docs/protocol.md, rules 7 and 8). Passive. Owned by:
// the core loop. Core thread alone.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "node/applier.h"
#include "node/log_keeper.h"
#include "node/raft_log.h"
#include "node/snapshot_giver.h"
#include "node/snapshot_taker.h"
#include "node/state_ports.h"

namespace parley::node {

class StateKeeper {
 public:
  // `state_file`: the live one, as the log names it. `first_id`: random, of the copies that it gives.
  StateKeeper(RaftLog& log, StatePorts& ports, const ApplyProgress& progress, LogRetention retention,
              std::string state_file, std::uint64_t first_id);

  // `founding`: entry 1; nothing: there is no log yet. `may_compact`: all nodes can do without what goes.
  // `can_leader_give`: it is of a release that gives copies of its state.
  void tick(const std::optional<raft::Founding>& founding, bool may_compact, bool can_leader_give,
            SteadyTime now);
  // The leader's log no longer has what this node needs.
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
  // True: the log begins after it now. What was committed before, and not applied yet, is in that state.
  [[nodiscard]] bool on_placed(const StatePlaced& placed);

  // The last state that came from another node is as of this entry.
  [[nodiscard]] raft::Index taken() const { return taken_; }
  // Nothing may be given to the apply thread: the log on disk is still to switch to the new state.
  [[nodiscard]] bool is_switching() const { return change_ && !log_.is_install_stored(); }
  // Once, for the apply thread, before any entry that follows.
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
  std::string state_file_;   // as the log names it
  std::string newest_file_;  // the last name that was given to any
  ApplyTrouble trouble_;
  std::optional<raft::CompactionPoint> spare_;  // another's state, not ahead of the log's last entry
  std::optional<StateChange> change_;
  raft::Index taken_;
  std::string replaced_file_;    // of change_
  bool keeps_replaced_ = false;  // of change_
  bool may_compact_ = false;
  bool is_wanted_by_log_ = false;  // since the last one that was taken
  SteadyTime next_compaction_;
};

}  // namespace parley::node
