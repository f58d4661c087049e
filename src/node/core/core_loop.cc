#include "node/core/core_loop.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <variant>

#include "base/ensure.h"
#include "node/log/timestamped_entry.h"
#include "raft/membership.h"

namespace parley::node {
namespace {

constexpr const char* kLogRolledBackMessage =
    "This node has lost part of its log and must rejoin the cluster. Try another node.";
constexpr std::chrono::hours kAssumeUpgradedAfter{1};

// Returns the function through which a component sends peer messages.
auto peer_sender(CorePorts& ports) {
  return [&ports](base::NodeId to, PeerMessage message) { return ports.send(to, std::move(message)); };
}

}  // namespace

CoreLoop::CoreLoop(raft::Core core, std::optional<raft::BootstrapRecord> record,
                   chat::Timestamp last_timestamp, CoreLoopOptions options, CorePorts& ports,
                   PeerAdmission& admission, const ApplyProgress& progress,
                   std::shared_ptr<Permits> write_permits, SteadyTime now)
    : options_(std::move(options)),
      self_(core.config().self),
      started_at_(now),
      ports_(ports),
      progress_(progress),
      now_(now),
      next_tick_(now),
      log_(std::move(core), options_.tick, *this),
      clock_(last_timestamp),
      writes_(log_, clock_, peer_sender(ports), options_.writes, options_.first_forward_id, now),
      write_batcher_(writes_),
      reads_(log_, options_.reads, now),
      calls_(
          peer_sender(ports),
          [&ports](const raft::Member& origin, ForwardCall& forward) {
            return ports.serve_call(origin, forward);
          },
          options_.calls, options_.first_forward_id, now),
      bootstrap_(log_, ports, options_, std::move(record), now),
      membership_manager_(log_, peer_sender(ports), options_.priority, options_.membership_policy),
      rollback_detector_(log_, options_.durable_positions,
                         [&ports](const std::vector<raft::DurablePosition>& positions) {
                           return ports.record_durable_positions(positions);
                         }),
      peers_(log_, membership_manager_, admission, ports, options_),
      announcer_(options_.addresses, peers_, writes_, ports, std::move(write_permits), now),
      removal_(log_, membership_manager_, rollback_detector_, peers_, ports),
      heartbeat_reports_(log_, health_, clock_, disk_quota_, membership_manager_, ports),
      snapshot_installer_(log_, ports, progress, options_.state_file),
      snapshot_manager_(log_, ports, progress, snapshot_installer_, options_.retention,
                        options_.first_forward_id, now),
      apply_batcher_(ports, snapshot_installer_),
      apply_stall_detector_(static_cast<std::uint64_t>(options_.apply_stall_timeout / options_.tick)),
      comparison_(
          log_, format_negotiation_, peer_sender(ports),
          [this](const raft::Member& member) { return peers_.has_recent_contact(member.id, now_); }, now),
      maintenance_(log_, clock_, progress, health_, format_negotiation_, writes_, comparison_),
      status_reporter_({.own_addresses = options_.addresses,
                        .log = log_,
                        .log_status = log_status_,
                        .health = health_,
                        .clock = clock_,
                        .writes = writes_,
                        .bootstrap = bootstrap_,
                        .peers = peers_,
                        .rollback_detector = rollback_detector_,
                        .removal = removal_,
                        .disk_quota = disk_quota_,
                        .formats = format_negotiation_,
                        .comparison = comparison_,
                        .leader_history = leader_history_,
                        .snapshots = snapshot_manager_},
                       ports, now) {
  clock_.record_own_wall_time(ports_.wall_unix_ms(), now);
  comparison_.set_start_position(base::Position(progress_.applied.load(std::memory_order_acquire)));
  peers_.on_announced(options_.announced_addresses);
  if (bootstrap_.is_bootstrapped()) {
    peers_.admit_members();
    ports_.on_bootstrapped(*bootstrap_.record());
    log_.campaign_if_alone();
  }
  status_reporter_.publish(now_);
}

void CoreLoop::run_iteration(std::deque<CoreEvent> events, SteadyTime now) {
  now_ = now;
  boot_now_ = ports_.boot_time();
  for (CoreEvent& event : events) {
    std::visit([this](auto& payload) { this->handle(payload); }, event);
  }
  if (now_ >= next_tick_) {
    next_tick_ = now_ + options_.tick;
    tick();
  }
  release_write_batch();
  reads_.flush(now_, boot_now_);
  log_.on_applied(base::Position(progress_.applied.load(std::memory_order_acquire)));
  log_.set_more_proposals_expected(!write_batcher_.is_empty());
  process_log_output();
  // The status must show a change of membership before any later entry is applied, because uploads rely on
  // that order (rule 20). An upload waits until a log entry has marked its chunk as stored. The upload then
  // reads the status to find out whether the voters have changed. With an outdated status, the upload could
  // succeed although only a minority of the new voters has the chunk.
  status_reporter_.publish_if_configuration_changed(now_);
  maybe_finish_bootstrap();
  apply_batcher_.maybe_submit(log_status_, now_);
  ports_.flush();
  snapshot_manager_.send_due_pieces(now_);
  status_reporter_.publish_if_due(now_);
}

SteadyTime CoreLoop::next_wakeup() const {
  SteadyTime next = next_tick_;
  if (const auto wanted = log_.next_wakeup()) {
    next = std::min(next, *wanted);
  }
  if (const auto latest = write_batcher_.deadline()) {
    next = std::min(next, *latest);
  }
  return next;
}

void CoreLoop::stop() {
  write_batcher_.stop();
  writes_.stop();
  reads_.stop();
  calls_.stop();
  membership_manager_.stop();
  comparison_.stop();
  apply_batcher_.stop();
}

// ---- Events ----

// A node whose log was rolled back no longer takes part in Raft, so requests fail instead of waiting for a
// leader.
void CoreLoop::handle(PendingWritePtr& write) {
  if (rollback_detector_.is_rolled_back()) {
    fail(*write, base::NodeProblem::shutting_down, kLogRolledBackMessage);
    return;
  }
  write_batcher_.add(std::move(write));
}

void CoreLoop::handle(PendingRead& read) {
  if (!health_.can_apply()) {
    fail(read, base::NodeProblem::state_failed,
         "This node cannot apply committed entries: " + health_.apply_problem());
    return;
  }
  if (rollback_detector_.is_rolled_back()) {
    fail(read, base::NodeProblem::shutting_down, kLogRolledBackMessage);
    return;
  }
  reads_.submit(std::move(read));
}

void CoreLoop::handle(PendingCallPtr& call) {
  if (rollback_detector_.is_rolled_back()) {
    fail(*call, base::NodeProblem::shutting_down, kLogRolledBackMessage);
    return;
  }
  calls_.submit(std::move(call), now_);
}

void CoreLoop::handle(PeerMessagesReceived& received) {
  peers_.on_contact(received.from.id, now_);
  for (PeerMessage& message : received.messages) {
    on_message(received.from, message);
  }
  // Messages from the leader show that it is alive, and postpone the early election that its silence would
  // start (rule 10). The exception is a batch whose only message is a PeerGossip, with which followers
  // periodically exchange addresses. A leader that has stepped down also sends PeerGossip, so that message
  // must not count as a sign of a working leader.
  if (received.messages.size() != 1 || !std::holds_alternative<PeerGossip>(received.messages.front())) {
    log_.on_peer_activity(received.from);
  }
}

void CoreLoop::on_message(const raft::Member& from, PeerMessage& message) {
  if (auto* raft_message = std::get_if<RaftMessage>(&message)) {
    if (!raft::is_member(peers_.members(), from)) {
      // The peer may have been removed from the cluster, and may still be using a connection from before its
      // removal. The membership manager informs such peers of their removal.
      membership_manager_.on_non_member(from, now_);
    }
    on_raft(from, *raft_message);
  } else if (auto* forward = std::get_if<ForwardWrite>(&message)) {
    write_batcher_.add(from, std::move(*forward));
  } else if (auto* reply = std::get_if<ForwardReply>(&message)) {
    writes_.on_reply(from, std::move(*reply));
  } else if (auto* call = std::get_if<ForwardCall>(&message)) {
    calls_.on_forward(from, std::move(*call));
  } else if (auto* call_reply = std::get_if<CallReply>(&message)) {
    calls_.on_reply(from, std::move(*call_reply), now_);
  } else if (const auto* request = std::get_if<SnapshotRequest>(&message)) {
    // A peer may still ask for a snapshot after this node has been wiped. Without the bootstrap record, this
    // node could not finish a snapshot, and the unfinished snapshot would block all later ones.
    if (bootstrap_.record()) {
      snapshot_manager_.on_request(from, *request, now_);
    }
  } else if (auto* piece = std::get_if<SnapshotPiece>(&message)) {
    snapshot_installer_.on_piece(from, std::move(*piece), now_);
  } else if (const auto* join = std::get_if<JoinRequest>(&message)) {
    peers_.on_join_request(join->hello, HelloSource::forwarded, now_);
  } else if (const auto* gossip = std::get_if<PeerGossip>(&message)) {
    rollback_detector_.on_message(*gossip);
    peers_.on_relayed(gossip->addresses);
  } else if (const auto* report = std::get_if<StateReport>(&message)) {
    comparison_.on_report(from, *report, now_);
  } else if (const auto* removal = std::get_if<RemovalMessage>(&message)) {
    if (removal_.on_message(from, *removal, bootstrap_.record().has_value(), now_)) {
      status_reporter_.publish(now_);
    }
  } else if (auto* offer = std::get_if<BootstrapOffer>(&message)) {
    bootstrap_.on_offer(std::move(*offer));
  }
}

void CoreLoop::on_raft(const raft::Member& from, const RaftMessage& message) {
  // Drop a message whose sender differs from the member in the connection's Hello.
  if (message.message.from != from) {
    return;
  }
  const auto* append = std::get_if<raft::AppendRequest>(&message.message.body);
  if (append != nullptr && !bootstrap_.on_append(*append)) {
    return;
  }
  if (auto verdict = rollback_detector_.on_message(message); !verdict.may_pass) {
    if (verdict.rejection) {
      send(std::move(*verdict.rejection));
    }
    return;
  }
  log_.step(message.message);
  heartbeat_reports_.on_message(from, message, now_);
  if (log_.core().leader() == from) {
    leader_history_.on_leader_contact(log_.core().term(), now_);
  }
}

void CoreLoop::handle(HelloReceived& received) {
  if (received.is_admitted) {
    format_negotiation_.on_hello(received.hello);
    peers_.on_admitted_hello(received.hello, now_);
  } else if (bootstrap_.is_bootstrapped() && peers_.is_join_request(received.hello)) {
    peers_.on_join_request(received.hello, HelloSource::direct, now_);
  }
  // A peer that has this cluster's id but is not a member may have been removed, so pass it to the membership
  // manager, which informs such peers of their removal. Do this even for an admitted peer, because admission
  // also accepts non-members with this cluster's id, for example while no leader is known.
  if (bootstrap_.record() && received.hello.cluster_id == bootstrap_.record()->cluster_id &&
      !raft::is_member(peers_.members(), received.hello.self)) {
    membership_manager_.on_non_member(received.hello, now_);
  }
  bootstrap_.on_hello(received.hello);
}

void CoreLoop::handle(LinkUp& up) {
  peers_.on_link_up(up.peer);
  if (membership_manager_.supports_current_protocol(up.peer.id)) {
    // This message can be lost only if the link breaks, and it is then sent again when the link comes back
    // up.
    [[maybe_unused]] const bool sent = ports_.send(up.peer.id, rollback_detector_.positions_message());
  }
  bootstrap_.on_link_up(up.peer);
  writes_.on_link_up(now_);
  calls_.on_link_up(now_);
}

void CoreLoop::handle(LinkDown& down) {
  peers_.on_link_down(down.peer);
  bootstrap_.on_link_down(down.peer);
  // Start an early election only for LinkLoss::closed, which means that this node's own link closed and an
  // immediate reconnect did not restore it (rule 10).
  if (down.cause == LinkLoss::closed) {
    log_.on_connection_lost(down.peer, membership_manager_.candidacies(), now_);
  }
  writes_.on_link_down(down.peer, now_);
  calls_.on_link_down(down.peer, now_);
}

void CoreLoop::handle(HelloRefused& refused) {
  membership_manager_.on_rejected_by(refused.by);
  bootstrap_.on_rejected_by(refused.by, std::move(refused.reason));
}

void CoreLoop::handle(BatchPersisted& persisted) { log_.on_persisted(persisted.batch_number); }

void CoreLoop::handle(EntriesFetched& fetched) {
  log_.on_fetched(fetched.request, std::move(fetched.entries));
}

void CoreLoop::handle(ReturnedWrites& returned) {
  for (PendingWritePtr& write : returned.writes) {
    writes_.submit(std::move(write), now_);
  }
  for (const RemoteWriter& origin : returned.remote) {
    // If the reply is lost, the origin resends the write.
    [[maybe_unused]] const bool sent = ports_.send(
        origin.origin.id, ForwardReply{.forward_id = origin.forward_id, .answer = ForwardFailure::lost});
  }
}

void CoreLoop::handle(ApplyHealthChanged& change) {
  health_.apply = std::move(change.health);
  snapshot_installer_.on_apply_health(health_.apply);
  on_health_changed();
}

void CoreLoop::handle(PrepareStop&) {
  health_.is_stopping = true;
  on_health_changed();
}

void CoreLoop::on_health_changed() {
  log_.set_may_lead(health_.may_lead() && !removal_.is_removed());
  calls_.set_may_serve(health_.may_lead());
  writes_.set_apply_problem(health_.apply_problem());
  // If this node is no longer eligible to lead, give up leadership now instead of at the next tick. When the
  // applier fails, it returns its unfinished writes so that they are retried. If this node were still the
  // leader, it would propose those writes again although it cannot apply them.
  membership_manager_.check_own_eligibility();
}

void CoreLoop::handle(PendingAdminOperation& pending) {
  if (std::holds_alternative<VerifyStates>(pending.operation)) {
    comparison_.submit(std::move(pending), now_);
  } else {
    membership_manager_.submit(std::move(pending), now_);
  }
}

void CoreLoop::handle(StateCopied& copied) {
  if (copied.failure) {
    spdlog::warn("node {}: could not copy the state for a snapshot: {}", self_.id.value(),
                 copied.failure->message);
  }
  const auto& record = bootstrap_.record();
  base::ensure(record.has_value(), "a snapshot is created only after the bootstrap record is known");
  snapshot_manager_.on_copied(copied, *record, now_);
}

void CoreLoop::handle(SnapshotFinalized& finalized) {
  bootstrap_.on_snapshot(finalized.job.point.founding);
  if (!snapshot_installer_.install_snapshot(finalized)) {
    return;
  }
  // Discard the committed entries that were still waiting to be applied, because the snapshot already
  // includes their effects. This node therefore computes no results for them. The writes that wait for those
  // results must be retried, and each retry gets its write's stored result.
  ReturnedWrites covered = apply_batcher_.discard_entries();
  handle(covered);
}

void CoreLoop::handle(SnapshotReceiveFailed& failed) {
  spdlog::warn("node {}: could not receive a snapshot: {}", self_.id.value(), failed.error);
  snapshot_installer_.on_receive_failed(now_);
}

void CoreLoop::handle(AnnouncedAddressesRead& announced) {
  peers_.on_announced(std::move(announced.nodes));
  if (!health_.is_stopping) {
    announcer_.announce_if_outdated(now_);
  }
}

// ---- Periodic work ----

void CoreLoop::tick() {
  clock_.record_own_wall_time(ports_.wall_unix_ms(), now_);
  if (log_status_.is_leader) {
    clock_.retain_voters(log_.core().configuration());
  }
  detect_apply_stall();
  log_.tick();
  if (const auto leader = log_.timed_out_leader()) {
    log_.on_connection_lost(*leader, membership_manager_.candidacies(), now_);
  }
  membership_manager_.set_state_format(progress_.format.load(std::memory_order_relaxed));
  membership_manager_.tick(now_);
  rollback_detector_.tick(now_);
  removal_.report_log_rollback(now_);
  if (log_status_.is_leader && log_.core().lease_holds()) {
    leader_history_.on_leader_contact(log_status_.term, now_);
  }
  writes_.tick(now_);
  reads_.tick(now_, boot_now_);
  calls_.tick(now_);
  bootstrap_.tick(now_);
  peers_.update_members();
  if (removal_.check_own_log()) {
    status_reporter_.publish(now_);
  }
  peers_.update_connections(bootstrap_.is_bootstrapped());
  if (bootstrap_.is_bootstrapped()) {
    peers_.relay_addresses(log_status_, now_);
  }
  update_space_levels();
  tick_snapshots_and_comparison();
  if (bootstrap_.is_bootstrapped()) {
    announcer_.tick(now_);
  }
  maintenance_.tick(log_status_, !write_batcher_.is_empty(), now_);
}

void CoreLoop::detect_apply_stall() {
  apply_stall_detector_.tick(progress_.steps.load(std::memory_order_relaxed));
  const bool is_stalled = apply_stall_detector_.is_stalled();
  if (std::exchange(health_.is_apply_stalled, is_stalled) != is_stalled) {
    on_health_changed();
  }
}

void CoreLoop::tick_snapshots_and_comparison() {
  const auto leader = log_.core().leader();
  snapshot_manager_.tick(bootstrap_.is_bootstrapped() ? bootstrap_.record() : std::nullopt, may_compact(),
                         leader && membership_manager_.supports_current_protocol(leader->id), now_);
  comparison_.set_start_position(snapshot_installer_.last_received_index());
  comparison_.tick(log_status_.is_leader ? clock_.cluster_time_ms(now_) : clock_.logged_cluster_time_ms(),
                   now_);
  if (const auto diverged_at = comparison_.diverged_at();
      diverged_at && ports_.quarantine_state(*diverged_at)) {
    comparison_.on_state_discarded(*diverged_at);
  }
}

// Returns whether the log may be compacted. Releases before peer protocol 1 can neither read a compacted log
// nor receive a snapshot. Until the last node is upgraded, an operator may still downgrade any node to such a
// release. So the first compaction waits until all members support the protocol. Once this node has been
// running for kAssumeUpgradedAfter, a member that has sent no Hello is assumed to be upgraded.
bool CoreLoop::may_compact() const {
  // A compaction point at entry 1 does not count as a compaction. A log that still has all its entries uses
  // such a point only to record the name of a new state file, such as a received snapshot.
  const bool was_compacted = log_.core().compaction().index > raft::Index(1);
  return bootstrap_.is_bootstrapped() &&
         (was_compacted ||
          format_negotiation_.all_support_protocol(kPeerProtocol, log_.core().configuration(), self_,
                                                   now_ - started_at_ >= kAssumeUpgradedAfter));
}

void CoreLoop::update_space_levels() {
  // A leader computes the majority's space level anew, and stores it in place of the previous value, which
  // may have come from the previous leader. On a follower, majority_level() just returns the stored value, so
  // this line changes nothing.
  disk_quota_.set_majority_level(disk_quota_.majority_level(log_.core()));
  update_write_space_level();
  snapshot_manager_.set_space_level(disk_quota_.own_level());
  membership_manager_.set_has_space_and_intact_state(
      self_.id, disk_quota_.own_level() < SpaceLevel::critical && !health_.apply.needs_snapshot);
}

// Sets the space level by which the WriteForwarder refuses writes. On the leader, that is the level of a
// majority of the voters (see DiskQuota::majority_level()) if it is critical or worse and some disk is full.
// In all other cases, such as when voters are merely unreachable, it is `ample`, and no write is refused for
// lack of space.
//
// This function runs on every tick, but the node's status can report full disks between two ticks.
// release_write_batch() therefore also calls this function before each batch, so that the refusals begin as
// soon as the status reports full disks.
void CoreLoop::update_write_space_level() {
  std::string reason = disk_quota_.rejection_message(log_.core());
  const SpaceLevel level = reason.empty() ? SpaceLevel::ample : disk_quota_.majority_level(log_.core());
  writes_.set_space_level(level, std::move(reason));
}

// ---- Output ----

void CoreLoop::release_write_batch() {
  if (write_batcher_.try_release(log_.has_batch_in_flight(), log_status_.is_leader, now_)) {
    update_write_space_level();
    write_batcher_.submit(now_);
  }
}

void CoreLoop::process_log_output() {
  bool is_settled = false;
  while (!is_settled) {
    LogOutput output = log_.take_output(now_);
    // A status change can release waiting requests, and those requests make the log produce more output.
    // Repeat this `while` loop in that case, so that the new output does not wait for the next iteration of
    // the core loop.
    is_settled = !output.status_changed;
    if (output.status_changed) {
      on_log_status_changed();
    }
    apply_batcher_.add_entries(writes_.attach_writers(std::move(output.committed)));
    apply_batcher_.add_reads(reads_.on_barrier_results(output.barriers));
    if (log_.snapshot_wanted()) {
      snapshot_installer_.request_snapshot(*log_.snapshot_wanted(), now_);
    }
  }
}

void CoreLoop::on_log_status_changed() {
  const LogStatus before = std::exchange(log_status_, log_.status());
  if (log_status_.is_leader && (!before.is_leader || log_status_.term != before.term)) {
    clock_.observe({.cluster_time_ms = progress_.cluster_time_ms.load(std::memory_order_relaxed),
                    .wall_unix_ms = progress_.wall_unix_ms.load(std::memory_order_relaxed)});
    clock_.on_became_leader(now_);
    disk_quota_.on_became_leader();
    membership_manager_.on_became_leader(now_);
  }
  leader_history_.on_status(log_status_, ports_.wall_unix_ms(), now_);
  update_write_space_level();
  writes_.on_status(log_status_, now_);
  reads_.on_status(log_status_, now_);
  calls_.on_status(log_status_, now_);
  reads_.flush(now_, boot_now_);
  status_reporter_.publish(now_);
}

void CoreLoop::maybe_finish_bootstrap() {
  if (!bootstrap_.try_finish()) {
    return;
  }
  peers_.on_bootstrapped(bootstrap_.record()->cluster_id);
  ports_.on_bootstrapped(*bootstrap_.record());
  log_.campaign_if_alone();
  process_log_output();
}

// ---- RaftPorts ----

void CoreLoop::send(raft::Message message) {
  RaftMessage out{.message = std::move(message)};
  heartbeat_reports_.attach(out, now_);
  if (!rollback_detector_.prepare_outgoing(out)) {
    return;
  }
  const base::NodeId to = out.message.to.id;
  // Raft tolerates lost messages.
  [[maybe_unused]] const bool sent = ports_.send(to, std::move(out));
}

// Passes the batch's last timestamp to the cluster clock when the batch goes into the log, and no earlier.
// The timestamp of a refused proposal, or of an entry from a stale leader, never reaches the log, and so must
// not advance the clock.
bool CoreLoop::store(raft::StorageBatch& batch) {
  observe_timestamps(batch.entries);
  return ports_.store(batch);
}

void CoreLoop::observe_timestamps(const std::vector<raft::Entry>& entries) {
  for (auto entry = entries.rbegin(); entry != entries.rend(); ++entry) {
    if (entry->kind != raft::EntryKind::command) {
      continue;
    }
    if (const auto stamped = parse_timestamped_entry(entry->data.view())) {
      clock_.observe(stamped->stamp);
    }
    return;
  }
}

}  // namespace parley::node
