#include "raft/policy/membership_policy.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "raft/membership.h"

namespace parley::raft {
namespace {

constexpr std::uint32_t kMostDoublings = 6;

std::unexpected<StewardRefusal> refuse(StewardError why, std::vector<NodeId> nodes = {}) {
  return std::unexpected(StewardRefusal{.why = why, .nodes = std::move(nodes)});
}

// Keeps `members` sorted, as Configuration requires.
void insert(std::vector<Member>& members, const Member& member) {
  members.insert(std::ranges::lower_bound(members, member), member);
}

bool contains(const std::vector<Member>& members, const Member& member) {
  return std::ranges::find(members, member) != members.end();
}

// Returns the member with this id, whatever its incarnation.
std::optional<Member> find_member(const Configuration& configuration, NodeId id) {
  for (const Member& member : all_members(configuration)) {
    if (member.id == id) return member;
  }
  return std::nullopt;
}

const PeerStatus* find_peer(const Status& status, const Member& member) {
  const auto peer = std::ranges::find(status.peers, member, &PeerStatus::member);
  return peer == status.peers.end() ? nullptr : &*peer;
}

// The leader is not in status.peers. It always counts as healthy here, because LeaderEligibility makes an
// unhealthy leader resign.
bool is_well(const Status& status, const Member& member) {
  const PeerStatus* peer = find_peer(status, member);
  return peer == nullptr ? status.leader == member : peer->recently_active && peer->is_caught_up;
}

std::size_t count_well(const Status& status, const std::vector<Member>& voters) {
  return static_cast<std::size_t>(
      std::ranges::count_if(voters, [&](const Member& voter) { return is_well(status, voter); }));
}

bool has_majority(std::size_t well, std::size_t voters) { return well > voters / 2; }

// Returns how many more of `voters` can fail before the healthy ones lose their majority.
std::size_t spare(const Status& status, const std::vector<Member>& voters) {
  const std::size_t needed = voters.size() / 2 + 1;
  const std::size_t well = count_well(status, voters);
  return well > needed ? well - needed : 0;
}

// Checks the preconditions that all changes of membership or leadership share.
std::optional<StewardError> obstacle(const Status& status) {
  if (status.role != Role::leader || status.is_transferring) return StewardError::not_leader;
  if (!status.lease_holds || !status.term_has_commit) return StewardError::cannot_commit;
  if (status.change_under_way) return StewardError::change_under_way;
  return std::nullopt;
}

// Returns `current` without `member`. `current` must not be joint.
Configuration without(const Configuration& current, const Member& member) {
  Configuration next = current;
  next.leaves_joint_by_itself = true;
  std::erase(next.voters, member);
  std::erase(next.learners, member);
  return next;
}

// Returns the decision to change to `next`. Refuses if the voters change and no majority of the new voters is
// healthy.
StewardAnswer change_to(const Status& status, Configuration next) {
  if (next.voters.empty()) return refuse(StewardError::only_voter);
  if (next.voters != status.configuration.voters &&
      !has_majority(count_well(status, next.voters), next.voters.size())) {
    std::vector<NodeId> missing;
    for (const Member& voter : next.voters) {
      if (!is_well(status, voter)) missing.push_back(voter.id);
    }
    return refuse(StewardError::loses_majority, std::move(missing));
  }
  return ChangeMembers{.next = std::move(next)};
}

std::optional<StewardError> why_not_lead(const Status& status, const Candidacies& candidacies,
                                         const Member& member) {
  if (!contains(status.configuration.voters, member)) return StewardError::not_a_voter;
  const PeerStatus* peer = find_peer(status, member);
  if (peer == nullptr || !peer->recently_active) return StewardError::silent;
  if (!peer->is_caught_up) return StewardError::behind;
  if (!is_fit(candidacies, member.id) || !is_sound(candidacies, member.id)) return StewardError::not_fit;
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
    if (why_not_lead(status, candidacies, peer.member) || !may_lead(peer)) continue;
    if (best == nullptr || rank(*best) < rank(peer)) best = &peer;
  }
  return best;
}

}  // namespace

// ---- Ticks and observations ----

std::optional<Decision> Stewardship::tick(const Core& core, const Candidacies& candidacies) {
  ++now_;
  note_leader(core);
  if (core.role() != Role::leader) {
    asked_.reset();
    abdication_.end();
    return std::nullopt;
  }
  const Status status = core.status();
  watch(status, candidacies);
  note_failed_hand_over(status);
  if (!is_fit(candidacies, core.config().self.id)) return abdicate(core, candidacies);
  abdication_.end();
  if (obstacle(status)) return std::nullopt;
  if (auto decision = improve_members(status)) return decision;
  return improve_leader(status, candidacies);
}

std::optional<Decision> Stewardship::abdicate(const Core& core, const Candidacies& candidacies) {
  if (core.role() != Role::leader) return std::nullopt;
  const auto rank = [&](const PeerStatus& peer) {
    return std::tuple(is_fit(candidacies, peer.member.id), is_sound(candidacies, peer.member.id),
                      peer.is_caught_up, priority_of(candidacies, peer.member.id), peer.match);
  };
  const auto next = abdication_.next(
      core.status(), now_, core.config().timing.election_timeout_ticks,
      [&](const PeerStatus& one, const PeerStatus& other) { return rank(one) > rank(other); });
  if (!next) return std::nullopt;
  return *next ? Decision(HandOver{.to = **next}) : StepDown{};
}

// Every node counts how often each node has lost leadership, so that any future leader has the counts.
void Stewardship::note_leader(const Core& core) {
  const std::optional<Member> leader = core.leader();
  if (!leader || (reign_ && reign_->term == core.term())) return;
  if (reign_) {
    std::uint32_t& lost = records_[reign_->leader.id].leaderships_lost;
    if (now_ - reign_->since >= limits_.forgiven_ticks) lost = 0;
    ++lost;
  }
  reign_ = Reign{.leader = *leader, .term = core.term(), .since = now_};
  watches_.clear();
}

void Stewardship::watch(const Status& status, const Candidacies& candidacies) {
  std::erase_if(watches_, [&](const auto& watched) { return find_peer(status, watched.first) == nullptr; });
  // The configuration does not say whether a learner has been a voter. A leader assumes so of every learner
  // that it inherits, because promoting a new member early costs less than promoting a former voter late.
  const bool is_new = std::exchange(reign_->has_watched, true);
  for (const PeerStatus& peer : status.peers) {
    // A new peer counts as just heard from, so it gets the full timeout.
    Watch& watched =
        watches_.try_emplace(peer.member, Watch{.heard_at = now_, .is_new = is_new}).first->second;
    if (peer.recently_active) watched.heard_at = now_;
    if (!is_well(status, peer.member) || !is_fit(candidacies, peer.member.id)) {
      watched.well_since.reset();
    } else if (!watched.well_since) {
      watched.well_since = now_;
    }
    if (contains(status.configuration.voters, peer.member)) watched.is_new = false;
  }
}

// If the handover ended and this node still leads, the target could not take over, for a reason that is not
// visible here. Each attempt briefly blocks proposals, so the failure counts as a lost leadership and
// lengthens the wait before the next attempt.
void Stewardship::note_failed_hand_over(const Status& status) {
  if (!asked_ || status.is_transferring) return;
  ++records_[asked_->id].leaderships_lost;
  if (const auto watched = watches_.find(*asked_); watched != watches_.end() && watched->second.well_since) {
    watched->second.well_since = now_;
  }
  asked_.reset();
}

bool Stewardship::was_well_for(const Member& member, std::uint64_t ticks) const {
  const auto watched = watches_.find(member);
  return watched != watches_.end() && watched->second.well_since &&
         now_ - *watched->second.well_since >= ticks;
}

std::uint64_t Stewardship::doubled(std::uint64_t ticks, std::uint32_t times) const {
  return ticks << std::min(times, kMostDoublings);
}

Stewardship::Record Stewardship::record_of(NodeId id) const {
  const auto record = records_.find(id);
  return record == records_.end() ? Record{} : record->second;
}

// ---- The leader's automatic decisions ----

// A new member must first stay healthy for `settled_ticks`. A former voter is promoted without that wait,
// because until then the cluster tolerates fewer failures than its size promises. A node that comes and goes
// still causes at most two changes per `gone_ticks`.
bool Stewardship::may_vote(const Status& status, const Member& learner) const {
  const auto watched = watches_.find(learner);
  const PeerStatus* peer = find_peer(status, learner);
  if (watched == watches_.end() || peer == nullptr) return false;
  if (watched->second.is_new) return was_well_for(learner, limits_.settled_ticks);
  // A node that is not eligible to lead can still vote, if it shows that its disk stores the log.
  return was_well_for(learner, 0) || (is_well(status, learner) && peer->match >= status.commit);
}

std::vector<Member> Stewardship::settled_learners(const Status& status) const {
  std::vector<Member> settled = status.configuration.learners;
  std::erase_if(settled, [&](const Member& learner) { return !may_vote(status, learner); });
  // Two voters tolerate no failure: losing either one stops the cluster. So a second node stays a learner
  // until a third is ready.
  if (status.configuration.voters.size() == 1 && settled.size() == 1) settled.clear();
  return settled;
}

// Returns as many inactive voters as can be demoted while leaving an odd number of voters, and at least
// `min_voters`. An even number tolerates no more failures than the next smaller odd number. `voter_count`
// includes the learners that the same change promotes.
std::vector<Member> Stewardship::gone_voters(const Status& status, std::size_t voters) const {
  std::vector<std::pair<std::uint64_t, Member>> silent;
  for (const auto& [member, watched] : watches_) {
    if (contains(status.configuration.voters, member) && now_ - watched.heard_at >= limits_.gone_ticks) {
      silent.emplace_back(watched.heard_at, member);
    }
  }
  std::ranges::sort(silent);  // The voter that has been inactive for longest comes first.
  std::size_t count = silent.size();
  while (count > 0 && (voters < limits_.min_voters + count || (voters - count) % 2 == 0)) --count;
  std::vector<Member> gone;
  for (std::size_t i = 0; i < count; ++i) gone.push_back(silent[i].second);
  return gone;
}

std::optional<Decision> Stewardship::improve_members(const Status& status) const {
  const std::vector<Member> settled = settled_learners(status);
  const std::vector<Member> gone = gone_voters(status, status.configuration.voters.size() + settled.size());
  if (settled.empty() && gone.empty()) return std::nullopt;
  Configuration next = status.configuration;
  next.leaves_joint_by_itself = true;
  for (const Member& learner : settled) {
    std::erase(next.learners, learner);
    insert(next.voters, learner);
  }
  for (const Member& voter : gone) {
    std::erase(next.voters, voter);
    insert(next.learners, voter);
  }
  const StewardAnswer answer = change_to(status, std::move(next));
  if (!answer) return std::nullopt;
  return *answer;
}

// A leader that is not sound (see Candidacy) hands over as soon as a peer reports that it is sound. It waits
// for an explicit report, because otherwise unsound nodes would pass leadership around in a circle. A sound
// leader hands over only to a higher priority, and not if an operator chose it.
std::optional<Decision> Stewardship::improve_leader(const Status& status, const Candidacies& candidacies) {
  const PeerStatus* best = nullptr;
  if (!is_sound(candidacies, status.leader->id)) {
    best = best_candidate(status, candidacies, [&](const PeerStatus& peer) {
      if (!says_it_is_sound(candidacies, peer.member.id)) return false;
      const std::uint32_t lost = record_of(peer.member.id).leaderships_lost;
      return lost == 0 || was_well_for(peer.member, doubled(limits_.settled_ticks, lost));
    });
  } else if (!status.leads_by_order) {
    best = find_better(status, candidacies);
  }
  if (best == nullptr) return std::nullopt;
  asked_ = best->member;
  return HandOver{.to = best->member};
}

const PeerStatus* Stewardship::find_better(const Status& status, const Candidacies& candidacies) const {
  const std::uint32_t own = priority_of(candidacies, status.leader->id);
  return best_candidate(status, candidacies, [&](const PeerStatus& peer) {
    const std::uint32_t lost = record_of(peer.member.id).leaderships_lost;
    return priority_of(candidacies, peer.member.id) > own &&
           was_well_for(peer.member, doubled(limits_.patience_ticks, lost));
  });
}

// ---- Requests from joining nodes and from operators ----

StewardAnswer Stewardship::take_in(const Core& core, const Member& asker) const {
  const Status status = core.status();
  if (status.role != Role::leader) return refuse(StewardError::not_leader);
  if (is_member(status.configuration, asker)) return std::nullopt;
  if (const auto error = obstacle(status)) return refuse(*error);
  Configuration next = status.configuration;
  if (const auto known = find_member(status.configuration, asker.id)) {
    const auto watched = watches_.find(*known);
    if (watched == watches_.end() || now_ - watched->second.heard_at < limits_.lives_ticks) {
      return refuse(StewardError::id_lives);
    }
    next = without(status.configuration, *known);
  } else if (all_members(status.configuration).size() >= limits_.max_members) {
    return refuse(StewardError::too_many_members);
  }
  next.leaves_joint_by_itself = true;
  insert(next.learners, asker);
  return change_to(status, std::move(next));
}

StewardAnswer Stewardship::add(const Core& core, const Member& added) const {
  if (core.role() == Role::leader && find_member(core.configuration(), added.id)) {
    return refuse(StewardError::already_member);
  }
  return take_in(core, added);
}

StewardAnswer Stewardship::remove(const Core& core, NodeId id, bool force) const {
  const Status status = core.status();
  if (const auto error = obstacle(status)) return refuse(*error);
  const auto known = find_member(status.configuration, id);
  if (!known) return refuse(StewardError::not_member);
  Configuration next = without(status.configuration, *known);
  StewardAnswer answer = change_to(status, next);
  if (answer && !force && spare(status, next.voters) == 0 && spare(status, status.configuration.voters) > 0) {
    return refuse(StewardError::loses_spare);
  }
  return answer;
}

StewardAnswer Stewardship::replace(const Core& core, NodeId id) const {
  const Status status = core.status();
  if (const auto error = obstacle(status)) return refuse(*error);
  const auto known = find_member(status.configuration, id);
  if (!known) return refuse(StewardError::not_member);
  if (const PeerStatus* peer = find_peer(status, *known); peer == nullptr || peer->recently_active) {
    return refuse(StewardError::still_alive);
  }
  if (!contains(status.configuration.voters, *known)) return std::nullopt;
  Configuration next = without(status.configuration, *known);
  insert(next.learners, *known);
  return change_to(status, std::move(next));
}

StewardAnswer Stewardship::transfer(const Core& core, const Candidacies& candidacies, NodeId to) const {
  const Status status = core.status();
  if (const auto error = obstacle(status); error && *error != StewardError::change_under_way) {
    return refuse(*error);
  }
  if (to.is_none()) {
    const PeerStatus* best = best_candidate(status, candidacies, [](const PeerStatus&) { return true; });
    if (best == nullptr) return refuse(StewardError::nobody_fit);
    return HandOver{.to = best->member, .by_order = true};
  }
  const auto known = find_member(status.configuration, to);
  if (!known) return refuse(StewardError::not_member);
  if (status.leader == known) return std::nullopt;
  if (const auto error = why_not_lead(status, candidacies, *known)) return refuse(*error);
  return HandOver{.to = *known, .by_order = true};
}

}  // namespace parley::raft
