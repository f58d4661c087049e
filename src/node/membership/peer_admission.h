// PeerAdmission checks a peer's Hello to decide whether the peer may exchange messages with this node
// (docs/protocol.md, rules 1 and 2). Normally it admits only members of this cluster, in the incarnation that
// the configuration names. It also admits a non-member that has this cluster's id, if this node's
// configuration may be out of date or if set_allowed_non_members() lists that peer.
//
// While this node's log is empty, the node knows no members, and admits two kinds of peer instead:
// - any peer that has a log, because that peer's cluster may be about to add this node;
// - a peer that was started with the same `--cluster` list, so that the nodes can bootstrap the cluster.
//
// Thread-safe. The transport calls check(), and the core loop updates the cluster id and the members.
#pragma once

#include <expected>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/membership/duplicate_process_guard.h"
#include "node/peer/peer_message.h"
#include "raft/types.h"

namespace parley::node {

class PeerAdmission {
 public:
  // `cluster_id` is none if this node's log is empty.
  PeerAdmission(raft::Member self, std::vector<ListedNode> cluster_list, base::ClusterId cluster_id,
                raft::Configuration members);

  void set_cluster_id(const base::ClusterId& cluster_id);
  void set_members(const raft::Configuration& members);
  // Sets the non-members that are admitted anyway if they have this cluster's id, for example so that the
  // leader can notify them of their removal.
  void set_allowed_non_members(std::set<base::NodeId> ids);
  // Sets whether this node's configuration may be out of date, for example because this node knows no leader,
  // or because the leader is not in that configuration. While the configuration may be out of date, a node
  // with this cluster's id need not be a member to be admitted. The reason is that an unknown node could be a
  // member that was added in the meantime, and could even be the current leader.
  void set_configuration_outdated(bool is_outdated);

  // The next two methods notify the DuplicateProcessGuard when one of this node's outgoing links goes up or
  // down. The guard detects two processes that run as the same member from copies of one data folder.
  void on_link_up(const PeerIdentity& to);
  void on_link_down(const raft::Member& to);
  [[nodiscard]] bool is_accepted_process(const PeerIdentity& sender) const;

  // Returns the member that has this id in the newest configuration, or nullopt if there is none. This is not
  // an admission test, because check() also admits some nodes that are not members.
  [[nodiscard]] std::optional<raft::Member> find_member(base::NodeId id) const;

  // Returns an error if the peer is rejected. The message is meant for the operators of both nodes.
  [[nodiscard]] std::expected<void, std::string> check(const Hello& hello) const;

 private:
  [[nodiscard]] std::expected<void, std::string> check_member(const Hello& hello) const;

  const raft::Member self_;
  const std::vector<ListedNode> cluster_list_;
  mutable std::mutex mutex_;
  base::ClusterId cluster_id_;                  // Guarded by `mutex_`.
  raft::Configuration members_;                 // Guarded by `mutex_`.
  std::set<base::NodeId> allowed_non_members_;  // Guarded by `mutex_`.
  bool is_configuration_outdated_ = false;      // Guarded by `mutex_`.
  DuplicateProcessGuard process_guard_;         // Guarded by `mutex_`.
};

}  // namespace parley::node
