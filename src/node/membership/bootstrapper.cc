#include "node/membership/bootstrapper.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace parley::node {
namespace {

// This node keeps the Hello of each peer that has an empty log. Once it has kept this many Hellos, it adds
// only those of nodes in the `--cluster` list.
constexpr std::size_t kMaxEmptyPeers = 64;

bool contains_member(const std::vector<raft::Member>& members, const raft::Member& member) {
  return std::ranges::find(members, member) != members.end();
}

bool is_in_configuration(const raft::Configuration& configuration, const raft::Member& member) {
  return contains_member(configuration.voters, member) || contains_member(configuration.learners, member);
}

}  // namespace

Bootstrapper::Bootstrapper(raft::Member self, std::vector<ListedNode> cluster_list,
                           std::optional<raft::BootstrapRecord> stored_record,
                           std::vector<base::NodeId> former_members)
    : self_(self),
      cluster_list_(std::move(cluster_list)),
      stored_(std::move(stored_record)),
      former_members_(std::move(former_members)) {}

bool Bootstrapper::is_listed(base::NodeId id) const {
  return std::ranges::find(cluster_list_, id, &ListedNode::id) != cluster_list_.end();
}

void Bootstrapper::on_hello(const Hello& hello) {
  const base::NodeId peer = hello.self.id;
  if (hello.has_cluster_id()) {
    empty_peers_.erase(peer);
    // A peer with a log dials the members of its cluster. So if such a peer dials this node although the
    // `--cluster` list names only this node, this node must have been a member and lost its own log.
    if (is_listed(peer) || cluster_list_.size() == 1) {
      bootstrapped_peers_.insert(peer);
    }
    return;
  }
  // The map is bounded, because any process can send a Hello under any id.
  if (is_listed(peer) || empty_peers_.contains(peer) || empty_peers_.size() < kMaxEmptyPeers) {
    empty_peers_[peer] = hello;
  }
  if (stored_ && is_in_configuration(stored_->configuration, hello.self) &&
      !contains_member(offers_, hello.self)) {
    offers_.push_back(hello.self);
  }
}

void Bootstrapper::on_link_down(const raft::Member& peer) {
  const auto found = empty_peers_.find(peer.id);
  if (found != empty_peers_.end() && found->second.self == peer) {
    empty_peers_.erase(found);
  }
}

void Bootstrapper::on_accepted_by(const raft::Member& peer) {
  rejections_.erase(peer.id);
  rejections_.erase(base::NodeId());  // This acceptance also supersedes a rejection by a peer of unknown id.
}

void Bootstrapper::on_rejected_by(base::NodeId peer, std::string reason) {
  rejections_[peer] = std::move(reason);
}

std::vector<base::NodeId> Bootstrapper::missing_nodes() const {
  std::vector<base::NodeId> missing;
  for (const ListedNode& node : cluster_list_) {
    if (node.id == self_.id) {
      continue;
    }
    const auto found = empty_peers_.find(node.id);
    if (found == empty_peers_.end() || found->second.cluster_list != cluster_list_) {
      missing.push_back(node.id);
    }
  }
  for (const base::NodeId id : former_members_) {
    if (!is_listed(id) && !empty_peers_.contains(id)) {
      missing.push_back(id);
    }
  }
  return missing;
}

std::optional<raft::BootstrapRecord> Bootstrapper::try_bootstrap(const BootstrapSecrets& secrets) {
  const bool has_lowest_id = !cluster_list_.empty() && cluster_list_.front().id == self_.id;
  if (stored_ || has_created_record_ || !has_lowest_id || !bootstrapped_peers_.empty() ||
      !missing_nodes().empty()) {
    return std::nullopt;
  }
  has_created_record_ = true;
  raft::BootstrapRecord record{.cluster_id = secrets.cluster_id, .state_seed = secrets.state_seed};
  record.configuration.voters.push_back(self_);
  for (const ListedNode& node : cluster_list_) {
    if (node.id != self_.id) {
      record.configuration.voters.push_back(empty_peers_.at(node.id).self);
    }
  }
  return record;
}

bool Bootstrapper::accepts_offer(const raft::BootstrapRecord& offer) const {
  return !stored_ && !has_created_record_ && is_in_configuration(offer.configuration, self_);
}

void Bootstrapper::on_stored(const raft::BootstrapRecord& record) {
  stored_ = record;
  for (const auto& [peer, hello] : empty_peers_) {
    if (is_in_configuration(record.configuration, hello.self)) {
      offers_.push_back(hello.self);
    }
  }
}

std::vector<raft::Member> Bootstrapper::take_offers() { return std::exchange(offers_, {}); }

void Bootstrapper::requeue_offer(const raft::Member& peer) {
  if (!contains_member(offers_, peer)) {
    offers_.push_back(peer);
  }
}

std::string Bootstrapper::rejection_message() const {
  if (rejections_.empty()) {
    return "";
  }
  const auto& [peer, reason] = *rejections_.begin();
  return peer.is_none()
             ? "waiting to join; the cluster responded: " + reason
             : fmt::format("waiting to join; node {} refused the connection: {}", peer.value(), reason);
}

std::string Bootstrapper::problem() const {
  const bool bootstraps_alone = cluster_list_.size() == 1 && is_listed(self_.id) &&
                                bootstrapped_peers_.empty() && missing_nodes().empty();
  if (stored_ || bootstraps_alone) {
    return "";
  }
  if (std::string message = rejection_message(); !message.empty()) {
    return message;
  }
  if (!bootstrapped_peers_.empty()) {
    return fmt::format("this node has no data yet, but node {} does; waiting to be added to the cluster",
                       bootstrapped_peers_.begin()->value());
  }
  std::vector<std::uint32_t> missing;
  for (const base::NodeId id : missing_nodes()) {
    missing.push_back(id.value());
  }
  if (!missing.empty()) {
    return fmt::format("the cluster is not bootstrapped yet: waiting for {} {}",
                       missing.size() == 1 ? "node" : "nodes", fmt::join(missing, ", "));
  }
  if (cluster_list_.empty()) {
    return "this node is not a member of a cluster yet";
  }
  return "the cluster is not bootstrapped yet";
}

std::string format_cluster_list(const std::vector<ListedNode>& cluster_list) {
  std::string text;
  for (const ListedNode& node : cluster_list) {
    text += fmt::format("{}{}={}", text.empty() ? "" : ",", node.id.value(), node.peer_address);
  }
  return text;
}

}  // namespace parley::node
