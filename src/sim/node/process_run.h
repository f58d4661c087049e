// SimulatedNode::ProcessRun is one run of a simulated node's process, from start to exit. It is the
// counterpart of RunningReplica in node/replica.cc, with scheduler events and random delays in place of
// threads. Private to SimulatedNode. Not thread-safe.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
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

class ShippedNode::Life final : public node::CorePorts,
                                public node::ApplyOutlet,
                                public node::PeerHandler,
                                public BlobRunner::Process {
 public:
  Life(ShippedNode& home, node::OpenedFolder folder);

  void begin() {
    world_.links.open(hello(folder_.cluster_id()), *this);
    take_turn();
    work();
  }
  void freeze(Duration span);
  void thaw();
  void prepare_stop() { post(node::PrepareStop{}); }
  [[nodiscard]] const raft::Member& member() const { return self_; }
  [[nodiscard]] const node::CoreLoop& loop() const { return loop_; }
  // Returns true while a log write is in progress.
  [[nodiscard]] bool is_writing() const { return !writing_.empty(); }
  [[nodiscard]] std::vector<raft::StorageBatch> being_written() const;
  // Runs the log write in progress right now, so that an injected disk fault can interrupt it.
  void write_in_vain() { [[maybe_unused]] const auto cut_short = log_jobs_.run(std::exchange(writing_, {})); }
  [[nodiscard]] const node::NodeStatus& status() const override { return status_; }
  [[nodiscard]] node::NodeStatus full_status() const;
  [[nodiscard]] bool is_frozen() const { return is_frozen_; }
  [[nodiscard]] BlobRunner& blobs() { return blobs_; }
  void write(const chat::Command& command, Duration limit, node::WriteCallback done);
  void read(node::ReadMode mode, Duration limit, node::ReadCallback done) override;
  void change_cluster(const node::ClusterOrder& order, Duration limit, node::OrderCallback done) {
    post(node::PendingOrder{order, world_.now() + limit, std::move(done)});
  }

 private:
  using Action = std::move_only_function<void()>;

  // Runs `action` after `delay`, unless this process has ended by then. A frozen process runs it when it
  // thaws.
  void later(Duration delay, Action action) override;
  void post(node::CoreEvent event);
  void take_turn();
  void write_log();
  void finish_writing();
  void meet_end_in(const std::vector<node::LogJob>& jobs);
  // Returns true if a log operation succeeded. A failure is allowed only if an injected crash has fired.
  template <class Result>
  [[nodiscard]] bool works(const Result& result) const {
    base::ensure(result.has_value() || home_.is_doomed(), "the disk works as long as no fault is injected");
    return result.has_value();
  }
  void work();
  // Passes the hash of a newly committed state to the history checker, which requires equal hashes at equal
  // positions.
  void compare_state();
  void answer(node::PendingRead read);
  [[nodiscard]] node::Hello hello(const base::ClusterId& cluster_id) const;
  [[nodiscard]] raft::Core make_core();
  [[nodiscard]] std::uint32_t priority() const { return world_.has_priorities ? self_.id.value() : 0; }

  // BlobRunner::Process
  [[nodiscard]] blobs::Time steady_now() const override { return world_.now(); }
  [[nodiscard]] bool send_now(base::NodeId to, node::PeerMessage message) override {
    const bool is_sent = !home_.is_doomed() && send(to, std::move(message));
    flush();
    return is_sent;
  }

  // PeerHandler
  [[nodiscard]] std::expected<void, std::string> on_hello(const node::Hello& hello) override;
  void on_refused(base::NodeId peer, const std::string& reason) override {
    post(node::Refused{peer, reason});
  }
  void on_messages(const node::Speaker& from, std::vector<node::PeerMessage> messages) override;
  void on_link_up(const node::Speaker& peer) override {
    admission_.link_up(peer);
    blobs_.on_link_changed();
    post(node::LinkUp{peer.member});
  }
  void on_link_down(const raft::Member& peer, node::LinkLoss why) override {
    admission_.link_down(peer);
    blobs_.on_link_changed();
    post(node::LinkDown{peer, why});
  }

  // CorePorts
  [[nodiscard]] bool send(base::NodeId to, node::PeerMessage message) override;
  void flush() override { world_.links.flush(self_.id); }
  [[nodiscard]] bool store(raft::StorageBatch& batch) override;
  [[nodiscard]] bool compact(const raft::CompactionPoint& point) override;
  [[nodiscard]] raft::Index last_before_newest(std::uint64_t size_bytes) override {
    return folder_.log.last_before_newest(size_bytes);
  }
  [[nodiscard]] bool work_on_snapshot(node::SnapshotJob& job) override;
  [[nodiscard]] bool copy_state(std::uint64_t id, const std::string& file) override;
  [[nodiscard]] bool give_up_state(base::Position counted_at) override {
    world_.history.report(
        fmt::format("node {} has other rows than most as of {}", self_.id.value(), counted_at.value()));
    return true;
  }
  [[nodiscard]] bool fetch(raft::FetchRequest& request) override;
  [[nodiscard]] bool apply(node::ApplyBatch& batch) override;
  // Nodes with even ids pretend to have watchers, so that a run mixes nodes that apply entries at once with
  // nodes that defer applying.
  [[nodiscard]] bool is_watched() const override { return self_.id.value() % 2 == 0; }
  [[nodiscard]] bool serve_call(const raft::Member&, node::ForwardCall&) override { return false; }
  void founded(const raft::Founding& founding) override;
  void removed() override { home_.was_removed(); }
  void begin_anew() override { home_.begins_anew(); }
  [[nodiscard]] bool remember(const std::vector<raft::StoredPlace>& places) override {
    waiting_.emplace_back(places);
    write_log();
    return true;
  }
  void set_peers(std::vector<node::PeerAddresses> peers) override { world_.links.set_peers(self_.id, peers); }
  void ask_nodes() override;
  void publish(node::NodeStatus status, std::int64_t, node::SteadyTime) override;
  [[nodiscard]] std::int64_t wall_unix_ms() override {
    return (world_.wall_clock() + home_.wall_offset_).count();
  }
  [[nodiscard]] node::BootTime boot_time() override {
    return node::BootTime(world_.now().time_since_epoch());
  }
  [[nodiscard]] node::FoundingSecrets make_secrets() override;

  // ApplyOutlet
  void answer(node::WriteResults results) override { post(std::move(results)); }
  void reply(const node::RemoteWriter& writer, chat::CommandResult result) override {
    static_cast<void>(send(writer.origin.id, node::ForwardReply{writer.forward_id, std::move(result)}));
  }
  void replied() override { flush(); }
  void give_back(std::vector<node::PendingWritePtr> writes, std::vector<node::RemoteWriter> remote) override {
    post(node::GivenBack{std::move(writes), std::move(remote)});
  }
  void publish(base::Position, std::vector<chat::SharedEvent> events) override {
    world_.history.publishes(self_.id, events);
  }
  void skip_to(base::Position) override {}
  void read(node::PendingRead read) override {
    later(home_.rng_.between(Duration(20), Duration(300)),
          [this, read = std::move(read)]() mutable { answer(std::move(read)); });
  }
  void cannot_apply(const node::ApplyTrouble& trouble) override { post(node::CannotApply{trouble}); }
  void copied(const node::StateCopied& copy) override { post(copy); }
  void blobs_changed(base::Position) override { blobs_.on_changed(); }
  void counted(const chat::CountedState& state) override { post(node::StateCounted{state}); }
  [[nodiscard]] std::expected<std::vector<raft::Entry>, std::string> read_log(base::Position first) override;
  [[nodiscard]] base::ClusterId cluster_id() const override { return cluster_id_; }

  ShippedNode& home_;
  ShippedWorld& world_;
  node::OpenedFolder folder_;
  const raft::Member self_;
  const std::uint64_t process_;
  // Scheduled actions hold a weak pointer to this, and do nothing once the process is destroyed.
  const std::shared_ptr<const bool> alive_ = std::make_shared<const bool>(true);
  std::uint64_t freezes_ = 0;
  bool is_frozen_ = false;
  bool is_ending_ = false;
  std::deque<Action> backlog_;  // Actions that became due while the process was frozen.
  base::ClusterId cluster_id_;
  node::NodeStatus status_;
  std::deque<node::CoreEvent> inbox_;
  bool has_turn_ = false;
  std::uint64_t turns_ = 0;
  std::vector<node::LogJob> waiting_;
  std::vector<node::LogJob> writing_;
  node::LogJobs log_jobs_;
  node::SnapshotFiles snapshots_;
  std::deque<node::SnapshotJob> snapshot_jobs_;
  std::deque<node::ApplyBatch> to_apply_;
  std::size_t to_apply_bytes_ = 0;
  std::uint64_t works_ = 0;
  node::StateFile state_file_;
  std::unique_ptr<chat::Reader> reader_;
  std::uint64_t reader_opening_ = 0;
  StateLook state_look_{folder_.state_options};
  std::uint64_t look_opening_ = 0;
  std::uint64_t compared_ = 0;
  node::Freshness freshness_{[this] { return boot_time(); }};
  node::ApplyProgress progress_;
  node::Admission admission_;
  BlobRunner blobs_{*this, *home_.disk_, home_.folder_, process_};
  node::Applier applier_;
  node::CoreLoop loop_;
};

}  // namespace parley::sim
