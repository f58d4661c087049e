#include "sim/cluster/file_checker.h"

#include <fmt/format.h>

#include <algorithm>

#include "node/api/readiness.h"
#include "node/files/blob_membership.h"
#include "node/files/blob_readiness.h"
#include "raft/membership.h"

namespace parley::sim {
namespace {

bool is_voter_in_contact(const node::NodeStatus& status) {
  return node::is_confirmed_voter(status) && status.as_of.age_ms &&
         std::chrono::milliseconds(*status.as_of.age_ms) <= node::kLongestAbsence;
}

bool lists_as_member(const ShippedNode& node, const ShippedNode& other) {
  return std::ranges::any_of(node.status().nodes, [&other](const node::PeerView& view) {
    return raft::Member{view.id, view.incarnation} == other.member();
  });
}

}  // namespace

void FileChecker::on_status(const ShippedNode& node) {
  const node::NodeStatus status = node.full_status();
  if (!is_voter_in_contact(status)) {
    arrivals_.erase(node.id());
    return;
  }
  Arrival& arrival = arrivals_[node.id()];
  if (arrival.member != node.member() || arrival.process != node.lives()) {
    arrival = note_arrival(node);
  }
  if (!arrival.holders.empty() && node.is_ready()) {
    check_ready_node(node, arrival);
    arrival.holders.clear();
    check_copies();
  }
}

FileChecker::Arrival FileChecker::note_arrival(const ShippedNode& node) const {
  Arrival arrival{.member = node.member(), .process = node.lives(), .at = cluster_.scheduler.now()};
  for (const auto& [hash, chunk] : acknowledged_) {
    for (const ShippedNode* const holder : cluster_.everybody()) {
      if (holder->runs() && holder->holds(chunk) &&
          (holder == &node || (lists_as_member(node, *holder) && lists_as_member(*holder, node)))) {
        arrival.holders[hash].insert(holder);
      }
    }
  }
  return arrival;
}

bool FileChecker::could_copy(const ShippedNode& from, const ShippedNode& to, Time since) const {
  return from.runs() && !from.is_doomed() && lists_as_member(from, to) && lists_as_member(to, from) &&
         cluster_.links.is_undisturbed_since(from.id(), to.id(), since);
}

void FileChecker::check_ready_node(const ShippedNode& node, const Arrival& arrival) {
  for (const auto& [hash, holders] : arrival.holders) {
    const auto chunk = acknowledged_.find(hash);
    if (chunk == acknowledged_.end()) {
      continue;
    }
    if (node.holds(chunk->second)) {
      if (!holders.contains(&node)) {
        cluster_.history.meets("chunk_copied_before_ready");
      }
      continue;
    }
    for (const ShippedNode* const holder : holders) {
      if (holder != &node && could_copy(*holder, node, arrival.at)) {
        cluster_.history.report(
            fmt::format("node {} reports ready without \"{}\", which node {} could give it",
                        node.id().value(), chunk->second.data.view(), holder->id().value()));
      }
    }
  }
}

// Returns an empty vector while a membership change is in progress.
std::vector<const ShippedNode*> FileChecker::members() const {
  const std::vector<raft::Configuration> deciding = cluster_.ledger.deciding();
  std::vector<const ShippedNode*> members;
  if (deciding.size() == 1 && !raft::is_joint(deciding.front())) {
    for (const raft::Member& member : raft::all_members(deciding.front())) {
      members.push_back(cluster_.nodes.at(member.id.value() - 1).get());
    }
  }
  return members;
}

bool FileChecker::are_all_members_in_order() const {
  const std::vector<const ShippedNode*> all = members();
  return !all.empty() && std::ranges::all_of(all, [&all](const ShippedNode* node) {
    return node->is_ready() && node->full_status().lacking_blobs == 0 &&
           node::voters_of(node->status()) == node::voters_of(all.front()->status());
  });
}

void FileChecker::check_copies() {
  if (!are_all_members_in_order()) {
    return;
  }
  const std::vector<const ShippedNode*> all = members();
  const std::ptrdiff_t may_fail = (std::ssize(node::voters_of(all.front()->status())) - 1) / 2;
  for (const auto& [hash, chunk] : acknowledged_) {
    const auto copies =
        std::ranges::count_if(all, [&chunk](const ShippedNode* node) { return node->holds(chunk); });
    if (copies <= may_fail) {
      cluster_.history.report(fmt::format("all {} members report ready, but only {} of them hold \"{}\"",
                                          all.size(), copies, chunk.data.view()));
    }
  }
}

bool FileChecker::have_all_members_everything() const {
  const std::vector<const ShippedNode*> all = members();
  return !all.empty() && std::ranges::all_of(all, [this](const ShippedNode* node) {
    return node->is_ready() && std::ranges::all_of(acknowledged_, [node](const auto& chunk) {
             return node->holds(chunk.second);
           });
  });
}

}  // namespace parley::sim
