#include "node/replica_components.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <thread>
#include <type_traits>
#include <utility>
#include <variant>

#include "node/util/random_seed.h"

namespace parley::node {
namespace {

// The capacity of the core loop's inbox exceeds the total number of permits for writes, reads, calls and peer
// messages, so those four kinds of event alone cannot fill the inbox.
constexpr std::size_t kCoreInboxCapacity = 65'536;
// The apply queue is not expected to fill up, because Raft's max_unapplied_bytes limits the entries in it,
// and the read permits limit the reads in it.
constexpr std::size_t kApplyQueueCapacity = 65'536;
static_assert(kCoreInboxCapacity > ReplicaLimits().max_writes + ReplicaLimits().max_reads +
                                       ReplicaLimits().max_peer_messages + ReplicaLimits().max_calls);
static_assert(kApplyQueueCapacity > ReplicaLimits().max_reads);
constexpr std::chrono::milliseconds kHandoverTimeout{500};
constexpr std::uint64_t kSpaceForSearchBytes = 64UL * 1024 * 1024;

}  // namespace

ReplicaComponents::ReplicaComponents(ChatNode& node, ReplicaOptions options, wal::FileSystem& files,
                                     DataFolder folder, Transport& transport)
    : options_(std::move(options)),
      folder_(std::move(folder)),
      transport_(transport),
      self_{options_.id, folder_.recovered.incarnation},
      process_run_id_(random_seed() | 1U),
      markers_(options_.id, files, options_.data_folder),
      board_(options_.id),
      freshness_(options_.boot_clock),
      state_file_(folder_.state_options),
      admission_(self_, options_.cluster_list, folder_.cluster_id(), {}),
      inbox_(kCoreInboxCapacity, *options_.core_thread),
      apply_queue_("apply", kApplyQueueCapacity),
      intake_(options_.limits, board_, inbox_, apply_queue_),
      space_monitor_(
          files, options_.data_folder, [this] { return progress_.reusable_bytes.load(); },
          [this](SpaceReport report) { inbox_.post(std::move(report)); }),
      readers_(state_file_, options_.limits.reader_threads, options_.limits.max_reads, freshness_, progress_,
               [this](base::Position position) { return is_in_log(position); }),
      direct_(transport, admission_, formats_),
      watch_ports_(watch_parts(), options_.id),
      hub_(watch_ports_, options_.limits.watch, folder_.applied()),
      disk_(
          folder_.log, [this](std::uint64_t number) { inbox_.post(BatchPersisted{number}); },
          [this](const std::string& message) { fatal(message); }),
      fetcher_(
          folder_.log,
          [this](raft::FetchRequest request, std::vector<raft::Entry> entries) {
            inbox_.post(EntriesFetched{std::move(request), std::move(entries)});
          },
          [this](const std::string& message) { fatal(message); }),
      snapshots_({files, options_.data_folder, options_.sqlite_vfs},
                 [this](SnapshotFiles::Outcome outcome) { on_snapshot(std::move(outcome)); }),
      blobs_(node, transport, formats_, files, options_.data_folder, random_seed()),
      backups_(
          node, blob_router_, files, options_.data_folder, options_.sqlite_vfs,
          [this](const std::string& file) { return apply_queue_.try_push(CopyState{kBackupCopyId, file}); }),
      call_server_(
          options_.limits.max_calls, options_.limits.max_call_bytes,
          [this](const raft::Member& origin, CallReply reply) { send_call_reply(origin, std::move(reply)); }),
      applier_ports_(applier_parts()),
      applier_(std::move(folder_.state), folder_.state_error, state_file_, options_.limits.apply,
               folder_.applied(), applier_ports_, progress_, freshness_, std::chrono::steady_clock::now()),
      core_ports_(core_parts(), first_hello()),
      loop_(make_core(), folder_.bootstrap, folder_.last_timestamp, loop_options(), core_ports_, admission_,
            progress_, intake_.write_permits(), std::chrono::steady_clock::now()),
      apply_thread_(apply_queue_, applier_),
      peer_dispatcher_(dispatcher_parts(), options_.id) {
  if (options_.has_search) {
    searcher_.emplace(
        state_file_, progress_,
        Searcher::Ports{[this] { return board_.cluster_id(); },
                        [this] { return !space_monitor_.check_free_space(kSpaceForSearchBytes); }});
  }
}

void ReplicaComponents::start() {
  transport_.start(first_hello(), peer_dispatcher_);
  apply_thread_.start();
  options_.core_thread->start([this] {
    // Take the events before reading the clock, so that no event is newer than the time of the iteration.
    auto events = inbox_.take_all();
    loop_.run_iteration(std::move(events), std::chrono::steady_clock::now());
    return loop_.next_wakeup();
  });
  blobs_.start();
}

// Stops the components that submit work before the components that do the work, so that every pending write
// and read is completed.
void ReplicaComponents::shut_down(ShutdownMode mode) {
  if (!intake_.close()) {
    return;
  }
  if (mode == ShutdownMode::graceful) {
    hand_over();
  } else {
    disk_.abandon();
  }
  transport_.stop();
  inbox_.close();
  options_.core_thread->stop();
  loop_.stop();
  markers_.join();
  if (mode == ShutdownMode::graceful) {
    disk_.stop();
  }
  fetcher_.stop();
  snapshots_.stop();
  if (searcher_) {
    searcher_->stop();
  }
  backups_.stop();
  blobs_.stop();
  space_monitor_.stop();
  call_server_.stop();
  apply_thread_.stop(mode);
  // The watch hub submits reads to the readers, so the hub stops before the readers do. The readers then
  // finish the remaining reads.
  hub_.stop();
  readers_.stop();
}

void ReplicaComponents::hand_over() {
  inbox_.post(PrepareStop{});
  const SteadyTime deadline = std::chrono::steady_clock::now() + kHandoverTimeout;
  while (status().is_leader && status().nodes.size() > 1 && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(options_.tick / 2);
  }
}

NodeStatus ReplicaComponents::status() const {
  NodeStatus status = board_.status();
  status.applied_index = progress_.applied.load(std::memory_order_acquire);
  // The published commit index may be older than the applied index that was just read. Raise it to match,
  // because every applied entry is committed.
  status.commit_index = std::max(status.commit_index, status.applied_index);
  status.log_writes = disk_.writes();
  status.log_write_us = disk_.write_us();
  status.disk_free_bytes = space_monitor_.free_bytes();
  status.acknowledged_writes = intake_.acknowledged_writes();
  status.as_of = watch_ports_.as_of();
  status.as_of.position = base::Position(progress_.applied.load(std::memory_order_acquire));
  blobs_.fill_status(status);
  return status;
}

void ReplicaComponents::publish_typing(const TypingNotice& notice) {
  for (const base::NodeId peer : formats_.peers_supporting(chat::StateFormat::v5_activity)) {
    [[maybe_unused]] const bool sent = transport_.send(peer, notice);
  }
  transport_.flush();
  hub_.publish_typing(notice);
}

// ---- Construction ----

ReplicaWatchPorts::Parts ReplicaComponents::watch_parts() {
  return {.intake = intake_,
          .transport = transport_,
          .formats = formats_,
          .presence = presence_,
          .board = board_,
          .freshness = freshness_};
}

ReplicaApplierPorts::Parts ReplicaComponents::applier_parts() {
  return {.log = folder_.log,
          .transport = transport_,
          .inbox = inbox_,
          .readers = readers_,
          .hub = hub_,
          .blobs = blobs_,
          .backups = backups_,
          .space_monitor = space_monitor_,
          .board = board_};
}

ReplicaCorePorts::Parts ReplicaComponents::core_parts() {
  return {.options = options_,
          .folder = folder_,
          .transport = transport_,
          .disk = disk_,
          .fetcher = fetcher_,
          .snapshots = snapshots_,
          .markers = markers_,
          .space_monitor = space_monitor_,
          .apply_queue = apply_queue_,
          .inbox = inbox_,
          .intake = intake_,
          .readers = readers_,
          .call_server = call_server_,
          .hub = hub_,
          .blobs = blobs_,
          .board = board_,
          .freshness = freshness_};
}

PeerDispatcher::Parts ReplicaComponents::dispatcher_parts() {
  return {.admission = admission_,
          .formats = formats_,
          .presence = presence_,
          .hub = hub_,
          .blobs = blobs_,
          .direct = direct_,
          .intake = intake_,
          .inbox = inbox_};
}

CoreLoopOptions ReplicaComponents::loop_options() const {
  return {.cluster_list = options_.cluster_list,
          .join = options_.join,
          .must_join = folder_.must_join,
          .former_members = options_.bootstrap_guard.must_be_empty,
          .addresses = {.node = self_.id,
                        .incarnation = self_.incarnation,
                        .peer_address = options_.peer_address,
                        .client_address = options_.client_address,
                        .http_address = options_.http_address},
          .tick = options_.tick,
          .apply_stall_timeout = options_.limits.apply.stall_timeout,
          .writes = {.no_leader_timeout = options_.limits.no_leader_timeout},
          .reads = {.no_leader_timeout = options_.limits.no_leader_timeout},
          .calls = {.no_leader_timeout = options_.limits.no_leader_timeout},
          .priority = options_.priority,
          .solo_bootstrap_delay = options_.solo_bootstrap_delay,
          .membership_policy = options_.limits.membership_policy,
          .retention = options_.limits.log,
          .state_file = folder_.state_file,
          .durable_positions = folder_.recovered.peer_positions,
          .announced_addresses = folder_.announced_addresses,
          // The ids count up from this random value. It is halved, so that they cannot overflow.
          .first_forward_id = random_seed() >> 1U};
}

raft::Core ReplicaComponents::make_core() {
  raft::Config config{.self = self_,
                      .priority = options_.priority,
                      .timing = options_.timing,
                      .flow = options_.limits.flow,
                      .seed = random_seed()};
  return {std::move(config), std::move(folder_.recovered.log), folder_.applied()};
}

// Returns the Hello with which the transport starts. If the log already has entry 1, the Hello includes the
// cluster id from that entry. Otherwise ReplicaCorePorts::on_bootstrapped() adds the id later.
Hello ReplicaComponents::first_hello() const {
  return {.cluster_id = folder_.cluster_id(),
          .self = self_,
          .peer_address = options_.peer_address,
          .cluster_list = options_.cluster_list,
          .process_run_id = process_run_id_,
          .newest_command = options_.newest_command,
          .peer_protocol = kPeerProtocol,
          .priority = options_.priority};
}

// ---- Callbacks ----

void ReplicaComponents::on_snapshot(SnapshotFiles::Outcome outcome) {
  std::visit(
      [this]<class Alternative>(Alternative& result) {
        if constexpr (std::is_same_v<Alternative, SnapshotFiles::OutgoingPiece>) {
          // If the piece is lost, the snapshot receiver requests it again.
          if (transport_.send(result.to.id, std::move(result.piece))) {
            transport_.flush();
          }
        } else if constexpr (!std::is_same_v<Alternative, std::monostate>) {
          inbox_.post(std::move(result));
        }
      },
      outcome);
}

// Sends the reply to a forwarded call. The transport rejects a large reply if too much data is already queued
// for the origin, and a small overload error is then sent instead. If there is no link to the origin, the
// reply is lost, and the origin retries or reports an unknown outcome.
void ReplicaComponents::send_call_reply(const raft::Member& origin, CallReply reply) {
  const std::uint64_t forward_id = reply.forward_id;
  const auto* response = std::get_if<base::Payload>(&reply.answer);
  const bool is_bulk = response != nullptr && response->size_bytes() > kBulkMessageBytes;
  bool sent = transport_.send(origin.id, std::move(reply));
  if (!sent && is_bulk) {
    base::Error error = base::refused(base::Code::resource_exhausted, "OVERLOADED",
                                      "The leader has too many responses queued for this node. Try again.");
    error.retry_after_ms = 100;
    sent = transport_.send(origin.id, CallReply{.forward_id = forward_id, .answer = std::move(error)});
  }
  if (sent) {
    transport_.flush();
  }
}

void ReplicaComponents::fatal(const std::string& message) {
  spdlog::critical("node {}: {}; stopping the node", self_.id.value(), message);
  if (!options_.on_fatal) {
    // Exit without any clean-up. Everything acknowledged is on disk, and nothing more may be acknowledged.
    std::_Exit(EXIT_FAILURE);
  }
  options_.on_fatal(message);
}

// Returns whether this node has stored the entry at `position`. A node applies only entries that it has
// stored (rule 3), so an applied position needs no look-up in the log.
bool ReplicaComponents::is_in_log(base::Position position) const {
  const base::Position applied(progress_.applied.load(std::memory_order_acquire));
  if (position <= std::max(applied, folder_.applied())) {
    return true;
  }
  const auto entries = folder_.log.read(position, 1);
  return entries && !entries->empty();
}

}  // namespace parley::node
