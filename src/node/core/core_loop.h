// CoreLoop drives Raft and every component that depends on it: request routing, bootstrap, membership,
// snapshots and maintenance. It acts on the rest of the node only through CorePorts.
//
// run_iteration() first handles all events that have arrived, then runs at most one tick, and finally passes
// on the log's output. A late tick counts only once, so a stalled process does not mistake its own delay for
// a timeout. After that, there is nothing to do until the next event or until next_wakeup().
//
// Passive. Used only on the core thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "node/apply/applier.h"
#include "node/apply/state_comparison.h"
#include "node/core/core_events.h"
#include "node/core/leader_history.h"
#include "node/core/maintenance_throttle.h"
#include "node/log/cluster_clock.h"
#include "node/log/raft_log.h"
#include "node/membership/address_book.h"
#include "node/membership/bootstrapper.h"
#include "node/membership/membership_manager.h"
#include "node/membership/peer_admission.h"
#include "node/membership/rollback_detector.h"
#include "node/peer/format_negotiation.h"
#include "node/requests/call_forwarding.h"
#include "node/requests/group_commit.h"
#include "node/requests/read_barrier.h"
#include "node/requests/write_forwarding.h"
#include "node/snapshot/snapshot_manager.h"
#include "node/snapshot/snapshot_ports.h"
#include "node/storage/disk_quota.h"

namespace parley::node {

// Work for the apply thread, which handles batches in order. Within a batch, it first switches to another
// state if `change` is set, then applies `items`, and then serves the reads in `ready`.
struct ApplyBatch {
  std::optional<StateSwitch> change;
  std::vector<ApplyItem> items;
  std::vector<ReadyReads> ready;
};
// Tells the apply thread to copy the state into `file`, for a snapshot or a backup.
struct CopyState {
  std::uint64_t id = 0;
  std::string file;
};
// Tells the apply thread to set aside a state that differed from the majority's at `hashed_at` (rule 13).
struct QuarantineState {
  base::Position hashed_at;
};
using ApplyWork = std::variant<ApplyBatch, PendingRead, CopyState, QuarantineState>;

// The operations through which the core loop acts on the rest of the node. None of them blocks.
class CorePorts : public SnapshotPorts {
 public:
  // Sends the queued peer messages. It is called at the end of each loop iteration.
  virtual void flush() = 0;
  [[nodiscard]] virtual bool store(raft::StorageBatch& batch) = 0;
  [[nodiscard]] virtual bool fetch(raft::FetchRequest& request) = 0;
  // Queues the batch for the apply thread. Returns false, and leaves `batch` unchanged, if the queue is full.
  [[nodiscard]] virtual bool apply(ApplyBatch& batch) = 0;
  // Returns true if this node has open watches, in which case committed entries must be applied without
  // delay.
  [[nodiscard]] virtual bool has_watchers() const = 0;
  // Passes a peer's call to another thread to be answered. Returns false, and leaves `forward` unchanged, if
  // too many calls are in progress.
  [[nodiscard]] virtual bool serve_call(const raft::Member& origin, ForwardCall& forward) = 0;
  // Called once: when entry 1 has been stored, or at startup if the log already has it.
  virtual void on_bootstrapped(const raft::BootstrapRecord& record) = 0;
  // Called once, when this node learns that it was permanently removed from the cluster.
  virtual void on_removed() = 0;
  // Called once, when this node's log has lost acknowledged entries and the cluster can do without the node.
  // The node must then restart with an empty data folder (rule 14).
  virtual void request_wipe_and_rejoin() = 0;
  // Stores in this node's log how far each member's log was on disk (rule 14). Returns false if the caller
  // must retry later.
  [[nodiscard]] virtual bool record_durable_positions(
      const std::vector<raft::DurablePosition>& positions) = 0;
  virtual void set_peers(std::vector<PeerAddresses> peers) = 0;
  // Starts reading the announced node addresses from the state. If the read succeeds, the core loop receives
  // an AnnouncedAddressesRead event.
  virtual void read_announced_addresses() = 0;
  // `wall_unix_ms` is this node's estimate of the cluster's wall time at the moment `at`.
  virtual void publish_status(NodeStatus status, std::int64_t wall_unix_ms, SteadyTime at) = 0;
  // Reads the node's wall clock. The core loop never reads a clock directly.
  [[nodiscard]] virtual std::int64_t wall_unix_ms() = 0;
  // Reads a clock that keeps running while the machine is suspended. It measures the age of stale reads.
  [[nodiscard]] virtual BootTime boot_time() = 0;
  // Queues a QuarantineState for the apply thread. Returns false if the caller must retry later.
  [[nodiscard]] virtual bool quarantine_state(base::Position hashed_at) = 0;
  // Returns a random cluster id and state seed for a new cluster.
  [[nodiscard]] virtual BootstrapSecrets make_bootstrap_secrets() = 0;
};

struct CoreLoopOptions {
  std::vector<ListedNode> cluster_list;        // The `--cluster` list.
  std::vector<std::string> join;               // Addresses of nodes to ask for admission.
  bool must_join = false;                      // If true, this node never bootstraps a cluster.
  std::vector<base::NodeId> former_members{};  // See BootstrapGuard::must_be_empty.
  chat::AnnounceNode addresses;                // This node's addresses, to be announced in the log.
  std::chrono::milliseconds tick{20};
  WriteLimits writes;
  ReadLimits reads;
  CallLimits calls;
  std::uint32_t priority = 0;
  std::chrono::milliseconds solo_bootstrap_delay{0};
  raft::MembershipPolicyLimits membership_policy;
  LogRetention retention;
  std::string state_file;  // The name of the state file, as recorded in the log.
  std::vector<raft::DurablePosition> durable_positions;  // Recovered from the log (rule 14).
  std::uint64_t first_forward_id = 1;  // For forwarded writes and calls. Random in each process run.
};

class CoreLoop final : private RaftPorts {
 public:
  // `record` is the content of entry 1, if the log has it. `last_timestamp` is the newest timestamp in the
  // log.
  CoreLoop(raft::Core core, std::optional<raft::BootstrapRecord> record, chat::Timestamp last_timestamp,
           CoreLoopOptions options, CorePorts& ports, Admission& admission, const ApplyProgress& progress,
           std::shared_ptr<Permits> write_permits, SteadyTime now);

  void run_iteration(std::deque<CoreEvent> events, SteadyTime now);
  [[nodiscard]] SteadyTime next_wakeup() const;
  // Fails all pending requests. No other method may be called afterwards.
  void stop();

  // These accessors are for the simulator's checkers.
  [[nodiscard]] const raft::Core& core() const { return log_.core(); }
  [[nodiscard]] const RollbackDetector& rollback_detector() const { return rollback_detector_; }

 private:
  // Implementation of RaftPorts.
  void send(raft::Message message) override;
  [[nodiscard]] bool store(raft::StorageBatch& batch) override;
  [[nodiscard]] bool fetch(raft::FetchRequest& request) override { return ports_.fetch(request); }

  void handle(PendingWritePtr& write);
  void handle(PendingRead& read);
  void handle(PendingCallPtr& call);
  void handle(PeerMessagesReceived& received);
  void handle(HelloReceived& received);
  void handle(LinkUp& up);
  void handle(LinkDown& down);
  void handle(HelloRefused& refused);
  void handle(BatchPersisted& persisted);
  void handle(EntriesFetched& fetched);
  void handle(ReturnedWrites& returned);
  static void handle(WriteResults& results) { finish(results); }
  void handle(ApplyHealthChanged& change);
  void handle(AnnouncedAddressesRead& announced);
  void handle(PendingAdminOperation& pending);
  void handle(StateHashComputed& counted) { comparison_.on_own_hash(counted.state, now_); }
  void handle(StateCopied& copied);
  void handle(SnapshotPieceWritten& written) { snapshot_manager_.on_piece_written(written, now_); }
  void handle(SnapshotFinalized& finalized);
  void handle(SnapshotReceiveFailed& failed);
  void handle(PrepareStop& prepare);
  void handle(SpaceReport& report) { disk_quota_.set_own_space(std::move(report)); }
  void on_message(const raft::Member& from, PeerMessage& message);
  void on_raft(const raft::Member& from, const RaftMessage& message);
  [[nodiscard]] bool is_join_request(const Hello& hello) const;
  void on_join_candidate(const Hello& hello, HelloSource source);
  void update_peers();
  void relay_addresses();
  void update_space_levels();
  void update_write_space_level();
  void check_for_removal();
  void mark_removed();
  void on_removal_message(const raft::Member& from, const RemovalMessage& message);
  void report_log_rollback();
  void release_write_batch();
  void observe_timestamps(const std::vector<raft::Entry>& entries);
  void tick();
  void maybe_bootstrap();
  void maybe_finish_bootstrap();
  void process_log_output();
  void on_status();
  [[nodiscard]] bool may_defer_apply() const;
  void submit_apply_batch();
  void run_maintenance();
  [[nodiscard]] bool may_compact() const;
  [[nodiscard]] bool is_tick_due() const;
  void announce_own_addresses();
  void publish_status(bool immediately);
  [[nodiscard]] NodeStatus make_status() const;
  [[nodiscard]] MemberStatus member_status(const raft::Member& member, bool is_voter,
                                           const raft::Status& status) const;
  [[nodiscard]] std::string trouble() const;
  [[nodiscard]] bool has_recent_contact(base::NodeId id) const;

  const CoreLoopOptions options_;
  const raft::Member self_;
  const SteadyTime started_at_;
  CorePorts& ports_;
  Admission& admission_;
  const ApplyProgress& progress_;
  std::shared_ptr<Permits> write_permits_;
  SteadyTime now_;
  BootTime boot_now_;

  RaftLog log_;
  ClusterClock clock_;
  WriteRouter writes_;
  ReadRouter reads_;
  CallRouter calls_;
  Bootstrapper bootstrapper_;
  AddressBook addresses_;
  SnapshotManager snapshot_manager_;
  MembershipManager membership_manager_;
  RollbackDetector rollback_detector_;
  DiskQuota disk_quota_;
  FormatNegotiation format_negotiation_;
  StateComparison comparison_;
  LeaderHistory leader_history_;

  struct ReceivedForward {
    raft::Member origin;
    ForwardWrite forward;
  };
  using BatchedWrite = std::variant<PendingWritePtr, ReceivedForward>;

  std::deque<BatchedWrite> write_batch_;  // Writes that wait for group commit, in order of arrival.
  GroupCommit group_commit_;
  LogStatus status_;
  std::optional<raft::BootstrapRecord> bootstrap_record_;  // Entry 1. It may not be on disk yet.
  std::vector<PeerAddresses> peers_;                       // As last passed to the transport.
  std::set<base::NodeId> allowed_non_members_;  // Non-members that may connect, as last passed to admission_.
  raft::Configuration members_;                 // As last passed to admission_.
  std::map<base::NodeId, SteadyTime> last_contact_;  // When each peer's last message arrived.
  std::map<base::NodeId, raft::Member> links_;       // The peers whose link is up.
  ApplyBatch apply_batch_;                           // Work that has not been passed to the apply thread yet.
  bool apply_batch_has_writer_ = false;              // A writer is waiting for an entry in apply_batch_.
  SteadyTime apply_submitted_at_;
  ApplyHealth apply_health_;
  bool is_stopping_ = false;
  bool is_member_ = false;  // According to the newest configuration that this node knows to be committed.
  bool is_removed_ = false;
  bool must_wipe_and_rejoin_ = false;
  std::optional<EntryId> maintenance_entry_;  // The maintenance command in flight.
  MaintenanceThrottle maintenance_throttle_;
  SteadyTime announce_deadline_;  // No new announcement is submitted before this time.
  SteadyTime next_rollback_report_;
  SteadyTime next_relay_;
  SteadyTime next_tick_;
  SteadyTime next_announce_;
  SteadyTime next_publish_;
};

}  // namespace parley::node
