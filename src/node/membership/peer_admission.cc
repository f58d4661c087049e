#include "node/membership/peer_admission.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/hex.h"
#include "node/membership/bootstrapper.h"
#include "raft/membership.h"

namespace parley::node {

Admission::Admission(raft::Member self, std::vector<ListedNode> listed, base::ClusterId cluster_id,
                     raft::Configuration members)
    : self_(self), listed_(std::move(listed)), cluster_id_(cluster_id), members_(std::move(members)) {}

void Admission::joined(const base::ClusterId& cluster_id) {
  const std::scoped_lock lock(mutex_);
  cluster_id_ = cluster_id;
}

void Admission::set_members(const raft::Configuration& members) {
  const std::scoped_lock lock(mutex_);
  members_ = members;
}

void Admission::set_guests(std::set<base::NodeId> guests) {
  const std::scoped_lock lock(mutex_);
  guests_ = std::move(guests);
}

void Admission::may_be_behind(bool is_behind) {
  const std::scoped_lock lock(mutex_);
  is_behind_ = is_behind;
}

void Admission::link_up(const Speaker& to) {
  const std::scoped_lock lock(mutex_);
  processes_.link_up(to);
}

void Admission::link_down(const raft::Member& to) {
  const std::scoped_lock lock(mutex_);
  processes_.link_down(to);
}

bool Admission::may_speak(const Speaker& who) const {
  const std::scoped_lock lock(mutex_);
  return processes_.may_speak(who);
}

std::expected<void, std::string> Admission::check_member(const Hello& hello) const {
  const raft::Member& peer = hello.self;
  if (raft::is_member(members_, peer) || (hello.has_state() && (is_behind_ || guests_.contains(peer.id)))) {
    return {};
  }
  if (!hello.has_state()) {
    const auto everybody = raft::all_members(members_);
    const bool is_known = std::ranges::find(everybody, peer.id, &raft::Member::id) != everybody.end();
    return std::unexpected(
        is_known
            ? fmt::format(
                  "node {0} has no data, and a node {0} is a member already: once that one has "
                  "been silent for some seconds, this one takes its place (from another address only after "
                  "`parley cluster replace {0}`)",
                  peer.id.value())
            : fmt::format("node {} has no data yet: the leader is asked to take it in", peer.id.value()));
  }
  return std::unexpected(fmt::format("node {} is no member of this cluster (any more)", peer.id.value()));
}

std::expected<void, std::string> Admission::check(const Hello& hello) const {
  if (hello.self.id == self_.id) {
    return std::unexpected(
        fmt::format("two nodes have --id {}, or addresses in --cluster are swapped", self_.id.value()));
  }
  const std::scoped_lock lock(mutex_);
  const bool has_state = !cluster_id_.is_none();
  if (has_state && hello.has_state() && hello.cluster_id != cluster_id_) {
    return std::unexpected(
        fmt::format("node {} is of another cluster ({}) than node {} ({}): is one --data another node's?",
                    hello.self.id.value(), base::to_string(hello.cluster_id), self_.id.value(),
                    base::to_string(cluster_id_)));
  }
  if (!processes_.may_speak({hello.self, hello.process})) {
    return std::unexpected(
        fmt::format("another process is node {}, with the same data, or was until a moment ago. If one is a "
                    "copy, start it with another --id, an empty --data and --join",
                    hello.self.id.value()));
  }
  if (has_state) {
    return check_member(hello);
  }
  // This node's log is empty, so it admits any peer that has a log. That peer's cluster may be about to add
  // this node.
  if (hello.has_state()) {
    return {};
  }
  if (hello.founders.empty() && !listed_.empty()) {
    return std::unexpected(fmt::format("node {} has no cluster yet that node {} could join", self_.id.value(),
                                       hello.self.id.value()));
  }
  if (hello.founders != listed_) {
    return std::unexpected(fmt::format("the --cluster lists differ: node {} has \"{}\", node {} has \"{}\"",
                                       self_.id.value(), describe(listed_), hello.self.id.value(),
                                       describe(hello.founders)));
  }
  return {};
}

}  // namespace parley::node
