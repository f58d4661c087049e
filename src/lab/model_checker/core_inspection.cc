// Encodes the state of a Raft core as a key, by which the model checker recognizes equal states.
//
// The structured bindings in this file name every field of CoreState, of the roles and of Progress. A new
// field in these structs therefore stops the build until someone has decided whether it belongs in the key.
#include "lab/model_checker/core_inspection.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <variant>

#include "raft/diagnostics/describe.h"
#include "raft/internal/core_state.h"

namespace parley::lab::model_checker {
namespace {

// Appends values to a key. Every value is encoded in a self-delimiting form, so adjacent values cannot run
// together. For example, a string is preceded by its length.
class KeyWriter {
 public:
  explicit KeyWriter(std::string& key) : key_(&key) {}

  template <class... Values>
  void operator()(const Values&... values) {
    (write(values), ...);
  }

 private:
  void write(std::uint64_t number) {
    for (; number >= 0x80; number >>= 7U) {
      key_->push_back(static_cast<char>(number | 0x80U));
    }
    key_->push_back(static_cast<char>(number));
  }
  template <class Tag, class Rep>
  void write(base::StrongId<Tag, Rep> id) {
    write(id.value());
  }
  void write(std::string_view bytes) {
    write(bytes.size());
    key_->append(bytes);
  }
  void write(const raft::Member& member) { write(member.id); }
  void write(const raft::Entry& entry) {
    (*this)(entry.index, entry.term, std::to_underlying(entry.kind));
    if (entry.kind == raft::EntryKind::configuration) {
      write(entry.data.view());
    }
  }
  template <class Value>
  void write(const std::optional<Value>& value) {
    write(value.has_value());
    if (value) {
      write(*value);
    }
  }
  template <class Value>
  void write(const std::vector<Value>& values) {
    write(values.size());
    for (const Value& value : values) {
      write(value);
    }
  }

  std::string* key_;
};

// Adds the votes to the key, sorted by voter, because the order in which they arrived has no effect on the
// core.
void write_votes(KeyWriter& write, std::vector<raft::Vote> votes) {
  std::ranges::sort(votes, std::ranges::less{}, &raft::Vote::voter);
  write(votes.size());
  for (const auto& [voter, granted] : votes) {
    write(voter, granted);
  }
}

void write_progress(KeyWriter& write, const raft::Progress& peer) {
  const auto& [member, leaving, state, match, next, probe_sent, awaited_round, wants_empty_append, offered,
               offered_point, window, sent_commit, last_heard, acked_round, fetching, fetch_not_before] =
      peer;
  // The window of appends in flight is left out. It has an effect only when it is full, and no log in the
  // model is long enough to fill it.
  write(member, leaving, std::to_underlying(state), match, next, probe_sent, awaited_round,
        wants_empty_append, offered, offered_point, sent_commit, acked_round, fetching);
}

// The write_role() overloads add a role's data to the key. They leave out the queues of reads, which are
// always empty because the model starts no reads.
void write_role(KeyWriter& write, const raft::Follower& follower) {
  const auto& [leader, last_leader_contact, reads] = follower;
  write(leader);
}

void write_role(KeyWriter& write, const raft::PreCandidate& pre_candidate) {
  const auto& [votes] = pre_candidate;
  write_votes(write, votes);
}

void write_role(KeyWriter& write, const raft::Candidate& candidate) {
  const auto& [votes, by_operator] = candidate;
  write_votes(write, votes);
  write(by_operator);
}

void write_role(KeyWriter& write, const raft::Leader& leader) {
  const auto& [peers, term_start, round, heartbeat_elapsed, uncommitted_bytes, reads, transfer, by_operator] =
      leader;
  write(peers.size(), term_start, round, uncommitted_bytes, by_operator, transfer.has_value());
  if (transfer) {
    write(transfer->target, transfer->by_operator);
  }
  for (const raft::Progress& peer : peers) {
    write_progress(write, peer);
  }
}

// For each unsynced batch, adds to `key` what the batch will make durable, and which messages wait for the
// batch. The queues of raft::Durability are private, so this function finishes the batches on a copy of
// `original` and records the effects. Returns false if two equal messages wait for the same batch. The model
// checker then skips this state of the node, because duplicated requests could otherwise make the queue of
// waiting messages grow without bound.
bool write_durability(NodeKey& key, const raft::Durability& original) {
  if (original.finished_batch() == original.last_batch()) {
    return true;
  }
  raft::Durability durability = original;
  KeyWriter lasting(key.lasting);
  KeyWriter held(key.held);
  while (durability.finished_batch() < durability.last_batch()) {
    lasting(durability.finish_batch(durability.finished_batch() + 1));
    const std::vector<raft::Message> released = durability.release();
    held(released.size());
    for (const raft::Message& message : released) {
      if (std::ranges::count(released, message) > 1) {
        return false;
      }
      held(raft::describe(message));
    }
  }
  return true;
}

void write_disk(NodeKey& key, const ModelNode& node) {
  KeyWriter lasting(key.lasting);
  KeyWriter in_term(key.in_term);
  lasting(node.disk().hard_state.term, node.disk().entries, node.unsynced().size());
  in_term(node.disk().hard_state.voted_for);
  for (const raft::StorageBatch& batch : node.unsynced()) {
    lasting(batch.entries, batch.hard_state.has_value());
    if (!batch.hard_state) {
      continue;
    }
    lasting(batch.hard_state->term);
    in_term(batch.hard_state->voted_for);
  }
}

}  // namespace

raft::HardState hard_state_of(const raft::Core& core) { return core.machine().hard_state; }

std::vector<raft::Entry> entries_of(const raft::Core& core) {
  const raft::Log& log = core.machine().log;
  std::vector<raft::Entry> entries;
  for (raft::Index index(1); index <= log.last(); index = index.next()) {
    entries.push_back(*log.cached(index));
  }
  return entries;
}

std::uint64_t heartbeat_round(const raft::Core& core) { return core.machine().as_leader()->round; }

// Encodes the node's state as a key, so that equal states can be recognized. The key leaves out the timers,
// the random generator, and the fields that take_output() resets. It also leaves out CoreState's fields for
// reads, fetches and snapshots, because the model never uses those three features.
std::optional<NodeKey> key_of(const ModelNode& node) {
  const auto& [config, hard_state, handed_hard_state, membership, log, durability, commit, deliverable_commit,
               unapplied, fetching_for_self, self_fetch_not_before, self_fetch_waits_for_apply, role, now,
               election_elapsed, election_timeout, campaign_allowed, may_defer_commit_notice, random,
               next_read_request_id, installed, reported_leadership, output] = node.core().machine();
  NodeKey key;
  KeyWriter lasting(key.lasting);
  lasting(config.self, hard_state.term, entries_of(node.core()), log.stored(), commit, deliverable_commit,
          unapplied.applied, membership.current_index(raft::Index()), campaign_allowed,
          may_defer_commit_notice);
  KeyWriter in_term(key.in_term);
  in_term(hard_state.voted_for, role.index());
  std::visit([&](const auto& data) { write_role(in_term, data); }, role);
  write_disk(key, node);
  if (!write_durability(key, durability)) {
    return std::nullopt;
  }
  return key;
}

}  // namespace parley::lab::model_checker
