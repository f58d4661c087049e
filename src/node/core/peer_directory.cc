#include "node/core/peer_directory.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "raft/membership.h"

namespace parley::node {
namespace {

constexpr std::chrono::milliseconds kAddressRelayInterval{500};
constexpr std::chrono::milliseconds kRecentContactWindow{1000};

}  // namespace

PeerDirectory::PeerDirectory(const RaftLog& log, MembershipManager& membership, PeerAdmission& admission,
                             CorePorts& ports, const CoreLoopOptions& options)
    : log_(log),
      membership_(membership),
      admission_(admission),
      ports_(ports),
      options_(options),
      self_(log.core().config().self),
      addresses_(self_.id, options.cluster_list, options.join),
      members_(log.core().configuration()) {}

void PeerDirectory::on_link_down(const raft::Member& peer) {
  const auto link = links_.find(peer.id);
  if (link != links_.end() && link->second == peer) {
    links_.erase(link);
  }
}

void PeerDirectory::on_admitted_hello(const Hello& hello, SteadyTime now) {
  addresses_.on_hello(hello);
  membership_.on_hello(hello, addresses_.find_announced(hello.self.id) != nullptr, HelloSource::direct, now);
}

bool PeerDirectory::is_join_request(const Hello& hello) const {
  if (hello.has_cluster_id()) {
    return false;
  }
  // The sender of `hello` has an empty log. If the sender has a voter's id, but not the address that the
  // voter has announced, do not let it replace the voter. The sender may have been given the id by mistake,
  // while the real voter is just restarting.
  const bool has_voter_id = std::ranges::find(log_.core().configuration().voters, hello.self.id,
                                              &raft::Member::id) != log_.core().configuration().voters.end();
  const chat::NodeAddresses* const known = addresses_.find_announced(hello.self.id);
  if (has_voter_id && known != nullptr && known->peer_address != hello.peer_address) {
    return false;
  }
  const ListedNode self{self_.id, options_.addresses.peer_address};
  // The sender may normally join if its `--cluster` list is empty, equals this node's list, or names this
  // node. But a member whose disk was wiped still has its old list, and all other nodes in that list may have
  // been replaced since. Therefore also accept a sender that has a member's id and address.
  const bool has_member_id_and_address =
      std::ranges::any_of(raft::all_members(log_.core().configuration()),
                          [&](const raft::Member& member) { return member.id == hello.self.id; }) &&
      addresses_.peer_address(hello.self.id) == hello.peer_address;
  return has_member_id_and_address || hello.cluster_list.empty() ||
         hello.cluster_list == options_.cluster_list ||
         std::ranges::find(hello.cluster_list, self) != hello.cluster_list.end() ||
         membership_.non_members_to_dial().contains(hello.self.id);
}

// The joining node's address is recorded only once that node is a member. Until then, its id may belong to
// another node.
void PeerDirectory::on_join_request(const Hello& hello, HelloSource source, SteadyTime now) {
  if (raft::is_member(log_.core().configuration(), hello.self)) {
    addresses_.on_hello(hello);
  }
  membership_.on_hello(hello, false, source, now);
}

void PeerDirectory::on_announced(std::vector<chat::NodeAddresses> nodes) {
  for (const chat::NodeAddresses& node : nodes) {
    membership_.on_address_announced(node.node);
  }
  addresses_.on_announced(std::move(nodes));
}

void PeerDirectory::admit_members() {
  members_ = log_.core().configuration();
  admission_.set_members(members_);
}

void PeerDirectory::on_bootstrapped(const base::ClusterId& cluster_id) {
  admit_members();
  admission_.set_cluster_id(cluster_id);
}

void PeerDirectory::update_members() {
  if (log_.core().configuration() == members_) {
    return;
  }
  admit_members();
  for (const Hello& hello : membership_.newly_added_members()) {
    addresses_.on_hello(hello);
  }
}

void PeerDirectory::update_connections(bool is_bootstrapped) {
  const auto leader = log_.core().leader();
  // This node's configuration may be out of date in three cases:
  // - There is no leader.
  // - The configuration does not contain the leader.
  // - The configuration does not contain this node. The node is then joining, and has not yet received the
  //   entry that added it, so it may not know other members either.
  admission_.set_configuration_outdated(!leader || !raft::is_member(members_, *leader) ||
                                        !raft::is_member(members_, self_));
  auto peers = addresses_.peers_to_dial(members_, leader, is_bootstrapped);
  std::set<base::NodeId> non_members;
  for (const auto& [id, address] : membership_.non_members_to_dial()) {
    non_members.insert(id);
    if (std::ranges::find(peers, id, &PeerAddresses::id) == peers.end()) {
      peers.push_back({id, {address}});
    }
  }
  // Until this node is bootstrapped it has no configuration, so every peer that it dials counts as a member.
  if (is_bootstrapped) {
    const std::vector<raft::Member> all = raft::all_members(members_);
    for (PeerAddresses& peer : peers) {
      peer.is_member = std::ranges::find(all, peer.id, &raft::Member::id) != all.end();
    }
  }
  if (non_members != allowed_non_members_) {
    allowed_non_members_ = non_members;
    admission_.set_allowed_non_members(std::move(non_members));
  }
  if (peers != dialled_peers_) {
    dialled_peers_ = peers;
    ports_.set_peers(std::move(peers));
  }
}

void PeerDirectory::relay_addresses(const LogStatus& status, SteadyTime now) {
  if (now < next_relay_ || status.is_leader) {
    return;
  }
  next_relay_ = now + kAddressRelayInterval;
  const PeerGossip gossip{.durable_positions = {},
                          .addresses = addresses_.addresses_to_relay(links_, members_)};
  for (const auto& [id, member] : links_) {
    if (member != status.leader && membership_.supports_current_protocol(id)) {
      [[maybe_unused]] const bool sent = ports_.send(id, gossip);  // The next round replaces a lost message.
    }
  }
}

std::optional<SteadyTime> PeerDirectory::last_contact(base::NodeId id) const {
  const auto contact = last_contact_.find(id);
  return contact == last_contact_.end() ? std::nullopt : std::optional(contact->second);
}

bool PeerDirectory::has_recent_contact(base::NodeId id, SteadyTime now) const {
  const auto contact = last_contact(id);
  return contact && now - *contact < kRecentContactWindow;
}

}  // namespace parley::node
