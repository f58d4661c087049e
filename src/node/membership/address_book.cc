#include "node/membership/address_book.h"

#include <algorithm>
#include <set>
#include <utility>

#include "raft/membership.h"

namespace parley::node {
namespace {

constexpr std::size_t kMaxHelloAddresses = 64;

}  // namespace

bool AddressBook::is_listed(base::NodeId id) const {
  return std::ranges::find(cluster_list_, id, &ListedNode::id) != cluster_list_.end();
}

void AddressBook::on_hello(const Hello& hello) {
  std::erase_if(from_hellos_, [&](const HelloAddress& known) { return known.id == hello.self.id; });
  from_hellos_.push_back({hello.self.id, hello.peer_address, hello.has_cluster_id()});
  if (from_hellos_.size() > kMaxHelloAddresses) {
    // Evict the oldest peer that is not in the `--cluster` list, so that Hellos with made-up ids cannot push
    // out a peer that is in the list. An evicted peer is recorded again at its next Hello.
    const auto oldest = std::ranges::find_if(
        from_hellos_, [this](const HelloAddress& known) { return !is_listed(known.id); });
    from_hellos_.erase(oldest == from_hellos_.end() ? from_hellos_.begin() : oldest);
  }
}

void AddressBook::on_relayed(const std::vector<ListedNode>& nodes, const raft::Configuration& members) {
  for (const ListedNode& node : nodes) {
    relayed_[node.id] = node.peer_address;
  }
  const std::vector<raft::Member> all = raft::all_members(members);
  std::erase_if(relayed_, [&](const auto& known) {
    return std::ranges::find(all, known.first, &raft::Member::id) == all.end();
  });
}

std::vector<ListedNode> AddressBook::addresses_to_relay(const std::map<base::NodeId, raft::Member>& connected,
                                                        const raft::Configuration& members) const {
  std::vector<ListedNode> nodes;
  for (const HelloAddress& node : from_hellos_) {
    const auto link = connected.find(node.id);
    if (link != connected.end() && raft::is_member(members, link->second)) {
      nodes.push_back({node.id, node.address});
    }
  }
  return nodes;
}

void AddressBook::on_announced(std::vector<chat::NodeAddresses> nodes) {
  for (chat::NodeAddresses& node : nodes) {
    const base::NodeId id = node.node;
    // If the node has announced a different address, forget the address that another peer relayed for that
    // node earlier, because the announcement is more recent.
    if (const auto* before = find_announced(id);
        before != nullptr && before->peer_address != node.peer_address) {
      relayed_.erase(id);
    }
    announced_[id] = std::move(node);
  }
}

std::vector<std::string> AddressBook::addresses(base::NodeId id) const {
  std::vector<std::string> result;
  const auto add = [&result](const std::string& address) {
    if (!address.empty() && std::ranges::find(result, address) == result.end()) {
      result.push_back(address);
    }
  };
  if (const auto from_hello = std::ranges::find(from_hellos_, id, &HelloAddress::id);
      from_hello != from_hellos_.end()) {
    add(from_hello->address);
  }
  if (const auto reported = relayed_.find(id); reported != relayed_.end()) {
    add(reported->second);
  }
  if (const auto list_entry = std::ranges::find(cluster_list_, id, &ListedNode::id);
      list_entry != cluster_list_.end()) {
    add(list_entry->peer_address);
  }
  if (const auto* announced = find_announced(id)) {
    add(announced->peer_address);
  }
  return result;
}

std::string AddressBook::peer_address(base::NodeId id) const {
  const std::vector<std::string> all = addresses(id);
  return all.empty() ? "" : all.front();
}

const chat::NodeAddresses* AddressBook::find_announced(base::NodeId id) const {
  const auto found = announced_.find(id);
  return found == announced_.end() ? nullptr : &found->second;
}

std::vector<PeerAddresses> AddressBook::peers_to_dial(const raft::Configuration& members,
                                                      const std::optional<raft::Member>& leader,
                                                      bool has_state) const {
  std::set<base::NodeId> ids;
  if (has_state) {
    for (const auto* list : {&members.voters, &members.outgoing_voters, &members.learners}) {
      for (const raft::Member& member : *list) {
        ids.insert(member.id);
      }
    }
  } else {
    for (const ListedNode& node : cluster_list_) {
      ids.insert(node.id);
    }
  }
  // Also dial the leader, even if this node's configuration or `--cluster` list does not name it yet.
  // Otherwise this node could not answer the entries or the snapshot that the leader sends. While this node
  // has an empty log or knows no leader, it dials every peer whose Hello shows that it has a log.
  for (const HelloAddress& node : from_hellos_) {
    if (node.has_state && (!has_state || !leader || leader->id == node.id)) {
      ids.insert(node.id);
    }
  }
  ids.erase(self_);
  std::vector<PeerAddresses> result;
  for (const base::NodeId id : ids) {
    std::vector<std::string> all = addresses(id);
    if (!all.empty()) {
      result.push_back({id, std::move(all)});
    }
  }
  // Also dial the `--join` addresses while this node has an empty log, knows no announced peer addresses, or
  // has no leader. In the last case, every other address that it knows may be out of date.
  if (!has_state || announced_.empty() || !leader) {
    for (const std::string& address : join_addresses_) {
      result.push_back({.id = {}, .addresses = {address}});
    }
  }
  return result;
}

}  // namespace parley::node
