#include "node/membership/rollback_detector.h"

#include <spdlog/spdlog.h>

#include <utility>

namespace parley::node {
namespace {

// Limited, because persisting the positions costs an idle node an extra write.
constexpr std::chrono::seconds kRememberEvery{1};

// The last log index that a vote or pre-vote request claims, and the response that would reject the request.
struct Claim {
  raft::Index last;
  raft::MessageBody refusal;
};
std::optional<Claim> claim_of(const raft::MessageBody& body) {
  if (const auto* request = std::get_if<raft::PreVoteRequest>(&body)) {
    return Claim{request->last_index,
                 raft::PreVoteResponse{.next_term = request->next_term, .granted = false}};
  }
  if (const auto* request = std::get_if<raft::VoteRequest>(&body)) {
    return Claim{request->last_index, raft::VoteResponse{.granted = false}};
  }
  return std::nullopt;
}

// Vote responses carry the durable positions too, so that a candidate passes them on to the nodes that it
// asks next.
bool is_answer_to_claim(const raft::MessageBody& body) {
  return std::holds_alternative<raft::PreVoteResponse>(body) ||
         std::holds_alternative<raft::VoteResponse>(body);
}

}  // namespace

void MemoryKeeper::tick(SteadyTime now) {
  told_.clear();
  places_.look(log_.core());
  if (now < next_remembering_ || log_.core().last_index().is_none()) {
    return;
  }
  next_remembering_ = now + kRememberEvery;
  if (auto places = places_.all(); places != remembered_ && remember_(places)) {
    remembered_ = std::move(places);
  }
}

bool MemoryKeeper::attach(RaftMessage& message) {
  if (has_lost_) {
    return false;
  }
  const raft::MessageBody& body = message.message.body;
  // Read barriers cause extra heartbeats, so only the first heartbeat to each peer in a tick carries the
  // positions.
  if (claim_of(body) || is_answer_to_claim(body) ||
      (std::holds_alternative<raft::HeartbeatRequest>(body) && told_.insert(message.message.to.id).second)) {
    message.stored = places_.all();
  }
  return true;
}

void MemoryKeeper::look_at_own_log(const std::vector<raft::StoredPlace>& known) {
  const raft::Core& core = log_.core();
  places_.hear(known);
  if (has_lost_ || !places_.has_lost(core.config().self, core.term(), core.last_index())) {
    return;
  }
  has_lost_ = true;
  spdlog::error(
      "node {}: its log ends at entry {}, and others know that it had more: its data is an older copy, or "
      "its "
      "disk has lost what it had confirmed. It begins anew as soon as the others can do without it",
      core.config().self.id.value(), core.last_index().value());
}

void MemoryKeeper::hear(const PeersStored& news) { look_at_own_log(news.places); }

MemoryKeeper::Verdict MemoryKeeper::hear(const RaftMessage& message) {
  if (!message.stored.empty()) {
    look_at_own_log(message.stored);
  }
  if (has_lost_) {
    return {.may_pass = false};
  }
  auto claim = claim_of(message.message.body);
  if (!claim || !places_.has_lost(message.message.from, message.message.term, claim->last)) {
    return {};
  }
  return {.may_pass = false,
          .refusal = raft::Message{.from = message.message.to,
                                   .to = message.message.from,
                                   .term = log_.core().term(),
                                   .body = std::move(claim->refusal)}};
}

}  // namespace parley::node
