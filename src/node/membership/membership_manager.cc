#include "node/membership/membership_manager.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "raft/membership.h"

namespace parley::node {
namespace {

constexpr std::size_t kMaxTrackedNodes = 16;
// Limits `last_hellos_`, because a node with an empty log can send a Hello under any id.
constexpr std::size_t kMaxRememberedHellos = 64;
constexpr std::size_t kMaxActiveOperations = 16;
// A request to join is forgotten after this long. A node that still wants to join keeps repeating its Hello.
constexpr std::chrono::seconds kJoinRequestExpiry{15};
// Requests to join with a removed id are ignored for this long, because peers that do not know of the removal
// yet may still forward them.
constexpr std::chrono::seconds kRemovedIdQuietPeriod{3};
// A non-member is forgotten this long after its last Hello or Raft message. The period is long because a
// non-member, unlike a node that wants to join, does not repeat its Hello while it stays connected.
constexpr std::chrono::minutes kNonMemberExpiry{10};
constexpr std::chrono::milliseconds kMembershipResendInterval{500};

AdminRefusal to_admin_refusal(raft::PolicyError error) {
  switch (error) {
    case raft::PolicyError::not_leader:
      return AdminRefusal::not_leader;
    case raft::PolicyError::cannot_commit:
      return AdminRefusal::cannot_commit;
    case raft::PolicyError::change_under_way:
      return AdminRefusal::change_in_progress;
    case raft::PolicyError::already_member:
    case raft::PolicyError::id_in_use:
      return AdminRefusal::already_member;
    case raft::PolicyError::too_many_members:
      return AdminRefusal::too_many_members;
    case raft::PolicyError::not_member:
      return AdminRefusal::not_member;
    case raft::PolicyError::still_alive:
      return AdminRefusal::still_alive;
    case raft::PolicyError::only_voter:
      return AdminRefusal::only_voter;
    case raft::PolicyError::loses_majority:
      return AdminRefusal::loses_majority;
    case raft::PolicyError::loses_spare:
      return AdminRefusal::loses_fault_tolerance;
    case raft::PolicyError::not_a_voter:
      return AdminRefusal::not_a_voter;
    case raft::PolicyError::silent:
      return AdminRefusal::not_reached;
    case raft::PolicyError::behind:
      return AdminRefusal::behind;
    case raft::PolicyError::not_fit:
      return AdminRefusal::not_eligible;
    case raft::PolicyError::no_eligible_voter:
      return AdminRefusal::none_eligible;
  }
  return AdminRefusal::not_leader;
}

// Returns true for errors that clear up within moments, so that the operation should wait instead of failing.
bool is_transient_policy_error(raft::PolicyError error) {
  return error == raft::PolicyError::change_under_way || error == raft::PolicyError::cannot_commit;
}

bool has_member_with_id(const raft::Configuration& configuration, base::NodeId id) {
  return std::ranges::any_of(raft::all_members(configuration),
                             [id](const raft::Member& member) { return member.id == id; });
}

// Returns text such as "voters 1, 2, 3" or "learner 4".
std::string describe_role(const std::vector<raft::Member>& members, std::string_view role) {
  std::vector<std::uint32_t> ids;
  for (const raft::Member& member : members) {
    ids.push_back(member.id.value());
  }
  return fmt::format("{}{} {}", role, ids.size() == 1 ? "" : "s", fmt::join(ids, ", "));
}

}  // namespace

MembershipManager::MembershipManager(RaftLog& log, Send send, std::uint32_t priority,
                                     raft::MembershipPolicyLimits limits)
    : log_(log), send_(std::move(send)), policy_(limits) {
  candidacies_[log_.core().config().self.id] = {.priority = priority};
}

// Returns true if `member` was removed from the cluster. `former_members_` is updated only once per tick, so
// this function also searches the log for a more recent removal.
bool MembershipManager::is_former_member(const raft::Member& member) const {
  return former_members_.contains(member) || log_.core().log_has_removal_of(member);
}

// Returns true if the Hello must be ignored. The Hello of a former member is normally ignored, because peers
// can still forward the Hello of an incarnation that no longer runs.
//
// There is one exception, because a running node can become a former member by mistake. Suppose that a peer
// forwards a stale Hello from a stopped incarnation that never was a member. That Hello is not ignored, so
// the leader may add the stopped incarnation in place of the running incarnation with the same node id. To
// let the running incarnation rejoin, a former member's Hello is accepted if all of these hold:
// - The former member sends the Hello itself, which proves that it is running.
// - Its id is still in the configuration.
// - Its log is empty, so it has no data that could be wrong.
bool MembershipManager::is_barred(const Hello& hello, HelloSource source) const {
  return is_former_member(hello.self) && (source == HelloSource::forwarded || hello.has_cluster_id() ||
                                          !has_member_with_id(log_.core().configuration(), hello.self.id));
}

void MembershipManager::on_hello(const Hello& hello, bool is_announced, HelloSource source, SteadyTime now) {
  const auto removed = removed_at_.find(hello.self.id);
  const bool is_in_quiet_period =
      removed != removed_at_.end() && now - removed->second < kRemovedIdQuietPeriod;
  // The quiet period does not apply to a node that has data, because that node sends its Hello only once per
  // connection. If this node learned of the removal late, the sender may be a new member that reuses the id.
  const bool is_from_node_with_data = source == HelloSource::direct && hello.has_cluster_id();
  if (is_barred(hello, source) || (is_in_quiet_period && !is_from_node_with_data)) {
    return;
  }
  const base::NodeId id = hello.self.id;
  // The Hello is kept even if this node does not know the members yet, because most peers send it only once.
  if (last_hellos_.contains(id) || last_hellos_.size() < kMaxRememberedHellos) {
    candidacies_[id].priority = hello.priority;
    last_hellos_[id] = hello;
  }
  if (hello.has_cluster_id() && (is_announced || !raft::is_member(log_.core().configuration(), hello.self))) {
    joiners_.erase(id);
  } else if (joiners_.contains(id) || joiners_.size() < kMaxTrackedNodes) {
    TrackedNode& joiner = joiners_[id];
    joiner.hello = hello;
    joiner.last_hello_at = now;
    joiner.source = source;
  }
}

bool MembershipManager::supports_current_protocol(base::NodeId id) const {
  const auto found = last_hellos_.find(id);
  return found != last_hellos_.end() && found->second.peer_protocol >= kPeerProtocol;
}

void MembershipManager::on_address_announced(base::NodeId id) {
  const auto joiner = joiners_.find(id);
  if (joiner != joiners_.end() && joiner->second.hello.has_cluster_id()) {
    joiners_.erase(joiner);
  }
}

void MembershipManager::on_non_member(const Hello& hello, SteadyTime now) {
  const bool has_capacity = non_members_.size() < kMaxTrackedNodes || non_members_.contains(hello.self.id);
  if (hello.peer_protocol == 0 || !has_capacity) {
    return;
  }
  TrackedNode& non_member = non_members_[hello.self.id];
  non_member.hello = hello;
  non_member.last_hello_at = now;
}

void MembershipManager::on_non_member(const raft::Member& member, SteadyTime now) {
  const auto found = last_hellos_.find(member.id);
  if (found != last_hellos_.end() && found->second.self == member) {
    on_non_member(found->second, now);
  }
}

// Returns true if this node knows for certain who the members are. That requires a leader that is still in
// contact with a majority, has committed an entry in its term, and has no membership change in progress. Any
// other node's log may be out of date.
bool MembershipManager::is_membership_certain() const {
  const raft::Status status = log_.core().status();
  return status.role == raft::Role::leader && status.lease_holds && status.term_has_commit &&
         !status.change_under_way;
}

// Returns true if a member with this id has recently responded to this leader.
//
// A non-member can have the same node id as a member, but a different incarnation. If the member does not
// respond, it may have lost its disk, and the non-member may be its replacement. The replacement can be
// missing from the configuration because a change of leader dropped the entry that added it. So
// query_non_members() asks such a non-member for its last committed entry, but only while the member does not
// respond. The answer lets the leader add the replacement again.
bool MembershipManager::has_live_member(base::NodeId id) const {
  const raft::Status status = log_.core().status();
  return std::ranges::any_of(status.peers, [id](const raft::PeerStatus& peer) {
    return peer.member.id == id && peer.recently_active;
  });
}

// On a leader that knows the members for certain, asks the non-members for their last committed entries. A
// non-member is a node that has this cluster's data but is not in the configuration. on_removal_message()
// decides from the answer whether the node was removed.
void MembershipManager::query_non_members(SteadyTime now) {
  const raft::Configuration& members = log_.core().configuration();
  std::erase_if(non_members_, [&](const auto& item) {
    return now - item.second.last_hello_at >= kNonMemberExpiry ||
           raft::is_member(members, item.second.hello.self);
  });
  if (!is_membership_certain()) {
    return;
  }
  for (auto& [id, non_member] : non_members_) {
    if (now - non_member.last_sent_at >= kMembershipResendInterval && !has_live_member(id)) {
      non_member.last_sent_at = now;
      // If there is no link yet, a later tick sends the question again.
      [[maybe_unused]] const bool sent =
          send_(id, RemovalMessage{.kind = RemovalMessage::Kind::commit_query});
    }
  }
}

// Handles a member's report that its log was rolled back. Such a log can no longer be trusted, so the member
// is first demoted to a learner, and then allowed to wipe its data and rejoin as a new incarnation.
void MembershipManager::on_rollback_report(const raft::Member& from, SteadyTime now) {
  if (!is_membership_certain()) {
    return;
  }
  if (!raft::is_member(log_.core().configuration(), from)) {
    on_non_member(from, now);
    return;
  }
  const auto answer = policy_.replace(log_.core(), from.id);
  if (!answer) {
    return;  // Too few voters would remain, or the member still counts as active. It will repeat its report.
  }
  if (*answer) {
    execute(**answer);
  } else {
    // If this message is lost, the member repeats its report.
    [[maybe_unused]] const bool sent =
        send_(from.id, RemovalMessage{.kind = RemovalMessage::Kind::wipe_and_rejoin});
  }
}

MembershipNews MembershipManager::on_removal_message(const raft::Member& from, const RemovalMessage& message,
                                                     SteadyTime now) {
  const raft::Core& core = log_.core();
  const bool was_member = raft::is_member(core.configuration_at(core.commit_index()), core.config().self);
  const RemovalMessage own{
      .kind = was_member ? RemovalMessage::Kind::commit_report : RemovalMessage::Kind::never_a_member,
      .commit_index = core.commit_index(),
      .term = core.term_at(core.commit_index()).value_or(raft::Term())};
  RemovalMessage answer = own;
  switch (message.kind) {
    case RemovalMessage::Kind::commit_query:
      break;
    case RemovalMessage::Kind::commit_report:
    case RemovalMessage::Kind::never_a_member:
      // The leader confirms that the sender was removed only if the leader's own log contains the sender's
      // last committed entry. The leader then has every entry that the sender knows to be committed. The
      // check compares the terms of the two logs' entries at that index. It is skipped if the index is before
      // the leader's compaction point: both entries are then committed, so they must be the same.
      if (!is_membership_certain() || raft::is_member(core.configuration(), from) ||
          (message.commit_index >= core.compaction().index &&
           core.term_at(message.commit_index) != message.term)) {
        return MembershipNews::unchanged;
      }
      if (message.kind == RemovalMessage::Kind::never_a_member && !is_former_member(from)) {
        if (const auto added = policy_.admit(core, from); added && *added) {
          execute(**added);
        }
        return MembershipNews::unchanged;
      }
      answer = message;
      answer.kind = RemovalMessage::Kind::removed;
      break;
    case RemovalMessage::Kind::log_rolled_back:
      on_rollback_report(from, now);
      return MembershipNews::unchanged;
    case RemovalMessage::Kind::wipe_and_rejoin:
      return MembershipNews::may_wipe;
    case RemovalMessage::Kind::removed:
      return message.commit_index == own.commit_index && message.term == own.term ? MembershipNews::removed
                                                                                  : MembershipNews::unchanged;
  }
  // If this message is lost, the leader asks again.
  [[maybe_unused]] const bool sent = send_(from.id, answer);
  return MembershipNews::unchanged;
}

// Copies committed removals from the log to `former_members_`, so that this node still knows of them after
// the log is compacted. A log entry can be the only record of a removal (see all_support_removed_list()).
// Each call examines only the committed entries that no earlier call has examined.
void MembershipManager::remember_removals_in_log() {
  const raft::Core& core = log_.core();
  for (searched_up_to_ = std::max(searched_up_to_, core.compaction().index);
       searched_up_to_ < core.commit_index(); searched_up_to_ = searched_up_to_.next()) {
    const raft::Configuration& before = core.configuration_at(searched_up_to_);
    if (before == core.configuration_at(searched_up_to_.next())) {
      continue;
    }
    for (const raft::Member& member : raft::all_members(before)) {
      if (core.log_has_removal_of(member)) {
        former_members_.insert(member);
      }
    }
  }
}

void MembershipManager::track_former_members(SteadyTime now) {
  const raft::Core& core = log_.core();
  const raft::Configuration& committed = core.configuration_at(core.commit_index());
  if (committed == committed_) {
    return;
  }
  former_members_.insert(committed.removed.begin(), committed.removed.end());
  for (const raft::Member& member : raft::all_members(committed_)) {
    if (!raft::is_member(committed, member)) {
      former_members_.insert(member);
      if (!has_member_with_id(committed, member.id)) {
        removed_at_[member.id] = now;
        joiners_.erase(member.id);  // Drops any pending join request of an earlier incarnation.
      }
    }
  }
  std::erase_if(former_members_,
                [&](const raft::Member& member) { return raft::is_member(committed, member); });
  while (former_members_.size() > raft::kMaxRemoved + kMaxRememberedHellos) {
    former_members_.erase(former_members_.begin());
  }
  committed_ = committed;
}

// Logs each new configuration. A joint configuration is skipped, because it is only a transition.
void MembershipManager::log_configuration_change() {
  const raft::Configuration& members = log_.core().configuration();
  if (members == logged_configuration_ || !members.outgoing_voters.empty() || members.voters.empty()) {
    return;
  }
  logged_configuration_ = members;
  spdlog::info("members: {}{}", describe_role(members.voters, "voter"),
               members.learners.empty() ? "" : "; " + describe_role(members.learners, "learner"));
}

// Handles the nodes that ask to join. The leader adds each of them as a learner, which then receives the log
// or a snapshot. If this node is not the leader, it forwards their requests to the leader.
void MembershipManager::process_join_requests(SteadyTime now) {
  std::erase_if(joiners_, [&](const auto& item) {
    const TrackedNode& joiner = item.second;
    // Drop a node's join request if any of these holds:
    // - The node is barred (see is_barred()).
    // - The node is not a member, and its request has expired.
    // - The node is not a member but has data, which means that it was removed and is not asking to join.
    // The request of a node that has become a member is kept, because that node does not repeat its Hello and
    // the next leader will need its address.
    return is_barred(joiner.hello, joiner.source) ||
           ((joiner.hello.has_cluster_id() || now - joiner.last_hello_at >= kJoinRequestExpiry) &&
            !raft::is_member(log_.core().configuration(), joiner.hello.self));
  });
  for (auto& [id, joiner] : joiners_) {
    if (log_.core().role() != raft::Role::leader) {
      forward_join_request(joiner, now);
      continue;
    }
    const auto answer = policy_.admit(log_.core(), joiner.hello.self);
    if (answer && *answer && execute(**answer)) {
      spdlog::info(
          "adding node {} as a learner; it has no data, and becomes a voter once it has caught up and the "
          "cluster has at least three nodes",
          id.value());
    } else if (!answer && answer.error().why == raft::PolicyError::too_many_members &&
               !std::exchange(joiner.has_logged_cluster_full, true)) {
      spdlog::warn("refused to add node {}: the cluster already has the maximum number of nodes", id.value());
    }
  }
}

void MembershipManager::forward_join_request(TrackedNode& joiner, SteadyTime now) {
  const auto leader = log_.core().leader();
  // Do not forward the request to a leader of an older release (`peer_protocol` 0). Such a leader does not
  // know the JoinRequest message, and would close the connection.
  if (!leader || now - joiner.last_sent_at < kMembershipResendInterval ||
      last_hellos_[leader->id].peer_protocol == 0) {
    return;
  }
  joiner.last_sent_at = now;
  // If this message is lost, a later tick sends it again.
  [[maybe_unused]] const bool sent = send_(leader->id, JoinRequest{joiner.hello});
}

void MembershipManager::check_own_eligibility() {
  const bool is_eligible = log_.is_eligible_to_lead();
  candidacies_[log_.core().config().self.id].is_fit = is_eligible;
  if (is_eligible) {
    return;
  }
  if (const auto decision = policy_.give_up_leadership(log_.core(), candidacies_)) {
    execute(*decision);
  }
}

// Returns true if every member's release is known or assumed to support the list of removed members in a
// configuration. Only release 0.1.1 lacks that support. Any one of these conditions is enough:
// - The log is compacted beyond entry 1. Compaction begins only once all members are known or assumed to be
//   upgraded (see CoreLoop::may_compact()).
// - The state format is newer than format 1, which is the only format that release 0.1.1 supports.
// - Every other member has sent a Hello with the current protocol.
bool MembershipManager::all_support_removed_list(const raft::Configuration& members) const {
  return log_.core().compaction().index > raft::Index(1) || state_format_ > chat::StateFormat::v1 ||
         std::ranges::all_of(raft::all_members(members), [this](const raft::Member& member) {
           return member == log_.core().config().self || supports_current_protocol(member.id);
         });
}

std::optional<EntryId> MembershipManager::execute(const raft::Decision& decision) {
  if (const auto* change = std::get_if<raft::ChangeMembers>(&decision)) {
    raft::Configuration next = change->next;
    if (all_support_removed_list(next)) {
      raft::remember_removed(log_.core().configuration(), next);
    }
    return log_.change_members(next);
  }
  if (const auto* handover = std::get_if<raft::HandOver>(&decision)) {
    log_.transfer_leadership(handover->to, handover->by_order);
  } else {
    log_.step_down();
  }
  return std::nullopt;
}

void MembershipManager::tick(SteadyTime now) {
  candidacies_[log_.core().config().self.id].is_fit = log_.is_eligible_to_lead();
  if (const auto decision = policy_.tick(log_.core(), candidacies_)) {
    execute(*decision);
  }
  std::vector<ActiveOperation> still_pending;
  for (ActiveOperation& active : std::exchange(operations_, {})) {
    if (auto outcome = advance(active, now)) {
      active.pending.done(std::move(*outcome));
    } else {
      still_pending.push_back(std::move(active));
    }
  }
  operations_ = std::move(still_pending);
  remember_removals_in_log();
  track_former_members(now);
  process_join_requests(now);
  if (!non_members_.empty()) {
    query_non_members(now);
  }
  log_configuration_change();
}

void MembershipManager::on_became_leader(SteadyTime now) {
  for (auto& [id, candidacy] : candidacies_) {
    if (id != log_.core().config().self.id) {
      candidacy.is_sound.reset();
    }
  }
  // A peer may have sent its Hello while an uncommitted entry made it a member. If another leader has since
  // replaced that entry, the peer stays connected as a non-member, and does not repeat its Hello. Query such
  // a peer, so that it is added again.
  for (const auto& [id, hello] : last_hellos_) {
    if (hello.has_cluster_id() && !raft::is_member(log_.core().configuration(), hello.self) &&
        !is_former_member(hello.self)) {
      on_non_member(hello, now);
    }
  }
}

// ---- Admin operations ----

void MembershipManager::on_rejected_by(base::NodeId peer) {
  for (ActiveOperation& active : operations_) {
    const auto* add = std::get_if<AddNode>(&active.pending.operation);
    active.is_wrong_node = active.is_wrong_node || (add != nullptr && add->id == peer);
  }
}

void MembershipManager::submit(PendingAdminOperation operation, SteadyTime now) {
  if (operations_.size() >= kMaxActiveOperations) {
    operation.done(AdminRefused{.reason = AdminRefusal::change_in_progress});
    return;
  }
  operations_.push_back(
      {.pending = std::move(operation), .change = {}, .next_leader = {}, .wait_reason = {}});
  if (auto outcome = advance(operations_.back(), now)) {
    ActiveOperation done = std::move(operations_.back());
    operations_.pop_back();
    done.pending.done(std::move(*outcome));
  }
}

std::optional<AdminOutcome> MembershipManager::advance(ActiveOperation& active, SteadyTime now) {
  const raft::Core& core = log_.core();
  const bool is_expired = active.pending.deadline <= now;
  if (active.change) {
    if (core.commit_index() >= active.change->position &&
        core.term_at(active.change->position) == active.change->term) {
      return MembersChanged{active.change->position};
    }
    return is_expired || core.term() != active.change->term
               ? std::optional<AdminOutcome>(AdminOutcomeUnknown{})
               : std::nullopt;
  }
  if (active.next_leader) {
    if (core.leader() == active.next_leader) {
      return LeaderChanged{.leader = active.next_leader->id, .term = core.term().value()};
    }
    return is_expired ? std::optional<AdminOutcome>(AdminOutcomeUnknown{}) : std::nullopt;
  }
  if (active.is_wrong_node && !joiners_.contains(std::get<AddNode>(active.pending.operation).id)) {
    return AdminRefused{.reason = AdminRefusal::wrong_node};
  }
  if (is_expired) {
    const bool is_add = std::holds_alternative<AddNode>(active.pending.operation);
    return AdminRefused{.reason = active.wait_reason.value_or(is_add ? AdminRefusal::not_reached
                                                                     : AdminRefusal::cannot_commit)};
  }
  return try_start(active);
}

raft::PolicyResult MembershipManager::consult_policy(const AdminOperation& operation) const {
  const raft::Core& core = log_.core();
  if (const auto* remove = std::get_if<RemoveNode>(&operation)) {
    return policy_.remove(core, remove->id, remove->force);
  }
  if (const auto* replace = std::get_if<ReplaceNode>(&operation)) {
    return policy_.replace(core, replace->id);
  }
  if (const auto* transfer = std::get_if<TransferLeadership>(&operation)) {
    return policy_.transfer(core, candidacies_, transfer->to);
  }
  // The remaining operation is AddNode. The node to be added may already have joined through its own request.
  // If that membership change has finished, try_start() does not call this function. So if the node is a
  // member here, a change is still under way. Return the transient error `change_under_way`, so that the
  // operation waits for that change.
  const raft::Member& added = joiners_.at(std::get<AddNode>(operation).id).hello.self;
  if (raft::is_member(core.configuration(), added)) {
    return std::unexpected(raft::PolicyRefusal{raft::PolicyError::change_under_way});
  }
  return policy_.add(core, added);
}

// Returns true if the operation adds a node that has not sent a Hello yet. The Hello of a member that has
// just been removed does not count, although it stays in `joiners_` until the next tick.
bool MembershipManager::is_waiting_for_hello(const AdminOperation& operation) const {
  const auto* add = std::get_if<AddNode>(&operation);
  if (add == nullptr) {
    return false;
  }
  const auto joiner = joiners_.find(add->id);
  return joiner == joiners_.end() || is_barred(joiner->second.hello, joiner->second.source);
}

// Returns true if the node to be added has already joined through its own request, before the operation could
// add it.
bool MembershipManager::has_already_joined(const AdminOperation& operation) const {
  const auto* add = std::get_if<AddNode>(&operation);
  const auto joiner = add == nullptr ? joiners_.end() : joiners_.find(add->id);
  return joiner != joiners_.end() && !log_.core().status().change_under_way &&
         raft::is_member(log_.core().configuration(), joiner->second.hello.self);
}

std::optional<AdminOutcome> MembershipManager::try_start(ActiveOperation& active) {
  const raft::Core& core = log_.core();
  if (core.role() != raft::Role::leader) {
    return AdminRefused{.reason = AdminRefusal::not_leader};
  }
  if (const auto* add = std::get_if<AddNode>(&active.pending.operation);
      add != nullptr && has_member_with_id(core.configuration(), add->id) && !joiners_.contains(add->id)) {
    return AdminRefused{.reason = AdminRefusal::already_member};
  }
  if (has_already_joined(active.pending.operation)) {
    return MembersChanged{core.commit_index()};
  }
  if (is_waiting_for_hello(active.pending.operation)) {
    active.wait_reason = AdminRefusal::not_reached;
    return std::nullopt;
  }
  const auto answer = consult_policy(active.pending.operation);
  if (!answer) {
    const AdminRefusal reason = to_admin_refusal(answer.error().why);
    if (!is_transient_policy_error(answer.error().why)) {
      return AdminRefused{.reason = reason, .nodes = answer.error().nodes};
    }
    active.wait_reason = reason;
    return std::nullopt;
  }
  if (!*answer) {  // The cluster is already as requested.
    return std::holds_alternative<TransferLeadership>(active.pending.operation)
               ? AdminOutcome(LeaderChanged{.leader = core.config().self.id, .term = core.term().value()})
               : AdminOutcome(MembersChanged{core.commit_index()});
  }
  if (const auto* handover = std::get_if<raft::HandOver>(&**answer)) {
    active.next_leader = handover->to;
  }
  active.change = execute(**answer);
  return std::nullopt;
}

std::map<base::NodeId, std::string> MembershipManager::non_members_to_dial() const {
  std::map<base::NodeId, std::string> addresses;
  for (const ActiveOperation& active : operations_) {
    if (const auto* add = std::get_if<AddNode>(&active.pending.operation); add != nullptr && !active.change) {
      addresses[add->id] = add->peer_address;
    }
  }
  if (log_.core().role() == raft::Role::leader) {
    for (const auto& [id, non_member] : non_members_) {
      // If the operator is adding a node with this id, try_emplace() keeps the operator's address and ignores
      // the address in the Hello. The reason is that the id may now belong to a new machine.
      if (!has_live_member(id)) {
        addresses.try_emplace(id, non_member.hello.peer_address);
      }
    }
  }
  return addresses;
}

std::vector<Hello> MembershipManager::newly_added_members() const {
  std::vector<Hello> hellos;
  for (const auto& [id, joiner] : joiners_) {
    if (raft::is_member(log_.core().configuration(), joiner.hello.self)) {
      hellos.push_back(joiner.hello);
    }
  }
  return hellos;
}

void MembershipManager::stop() {
  for (ActiveOperation& active : std::exchange(operations_, {})) {
    const bool has_started = active.change || active.next_leader;
    active.pending.done(has_started ? AdminOutcome(AdminOutcomeUnknown{})
                                    : AdminOutcome(AdminRefused{.reason = AdminRefusal::not_leader}));
  }
}

}  // namespace parley::node
