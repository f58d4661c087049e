#include "lab/model_checker/message_pruning.h"

#include <algorithm>
#include <variant>

namespace parley::lab::model_checker {
namespace {

template <class... Bodies>
bool has_body(const raft::Message& message) {
  return (std::holds_alternative<Bodies>(message.body) || ...);
}

// Returns true if `message` is a response that can no longer affect the receiver. A node campaigns at most
// once in a term. Once the receiver has stopped being a candidate or the leader, it therefore cannot regain
// that role in the same term, and no longer needs the responses for that role.
//
// The caller must ensure that `message` has the receiver's current term, and that no crash can return the
// receiver to an earlier term.
bool is_useless_response(const raft::Message& message, const NodeFacts& receiver, const Bounds& bounds) {
  if (has_body<raft::VoteResponse>(message)) {
    return receiver.role != raft::Role::candidate;
  }
  if (const auto* response = std::get_if<raft::HeartbeatResponse>(&message.body)) {
    return receiver.role != raft::Role::leader || response->round == 0;
  }
  const auto* response = std::get_if<raft::AppendResponse>(&message.body);
  if (response == nullptr) {
    return false;
  }
  if (receiver.role != raft::Role::leader) {
    return true;
  }
  // The leader ignores a rejection if `rejected_prev` is at or below the peer's match index, the highest
  // index that the peer has acknowledged. Such a rejection stays useless as long as the match index cannot
  // decrease. The match index decreases only if the peer is removed and then added again, which takes two
  // membership changes.
  return response->rejected && bounds.membership_changes < 2 &&
         response->rejected_prev.value() <= receiver.match[index_of(message.from)];
}

Relevance obsolete_if(bool condition) { return condition ? Relevance::obsolete : Relevance::current; }

}  // namespace

Relevance relevance_of(const raft::Message& message, const NodeFacts& receiver, std::uint8_t open_term,
                       const Bounds& bounds) {
  const std::uint64_t term = message.term.value();
  // The receiver's term can never fall below this one, even in a crash.
  const std::uint8_t lowest_term = bounds.crashes_lose_terms ? receiver.synced_term : receiver.term;
  if (has_body<raft::PreVoteRequest>(message)) {
    return Relevance::current;
  }
  if (const auto* response = std::get_if<raft::PreVoteResponse>(&message.body)) {
    return obsolete_if(response->next_term.value() <= lowest_term &&
                       (response->granted || term <= lowest_term));
  }
  // The model checker explores a step only if the acting node's term is at least `open_term` afterwards. A
  // message raises the receiver's term at most to the message's own term, so a message with a term below
  // `open_term` is not `Relevance::current`.
  //
  // A TimeoutNow is the exception: with term T, it makes the receiver start an election in term T + 1. It is
  // therefore obsolete only if T + 1 is below `open_term`, or if the receiver has left term T for good.
  if (has_body<raft::TimeoutNow>(message)) {
    return obsolete_if(term < lowest_term || term + 1 < open_term);
  }
  if (term < std::max(lowest_term, open_term)) {
    return has_body<raft::AppendRequest, raft::HeartbeatRequest>(message) ? Relevance::from_past_leader
                                                                          : Relevance::obsolete;
  }
  return obsolete_if(term == lowest_term && term == receiver.term &&
                     is_useless_response(message, receiver, bounds));
}

raft::Message past_leader_message(NodeIndex from, NodeIndex to) {
  return {
      .from = member_of(from), .to = member_of(to), .term = raft::Term(), .body = raft::HeartbeatRequest{}};
}

}  // namespace parley::lab::model_checker
