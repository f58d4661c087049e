// RaftLog implements OrderedLog on top of raft::Core. The core loop passes in messages, ticks and disk
// completions. take_output() then passes the core's messages and disk requests to RaftPorts. Read that
// function to see in which order entries are sent, stored and applied. RaftLog also tracks leader
// eligibility, and starts an early election when the leader's connection is lost.
//
// Passive. Used only on the core thread.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "node/log/cluster_clock.h"
#include "node/log/ordered_log.h"
#include "raft/core.h"
#include "raft/policy/leader_eligibility.h"
#include "raft/policy/ranked_campaign.h"

namespace parley::node {

// The network and disk operations that RaftLog needs. None of them blocks.
class RaftPorts {
 public:
  virtual ~RaftPorts() = default;
  virtual void send(raft::Message message) = 0;
  // store() queues a batch for the disk thread, and fetch() queues a read of old entries. Both return false
  // if the queue is full, and the caller then retries later in the same order.
  [[nodiscard]] virtual bool store(raft::StorageBatch& batch) = 0;
  [[nodiscard]] virtual bool fetch(raft::FetchRequest& request) = 0;
};

class RaftLog final : public OrderedLog {
 public:
  // `tick` is the duration of one Raft tick.
  RaftLog(raft::Core core, std::chrono::milliseconds tick, RaftPorts& ports);

  // Implementation of OrderedLog.
  [[nodiscard]] std::expected<EntryId, ProposeRefusal> propose(base::Payload entry) override;
  void request_read_barrier(std::uint64_t barrier_id) override;
  void on_applied(base::Position position) override;
  void set_may_lead(bool allowed) override;
  [[nodiscard]] LogStatus status() const override;

  // Writes entry 1 into the empty log.
  void bootstrap(const raft::BootstrapRecord& record);
  void step(const raft::Message& message);
  // Reports that `from` is alive. If `from` is the leader, this resets the time since the leader's last
  // message, which timed_out_leader() checks.
  void on_peer_activity(const raft::Member& from);
  void tick();
  // Re-evaluates leader eligibility now, without waiting for the next tick, and returns the result.
  [[nodiscard]] bool is_eligible_to_lead() {
    eligibility_.reevaluate(core_);
    return eligibility_.is_fit();
  }
  void on_persisted(std::uint64_t batch_number);
  void on_fetched(const raft::FetchRequest& request, std::vector<raft::Entry> entries);
  // Lets the core drop the entries up to `point`. This node's state on disk must already include them.
  void on_compacted(const raft::CompactionPoint& point) { core_.compacted(point); }
  // Switches the log to a received snapshot. Returns false if the snapshot is no longer needed.
  [[nodiscard]] bool install_snapshot(const raft::CompactionPoint& point);
  // Proposes a new configuration and returns its entry. Returns nullopt if the core refuses the change.
  [[nodiscard]] std::optional<EntryId> change_members(const raft::Configuration& next);
  void step_down() { core_.step_down(); }
  void transfer_leadership(const raft::Member& to, bool by_operator) {
    core_.transfer_leadership(to, by_operator);
  }
  // Returns the leader if this follower has received nothing from it for two thirds of an election timeout.
  // The caller treats that like a lost connection (rule 10).
  [[nodiscard]] std::optional<raft::Member> timed_out_leader() const;
  // Reports that the connection to `peer` is dead. If `peer` is the leader, schedules an early election (rule
  // 10). `candidacies` holds the nodes' priorities, which decide the order in which the followers campaign.
  void on_connection_lost(const raft::Member& peer, const raft::Candidacies& candidacies, SteadyTime now);

  // While more proposals are expected, the leader sends no separate message for a new commit index, because
  // the next append carries that index to the followers.
  void set_more_proposals_expected(bool is_expected) { core_.may_defer_commit_notice(is_expected); }

  // Starts an election at once if this node is the only member. Even a learner prevents this shortcut,
  // because the learner may know that this node's log is an old copy.
  void campaign_if_alone();

  // Returns true if this node has a batch that is not on its disk yet, or is a leader with uncommitted
  // entries.
  [[nodiscard]] bool has_batch_in_flight() const;

  // Sends the core's messages, submits its disk requests, and returns the committed entries and barrier
  // results.
  [[nodiscard]] LogOutput take_output(SteadyTime now);
  // Returns the time at which this node plans to campaign ahead of its normal election timeout (see
  // `ranked_campaign_`). take_output() must be called at that time, even if no event arrives. Returns nullopt
  // if no such campaign is planned.
  [[nodiscard]] std::optional<SteadyTime> next_wakeup() const;

  // Returns true once the log on disk has switched to the most recently installed snapshot.
  [[nodiscard]] bool is_install_stored() const { return stored_batch_ >= install_batch_; }
  // Returns a value if the last take_output() found that this node needs a snapshot. That happens when this
  // node lacks entries that the leader has already compacted.
  [[nodiscard]] const std::optional<raft::SnapshotWanted>& snapshot_wanted() const {
    return snapshot_wanted_;
  }

  // Returns true once take_output() has returned a committed entry in this process run.
  [[nodiscard]] bool has_delivered_entries() const { return has_delivered_entries_; }

  [[nodiscard]] const raft::Core& core() const { return core_; }
  // Returns a human-readable reason why this node is not eligible to lead, or an empty string if it is
  // eligible.
  [[nodiscard]] std::string_view ineligibility_reason() const { return eligibility_.ineligibility_reason(); }
  // Like ineligibility_reason(), but also reports the stalled disk of a leader that is still eligible. A
  // leader stays eligible for a while during a stall, unless a majority of the voters can store entries
  // faster than the leader can (see raft::LeaderEligibility).
  [[nodiscard]] std::string_view trouble() const { return eligibility_.trouble(); }

 private:
  void submit_batches();
  void submit_fetches();

  raft::Core core_;
  RaftPorts& ports_;
  std::deque<raft::StorageBatch> unsubmitted_batches_;
  std::deque<raft::FetchRequest> unsubmitted_fetches_;
  std::uint64_t stored_batch_ = 0;
  std::uint64_t install_batch_ = 0;
  std::uint64_t ticks_since_leader_contact_ = 0;
  std::optional<raft::SnapshotWanted> snapshot_wanted_;
  bool has_delivered_entries_ = false;
  bool has_new_pre_vote_request_ = false;  // A pre-vote request arrived since the last take_output().
  raft::LeaderEligibility eligibility_;
  raft::RankedCampaign ranked_campaign_;  // Schedules the early election after the leader is lost.
};

}  // namespace parley::node
