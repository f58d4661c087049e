#include "node/log/raft_log.h"

#include <utility>
#include <variant>

#include "base/ensure.h"
#include "raft/membership.h"

namespace parley::node {
namespace {

std::int64_t to_us(SteadyTime time) {
  return std::chrono::duration_cast<std::chrono::microseconds>(time.time_since_epoch()).count();
}

}  // namespace

RaftLog::RaftLog(raft::Core core, std::chrono::milliseconds tick, RaftPorts& ports)
    : core_(std::move(core)),
      ports_(ports),
      ranked_campaign_(
          core_.config().seed,
          std::chrono::microseconds(tick * core_.config().timing.election_timeout_ticks).count()) {}

std::expected<EntryId, ProposeRefusal> RaftLog::propose(base::Payload entry) {
  const auto index = core_.propose(std::move(entry));
  if (index) {
    return EntryId{*index, core_.term()};
  }
  switch (index.error()) {
    case raft::ProposeError::not_leader:
      return std::unexpected(ProposeRefusal::not_leader);
    case raft::ProposeError::overloaded:
      return std::unexpected(ProposeRefusal::overloaded);
    case raft::ProposeError::transferring:
      return std::unexpected(ProposeRefusal::handing_over);
  }
  base::stop_process("unknown kind of proposal refusal");
}

void RaftLog::request_read_barrier(std::uint64_t barrier_id) { core_.read(barrier_id); }

void RaftLog::on_applied(base::Position position) { core_.applied(position); }

void RaftLog::set_may_lead(bool allowed) { eligibility_.can_apply(allowed); }

LogStatus RaftLog::status() const {
  const raft::Role role = core_.role();
  return {.is_leader = role == raft::Role::leader,
          .is_candidate = role == raft::Role::candidate || role == raft::Role::pre_candidate,
          .term = core_.term(),
          .leader = core_.leader(),
          .commit = core_.commit_index(),
          .last = core_.last_index(),
          .stored = core_.stored_index(),
          .can_commit = core_.lease_holds() && core_.term_has_commit()};
}

void RaftLog::bootstrap(const raft::BootstrapRecord& record) { core_.bootstrap(record); }

void RaftLog::step(const raft::Message& message) {
  has_new_pre_vote_request_ =
      has_new_pre_vote_request_ || std::holds_alternative<raft::PreVoteRequest>(message.body);
  core_.step(message);
}

void RaftLog::on_peer_activity(const raft::Member& from) {
  if (core_.leader() == from) {
    ticks_since_leader_contact_ = 0;
  }
}

std::optional<raft::Member> RaftLog::timed_out_leader() const {
  const std::uint64_t timeout_ticks = core_.config().timing.election_timeout_ticks;
  const bool has_timed_out =
      core_.role() == raft::Role::follower && 3 * ticks_since_leader_contact_ >= 2 * timeout_ticks;
  return has_timed_out ? core_.leader() : std::nullopt;
}

void RaftLog::tick() {
  ++ticks_since_leader_contact_;
  core_.tick();
  eligibility_.tick(core_);
}

void RaftLog::on_persisted(std::uint64_t batch_number) {
  eligibility_.batch_stored(batch_number);
  core_.persisted(batch_number);
  stored_batch_ = batch_number;
}

void RaftLog::on_fetched(const raft::FetchRequest& request, std::vector<raft::Entry> entries) {
  core_.fetched(request, std::move(entries));
}

void RaftLog::on_connection_lost(const raft::Member& peer, const raft::Candidacies& candidacies,
                                 SteadyTime now) {
  if (core_.leader() != peer) {
    return;
  }
  core_.forget_leader();
  ranked_campaign_.begin(core_, peer, candidacies, to_us(now));
}

std::optional<EntryId> RaftLog::change_members(const raft::Configuration& next) {
  const auto index = core_.propose_configuration(next);
  return index ? std::optional(EntryId{*index, core_.term()}) : std::nullopt;
}

bool RaftLog::install_snapshot(const raft::CompactionPoint& point) {
  if (!core_.install(point)) {
    return false;
  }
  install_batch_ = UINT64_MAX;  // take_output() sets the real number when the batch is submitted.
  return true;
}

std::optional<SteadyTime> RaftLog::next_wakeup() const {
  const auto due_us = ranked_campaign_.due_us();
  return due_us ? std::optional(SteadyTime(std::chrono::microseconds(*due_us))) : std::nullopt;
}

void RaftLog::campaign_if_alone() {
  const raft::Configuration& configuration = core_.configuration();
  const std::vector<raft::Member> alone = {core_.config().self};
  if (raft::all_members(configuration) == alone) {
    core_.campaign();
  }
}

bool RaftLog::has_batch_in_flight() const {
  return eligibility_.has_batches_in_flight() ||
         (core_.role() == raft::Role::leader && core_.commit_index() < core_.last_index());
}

void RaftLog::submit_batches() {
  while (!unsubmitted_batches_.empty() && ports_.store(unsubmitted_batches_.front())) {
    unsubmitted_batches_.pop_front();
  }
}

void RaftLog::submit_fetches() {
  while (!unsubmitted_fetches_.empty() && ports_.fetch(unsubmitted_fetches_.front())) {
    unsubmitted_fetches_.pop_front();
  }
}

LogOutput RaftLog::take_output(SteadyTime now) {
  // A node that grants a pre-vote delays its own campaign with postpone(), so that the two nodes do not
  // compete. However, postpone() runs only in the loop below, when the response is sent. If a pre-vote
  // request has just arrived, a campaign that started here would come before postpone(). So start no campaign
  // in that case.
  if (!std::exchange(has_new_pre_vote_request_, false) &&
      ranked_campaign_.start_attempt_if_due(core_, to_us(now))) {
    core_.campaign();
  }
  raft::Output output = core_.take_output();
  // 1. Send the messages. They may all leave before the disk write below, because the core holds back any
  // message that depends on a write until on_persisted(). For example, a leader may send entry 5 while its
  // own disk is still writing that entry. On a follower, however, the core outputs the acknowledgement of
  // entry 5 only after the follower has stored that entry.
  for (raft::Message& message : output.messages) {
    if (const auto* response = std::get_if<raft::PreVoteResponse>(&message.body);
        response != nullptr && response->granted) {
      ranked_campaign_.postpone(to_us(now));
    }
    ports_.send(std::move(message));
  }
  // 2. Submit the batch. The disk thread writes batches in order, with one sync for all that are waiting, and
  // on_persisted() then reports the batch number.
  if (output.store) {
    eligibility_.batch_submitted(output.store->number);
    if (output.store->installed) {
      install_batch_ = output.store->number;
    }
    unsubmitted_batches_.push_back(std::move(*output.store));
  }
  submit_batches();
  for (raft::FetchRequest& request : output.fetches) {
    unsubmitted_fetches_.push_back(std::move(request));
  }
  submit_fetches();
  snapshot_wanted_ = std::move(output.snapshot);
  // 3. Return the entries that may be applied: those that are committed *and* stored on this node.
  has_delivered_entries_ = has_delivered_entries_ || !output.committed.empty();
  LogOutput result{
      .committed = std::move(output.committed), .barriers = {}, .status_changed = output.leadership_changed};
  result.barriers.reserve(output.reads.size());
  for (const raft::ReadReady& read : output.reads) {
    result.barriers.push_back({read.read_id, read.index});
  }
  return result;
}

}  // namespace parley::node
