#include "node/core/status_reporter.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/limits.h"
#include "raft/membership.h"

namespace parley::node {
namespace {

constexpr std::chrono::milliseconds kStatusPublishInterval{50};

std::optional<std::uint32_t> elapsed_ms(SteadyTime since, SteadyTime now) {
  const auto elapsed = std::chrono::duration_cast<std::chrono::milliseconds>(now - since).count();
  return static_cast<std::uint32_t>(std::clamp<std::int64_t>(elapsed, 0, UINT32_MAX));
}

// Returns true if `member` is a voter. In a joint configuration, it must be in both the new set of voters and
// the old set (`outgoing_voters`). A joint configuration still needs a majority of the old set, so a voter
// that is only in the new set does not yet help the cluster to tolerate a failure.
bool is_voter_in_every_quorum(const raft::Configuration& members, const raft::Member& member) {
  return std::ranges::binary_search(members.voters, member) &&
         (members.outgoing_voters.empty() || std::ranges::binary_search(members.outgoing_voters, member));
}

// Returns the learners, and the voters that a joint configuration is demoting, sorted by id. The status must
// list those voters, because code that reads the status treats an unlisted node as removed.
std::vector<raft::Member> learners_and_demoted_voters(const raft::Configuration& members) {
  return raft::is_joint(members) ? raft::leave_joint(members).learners : members.learners;
}

}  // namespace

void StatusReporter::publish(SteadyTime now) {
  next_publish_ = now + kStatusPublishInterval;
  if (!sources_.bootstrap.bootstrapper().problem().empty()) {
    first_leader_due_ = now + std::chrono::milliseconds(base::kNoLeaderTimeout_ms);
  }
  if (const auto& configuration = sources_.log.core().configuration();
      configuration != published_configuration_) {
    published_configuration_ = configuration;
    ++configuration_changes_;
  }
  ports_.publish_status(make_status(now), sources_.clock.wall_unix_ms(now, sources_.log_status.is_leader),
                        now);
}

void StatusReporter::publish_if_due(SteadyTime now) {
  if (now >= next_publish_) {
    publish(now);
  }
}

void StatusReporter::publish_if_configuration_changed(SteadyTime now) {
  if (sources_.log.core().configuration() != published_configuration_) {
    publish(now);
  }
}

// Returns the most serious problem of this node as text for the operator, or an empty string if all is well.
std::string StatusReporter::trouble(SteadyTime now) const {
  if (sources_.removal.is_removed()) {
    return "this node was removed from its cluster";
  }
  if (sources_.rollback_detector.is_rolled_back()) {
    return "the log has lost entries (the data was replaced by an older copy, or the disk lost synced "
           "writes); this node will wipe its data and rejoin once the cluster no longer depends on it";
  }
  if (!sources_.health.can_apply()) {
    return "this node cannot apply committed entries: " + sources_.health.apply_problem();
  }
  if (sources_.health.apply.needs_snapshot) {
    return "this node's state is damaged and will be replaced by a snapshot from another node; if the "
           "cluster has no other node, restore a backup";
  }
  if (const std::string bootstrap_trouble = sources_.bootstrap.bootstrapper().problem();
      !bootstrap_trouble.empty()) {
    return bootstrap_trouble;
  }
  if (std::string full = sources_.disk_quota.problem(); !full.empty()) {
    return full;
  }
  if (const std::string_view reason = sources_.log.trouble();
      !reason.empty() && !sources_.health.is_stopping) {
    return std::string(reason);
  }
  if (sources_.writes.is_leaderless(now) && now >= first_leader_due_) {
    if (std::string reason = sources_.bootstrap.bootstrapper().rejection_message(); !reason.empty()) {
      return reason;
    }
    return "no leader: a majority of the nodes cannot be reached";
  }
  return "";
}

MemberStatus StatusReporter::member_status(const raft::Member& member, bool is_voter,
                                           const raft::Status& status, SteadyTime now) const {
  MemberStatus view{.id = member.id,
                    .is_voter = is_voter,
                    .peer_address = sources_.peers.addresses().peer_address(member.id)};
  view.incarnation = member.incarnation;
  view.is_leader = status.leader == member;
  view.is_disk_full = sources_.disk_quota.is_full(sources_.log.core(), member);
  if (const chat::NodeAddresses* logged = sources_.peers.addresses().find_announced(member.id)) {
    view.client_address = logged->client_address;
    view.http_address = logged->http_address;
  }
  if (member == self_) {
    // Take this node's addresses from its settings, because they may not have been announced in the log yet.
    view.peer_address = sources_.own_addresses.peer_address;
    view.client_address = sources_.own_addresses.client_address;
    view.http_address = sources_.own_addresses.http_address;
    view.is_candidate = status.role == raft::Role::candidate || status.role == raft::Role::pre_candidate;
    view.match_index = status.stored.value();
    view.last_contact_ms = 0;
    view.healthy = trouble(now).empty();
    return view;
  }
  const auto peer = std::ranges::find(status.peers, member, &raft::PeerStatus::member);
  if (peer != status.peers.end()) {
    view.match_index = peer->match.value();
  }
  if (const auto contact = sources_.peers.last_contact(member.id)) {
    view.last_contact_ms = elapsed_ms(*contact, now);
  }
  // On a follower, a peer with an open link counts as healthy even without recent messages, because followers
  // of older releases send nothing to each other.
  view.healthy = sources_.peers.has_recent_contact(member.id, now) ||
                 (status.role != raft::Role::leader && sources_.peers.links().contains(member.id));
  return view;
}

NodeStatus StatusReporter::make_status(SteadyTime now) const {
  const raft::Status raft_status = sources_.log.core().status();
  NodeStatus status{.self = self_.id,
                    .is_leader = sources_.log_status.is_leader,
                    .is_candidate = sources_.log_status.is_candidate,
                    .term = raft_status.term.value(),
                    .commit_index = raft_status.commit.value(),
                    .log_entries = raft_status.last.value()};
  if (sources_.bootstrap.is_bootstrapped()) {
    status.cluster_id = sources_.bootstrap.record()->cluster_id;
  }
  if (raft_status.leader) {
    status.leader = raft_status.leader->id;
  }
  for (const raft::Member& member : raft_status.configuration.voters) {
    status.nodes.push_back(member_status(member, true, raft_status, now));
  }
  for (const raft::Member& member : learners_and_demoted_voters(raft_status.configuration)) {
    status.nodes.push_back(member_status(member, false, raft_status, now));
  }
  status.is_promotion_pending =
      raft::is_voter(raft_status.configuration, self_) &&
      !is_voter_in_every_quorum(sources_.log.core().configuration_at(raft_status.commit), self_);
  status.is_changing_membership =
      !raft_status.configuration.outgoing_voters.empty() ||
      raft_status.configuration != sources_.log.core().configuration_at(raft_status.commit);
  status.configuration_changes = configuration_changes_;
  status.is_sending_snapshot = sources_.snapshots.is_sending();
  status.writable = sources_.log_status.is_leader
                        ? sources_.log.status().can_commit
                        : raft_status.leader && sources_.peers.links().contains(raft_status.leader->id);
  status.are_disks_full = sources_.disk_quota.majority_level(sources_.log.core()) >= SpaceLevel::critical;
  status.writable = status.writable && !status.are_disks_full;
  // `newest_common_command` is the number of the newest kind of command that all members support. A joining
  // node replays old configurations, which may lack a current member that runs an older release. A number
  // that is computed without that member could be too high. So `newest_common_command` stays 0, which allows
  // no new format, until the configuration lists this node.
  if (raft::is_member(raft_status.configuration, self_)) {
    status.newest_common_command =
        sources_.formats.newest_common_command(raft_status.configuration, self_, 0);
  }
  status.newest_common_command_of_seen =
      sources_.formats.newest_common_command(raft_status.configuration, self_, chat::kNewestCommand);
  status.leader_changes = sources_.leader_history.changes();
  status.trouble = trouble(now);
  status.is_apply_stalled = sources_.health.is_apply_stalled;
  status.is_disk_full = sources_.disk_quota.own_level() >= SpaceLevel::critical;
  status.alarm = sources_.comparison.alarm();
  status.differing_nodes = sources_.comparison.differing_nodes();
  status.is_removed = sources_.removal.is_removed();
  status.must_wipe_and_rejoin = sources_.removal.must_wipe_and_rejoin();
  return status;
}

}  // namespace parley::node
