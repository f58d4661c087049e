// ConsensusChecker inspects each node's Raft core after every loop iteration. It checks the invariants in
// raft/diagnostics/invariants.h, and Raft's safety properties across all nodes: a term has at most one
// leader, a leader has all entries that were committed in earlier terms, a committed entry is on a majority
// of the disks (see LogChecker), and the membership changes one step at a time. It reports violations to the
// HistoryChecker. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "raft/core.h"
#include "sim/checkers/history_checker.h"
#include "sim/checkers/log_checker.h"

namespace parley::sim {

class ConsensusChecker {
 public:
  // If `compares_iterations` is true, each core is also compared with a copy from its previous iteration, to
  // detect changes that Raft forbids (see raft::broken_changes()).
  ConsensusChecker(HistoryChecker& history, LogChecker& log_checker, bool compares_iterations)
      : history_(history), log_checker_(log_checker), compares_iterations_(compares_iterations) {}

  // Runs all checks. `core` must stay alive until on_process_ended().
  void after_iteration(const raft::Member& member, const raft::Core& core);
  void on_process_ended(const raft::Member& member) { observations_.erase(member); }

  [[nodiscard]] std::uint64_t elections() const { return leaders_.size(); }

 private:
  // The checker's data about one process's Raft core. `core` points to the live core. The other fields hold
  // what the checker recorded at the end of that process's previous loop iteration.
  struct Observation {
    const raft::Core* core = nullptr;
    raft::Role role = raft::Role::follower;
    raft::Term term;
    raft::Configuration configuration;
    std::optional<raft::Core> before;
  };

  void check_invariants(const raft::Member& member, Observation& observed);
  void check_leader(const raft::Member& member, const Observation& observed);
  void check_membership_change(const raft::Member& member, const Observation& observed);
  void check_commit(const raft::Member& member, const Observation& observed);
  // Checks that the current leaders of terms after `committed_in` have the entry that was just committed.
  void check_later_leaders(raft::Index index, raft::Term term, raft::Term committed_in);
  void check_leader_has_entry(const raft::Member& leader, const raft::Core& core, raft::Index index,
                              raft::Term term);

  HistoryChecker& history_;
  LogChecker& log_checker_;
  const bool compares_iterations_;
  std::map<raft::Member, Observation> observations_;
  std::map<raft::Term, raft::Member> leaders_;
};

}  // namespace parley::sim
