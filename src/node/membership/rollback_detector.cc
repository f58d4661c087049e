#include "node/membership/rollback_detector.h"

#include <spdlog/spdlog.h>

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
  // Attach the durable positions to all vote messages, and to the first heartbeat to each peer in a tick.
  // Read barriers cause many more heartbeats, which need not repeat the positions.
  if (vote_claim_of(body) || is_vote_response(body) ||
      (std::holds_alternative<raft::HeartbeatRequest>(body) &&
       sent_this_tick_.insert(message.message.to.id).second)) {
    message.durable_positions = positions_.all();
  }
  return true;
}

void RollbackDetector::check_own_log(const std::vector<raft::DurablePosition>& known) {
  const raft::Core& core = log_.core();
  positions_.hear(known);
  if (is_rolled_back_ || !positions_.has_lost(core.config().self, core.term(), core.last_index())) {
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
