#include "node/membership/peer_admission.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/hex.h"
#include "node/membership/bootstrapper.h"
#include "raft/membership.h"

namespace parley::node {

PeerAdmission::PeerAdmission(raft::Member self, std::vector<ListedNode> cluster_list,
                             base::ClusterId cluster_id, raft::Configuration members)
    : self_(self),
      cluster_list_(std::move(cluster_list)),
      cluster_id_(cluster_id),
      members_(std::move(members)) {}

void PeerAdmission::set_cluster_id(const base::ClusterId& cluster_id) {
  const std::scoped_lock lock(mutex_);
  cluster_id_ = cluster_id;
}

void PeerAdmission::set_members(const raft::Configuration& members) {
  const std::scoped_lock lock(mutex_);
  members_ = members;
}

void PeerAdmission::set_allowed_non_members(std::set<base::NodeId> ids) {
  const std::scoped_lock lock(mutex_);
  allowed_non_members_ = std::move(ids);
}

void PeerAdmission::set_configuration_outdated(bool is_outdated) {
  const std::scoped_lock lock(mutex_);
  is_configuration_outdated_ = is_outdated;
}

void PeerAdmission::on_link_up(const PeerIdentity& to) {
  const std::scoped_lock lock(mutex_);
  process_guard_.on_link_up(to);
}

void PeerAdmission::on_link_down(const raft::Member& to) {
  const std::scoped_lock lock(mutex_);
  process_guard_.on_link_down(to);
}

bool PeerAdmission::is_accepted_process(const PeerIdentity& sender) const {
  const std::scoped_lock lock(mutex_);
  return process_guard_.is_accepted_process(sender);
}

std::optional<raft::Member> PeerAdmission::find_member(base::NodeId id) const {
  const std::scoped_lock lock(mutex_);
  const auto all = raft::all_members(members_);
  const auto found = std::ranges::find(all, id, &raft::Member::id);
  return found == all.end() ? std::nullopt : std::optional(*found);
}

std::expected<void, std::string> PeerAdmission::check_member(const Hello& hello) const {
  const raft::Member& peer = hello.self;
  if (raft::is_member(members_, peer) ||
      (hello.has_cluster_id() && (is_configuration_outdated_ || allowed_non_members_.contains(peer.id)))) {
    return {};
  }
  if (!hello.has_cluster_id()) {
    const auto all = raft::all_members(members_);
    const bool is_known = std::ranges::find(all, peer.id, &raft::Member::id) != all.end();
    return std::unexpected(
        is_known
            ? fmt::format(
                  "node {0} has no data, but the cluster already has a node {0}. If the other voters form a "
                  "majority, they replace the old node {0} once it has been unreachable for a few seconds "
                  "(if its address has changed, run `parley cluster replace {0}`). If they cannot form a "
                  "majority, check the data disk of node {0}, and run `parley cluster doctor` on a node that "
                  "has data",
                  peer.id.value())
            : fmt::format("node {} must wait until the leader has added it", peer.id.value()));
  }
  return std::unexpected(
      fmt::format("node {} is not a member of this cluster; it may have been removed", peer.id.value()));
}

std::expected<void, std::string> PeerAdmission::check(const Hello& hello) const {
  if (hello.self.id == self_.id) {
    return std::unexpected(
        fmt::format("two nodes use --id {}, or two addresses in --cluster are swapped", self_.id.value()));
  }
  const std::scoped_lock lock(mutex_);
  const bool is_bootstrapped = !cluster_id_.is_none();
  if (is_bootstrapped && hello.has_cluster_id() && hello.cluster_id != cluster_id_) {
    return std::unexpected(fmt::format(
        "node {} belongs to a different cluster ({}) than node {} ({}); check --data on both nodes. If one "
        "of these clusters was recovered or restored, see \"Recover from a disaster\" in the manual",
        hello.self.id.value(), base::to_string(hello.cluster_id), self_.id.value(),
        base::to_string(cluster_id_)));
  }
  if (!process_guard_.is_accepted_process({hello.self, hello.process_run_id})) {
    return std::unexpected(fmt::format(
        "another process is running as node {} with the same data, or stopped only a moment ago; "
        "if one of them is a copy, start it with --join, a different --id and an empty data folder",
        hello.self.id.value()));
  }
  if (is_bootstrapped) {
    return check_member(hello);
  }
  // This node's log is empty, so it admits any peer that has a log. That peer's cluster may be about to add
  // this node.
  if (hello.has_cluster_id()) {
    return {};
  }
  if (hello.cluster_list.empty() && !cluster_list_.empty()) {
    return std::unexpected(
        fmt::format("node {} does not belong to a cluster yet, so node {} cannot join through it",
                    self_.id.value(), hello.self.id.value()));
  }
  if (hello.cluster_list != cluster_list_) {
    return std::unexpected(fmt::format("the --cluster lists differ: node {} has \"{}\", node {} has \"{}\"",
                                       self_.id.value(), format_cluster_list(cluster_list_),
                                       hello.self.id.value(), format_cluster_list(hello.cluster_list)));
  }
  return {};
}

}  // namespace parley::node
