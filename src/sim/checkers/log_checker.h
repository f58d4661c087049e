// LogChecker keeps a model of every member's log on disk and of the committed entries, and checks the nodes'
// behavior against it:
//   - Stored data survives restarts.
//   - A member stores a vote before sending it, and stores entries before acknowledging them.
//   - A member votes for at most one candidate in a term.
//   - Logs that share an (index, term) are identical up to it, and committed entries are never overwritten.
//   - Entries are applied in order, and only if they are committed and stored locally.
//   - A member applies an entry only once its stored term has reached the term in which the entry was
//     committed.
//   - Appends and the apply queue respect the flow limits in raft::FlowConfig.
//
// Unlike any real node, the checker sees all disks at once. It reports violations to the HistoryChecker. Not
// thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "raft/config.h"
#include "raft/message.h"
#include "raft/types.h"
#include "sim/checkers/history_checker.h"

namespace parley::sim {

using Voters = std::map<base::NodeId, base::Incarnation>;

class LogChecker {
 public:
  LogChecker(HistoryChecker& history, const raft::FlowConfig& flow) : history_(history), flow_(flow) {}

  // A process has started with the recovered log `found`, and with its state applied up to `applied`. Checks
  // that the log is the one that was stored before.
  void on_opened(const raft::Member& member, const raft::RecoveredLog& found, raft::Index applied);
  // A node has queued `batch` for its disk. Records the configurations in the batch.
  void on_batch_submitted(const raft::StorageBatch& batch);
  void on_stored(const raft::Member& member, std::span<const raft::StorageBatch> batches);
  // A crash or a disk error interrupted the write of these batches, so any prefix of them may be on disk.
  void on_write_interrupted(const raft::Member& member, std::span<const raft::StorageBatch> batches);
  // The node's disk was replaced, or the node will discard its log at its next start, so its next process may
  // start with an empty log.
  void on_wiped(base::NodeId id) { current_member_.erase(id); }
  // The member's disk was replaced by an older copy. From now on, is_lost() returns true for the member.
  void on_restored(const raft::Member& member) {
    on_wiped(member.id);
    before_restore_.emplace(member, disks_.at(member));
  }

  // A node is sending `message`. Checks that the sender has stored a vote before sending it, and has stored
  // entries before acknowledging them. Also checks that an append request respects the size limits in
  // raft::FlowConfig.
  void on_send(const raft::Message& message);
  // Records that the entry at committed() + 1 has `term`, and was committed by the leader of `committed_in`.
  void on_commit(raft::Term term, raft::Term committed_in) {
    committed_.push_back({term, committed_in, committed_in});
  }
  // Call this when the leader of `term` has a commit index that does not exceed committed(). Delayed
  // acknowledgements can let a deposed leader commit entries after its successor has. From now on, a node may
  // therefore apply the entries up to `commit` once it has stored `term`, except for entries of later terms.
  void on_commit_repeated(raft::Index commit, raft::Term term);
  // Records that the member has switched to a snapshot, which advances its applied index to `position`. The
  // applied index never goes back, so a lower `position` or none has no effect.
  void on_snapshot_installed(const raft::Member& member, raft::Index position);
  // The member's state machine is about to apply `entry`.
  void on_apply(const raft::Member& member, const raft::Entry& entry);
  // An entry of `newest_bytes` has joined the member's apply queue, which now holds `size_bytes` in total.
  void on_apply_queued(const raft::Member& member, std::size_t size_bytes, std::size_t newest_bytes);

  // Returns the configurations that may be in effect: the newest committed one, and all that any node has
  // queued for its disk at an index above committed().
  [[nodiscard]] std::vector<raft::Configuration> possible_configurations() const;
  // Returns true if one of these configurations has exactly the given `voters`:
  // - The configuration that was in effect at `index`. The entry at `index` must be committed.
  // - Any later configuration that a node has queued for its disk, even if it was never committed.
  // For a joint configuration, only the incoming voters are compared.
  [[nodiscard]] bool were_voters_at_or_after(raft::Index index, const Voters& voters) const;
  // Returns true if the member's disk was wiped or restored from an old copy, or if the member never started.
  [[nodiscard]] bool is_lost(const raft::Member& member) const;
  // Returns true if the member is not lost and has every committed entry on its disk.
  [[nodiscard]] bool has_all_committed(const raft::Member& member) const;

  // Returns the highest index that any leader has committed.
  [[nodiscard]] raft::Index committed() const { return raft::Index(committed_.size()); }
  struct EntryId {
    raft::Index index;
    raft::Term term;
  };
  // Returns the newest entry that was committed by a leader of a term before `term`.
  [[nodiscard]] std::optional<EntryId> newest_committed_before(raft::Term term) const;
  // Returns true if a majority of the voters has stored this entry. A joint configuration needs a majority in
  // both halves.
  [[nodiscard]] bool is_on_majority(const raft::Configuration& configuration, raft::Index index,
                                    raft::Term term) const;
  // Returns the highest term of any entry that any node has applied.
  [[nodiscard]] raft::Term newest_applied_term() const { return newest_applied_term_; }

 private:
  struct DiskModel {
    raft::HardState hard_state;
    raft::Index base;  // The compaction point.
    raft::Term base_term;
    std::vector<raft::Term> terms;  // The terms of the entries after `base`.
    // The last index that the member's current process has applied.
    raft::Index applied;

    [[nodiscard]] raft::Index last() const { return raft::Index(base.value() + terms.size()); }
    // Returns the term of the entry at `index`, or none if `index` is before `base` or after last().
    [[nodiscard]] raft::Term term_at(raft::Index index) const;
    void store(const raft::StorageBatch& batch);
    [[nodiscard]] bool matches(const DiskModel& found) const;
  };
  struct Committed {
    raft::Term term;
    raft::Term committed_in;  // The term of the leader that first committed the entry.
    // The term that a node must have stored before it applies the entry (see on_commit_repeated()).
    raft::Term required_term;
  };
  // What the checker remembers about the entry with a given (index, term): a hash of its data, and the term
  // of the entry before it.
  struct Content {
    std::uint64_t hash = 0;
    raft::Term previous_term;
  };

  // Returns the configuration that was in effect at the committed `index`. Also returns every configuration
  // with a higher index that any node has queued for its disk.
  [[nodiscard]] std::vector<raft::Configuration> configurations_since(raft::Index index) const;
  void check_entries(const raft::Member& member, const DiskModel& disk, const raft::StorageBatch& batch);
  void check_vote(const raft::Message& message, const DiskModel& disk);
  [[nodiscard]] raft::Term committed_term_at(raft::Index index) const {
    return index.is_none() || index > committed() ? raft::Term() : committed_[index.value() - 1].term;
  }

  HistoryChecker& history_;
  const raft::FlowConfig flow_;
  std::map<raft::Member, DiskModel> disks_;
  std::map<base::NodeId, raft::Member> current_member_;  // The member whose log is on each node's disk.
  // The contents that a member's disk had just before the simulator replaced the disk with an old copy.
  std::multimap<raft::Member, DiskModel> before_restore_;
  std::map<raft::Member, std::vector<raft::StorageBatch>> interrupted_batches_;
  std::map<std::pair<raft::Member, raft::Term>, raft::Member> votes_;
  // All configurations that any node has queued for its disk, keyed by their entry's (index, term).
  std::map<std::pair<raft::Index, raft::Term>, raft::Configuration> configurations_;
  // The Content of every entry that was passed to on_stored(), as it was first seen. The key is one number,
  // with the entry's index in the upper 32 bits and its term in the lower 32 bits. The checker never iterates
  // over this map, so the map's unspecified order cannot make a run nondeterministic.
  std::unordered_map<std::uint64_t, Content> contents_;
  // The committed entries, in log order. Element 0 describes the entry with index 1.
  std::vector<Committed> committed_;
  raft::Term newest_applied_term_;
};

}  // namespace parley::sim
