// Implements the methods of CoreLoop that build and publish the NodeStatus.
#include <algorithm>

#include "node/core/core_loop.h"
#include "raft/membership.h"

namespace parley::node {
namespace {

constexpr std::chrono::milliseconds kStatusPublishInterval{50};
constexpr std::chrono::milliseconds kRecentContactWindow{1000};

std::optional<std::uint32_t> elapsed_ms(SteadyTime since, SteadyTime now) {
  const auto elapsed = std::chrono::duration_cast<std::chrono::milliseconds>(now - since).count();
  return static_cast<std::uint32_t>(std::clamp<std::int64_t>(elapsed, 0, UINT32_MAX));
}

// A joint configuration still needs a majority of the outgoing voters, to which a new voter adds nothing.
bool is_voter_in_every_quorum(const raft::Configuration& members, const raft::Member& member) {
  return std::ranges::binary_search(members.voters, member) &&
         (members.outgoing_voters.empty() || std::ranges::binary_search(members.outgoing_voters, member));
}

}  // namespace

// Returns the most serious problem of this node as text for the operator, or an empty string if all is well.
std::string CoreLoop::trouble() const {
  if (is_removed_) {
    return "this node was removed from its cluster";
  }
  if (rollback_detector_.is_rolled_back()) {
    return "the log has lost entries that it had (an older copy of the data, or a disk that lied): this node "
           "waits until the others can do without it, and begins anew";
  }
  if (!apply_health_.reason.empty()) {
    return "this node cannot apply what is committed: " + apply_health_.reason;
  }
  if (apply_health_.needs_snapshot) {
    return "this node's state is damaged: another node's is to take its place";
  }
  if (const std::string bootstrap_trouble = bootstrapper_.problem(); !bootstrap_trouble.empty()) {
    return bootstrap_trouble;
  }
  if (std::string full = disk_quota_.problem(); !full.empty()) {
    return full;
  }
  if (const std::string_view reason = log_.trouble(); !reason.empty() && !is_stopping_) {
    return std::string(reason);
  }
  if (writes_.is_leaderless(now_)) {
    if (std::string reason = bootstrapper_.rejection_message(); !reason.empty()) {
      return reason;
    }
    return "no leader: a majority of the nodes cannot be reached";
  }
  return "";
}

bool CoreLoop::has_recent_contact(base::NodeId id) const {
  const auto contact = last_contact_.find(id);
  return contact != last_contact_.end() && now_ - contact->second < kRecentContactWindow;
}

MemberStatus CoreLoop::member_status(const raft::Member& member, bool is_voter,
                                     const raft::Status& status) const {
  MemberStatus view{
      .id = member.id, .is_voter = is_voter, .peer_address = addresses_.peer_address(member.id)};
  view.incarnation = member.incarnation;
  view.is_leader = status.leader == member;
  view.is_disk_full = disk_quota_.is_full(log_.core(), member);
  if (const chat::NodeAddresses* logged = addresses_.find_announced(member.id)) {
    view.client_address = logged->client_address;
    view.http_address = logged->http_address;
  }
  if (member == self_) {
    // Use the options, because this node's addresses may not have been announced in the log yet.
    view.peer_address = options_.addresses.peer_address;
    view.client_address = options_.addresses.client_address;
    view.http_address = options_.addresses.http_address;
    view.is_candidate = status.role == raft::Role::candidate || status.role == raft::Role::pre_candidate;
    view.match_index = status.stored.value();
    view.last_contact_ms = 0;
    view.healthy = trouble().empty();
    return view;
  }
  const auto peer = std::ranges::find(status.peers, member, &raft::PeerStatus::member);
  if (peer != status.peers.end()) {
    view.match_index = peer->match.value();
  }
  const auto contact = last_contact_.find(member.id);
  if (contact != last_contact_.end()) {
    view.last_contact_ms = elapsed_ms(contact->second, now_);
  }
  // Followers of older releases send nothing to each other, so an open link counts as a sign of life.
  view.healthy =
      has_recent_contact(member.id) || (status.role != raft::Role::leader && links_.contains(member.id));
  return view;
}

NodeStatus CoreLoop::make_status() const {
  const raft::Status raft_status = log_.core().status();
  NodeStatus status{.self = self_.id,
                    .is_leader = status_.is_leader,
                    .is_candidate = status_.is_candidate,
                    .term = raft_status.term.value(),
                    .commit_index = raft_status.commit.value(),
                    .log_entries = raft_status.last.value()};
  if (bootstrapper_.is_bootstrapped()) {
    status.cluster_id = bootstrap_record_->cluster_id;
  }
  if (raft_status.leader) {
    status.leader = raft_status.leader->id;
  }
  for (const raft::Member& member : raft_status.configuration.voters) {
    status.nodes.push_back(member_status(member, true, raft_status));
  }
  for (const raft::Member& member : raft_status.configuration.learners) {
    status.nodes.push_back(member_status(member, false, raft_status));
  }
  status.is_promotion_pending =
      raft::is_voter(raft_status.configuration, self_) &&
      !is_voter_in_every_quorum(log_.core().configuration_at(raft_status.commit), self_);
  status.writable = status_.is_leader ? log_.status().can_commit
                                      : raft_status.leader && links_.contains(raft_status.leader->id);
  status.are_disks_full = disk_quota_.majority_level(log_.core()) >= SpaceLevel::critical;
  status.writable = status.writable && !status.are_disks_full;
  status.newest_common_command =
      format_negotiation_.newest_common_command(raft_status.configuration, self_, 0);
  status.newest_common_command_of_seen =
      format_negotiation_.newest_common_command(raft_status.configuration, self_, chat::kNewestCommand);
  status.leader_changes = leader_history_.changes();
  status.trouble = trouble();
  status.is_disk_full = disk_quota_.own_level() >= SpaceLevel::critical;
  status.alarm = comparison_.alarm();
  status.differing_nodes = comparison_.differing_nodes();
  status.is_removed = is_removed_;
  status.must_wipe_and_rejoin = must_wipe_and_rejoin_;
  return status;
}

void CoreLoop::publish_status(bool immediately) {
  if (!immediately && now_ < next_publish_) {
    return;
  }
  next_publish_ = now_ + kStatusPublishInterval;
  ports_.publish_status(make_status(), clock_.wall_unix_ms(now_, status_.is_leader), now_);
}

}  // namespace parley::node
