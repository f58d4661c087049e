#include "raft/policy/membership_policy.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "raft/membership.h"

namespace parley::raft {
namespace {

constexpr std::uint32_t kMaxDoublings = 6;
// A node forgets which peers were inactive once it has not been the leader for
// `kInactivityMemoryFactor * gone_ticks` ticks.
constexpr std::uint64_t kInactivityMemoryFactor = 6;

std::unexpected<PolicyRefusal> refuse(PolicyError error, std::vector<NodeId> nodes = {}) {
  return std::unexpected(PolicyRefusal{.why = error, .nodes = std::move(nodes)});
}

// Keeps `members` sorted, as Configuration requires.
void insert(std::vector<Member>& members, const Member& member) {
  members.insert(std::ranges::lower_bound(members, member), member);
}

// Unlike is_voter(), this does not count the outgoing voters of a joint configuration.
bool is_incoming_voter(const Configuration& configuration, const Member& member) {
  return std::ranges::find(configuration.voters, member) != configuration.voters.end();
}

// Returns the member with this id, whatever its incarnation.
std::optional<Member> find_member(const Configuration& configuration, NodeId id) {
  for (const Member& member : all_members(configuration)) {
    if (member.id == id) {
      return member;
    }
  }
  return std::nullopt;
}

const PeerStatus* find_peer(const Status& status, const Member& member) {
  const auto peer = std::ranges::find(status.peers, member, &PeerStatus::member);
  return peer == status.peers.end() ? nullptr : &*peer;
}

// Returns true if the member has responded recently and is caught up. The leader itself is not in
// status.peers. The leader always counts as healthy here, because an unhealthy leader gives up leadership
// anyway (see LeaderEligibility).
bool is_healthy(const Status& status, const Member& member) {
  const PeerStatus* peer = find_peer(status, member);
  return peer == nullptr ? status.leader == member : peer->recently_active && peer->is_caught_up;
}

std::size_t count_healthy(const Status& status, const std::vector<Member>& voters) {
  return static_cast<std::size_t>(
      std::ranges::count_if(voters, [&](const Member& voter) { return is_healthy(status, voter); }));
}

bool has_majority(std::size_t healthy, std::size_t voters) { return healthy > voters / 2; }

// Returns how many more of `voters` can fail before the healthy ones lose their majority.
std::size_t tolerable_failures(const Status& status, const std::vector<Member>& voters) {
  const std::size_t needed = voters.size() / 2 + 1;
  const std::size_t healthy = count_healthy(status, voters);
  return healthy > needed ? healthy - needed : 0;
}

// Returns the reason why this node cannot start a membership change now, or nullopt if it can.
std::optional<PolicyError> check_preconditions(const Status& status) {
  if (status.role != Role::leader || status.is_transferring) {
    return PolicyError::not_leader;
  }
  if (!status.lease_holds || !status.term_has_commit) {
    return PolicyError::cannot_commit;
  }
  if (status.change_under_way) {
    return PolicyError::change_under_way;
  }
  return std::nullopt;
}

// Returns `current` without `member`. `current` must not be joint.
Configuration without_member(const Configuration& current, const Member& member) {
  Configuration next = current;
  next.leaves_joint_by_itself = true;
  std::erase(next.voters, member);
  std::erase(next.learners, member);
  return next;
}

// Returns the decision to change to `next`. Refuses if the voters change and no majority of the new voters is
// healthy.
PolicyResult change_to(const Status& status, Configuration next) {
  if (next.voters.empty()) {
    return refuse(PolicyError::only_voter);
  }
  if (next.voters != status.configuration.voters &&
      !has_majority(count_healthy(status, next.voters), next.voters.size())) {
    std::vector<NodeId> missing;
    for (const Member& voter : next.voters) {
      if (!is_healthy(status, voter)) {
        missing.push_back(voter.id);
      }
    }
    return refuse(PolicyError::loses_majority, std::move(missing));
  }
  return ChangeMembers{.next = std::move(next)};
}

std::optional<PolicyError> reason_cannot_lead(const Status& status, const Candidacies& candidacies,
                                              const Member& member) {
  if (!is_incoming_voter(status.configuration, member)) {
    return PolicyError::not_a_voter;
  }
  const PeerStatus* peer = find_peer(status, member);
  if (peer == nullptr || !peer->recently_active) {
    return PolicyError::silent;
  }
  if (!peer->is_caught_up) {
    return PolicyError::behind;
  }
  if (!is_fit(candidacies, member.id) || !is_sound(candidacies, member.id)) {
    return PolicyError::not_fit;
  }
  return std::nullopt;
}

// Returns the best peer that can lead and satisfies `may_lead`, or nullptr. Prefers the highest priority,
// then the longest log, then the lowest id.
template <class MayLead>
const PeerStatus* best_candidate(const Status& status, const Candidacies& candidacies, MayLead&& may_lead) {
  const PeerStatus* best = nullptr;
  const auto rank = [&](const PeerStatus& peer) {
    return std::pair(priority_of(candidacies, peer.member.id), peer.match);
  };
  for (const PeerStatus& peer : status.peers) {
    if (reason_cannot_lead(status, candidacies, peer.member) || !may_lead(peer)) {
      continue;
    }
    if (best == nullptr || rank(*best) < rank(peer)) {
      best = &peer;
    }
  }
  return best;
}

}  // namespace

// ---- Ticks and observations ----

std::optional<Decision> MembershipPolicy::tick(const Core& core, const Candidacies& candidacies) {
  ++now_;
  track_leader(core);
  if (core.role() != Role::leader) {
    handover_target_.reset();
    step_down_.end();
    return std::nullopt;
  }
  const Status status = core.status();
  observe_peers(status, candidacies);
  count_inactive_ticks(core, status);
  track_failed_handover(status);
  if (!is_fit(candidacies, core.config().self.id)) {
    return give_up_leadership(core, candidacies);
  }
  step_down_.end();
  if (check_preconditions(status)) {
    return std::nullopt;
  }
  if (auto decision = decide_membership_change(status)) {
    return decision;
  }
  return decide_handover(status, candidacies);
}

std::optional<Decision> MembershipPolicy::give_up_leadership(const Core& core,
                                                             const Candidacies& candidacies) {
  if (core.role() != Role::leader) {
    return std::nullopt;
  }
  const auto rank = [&](const PeerStatus& peer) {
    return std::tuple(is_fit(candidacies, peer.member.id), is_sound(candidacies, peer.member.id),
                      peer.is_caught_up, priority_of(candidacies, peer.member.id), peer.match);
  };
  const auto next = step_down_.next(
      core.status(), now_, core.config().timing.election_timeout_ticks,
      [&](const PeerStatus& one, const PeerStatus& other) { return rank(one) > rank(other); });
  if (!next) {
    return std::nullopt;
  }
  return *next ? Decision(HandOver{.to = **next}) : StepDown{};
}

// Notices each new term that has a leader, and counts a loss of leadership for the previous leader, even if
// that node was re-elected. Each loss doubles the time that a node must wait before its priority makes it
// leader again. At most kMaxDoublings losses count. A node's earlier losses are forgotten if it has led for
// `forgiven_ticks`. Every node keeps these counts, because any node may become the leader that needs them.
void MembershipPolicy::track_leader(const Core& core) {
  const std::optional<Member> leader = core.leader();
  if (!leader || (tenure_ && tenure_->term == core.term())) {
    return;
  }
  if (tenure_) {
    std::uint32_t& lost = histories_[tenure_->leader.id].leaderships_lost;
    if (now_ - tenure_->since >= limits_.forgiven_ticks) {
      lost = 0;
    }
    ++lost;
  }
  tenure_ = Tenure{.leader = *leader, .term = core.term(), .since = now_};
  peer_health_.clear();
  inactive_ticks_.erase(*leader);
}

void MembershipPolicy::observe_peers(const Status& status, const Candidacies& candidacies) {
  std::erase_if(peer_health_, [&](const auto& health) { return find_peer(status, health.first) == nullptr; });
  // A new member must wait for `settled_ticks` before promotion, but a former voter need not wait. A member
  // counts as new only if it was added after this leader first called this function. All learners that the
  // leader inherits therefore count as former voters, although some may never have voted. The configuration
  // does not distinguish the two kinds, and promoting a new member early costs less than promoting a former
  // voter late.
  const bool is_new = std::exchange(tenure_->has_observed_peers, true);
  for (const PeerStatus& peer : status.peers) {
    // A new peer counts as just heard from, so it gets the full `lives_ticks` before it can be replaced.
    PeerHealth& health =
        peer_health_.try_emplace(peer.member, PeerHealth{.last_active_tick = now_, .is_new = is_new})
            .first->second;
    if (peer.recently_active) {
      health.last_active_tick = now_;
    }
    if (!is_healthy(status, peer.member) || !is_fit(candidacies, peer.member.id)) {
      health.healthy_since.reset();
    } else if (!health.healthy_since) {
      health.healthy_since = now_;
    }
    if (is_incoming_voter(status.configuration, peer.member)) {
      health.is_new = false;
    }
  }
}

// Counts the ticks for which each voter has been inactive. The counts survive elections, because terms can be
// short: if the working voters are a bare majority, a brief pause of any of them ends the leader's term. If
// each term began counting anew, the failed voters might never be demoted, and only their demotion lets the
// cluster tolerate such a pause again.
void MembershipPolicy::count_inactive_ticks(const Core& core, const Status& status) {
  // Discard the counts if this node's previous leadership ended long ago. As a follower, the node could not
  // tell whether an inactive peer had returned, so the counts may be out of date.
  if (now_ - std::exchange(last_led_tick_, now_) > kInactivityMemoryFactor * limits_.gone_ticks) {
    inactive_ticks_.clear();
  }
  std::erase_if(inactive_ticks_,
                [&](const auto& count) { return find_peer(status, count.first) == nullptr; });
  for (const PeerStatus& peer : status.peers) {
    const bool has_responded = peer.recently_active && !is_health_unknown(core, peer);
    if (has_responded || !is_incoming_voter(status.configuration, peer.member)) {
      inactive_ticks_.erase(peer.member);
    } else if (!peer.recently_active) {
      ++inactive_ticks_[peer.member];
    }
  }
}

// Detects a failed automatic handover: the transfer has ended, and this node still leads. The failure counts
// as a lost leadership of the target, which lengthens the wait before the next handover to that target.
// Attempts should be rare, because each one briefly blocks proposals.
void MembershipPolicy::track_failed_handover(const Status& status) {
  if (!handover_target_ || status.is_transferring) {
    return;
  }
  ++histories_[handover_target_->id].leaderships_lost;
  if (const auto health = peer_health_.find(*handover_target_);
      health != peer_health_.end() && health->second.healthy_since) {
    health->second.healthy_since = now_;
  }
  handover_target_.reset();
}

// Returns true if this leader is in its first election timeout and the peer has not acknowledged an entry
// yet. A healthy peer and a failed peer then look alike: both are `recently_active`, and neither is
// `is_caught_up`.
bool MembershipPolicy::is_health_unknown(const Core& core, const PeerStatus& peer) const {
  const bool is_new_leader = !tenure_ || tenure_->term != core.term() ||
                             now_ - tenure_->since < core.config().timing.election_timeout_ticks;
  return is_new_leader && peer.recently_active && peer.match.is_none();
}

bool MembershipPolicy::is_any_voters_health_unknown(const Core& core, const Status& status) const {
  return std::ranges::any_of(status.peers, [&](const PeerStatus& peer) {
    return is_incoming_voter(status.configuration, peer.member) && is_health_unknown(core, peer);
  });
}

bool MembershipPolicy::was_healthy_for(const Member& member, std::uint64_t ticks) const {
  const auto health = peer_health_.find(member);
  return health != peer_health_.end() && health->second.healthy_since &&
         now_ - *health->second.healthy_since >= ticks;
}

std::uint64_t MembershipPolicy::with_backoff(std::uint64_t ticks, std::uint32_t times) const {
  return ticks << std::min(times, kMaxDoublings);
}

MembershipPolicy::NodeHistory MembershipPolicy::history_of(NodeId id) const {
  const auto history = histories_.find(id);
  return history == histories_.end() ? NodeHistory{} : history->second;
}

// ---- The leader's automatic decisions ----

// Returns true if the learner is ready to become a voter:
//   - A new member must have been healthy and eligible to lead for `settled_ticks`.
//   - A former voter need not wait, because the cluster tolerates fewer failures until that node is a voter
//     again. Even without a wait, a node that keeps failing and returning cannot cause frequent membership
//     changes, because each demotion requires `gone_ticks` of inactivity.
bool MembershipPolicy::may_promote(const Status& status, const Member& learner) const {
  const auto health = peer_health_.find(learner);
  const PeerStatus* peer = find_peer(status, learner);
  if (health == peer_health_.end() || peer == nullptr) {
    return false;
  }
  if (health->second.is_new) {
    return was_healthy_for(learner, limits_.settled_ticks);
  }
  // A former voter that is not eligible to lead may still be promoted, but only if it has stored all
  // committed entries, which shows that its disk works.
  return was_healthy_for(learner, 0) || (is_healthy(status, learner) && peer->match >= status.commit);
}

std::vector<Member> MembershipPolicy::learners_to_promote(const Status& status) const {
  std::vector<Member> promoted = status.configuration.learners;
  std::erase_if(promoted, [&](const Member& learner) { return !may_promote(status, learner); });
  // Two voters tolerate no failure: losing either one stops the cluster. So a second node stays a learner
  // until a third is ready.
  if (status.configuration.voters.size() == 1 && promoted.size() == 1) {
    promoted.clear();
  }
  return promoted;
}

// Of the voters that have been inactive for `gone_ticks`, returns as many as can be demoted under two
// conditions: at least `min_voters` voters must remain, and the number of remaining voters must be odd. An
// even number would tolerate no more failures than the next smaller odd number. `voter_count` is the number
// of voters before the demotion, and includes the learners that the same change promotes.
std::vector<Member> MembershipPolicy::voters_to_demote(const Status& status, std::size_t voter_count) const {
  std::vector<std::pair<std::uint64_t, Member>> inactive;
  for (const auto& [member, ticks] : inactive_ticks_) {
    if (ticks >= limits_.gone_ticks && !find_peer(status, member)->recently_active) {
      inactive.emplace_back(now_ - ticks, member);
    }
  }
  std::ranges::sort(inactive);  // The voter that has been inactive for longest comes first.
  std::size_t count = inactive.size();
  while (count > 0 && (voter_count < limits_.min_voters + count || (voter_count - count) % 2 == 0)) {
    --count;
  }
  std::vector<Member> demoted;
  for (std::size_t i = 0; i < count; ++i) {
    demoted.push_back(inactive[i].second);
  }
  return demoted;
}

std::optional<Decision> MembershipPolicy::decide_membership_change(const Status& status) const {
  const std::vector<Member> promoted = learners_to_promote(status);
  const std::vector<Member> demoted =
      voters_to_demote(status, status.configuration.voters.size() + promoted.size());
  if (promoted.empty() && demoted.empty()) {
    return std::nullopt;
  }
  Configuration next = status.configuration;
  next.leaves_joint_by_itself = true;
  for (const Member& learner : promoted) {
    std::erase(next.learners, learner);
    insert(next.voters, learner);
  }
  for (const Member& voter : demoted) {
    std::erase(next.voters, voter);
    insert(next.learners, voter);
  }
  const PolicyResult result = change_to(status, std::move(next));
  if (!result) {
    return std::nullopt;
  }
  return *result;
}

// Decides whether this leader should hand over to a better node. A node is "sound" if it has enough free disk
// space and an intact state (see Candidacy).
//   - A leader that is not sound hands over to a peer that has reported being sound. A peer that has reported
//     nothing does not qualify: it may be unsound too, and unsound nodes would then pass leadership around in
//     a circle. If the chosen peer has lost leadership in the past, it must first stay healthy for a while.
//   - A sound leader that an operator chose keeps leading.
//   - Any other sound leader hands over to a voter with a higher priority that has been healthy for long
//     enough.
std::optional<Decision> MembershipPolicy::decide_handover(const Status& status,
                                                          const Candidacies& candidacies) {
  const PeerStatus* best = nullptr;
  if (!is_sound(candidacies, status.leader->id)) {
    best = best_candidate(status, candidacies, [&](const PeerStatus& peer) {
      if (!has_reported_sound(candidacies, peer.member.id)) {
        return false;
      }
      const std::uint32_t lost = history_of(peer.member.id).leaderships_lost;
      return lost == 0 || was_healthy_for(peer.member, with_backoff(limits_.settled_ticks, lost));
    });
  } else if (!status.leads_by_order) {
    best = find_higher_priority(status, candidacies);
  }
  if (best == nullptr) {
    return std::nullopt;
  }
  handover_target_ = best->member;
  return HandOver{.to = best->member};
}

const PeerStatus* MembershipPolicy::find_higher_priority(const Status& status,
                                                         const Candidacies& candidacies) const {
  const std::uint32_t own_priority = priority_of(candidacies, status.leader->id);
  return best_candidate(status, candidacies, [&](const PeerStatus& peer) {
    const std::uint32_t lost = history_of(peer.member.id).leaderships_lost;
    return priority_of(candidacies, peer.member.id) > own_priority &&
           was_healthy_for(peer.member, with_backoff(limits_.patience_ticks, lost));
  });
}

// ---- Requests from joining nodes and from operators ----

PolicyResult MembershipPolicy::admit(const Core& core, const Member& applicant) const {
  const Status status = core.status();
  if (status.role != Role::leader) {
    return refuse(PolicyError::not_leader);
  }
  if (is_member(status.configuration, applicant)) {
    return std::nullopt;
  }
  if (const auto error = check_preconditions(status)) {
    return refuse(*error);
  }
  Configuration next = status.configuration;
  if (const auto known = find_member(status.configuration, applicant.id)) {
    const auto health = peer_health_.find(*known);
    if (health == peer_health_.end() || now_ - health->second.last_active_tick < limits_.lives_ticks) {
      return refuse(PolicyError::id_in_use);
    }
    next = without_member(status.configuration, *known);
  } else if (all_members(status.configuration).size() >= limits_.max_members) {
    return refuse(PolicyError::too_many_members);
  }
  next.leaves_joint_by_itself = true;
  insert(next.learners, applicant);
  return change_to(status, std::move(next));
}

PolicyResult MembershipPolicy::add(const Core& core, const Member& added) const {
  if (core.role() == Role::leader && find_member(core.configuration(), added.id)) {
    return refuse(PolicyError::already_member);
  }
  return admit(core, added);
}

PolicyResult MembershipPolicy::remove(const Core& core, NodeId id, bool force) const {
  const Status status = core.status();
  if (const auto error = check_preconditions(status)) {
    return refuse(*error);
  }
  const auto known = find_member(status.configuration, id);
  if (!known) {
    return refuse(PolicyError::not_member);
  }
  if (is_any_voters_health_unknown(core, status)) {
    return refuse(PolicyError::cannot_commit);
  }
  Configuration next = without_member(status.configuration, *known);
  PolicyResult result = change_to(status, next);
  if (result && !force && tolerable_failures(status, next.voters) == 0 &&
      tolerable_failures(status, status.configuration.voters) > 0) {
    return refuse(PolicyError::loses_spare);
  }
  return result;
}

PolicyResult MembershipPolicy::replace(const Core& core, NodeId id) const {
  const Status status = core.status();
  if (const auto error = check_preconditions(status)) {
    return refuse(*error);
  }
  const auto known = find_member(status.configuration, id);
  if (!known) {
    return refuse(PolicyError::not_member);
  }
  const PeerStatus* peer = find_peer(status, *known);
  if (is_any_voters_health_unknown(core, status) || (peer != nullptr && is_health_unknown(core, *peer))) {
    return refuse(PolicyError::cannot_commit);
  }
  if (peer == nullptr || peer->recently_active) {
    return refuse(PolicyError::still_alive);
  }
  if (!is_incoming_voter(status.configuration, *known)) {
    return std::nullopt;
  }
  Configuration next = without_member(status.configuration, *known);
  insert(next.learners, *known);
  return change_to(status, std::move(next));
}

PolicyResult MembershipPolicy::transfer(const Core& core, const Candidacies& candidacies, NodeId to) const {
  const Status status = core.status();
  if (const auto error = check_preconditions(status); error && *error != PolicyError::change_under_way) {
    return refuse(*error);
  }
  if (to.is_none()) {
    const PeerStatus* best = best_candidate(status, candidacies, [](const PeerStatus&) { return true; });
    if (best == nullptr) {
      return refuse(is_any_voters_health_unknown(core, status) ? PolicyError::cannot_commit
                                                               : PolicyError::no_eligible_voter);
    }
    return HandOver{.to = best->member, .by_order = true};
  }
  const auto known = find_member(status.configuration, to);
  if (!known) {
    return refuse(PolicyError::not_member);
  }
  if (status.leader == known) {
    return std::nullopt;
  }
  if (const PeerStatus* peer = find_peer(status, *known); peer != nullptr && is_health_unknown(core, *peer)) {
    return refuse(PolicyError::cannot_commit);
  }
  if (const auto error = reason_cannot_lead(status, candidacies, *known)) {
    return refuse(*error);
  }
  return HandOver{.to = *known, .by_order = true};
}

}  // namespace parley::raft
