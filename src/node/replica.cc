#include "node/replica.h"

#include <fmt/format.h>
#include <sodium.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <cstdlib>
#include <thread>
#include <type_traits>
#include <utility>

#include "node/api/status_board.h"
#include "node/apply/live_state_file.h"
#include "node/apply/reader_pool.h"
#include "node/apply/searcher.h"
#include "node/apply_thread.h"
#include "node/core/core_inbox.h"
#include "node/core/core_loop.h"
#include "node/files/blob_thread.h"
#include "node/peer/online_presence.h"
#include "node/recovery/backup_maker.h"
#include "node/request_intake.h"
#include "node/requests/forwarded_call_server.h"
#include "node/snapshot/snapshot_thread.h"
#include "node/storage/data_folder.h"
#include "node/storage/disk_writer.h"
#include "node/storage/free_space_monitor.h"
#include "node/storage/log_fetcher.h"

namespace parley::node {
namespace {

// The inbox is larger than the permits for writes, reads, calls and peer messages together.
constexpr std::size_t kCoreInboxCapacity = 65'536;
// Raft's max_unapplied_bytes and the read permits limit this queue before it reaches its capacity.
constexpr std::size_t kApplyQueueCapacity = 65'536;
static_assert(kCoreInboxCapacity > ReplicaLimits().max_writes + ReplicaLimits().max_reads +
                                       ReplicaLimits().max_peer_messages + ReplicaLimits().max_calls);
static_assert(kApplyQueueCapacity > ReplicaLimits().max_reads);
constexpr std::chrono::milliseconds kHandoverTimeout{500};
constexpr std::uint64_t kSpaceForSearchBytes = 64UL * 1024 * 1024;

SteadyTime steady_now() { return std::chrono::steady_clock::now(); }

std::int64_t system_unix_ms() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

std::uint64_t random_seed() {
  std::uint64_t seed = 0;
  randombytes_buf(&seed, sizeof seed);
  return seed;
}

// Wires the components of a node together. It implements each component's output interface by passing calls
// on to another component, and defines the order in which the components start and stop.
class RunningReplica final : public Replica,
                             private PeerHandler,
                             private CorePorts,
                             private ApplierPorts,
                             private WatchHub::Ports {
 public:
  RunningReplica(ReplicaOptions options, wal::FileSystem& files, DataFolder folder, Transport& transport);
  ~RunningReplica() override { shut_down(ShutdownMode::killed); }
  RunningReplica(const RunningReplica&) = delete;
  RunningReplica& operator=(const RunningReplica&) = delete;

  void stop() override { shut_down(ShutdownMode::graceful); }
  void kill() override { shut_down(ShutdownMode::killed); }

  // Implementation of ChatNode.
  void write(chat::Command command, Deadline deadline, WriteCallback done) override {
    intake_.write(command, deadline, std::move(done));
  }
  void read(ReadMode mode, Deadline deadline, ReadCallback done) override {
    intake_.read(mode, deadline, std::move(done));
  }
  [[nodiscard]] std::unique_ptr<Subscription> watch(const WatchStart& start,
                                                    std::shared_ptr<WatchSink> sink) override {
    return hub_.watch(start, std::move(sink));
  }
  void search(PendingSearch search) override {
    searcher_ ? searcher_->submit(std::move(search)) : ChatNode::search(std::move(search));
  }
  [[nodiscard]] bool is_online(chat::AccountId account) const override {
    return presence_.is_online(account, steady_now());
  }
  [[nodiscard]] BlobAccess& blobs() override { return blobs_; }
  void call_leader(CallToLeader call, ApiCallback done) override {
    intake_.call_leader(std::move(call), std::move(done));
  }
  void set_api_handler(std::weak_ptr<ApiHandler> handler) override {
    call_server_.set_handler(std::move(handler));
  }
  void run_admin_operation(AdminOperation operation, Deadline deadline, AdminCallback done) override {
    post(PendingAdminOperation{std::move(operation), deadline, std::move(done)});
  }
  void back_up(std::shared_ptr<BackupSink> sink) override { backups_.start(std::move(sink)); }
  [[nodiscard]] NodeStatus status() const override;
  [[nodiscard]] std::optional<chat::TokenKey> token_key() const override { return board_.token_key(); }
  [[nodiscard]] std::int64_t server_time_unix_ms() const override {
    return board_.wall_unix_ms(steady_now());
  }

 private:
  // Implementation of PeerHandler.
  [[nodiscard]] std::expected<void, std::string> on_hello(const Hello& hello) override;
  void on_messages(const PeerIdentity& from, std::vector<PeerMessage> messages) override {
    if (!admission_.is_accepted_process(from)) {
      return;
    }
    for (PeerMessage& message : messages) {
      // Presence and blob messages are handled here. The core loop receives them too, but ignores them.
      if (auto* const presence = std::get_if<Presence>(&message)) {
        presence_.update(from.member.id, std::move(*presence), steady_now());
      } else if (auto* const blob = std::get_if<blobs::Message>(&message)) {
        blobs_.on_message(from.member.id, std::move(*blob));
      }
    }
    intake_.deliver_messages(from.member, std::move(messages));
  }
  void on_link_up(const PeerIdentity& peer) override {
    admission_.on_link_up(peer);
    blobs_.on_link_changed();
    post(LinkUp{peer.member});
  }
  void on_link_down(const raft::Member& peer, LinkLoss cause) override {
    admission_.on_link_down(peer);
    blobs_.on_link_changed();
    post(LinkDown{peer, cause});
  }
  void on_refused(base::NodeId peer, const std::string& reason) override { post(HelloRefused{peer, reason}); }

  // Implementation of CorePorts.
  [[nodiscard]] bool send(base::NodeId to, PeerMessage message) override {
    return transport_.send(to, std::move(message));
  }
  void flush() override { transport_.flush(); }
  [[nodiscard]] bool store(raft::StorageBatch& batch) override { return disk_.store(batch); }
  [[nodiscard]] bool compact(const raft::CompactionPoint& point) override { return disk_.compact(point); }
  [[nodiscard]] raft::Index compaction_limit_keeping(std::uint64_t size_bytes) override {
    return folder_.log.last_before_newest(size_bytes);
  }
  [[nodiscard]] bool submit_snapshot_job(SnapshotJob& job) override { return snapshots_.submit(job); }
  [[nodiscard]] bool copy_state(std::uint64_t id, const std::string& file) override {
    return apply_queue_.try_push(CopyState{id, file});
  }
  [[nodiscard]] bool quarantine_state(base::Position hashed_at) override {
    return apply_queue_.try_push(QuarantineState{hashed_at});
  }
  [[nodiscard]] bool fetch(raft::FetchRequest& request) override { return fetcher_.fetch(request); }
  [[nodiscard]] bool apply(ApplyBatch& batch) override;
  [[nodiscard]] bool has_watchers() const override { return hub_.is_watched(); }
  [[nodiscard]] bool serve_call(const raft::Member& origin, ForwardCall& forward) override {
    return call_server_.serve(origin, forward);
  }
  void on_bootstrapped(const raft::BootstrapRecord& record) override;
  void on_removed() override;
  void request_wipe_and_rejoin() override;
  [[nodiscard]] bool record_durable_positions(const std::vector<raft::DurablePosition>& positions) override {
    return disk_.record_durable_positions(positions);
  }
  void set_peers(std::vector<PeerAddresses> peers) override { transport_.set_peers(std::move(peers)); }
  void read_announced_addresses() override;
  void publish_status(NodeStatus status, std::int64_t wall_unix_ms, SteadyTime at) override {
    blobs_.on_status(status, as_of().age_ms);
    board_.publish(std::move(status), wall_unix_ms, at);
  }
  [[nodiscard]] std::int64_t wall_unix_ms() override { return options_.wall_clock(); }
  [[nodiscard]] BootTime boot_time() override { return freshness_.now(); }
  [[nodiscard]] BootstrapSecrets make_bootstrap_secrets() override;

  // Implementation of ApplierPorts.
  void deliver_results(WriteResults results) override { post(std::move(results)); }
  void send_forward_reply(const RemoteWriter& writer, chat::CommandResult result) override;
  void return_writes(std::vector<PendingWritePtr> writes, std::vector<RemoteWriter> remote) override {
    post(ReturnedWrites{std::move(writes), std::move(remote)});
  }
  void flush_forward_replies() override { transport_.flush(); }
  void publish(base::Position applied, std::vector<chat::SharedEvent> events) override {
    hub_.publish(applied, std::move(events));
  }
  void skip_to(base::Position applied) override { hub_.skip_to(applied); }
  void submit_read(PendingRead read) override { readers_.submit(std::move(read)); }
  void report_apply_health(const ApplyHealth& health) override { post(ApplyHealthChanged{health}); }
  void on_state_copied(const StateCopied& copy) override {
    copy.id == kBackupCopyId ? backups_.on_copied(copy) : post(copy);
  }
  [[nodiscard]] std::optional<std::string> check_free_space(std::uint64_t more_bytes) const override {
    return space_monitor_.check_free_space(more_bytes);
  }
  void on_blobs_changed(base::Position position) override { blobs_.on_blobs_changed(position); }
  void on_state_hashed(const chat::RecomputedHash& state) override { post(StateHashComputed{state}); }
  [[nodiscard]] std::expected<std::vector<raft::Entry>, std::string> read_log(base::Position first) override;
  [[nodiscard]] base::ClusterId cluster_id() const override { return board_.cluster_id(); }

  // Implementation of WatchHub::World.
  void read_applied(ReadCallback done) override { intake_.read_applied(std::move(done)); }
  [[nodiscard]] AsOf as_of() const override;
  [[nodiscard]] bool is_writable() const override { return board_.is_writable(); }
  void publish_presence(std::vector<chat::AccountId>&& accounts) override;

  void post(CoreEvent event);
  void on_snapshot(SnapshotFiles::Outcome outcome);
  void send_call_reply(const raft::Member& origin, CallReply reply);
  void write_marker(decltype(&clear_join_marker) write_file);
  void hand_over();
  void shut_down(ShutdownMode mode);
  void fatal(const std::string& message);
  [[nodiscard]] bool is_in_log(base::Position position) const;
  [[nodiscard]] CoreLoopOptions loop_options() const;
  [[nodiscard]] raft::Core make_core();
  [[nodiscard]] Hello make_hello(const base::ClusterId& cluster_id) const;

  const ReplicaOptions options_;
  wal::FileSystem& files_;
  DataFolder folder_;
  Transport& transport_;
  const raft::Member self_;
  // Lets peers distinguish this process run from earlier runs of the same incarnation. It is never zero.
  const std::uint64_t process_run_id_ = random_seed() | 1U;

  std::jthread marker_thread_;
  StatusBoard board_;
  Freshness freshness_;
  ApplyProgress progress_;
  LiveStateFile state_file_;
  Admission admission_;
  CoreInbox inbox_;
  ApplyQueue apply_queue_;
  RequestIntake intake_;
  FreeSpaceMonitor space_monitor_;
  ReaderPool readers_;
  PeerFormats formats_;
  PresenceBoard presence_;
  std::optional<Searcher> searcher_;
  WatchHub hub_;
  DiskWriter disk_;
  LogFetcher fetcher_;
  SnapshotThread snapshots_;
  BlobThread blobs_;
  BackupMaker backups_;
  ForwardedCallServer call_server_;
  Applier applier_;
  CoreLoop loop_;
  ApplyThread apply_thread_;
};

RunningReplica::RunningReplica(ReplicaOptions options, wal::FileSystem& files, DataFolder folder,
                               Transport& transport)
    : options_(std::move(options)),
      files_(files),
      folder_(std::move(folder)),
      transport_(transport),
      self_{options_.id, folder_.recovered.incarnation},
      board_(options_.id),
      freshness_(options_.boot_clock),
      state_file_(folder_.state_options),
      admission_(self_, options_.cluster_list, folder_.cluster_id(), {}),
      inbox_(kCoreInboxCapacity, *options_.core_thread),
      apply_queue_("apply", kApplyQueueCapacity),
      intake_(options_.limits, board_, inbox_, apply_queue_),
      space_monitor_(
          files, options_.data_folder, [this] { return progress_.reusable_bytes.load(); },
          [this](SpaceReport report) { post(std::move(report)); }),
      readers_(state_file_, options_.limits.reader_threads, options_.limits.max_reads, freshness_, progress_,
               [this](base::Position position) { return is_in_log(position); }),
      hub_(*this, options_.limits.watch, folder_.applied()),
      disk_(
          folder_.log, [this](std::uint64_t number) { post(BatchPersisted{number}); },
          [this](const std::string& message) { fatal(message); }),
      fetcher_(
          folder_.log,
          [this](raft::FetchRequest request, std::vector<raft::Entry> entries) {
            post(EntriesFetched{std::move(request), std::move(entries)});
          },
          [this](const std::string& message) { fatal(message); }),
      snapshots_({files, options_.data_folder, options_.sqlite_vfs},
                 [this](SnapshotFiles::Outcome outcome) { on_snapshot(std::move(outcome)); }),
      blobs_(*this, transport, formats_, files, options_.data_folder, random_seed()),
      backups_(*this, blobs_, files, options_.data_folder, options_.sqlite_vfs,
               [this](const std::string& file) { return copy_state(kBackupCopyId, file); }),
      call_server_(
          options_.limits.max_calls, options_.limits.max_call_bytes,
          [this](const raft::Member& origin, CallReply reply) { send_call_reply(origin, std::move(reply)); }),
      applier_(std::move(folder_.state), folder_.state_error, state_file_, options_.limits.apply,
               folder_.applied(), *this, progress_, freshness_, steady_now()),
      loop_(make_core(), folder_.bootstrap, folder_.last_timestamp, loop_options(), *this, admission_,
            progress_, intake_.write_permits(), steady_now()),
      apply_thread_(apply_queue_, applier_) {
  if (options_.has_search) {
    searcher_.emplace(
        state_file_, progress_,
        Searcher::Ports{[this] { return board_.cluster_id(); },
                        [this] { return !space_monitor_.check_free_space(kSpaceForSearchBytes); }});
  }
  // The transport starts only now, so the first Hello must itself include the cluster id found in the log.
  transport_.start(make_hello(folder_.cluster_id()), *this);
  apply_thread_.start();
  options_.core_thread->start([this] {
    loop_.run_iteration(inbox_.take_all(), steady_now());
    return loop_.next_wakeup();
  });
  blobs_.start();
}

// Stops the components that submit work before the components that do the work, so that every pending request
// is completed.
void RunningReplica::shut_down(ShutdownMode mode) {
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
  marker_thread_ = {};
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
  // The watch hub submits reads, so it stops first. The readers then finish the remaining reads.
  hub_.stop();
  readers_.stop();
}

void RunningReplica::hand_over() {
  post(PrepareStop{});
  const SteadyTime deadline = steady_now() + kHandoverTimeout;
  while (status().is_leader && status().nodes.size() > 1 && steady_now() < deadline) {
    std::this_thread::sleep_for(options_.tick / 2);
  }
}

Hello RunningReplica::make_hello(const base::ClusterId& cluster_id) const {
  return {.cluster_id = cluster_id,
          .self = self_,
          .peer_address = options_.peer_address,
          .cluster_list = options_.cluster_list,
          .process_run_id = process_run_id_,
          .newest_command = options_.newest_command,
          .peer_protocol = kPeerProtocol,
          .priority = options_.priority};
}

void RunningReplica::fatal(const std::string& message) {
  spdlog::critical("node {}: {}; it stops here", self_.id.value(), message);
  if (!options_.on_fatal) {
    // Exit without any clean-up. Everything acknowledged is on disk, and nothing more may be acknowledged.
    std::_Exit(EXIT_FAILURE);
  }
  options_.on_fatal(message);
}

CoreLoopOptions RunningReplica::loop_options() const {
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
          .writes = {.no_leader_timeout = options_.limits.no_leader_timeout},
          .reads = {.no_leader_timeout = options_.limits.no_leader_timeout},
          .calls = {.no_leader_timeout = options_.limits.no_leader_timeout},
          .priority = options_.priority,
          .solo_bootstrap_delay = options_.solo_bootstrap_delay,
          .membership_policy = options_.limits.membership_policy,
          .retention = options_.limits.log,
          .state_file = folder_.state_file,
          .durable_positions = folder_.recovered.peer_positions,
          .first_forward_id = random_seed() >> 1U};  // The shift keeps the counter far from overflow.
}

raft::Core RunningReplica::make_core() {
  raft::Config config{.self = self_,
                      .priority = options_.priority,
                      .timing = options_.timing,
                      .flow = options_.limits.flow,
                      .seed = random_seed()};
  return {std::move(config), std::move(folder_.recovered.log), folder_.applied()};
}

void RunningReplica::post(CoreEvent event) {
  // Blocking here cannot deadlock, because the core thread never waits for the threads that post events. The
  // push fails only if the inbox is closed because the node is shutting down.
  if (!inbox_.push_blocking(std::move(event))) {
    cancel_event(event);
  }
}

void RunningReplica::on_snapshot(SnapshotFiles::Outcome outcome) {
  std::visit(
      [this]<class Alternative>(Alternative& result) {
        if constexpr (std::is_same_v<Alternative, SnapshotFiles::OutgoingPiece>) {
          // If the piece is lost, the snapshot receiver requests it again.
          if (transport_.send(result.to.id, std::move(result.piece))) {
            transport_.flush();
          }
        } else if constexpr (!std::is_same_v<Alternative, std::monostate>) {
          post(std::move(result));
        }
      },
      outcome);
}

// ---- ChatNode ----

NodeStatus RunningReplica::status() const {
  NodeStatus status = board_.status();
  status.applied_index = progress_.applied.load(std::memory_order_acquire);
  // The published status may lag behind the applier, and every applied entry is committed.
  status.commit_index = std::max(status.commit_index, status.applied_index);
  status.log_writes = disk_.writes();
  status.log_write_us = disk_.write_us();
  status.disk_free_bytes = space_monitor_.free_bytes();
  status.acknowledged_writes = intake_.acknowledged_writes();
  status.as_of = as_of();
  status.as_of.position = base::Position(progress_.applied.load(std::memory_order_acquire));
  blobs_.fill_status(status);
  return status;
}

// ---- PeerHandler ----

std::expected<void, std::string> RunningReplica::on_hello(const Hello& hello) {
  auto admitted = admission_.check(hello);
  if (admitted) {
    formats_.on_hello(hello);
  }
  // Pass on a rejected Hello too, because the core loop needs to know the peer's address and whether it has
  // data.
  if (hello.self.id != self_.id) {
    post(HelloReceived{hello, admitted.has_value()});
  }
  return admitted;
}

// Sends the reply to a forwarded call. A link that already has bulk traffic queued rejects a large response,
// which is then replaced with an overload error. If there is no link, the reply is lost, and the origin
// retries or reports an unknown outcome.
void RunningReplica::send_call_reply(const raft::Member& origin, CallReply reply) {
  const std::uint64_t forward_id = reply.forward_id;
  const auto* response = std::get_if<base::Payload>(&reply.answer);
  const bool is_bulk = response != nullptr && response->size_bytes() > kBulkMessageBytes;
  bool sent = transport_.send(origin.id, std::move(reply));
  if (!sent && is_bulk) {
    base::Error error =
        base::refused(base::Code::resource_exhausted, "OVERLOADED",
                      "The leader has too many answers for this node on their way. Try again.");
    error.retry_after_ms = 100;
    sent = transport_.send(origin.id, CallReply{.forward_id = forward_id, .answer = std::move(error)});
  }
  if (sent) {
    transport_.flush();
  }
}

// ---- CorePorts ----

bool RunningReplica::apply(ApplyBatch& batch) {
  ApplyWork work = std::move(batch);
  if (apply_queue_.try_push(std::move(work))) {
    return true;
  }
  batch = std::move(std::get<ApplyBatch>(work));
  return false;
}

// Updates a marker file in the data folder. This needs a sync, so it runs on a separate thread to avoid
// blocking the core loop and the connections. Each thread first joins the previous one, and shut_down() joins
// the last.
void RunningReplica::write_marker(decltype(&clear_join_marker) write_file) {
  marker_thread_ = std::jthread([this, write_file, previous_thread = std::move(marker_thread_)]() mutable {
    previous_thread = {};
    if (auto written = write_file(files_, options_.data_folder); !written) {
      spdlog::warn("node {}: {}", self_.id.value(), written.error().describe());
    }
  });
}

void RunningReplica::on_bootstrapped(const raft::BootstrapRecord& record) {
  readers_.set_cluster_id(record.cluster_id);
  board_.on_bootstrapped(record);  // The node accepts reads from now on.
  if (folder_.must_join) {
    write_marker(clear_join_marker);
  }
  // If the log had entry 1 at startup, the first Hello already included the cluster id.
  if (!folder_.bootstrap) {
    transport_.set_hello(make_hello(record.cluster_id));
  }
}

// The marker tells the next process run about the removal, without relying on peers that no longer know this
// node.
void RunningReplica::on_removed() { write_marker(write_removed_marker); }

void RunningReplica::request_wipe_and_rejoin() { write_marker(write_wipe_marker); }

void RunningReplica::read_announced_addresses() {
  read_applied([this](base::Result<chat::Reader*> reader, const AsOf&) {
    if (!reader) {
      return;
    }
    if (auto nodes = (*reader)->nodes()) {
      post(AnnouncedAddressesRead{std::move(*nodes)});
    }
  });
}

BootstrapSecrets RunningReplica::make_bootstrap_secrets() {
  BootstrapSecrets secrets{.cluster_id = {}, .state_seed = std::string(32, '\0')};
  randombytes_buf(secrets.cluster_id.bytes.data(), secrets.cluster_id.bytes.size());
  randombytes_buf(secrets.state_seed.data(), secrets.state_seed.size());
  return secrets;
}

// ---- ApplierPorts, WatchHub::World ----

void RunningReplica::send_forward_reply(const RemoteWriter& writer, chat::CommandResult result) {
  // If the reply is lost, the origin resends the write.
  [[maybe_unused]] const bool sent = transport_.send(
      writer.origin.id, ForwardReply{.forward_id = writer.forward_id, .answer = std::move(result)});
}

std::expected<std::vector<raft::Entry>, std::string> RunningReplica::read_log(base::Position first) {
  // This is a few thousand entries, which take a fraction of a second to apply. A shutdown waits for at most
  // one such read.
  constexpr std::size_t kRead_bytes = 256UL * 1024;
  auto entries = folder_.log.read(first, kRead_bytes);
  if (!entries) {
    return std::unexpected(entries.error().describe());
  }
  return std::move(*entries);
}

// A node applies only entries that it has stored (rule 3), so an applied position needs no look-up in the
// log.
bool RunningReplica::is_in_log(base::Position position) const {
  const base::Position applied(progress_.applied.load(std::memory_order_acquire));
  if (position <= std::max(applied, folder_.applied())) {
    return true;
  }
  const auto entries = folder_.log.read(position, 1);
  return entries && !entries->empty();
}

void RunningReplica::publish_presence(std::vector<chat::AccountId>&& accounts) {
  if (accounts.empty()) {
    return;
  }
  for (const base::NodeId peer : formats_.peers_supporting(chat::StateFormat::teams)) {
    [[maybe_unused]] const bool sent = transport_.send(peer, Presence{accounts});
  }
  transport_.flush();
  presence_.update(self_.id, {std::move(accounts)}, steady_now());
}

AsOf RunningReplica::as_of() const {
  return {.position = {},
          .age_ms = freshness_.age_ms(freshness_.current_as_of()),
          .cluster_id = board_.cluster_id()};
}

}  // namespace

std::expected<std::unique_ptr<Replica>, std::string> Replica::open(ReplicaOptions options,
                                                                   wal::FileSystem& files,
                                                                   Transport& transport) {
  if (sodium_init() < 0) {
    return std::unexpected("libsodium cannot be used: no random numbers");
  }
  if (!options.wall_clock) {
    options.wall_clock = system_unix_ms;
  }
  if (!options.boot_clock) {
    options.boot_clock = boot_now;
  }
  if (!options.core_thread) {
    options.core_thread = make_dedicated_core_thread();
  }
  options.log.seed = random_seed();
  std::ranges::sort(options.cluster_list, {}, &ListedNode::id);
  auto folder = open_data_folder(files, options.data_folder, options.log,
                                 {.path = {},
                                  .vfs = options.sqlite_vfs,
                                  .checkpoint_wal_size_bytes = options.limits.checkpoint_wal_size_bytes,
                                  .uses_background_checkpoints = true},
                                 {options.id, options.cluster_list});
  if (!folder) {
    return std::unexpected(folder.error());
  }
  if (const BootstrapGuard& guard = options.bootstrap_guard; !folder->bootstrap) {
    if (!guard.refusal.empty() && !folder->must_join) {
      return std::unexpected(guard.refusal);
    }
    if (!guard.rejoin.empty()) {
      options.cluster_list.clear();
      options.join = guard.rejoin;
    }
  }
  return std::make_unique<RunningReplica>(std::move(options), files, std::move(*folder), transport);
}

}  // namespace parley::node
