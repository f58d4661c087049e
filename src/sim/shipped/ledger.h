// Ledger: what is on the disk of each member's log, and whether what members say and do is true of it. It
// sees all at once, as nothing in a real cluster can. Contradictions go to the history. Owned by: the run.
// One thread.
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
#include "sim/shipped/history.h"

namespace parley::sim {

class Ledger {
 public:
  Ledger(History& history, const raft::FlowConfig& flow) : history_(history), flow_(flow) {}

  // A process begins, with what its disk gave back; the state has run everything up to `applied`.
  void opened(const raft::Member& member, const raft::RecoveredLog& found, raft::Index applied);
  // Some log is given this, and its disk has it soon.
  void is_to_store(const raft::StorageBatch& batch);
  void stored(const raft::Member& member, std::span<const raft::StorageBatch> batches);
  // A process died while these were being written: a part of them may be there.
  void cut_short(const raft::Member& member, std::span<const raft::StorageBatch> batches);
  // Its disk is a new one, and may know nothing.
  void wiped(base::NodeId id) { newest_.erase(id); }
  // The same with an older copy of what it had: it must not count any more.
  void put_back(const raft::Member& member) {
    wiped(member.id);
    put_back_.emplace(member, disks_.at(member));
  }

  // It hands this to the network.
  void says(const raft::Message& message);
  // The entry after committed() is of this term, and was committed by who led `committed_in`.
  void commits(raft::Term term, raft::Term committed_in) { committed_.push_back({term, committed_in}); }
  // Its state machine goes on with another's state: after `position`, or, if there is none, where it was.
  void takes_state(const raft::Member& member, raft::Index position);
  // Its state machine is given this entry.
  void applies(const raft::Member& member, const raft::Entry& entry);
  // So much is given out and not applied yet, the newest entry included.
  void waits(const raft::Member& member, std::size_t size_bytes, std::size_t newest_bytes);

  // Those that decide: the newest one that is committed, and any that might follow it.
  [[nodiscard]] std::vector<raft::Configuration> deciding() const;
  // Its log was on a disk that is gone.
  [[nodiscard]] bool is_lost(const raft::Member& member) const;
  // On its disk.
  [[nodiscard]] bool has_all_committed(const raft::Member& member) const;

  // The newest entry that some leader took for committed.
  [[nodiscard]] raft::Index committed() const { return raft::Index(committed_.size()); }
  struct Place {
    raft::Index index;
    raft::Term term;
  };
  // By a leader of an earlier term.
  [[nodiscard]] std::optional<Place> newest_committed_before(raft::Term term) const;
  // Of both halves of a joint configuration.
  [[nodiscard]] bool is_on_majority(const raft::Configuration& configuration, raft::Index index,
                                    raft::Term term) const;
  // Of the newest entry that somebody has applied.
  [[nodiscard]] raft::Term newest_applied_term() const { return newest_applied_term_; }

 private:
  struct Disk {
    raft::HardState hard_state;
    raft::Index base;  // compacted up to here
    raft::Term base_term;
    std::vector<raft::Term> terms;  // of the entries after it
    // by the process that runs
    raft::Index applied;

    [[nodiscard]] raft::Index last() const { return raft::Index(base.value() + terms.size()); }
    [[nodiscard]] raft::Term term_at(raft::Index index) const;  // none: not there, or compacted
    void store(const raft::StorageBatch& batch);
    [[nodiscard]] bool is(const Disk& found) const;
  };
  struct Committed {
    raft::Term term;
    raft::Term committed_in;  // of the leader that did
  };
  struct Content {  // of an (index, term)
    std::uint64_t hash = 0;
    raft::Term previous_term;
  };

  void check_entries(const raft::Member& member, const Disk& disk, const raft::StorageBatch& batch);
  void check_vote(const raft::Message& message, const Disk& disk);
  [[nodiscard]] raft::Term committed_term_at(raft::Index index) const {
    return index.is_none() || index > committed() ? raft::Term() : committed_[index.value() - 1].term;
  }

  History& history_;
  const raft::FlowConfig flow_;
  std::map<raft::Member, Disk> disks_;
  std::map<base::NodeId, raft::Member> newest_;  // whose log is on the node's disk
  std::multimap<raft::Member, Disk> put_back_;   // with what it had until then
  std::map<raft::Member, std::vector<raft::StorageBatch>> cut_short_;
  std::map<std::pair<raft::Member, raft::Term>, raft::Member> votes_;
  std::map<std::pair<raft::Index, raft::Term>, raft::Configuration> brought_;  // where they are in a log
  std::unordered_map<std::uint64_t, Content> contents_;  // by (index, term); only looked up
  std::vector<Committed> committed_;                     // of index 1, 2, …
  raft::Term newest_applied_term_;
};

}  // namespace parley::sim
