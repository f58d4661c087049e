// The Bootstrapper decides when and how a new cluster starts (docs/protocol.md, rule 1). It follows four
// rules:
//   1. Only the node with the lowest id in the `--cluster` list creates entry 1. It waits until every other
//      listed node, in its current incarnation, has reported an empty log and the same list.
//   2. A node that has ever seen a listed peer with a non-empty log never bootstraps, and waits to be added
//      to the cluster instead. If the list names only this node, that applies to any peer.
//   3. Entry 1 is offered only after it is stored on this node, and only to an (id, incarnation) that the
//      entry names and that reports an empty log.
//   4. A node accepts an offer only if its log is empty and the offer names its current incarnation.
//
// Passive. Used only by the core loop, on the network thread.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/peer/peer_message.h"
#include "raft/types.h"

namespace parley::node {

// The random values in entry 1, which come from the operating system.
struct FoundingSecrets {
  base::ClusterId cluster_id;
  std::string state_seed;  // 32 bytes.
};

class Founder {
 public:
  // `cluster_list` is the `--cluster` list, sorted by id. If it is empty, this node never bootstraps. If it
  // names only this node, the node bootstraps a cluster of one. `stored_record` is entry 1, if this node's
  // log has it. `former_members` are further nodes that must report an empty log first
  // (BootstrapGuard::must_be_empty).
  Founder(raft::Member self, std::vector<ListedNode> listed, std::optional<raft::Founding> stored,
          std::vector<base::NodeId> former_members = {});

  void heard(const Hello& hello);
  // Forgets the peer's Hello, because it may no longer be true once the link is down.
  void lost(const raft::Member& peer);
  // These record whether a peer accepted or rejected this node's Hello.
  void accepted_by(const raft::Member& peer);
  void refused_by(base::NodeId peer, std::string reason);  // `peer` is none if its id is unknown.

  // Returns entry 1 if this node should bootstrap the cluster now. The caller must store the entry. Succeeds
  // at most once.
  [[nodiscard]] std::optional<raft::Founding> decide(const FoundingSecrets& secrets);
  // Returns true if this node should store an entry 1 that a peer offers. See rule 4 at the top of this file.
  [[nodiscard]] bool takes(const raft::Founding& offer) const;
  // Returns true if this node may join an existing cluster, because it has neither stored nor created an
  // entry 1.
  [[nodiscard]] bool may_join() const { return !stored_ && !decided_; }
  // Records that entry 1 is durable on this node's disk.
  void stored(const raft::Founding& founding);
  [[nodiscard]] bool has_state() const { return stored_.has_value(); }
  [[nodiscard]] std::size_t heard_count() const { return heard_.size(); }
  // Returns the peers to which entry 1 should be offered now. A peer is returned once for each Hello that it
  // sends.
  [[nodiscard]] std::vector<raft::Member> take_offers();
  // Queues an offer again because there was no link to send it on. This is needed because a Hello arrives
  // before its link is up, and the peer may never send another Hello.
  void not_offered(const raft::Member& peer);

  // Returns a message for the operator that says what this node is waiting for or why a peer rejects it. The
  // message is empty if there is no problem.
  [[nodiscard]] std::string trouble() const;
  // Returns a message that says which peer rejects this node and why, or an empty string if none does.
  [[nodiscard]] std::string refusal() const;

 private:
  [[nodiscard]] bool is_listed(base::NodeId id) const;
  [[nodiscard]] std::vector<base::NodeId> not_ready() const;

  raft::Member self_;
  std::vector<ListedNode> listed_;
  std::optional<raft::Founding> stored_;
  std::vector<base::NodeId> former_members_;
  bool decided_ = false;
  // Peers that have ever reported a non-empty log, and so forbid a bootstrap.
  std::set<base::NodeId> have_state_;
  std::map<base::NodeId, Hello> heard_;           // Connected peers with an empty log.
  std::map<base::NodeId, std::string> refusals_;  // The reason of each peer that rejects this node.
  std::vector<raft::Member> offers_;
};

// Formats the list in the syntax of `--cluster`, such as "1=10.0.0.1:7701,2=10.0.0.2:7701".
[[nodiscard]] std::string describe(const std::vector<ListedNode>& listed);

}  // namespace parley::node
