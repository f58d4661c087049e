// AddressBook records where each peer can be reached. The sources are the peer's own Hello, other members
// that are connected to the peer, the `--cluster` list, and the log (AnnounceNode). This node tries all of a
// peer's addresses. An outdated address does no harm, because the node that answers must prove its identity.
// A cluster can therefore reconnect even after all its addresses have changed, as long as one of the sources
// has the new addresses. A node with an empty log or without a leader also dials the `--join` addresses.
//
// Used only on the core thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chat/query/reader.h"
#include "node/peer/peer_message.h"
#include "node/peer/transport.h"
#include "raft/types.h"

namespace parley::node {

class AddressBook {
 public:
  AddressBook(base::NodeId self, std::vector<ListedNode> cluster_list,
              std::vector<std::string> join_addresses = {})
      : self_(self), cluster_list_(std::move(cluster_list)), join_addresses_(std::move(join_addresses)) {}

  void on_hello(const Hello& hello);
  // Records addresses that another member has reported. Addresses of nodes outside `members` are ignored.
  void on_relayed(const std::vector<ListedNode>& nodes, const raft::Configuration& members);
  // Records the addresses that nodes have announced through the log.
  void on_announced(std::vector<chat::NodeAddresses> nodes);
  // Returns the peers to dial. `has_state` is false while this node's log is empty. The result contains:
  // - The members if `has_state` is true, and otherwise the nodes in the `--cluster` list.
  // - The leader, if it has sent a Hello, because it may be missing from an outdated configuration.
  // - While this node has an empty log or no leader, every peer whose Hello shows that it has a log.
  // - The `--join` addresses, while this node has an empty log, no leader or no announced addresses.
  [[nodiscard]] std::vector<PeerAddresses> peers_to_dial(const raft::Configuration& members,
                                                         const std::optional<raft::Member>& leader,
                                                         bool has_state) const;
  // Returns the addresses that the `connected` members sent in their own Hellos, to be relayed to other
  // members.
  [[nodiscard]] std::vector<ListedNode> addresses_to_relay(
      const std::map<base::NodeId, raft::Member>& connected, const raft::Configuration& members) const;
  // Returns null if the node has not announced its addresses through the log.
  [[nodiscard]] const chat::NodeAddresses* find_announced(base::NodeId id) const;
  // Returns the address that is most likely to be current, or an empty string if none is known.
  [[nodiscard]] std::string peer_address(base::NodeId id) const;

 private:
  struct HelloAddress {
    base::NodeId id;
    std::string address;
    bool has_state = false;
  };

  [[nodiscard]] bool is_listed(base::NodeId id) const;
  [[nodiscard]] std::vector<std::string> addresses(base::NodeId id) const;

  const base::NodeId self_;
  const std::vector<ListedNode> cluster_list_;
  const std::vector<std::string> join_addresses_;
  // The addresses that peers sent in their Hellos, oldest first. The list's size is bounded, because a node
  // with an empty log can send a Hello under any node id.
  std::vector<HelloAddress> from_hellos_;
  std::map<base::NodeId, std::string> relayed_;
  std::map<base::NodeId, chat::NodeAddresses> announced_;
};

}  // namespace parley::node
