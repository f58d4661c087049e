// StateComparison checks that all nodes have the same state (docs/protocol.md, rule 13).
//
// The leader proposes a CompareStates entry once a day, and whenever an operator asks for verification. Each
// node hashes its rows as of that entry and sends the hash to the other members. Each node then decides for
// itself whether its own state has diverged.
//
// Passive. Used only by the core loop, on the network thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/apply/state_verdict.h"
#include "node/log/raft_log.h"
#include "node/peer/format_negotiation.h"
#include "node/peer/peer_message.h"
#include "node/requests/pending_requests.h"
#include "node/util/steady_time.h"

namespace parley::node {

class StateComparison {
 public:
  using Send = std::function<bool(base::NodeId, PeerMessage)>;
  using IsInTouch = std::function<bool(const raft::Member&)>;

  StateComparison(const RaftLog& log, const CommonCommand& commands, Send send, IsInTouch is_in_touch,
                  SteadyTime now);

  // Records this node's own hashes, once the Applier has computed them.
  void counted(const chat::CountedState& state, SteadyTime now);
  // Records that this node's state came from a snapshot or an earlier process run, as of `position`. This
  // node will have no hashes for comparisons up to that position.
  void begins_after(base::Position position) { begin_ = std::max(begin_, position); }
  void on_report(const raft::Member& from, const StateReport& report, SteadyTime now);
  // Starts an operator's request to verify the states. Its callback runs when the outcome is known.
  void order(PendingOrder order, SteadyTime now);
  // `cluster_time_ms` is this node's best estimate of the cluster time.
  void tick(std::int64_t cluster_time_ms, SteadyTime now);
  void stop();

  // Returns true if the leader should propose chat::CompareStates now.
  [[nodiscard]] bool is_due(SteadyTime now) const;
  void proposed(const LogPlace& place);

  // Returns the position of a comparison which showed that this node's state is wrong, if there is one that
  // has not been handled yet. Such a state must not be read any more.
  [[nodiscard]] std::optional<base::Position> is_wrong() const;
  void gave_up(base::Position position) { settled_ = position; }

  // The number of nodes whose state differed in the newest comparison.
  [[nodiscard]] std::uint32_t differing_nodes() const { return differing_nodes_; }
  // A message for the operator if the states differ and no majority agrees. Otherwise empty.
  [[nodiscard]] const std::string& alarm() const { return alarm_; }

 private:
  struct Comparison {
    ToldStates told;
    SteadyTime begun_at;
    SteadyTime ask_at;
    std::chrono::milliseconds ask_every{1000};
    std::vector<base::NodeId> named;  // The differing nodes that were last written to the log output.
  };
  struct Ordered {
    PendingOrder what;
    std::optional<LogPlace> place;  // The CompareStates entry, once it is proposed.
  };

  Comparison& at(base::Position position, SteadyTime now);
  void ask(Comparison& comparison, SteadyTime now);
  void look_at(base::Position position, Comparison& comparison, SteadyTime now);
  // Returns the members that are not known to support the CompareStates command.
  [[nodiscard]] std::vector<base::NodeId> older_members(SteadyTime now) const;
  // Returns the operation's outcome, or nullopt if the operation is still in progress.
  [[nodiscard]] std::optional<OrderOutcome> go_on(Ordered& ordered, SteadyTime now) const;
  // Returns nullopt if a reachable member has not reported its hash yet and the deadline has not passed.
  [[nodiscard]] std::optional<StatesCompared> compared(base::Position position, bool is_late) const;

  const RaftLog& log_;
  const CommonCommand& commands_;
  const Send send_;
  const IsInTouch is_in_touch_;
  const SteadyTime started_at_;
  const raft::Member self_;
  std::map<base::Position, Comparison> comparisons_;  // Only the newest few.
  std::vector<Ordered> orders_;
  base::Position begin_;                // See set_start_position().
  base::Position settled_;              // Divergence up to this position has already been handled.
  std::optional<std::int64_t> day_;     // The last day of cluster time that tick() has seen.
  bool is_new_day_ = false;             // A new day has begun, and its comparison has not been proposed yet.
  std::optional<SteadyTime> again_at_;  // When to compare again after a difference was found.
  std::uint32_t differing_nodes_ = 0;
  std::string alarm_;
};

}  // namespace parley::node
