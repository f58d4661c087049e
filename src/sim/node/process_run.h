// SimulatedNode::ProcessRun is one run of a simulated node's process, from start to exit. It is the
// counterpart of node::ReplicaComponents, node::ReplicaCorePorts and node::ReplicaApplierPorts, with
// scheduler events and random delays in place of threads. Private to SimulatedNode. Not thread-safe.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/ensure.h"
#include "chat/query/reader.h"
#include "node/apply/applier.h"
#include "node/apply/live_state_file.h"
#include "node/core/core_loop.h"
#include "node/storage/data_folder.h"
#include "node/storage/log_write_queue.h"
#include "node/storage/snapshot_files.h"
#include "sim/checkers/state_hash_reader.h"
#include "sim/node/blob_runner.h"
#include "sim/node/simulated_node.h"

namespace parley::sim {

class SimulatedNode::ProcessRun final : public node::CorePorts,
                                        public node::ApplierPorts,
                                        public node::PeerHandler,
                                        public BlobRunner::Process {
 public:
  ProcessRun(SimulatedNode& owner, node::DataFolder folder);

  void begin() {
    context_.network.open(hello(folder_.cluster_id()), *this);
    run_iteration();
    run_applier();
  }
  void freeze(Duration duration);
  void thaw();
  void prepare_stop() { post(node::PrepareStop{}); }
  [[nodiscard]] const raft::Member& member() const { return self_; }
  [[nodiscard]] const node::CoreLoop& loop() const { return loop_; }
  // Returns true while a log write is in progress.
  [[nodiscard]] bool is_writing() const { return !active_log_jobs_.empty(); }
  [[nodiscard]] std::vector<raft::StorageBatch> being_written() const;
  // Carries out the pending log write immediately, so that an injected disk fault can interrupt it.
  void write_until_crash() {
    [[maybe_unused]] const auto interrupted = log_jobs_.run(std::exchange(active_log_jobs_, {}));
  }
  [[nodiscard]] const node::NodeStatus& status() const override { return status_; }
  [[nodiscard]] node::NodeStatus full_status() const;
  [[nodiscard]] std::optional<base::Position> peek_committed_position();
  [[nodiscard]] bool is_frozen() const { return is_frozen_; }
  [[nodiscard]] BlobRunner& blobs() { return blobs_; }
  void write(const chat::Command& command, Duration timeout, node::WriteCallback done);
  void read(node::ReadMode mode, Duration timeout, node::ReadCallback done) override;
  void change_cluster(const node::AdminOperation& operation, Duration timeout, node::AdminCallback done) {
    post(node::PendingAdminOperation{operation, context_.now() + timeout, std::move(done)});
  }

 private:
  using Action = std::move_only_function<void()>;

  // Runs `action` after `delay`, unless this process has ended by then. A frozen process runs it when it
  // thaws.
  void schedule(Duration delay, Action action) override;
  // If an injected crash has interrupted a disk operation, ends this process before any simulated time
  // passes. Call it after running actions, so that a crashed process cannot go on to start another write.
  void end_if_crashing();
  void post(node::CoreEvent event);
  void run_iteration();
  void write_log();
  void finish_writing();
  void delete_obsolete_segments();
  void begin_disk_work_for(const std::vector<node::LogJob>& jobs);
  // Returns true if a log operation succeeded. Aborts the simulation if it failed although no injected crash
  // is in progress.
  template <class Result>
  [[nodiscard]] bool succeeded(const Result& result) const {
    base::ensure(result.has_value() || owner_.is_crashing(),
                 "disk operations succeed unless a fault is injected");
    return result.has_value();
  }
  // Like schedule(), but if the apply thread is hanging when `action` is due, `action` runs after the hang.
  void schedule_on_apply_thread(Duration delay, Action action);
  void run_applier();
  // Passes the hash of a newly committed state to the history checker, which requires equal hashes at equal
  // positions.
  void check_committed_state();
  void answer(node::PendingRead read);
  [[nodiscard]] node::Hello hello(const base::ClusterId& cluster_id) const;
  [[nodiscard]] raft::Core make_core();
  [[nodiscard]] std::uint32_t priority() const { return context_.has_priorities ? self_.id.value() : 0; }

  // These methods implement BlobRunner::Process.
  [[nodiscard]] blobs::Time steady_now() const override { return context_.now(); }
  [[nodiscard]] bool send_now(base::NodeId to, node::PeerMessage message) override {
    const bool is_sent = !owner_.is_crashing() && send(to, std::move(message));
    flush();
    return is_sent;
  }

  // These methods implement PeerHandler.
  [[nodiscard]] std::expected<void, std::string> on_hello(const node::Hello& hello) override;
  void on_refused(base::NodeId peer, const std::string& reason) override {
    post(node::HelloRefused{peer, reason});
  }
  void on_messages(const node::PeerIdentity& from, std::vector<node::PeerMessage> messages) override;
  void on_link_up(const node::PeerIdentity& peer) override {
    admission_.on_link_up(peer);
    blobs_.on_link_changed();
    post(node::LinkUp{peer.member});
  }
  void on_link_down(const raft::Member& peer, node::LinkLoss loss) override {
    admission_.on_link_down(peer);
    blobs_.on_link_changed();
    post(node::LinkDown{peer, loss});
  }

  // These methods implement CorePorts.
  [[nodiscard]] bool send(base::NodeId to, node::PeerMessage message) override;
  void flush() override { context_.network.flush(self_.id); }
  [[nodiscard]] bool store(raft::StorageBatch& batch) override;
  [[nodiscard]] bool compact(const raft::CompactionPoint& point) override;
  [[nodiscard]] bool start_new_segment() override;
  [[nodiscard]] raft::Index compaction_limit_keeping(std::uint64_t size_bytes) override {
    return folder_.log.last_before_newest(size_bytes);
  }
  [[nodiscard]] bool submit_snapshot_job(node::SnapshotJob& job) override;
  [[nodiscard]] bool copy_state(std::uint64_t id, const std::string& file) override;
  [[nodiscard]] bool quarantine_state(base::Position counted_at) override {
    context_.history.report_violation(
        fmt::format("the state of node {} differs from the majority's at position {}", self_.id.value(),
                    counted_at.value()));
    return true;
  }
  [[nodiscard]] bool fetch(raft::FetchRequest& request) override;
  [[nodiscard]] bool apply(node::ApplyBatch& batch) override;
  // A follower defers applying entries only if it has no watchers. Nodes with even ids pretend to have
  // watchers, so that the simulator tests both behaviours.
  [[nodiscard]] bool has_watchers() const override { return self_.id.value() % 2 == 0; }
  [[nodiscard]] bool serve_call(const raft::Member&, node::ForwardCall&) override { return false; }
  void on_bootstrapped(const raft::BootstrapRecord& record) override;
  void on_removed() override { owner_.on_removed(); }
  void request_wipe_and_rejoin() override { owner_.on_rollback_detected(); }
  [[nodiscard]] bool record_durable_positions(const std::vector<raft::DurablePosition>& positions) override {
    queued_log_jobs_.emplace_back(positions);
    write_log();
    return true;
  }
  void set_peers(std::vector<node::PeerAddresses> peers) override {
    context_.network.set_peers(self_.id, peers);
  }
  void read_announced_addresses() override;
  void publish_status(node::NodeStatus status, std::int64_t, node::SteadyTime) override;
  [[nodiscard]] std::int64_t wall_unix_ms() override {
    return (context_.wall_clock() + owner_.wall_offset_).count();
  }
  [[nodiscard]] node::BootTime boot_time() override {
    return node::BootTime(context_.now().time_since_epoch());
  }
  [[nodiscard]] node::BootstrapSecrets make_bootstrap_secrets() override;

  // These methods implement ApplierPorts.
  void deliver_results(node::WriteResults results) override { post(std::move(results)); }
  void send_forward_reply(const node::RemoteWriter& writer, chat::CommandResult result) override {
    static_cast<void>(send(writer.origin.id, node::ForwardReply{writer.forward_id, std::move(result)}));
  }
  void flush_forward_replies() override { flush(); }
  void return_writes(std::vector<node::PendingWritePtr> writes,
                     std::vector<node::RemoteWriter> remote) override {
    post(node::ReturnedWrites{std::move(writes), std::move(remote)});
  }
  void publish(base::Position, std::vector<chat::SharedEvent> events) override {
    context_.history.on_publish(self_.id, events);
  }
  void skip_to(base::Position) override {}
  void submit_read(node::PendingRead read) override {
    schedule(owner_.rng_.between(Duration(20), Duration(300)),
             [this, read = std::move(read)]() mutable { answer(std::move(read)); });
  }
  void report_apply_health(const node::ApplyHealth& trouble) override {
    post(node::ApplyHealthChanged{trouble});
  }
  void on_state_copied(const node::StateCopied& copy) override { post(copy); }
  void on_blobs_changed(base::Position) override { blobs_.on_changed(); }
  void on_state_hashed(const chat::RecomputedHash& state) override { post(node::StateHashComputed{state}); }
  [[nodiscard]] std::expected<std::vector<raft::Entry>, std::string> read_log(base::Position first) override;
  [[nodiscard]] base::ClusterId cluster_id() const override { return cluster_id_; }

  SimulatedNode& owner_;
  NodeContext& context_;
  node::DataFolder folder_;
  const raft::Member self_;
  const std::uint64_t process_id_;
  // Each scheduled action holds a weak pointer to `alive_`. The pointer expires when this ProcessRun is
  // destroyed, and the action then does nothing.
  const std::shared_ptr<const bool> alive_ = std::make_shared<const bool>(true);
  std::uint64_t freezes_ = 0;
  bool is_frozen_ = false;
  bool is_crash_scheduled_ = false;
  std::deque<Action> backlog_;  // Actions that became due while the process was frozen.
  base::ClusterId cluster_id_;
  node::NodeStatus status_;
  std::deque<node::CoreEvent> inbox_;
  bool is_iteration_scheduled_ = false;
  std::uint64_t iterations_ = 0;
  std::vector<node::LogJob> queued_log_jobs_;
  std::vector<node::LogJob> active_log_jobs_;
  node::LogWriteQueue log_jobs_;
  node::SnapshotFiles snapshots_;
  std::deque<node::SnapshotJob> snapshot_jobs_;
  std::deque<node::ApplyBatch> to_apply_;
  std::size_t to_apply_bytes_ = 0;
  std::uint64_t applier_runs_ = 0;
  node::LiveStateFile state_file_;
  std::unique_ptr<chat::Reader> reader_;
  std::uint64_t reader_opening_ = 0;
  StateHashReader hash_reader_{folder_.state_options};
  std::uint64_t hash_reader_opening_ = 0;
  std::uint64_t last_checked_position_ = 0;
  node::Freshness freshness_{[this] { return boot_time(); }};
  node::ApplyProgress progress_;
  node::PeerAdmission admission_;
  BlobRunner blobs_{*this, *owner_.disk_, owner_.folder_, process_id_};
  node::Applier applier_;
  // The seed of the Raft core's random numbers. The constructor of `loop_` takes this seed and a second
  // random value. If both were drawn in its argument list, the compiler would choose the order of the two
  // draws, and a simulation would differ between compilers. This member is initialized first, which fixes the
  // order.
  const std::uint64_t core_seed_;
  node::CoreLoop loop_;
};

}  // namespace parley::sim
