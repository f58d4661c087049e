#include "lab/model_checker/model_node.h"

#include <fmt/format.h>

#include <utility>
#include <variant>

#include "base/ensure.h"
#include "lab/model_checker/core_inspection.h"
#include "raft/codec.h"
#include "raft/diagnostics/describe.h"

namespace parley::lab::model_checker {
namespace {

constexpr raft::Index kBootstrapIndex(1);
constexpr raft::Term kBootstrapTerm(1);
// This timeout never expires, because no path of the search is nearly long enough to contain this many ticks.
constexpr std::uint32_t kUnreachableTimeoutTicks = 1'000'000;

Disk bootstrapped_disk(const Bounds& bounds) {
  const NodeSet voters = first_nodes(bounds.voters);
  const raft::BootstrapRecord record{
      .configuration = {.voters = members_of(voters), .learners = members_of(kAllNodes ^ voters)},
      .state_seed = std::string(32, 's')};
  return {.hard_state = {.term = kBootstrapTerm},
          .entries = {{.index = kBootstrapIndex,
                       .term = kBootstrapTerm,
                       .kind = raft::EntryKind::founding,
                       .data = raft::Payload(raft::encode(record))}}};
}

raft::Core start_core(const Bounds& bounds, const raft::Member& self, const Disk& disk) {
  raft::RecoveredLog log{
      .hard_state = disk.hard_state, .last = disk.entries.back().index, .entries = disk.entries};
  for (const raft::Entry& entry : disk.entries) {
    if (log.terms.empty() || log.terms.back().term != entry.term) {
      log.terms.push_back({.first = entry.index, .term = entry.term});
    }
    if (auto configuration = raft::configuration_of(entry).value()) {
      log.configurations.push_back({.index = entry.index, .configuration = std::move(*configuration)});
    }
  }
  const raft::Config config{
      .self = self,
      .timing = {.election_timeout_ticks = kUnreachableTimeoutTicks, .heartbeat_ticks = 1},
      .flow = {.max_append_entries = bounds.entries_per_append}};
  return {config, std::move(log), kBootstrapIndex};
}

bool is_pre_vote_request(const raft::Message& message) {
  return std::holds_alternative<raft::PreVoteRequest>(message.body);
}

}  // namespace

ModelNode::ModelNode(const Bounds& bounds, NodeIndex index)
    : bounds_(&bounds),
      disk_(bootstrapped_disk(bounds)),
      core_(start_core(bounds, member_of(index), disk_)),
      applied_(kBootstrapIndex) {}

std::optional<NodeStep> ModelNode::step(const Event& event) const {
  if (!is_possible(event)) {
    return std::nullopt;
  }
  NodeStep result{.node = *this};
  if (!result.node.apply(event)) {
    return std::nullopt;
  }
  result.node.drain(result.sent, result.problem);
  if (result.node.core_.term().value() > kBootstrapTerm.value() + bounds_->terms) {
    return std::nullopt;
  }
  if (!bounds_->pre_vote) {
    std::erase_if(result.sent, is_pre_vote_request);
  }
  return result;
}

bool ModelNode::is_possible(const Event& event) const {
  const bool is_leader = core_.role() == raft::Role::leader;
  switch (event.kind) {
    case EventKind::receive:
      return true;
    case EventKind::receive_after_lease:
      return core_.leader().has_value();
    case EventKind::election_timeout:
      // A node with unsynced changes to its log, term or vote does not campaign. The timeout then has an
      // effect only on a leader, which steps down.
      return core_.is_disk_behind() ? is_leader : core_.term().value() <= bounds_->terms;
    case EventKind::sync:
      return !unsynced_.empty();
    case EventKind::heartbeat:
      return is_leader && heartbeat_round(core_) < bounds_->heartbeats;
    case EventKind::crash:
      return bounds_->crashes_lose_terms || disk_.hard_state.term == core_.term();
    case EventKind::propose:
    case EventKind::change_membership:
    case EventKind::transfer_leadership:
      return is_leader;
  }
  std::unreachable();
}

bool ModelNode::apply(const Event& event) {
  switch (event.kind) {
    case EventKind::receive:
      core_.step(*event.message);
      return true;
    case EventKind::receive_after_lease:
      return receive_after_lease(*event.message);
    case EventKind::election_timeout:
      time_out();
      return true;
    case EventKind::sync:
      sync_oldest_batch();
      return true;
    case EventKind::heartbeat:
      core_.tick();
      return true;
    case EventKind::propose:
      return core_.propose(raft::Payload("command")).has_value();
    case EventKind::crash:
      unsynced_.clear();
      core_ = start_core(*bounds_, core_.config().self, disk_);
      applied_ = kBootstrapIndex;
      return true;
    case EventKind::change_membership:
      return change_membership(event.nodes);
    case EventKind::transfer_leadership:
      core_.transfer_leadership(members_of(event.nodes).front());
      return true;
  }
  std::unreachable();
}

void ModelNode::expire_lease() {
  core_.forget_leader();
  core_.step_down();
  core_.may_campaign(true);
}

// Acts as if the election timeout had expired, so that the node campaigns. The core always begins with a
// pre-vote. If Bounds::pre_vote is off, the model skips that phase by faking the other nodes' grants.
void ModelNode::time_out() {
  expire_lease();
  core_.campaign();
  if (bounds_->pre_vote) {
    return;
  }
  const raft::Member self = core_.config().self;
  for (const raft::Member& voter : members_of(kAllNodes ^ only(index_of(self)))) {
    if (core_.role() != raft::Role::pre_candidate) {
      return;
    }
    core_.step({.from = voter,
                .to = self,
                .term = core_.term(),
                .body = raft::PreVoteResponse{.next_term = core_.term().next(), .granted = true}});
  }
}

// Delivers a vote or pre-vote request as if the node's lease had expired. Returns false, so that the step is
// skipped, for a vote request that changes neither the term nor the vote. The response to such a request is
// the same whether or not the lease has expired, so an ordinary receive event already explores this case.
bool ModelNode::receive_after_lease(const raft::Message& message) {
  const raft::HardState before = hard_state_of(core_);
  expire_lease();
  core_.step(message);
  return is_pre_vote_request(message) || hard_state_of(core_) != before;
}

// Proposes a configuration with these voters, and returns whether the core accepted it. Current voters that
// are not among them leave the cluster. Learners that are not promoted stay learners.
bool ModelNode::change_membership(NodeSet voters) {
  const NodeSet learners = set_of(core_.configuration().learners) & (kAllNodes ^ voters);
  const raft::Configuration next{
      .voters = members_of(voters), .learners = members_of(learners), .leaves_joint_by_itself = true};
  return core_.propose_configuration(next).has_value();
}

void ModelNode::sync_oldest_batch() {
  const raft::StorageBatch batch = std::move(unsynced_.front());
  unsynced_.erase(unsynced_.begin());
  if (batch.hard_state) {
    disk_.hard_state = *batch.hard_state;
  }
  if (!batch.entries.empty()) {
    const std::size_t kept = batch.entries.front().index.value() - 1;
    base::ensure(kept <= disk_.entries.size(), "a batch must not leave a gap in the log");
    disk_.entries.resize(kept);
    disk_.entries.insert(disk_.entries.end(), batch.entries.begin(), batch.entries.end());
  }
  core_.persisted(batch.number);
}

void ModelNode::drain(std::vector<raft::Message>& sent, std::optional<Problem>& problem) {
  for (raft::Output output = core_.take_output(); !output.empty(); output = core_.take_output()) {
    base::ensure(output.fetches.empty() && !output.snapshot, "the model must keep every entry in memory");
    sent.insert(sent.end(), output.messages.begin(), output.messages.end());
    for (const raft::Entry& entry : output.committed) {
      applied_ = applied_.next();
      const bool is_synced =
          applied_.value() <= disk_.entries.size() && disk_.entries[applied_.value() - 1] == entry;
      if (!is_synced || applied_ > core_.commit_index()) {
        problem = {Property::state_machine_safety,
                   fmt::format("{} applies {}, which is not its next committed and synced entry",
                               raft::describe(core_.config().self), raft::describe(entry))};
      }
      core_.applied(entry.index);
    }
    if (output.store) {
      unsynced_.push_back(std::move(*output.store));
    }
    if (unsynced_.size() > bounds_->pending_writes) {
      sync_oldest_batch();
    }
  }
}

}  // namespace parley::lab::model_checker
