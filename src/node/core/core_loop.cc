#include "node/core/core_loop.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/ensure.h"
#include "node/log/timestamped_entry.h"
#include "raft/codec.h"
#include "raft/membership.h"

namespace parley::node {
namespace {

constexpr std::chrono::milliseconds kAnnounceCheckInterval{1000};
constexpr std::chrono::milliseconds kFastAnnounceCheckInterval{
    250};  // Until all voters have announced themselves.
// The deadline is short, so that an announcement that found no leader is retried soon. The web app cannot
// fail over to a node whose addresses are unknown. A duplicate announcement is harmless.
constexpr std::chrono::seconds kAnnounceDeadline{2};
constexpr std::chrono::milliseconds kRollbackReportInterval{500};
constexpr std::chrono::milliseconds kAddressRelayInterval{500};
constexpr const char* kLogRolledBackMessage =
    "This node has lost a part of its log, and begins anew; try another one.";
// Limits the backlog that a follower must apply if it becomes leader to a few milliseconds of work.
constexpr std::size_t kMaxDeferredEntries = 256;
constexpr std::chrono::milliseconds kMaxApplyDelay{40};
constexpr std::chrono::hours kAssumeUpgradedAfter{1};
constexpr std::int64_t kMaxUnloggedClusterTime_ms = std::int64_t{60} * 60 * 1000;

}  // namespace

CoreLoop::CoreLoop(raft::Core core, std::optional<raft::BootstrapRecord> record,
                   chat::Timestamp last_timestamp, CoreLoopOptions options, CorePorts& ports,
                   Admission& admission, const ApplyProgress& progress,
                   std::shared_ptr<Permits> write_permits, SteadyTime now)
    : options_(std::move(options)),
      self_(core.config().self),
      started_at_(now),
      ports_(ports),
      admission_(admission),
      progress_(progress),
      write_permits_(std::move(write_permits)),
      now_(now),
      log_(std::move(core), options_.tick, *this),
      clock_(last_timestamp),
      writes_(
          log_, clock_,
          [this](base::NodeId to, PeerMessage message) { return ports_.send(to, std::move(message)); },
          options_.writes, options_.first_forward_id, now),
      reads_(log_, options_.reads, now),
      calls_([this](base::NodeId to, PeerMessage message) { return ports_.send(to, std::move(message)); },
             [this](const raft::Member& origin, ForwardCall& forward) {
               return ports_.serve_call(origin, forward);
             },
             options_.calls, options_.first_forward_id, now),
      bootstrapper_(self_, options_.cluster_list, record, options_.former_members),
      addresses_(self_.id, options_.cluster_list, options_.join),
      snapshot_manager_(log_, ports_, progress_, options_.retention, options_.state_file,
                        options_.first_forward_id),
      membership_manager_(
          log_, [this](base::NodeId to, PeerMessage message) { return ports_.send(to, std::move(message)); },
          options_.priority, options_.membership_policy),
      rollback_detector_(log_, options_.durable_positions,
                         [this](const std::vector<raft::DurablePosition>& positions) {
                           return ports_.record_durable_positions(positions);
                         }),
      comparison_(
          log_, format_negotiation_,
          [this](base::NodeId to, PeerMessage message) { return ports_.send(to, std::move(message)); },
          [this](const raft::Member& member) { return has_recent_contact(member.id); }, now),
      bootstrap_record_(std::move(record)),
      members_(log_.core().configuration()),
      next_tick_(now),
      next_announce_(now),
      next_publish_(now) {
  clock_.record_own_wall_time(ports_.wall_unix_ms(), now);
  comparison_.set_start_position(base::Position(progress_.applied.load(std::memory_order_acquire)));
  if (bootstrapper_.is_bootstrapped()) {
    admission_.set_members(members_);
    ports_.on_bootstrapped(*bootstrap_record_);
    log_.campaign_if_alone();
  }
  publish_status(true);
}

SteadyTime CoreLoop::next_wakeup() const {
  SteadyTime next = next_tick_;
  if (const auto wanted = log_.next_wakeup()) {
    next = std::min(next, *wanted);
  }
  if (const auto latest = group_commit_.deadline()) {
    next = std::min(next, *latest);
  }
  return next;
}

// Submits the waiting writes if group commit allows it. A follower forwards its writes in the same frame as
// its acknowledgement of the previous batch, so they reach the leader in time for the next batch.
void CoreLoop::release_write_batch() {
  if (!group_commit_.try_release_batch({.writes = write_batch_.size(),
                                        .is_batch_in_flight = log_.has_batch_in_flight(),
                                        .is_leader = status_.is_leader},
                                       now_)) {
    return;
  }
  update_write_space_level();
  for (BatchedWrite& batched : std::exchange(write_batch_, {})) {
    if (auto* write = std::get_if<PendingWritePtr>(&batched)) {
      writes_.submit(std::move(*write), now_);
    } else {
      const auto& [origin, forward] = std::get<ReceivedForward>(batched);
      writes_.on_forward(origin, forward, now_);
    }
  }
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
  log_.set_more_proposals_expected(!write_batch_.empty());
  process_log_output();
  maybe_finish_bootstrap();
  submit_apply_batch();
  ports_.flush();
  publish_status(false);
}

// ---- Events ----

// A node whose log was rolled back no longer takes part in Raft, so requests fail instead of waiting for a
// leader.
void CoreLoop::handle(PendingWritePtr& write) {
  if (rollback_detector_.is_rolled_back()) {
    fail(*write, base::NodeProblem::shutting_down, kLogRolledBackMessage);
    return;
  }
  write_batch_.emplace_back(std::move(write));
}

void CoreLoop::handle(PendingRead& read) {
  if (!apply_health_.reason.empty()) {
    fail(read, base::NodeProblem::state_failed,
         "This node cannot apply what is committed: " + apply_health_.reason);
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
  last_contact_[received.from.id] = now_;
  for (PeerMessage& message : received.messages) {
    on_message(received.from, message);
  }
  // A leader that has stepped down relays addresses like any follower. That must not delay the election.
  if (received.messages.size() != 1 || !std::holds_alternative<PeerGossip>(received.messages.front())) {
    log_.on_peer_activity(received.from);
  }
}

void CoreLoop::on_message(const raft::Member& from, PeerMessage& message) {
  if (auto* raft_message = std::get_if<RaftMessage>(&message)) {
    if (!raft::is_member(members_, from)) {
      // The peer connected before it was removed from the cluster.
      membership_manager_.on_non_member(from, now_);
    }
    on_raft(from, *raft_message);
  } else if (auto* forward = std::get_if<ForwardWrite>(&message)) {
    write_batch_.emplace_back(ReceivedForward{from, std::move(*forward)});
  } else if (auto* reply = std::get_if<ForwardReply>(&message)) {
    writes_.on_reply(from, std::move(*reply));
  } else if (auto* call = std::get_if<ForwardCall>(&message)) {
    calls_.on_forward(from, std::move(*call));
  } else if (auto* call_reply = std::get_if<CallReply>(&message)) {
    calls_.on_reply(from, std::move(*call_reply), now_);
  } else if (const auto* request = std::get_if<SnapshotRequest>(&message)) {
    snapshot_manager_.on_request(from, *request, now_);
  } else if (auto* piece = std::get_if<SnapshotPiece>(&message)) {
    snapshot_manager_.on_piece(from, std::move(*piece), now_);
  } else if (const auto* join = std::get_if<JoinRequest>(&message)) {
    on_join_candidate(join->hello, HelloSource::forwarded);
  } else if (const auto* gossip = std::get_if<PeerGossip>(&message)) {
    rollback_detector_.on_message(*gossip);
    addresses_.on_relayed(gossip->addresses, members_);
  } else if (const auto* report = std::get_if<StateReport>(&message)) {
    comparison_.on_report(from, *report, now_);
  } else if (const auto* removal = std::get_if<RemovalMessage>(&message)) {
    on_removal_message(from, *removal);
  } else if (auto* offer = std::get_if<BootstrapOffer>(&message)) {
    if (log_.core().last_index().is_none() && bootstrapper_.accepts_offer(offer->record)) {
      bootstrap_record_ = std::move(offer->record);
      log_.bootstrap(*bootstrap_record_);
    }
  }
}

void CoreLoop::on_removal_message(const raft::Member& from, const RemovalMessage& message) {
  check_for_removal();  // This node's own log may have committed the removal in this iteration.
  if (!bootstrap_record_ || is_removed_) {
    return;
  }
  const MembershipNews standing = membership_manager_.on_removal_message(from, message, now_);
  if (standing == MembershipNews::removed) {
    mark_removed();
  } else if (standing == MembershipNews::may_wipe && rollback_detector_.is_rolled_back() &&
             !std::exchange(must_wipe_and_rejoin_, true)) {
    ports_.request_wipe_and_rejoin();
    publish_status(true);
  }
}

// Periodically tells all peers that this node's log was rolled back. Only the leader replies (rule 14).
void CoreLoop::report_log_rollback() {
  if (!rollback_detector_.is_rolled_back() || must_wipe_and_rejoin_ || now_ < next_rollback_report_) {
    return;
  }
  next_rollback_report_ = now_ + kRollbackReportInterval;
  for (const auto& [id, member] : links_) {
    // The next report replaces a lost message.
    [[maybe_unused]] const bool sent =
        ports_.send(id, RemovalMessage{.kind = RemovalMessage::Kind::log_rolled_back});
  }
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

void CoreLoop::on_raft(const raft::Member& from, const RaftMessage& message) {
  // Drop a message whose sender differs from the member in the connection's Hello.
  if (message.message.from != from) {
    return;
  }
  if (const auto* append = std::get_if<raft::AppendRequest>(&message.message.body)) {
    // A new member without data can also receive entry 1 through normal replication.
    if (!bootstrap_record_ && !append->entries.empty() &&
        append->entries.front().kind == raft::EntryKind::founding) {
      auto record = raft::decode_founding(append->entries.front().data.view());
      // The leader replicates only to members, so this incarnation belongs to the leader's cluster.
      if (!record || !bootstrapper_.may_join()) {
        return;
      }
      bootstrap_record_ = std::move(*record);
    }
  }
  if (auto verdict = rollback_detector_.on_message(message); !verdict.may_pass) {
    if (verdict.rejection) {
      send(std::move(*verdict.rejection));
    }
    return;
  }
  log_.step(message.message);
  const auto leader = log_.core().leader();
  const bool is_heartbeat_response = std::holds_alternative<raft::HeartbeatResponse>(message.message.body);
  if (is_heartbeat_response || std::holds_alternative<raft::HeartbeatRequest>(message.message.body)) {
    // A follower reports its own free space. The leader reports the level of the majority.
    is_heartbeat_response ? disk_quota_.on_peer_report(from, message.space_level)
                          : disk_quota_.set_majority_level(message.space_level);
  }
  if (is_heartbeat_response) {
    membership_manager_.set_healthy(from.id,
                                    message.space_level < SpaceLevel::critical && !message.is_ineligible);
  }
  if (leader && *leader == from) {
    leader_history_.on_leader_contact(now_);
  }
  if (std::holds_alternative<raft::HeartbeatResponse>(message.message.body)) {
    membership_manager_.set_eligible(from.id, !message.is_ineligible);
  }
  if (message.wall_unix_ms == 0) {
    return;
  }
  if (is_heartbeat_response) {
    clock_.record_voter_wall_time(from.id, message.wall_unix_ms, now_);
  } else if (leader && *leader == from) {
    clock_.record_leader_wall_time(message.wall_unix_ms, now_);
  }
}

void CoreLoop::handle(HelloReceived& received) {
  if (received.is_admitted) {
    format_negotiation_.on_hello(received.hello);
    addresses_.on_hello(received.hello);
    membership_manager_.on_hello(received.hello, addresses_.find_announced(received.hello.self.id) != nullptr,
                                 HelloSource::direct, now_);
  } else if (is_join_request(received.hello)) {
    on_join_candidate(received.hello, HelloSource::direct);
  }
  // Report non-members even if they were admitted, because admission accepts every node of this cluster while
  // no leader is known.
  if (bootstrap_record_ && received.hello.cluster_id == bootstrap_record_->cluster_id &&
      !raft::is_member(members_, received.hello.self)) {
    membership_manager_.on_non_member(received.hello, now_);
  }
  bootstrapper_.on_hello(received.hello);
}

// The address is recorded only once the candidate is a member. Until then, its id may belong to another node.
void CoreLoop::on_join_candidate(const Hello& hello, HelloSource source) {
  if (raft::is_member(log_.core().configuration(), hello.self)) {
    addresses_.on_hello(hello);
  }
  membership_manager_.on_hello(hello, false, source, now_);
}

// Returns true if the Hello comes from a node without data that was started with `--join`, was added by an
// operator, or is a member that lost its log. A node that is bootstrapping a different cluster and has
// dialled a wrong address does not qualify.
bool CoreLoop::is_join_request(const Hello& hello) const {
  if (hello.has_cluster_id() || !bootstrapper_.is_bootstrapped()) {
    return false;
  }
  // An empty node with a voter's id but another address may be misconfigured, while the voter is just
  // restarting.
  const bool has_voter_id = std::ranges::find(log_.core().configuration().voters, hello.self.id,
                                              &raft::Member::id) != log_.core().configuration().voters.end();
  const chat::NodeAddresses* const known = addresses_.find_announced(hello.self.id);
  if (has_voter_id && known != nullptr && known->peer_address != hello.peer_address) {
    return false;
  }
  const ListedNode self{self_.id, options_.addresses.peer_address};
  // Recognize a wiped member by its address, because all nodes in its `--cluster` list may have been
  // replaced.
  const bool has_member_id_and_address =
      std::ranges::any_of(raft::all_members(log_.core().configuration()),
                          [&](const raft::Member& member) { return member.id == hello.self.id; }) &&
      addresses_.peer_address(hello.self.id) == hello.peer_address;
  return has_member_id_and_address || hello.cluster_list.empty() ||
         hello.cluster_list == options_.cluster_list ||
         std::ranges::find(hello.cluster_list, self) != hello.cluster_list.end() ||
         membership_manager_.non_members_to_dial().contains(hello.self.id);
}

void CoreLoop::handle(LinkUp& up) {
  links_.insert_or_assign(up.peer.id, up.peer);
  if (membership_manager_.supports_current_protocol(up.peer.id)) {
    // If this message is lost, so is the link, and the next link sends the message again.
    [[maybe_unused]] const bool sent = ports_.send(up.peer.id, rollback_detector_.positions_message());
  }
  bootstrapper_.on_accepted_by(up.peer);
  writes_.on_link_up(now_);
  calls_.on_link_up(now_);
}

void CoreLoop::handle(LinkDown& down) {
  const auto link = links_.find(down.peer.id);
  if (link != links_.end() && link->second == down.peer) {
    links_.erase(link);
  }
  bootstrapper_.on_link_down(down.peer);
  // Start an early election only if this node's own link closed and the immediate reconnect failed (rule 10).
  if (down.cause == LinkLoss::closed) {
    log_.on_connection_lost(down.peer, membership_manager_.candidacies(), now_);
  }
  writes_.on_link_down(down.peer, now_);
  calls_.on_link_down(down.peer, now_);
}

void CoreLoop::handle(HelloRefused& refused) {
  membership_manager_.on_rejected_by(refused.by);
  bootstrapper_.on_rejected_by(refused.by, std::move(refused.reason));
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
  apply_health_ = std::move(change.health);
  snapshot_manager_.on_apply_health(apply_health_);
  log_.set_may_lead(apply_health_.reason.empty() && !is_stopping_);
  calls_.set_may_serve(apply_health_.reason.empty() && !is_stopping_);
  // Give up leadership now. Otherwise this node would propose the writes that the applier returns again.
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
  if (!copied.error.empty()) {
    spdlog::warn("node {}: its state was not copied for another node: {}", self_.id.value(), copied.error);
  }
  if (bootstrap_record_) {
    snapshot_manager_.on_copied(copied, *bootstrap_record_, now_);
  }
}

void CoreLoop::handle(SnapshotFinalized& finalized) {
  if (!bootstrap_record_) {
    bootstrap_record_ = finalized.job.point.founding;
  }
  if (!snapshot_manager_.install_snapshot(finalized)) {
    return;
  }
  // The snapshot already includes these entries, so they yield no results. Their writers must retry.
  ReturnedWrites covered;
  for (ApplyItem& item : std::exchange(apply_batch_.items, {})) {
    if (auto* write = std::get_if<PendingWritePtr>(&item.writer)) {
      covered.writes.push_back(std::move(*write));
    } else if (const auto* origin = std::get_if<RemoteWriter>(&item.writer)) {
      covered.remote.push_back(*origin);
    }
  }
  handle(covered);
}

void CoreLoop::handle(SnapshotReceiveFailed& failed) {
  spdlog::warn("node {}: the state of another node was not taken: {}", self_.id.value(), failed.error);
  snapshot_manager_.on_receive_failed(now_);
}

void CoreLoop::handle(PrepareStop&) {
  is_stopping_ = true;
  log_.set_may_lead(false);
  calls_.set_may_serve(false);
  membership_manager_.check_own_eligibility();
}

void CoreLoop::handle(AnnouncedAddressesRead& announced) {
  for (const chat::NodeAddresses& node : announced.nodes) {
    membership_manager_.on_address_announced(node.node);
  }
  addresses_.on_announced(std::move(announced.nodes));
  announce_own_addresses();
}

// ---- Periodic work ----

void CoreLoop::tick() {
  clock_.record_own_wall_time(ports_.wall_unix_ms(), now_);
  log_.tick();
  if (const auto leader = log_.timed_out_leader()) {
    log_.on_connection_lost(*leader, membership_manager_.candidacies(), now_);
  }
  membership_manager_.tick(now_);
  rollback_detector_.tick(now_);
  report_log_rollback();
  if (status_.is_leader && log_.core().lease_holds()) {
    leader_history_.on_leader_contact(now_);
  }
  writes_.tick(now_);
  reads_.tick(now_, boot_now_);
  calls_.tick(now_);
  maybe_bootstrap();
  for (const raft::Member& peer : bootstrapper_.take_offers()) {
    // If the offer is lost in transit, the peer's next Hello triggers another.
    if (!ports_.send(peer.id, BootstrapOffer{*bootstrap_record_})) {
      bootstrapper_.requeue_offer(peer);
    }
  }
  if (log_.core().configuration() != members_) {
    members_ = log_.core().configuration();
    next_publish_ = now_;  // Uploads must see the new voters before any later entry is applied.
    admission_.set_members(members_);
    for (const Hello& hello : membership_manager_.newly_added_members()) {
      addresses_.on_hello(hello);
    }
  }
  check_for_removal();
  update_peers();
  relay_addresses();
  update_space_levels();
  const auto leader = log_.core().leader();
  snapshot_manager_.tick(bootstrapper_.is_bootstrapped() ? bootstrap_record_ : std::nullopt, may_compact(),
                         leader && membership_manager_.supports_current_protocol(leader->id), now_);
  comparison_.set_start_position(snapshot_manager_.last_received_index());
  comparison_.tick(status_.is_leader ? clock_.cluster_time_ms(now_) : clock_.logged_cluster_time_ms(), now_);
  if (const auto diverged_at = comparison_.diverged_at();
      diverged_at && ports_.quarantine_state(*diverged_at)) {
    comparison_.on_state_discarded(*diverged_at);
  }
  run_maintenance();
}

void CoreLoop::update_space_levels() {
  // On the leader, the level that it computes replaces the level that the previous leader sent.
  disk_quota_.set_majority_level(disk_quota_.majority_level(log_.core()));
  update_write_space_level();
  snapshot_manager_.set_space_level(disk_quota_.own_level());
  membership_manager_.set_healthy(
      self_.id, disk_quota_.own_level() < SpaceLevel::critical && !apply_health_.needs_snapshot);
}

// Also runs before each batch, so that writes are refused whenever the status reports full disks.
void CoreLoop::update_write_space_level() {
  std::string reason = disk_quota_.rejection_message(log_.core());
  const SpaceLevel level = reason.empty() ? SpaceLevel::ample : disk_quota_.majority_level(log_.core());
  writes_.set_space_level(level, std::move(reason));
}

// Detects the removal of this node from its own log. A node that was offline gets a RemovalMessage instead.
void CoreLoop::check_for_removal() {
  const bool is_member = raft::is_member(log_.core().configuration_at(log_.core().commit_index()), self_);
  if (std::exchange(is_member_, is_member) && !is_member) {
    mark_removed();
  }
}

void CoreLoop::mark_removed() {
  if (!std::exchange(is_removed_, true)) {
    ports_.on_removed();
    log_.set_may_lead(false);
    publish_status(true);
  }
}

// Releases before peer protocol 1 can neither read a compacted log nor receive a snapshot, and an operator
// may roll back until the last node is upgraded. So the first compaction waits until all members support the
// protocol. A member that has sent no Hello is assumed to be upgraded after kAssumeUpgradedAfter.
bool CoreLoop::may_compact() const {
  // A compaction point at entry 1 does not count. A complete log uses it to name a state file that came from
  // elsewhere.
  const bool was_compacted = log_.core().compaction().index > raft::Index(1);
  return bootstrapper_.is_bootstrapped() &&
         (was_compacted ||
          format_negotiation_.all_support_protocol(kPeerProtocol, log_.core().configuration(), self_,
                                                   now_ - started_at_ >= kAssumeUpgradedAfter));
}

void CoreLoop::update_peers() {
  const auto leader = log_.core().leader();
  // A joining node has not reached the entry that added it, so it may not know other members either.
  admission_.set_configuration_outdated(!leader || !raft::is_member(members_, *leader) ||
                                        !raft::is_member(members_, self_));
  auto peers = addresses_.peers_to_dial(members_, leader, bootstrapper_.is_bootstrapped());
  std::set<base::NodeId> non_members;
  for (const auto& [id, address] : membership_manager_.non_members_to_dial()) {
    non_members.insert(id);
    if (std::ranges::find(peers, id, &PeerAddresses::id) == peers.end()) {
      peers.push_back({id, {address}});
    }
  }
  if (non_members != allowed_non_members_) {
    allowed_non_members_ = non_members;
    admission_.set_allowed_non_members(std::move(non_members));
  }
  if (peers != peers_) {
    peers_ = peers;
    ports_.set_peers(std::move(peers));
  }
}

// Sends the members' addresses to the other followers. The leader neither sends nor receives them, because a
// node that reaches the leader learns all addresses from the log.
void CoreLoop::relay_addresses() {
  if (now_ < next_relay_ || status_.is_leader || !bootstrapper_.is_bootstrapped()) {
    return;
  }
  next_relay_ = now_ + kAddressRelayInterval;
  const PeerGossip gossip{.durable_positions = {},
                          .addresses = addresses_.addresses_to_relay(links_, members_)};
  for (const auto& [id, member] : links_) {
    if (member != status_.leader && membership_manager_.supports_current_protocol(id)) {
      [[maybe_unused]] const bool sent = ports_.send(id, gossip);  // The next round replaces a lost message.
    }
  }
}

void CoreLoop::maybe_bootstrap() {
  const bool is_alone = options_.cluster_list.size() == 1;
  if (bootstrap_record_ || options_.must_join ||
      (is_alone && now_ - started_at_ < options_.solo_bootstrap_delay)) {
    return;
  }
  if (auto record = bootstrapper_.try_bootstrap(ports_.make_bootstrap_secrets())) {
    bootstrap_record_ = std::move(*record);
    log_.bootstrap(*bootstrap_record_);
  }
}

// Entry 1 is reported to the rest of the node, and offered to peers, only once it is on disk (rule 1).
void CoreLoop::maybe_finish_bootstrap() {
  if (bootstrapper_.is_bootstrapped() || !bootstrap_record_ || log_.core().stored_index().is_none() ||
      !log_.is_install_stored()) {
    return;
  }
  bootstrapper_.on_stored(*bootstrap_record_);
  members_ = log_.core().configuration();
  admission_.set_members(members_);
  admission_.set_cluster_id(bootstrap_record_->cluster_id);
  ports_.on_bootstrapped(*bootstrap_record_);
  log_.campaign_if_alone();
  process_log_output();
}

// A Tick is due when something has expired. It is also due when something will expire and much cluster time
// has passed since the last entry. A change of leader loses that time, so in an idle cluster with occasional
// elections nothing would ever expire.
bool CoreLoop::is_tick_due() const {
  const std::int64_t next_expiry_ms = progress_.next_expiry_ms.load(std::memory_order_relaxed);
  return next_expiry_ms <= clock_.cluster_time_ms(now_) ||
         (next_expiry_ms != INT64_MAX && clock_.unlogged_cluster_time_ms(now_) >= kMaxUnloggedClusterTime_ms);
}

// Checks the announced addresses. On the leader, also proposes the next maintenance command (RaiseFormat,
// Sweep, Tick or CompareStates). Only one is in flight at a time, and MaintenanceThrottle limits their rate
// (rule 9).
void CoreLoop::run_maintenance() {
  if (bootstrapper_.is_bootstrapped() && now_ >= next_announce_) {
    const bool are_all_announced = std::ranges::all_of(members_.voters, [this](const raft::Member& member) {
      return addresses_.find_announced(member.id) != nullptr;
    });
    next_announce_ = now_ + (are_all_announced ? kAnnounceCheckInterval : kFastAnnounceCheckInterval);
    ports_.read_announced_addresses();
  }
  const bool is_done =
      !maintenance_entry_ || maintenance_entry_->term != status_.term ||
      progress_.applied.load(std::memory_order_acquire) >= maintenance_entry_->position.value();
  if (!status_.is_leader || !is_done) {
    return;
  }
  maintenance_entry_.reset();
  const bool is_idle = writes_.is_idle() && write_batch_.empty();
  if (!log_.status().can_commit || !apply_health_.reason.empty() ||
      !maintenance_throttle_.may_propose(is_idle, now_)) {
    return;
  }
  // Raise the state format once all members support the newest one (rule 19). A state in the first format is
  // skipped, because it has no rooms or files, and its next account command raises it.
  const chat::StateFormat format = progress_.format.load(std::memory_order_relaxed);
  if (format > chat::StateFormat::first && format < chat::kNewestStateFormat &&
      format_negotiation_.newest_common_command(log_.core().configuration(), self_, 0) >=
          chat::newest_command_of(chat::kNewestStateFormat)) {
    maintenance_entry_ = writes_.propose_maintenance(chat::encode(chat::RaiseFormat{}), now_);
  } else if (progress_.has_sweep_work.load(std::memory_order_relaxed)) {
    maintenance_entry_ = writes_.propose_maintenance(chat::encode(chat::Sweep{}), now_);
  } else if (is_tick_due()) {
    maintenance_entry_ = writes_.propose_maintenance(chat::encode(chat::Tick{}), now_);
  } else if (comparison_.is_due(now_)) {
    maintenance_entry_ = writes_.propose_maintenance(chat::encode(chat::CompareStates{}), now_);
    if (maintenance_entry_) {
      comparison_.on_proposed(*maintenance_entry_);
    }
  }
  if (maintenance_entry_) {
    maintenance_throttle_.on_proposed(now_);
  }
}

void CoreLoop::announce_own_addresses() {
  const chat::NodeAddresses* known = addresses_.find_announced(self_.id);
  const chat::AnnounceNode& own = options_.addresses;
  const bool is_known =
      known != nullptr && known->incarnation == own.incarnation && known->peer_address == own.peer_address &&
      known->client_address == own.client_address && known->http_address == own.http_address;
  if (is_known || now_ < announce_deadline_ || is_stopping_) {
    return;
  }
  auto permit = Permit::try_acquire(write_permits_);
  if (!permit) {
    return;
  }
  auto write = std::make_unique<PendingWrite>();
  write->command = base::Payload(chat::encode(own));
  write->deadline = now_ + kAnnounceDeadline;
  write->permit = std::move(*permit);
  // The result is ignored. The next check reads the state again, and retries if the deadline has passed.
  write->done = [](const base::Result<chat::CommandResult>&) {};
  announce_deadline_ = write->deadline;
  writes_.submit(std::move(write), now_);
}

// ---- Output ----

void CoreLoop::send(raft::Message message) {
  RaftMessage out{.message = std::move(message)};
  if (std::holds_alternative<raft::HeartbeatResponse>(out.message.body)) {
    out.wall_unix_ms = ports_.wall_unix_ms();
    out.is_ineligible = !log_.ineligibility_reason().empty() || apply_health_.needs_snapshot;
    out.space_level = disk_quota_.own_level();
  } else if (std::holds_alternative<raft::HeartbeatRequest>(out.message.body)) {
    out.wall_unix_ms = clock_.wall_unix_ms(now_, true);
    out.space_level = disk_quota_.majority_level(log_.core());
  }
  if (!rollback_detector_.prepare_outgoing(out)) {
    return;
  }
  const base::NodeId to = out.message.to.id;
  // Raft tolerates lost messages.
  [[maybe_unused]] const bool sent = ports_.send(to, std::move(out));
}

// The clock observes a timestamp only when its entry goes into the log. A refused proposal, or an entry from
// a stale leader, must not count as logged time.
bool CoreLoop::store(raft::StorageBatch& batch) {
  observe_timestamps(batch.entries);
  return ports_.store(batch);
}

void CoreLoop::process_log_output() {
  bool is_settled = false;
  while (!is_settled) {
    LogOutput output = log_.take_output(now_);
    // A status change can release waiting requests, which produces more output. Handle it in this iteration.
    is_settled = !output.status_changed;
    if (output.status_changed) {
      on_status();
    }
    for (ApplyItem& item : writes_.attach_writers(std::move(output.committed))) {
      apply_batch_has_writer_ =
          apply_batch_has_writer_ || !std::holds_alternative<std::monostate>(item.writer);
      apply_batch_.items.push_back(std::move(item));
    }
    std::ranges::move(reads_.on_barrier_results(output.barriers), std::back_inserter(apply_batch_.ready));
    if (log_.snapshot_wanted()) {
      snapshot_manager_.request_snapshot(*log_.snapshot_wanted(), now_);
    }
  }
}

void CoreLoop::on_status() {
  const LogStatus before = std::exchange(status_, log_.status());
  if (status_.is_leader && (!before.is_leader || status_.term != before.term)) {
    clock_.observe({.cluster_time_ms = progress_.cluster_time_ms.load(std::memory_order_relaxed),
                    .wall_unix_ms = progress_.wall_unix_ms.load(std::memory_order_relaxed)});
    clock_.on_became_leader(now_);
    disk_quota_.on_became_leader();
    membership_manager_.on_became_leader();
  }
  leader_history_.on_status(status_, ports_.wall_unix_ms(), now_);
  update_write_space_level();
  writes_.on_status(status_, now_);
  reads_.on_status(status_, now_);
  calls_.on_status(status_, now_);
  reads_.flush(now_, boot_now_);
  publish_status(true);
}

// A follower may delay applying entries while no writer, read or watch needs them. Larger batches cost less.
bool CoreLoop::may_defer_apply() const {
  const bool follows = status_.leader && !status_.is_leader && !status_.is_candidate;
  return follows && !apply_batch_has_writer_ && apply_batch_.ready.empty() && !apply_batch_.change &&
         apply_batch_.items.size() < kMaxDeferredEntries && now_ - apply_submitted_at_ < kMaxApplyDelay &&
         !ports_.has_watchers();
}

void CoreLoop::submit_apply_batch() {
  if (snapshot_manager_.is_switching()) {
    return;
  }
  if (auto change = snapshot_manager_.take_pending_switch()) {
    apply_batch_.change = std::move(change);
  }
  if ((apply_batch_.items.empty() && apply_batch_.ready.empty() && !apply_batch_.change) ||
      may_defer_apply()) {
    return;
  }
  if (ports_.apply(apply_batch_)) {
    apply_batch_ = {};
    apply_batch_has_writer_ = false;
    apply_submitted_at_ = now_;
  }
}

void CoreLoop::stop() {
  for (BatchedWrite& batched : std::exchange(write_batch_, {})) {
    if (auto* write = std::get_if<PendingWritePtr>(&batched)) {
      fail(**write, base::NodeProblem::shutting_down, "This node is shutting down.");
    }
  }
  writes_.stop();
  reads_.stop();
  calls_.stop();
  membership_manager_.stop();
  comparison_.stop();
  for (ReadyReads& group : apply_batch_.ready) {
    for (PendingRead& read : group.reads) {
      fail(read, base::NodeProblem::shutting_down, "This node is shutting down.");
    }
  }
  for (ApplyItem& item : apply_batch_.items) {
    if (auto* write = std::get_if<PendingWritePtr>(&item.writer)) {
      fail(**write, base::NodeProblem::shutting_down, "This node is shutting down.");
    }
  }
  apply_batch_ = {};
}

}  // namespace parley::node
