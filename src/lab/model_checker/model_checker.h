// An explicit-state model checker for raft::Core. check() explores every interleaving of three real cores
// within the given bounds, and checks Raft's safety properties after every step. The result is deterministic.
// Calls on different threads are independent. See docs/lab/model-checking.md.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lab/model_checker/bounds.h"

namespace parley::lab::model_checker {

// Techniques that shrink the search. Each one skips states without changing whether a violation is found.
// Turning one off is useful only to test it.
struct Reductions {
  bool symmetry = true;         // States that differ only in the nodes' ids count as one.
  bool term_order = true;       // The steps of a term are taken before those of any later term.
  bool message_pruning = true;  // Messages that can no longer have an effect are removed.
  bool subsumption = true;      // A state is skipped if a known state allows all the same steps.
};

struct Options {
  Reductions reductions;
  // The search gives up when it has stored more states than this. The search stores states of the cluster and
  // states of single nodes. A node state holds a whole raft::Core, whereas a cluster state holds little more
  // than ids that refer to node states and inboxes. Each node state therefore counts as kStatesPerNodeState
  // cluster states (see search.cc). The default needs less than 4 GB of memory.
  std::uint64_t max_states = 15'000'000;
};

enum class Property : std::uint8_t {
  election_safety,       // A term has at most one leader.
  log_matching,          // Logs with the same term at an index are identical up to that index.
  leader_completeness,   // A leader has every entry that was committed in its term or an earlier one.
  state_machine_safety,  // All nodes commit and apply the same entry at each index.
  durability,            // The committed entries are synced on a quorum.
  core_invariants,       // The rules of raft/diagnostics/invariants.h.
};

// Returns a name such as "election safety".
[[nodiscard]] std::string_view name_of(Property property);

struct TraceStep {
  std::string event;   // What happens, such as "n2 crashes and restarts".
  std::string result;  // The state of that node afterwards.
};

struct Violation {
  Property property = Property::core_invariants;
  std::string explanation;
  // A shortest path from the initial state to the violation. A path's length is the number of its steps that
  // change a node. Steps in which a node only sends a response are not counted.
  std::vector<TraceStep> trace;
};

struct Report {
  Bounds bounds;
  Reductions reductions;           // The reductions that the search actually used.
  std::vector<std::string> notes;  // Why a requested reduction was not used.
  std::uint64_t states = 0;        // The distinct states of the cluster that were stored.
  std::uint64_t transitions = 0;
  std::uint64_t node_states = 0;  // The number of distinct states that a single node was found in.
  // The number of reachable combinations of the three nodes' terms, logs, synced logs and commit indexes.
  // After a complete search, this number does not depend on the reductions.
  std::uint64_t outcomes = 0;
  std::uint32_t depth = 0;             // The number of steps to the farthest state.
  std::optional<Violation> violation;  // Empty if all properties hold in every state within the bounds.
};

// Runs the search within `bounds`, and returns its report. Returns an error message if the bounds or
// Options::max_states are invalid, or if the search exceeds its limit on states.
[[nodiscard]] std::expected<Report, std::string> check(const Bounds& bounds, const Options& options = {});

// Returns the report as lines of text for a terminal, including the trace of a violation.
[[nodiscard]] std::string format_report(const Report& report);

}  // namespace parley::lab::model_checker
