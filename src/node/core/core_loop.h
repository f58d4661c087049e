// CoreLoop drives Raft and every component that depends on it: request routing, bootstrap, membership,
// snapshots and maintenance. It passes each event to the components that need it, and determines the order in
// which they run. It acts on the rest of the node through CorePorts, PeerAdmission and the callbacks of
// requests.
//
// run_iteration() first handles all events that have arrived, and then runs at most one tick. Finally it
// takes the log's output, such as newly committed entries and the results of read barriers, and passes that
// output to the other components. Ticks that were missed are not made up for, so a stalled process does not
// mistake its own delay for a timeout. The next iteration is due at the next event, or at next_wakeup().
//
// Passive. Used only on the core thread.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "node/apply/applier.h"
#include "node/apply/state_comparison.h"
#include "node/core/address_announcer.h"
#include "node/core/apply_batcher.h"
#include "node/core/apply_stall_detector.h"
#include "node/core/bootstrap_driver.h"
#include "node/core/core_events.h"
#include "node/core/core_loop_options.h"
#include "node/core/core_ports.h"
#include "node/core/heartbeat_reports.h"
#include "node/core/leader_history.h"
#include "node/core/local_health.h"
#include "node/core/maintenance_proposer.h"
#include "node/core/peer_directory.h"
#include "node/core/removal_tracker.h"
#include "node/core/status_reporter.h"
#include "node/core/write_batcher.h"
#include "node/log/cluster_clock.h"
#include "node/log/raft_log.h"
#include "node/membership/membership_manager.h"
#include "node/membership/peer_admission.h"
#include "node/membership/rollback_detector.h"
#include "node/peer/format_negotiation.h"
#include "node/requests/call_forwarding.h"
#include "node/requests/read_barrier.h"
#include "node/requests/write_forwarding.h"
#include "node/snapshot/snapshot_installer.h"
#include "node/snapshot/snapshot_manager.h"
#include "node/storage/disk_quota.h"

namespace parley::node {

class CoreLoop final : private RaftPorts {
 public:
  // `record` is the content of entry 1, if the log has it. `last_timestamp` is the newest timestamp in the
  // log.
  CoreLoop(raft::Core core, std::optional<raft::BootstrapRecord> record, chat::Timestamp last_timestamp,
           CoreLoopOptions options, CorePorts& ports, PeerAdmission& admission, const ApplyProgress& progress,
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

  // There is one handler for each alternative of CoreEvent.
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
  void handle(StateHashComputed& computed) { comparison_.on_own_hash(computed.state, now_); }
  void handle(StateCopied& copied);
  void handle(SnapshotReadFailed& failed) { snapshot_manager_.on_read_failed(failed, now_); }
  void handle(SnapshotPieceWritten& written) { snapshot_installer_.on_piece_written(written, now_); }
  void handle(SnapshotFinalized& finalized);
  void handle(SnapshotReceiveFailed& failed);
  void handle(PrepareStop& prepare);
  void handle(SpaceReport& report) { disk_quota_.set_own_space(std::move(report)); }
  void on_message(const raft::Member& from, PeerMessage& message);
  void on_raft(const raft::Member& from, const RaftMessage& message);
  void on_health_changed();

  // A loop iteration runs these steps, if they are due, after it has handled its events.
  void tick();
  void detect_apply_stall();
  void tick_snapshots_and_comparison();
  [[nodiscard]] bool may_compact() const;
  void update_space_levels();
  void update_write_space_level();
  void release_write_batch();
  void process_log_output();
  void on_log_status_changed();
  void maybe_finish_bootstrap();
  void observe_timestamps(const std::vector<raft::Entry>& entries);

  const CoreLoopOptions options_;
  const raft::Member self_;
  const SteadyTime started_at_;
  CorePorts& ports_;
  const ApplyProgress& progress_;
  SteadyTime now_;  // The start of the current loop iteration.
  BootTime boot_now_;
  SteadyTime next_tick_;
  LocalHealth health_;

  // The log.
  RaftLog log_;
  LogStatus log_status_;  // A copy, refreshed only when the leader, the term or this node's role changes.
  ClusterClock clock_;
  LeaderHistory leader_history_;

  // Requests.
  WriteForwarder writes_;
  WriteBatcher write_batcher_;
  ReadBarrierRequester reads_;
  CallForwarder calls_;

  // Membership and peers.
  BootstrapDriver bootstrap_;
  MembershipManager membership_manager_;
  RollbackDetector rollback_detector_;
  PeerDirectory peers_;
  AddressAnnouncer announcer_;
  RemovalTracker removal_;
  FormatNegotiation format_negotiation_;
  DiskQuota disk_quota_;
  HeartbeatReports heartbeat_reports_;

  // The state.
  SnapshotInstaller snapshot_installer_;
  SnapshotManager snapshot_manager_;
  ApplyBatcher apply_batcher_;
  ApplyStallDetector apply_stall_detector_;
  StateComparison comparison_;
  MaintenanceProposer maintenance_;

  StatusReporter status_reporter_;
};

}  // namespace parley::node
