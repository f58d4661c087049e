#include "raft/internal/leadership_transfer.h"

#include "raft/internal/replication.h"

namespace parley::raft {

void start_transfer(CoreState& state, const Member& target, bool by_operator) {
  Leader* leader = state.as_leader();
  if (leader == nullptr || target == state.self() || !is_voter(state.configuration(), target)) {
    return;
  }
  if (leader->transfer && leader->transfer->target == target) {
    leader->transfer->by_operator = leader->transfer->by_operator || by_operator;
    return;
  }
  leader->transfer = Transfer{.target = target, .started_at = state.now, .by_operator = by_operator};
  send_timeout_now_if_ready(state, *leader);
}

void send_timeout_now_if_ready(CoreState& state, const Leader& leader) {
  if (!leader.transfer) {
    return;
  }
  const Progress* target = find_peer(leader, leader.transfer->target);
  if (target == nullptr || target->match != state.log.last()) {
    return;
  }
  state.send(target->member, TimeoutNow{.by_order = leader.transfer->by_operator});
}

void expire_transfer(const CoreState& state, Leader& leader) {
  if (!leader.transfer) {
    return;
  }
  if (state.now - leader.transfer->started_at >= state.config.timing.election_timeout_ticks) {
    leader.transfer.reset();
  }
}

void hand_over_without_waiting(CoreState& state, const Leader& leader) {
  const Progress* best = nullptr;
  for (const Progress& peer : leader.peers) {
    if (!is_voter(state.configuration(), peer.member)) {
      continue;
    }
    if (best == nullptr || peer.match > best->match) {
      best = &peer;
    }
  }
  if (best != nullptr && best->match == state.log.last()) {
    state.send(best->member, TimeoutNow{});
  }
}

}  // namespace parley::raft
