#include "node/membership/rollback_detector.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

namespace parley::node {
namespace {

// The members' durable and committed positions are written to the log at most this often, because on an idle
// node each update needs a disk write of its own.
constexpr std::chrono::seconds kPersistPositionsInterval{1};

// The last log entry that a vote or pre-vote request claims, and the response that would reject the request.
struct VoteClaim {
  raft::Term last_term;
  raft::Index last_index;
  raft::MessageBody rejection;
};
std::optional<VoteClaim> vote_claim_of(const raft::MessageBody& body) {
  if (const auto* request = std::get_if<raft::PreVoteRequest>(&body)) {
    return VoteClaim{request->last_term, request->last_index,
                     raft::PreVoteResponse{.next_term = request->next_term, .granted = false}};
  }
  if (const auto* request = std::get_if<raft::VoteRequest>(&body)) {
    return VoteClaim{request->last_term, request->last_index, raft::VoteResponse{.granted = false}};
  }
  return std::nullopt;
}

// Like vote requests, vote responses carry the members' durable positions. A candidate collects these
// positions and sends them in its later vote requests. A node that receives such a request compares its log
// with the position listed for itself, and can thus detect that its log was rolled back.
bool is_vote_response(const raft::MessageBody& body) {
  return std::holds_alternative<raft::PreVoteResponse>(body) ||
         std::holds_alternative<raft::VoteResponse>(body);
}

raft::Term last_term_of(const raft::Core& core) {
  return core.term_at(core.last_index()).value_or(raft::Term());
}

}  // namespace

RollbackDetector::RollbackDetector(const RaftLog& log, const std::vector<raft::DurablePosition>& persisted,
                                   Persist persist)
    : log_(log),
      term_at_start_(log.core().term()),
      last_index_at_start_(log.core().last_index()),
      durable_(log.core().config().self, {}),
      persisted_(persisted),
      persist_(std::move(persist)) {
  merge(persisted);
}

std::vector<raft::DurablePosition> RollbackDetector::all_positions() const {
  std::vector<raft::DurablePosition> all = durable_.all();
  for (const raft::CommittedPosition& position : committed_.all()) {
    all.push_back({.member = position.member, .term = position.term, .index = position.index});
  }
  return all;
}

void RollbackDetector::merge(const std::vector<raft::DurablePosition>& known) {
  durable_.merge(known);
  std::set<raft::Member> listed;
  for (const raft::DurablePosition& position : known) {
    const bool is_first_of_member = listed.insert(position.member).second;
    if (!is_first_of_member) {
      committed_.merge({.member = position.member, .term = position.term, .index = position.index});
    }
  }
}

void RollbackDetector::tick(SteadyTime now) {
  sent_this_tick_.clear();
  if (log_.core().role() == raft::Role::leader) {
    replication_terms_.insert(log_.core().term());
  }
  durable_.observe(log_.core());
  committed_.update(log_.core());
  if (now < next_persist_at_ || log_.core().last_index().is_none()) {
    return;
  }
  next_persist_at_ = now + kPersistPositionsInterval;
  if (auto positions = all_positions(); positions != persisted_ && persist_(positions)) {
    persisted_ = std::move(positions);
  }
}

bool RollbackDetector::prepare_outgoing(RaftMessage& message) {
  if (is_rolled_back_) {
    return false;
  }
  const raft::MessageBody& body = message.message.body;
  if (const auto* response = std::get_if<raft::AppendResponse>(&body);
      response != nullptr && !response->rejected) {
    replication_terms_.insert(message.message.term);
  }
  const bool is_vote_message = vote_claim_of(body) || is_vote_response(body);
  // Attach the positions to all vote messages, and to the first heartbeat to each peer in a tick.
  // Read barriers cause many more heartbeats, which need not repeat the positions.
  if (is_vote_message || (std::holds_alternative<raft::HeartbeatRequest>(body) &&
                          sent_this_tick_.insert(message.message.to.id).second)) {
    message.durable_positions = all_positions();
  }
  return true;
}

// `known` holds the positions that a peer has recorded for the members. Returns true if this node's durable
// position in `known` shows that the log already lacked entries when the process started.
//
// The two checks in has_lost() can miss such a rollback. DurablePositions::has_lost() compares terms first,
// so it finds nothing once this node's term is higher than the term of the recorded position.
// CommittedPositions::has_lost() needs committed positions, which lag behind, and which older releases do not
// send.
//
// The result is true even if the log has caught up meanwhile, because the node may also have forgotten votes.
bool RollbackDetector::was_lost_before_start(const std::vector<raft::DurablePosition>& known) const {
  // `known` can list a member twice: first with its durable position, and then with its committed position.
  // find() returns the durable position, as this check requires. The committed position would not do. It can
  // name an entry that is from an old term, but that this process stored only after starting, while catching
  // up. The check below would wrongly conclude that the log had lost that entry.
  const auto own = std::ranges::find(known, log_.core().config().self, &raft::DurablePosition::member);
  if (own == known.end()) {
    return false;
  }
  // `own` is the position that the peer has recorded for this node. If this process run neither led nor
  // acknowledged entries in `own->term`, then an earlier process run stored the log up to that position. An
  // intact log would therefore already have reached that position when this process run started.
  return !replication_terms_.contains(own->term) &&
         std::pair(term_at_start_, last_index_at_start_) < std::pair(own->term, own->index);
}

bool RollbackDetector::has_lost(const raft::Member& member, raft::Term current_term, raft::Term last_term,
                                raft::Index last_index) const {
  return durable_.has_lost(member, current_term, last_index) ||
         committed_.has_lost(member, last_term, last_index);
}

void RollbackDetector::check_own_log(const std::vector<raft::DurablePosition>& known) {
  const raft::Core& core = log_.core();
  merge(known);
  const bool has_lost_entries =
      has_lost(core.config().self, core.term(), last_term_of(core), core.last_index()) ||
      was_lost_before_start(known);
  if (is_rolled_back_ || !has_lost_entries) {
    return;
  }
  is_rolled_back_ = true;
  spdlog::error(
      "node {}: at startup the log ended at entry {}, but other nodes recorded that it had stored more; the "
      "data folder is an old copy, or the disk lost synced writes. This node will discard its data and "
      "rejoin as soon as the other nodes can continue without it",
      core.config().self.id.value(), last_index_at_start_.value());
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
  if (!claim || !has_lost(message.message.from, message.message.term, claim->last_term, claim->last_index)) {
    return {};
  }
  return {.may_pass = false,
          .rejection = raft::Message{.from = message.message.to,
                                     .to = message.message.from,
                                     .term = log_.core().term(),
                                     .body = std::move(claim->rejection)}};
}

}  // namespace parley::node
