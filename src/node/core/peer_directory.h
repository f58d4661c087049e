// PeerDirectory tracks this node's peers: their addresses, the links to them, and when each last sent a
// message. From that and the configuration, it determines which peers the transport dials and which peers
// PeerAdmission accepts. It also recognizes requests to join, and relays addresses between followers.
//
// Passive. Used only on the core thread.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "node/core/core_loop_options.h"
#include "node/core/core_ports.h"
#include "node/log/raft_log.h"
#include "node/membership/address_book.h"
#include "node/membership/membership_manager.h"
#include "node/membership/peer_admission.h"

namespace parley::node {

class PeerDirectory {
 public:
  PeerDirectory(const RaftLog& log, MembershipManager& membership, PeerAdmission& admission, CorePorts& ports,
                const CoreLoopOptions& options);

  void on_link_up(const raft::Member& peer) { links_.insert_or_assign(peer.id, peer); }
  void on_link_down(const raft::Member& peer);
  // Records that a message from `peer` has arrived.
  void on_contact(base::NodeId peer, SteadyTime now) { last_contact_[peer] = now; }
  void on_admitted_hello(const Hello& hello, SteadyTime now);
  // Returns true if the Hello's sender has no data and is meant to join this cluster, because the sender:
  // - was started with `--join`,
  // - has a `--cluster` list that names this node, or that equals this node's own list,
  // - is being added by an operator, or
  // - is a member that lost its log.
  // A node that is bootstrapping a different cluster and has dialled a wrong address does not qualify.
  // Neither does a node that has a voter's id but not that voter's announced address.
  [[nodiscard]] bool is_join_request(const Hello& hello) const;
  void on_join_request(const Hello& hello, HelloSource source, SteadyTime now);
  // Records addresses that another member has relayed.
  void on_relayed(const std::vector<ListedNode>& nodes) { addresses_.on_relayed(nodes, members_); }
  // Records the addresses that nodes have announced through the log.
  void on_announced(std::vector<chat::NodeAddresses> nodes);

  // Makes PeerAdmission accept the members of the log's current configuration.
  void admit_members();
  // Makes PeerAdmission accept only nodes of this cluster, once entry 1 is on disk.
  void on_bootstrapped(const base::ClusterId& cluster_id);
  // Adopts the log's configuration, if it has changed.
  void update_members();
  // Updates two lists: the peers that the transport dials, and the non-members that PeerAdmission accepts.
  void update_connections(bool is_bootstrapped);
  // On a follower, periodically sends the other followers the addresses of the members that are connected to
  // this node. The leader takes no part, because a node that reaches it learns all addresses from the log.
  void relay_addresses(const LogStatus& status, SteadyTime now);

  // Returns the configuration against which PeerAdmission currently checks Hellos. This configuration can lag
  // behind the log's configuration by one tick.
  [[nodiscard]] const raft::Configuration& members() const { return members_; }
  [[nodiscard]] const AddressBook& addresses() const { return addresses_; }
  // Returns the peers whose link is up.
  [[nodiscard]] const std::map<base::NodeId, raft::Member>& links() const { return links_; }
  // Returns when the core loop last received a message from the peer, or nullopt if it has received none in
  // this process run.
  [[nodiscard]] std::optional<SteadyTime> last_contact(base::NodeId id) const;
  [[nodiscard]] bool has_recent_contact(base::NodeId id, SteadyTime now) const;

 private:
  const RaftLog& log_;
  MembershipManager& membership_;
  PeerAdmission& admission_;
  CorePorts& ports_;
  const CoreLoopOptions& options_;
  const raft::Member self_;
  AddressBook addresses_;
  std::map<base::NodeId, raft::Member> links_;
  std::map<base::NodeId, SteadyTime> last_contact_;
  raft::Configuration members_;
  std::set<base::NodeId> allowed_non_members_;  // As last passed to admission_.
  std::vector<PeerAddresses> dialled_peers_;    // As last passed to the transport.
  SteadyTime next_relay_;
};

}  // namespace parley::node
