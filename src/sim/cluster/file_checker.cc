#include "sim/cluster/file_checker.h"

#include <fmt/format.h>

#include <algorithm>

#include "node/api/readiness.h"
#include "node/files/blob_readiness.h"
#include "raft/membership.h"

namespace parley::sim {
namespace {

bool is_voter_in_contact(const node::NodeStatus& status) {
  return node::is_confirmed_voter(status) && status.as_of.age_ms &&
         std::chrono::milliseconds(*status.as_of.age_ms) <= node::kMaxAbsence;
}

bool lists_as_member(const SimulatedNode& node, const SimulatedNode& other) {
  return std::ranges::any_of(node.status().nodes, [&other](const node::MemberStatus& view) {
    return raft::Member{view.id, view.incarnation} == other.member();
  });
}

}  // namespace

Voters voters_of(const node::NodeStatus& status) {
  Voters voters;
  for (const node::MemberStatus& member : status.nodes) {
    if (member.is_voter) {
      voters[member.id] = member.incarnation;
    }
  }
  return voters;
}

void FileChecker::on_acknowledged(const blobs::Blob& chunk, const Voters& voters, base::Position position) {
  acknowledged_[chunk.hash] = chunk;
  if (!cluster_.log_checker.were_voters_at_or_after(raft::Index(position.value()), voters)) {
    cluster_.history.report_violation(
        fmt::format("\"{}\" was acknowledged at position {} with a majority of former voters",
                    chunk.data.view(), position.value()));
  }
}

void FileChecker::on_status(const SimulatedNode& node) {
  const node::NodeStatus status = node.full_status();
  if (!is_voter_in_contact(status)) {
    arrivals_.erase(node.id());
    return;
  }
  Arrival& arrival = arrivals_[node.id()];
  if (arrival.member != node.member() || arrival.process != node.process_runs()) {
    arrival = record_arrival(node);
  }
  if (!arrival.holders.empty() && node.is_ready()) {
    check_ready_node(node, arrival);
    arrival.holders.clear();
    check_copies();
  }
}

FileChecker::Arrival FileChecker::record_arrival(const SimulatedNode& node) const {
  Arrival arrival{.member = node.member(), .process = node.process_runs(), .at = cluster_.scheduler.now()};
  for (const auto& [hash, chunk] : acknowledged_) {
    for (const SimulatedNode* const holder : cluster_.all_nodes()) {
      if (holder->is_running() && holder->holds(chunk) &&
          (holder == &node || (lists_as_member(node, *holder) && lists_as_member(*holder, node)))) {
        arrival.holders[hash].insert(holder);
      }
    }
  }
  return arrival;
}

bool FileChecker::could_copy(const SimulatedNode& from, const SimulatedNode& to, Time since) const {
  return from.is_running() && !from.is_crashing() && lists_as_member(from, to) && lists_as_member(to, from) &&
         cluster_.network.is_undisturbed_since(from.id(), to.id(), since);
}

void FileChecker::check_ready_node(const SimulatedNode& node, const Arrival& arrival) {
  for (const auto& [hash, holders] : arrival.holders) {
    const auto chunk = acknowledged_.find(hash);
    if (chunk == acknowledged_.end()) {
      continue;
    }
    if (node.holds(chunk->second)) {
      if (!holders.contains(&node)) {
        cluster_.history.count_event("chunk_copied_before_ready");
      }
      continue;
    }
    for (const SimulatedNode* const holder : holders) {
      if (holder != &node && could_copy(*holder, node, arrival.at)) {
        cluster_.history.report_violation(
            fmt::format("node {} reports ready without \"{}\", which it could fetch from node {}",
                        node.id().value(), chunk->second.data.view(), holder->id().value()));
      }
    }
  }
}

// Returns the nodes that are voters or learners, or an empty vector while a membership change is in progress.
std::vector<const SimulatedNode*> FileChecker::members() const {
  const std::vector<raft::Configuration> configurations = cluster_.log_checker.possible_configurations();
  std::vector<const SimulatedNode*> members;
  if (configurations.size() == 1 && !raft::is_joint(configurations.front())) {
    for (const raft::Member& member : raft::all_members(configurations.front())) {
      members.push_back(cluster_.nodes.at(member.id.value() - 1).get());
    }
  }
  return members;
}

bool FileChecker::are_all_members_ready() const {
  const std::vector<const SimulatedNode*> all = members();
  return !all.empty() && std::ranges::all_of(all, [&all](const SimulatedNode* node) {
    return node->is_ready() && node->full_status().missing_blobs == 0 &&
           voters_of(node->status()) == voters_of(all.front()->status());
  });
}

void FileChecker::check_copies() {
  if (!are_all_members_ready()) {
    return;
  }
  const std::vector<const SimulatedNode*> all = members();
  const std::ptrdiff_t tolerated_failures = (std::ssize(voters_of(all.front()->status())) - 1) / 2;
  for (const auto& [hash, chunk] : acknowledged_) {
    const auto copies =
        std::ranges::count_if(all, [&chunk](const SimulatedNode* node) { return node->holds(chunk); });
    if (copies <= tolerated_failures) {
      cluster_.history.report_violation(
          fmt::format("all {} members report ready, but only {} of them hold \"{}\"", all.size(), copies,
                      chunk.data.view()));
    }
  }
}

bool FileChecker::do_all_members_hold_all_chunks() const {
  const std::vector<const SimulatedNode*> all = members();
  return !all.empty() && std::ranges::all_of(all, [this](const SimulatedNode* node) {
    return node->is_ready() && std::ranges::all_of(acknowledged_, [node](const auto& chunk) {
             return node->holds(chunk.second);
           });
  });
}

}  // namespace parley::sim
