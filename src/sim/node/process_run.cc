#include "sim/node/process_run.h"

#include <fmt/format.h>

#include <optional>
#include <type_traits>

#include "chat/commands/command.h"
#include "node/requests/read_barrier.h"
#include "raft/codec.h"
#include "raft/diagnostics/describe.h"
#include "raft/membership.h"

namespace parley::sim {
namespace {

constexpr std::chrono::milliseconds kTick{20};
constexpr std::size_t kMaxReadBytes = 64UL * 1024;
constexpr Duration kSealAfter{10'000};

bool is_election_message(const raft::Message& message) {
  return std::visit(
      []<class Body>(const Body&) {
        return std::is_same_v<Body, raft::PreVoteRequest> || std::is_same_v<Body, raft::PreVoteResponse> ||
               std::is_same_v<Body, raft::VoteRequest> || std::is_same_v<Body, raft::VoteResponse> ||
               std::is_same_v<Body, raft::TimeoutNow>;
      },
      message.body);
}

std::vector<raft::StorageBatch> batches_of(const std::vector<node::LogJob>& jobs) {
  std::vector<raft::StorageBatch> batches;
  for (const node::LogJob& job : jobs) {
    if (const auto* batch = std::get_if<raft::StorageBatch>(&job)) {
      batches.push_back(*batch);
    }
  }
  return batches;
}

}  // namespace

SimulatedNode::ProcessRun::ProcessRun(SimulatedNode& owner, node::DataFolder folder)
    : owner_(owner),
      context_(owner.context_),
      folder_(std::move(folder)),
      self_{owner.id_, folder_.recovered.incarnation},
      process_id_(owner.rng_.next() | 1U),
      cluster_id_(folder_.cluster_id()),
      log_jobs_(folder_.log),
      snapshots_(*owner.disk_, owner.folder_, owner.sqlite_disk_->vfs()),
      state_file_(folder_.state_options),
      admission_(self_, context_.listed, folder_.cluster_id(), {}),
      applier_(std::move(folder_.state), folder_.state_error, state_file_,
               {.purge_interval = context_.retention.purge_interval}, folder_.applied(), *this, progress_,
               freshness_, context_.now()),
      core_seed_(owner.rng_.next()),
      loop_(make_core(), folder_.bootstrap, folder_.last_timestamp,
            {.cluster_list = context_.listed,
             .join = context_.join,
             .must_join = folder_.must_join,
             .addresses = {.node = self_.id,
                           .incarnation = self_.incarnation,
                           .peer_address = peer_address_of(self_.id),
                           .client_address = "client:1",
                           .http_address = "http:1"},
             .tick = kTick,
             .apply_stall_timeout = context_.apply_stall_timeout,
             .writes = {},
             .reads = {},
             .calls = {},
             .priority = priority(),
             .membership_policy = context_.membership_policy,
             .retention = context_.retention,
             .state_file = folder_.state_file,
             .durable_positions = folder_.recovered.peer_positions,
             .announced_addresses = folder_.announced_addresses,
             .first_forward_id = owner.rng_.next() >> 1U},
            *this, admission_, progress_, std::make_shared<node::Permits>(1'000), context_.now()) {}

raft::Core SimulatedNode::ProcessRun::make_core() {
  raft::FlowConfig flow = context_.flow;
  if (context_.planted_bug == PlantedBug::endless_queue) {
    flow.max_unapplied_bytes = SIZE_MAX;
  }
  return {raft::Config{.self = self_, .flow = flow, .seed = core_seed_}, std::move(folder_.recovered.log),
          folder_.applied()};
}

node::Hello SimulatedNode::ProcessRun::hello(const base::ClusterId& cluster_id) const {
  return {.cluster_id = cluster_id,
          .self = self_,
          .peer_address = peer_address_of(self_.id),
          .cluster_list = context_.listed,
          .process_run_id = process_id_,
          .newest_command = chat::kNewestCommand,
          .peer_protocol = node::kPeerProtocol,
          .priority = priority()};
}

void SimulatedNode::ProcessRun::schedule(Duration delay, Action action) {
  context_.scheduler.after(delay,
                           [this, alive = std::weak_ptr(alive_), action = std::move(action)]() mutable {
                             if (alive.expired()) {
                               return;
                             }
                             if (is_frozen_) {
                               backlog_.push_back(std::move(action));
                               return;
                             }
                             action();
                             end_if_crashing();
                           });
}

void SimulatedNode::ProcessRun::end_if_crashing() {
  if (!owner_.is_crashing() || std::exchange(is_crash_scheduled_, true)) {
    return;
  }
  context_.scheduler.after(Duration(0), [&owner = owner_, alive = std::weak_ptr(alive_)] {
    if (!alive.expired()) {
      owner.crash(owner.pending_crash_->kind);
      owner.restart_later();
    }
  });
}

void SimulatedNode::ProcessRun::freeze(Duration duration) {
  is_frozen_ = true;
  context_.network.freeze(self_.id, true);
  context_.scheduler.after(duration, [this, alive = std::weak_ptr(alive_), freeze = ++freezes_] {
    if (!alive.expired() && freeze == freezes_) {
      thaw();
    }
  });
}

void SimulatedNode::ProcessRun::thaw() {
  if (!is_frozen_) {
    return;
  }
  is_frozen_ = false;
  context_.network.freeze(self_.id, false);
  for (Action& action : std::exchange(backlog_, {})) {
    action();
  }
  end_if_crashing();
}

// ---- The simulated core loop ----

void SimulatedNode::ProcessRun::post(node::CoreEvent event) {
  inbox_.push_back(std::move(event));
  if (!std::exchange(is_iteration_scheduled_, true)) {
    schedule(owner_.rng_.between(Duration(0), Duration(300)), [this] {
      is_iteration_scheduled_ = false;
      run_iteration();
    });
  }
}

void SimulatedNode::ProcessRun::run_iteration() {
  loop_.run_iteration(std::exchange(inbox_, {}), context_.now());
  context_.consensus_checker.after_iteration(self_, loop_.core());
  const auto wait = std::chrono::ceil<Duration>(loop_.next_wakeup() - context_.now());
  schedule(context_.clock.time_to_advance(wait), [this, iteration = ++iterations_] {
    if (iteration == iterations_) {
      run_iteration();
    }
  });
}

void SimulatedNode::ProcessRun::publish_status(node::NodeStatus status, std::int64_t, node::SteadyTime) {
  if (status.is_leader && (!status_.is_leader || status_.term != status.term)) {
    context_.trace.record_for(self_.id, "became leader in term {}; its log ends at entry {}", status.term,
                              status.log_entries);
  } else if (status_.is_leader && !status.is_leader) {
    context_.trace.record_for(self_.id, "is no longer leader; its term is {}", status.term);
  }
  if (status.is_apply_stalled && !status_.is_apply_stalled) {
    context_.trace.record_for(self_.id, "detects that its apply thread hangs");
    context_.history.count_event("apply_stall_detected");
  }
  blobs_.on_status(status, freshness_.age_ms(freshness_.current_as_of()));
  status_ = std::move(status);
  // Skip the observer for the first status, which is published while this ProcessRun is still being
  // constructed and the node does not count as running yet.
  if (owner_.is_running() && owner_.status_observer_) {
    owner_.status_observer_(owner_);
  }
}

node::NodeStatus SimulatedNode::ProcessRun::full_status() const {
  node::NodeStatus status = status_;
  status.as_of.age_ms = freshness_.age_ms(freshness_.current_as_of());
  if (context_.planted_bug != PlantedBug::ready_without_files) {
    blobs_.describe(status);
  }
  return status;
}

void SimulatedNode::ProcessRun::on_messages(const node::PeerIdentity& from,
                                            std::vector<node::PeerMessage> messages) {
  const bool is_deaf = context_.planted_bug == PlantedBug::deaf_after_restart && owner_.process_runs_ > 1;
  if (!admission_.is_accepted_process(from) || is_deaf) {
    return;
  }
  for (node::PeerMessage& message : messages) {
    if (auto* const blob = std::get_if<blobs::Message>(&message)) {
      blobs_.on_message(from.member.id, std::move(*blob));
    }
  }
  post(node::PeerMessagesReceived{from.member, std::move(messages), {}});
}

std::expected<void, std::string> SimulatedNode::ProcessRun::on_hello(const node::Hello& hello) {
  auto admitted = admission_.check(hello);
  if (admitted) {
    blobs_.on_hello(hello);
  }
  post(node::HelloReceived{hello, admitted.has_value()});
  return admitted;
}

void SimulatedNode::ProcessRun::on_bootstrapped(const raft::BootstrapRecord& record) {
  cluster_id_ = record.cluster_id;
  if (folder_.must_join) {
    // Remove the marker file that makes a wiped node join its cluster instead of bootstrapping. If that fails
    // or a crash undoes it, no harm is done, because the marker is ignored once the log has entries.
    [[maybe_unused]] const auto noted = node::clear_join_marker(*owner_.disk_, owner_.folder_);
  }
  if (!folder_.bootstrap) {
    context_.network.set_hello(hello(record.cluster_id));
  }
}

node::BootstrapSecrets SimulatedNode::ProcessRun::make_bootstrap_secrets() {
  node::BootstrapSecrets secrets{.cluster_id = {}, .state_seed = std::string(32, 's')};
  for (std::uint8_t& byte : secrets.cluster_id.bytes) {
    byte = static_cast<std::uint8_t>(owner_.rng_.next() | 1U);
  }
  return secrets;
}

void SimulatedNode::ProcessRun::read_announced_addresses() {
  read(node::ReadMode::stale, Duration(10'000'000),
       [this](base::Result<chat::Reader*> reader, const node::AsOf&) {
         if (reader) {
           if (auto nodes = (*reader)->nodes()) {
             post(node::AnnouncedAddressesRead{std::move(*nodes)});
           }
         }
       });
}

// Sends a message to a peer. The log checker examines every Raft message, but only election messages are
// written to the trace.
bool SimulatedNode::ProcessRun::send(base::NodeId to, node::PeerMessage message) {
  if (const auto* raft_message = std::get_if<node::RaftMessage>(&message)) {
    context_.log_checker.on_send(raft_message->message);
    if (is_election_message(raft_message->message)) {
      context_.trace.record_for(self_.id, "sends {}", raft::describe(raft_message->message));
    }
  }
  return context_.network.send(self_.id, to, std::move(message));
}

// ---- The simulated disk thread ----

bool SimulatedNode::ProcessRun::store(raft::StorageBatch& batch) {
  if (context_.planted_bug == PlantedBug::persisted_early) {
    post(node::BatchPersisted{batch.number});
  }
  context_.log_checker.on_batch_submitted(batch);
  for (const raft::Entry& entry : batch.entries) {
    if (const auto configuration = raft::configuration_of(entry); configuration && *configuration) {
      context_.trace.record_for(self_.id, "has configuration {} as of entry {}",
                                raft::describe(**configuration), entry.index.value());
      if (raft::is_joint(**configuration)) {
        context_.history.count_event("members_joint");
      }
    }
  }
  queued_log_jobs_.emplace_back(std::move(batch));
  write_log();
  return true;
}

void SimulatedNode::ProcessRun::write_log() {
  if (!active_log_jobs_.empty() || queued_log_jobs_.empty()) {
    return;
  }
  active_log_jobs_ = std::exchange(queued_log_jobs_, {});
  schedule(owner_.rng_.between(context_.log_write.shortest, context_.log_write.longest),
           [this] { finish_writing(); });
}

void SimulatedNode::ProcessRun::finish_writing() {
  if (context_.scheduler.now() < owner_.disk_stalled_until_) {
    schedule(owner_.disk_stalled_until_ - context_.scheduler.now(), [this] { finish_writing(); });
    return;
  }
  begin_disk_work_for(active_log_jobs_);
  const std::vector<raft::StorageBatch> batches = batches_of(active_log_jobs_);
  const auto stored = log_jobs_.run(std::exchange(active_log_jobs_, {}));
  if (!succeeded(stored)) {
    context_.log_checker.on_write_interrupted(self_, batches);
    return;
  }
  context_.log_checker.on_stored(self_, batches);
  if (*stored) {
    post(node::BatchPersisted{**stored});
  }
  if (log_jobs_.has_obsolete_segments() && !succeeded(log_jobs_.delete_obsolete_segment())) {
    return;
  }
  write_log();
  if (active_log_jobs_.empty()) {
    schedule(kSealAfter, [this] {
      if (active_log_jobs_.empty()) {
        [[maybe_unused]] const bool is_sealed = succeeded(folder_.log.seal());
      }
    });
  }
}

void SimulatedNode::ProcessRun::begin_disk_work_for(const std::vector<node::LogJob>& jobs) {
  owner_.begin_disk_work(DiskWork::writes_log);
  for (const node::LogJob& job : jobs) {
    if (std::holds_alternative<raft::CompactionPoint>(job) ||
        std::holds_alternative<node::StartNewSegment>(job)) {
      owner_.begin_disk_work(DiskWork::compacts_log);
    } else if (const auto* batch = std::get_if<raft::StorageBatch>(&job); batch && batch->installed) {
      owner_.begin_disk_work(DiskWork::installs_snapshot);
    }
  }
}

bool SimulatedNode::ProcessRun::compact(const raft::CompactionPoint& point) {
  context_.history.count_event("log_compacted");
  queued_log_jobs_.emplace_back(point);
  write_log();
  return true;
}

bool SimulatedNode::ProcessRun::start_new_segment() {
  context_.history.count_event("purge_round");
  queued_log_jobs_.emplace_back(node::StartNewSegment{});
  write_log();
  schedule(context_.retention.purge_interval / 2, [this] { delete_obsolete_segments(); });
  return true;
}

// Deletes all obsolete log segments, one per tick. finish_writing() deletes only one segment after each
// write, which is too few on an idle node.
void SimulatedNode::ProcessRun::delete_obsolete_segments() {
  if (log_jobs_.has_obsolete_segments() && succeeded(log_jobs_.delete_obsolete_segment())) {
    schedule(kTick, [this] { delete_obsolete_segments(); });
  }
}

bool SimulatedNode::ProcessRun::fetch(raft::FetchRequest& request) {
  schedule(owner_.rng_.between(Duration(50), Duration(1'000)),
           [this, request = std::move(request)]() mutable {
             auto entries = folder_.log.read(request.first, request.max_size_bytes);
             if (succeeded(entries)) {
               post(node::EntriesFetched{std::move(request), std::move(*entries)});
             }
           });
  return true;
}

std::expected<std::vector<raft::Entry>, std::string> SimulatedNode::ProcessRun::read_log(
    base::Position first) {
  auto entries = folder_.log.read(first, kMaxReadBytes);
  if (!entries) {
    return std::unexpected(entries.error().describe());
  }
  return std::move(*entries);
}

// ---- The simulated apply thread ----

void SimulatedNode::ProcessRun::schedule_on_apply_thread(Duration delay, Action action) {
  schedule(delay, [this, due = std::move(action)]() mutable {
    const Duration rest_of_hang = owner_.apply_hangs_until_ - context_.scheduler.now();
    if (rest_of_hang > Duration(0)) {
      schedule_on_apply_thread(rest_of_hang, std::move(due));
    } else {
      due();
    }
  });
}

bool SimulatedNode::ProcessRun::apply(node::ApplyBatch& batch) {
  if (owner_.rng_.chance(2)) {
    return false;  // Simulates a full queue.
  }
  if (context_.planted_bug == PlantedBug::skip_entry && owner_.rng_.chance(1) && !batch.items.empty()) {
    batch.items.pop_back();
  }
  // Core::install() resets its count of unapplied bytes, so reset this count too. If the apply thread hangs,
  // its queue can hold the entries from before the snapshot in addition to FlowConfig::max_unapplied_bytes.
  if (batch.change && !batch.change->position.is_none()) {
    to_apply_bytes_ = 0;
  }
  for (const node::ApplyItem& item : batch.items) {
    to_apply_bytes_ += item.entry.data.size_bytes();
    context_.log_checker.on_apply_queued(self_, to_apply_bytes_, item.entry.data.size_bytes());
  }
  to_apply_.push_back(std::move(batch));
  schedule_on_apply_thread(owner_.rng_.between(Duration(20), Duration(500)), [this] { run_applier(); });
  return true;
}

void SimulatedNode::ProcessRun::run_applier() {
  owner_.begin_disk_work(DiskWork::commits_state);
  to_apply_bytes_ = 0;
  for (node::ApplyBatch& batch : std::exchange(to_apply_, {})) {
    if (batch.change) {
      context_.history.count_event("snapshot_taken");
      context_.log_checker.on_snapshot_installed(self_, batch.change->position);
      owner_.state_file_ = batch.change->file;
      owner_.snapshot_position_ = batch.change->position;
      applier_.switch_state(*batch.change, context_.now());
    }
    for (const node::ApplyItem& item : batch.items) {
      context_.history.on_apply(self_.id, item.entry);
      context_.log_checker.on_apply(self_, item.entry);
    }
    if (!batch.items.empty()) {
      applier_.apply(std::move(batch.items), context_.now());
    }
    for (node::ReadyReads& ready : batch.ready) {
      applier_.enqueue_reads(std::move(ready), context_.now());
    }
  }
  applier_.run_pending_work(context_.now());
  check_committed_state();
  const auto wait = std::chrono::ceil<Duration>(applier_.next_wakeup(context_.now()) - context_.now());
  schedule_on_apply_thread(context_.clock.time_to_advance(wait), [this, run_number = ++applier_runs_] {
    if (run_number == applier_runs_) {
      run_applier();
    }
  });
}

void SimulatedNode::ProcessRun::check_committed_state() {
  const std::uint64_t committed = progress_.committed.load();
  if (committed == std::exchange(last_checked_position_, committed)) {
    return;
  }
  if (const std::uint64_t opening = state_file_.generation();
      opening != std::exchange(hash_reader_opening_, opening)) {
    hash_reader_.reopen(state_file_.options());
  }
  if (const auto seen = hash_reader_.read()) {
    context_.history.on_state_committed(self_.id, seen->applied, seen->hash);
    // Readers expect to see all entries up to the position that the node reports as committed to its state,
    // so the state file must have reached that position. The file may be further ahead: if a sync fails after
    // a commit, the file has the commit, but the node has not reported it.
    if (seen->applied.value() < committed) {
      context_.history.report_violation(fmt::format(
          "node {} reports its state as committed up to position {}, but the file is at position {}",
          self_.id.value(), committed, seen->applied.value()));
    }
  }
}

std::optional<base::Position> SimulatedNode::ProcessRun::peek_committed_position() {
  if (!hash_reader_.is_open() || hash_reader_opening_ != state_file_.generation()) {
    return std::nullopt;
  }
  const auto seen = hash_reader_.read();
  return seen ? std::optional(seen->applied) : std::nullopt;
}

// ---- The simulated snapshot thread ----

bool SimulatedNode::ProcessRun::submit_snapshot_job(node::SnapshotJob& job) {
  if (owner_.rng_.chance(2)) {
    return false;  // Simulates a full queue.
  }
  snapshot_jobs_.push_back(std::move(job));
  schedule(owner_.rng_.between(Duration(50), Duration(2'000)), [this] {
    owner_.begin_disk_work(DiskWork::receives_snapshot);
    auto outcome = snapshots_.run(std::move(snapshot_jobs_.front()));
    snapshot_jobs_.pop_front();
    std::visit(
        [this]<class What>(What& result) {
          if constexpr (std::is_same_v<What, node::SnapshotFiles::OutgoingPiece>) {
            static_cast<void>(send(result.to.id, std::move(result.piece)));
            flush();
          } else if constexpr (!std::is_same_v<What, std::monostate>) {
            post(std::move(result));
          }
        },
        outcome);
  });
  return true;
}

bool SimulatedNode::ProcessRun::copy_state(std::uint64_t id, const std::string& file) {
  schedule_on_apply_thread(owner_.rng_.between(Duration(20), Duration(500)), [this, id, file] {
    applier_.copy_state(id, file, context_.now());
    run_applier();
  });
  return true;
}

// ---- The simulated reader thread ----

void SimulatedNode::ProcessRun::answer(node::PendingRead read) {
  const auto asked_at = freshness_.current_as_of();
  if (std::exchange(reader_opening_, state_file_.generation()) != state_file_.generation()) {
    reader_.reset();
  }
  if (!reader_) {
    auto opened = state_file_.open_reader();
    if (!opened) {
      fail(read, base::NodeProblem::state_unreadable, opened.error().what);
      return;
    }
    reader_ = std::move(*opened);
  }
  if (const auto begun = reader_->begin(); !begun) {
    fail(read, base::NodeProblem::state_unreadable, begun.error().what);
    return;
  }
  if (reader_->applied() < read.min_position) {
    context_.history.report_violation(
        "a read was dispatched before the state had reached the required position");
  }
  read.done(reader_.get(), {.position = reader_->applied(),
                            .age_ms = freshness_.age_ms(asked_at),
                            .cluster_id = reader_->cluster_id()});
  reader_->end();
}

// ---- Client requests ----

void SimulatedNode::ProcessRun::write(const chat::Command& command, Duration timeout,
                                      node::WriteCallback done) {
  auto write = std::make_unique<node::PendingWrite>();
  write->command = base::Payload(chat::encode(command));
  write->deadline = context_.now() + timeout;
  write->done = std::move(done);
  post(std::move(write));
}

void SimulatedNode::ProcessRun::read(node::ReadMode mode, Duration timeout, node::ReadCallback done) {
  node::PendingRead pending{.mode = mode,
                            .deadline = context_.now() + timeout,
                            .done = std::move(done),
                            .permit = {},
                            .min_position = {}};
  if (mode == node::ReadMode::linearizable && context_.planted_bug != PlantedBug::stale_read) {
    post(std::move(pending));
    return;
  }
  schedule_on_apply_thread(Duration(20), [this, taken = std::move(pending)]() mutable {
    applier_.serve_stale_read(std::move(taken), context_.now());
  });
}

std::vector<raft::StorageBatch> SimulatedNode::ProcessRun::being_written() const {
  return batches_of(active_log_jobs_);
}

}  // namespace parley::sim
