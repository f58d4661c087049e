#include "node/replica.h"

#include <sodium.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/replica_components.h"
#include "node/storage/data_folder.h"
#include "node/util/random_seed.h"

namespace parley::node {
namespace {

std::int64_t system_unix_ms() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

// Implements ChatNode by passing each request to the component that handles it.
class RunningReplica final : public Replica {
 public:
  RunningReplica(ReplicaOptions options, wal::FileSystem& files, DataFolder folder, Transport& transport)
      : components_(*this, std::move(options), files, std::move(folder), transport) {
    components_.start();
  }
  ~RunningReplica() override { components_.shut_down(ShutdownMode::killed); }
  RunningReplica(const RunningReplica&) = delete;
  RunningReplica& operator=(const RunningReplica&) = delete;

  void stop() override { components_.shut_down(ShutdownMode::graceful); }
  void kill() override { components_.shut_down(ShutdownMode::killed); }

  void write(chat::Command command, Deadline deadline, WriteCallback done) override {
    components_.intake().write(command, deadline, std::move(done));
  }
  void read(ReadMode mode, Deadline deadline, ReadCallback done) override {
    components_.intake().read(mode, deadline, std::move(done));
  }
  [[nodiscard]] std::unique_ptr<Subscription> watch(const WatchStart& start,
                                                    std::shared_ptr<WatchSink> sink) override {
    return components_.watch_hub().watch(start, std::move(sink));
  }
  void search(PendingSearch search) override {
    Searcher* const searcher = components_.searcher();
    searcher != nullptr ? searcher->submit(std::move(search)) : ChatNode::search(std::move(search));
  }
  [[nodiscard]] bool is_online(chat::AccountId account) const override {
    return components_.presence().is_online(account, std::chrono::steady_clock::now());
  }
  void publish_typing(const TypingNotice& notice) override { components_.publish_typing(notice); }
  [[nodiscard]] BlobAccess& blobs() override { return components_.blobs(); }
  [[nodiscard]] BlobRouter& blob_router() override { return components_.blobs(); }
  [[nodiscard]] DirectChannel* direct_channel() override { return &components_.direct_channel(); }
  void call_leader(CallToLeader call, ApiCallback done) override {
    components_.intake().call_leader(std::move(call), std::move(done));
  }
  void set_api_handler(std::weak_ptr<ApiHandler> handler) override {
    components_.call_server().set_handler(std::move(handler));
  }
  void run_admin_operation(AdminOperation operation, Deadline deadline, AdminCallback done) override {
    components_.inbox().post(PendingAdminOperation{std::move(operation), deadline, std::move(done)});
  }
  void back_up(std::shared_ptr<BackupSink> sink) override { components_.backups().start(std::move(sink)); }
  [[nodiscard]] backup::SourceResult open_backup_source(const std::stop_token& stop) override {
    return components_.backups().open_source(stop);
  }
  [[nodiscard]] NodeStatus status() const override { return components_.status(); }
  [[nodiscard]] std::optional<chat::TokenKey> token_key() const override {
    return components_.status_board().token_key();
  }
  [[nodiscard]] std::int64_t server_time_unix_ms() const override {
    return components_.status_board().wall_unix_ms(std::chrono::steady_clock::now());
  }

 private:
  ReplicaComponents components_;
};

}  // namespace

std::expected<std::unique_ptr<Replica>, std::string> Replica::open(ReplicaOptions options,
                                                                   wal::FileSystem& files,
                                                                   Transport& transport) {
  if (sodium_init() < 0) {
    return std::unexpected("cannot initialize libsodium, which is needed for random numbers");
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
  const BootstrapGuard& guard = options.bootstrap_guard;
  const LostLog lost_log = guard.refuses_to_start_after_lost_log ? LostLog::refuse : LostLog::set_state_aside;
  auto folder = open_data_folder(files, options.data_folder, options.log,
                                 {.path = {},
                                  .vfs = options.sqlite_vfs,
                                  .checkpoint_wal_size_bytes = options.limits.checkpoint_wal_size_bytes,
                                  .uses_background_checkpoints = true},
                                 {options.id, options.cluster_list}, {.lost_log = lost_log});
  if (!folder) {
    return std::unexpected(folder.error());
  }
  if (!folder->bootstrap) {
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
