// SpaceKeeper: whether the cluster has room for what its clients write. Every node tells the leader of its
// disks with each answer to a heartbeat; where those with room are no majority, the leader refuses at once
// what would only wait, and tells the others. Passive. Owned by: the core loop. Core thread alone.
#pragma once

#include <map>
#include <string>

#include "node/space.h"
#include "raft/core.h"

namespace parley::node {

class SpaceKeeper {
 public:
  void saw(SpaceSeen seen) { own_ = std::move(seen); }
  // A voter, of itself.
  void heard(const raft::Member& from, Space room) { others_[from] = room; }
  // Whoever leads, of the majority.
  void told(Space of_majority) { told_ = of_majority; }
  // It has heard nobody yet, and takes what it was told for true until then.
  void begins_to_lead() { others_.clear(); }

  [[nodiscard]] Space own() const { return own_.room; }
  // That a majority has, as a leader knows it, or was told by one.
  [[nodiscard]] Space of_majority(const raft::Core& core) const;
  // Why a leader refuses clients' writes; empty: it takes them.
  [[nodiscard]] std::string why_refused(const raft::Core& core) const;
  // A follower knows it of itself alone.
  [[nodiscard]] bool is_full(const raft::Core& core, const raft::Member& member) const;
  // For people; empty: this node's own disks have room.
  [[nodiscard]] std::string trouble() const { return own_.room >= Space::little ? own_.what : ""; }

 private:
  [[nodiscard]] Space of(const raft::Status& status, const raft::Member& member) const;
  // The last leader said that disks are full, and this one has not heard yet whose.
  [[nodiscard]] bool is_hearsay(const raft::Core& core) const;

  SpaceSeen own_;
  std::map<raft::Member, Space> others_;
  Space told_ = Space::plenty;
};

}  // namespace parley::node
