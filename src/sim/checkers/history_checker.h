// HistoryChecker checks, while a simulation runs, that the sends and reads of SimulatedClients are
// linearizable, and that all nodes apply the same entries, publish the same events and reach the same states.
// It also keeps the run's first violation, even if another checker reported that violation. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chat/model/event.h"
#include "chat/state_machine.h"
#include "raft/types.h"
#include "sim/environment/trace.h"

namespace parley::sim {

using Counts = std::map<std::string, std::uint64_t, std::less<>>;

class HistoryChecker {
 public:
  explicit HistoryChecker(const Trace& trace) : trace_(trace) {}

  // Checks that `node` applies the same entry at this index as all other nodes.
  void on_apply(base::NodeId node, const raft::Entry& entry);
  // Checks that `node` publishes the same events for each position as all other nodes.
  void on_publish(base::NodeId node, const std::vector<chat::SharedEvent>& events);

  // Checks that `node` has committed the same state at position `applied` as all other nodes.
  void on_state_committed(base::NodeId node, base::Position applied, const chat::StateHash& hash);
  // Returns how often on_state_committed() had an earlier hash to compare with.
  [[nodiscard]] std::uint64_t states_compared() const { return states_compared_; }

  // Returns the highest position that was reported to on_message_acknowledged() or on_read(). A client notes
  // this value when it begins an operation, and later passes it back as `observed_at_start`. To be
  // linearizable, a write must take effect after that position, and a read must include it.
  [[nodiscard]] base::Position highest_observed() const { return highest_observed_; }
  void on_message_acknowledged(base::Position observed_at_start, const std::string& body,
                               base::Position position);
  void on_read(base::Position observed_at_start, base::Position applied);
  [[nodiscard]] const std::map<std::string, base::Position>& acknowledged() const { return acknowledged_; }

  // Counts a notable event, so that tests can verify their coverage. For example, a run without a snapshot
  // proves nothing about snapshots.
  void count_event(std::string_view event) { ++event_counts_[std::string(event)]; }
  [[nodiscard]] const Counts& event_counts() const { return event_counts_; }

  // Records that the run has failed a check. Only the first violation of a run is kept.
  void report_violation(std::string description);
  [[nodiscard]] const std::optional<std::string>& violation() const { return violation_; }
  // Returns a hash of the sequence of on_apply() calls. It covers the node, the index and the entry's data of
  // each call. Tests use the hash to verify that runs are deterministic.
  [[nodiscard]] std::uint64_t hash() const { return hash_; }

 private:
  struct Applied {
    raft::Term term;
    std::uint64_t content = 0;
  };

  const Trace& trace_;
  std::optional<std::string> violation_;
  std::map<raft::Index, Applied> entries_;
  std::map<base::Position, std::vector<chat::SharedEvent>> events_;
  std::map<base::Position, chat::StateHash> states_;
  std::uint64_t states_compared_ = 0;
  std::map<std::string, base::Position> acknowledged_;  // Acknowledged messages, keyed by body.
  std::map<base::Position, std::string> bodies_;        // The same messages, keyed by position.
  base::Position highest_observed_;
  Counts event_counts_;
  std::uint64_t hash_ = 0;
};

}  // namespace parley::sim
