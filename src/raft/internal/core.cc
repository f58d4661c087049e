// The entry points of Core. This file filters incoming messages by sender and term, and assembles each
// Output. It delegates elections, replication and reads to functions that operate on CoreState.
#include "raft/core.h"

#include <algorithm>
#include <type_traits>
#include <utility>
#include <variant>

#include "base/ensure.h"
#include "raft/codec.h"
#include "raft/index_math.h"
#include "raft/internal/core_state.h"
#include "raft/internal/core_state_hash.h"
#include "raft/internal/election_and_pre_vote.h"
#include "raft/internal/leadership_transfer.h"
#include "raft/internal/linearizable_reads.h"
#include "raft/internal/replication.h"

namespace parley::raft {
namespace {

template <class Body, class... Kinds>
constexpr bool is_one_of = (std::is_same_v<Body, Kinds> || ...);

// These messages are dropped unless their sender is in the configuration (docs/consensus.md, C5). A
// ReadIndexResponse is not among them, because it comes from the leader, which may be missing from this
// node's configuration.
template <class Body>
constexpr bool requires_member_sender =
    is_one_of<Body, PreVoteResponse, VoteResponse, AppendResponse, HeartbeatResponse, ReadIndexRequest>;
// Only the leader of a term sends these messages, so they identify that leader.
template <class Body>
constexpr bool is_from_leader = is_one_of<Body, AppendRequest, HeartbeatRequest, SnapshotOffer>;

// Compares the message's term with this node's term, and becomes a follower in the newer term where Raft
// requires it. Returns false if the message must be dropped.
template <class Body>
bool check_term(CoreState& state, const Message& message, const Body& body) {
  if constexpr (is_one_of<Body, PreVoteRequest>) {
    return true;  // A pre-vote request never raises the term, and is handled whatever its term is.
  } else if (message.term > state.term()) {
    if constexpr (is_one_of<Body, PreVoteResponse>) {
      // Drop a granted pre-vote from a voter in a newer term. Such a grant cannot answer this node's current
      // request. For example, in term 5 this node requests pre-votes for term 6. A voter grants a pre-vote
      // only for a term above its own, so a voter in term 6 or later would refuse that request.
      if (body.granted) {
        return false;
      }
    }
    if constexpr (is_one_of<Body, VoteRequest>) {
      if (!state.is_bootstrapped() || (lease_holds(state) && !body.leadership_transfer)) {
        return false;
      }
    }
    become_follower(state, message.term,
                    is_from_leader<Body> ? std::optional<Member>(message.from) : std::nullopt);
    return true;
  } else if (message.term < state.term()) {
    // A voter that grants a pre-vote may itself be in an older term than this node. Its grant still counts,
    // because the grant is for the term in `body.next_term`, and not for the voter's own term.
    if constexpr (is_one_of<Body, PreVoteResponse>) {
      return body.granted;
    }
    // Inform a stale leader of the newer term, which makes it step down. Otherwise this node would ignore
    // that leader forever. The response is held back until the newer term is stored, so a node whose disk
    // hangs never sends it. That is intended: a node with a hanging disk cannot campaign, so it must not
    // depose a leader that the cluster still needs.
    if constexpr (is_from_leader<Body>) {
      state.send_once_stored(message.from, HeartbeatResponse{.round = 0});
    }
    return false;
  }
  return true;
}

void step_message(CoreState& state, const Message& message) {
  std::visit(
      [&]<class Body>(const Body& body) {
        if constexpr (requires_member_sender<Body>) {
          if (!is_member(state.configuration(), message.from)) {
            return;
          }
        }
        if (check_term(state, message, body)) {
          handle(state, message, body);
        }
      },
      message.body);
}

// Some messages are held back until a disk write is stored. Once it is, this function moves them to the
// output. A message to this node itself, which is a candidate's own vote, is processed directly.
void release_held_messages(CoreState& state) {
  for (Message& message : state.durability.release()) {
    if (message.to == state.self()) {
      step_message(state, message);
    } else if (auto& messages = state.output.messages;
               !messages.empty() && supersedes(message, messages.back())) {
      messages.back() = std::move(message);
    } else {
      messages.push_back(std::move(message));
    }
  }
}

void deliver(CoreState& state, Entry entry) {
  const std::size_t size_bytes = entry_size_bytes(entry);
  state.unapplied.sizes.push_back(size_bytes);
  state.unapplied.size_bytes += size_bytes;
  state.output.committed.push_back(std::move(entry));
}

bool is_deliverable(const CoreState& state, Index index) {
  return index <= std::min(state.deliverable_commit, state.log.stored());
}

// Whether `entry` can be delivered without exceeding the limit on delivered but unapplied bytes. An entry
// that exceeds the limit by itself is delivered alone, when all earlier entries have been applied.
bool fits_unapplied_limit(const CoreState& state, const Entry& entry) {
  const std::size_t size_bytes = state.unapplied.size_bytes;
  return size_bytes == 0 || size_bytes + entry_size_bytes(entry) <= state.config.flow.max_unapplied_bytes;
}

// Delivers the entries that are committed and stored on this node (docs/protocol.md, rule 3), up to
// FlowConfig::max_unapplied_bytes. If the next entry is no longer in memory, requests it from the disk.
void deliver_committed(CoreState& state) {
  for (;;) {
    const Index next = state.unapplied.last_delivered().next();
    if (!is_deliverable(state, next)) {
      return;
    }
    const Entry* entry = state.log.cached(next);
    if (entry == nullptr) {
      break;
    }
    if (!fits_unapplied_limit(state, *entry)) {
      return;
    }
    deliver(state, *entry);
  }
  const FlowConfig& flow = state.config.flow;
  if (state.fetching_for_self || state.self_fetch_waits_for_apply ||
      state.self_fetch_not_before > state.now || state.unapplied.size_bytes >= flow.max_unapplied_bytes) {
    return;
  }
  state.fetching_for_self = true;
  state.output.fetches.push_back(
      {.peer = state.self(),
       .first = state.unapplied.last_delivered().next(),
       .max_size_bytes =
           std::min(flow.max_append_size_bytes, flow.max_unapplied_bytes - state.unapplied.size_bytes)});
}

// Delivers entries that the caller has read from disk for this node's own state machine.
void deliver_fetched(CoreState& state, const FetchRequest& request, std::vector<Entry> entries) {
  if (!state.fetching_for_self) {
    return;
  }
  state.fetching_for_self = false;
  if (entries.empty()) {
    state.self_fetch_not_before = state.now + 1;
  }
  if (request.first != state.unapplied.last_delivered().next()) {
    return;
  }
  for (Entry& entry : entries) {
    if (!is_deliverable(state, entry.index)) {
      return;
    }
    if (!fits_unapplied_limit(state, entry)) {
      state.self_fetch_waits_for_apply = true;
      return;
    }
    deliver(state, std::move(entry));
  }
}

// Collects all changes that have not been handed to the disk yet into one StorageBatch.
void start_batch(CoreState& state) {
  if (!state.needs_batch()) {
    return;
  }
  StorageBatch batch;
  if (state.hard_state != state.handed_hard_state) {
    batch.hard_state = state.hard_state;
    state.handed_hard_state = state.hard_state;
  }
  batch.installed = std::exchange(state.installed, std::nullopt);
  batch.entries = state.log.hand_over();
  batch.number = state.durability.start_batch(state.log.last(), state.term());
  state.output.store = std::move(batch);
}

}  // namespace

bool Output::empty() const {
  return messages.empty() && !store && committed.empty() && reads.empty() && fetches.empty() && !snapshot &&
         !leadership_changed;
}

Core::Core(Config config, RecoveredLog log, Index applied)
    : state_(std::make_unique<CoreState>(std::move(config), std::move(log), applied)) {}
Core::Core(const Core& other) : state_(std::make_unique<CoreState>(*other.state_)) {}
Core& Core::operator=(const Core& other) {
  if (this == &other) {
    return *this;
  }
  if (state_ == nullptr) {  // This core was moved from.
    state_ = std::make_unique<CoreState>(*other.state_);
  } else {
    *state_ = *other.state_;
  }
  return *this;
}
Core::Core(Core&&) noexcept = default;
Core& Core::operator=(Core&&) noexcept = default;
Core::~Core() = default;
bool Core::operator==(const Core& other) const { return *state_ == *other.state_; }
std::uint64_t Core::hash() const { return hash_of(*state_); }

void Core::bootstrap(const BootstrapRecord& record) {
  base::ensure(!state_->is_bootstrapped(), "only an empty log may be bootstrapped");
  const Term first_term(1);
  if (state_->term() < first_term) {
    become_follower(*state_, first_term, std::nullopt);
  }
  append_to_log(
      *state_,
      {.index = Index(1), .term = first_term, .kind = EntryKind::founding, .data = Payload(encode(record))},
      record.configuration);
}

void Core::step(const Message& message) {
  if (message.to != state_->self() || message.from == state_->self()) {
    return;
  }
  step_message(*state_, message);
}

void Core::tick() {
  ++state_->now;
  if (state_->as_leader() != nullptr) {
    tick_leader(*state_);
    return;
  }
  tick_reads(*state_);
  tick_election(*state_);
}

std::expected<Index, ProposeError> Core::propose(Payload data) {
  return propose_command(*state_, std::move(data));
}

std::expected<Index, ProposeError> Core::propose_no_op() { return raft::propose_no_op(*state_); }

std::expected<Index, ChangeRefusal> Core::propose_configuration(const Configuration& next) {
  return propose_change(*state_, next);
}

void Core::read(std::uint64_t read_id) { start_read(*state_, read_id); }

void Core::persisted(std::uint64_t batch_number) {
  if (const auto stored = state_->durability.finish_batch(batch_number)) {
    state_->log.mark_stored(*stored);
  }
  update_deliverable_commit(*state_);
  release_held_messages(*state_);
  advance_commit(*state_);
}

void Core::fetched(const FetchRequest& request, std::vector<Entry> entries) {
  Index expected = request.first;
  const auto first_mismatch = std::ranges::find_if(entries, [&](const Entry& entry) {
    const bool fits = entry.index == expected && state_->log.matches(entry.index, entry.term);
    expected = expected.next();
    return !fits;
  });
  entries.erase(first_mismatch, entries.end());
  if (request.peer == state_->self()) {
    deliver_fetched(*state_, request, std::move(entries));
  } else {
    send_fetched(*state_, request, std::move(entries));
  }
}

void Core::applied(Index index) {
  UnappliedEntries& unapplied = state_->unapplied;
  base::ensure(index <= unapplied.last_delivered(), "only delivered entries may be reported as applied");
  while (unapplied.applied < index) {
    unapplied.size_bytes -= unapplied.sizes.front();
    unapplied.sizes.pop_front();
    unapplied.applied = unapplied.applied.next();
    state_->self_fetch_waits_for_apply = false;
  }
}

bool Core::install(const CompactionPoint& point) {
  if (point.index <= state_->commit || state_->as_leader() != nullptr) {
    return false;
  }
  // The snapshot may come from a term that this node has not seen yet.
  if (point.term > state_->term()) {
    become_follower(*state_, point.term, std::nullopt);
  }
  if (state_->log.install(point)) {
    state_->membership.compact(point);
  } else {
    state_->membership.reset(point);
    // A campaign in progress is based on the discarded log, so it must end.
    if (!std::holds_alternative<Follower>(state_->role)) {
      become_follower(*state_, state_->term(), std::nullopt);
    }
    state_->durability.truncate_from(Index(1));
    // The messages that are waiting for a disk write may refer to the discarded log, so drop them.
    state_->durability.drop_held();
  }
  state_->commit = point.index;
  state_->unapplied = {.applied = point.index};
  state_->output.committed.clear();  // The snapshot covers all entries that were queued for delivery.
  state_->self_fetch_waits_for_apply = false;
  state_->fetching_for_self = false;
  state_->installed = point;
  if (const auto leader = state_->known_leader()) {
    state_->send_once_stored(*leader, AppendResponse{.match_index = point.index});
  }
  return true;
}

void Core::compacted(const CompactionPoint& point) {
  base::ensure(point.index <= state_->unapplied.applied, "only applied entries may be compacted");
  // The log may already be compacted beyond `point`, for example if install() ran after the caller chose
  // `point`. Continuing would then replace the current configuration with the older one in `point`.
  if (point.index <= state_->log.compaction().index) {
    return;
  }
  state_->log.compact(point);
  state_->membership.compact(point);
}

std::optional<Index> Core::needed_after_snapshot() const { return raft::needed_after_snapshot(*state_); }

void Core::transfer_leadership(Member target, bool by_operator) {
  start_transfer(*state_, target, by_operator);
}

void Core::step_down() {
  state_->campaign_allowed = false;
  if (state_->as_leader() != nullptr) {
    become_follower(*state_, state_->term(), std::nullopt);
  }
}

void Core::may_defer_commit_notice(bool allowed) { state_->may_defer_commit_notice = allowed; }

void Core::may_campaign(bool allowed) { state_->campaign_allowed = allowed; }

void Core::campaign() { raft::campaign(*state_); }

void Core::forget_leader() {
  if (const auto* follower = std::get_if<Follower>(&state_->role); follower == nullptr || !follower->leader) {
    return;
  }
  become_follower(*state_, state_->term(), std::nullopt);
}

Output Core::take_output() {
  replicate(*state_);
  request_reads(*state_);
  start_batch(*state_);
  release_held_messages(*state_);
  deliver_committed(*state_);
  // Trim the entry cache. Committed entries are evicted even if they have not been delivered yet, because the
  // state machine may be stuck indefinitely (docs/protocol.md, rule 16), and the cache must stay bounded.
  // They are fetched from disk when the state machine resumes.
  state_->log.trim_cache(state_->commit, state_->config.flow.max_cached_bytes);
  const LeadershipStatus leadership = state_->leadership_status();
  state_->output.leadership_changed = leadership != state_->reported_leadership;
  state_->reported_leadership = leadership;
  return std::exchange(state_->output, {});
}

Status Core::status() const {
  Status status{.role = role(),
                .term = term(),
                .leader = leader(),
                .commit = commit_index(),
                .last = last_index(),
                .stored = stored_index(),
                .configuration = configuration(),
                .peers = {},
                .lease_holds = lease_holds(),
                .term_has_commit = term_has_commit()};
  if (const Leader* leading = state_->as_leader(); leading != nullptr) {
    status.change_under_way = is_change_in_progress(*state_);
    status.is_transferring = leading->transfer.has_value();
    status.leads_by_order = leading->by_operator;
    for (const Progress& peer : leading->peers) {
      if (peer.leaving) {
        continue;
      }
      status.peers.push_back({.member = peer.member,
                              .match = peer.match,
                              .recently_active = is_recently_active(*state_, peer),
                              .is_caught_up = is_caught_up(*state_, peer)});
    }
  }
  return status;
}

Role Core::role() const { return static_cast<Role>(state_->role.index()); }
Term Core::term() const { return state_->term(); }
std::optional<Member> Core::leader() const { return state_->known_leader(); }
Index Core::commit_index() const { return state_->commit; }
Index Core::last_index() const { return state_->log.last(); }
Index Core::stored_index() const { return state_->log.stored(); }
bool Core::is_disk_behind() const { return raft::disk_is_behind(*state_); }
bool Core::lease_holds() const { return state_->as_leader() != nullptr && raft::lease_holds(*state_); }
bool Core::term_has_commit() const {
  const Leader* leading = state_->as_leader();
  return leading != nullptr && raft::term_has_commit(*state_, *leading);
}
const Configuration& Core::configuration() const { return state_->configuration(); }
const Config& Core::config() const { return state_->config; }
const CompactionPoint& Core::compaction() const { return state_->log.compaction(); }
const Configuration& Core::configuration_at(Index index) const { return state_->membership.as_of(index); }
bool Core::log_has_removal_of(const Member& member) const {
  return state_->membership.has_removal_of(member, commit_index());
}
std::optional<Term> Core::term_at(Index index) const { return state_->log.term_at(index); }

}  // namespace parley::raft
