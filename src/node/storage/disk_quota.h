// DiskQuota decides whether the cluster has enough free space to accept clients' writes.
//
// Each node reports its free space level in its heartbeat responses. If the voters with enough space are not
// a majority, the leader rejects writes at once, because they could not be committed. The leader's heartbeats
// carry the majority's level to the followers.
//
// Passive. Used only by the core loop, on the network thread.
#pragma once

#include <map>
#include <string>

#include "node/api/disk_space_level.h"
#include "raft/core.h"

namespace parley::node {

class SpaceKeeper {
 public:
  void saw(SpaceSeen seen) { own_ = std::move(seen); }
  // Records the level that a peer reported for its own disks.
  void heard(const raft::Member& from, Space room) { others_[from] = room; }
  // Records the majority's level, as determined by the leader.
  void told(Space of_majority) { told_ = of_majority; }
  // Forgets the peers' old reports. Until a peer reports again, the new leader assumes that the peer is at
  // the last known level of the majority.
  void begins_to_lead() { others_.clear(); }

  [[nodiscard]] Space own() const { return own_.room; }
  // Returns the best level that a majority of the voters has. A leader computes it, and a follower returns
  // the value that it last received from a leader.
  [[nodiscard]] Space of_majority(const raft::Core& core) const;
  // On a leader that must reject clients' writes, returns the message for them. Otherwise returns an empty
  // string.
  [[nodiscard]] std::string why_refused(const raft::Core& core) const;
  // Only a leader knows about other members' disks. On a follower, this is false for every other member.
  [[nodiscard]] bool is_full(const raft::Core& core, const raft::Member& member) const;
  // Returns a message for the operator if one of this node's disks is full, or else an empty string.
  [[nodiscard]] std::string trouble() const { return own_.room >= Space::little ? own_.what : ""; }

 private:
  [[nodiscard]] Space of(const raft::Status& status, const raft::Member& member) const;
  // Returns true if the majority's disks were last known to be full, but this leader is still missing the
  // report of a reachable peer.
  [[nodiscard]] bool is_hearsay(const raft::Core& core) const;

  SpaceSeen own_;
  std::map<raft::Member, Space> others_;
  Space told_ = Space::plenty;
};

}  // namespace parley::node
