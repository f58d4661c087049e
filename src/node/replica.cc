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
constexpr std::size_t kCoreQueue = 65'536;
// Raft's max_unapplied_bytes and the read permits limit this queue before it reaches its capacity.
constexpr std::size_t kApplyQueue = 65'536;
static_assert(kCoreQueue > ReplicaLimits().max_writes + ReplicaLimits().max_reads +
                               ReplicaLimits().max_peer_messages + ReplicaLimits().max_calls);
static_assert(kApplyQueue > ReplicaLimits().max_reads);
constexpr std::chrono::milliseconds kHandOverTime{500};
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
                             private ApplyOutlet,
                             private WatchHub::World {
 public:
  RunningReplica(ReplicaOptions options, wal::FileSystem& files, OpenedFolder folder, Transport& transport);
  ~RunningReplica() override { end(Farewell::killed); }
  RunningReplica(const RunningReplica&) = delete;
  RunningReplica& operator=(const RunningReplica&) = delete;

  void stop() override { end(Farewell::orderly); }
  void kill() override { end(Farewell::killed); }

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
  void search(Search search) override {
    searcher_ ? searcher_->submit(std::move(search)) : ChatNode::search(std::move(search));
  }
  [[nodiscard]] bool is_present(chat::AccountId account) const override {
    return presence_.has(account, steady_now());
  }
  [[nodiscard]] BlobDesk& blobs() override { return blobs_; }
  void call_leader(CallToLeader call, ApiCallback done) override {
    intake_.call_leader(std::move(call), std::move(done));
  }
  void set_api_handler(std::weak_ptr<ApiHandler> handler) override {
    call_server_.set_handler(std::move(handler));
  }
  void change_cluster(ClusterOrder order, Deadline deadline, OrderCallback done) override {
    post(PendingOrder{std::move(order), deadline, std::move(done)});
  }
  void back_up(std::shared_ptr<BackupSink> sink) override { backups_.begin(std::move(sink)); }
  [[nodiscard]] NodeStatus status() const override;
  [[nodiscard]] std::optional<chat::TokenKey> token_key() const override { return board_.token_key(); }
  [[nodiscard]] std::int64_t server_time_unix_ms() const override {
    return board_.wall_unix_ms(steady_now());
  }

 private:
  // Implementation of PeerHandler.
  [[nodiscard]] std::expected<void, std::string> on_hello(const Hello& hello) override;
  void on_messages(const Speaker& from, std::vector<PeerMessage> messages) override {
    if (!admission_.may_speak(from)) {
      return;
    }
    for (PeerMessage& message : messages) {
      // Presence and blob messages are handled here. The core loop receives them too, but ignores them.
      if (auto* const presence = std::get_if<Presence>(&message)) {
        presence_.note(from.member.id, std::move(*presence), steady_now());
      } else if (auto* const blob = std::get_if<blobs::Message>(&message)) {
        blobs_.on_message(from.member.id, std::move(*blob));
      }
    }
    intake_.messages(from.member, std::move(messages));
  }
  void on_link_up(const Speaker& peer) override {
    admission_.link_up(peer);
    blobs_.on_link_changed();
    post(LinkUp{peer.member});
  }
  void on_link_down(const raft::Member& peer, LinkLoss why) override {
    admission_.link_down(peer);
    blobs_.on_link_changed();
    post(LinkDown{peer, why});
  }
  void on_refused(base::NodeId peer, const std::string& reason) override { post(Refused{peer, reason}); }

  // Implementation of CorePorts.
  [[nodiscard]] bool send(base::NodeId to, PeerMessage message) override {
    return transport_.send(to, std::move(message));
  }
  void flush() override { transport_.flush(); }
  [[nodiscard]] bool store(raft::StorageBatch& batch) override { return disk_.store(batch); }
  [[nodiscard]] bool compact(const raft::CompactionPoint& point) override { return disk_.compact(point); }
  [[nodiscard]] raft::Index last_before_newest(std::uint64_t size_bytes) override {
    return folder_.log.last_before_newest(size_bytes);
  }
  [[nodiscard]] bool work_on_snapshot(SnapshotJob& job) override { return snapshots_.work(job); }
  [[nodiscard]] bool copy_state(std::uint64_t id, const std::string& file) override {
    return apply_queue_.try_push(CopyState{id, file});
  }
  [[nodiscard]] bool give_up_state(base::Position counted_at) override {
    return apply_queue_.try_push(GiveUpState{counted_at});
  }
  [[nodiscard]] bool fetch(raft::FetchRequest& request) override { return fetcher_.fetch(request); }
  [[nodiscard]] bool apply(ApplyBatch& batch) override;
  [[nodiscard]] bool is_watched() const override { return hub_.is_watched(); }
  [[nodiscard]] bool serve_call(const raft::Member& origin, ForwardCall& forward) override {
    return call_server_.serve(origin, forward);
  }
  void founded(const raft::Founding& founding) override;
  void removed() override;
  void begin_anew() override;
  [[nodiscard]] bool remember(const std::vector<raft::StoredPlace>& places) override {
    return disk_.remember(places);
  }
  void set_peers(std::vector<PeerAddresses> peers) override { transport_.set_peers(std::move(peers)); }
  void ask_nodes() override;
  void publish(NodeStatus status, std::int64_t wall_unix_ms, SteadyTime at) override {
    blobs_.on_status(status, as_of().age_ms);
    board_.publish(std::move(status), wall_unix_ms, at);
  }
  [[nodiscard]] std::int64_t wall_unix_ms() override { return options_.wall_clock(); }
  [[nodiscard]] BootTime boot_time() override { return freshness_.now(); }
  [[nodiscard]] FoundingSecrets make_secrets() override;

  // Implementation of ApplyOutlet.
  void answer(WriteResults results) override { post(std::move(results)); }
  void reply(const RemoteWriter& writer, chat::CommandResult result) override;
  void give_back(std::vector<PendingWritePtr> writes, std::vector<RemoteWriter> remote) override {
    post(GivenBack{std::move(writes), std::move(remote)});
  }
  void replied() override { transport_.flush(); }
  void publish(base::Position applied, std::vector<chat::SharedEvent> events) override {
    hub_.publish(applied, std::move(events));
  }
  void skip_to(base::Position applied) override { hub_.skip_to(applied); }
  void read(PendingRead read) override { readers_.submit(std::move(read)); }
  void cannot_apply(const ApplyTrouble& trouble) override { post(CannotApply{trouble}); }
  void copied(const StateCopied& copy) override {
    copy.id == kBackupCopy ? backups_.on_copied(copy) : post(copy);
  }
  [[nodiscard]] std::optional<std::string> lacks_room(std::uint64_t more_bytes) const override {
    return room_.why_not(more_bytes);
  }
  void blobs_changed(base::Position position) override { blobs_.on_changed(position); }
  void counted(const chat::CountedState& state) override { post(StateCounted{state}); }
  [[nodiscard]] std::expected<std::vector<raft::Entry>, std::string> read_log(base::Position first) override;
  [[nodiscard]] base::ClusterId cluster_id() const override { return board_.cluster_id(); }

  // Implementation of WatchHub::World.
  void read_applied(ReadCallback done) override { intake_.read_applied(std::move(done)); }
  [[nodiscard]] AsOf as_of() const override;
  [[nodiscard]] bool is_writable() const override { return board_.is_writable(); }
  void are_present(std::vector<chat::AccountId>&& accounts) override;

  void post(CoreEvent event);
  void on_snapshot(SnapshotFiles::Outcome outcome);
  void answer_call(const raft::Member& origin, CallReply reply);
  void note_in_folder(decltype(&note_joined) note);
  void hand_over();
  void end(Farewell farewell);
  void fatal(const std::string& what);
  [[nodiscard]] bool is_in_log(base::Position position) const;
  [[nodiscard]] CoreLoopOptions loop_options() const;
  [[nodiscard]] raft::Core make_core();
  [[nodiscard]] Hello hello(const base::ClusterId& cluster_id) const;

  const ReplicaOptions options_;
  wal::FileSystem& files_;
  OpenedFolder folder_;
  Transport& transport_;
  const raft::Member self_;
  // Lets peers distinguish this process run from earlier runs of the same incarnation. It is never zero.
  const std::uint64_t process_ = random_seed() | 1U;

  std::jthread noting_;
  StatusBoard board_;
  Freshness freshness_;
  ApplyProgress progress_;
  StateFile state_file_;
  Admission admission_;
  CoreInbox inbox_;
  ApplyQueue apply_queue_;
  Intake intake_;
  SpaceWatch room_;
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
  CallServer call_server_;
  Applier applier_;
  CoreLoop loop_;
  ApplyThread apply_thread_;
};

RunningReplica::RunningReplica(ReplicaOptions options, wal::FileSystem& files, OpenedFolder folder,
                               Transport& transport)
    : options_(std::move(options)),
      files_(files),
      folder_(std::move(folder)),
      transport_(transport),
      self_{options_.id, folder_.recovered.incarnation},
      board_(options_.id),
      freshness_(options_.boot_clock),
      state_file_(folder_.state_options),
      admission_(self_, options_.founders, folder_.cluster_id(), {}),
      inbox_(kCoreQueue, *options_.core_thread),
      apply_queue_("apply", kApplyQueue),
      intake_(options_.limits, board_, inbox_, apply_queue_),
      room_(
          files, options_.data_folder, [this] { return progress_.reusable_bytes.load(); },
          [this](SpaceSeen seen) { post(std::move(seen)); }),
      readers_(state_file_, options_.limits.reader_threads, options_.limits.max_reads, freshness_, progress_,
               [this](base::Position position) { return is_in_log(position); }),
      hub_(*this, options_.limits.watch, folder_.applied()),
      disk_(
          folder_.log, [this](std::uint64_t number) { post(Persisted{number}); },
          [this](const std::string& what) { fatal(what); }),
      fetcher_(
          folder_.log,
          [this](raft::FetchRequest request, std::vector<raft::Entry> entries) {
            post(Fetched{std::move(request), std::move(entries)});
          },
          [this](const std::string& what) { fatal(what); }),
      snapshots_({files, options_.data_folder, options_.sqlite_vfs},
                 [this](SnapshotFiles::Outcome outcome) { on_snapshot(std::move(outcome)); }),
      blobs_(*this, transport, formats_, files, options_.data_folder, random_seed()),
      backups_(*this, blobs_, files, options_.data_folder, options_.sqlite_vfs,
               [this](const std::string& file) { return copy_state(kBackupCopy, file); }),
      call_server_(
          options_.limits.max_calls, options_.limits.max_call_bytes,
          [this](const raft::Member& origin, CallReply reply) { answer_call(origin, std::move(reply)); }),
      applier_(std::move(folder_.state), folder_.why_no_state, state_file_, options_.limits.apply,
               folder_.applied(), *this, progress_, freshness_, steady_now()),
      loop_(make_core(), folder_.founding, folder_.last_stamp, loop_options(), *this, admission_, progress_,
            intake_.write_places(), steady_now()),
      apply_thread_(apply_queue_, applier_) {
  if (options_.has_search) {
    searcher_.emplace(state_file_, progress_,
                      Searcher::Ports{[this] { return board_.cluster_id(); },
                                      [this] { return !room_.why_not(kSpaceForSearchBytes); }});
  }
  // The transport starts only now, so the first Hello must itself include the cluster id found in the log.
  transport_.start(hello(folder_.cluster_id()), *this);
  apply_thread_.begin();
  options_.core_thread->begin([this] {
    loop_.turn(inbox_.take(), steady_now());
    return loop_.next_wakeup();
  });
  blobs_.begin();
}

// Stops the components that submit work before the components that do the work, so that every pending request
// is completed.
void RunningReplica::end(Farewell farewell) {
  if (!intake_.close()) {
    return;
  }
  if (farewell == Farewell::orderly) {
    hand_over();
  } else {
    disk_.abandon();
  }
  transport_.stop();
  inbox_.close();
  options_.core_thread->end();
  loop_.stop();
  noting_ = {};
  if (farewell == Farewell::orderly) {
    disk_.stop();
  }
  fetcher_.stop();
  snapshots_.stop();
  if (searcher_) {
    searcher_->stop();
  }
  backups_.stop();
  blobs_.stop();
  room_.stop();
  call_server_.stop();
  apply_thread_.end(farewell);
  // The watch hub submits reads, so it stops first. The readers then finish the remaining reads.
  hub_.stop();
  readers_.stop();
}

void RunningReplica::hand_over() {
  post(PrepareStop{});
  const SteadyTime deadline = steady_now() + kHandOverTime;
  while (status().is_leader && status().nodes.size() > 1 && steady_now() < deadline) {
    std::this_thread::sleep_for(options_.tick / 2);
  }
}

Hello RunningReplica::hello(const base::ClusterId& cluster_id) const {
  return {.cluster_id = cluster_id,
          .self = self_,
          .peer_address = options_.peer_address,
          .founders = options_.founders,
          .process = process_,
          .newest_command = options_.newest_command,
          .peer_protocol = kPeerProtocol,
          .priority = options_.priority};
}

void RunningReplica::fatal(const std::string& what) {
  spdlog::critical("node {}: {}; it stops here", self_.id.value(), what);
  if (!options_.on_fatal) {
    // Exit without any clean-up. Everything acknowledged is on disk, and nothing more may be acknowledged.
    std::_Exit(EXIT_FAILURE);
  }
  options_.on_fatal(what);
}

CoreLoopOptions RunningReplica::loop_options() const {
  return {.listed = options_.founders,
          .join = options_.join,
          .only_joins = folder_.only_joins,
          .former_members = options_.bootstrap_guard.must_be_empty,
          .addresses = {.node = self_.id,
                        .incarnation = self_.incarnation,
                        .peer_address = options_.peer_address,
                        .client_address = options_.client_address,
                        .http_address = options_.http_address},
          .tick = options_.tick,
          .writes = {.no_leader_answer = options_.limits.no_leader_answer},
          .reads = {.no_leader_answer = options_.limits.no_leader_answer},
          .calls = {.no_leader_answer = options_.limits.no_leader_answer},
          .priority = options_.priority,
          .founds_alone_after = options_.founds_alone_after,
          .stewardship = options_.limits.stewardship,
          .retention = options_.limits.log,
          .state_file = folder_.state_file,
          .stored_places = folder_.recovered.peers_stored,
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
  if (!inbox_.push_waiting(std::move(event))) {
    turn_away(event);
  }
}

void RunningReplica::on_snapshot(SnapshotFiles::Outcome outcome) {
  std::visit(
      [this]<class What>(What& what) {
        if constexpr (std::is_same_v<What, SnapshotFiles::ToSend>) {
          // If the piece is lost, the snapshot receiver requests it again.
          if (transport_.send(what.to.id, std::move(what.piece))) {
            transport_.flush();
          }
        } else if constexpr (!std::is_same_v<What, std::monostate>) {
          post(std::move(what));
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
  status.disk_free_bytes = room_.free_bytes();
  status.acknowledged_writes = intake_.acknowledged_writes();
  status.as_of = as_of();
  status.as_of.position = base::Position(progress_.applied.load(std::memory_order_acquire));
  blobs_.describe(status);
  return status;
}

// ---- PeerHandler ----

std::expected<void, std::string> RunningReplica::on_hello(const Hello& hello) {
  auto admitted = admission_.check(hello);
  if (admitted) {
    formats_.heard(hello);
  }
  // Pass on a rejected Hello too, because the core loop needs to know the peer's address and whether it has
  // data.
  if (hello.self.id != self_.id) {
    post(HelloHeard{hello, admitted.has_value()});
  }
  return admitted;
}

// Sends the reply to a forwarded call. A link that already has bulk traffic queued rejects a large response,
// which is then replaced with an overload error. If there is no link, the reply is lost, and the origin
// retries or reports an unknown outcome.
void RunningReplica::answer_call(const raft::Member& origin, CallReply reply) {
  const std::uint64_t forward_id = reply.forward_id;
  const auto* response = std::get_if<base::Payload>(&reply.answer);
  const bool is_page = response != nullptr && response->size_bytes() > kBulkAnswerBytes;
  bool sent = transport_.send(origin.id, std::move(reply));
  if (!sent && is_page) {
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
void RunningReplica::note_in_folder(decltype(&note_joined) note) {
  noting_ = std::jthread([this, note, earlier = std::move(noting_)]() mutable {
    earlier = {};
    if (auto noted = note(files_, options_.data_folder); !noted) {
      spdlog::warn("node {}: {}", self_.id.value(), noted.error().describe());
    }
  });
}

void RunningReplica::founded(const raft::Founding& founding) {
  readers_.expect_cluster(founding.cluster_id);
  board_.founded(founding);  // The node accepts reads from now on.
  if (folder_.only_joins) {
    note_in_folder(note_joined);
  }
  // If the log had entry 1 at startup, the first Hello already included the cluster id.
  if (!folder_.founding) {
    transport_.set_hello(hello(founding.cluster_id));
  }
}

// The marker tells the next process run about the removal, without relying on peers that no longer know this
// node.
void RunningReplica::removed() { note_in_folder(note_removal); }

void RunningReplica::begin_anew() { note_in_folder(note_new_beginning); }

void RunningReplica::ask_nodes() {
  read_applied([this](base::Result<chat::Reader*> reader, const AsOf&) {
    if (!reader) {
      return;
    }
    if (auto nodes = (*reader)->nodes()) {
      post(NodesKnown{std::move(*nodes)});
    }
  });
}

FoundingSecrets RunningReplica::make_secrets() {
  FoundingSecrets secrets{.cluster_id = {}, .state_seed = std::string(32, '\0')};
  randombytes_buf(secrets.cluster_id.bytes.data(), secrets.cluster_id.bytes.size());
  randombytes_buf(secrets.state_seed.data(), secrets.state_seed.size());
  return secrets;
}

// ---- ApplyOutlet, WatchHub::World ----

void RunningReplica::reply(const RemoteWriter& writer, chat::CommandResult result) {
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

void RunningReplica::are_present(std::vector<chat::AccountId>&& accounts) {
  if (accounts.empty()) {
    return;
  }
  for (const base::NodeId peer : formats_.who_know(chat::StateFormat::teams)) {
    [[maybe_unused]] const bool sent = transport_.send(peer, Presence{accounts});
  }
  transport_.flush();
  presence_.note(self_.id, {std::move(accounts)}, steady_now());
}

AsOf RunningReplica::as_of() const {
  return {
      .position = {}, .age_ms = freshness_.age_ms(freshness_.asked_at()), .cluster_id = board_.cluster_id()};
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
    options.core_thread = make_own_core_thread();
  }
  options.log.seed = random_seed();
  std::ranges::sort(options.founders, {}, &ListedNode::id);
  auto folder = open_folder(files, options.data_folder, options.log,
                            {.path = {},
                             .vfs = options.sqlite_vfs,
                             .checkpoint_wal_size_bytes = options.limits.checkpoint_wal_size_bytes,
                             .has_checkpoints_beside = true},
                            {options.id, options.founders});
  if (!folder) {
    return std::unexpected(folder.error());
  }
  if (const BootstrapGuard& guard = options.bootstrap_guard; !folder->founding) {
    if (!guard.refusal.empty() && !folder->only_joins) {
      return std::unexpected(guard.refusal);
    }
    if (!guard.rejoin.empty()) {
      options.founders.clear();
      options.join = guard.rejoin;
    }
  }
  return std::make_unique<RunningReplica>(std::move(options), files, std::move(*folder), transport);
}

}  // namespace parley::node
