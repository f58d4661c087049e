// StateComparison checks that all nodes have the same state (docs/protocol.md, rule 13).
//
// The leader proposes a CompareStates command once a day, and whenever an operator asks for verification. If
// a comparison finds a difference, the leader proposes the command again five minutes later. The leader
// proposes the command only if all members support it. Each node hashes its rows as of the command's log
// position and sends the hash to the other members. Each node then decides for itself whether its own state
// has diverged.
//
// Passive. Used only on the core thread.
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
  using IsReachable = std::function<bool(const raft::Member&)>;

  StateComparison(const RaftLog& log, const FormatNegotiation& formats, Send send, IsReachable is_reachable,
                  SteadyTime now);

  // Records the hashes of this node's own state for one comparison between the nodes. The Applier computes
  // them in small steps after it has applied a chat::CompareStates command.
  void on_own_hash(const chat::RecomputedHash& state, SteadyTime now);
  // Records that this node's state came from a snapshot or an earlier process run, as of `position`. This
  // process run does not apply the CompareStates entries up to that position, so it will have no hashes for
  // their comparisons.
  void set_start_position(base::Position position) { start_position_ = std::max(start_position_, position); }
  void on_report(const raft::Member& from, const StateReport& report, SteadyTime now);
  // Starts an operator's request to verify the states. Its callback runs when the outcome is known.
  void submit(PendingAdminOperation operation, SteadyTime now);
  // `cluster_time_ms` is this node's best estimate of the cluster time.
  void tick(std::int64_t cluster_time_ms, SteadyTime now);
  void stop();

  // Returns true if the leader should propose chat::CompareStates now.
  [[nodiscard]] bool is_due(SteadyTime now) const;
  void on_proposed(const EntryId& entry);

  // Returns the position of a comparison which showed that this node's state is wrong, or nullopt if there is
  // no such comparison. A wrong state must not be read any more. Once the state has been discarded, pass the
  // position to on_state_discarded(). diverged_at() then ignores the comparisons up to that position.
  [[nodiscard]] std::optional<base::Position> diverged_at() const;
  void on_state_discarded(base::Position position) { handled_through_ = position; }

  // The number of nodes whose state differed in the newest comparison.
  [[nodiscard]] std::uint32_t differing_nodes() const { return differing_nodes_; }
  // A message for the operator if the states differ and no majority agrees. Otherwise empty.
  [[nodiscard]] const std::string& alarm() const { return alarm_; }

 private:
  struct Comparison {
    ReportedHashes reports;
    SteadyTime started_at;
    SteadyTime next_send_at;
    std::chrono::milliseconds send_interval{1000};
    // The nodes that were last logged as having a different state. This keeps the same line from being logged
    // again.
    std::vector<base::NodeId> logged_nodes;
  };
  struct VerifyOperation {
    PendingAdminOperation pending;
    std::optional<EntryId> entry;  // The CompareStates entry, once it is proposed.
  };

  Comparison& find_or_add(base::Position position, SteadyTime now);
  void exchange_hashes(Comparison& comparison, SteadyTime now);
  void evaluate(base::Position position, Comparison& comparison, SteadyTime now);
  // Returns the members that are neither known nor assumed to support the CompareStates command.
  [[nodiscard]] std::vector<base::NodeId> outdated_members(SteadyTime now) const;
  // Returns the operation's outcome, or nullopt if the operation is still in progress.
  [[nodiscard]] std::optional<AdminOutcome> advance(VerifyOperation& verification, SteadyTime now) const;
  // Returns the result of the comparison at `position`, for an operator's request to verify the states.
  // Returns nullopt while a reachable member has not reported its hash, unless the deadline has passed
  // (`is_expired`).
  [[nodiscard]] std::optional<StatesCompared> build_result(base::Position position, bool is_expired) const;

  const RaftLog& log_;
  const FormatNegotiation& formats_;
  const Send send_;
  const IsReachable is_reachable_;
  const SteadyTime started_at_;
  const raft::Member self_;
  std::map<base::Position, Comparison> comparisons_;  // Only the newest few.
  std::vector<VerifyOperation> operations_;
  base::Position start_position_;    // See set_start_position().
  base::Position handled_through_;   // Divergence up to this position has already been handled.
  std::optional<std::int64_t> day_;  // The last day of cluster time that tick() has seen.
  bool is_daily_check_due_ = false;  // A new day has begun, and its comparison has not been proposed yet.
  std::optional<SteadyTime> recheck_at_;  // When to compare again after a difference was found.
  std::uint32_t differing_nodes_ = 0;
  std::string alarm_;
};

}  // namespace parley::node
