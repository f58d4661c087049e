// AddressBook: where each peer can be reached. The sources are the peer's own Hello, other members that are
// connected to the peer, the `--cluster` list, and the log (AnnounceNode). All addresses are tried, and the
// node that answers proves its identity, so a cluster whose addresses have all changed can meet again. A node
// without state or without a leader also dials the `--join` addresses. The core loop owns the address book
// and uses it on the core thread only.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chat/reader.h"
#include "node/peer_message.h"
#include "node/transport.h"
#include "raft/types.h"

namespace parley::node {

class AddressBook {
 public:
  AddressBook(base::NodeId self, std::vector<ListedNode> listed, std::vector<std::string> join = {})
      : self_(self), listed_(std::move(listed)), join_(std::move(join)) {}

  void heard(const Hello& hello);
  // Addresses that another member has reported. Those of nodes outside `members` are ignored.
  void relayed(const std::vector<ListedNode>& nodes, const raft::Configuration& members);
  void logged(std::vector<chat::NodeAddresses> nodes);
  // Without state: those of the list, whoever has state, and who is to be joined. With state: the members and
  // who leads, which may be a newer one; without a leader, whoever has state.
  [[nodiscard]] std::vector<PeerAddresses> peers(const raft::Configuration& members,
                                                 const std::optional<raft::Member>& leader,
                                                 bool has_state) const;
  // The addresses that the `connected` members gave in their own Hellos, for other members' relayed().
  [[nodiscard]] std::vector<ListedNode> to_relay(const std::map<base::NodeId, raft::Member>& connected,
                                                 const raft::Configuration& members) const;
  // Nothing: not announced.
  [[nodiscard]] const chat::NodeAddresses* find_logged(base::NodeId id) const;
  [[nodiscard]] std::string peer_address(
      base::NodeId id) const;  // the one most likely right; empty: none known

 private:
  struct Heard {
    base::NodeId id;
    std::string address;
    bool has_state = false;
  };

  [[nodiscard]] bool is_listed(base::NodeId id) const;
  [[nodiscard]] std::vector<std::string> addresses(base::NodeId id) const;

  const base::NodeId self_;
  const std::vector<ListedNode> listed_;
  const std::vector<std::string> join_;
  std::vector<Heard> heard_;  // the newest last; bounded: without state, any id can say Hello
  std::map<base::NodeId, std::string> relayed_;
  std::map<base::NodeId, chat::NodeAddresses> logged_;
};

}  // namespace parley::node
