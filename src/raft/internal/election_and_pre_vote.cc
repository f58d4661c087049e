#include "raft/internal/election_and_pre_vote.h"

#include <algorithm>
#include <utility>

#include "base/ensure.h"
#include "raft/internal/linearizable_reads.h"
#include "raft/internal/replication.h"
#include "raft/quorum.h"

namespace parley::raft {
namespace {

void restart_election_timer(CoreState& state) {
  const std::uint64_t base = state.config.timing.election_timeout_ticks;
  state.election_elapsed = 0;
  state.election_timeout = base + state.random.below(base);
}

void count_vote(std::vector<Vote>& votes, const Member& voter, bool granted) {
  if (std::ranges::find(votes, voter, &Vote::voter) != votes.end()) {
    return;
  }
  votes.push_back({.voter = voter, .granted = granted});
}

VoteResult tally(const Configuration& configuration, const std::vector<Vote>& votes) {
  const auto half = [&](const std::vector<Member>& voters) {
    VoteCount count{.voters = voters.size()};
    for (const Vote& vote : votes) {
      if (std::ranges::find(voters, vote.voter) == voters.end()) {
        continue;
      }
      ++(vote.granted ? count.granted : count.refused);
    }
    return majority_vote(count);
  };
  return both(half(configuration.voters), half(configuration.outgoing_voters));
}

std::vector<Member> other_voters(const CoreState& state) {
  std::vector<Member> voters = all_members(state.configuration());
  std::erase_if(voters, [&](const Member& member) {
    return member == state.self() || !is_voter(state.configuration(), member);
  });
  return voters;
}

// Becomes a candidate in the next term. `transfer_request` is the leader's TimeoutNow message if this
// election is part of a leadership transfer, and otherwise null.
//
// The vote requests, and the candidate's own vote, wait until the term, the vote and the whole log are
// stored. Otherwise a candidate could request votes for term 5 with 9 entries, crash before storing the last
// two, restart in term 4 with 7 entries, campaign for term 5 again, and count votes that were granted to the
// longer log.
void start_election(CoreState& state, const TimeoutNow* transfer_request) {
  become_follower(state, state.term().next(), std::nullopt);
  state.hard_state.voted_for = state.self();
  state.role = Candidate{.by_operator = transfer_request != nullptr && transfer_request->by_order};
  const VoteRequest request{.last_index = state.log.last(),
                            .last_term = state.log.last_term(),
                            .leadership_transfer = transfer_request != nullptr};
  for (const Member& voter : other_voters(state)) {
    state.send_once_stored(voter, request);
  }
  state.send_once_stored(state.self(), VoteResponse{.granted = true});
}

void start_pre_vote(CoreState& state) {
  become_follower(state, state.term(), std::nullopt);
  state.role = PreCandidate{.votes = {{.voter = state.self(), .granted = true}}};
  if (tally(state.configuration(), std::get<PreCandidate>(state.role).votes) == VoteResult::won) {
    start_election(state, nullptr);
    return;
  }
  const PreVoteRequest request{
      .next_term = state.term().next(), .last_index = state.log.last(), .last_term = state.log.last_term()};
  for (const Member& voter : other_voters(state)) {
    state.send(voter, request);
  }
}

}  // namespace

void become_follower(CoreState& state, Term term, std::optional<Member> leader) {
  base::ensure(term >= state.term(), "the term must not decrease");
  fail_reads(state);
  if (term > state.term()) {
    state.hard_state = {.term = term, .voted_for = std::nullopt};
    state.durability.drop_held();
  }
  state.role = Follower{.leader = leader, .last_leader_contact = state.now};
  restart_election_timer(state);
}

// A voter may still campaign while the configuration that removes it is uncommitted (Raft thesis 4.2.2),
// because it may be the only node that can win. That happens if the other candidates lack the new
// configuration, and so still need the removed voter's vote. They cannot get that vote, because their logs
// are shorter than the removed voter's log. When the removed voter campaigns, it does not count its own vote.
bool may_lead(const CoreState& state) {
  return state.campaign_allowed && state.is_bootstrapped() &&
         state.membership.may_vote(state.self(), state.commit);
}

bool disk_is_behind(const CoreState& state) {
  return state.needs_batch() || state.durability.finished_batch() != state.durability.last_batch();
}

bool lease_holds(const CoreState& state) {
  if (const Leader* leader = state.as_leader(); leader != nullptr) {
    return is_quorum_active(state, *leader);
  }
  const auto* follower = std::get_if<Follower>(&state.role);
  return follower != nullptr && follower->leader &&
         state.now - follower->last_leader_contact < state.config.timing.election_timeout_ticks;
}

void campaign(CoreState& state) {
  if (state.as_leader() != nullptr || !may_lead(state)) {
    return;
  }
  if (disk_is_behind(state)) {
    state.election_elapsed = state.election_timeout;
    return;
  }
  start_pre_vote(state);
}

void tick_election(CoreState& state) {
  ++state.election_elapsed;
  if (state.election_elapsed < state.election_timeout) {
    return;
  }
  if (may_lead(state)) {
    campaign(state);
  } else {
    become_follower(state, state.term(), std::nullopt);
  }
}

void handle(CoreState& state, const Message& message, const PreVoteRequest& request) {
  if (!state.is_bootstrapped() || lease_holds(state)) {
    return;
  }
  const bool granted =
      request.next_term > state.term() && state.log.is_up_to_date(request.last_index, request.last_term);
  state.send(message.from, PreVoteResponse{.next_term = request.next_term, .granted = granted});
  // Two nodes that start a pre-vote at the same moment could both win it, and then split the real vote. The
  // node with the higher id therefore abandons its pre-vote.
  if (granted && std::holds_alternative<PreCandidate>(state.role) && message.from.id < state.self().id) {
    state.role = Follower{.leader = std::nullopt, .last_leader_contact = state.now};
  }
}

void handle(CoreState& state, const Message& message, const PreVoteResponse& response) {
  auto* candidate = std::get_if<PreCandidate>(&state.role);
  if (candidate == nullptr || response.next_term != state.term().next()) {
    return;
  }
  count_vote(candidate->votes, message.from, response.granted);
  switch (tally(state.configuration(), candidate->votes)) {
    case VoteResult::won:
      start_election(state, nullptr);
      break;
    case VoteResult::lost:
      become_follower(state, state.term(), std::nullopt);
      break;
    case VoteResult::pending:
      break;
  }
}

void handle(CoreState& state, const Message& message, const VoteRequest& request) {
  if (!state.is_bootstrapped()) {
    return;
  }
  const auto& voted_for = state.hard_state.voted_for;
  const bool may_grant = voted_for == message.from || (!voted_for && !state.known_leader());
  if (!may_grant || !state.log.is_up_to_date(request.last_index, request.last_term)) {
    state.send(message.from, VoteResponse{.granted = false});
    return;
  }
  state.hard_state.voted_for = message.from;
  restart_election_timer(state);
  state.send_once_stored(message.from, VoteResponse{.granted = true});
}

void handle(CoreState& state, const Message& message, const VoteResponse& response) {
  auto* candidate = std::get_if<Candidate>(&state.role);
  if (candidate == nullptr) {
    return;
  }
  count_vote(candidate->votes, message.from, response.granted);
  switch (tally(state.configuration(), candidate->votes)) {
    case VoteResult::won:
      become_leader(state);
      break;
    case VoteResult::lost:
      become_follower(state, state.term(), std::nullopt);
      break;
    case VoteResult::pending:
      break;
  }
}

void handle(CoreState& state, const Message& message, const TimeoutNow& request) {
  const auto* follower = std::get_if<Follower>(&state.role);
  if (follower == nullptr || follower->leader != message.from || !may_lead(state)) {
    return;
  }
  start_election(state, &request);
}

}  // namespace parley::raft
