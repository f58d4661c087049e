// DiskQuota decides whether the cluster has enough free space to accept clients' writes.
//
// Each node reports its free space level in its heartbeat responses. If the voters with enough space are not
// a majority, the leader rejects most writes at once, because the disks would soon be unable to store them.
// The leader's heartbeats tell the followers the *majority's level*, which is the best space level that a
// majority of the voters reaches.
//
// Passive. Used only on the core thread.
#pragma once

#include <map>
#include <string>

#include "node/api/disk_space_level.h"
#include "raft/core.h"

namespace parley::node {

class DiskQuota {
 public:
  void set_own_space(SpaceReport report) { own_ = std::move(report); }
  // Records the level that a peer reported for its own disks.
  void on_peer_report(const raft::Member& from, SpaceLevel level) { peer_levels_[from] = level; }
  // Records the space level of the majority, as the leader has computed it. See majority_level().
  void set_majority_level(SpaceLevel level) { last_majority_level_ = level; }
  // Forgets the peers' old reports. Until a reachable peer reports again, the new leader assumes that the
  // peer is at the last known level of the majority. An unreachable peer counts as having no free space.
  void on_became_leader() { peer_levels_.clear(); }

  [[nodiscard]] SpaceLevel own_level() const { return own_.level; }
  // Returns the best space level such that a majority of the voters is at that level or a better one. A
  // leader computes it, and a follower returns the value that it last received from a leader. While no disk
  // is full, a leader skips the computation and returns `ample`, because callers need the level only if disks
  // are full.
  [[nodiscard]] SpaceLevel majority_level(const raft::Core& core) const;
  // If this node is the leader and must reject writes because disks are full, returns an error message for
  // the clients. Otherwise returns an empty string.
  [[nodiscard]] std::string rejection_message(const raft::Core& core) const;
  // Returns true if the space level of `member` is critical or exhausted. Only a leader uses the levels that
  // its peers report, so on a follower this is false for every other member.
  [[nodiscard]] bool is_full(const raft::Core& core, const raft::Member& member) const;
  // Returns a message for the operator if one of this node's disks is full, or else an empty string.
  [[nodiscard]] std::string problem() const {
    return own_.level >= SpaceLevel::critical ? own_.description : "";
  }

 private:
  [[nodiscard]] SpaceLevel level_of(const raft::Status& status, const raft::Member& member) const;
  // Returns true if the last known space level of the majority is critical or exhausted, and at least one
  // reachable peer has not reported its own space level since this node became the leader.
  [[nodiscard]] bool is_full_unconfirmed(const raft::Core& core) const;

  SpaceReport own_;
  std::map<raft::Member, SpaceLevel> peer_levels_;
  SpaceLevel last_majority_level_ = SpaceLevel::ample;
};

}  // namespace parley::node
