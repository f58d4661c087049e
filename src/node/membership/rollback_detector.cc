#include "node/membership/rollback_detector.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

namespace parley::node {
namespace {

// The durable positions are written to the log at most this often, because each time costs an idle node an
// extra write.
constexpr std::chrono::seconds kPersistPositionsInterval{1};

// The last log index that a vote or pre-vote request claims, and the response that would reject the request.
struct VoteClaim {
  raft::Index last;
  raft::MessageBody rejection;
};
std::optional<VoteClaim> vote_claim_of(const raft::MessageBody& body) {
  if (const auto* request = std::get_if<raft::PreVoteRequest>(&body)) {
    return VoteClaim{request->last_index,
                     raft::PreVoteResponse{.next_term = request->next_term, .granted = false}};
  }
  if (const auto* request = std::get_if<raft::VoteRequest>(&body)) {
    return VoteClaim{request->last_index, raft::VoteResponse{.granted = false}};
  }
  return std::nullopt;
}

// Vote responses carry the durable positions too. A candidate thus collects them, and passes them on in its
// later vote requests, from which another node may detect that its own log was rolled back.
bool is_vote_response(const raft::MessageBody& body) {
  return std::holds_alternative<raft::PreVoteResponse>(body) ||
         std::holds_alternative<raft::VoteResponse>(body);
}

}  // namespace

void RollbackDetector::tick(SteadyTime now) {
  sent_this_tick_.clear();
  if (log_.core().role() == raft::Role::leader) {
    note_replication(log_.core().term());
  }
  positions_.look(log_.core());
  if (now < next_persist_at_ || log_.core().last_index().is_none()) {
    return;
  }
  next_persist_at_ = now + kPersistPositionsInterval;
  if (auto positions = positions_.all(); positions != persisted_ && persist_(positions)) {
    persisted_ = std::move(positions);
  }
}

bool RollbackDetector::prepare_outgoing(RaftMessage& message) {
  if (is_rolled_back_) {
    return false;
  }
  const raft::MessageBody& body = message.message.body;
  const bool is_vote_message = vote_claim_of(body) || is_vote_response(body);
  if (!is_vote_message) {
    note_replication(message.message.term);
  }
  // Attach the durable positions to all vote messages, and to the first heartbeat to each peer in a tick.
  // Read barriers cause many more heartbeats, which need not repeat the positions.
  if (is_vote_message || (std::holds_alternative<raft::HeartbeatRequest>(body) &&
                          sent_this_tick_.insert(message.message.to.id).second)) {
    message.durable_positions = positions_.all();
  }
  return true;
}

void RollbackDetector::note_replication(raft::Term term) {
  first_replication_term_ = std::min(term, first_replication_term_.value_or(term));
}

// Returns true if `position` shows that this node's log already lacked entries when the process started.
//
// DurablePositions::has_lost() accepts a shorter log in a later term, because a new leader may truncate logs.
// That check therefore misses a rollback once this node's term has risen. This process has acknowledged no
// entries in the terms before `first_replication_term_`. A position from such a term must come from before
// the restart, so an intact data folder had reached at least that position when this process started.
bool RollbackDetector::was_lost_before_start(const raft::DurablePosition& position) const {
  const bool is_from_earlier_process = !first_replication_term_ || position.term < *first_replication_term_;
  return position.member == log_.core().config().self && is_from_earlier_process &&
         std::pair(term_at_start_, last_index_at_start_) < std::pair(position.term, position.index);
}

void RollbackDetector::check_own_log(const std::vector<raft::DurablePosition>& known) {
  const raft::Core& core = log_.core();
  positions_.hear(known);
  const bool has_lost_entries =
      positions_.has_lost(core.config().self, core.term(), core.last_index()) ||
      std::ranges::any_of(known, [this](const auto& position) { return was_lost_before_start(position); });
  if (is_rolled_back_ || !has_lost_entries) {
    return;
  }
  is_rolled_back_ = true;
  spdlog::error(
      "node {}: the log ends at entry {}, but other nodes recorded that it had stored more; the data folder "
      "is an old copy, or the disk lost synced writes. This node will discard its data and rejoin as soon as "
      "the other nodes can continue without it",
      core.config().self.id.value(), core.last_index().value());
}

void RollbackDetector::on_message(const PeerGossip& gossip) { check_own_log(gossip.durable_positions); }

RollbackDetector::Verdict RollbackDetector::on_message(const RaftMessage& message) {
  if (!message.durable_positions.empty()) {
    check_own_log(message.durable_positions);
  }
  if (is_rolled_back_) {
    return {.may_pass = false};
  }
  auto claim = vote_claim_of(message.message.body);
  if (!claim || !positions_.has_lost(message.message.from, message.message.term, claim->last)) {
    return {};
  }
  return {.may_pass = false,
          .rejection = raft::Message{.from = message.message.to,
                                     .to = message.message.from,
                                     .term = log_.core().term(),
                                     .body = std::move(claim->rejection)}};
}

}  // namespace parley::node
