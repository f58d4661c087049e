// The Bootstrapper decides when and how a new cluster starts (docs/protocol.md, rule 1). It follows four
// rules:
//   1. Only the node with the lowest id in the `--cluster` list creates entry 1. It waits until every other
//      listed node, in its current incarnation, has reported an empty log and the same list.
//   2. A node that has seen a listed peer with a non-empty log in this process run does not bootstrap, and
//      waits to be added to the cluster instead. If the list names only this node, an unlisted peer counts
//      too.
//   3. Entry 1 is offered only after it is stored on this node, and only to an (id, incarnation) that the
//      entry names and that reports an empty log.
//   4. A node accepts an offer only if its log is empty and the offer names its current incarnation.
//
// Passive. Used only on the core thread.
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
struct BootstrapSecrets {
  base::ClusterId cluster_id;
  // 32 random bytes that are stored in the state as its seed (see chat::derive_token_key()).
  std::string state_seed;
};

class Bootstrapper {
 public:
  // `cluster_list` is the `--cluster` list, sorted by id. If it is empty, this node never bootstraps. If it
  // names only this node, the node bootstraps a cluster of one. `stored_record` is entry 1, if this node's
  // log has it. `former_members` are nodes of this machine's previous cluster that are not in `cluster_list`.
  // They too must report an empty log before this node bootstraps (BootstrapGuard::must_be_empty).
  Bootstrapper(raft::Member self, std::vector<ListedNode> cluster_list,
               std::optional<raft::BootstrapRecord> stored_record,
               std::vector<base::NodeId> former_members = {});

  void on_hello(const Hello& hello);
  // Forgets the peer's Hello, because it may no longer be true once the link is down.
  void on_link_down(const raft::Member& peer);
  // These record whether a peer accepted or rejected this node's Hello.
  void on_accepted_by(const raft::Member& peer);
  void on_rejected_by(base::NodeId peer, std::string reason);  // `peer` is none if its id is unknown.

  // Returns entry 1 if this node should bootstrap the cluster now. The caller must store the entry. Succeeds
  // at most once.
  [[nodiscard]] std::optional<raft::BootstrapRecord> try_bootstrap(const BootstrapSecrets& secrets);
  // Returns true if this node should store an entry 1 that a peer offers. See rule 4 at the top of this file.
  [[nodiscard]] bool accepts_offer(const raft::BootstrapRecord& offer) const;
  // Returns true if this node may join an existing cluster, because it has neither stored nor created an
  // entry 1.
  [[nodiscard]] bool may_join() const { return !stored_ && !has_created_record_; }
  // Records that entry 1 is durable on this node's disk.
  void on_stored(const raft::BootstrapRecord& record);
  [[nodiscard]] bool is_bootstrapped() const { return stored_.has_value(); }
  [[nodiscard]] std::size_t empty_peer_count() const { return empty_peers_.size(); }
  // Returns and clears the queue of peers to which entry 1 should be offered. A Hello without a cluster id
  // shows that its sender has an empty log. Each such Hello queues its sender, if entry 1 lists the sender as
  // a member.
  [[nodiscard]] std::vector<raft::Member> take_offers();
  // Queues an offer of entry 1 again because it could not be sent. This usually happens when the peer's Hello
  // arrives before the outgoing link to `peer` is up. Without this call the peer might never get the
  // offer, because only a Hello triggers a new offer, and the peer may never send another Hello.
  void requeue_offer(const raft::Member& peer);

  // Returns a message for the operator that says what this node is waiting for or why a peer rejects it. The
  // message is empty once entry 1 is stored, or if this node can bootstrap a cluster of one.
  [[nodiscard]] std::string problem() const;
  // Returns a message that says which peer rejects this node and why, or an empty string if none does.
  [[nodiscard]] std::string rejection_message() const;

 private:
  [[nodiscard]] bool is_listed(base::NodeId id) const;
  [[nodiscard]] std::vector<base::NodeId> missing_nodes() const;

  raft::Member self_;
  std::vector<ListedNode> cluster_list_;
  std::optional<raft::BootstrapRecord> stored_;
  std::vector<base::NodeId> former_members_;
  bool has_created_record_ = false;
  // The peers that prevent a bootstrap by rule 2 at the top of this file.
  std::set<base::NodeId> bootstrapped_peers_;
  std::map<base::NodeId, Hello> empty_peers_;       // Connected peers with an empty log.
  std::map<base::NodeId, std::string> rejections_;  // The reason of each peer that rejects this node.
  std::vector<raft::Member> offers_;
};

// Formats the list in the syntax of `--cluster`, such as "1=10.0.0.1:7701,2=10.0.0.2:7701".
[[nodiscard]] std::string format_cluster_list(const std::vector<ListedNode>& cluster_list);

}  // namespace parley::node
