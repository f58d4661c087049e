// SimulatedNode is one machine in the simulator. It runs Parley's production code (core loop, applier, state
// machine, log) in virtual time, wired together as in ReplicaComponents but without threads. The node owns a
// disk and at most one running process (ProcessRun). The disk's synced data survives crashes. Not
// thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "node/api/admin_operation.h"
#include "node/api/chat_node.h"
#include "node/storage/data_folder.h"
#include "sim/environment/faulty_file_system.h"
#include "sim/environment/random.h"
#include "sim/environment/sqlite_disk.h"
#include "sim/node/node_context.h"

namespace parley::sim {

enum class CrashKind : std::uint8_t { killed, power_failed };

// The kinds of disk work during which a crash can be injected.
enum class DiskWork : std::uint8_t {
  writes_log,
  compacts_log,
  commits_state,
  receives_snapshot,
  installs_snapshot
};

class SimulatedNode {
 public:
  SimulatedNode(NodeContext context, base::NodeId id, Rng rng);
  ~SimulatedNode();
  SimulatedNode(const SimulatedNode&) = delete;
  SimulatedNode& operator=(const SimulatedNode&) = delete;

  void start();
  // Simulates a start that is cut short by a crash at a random disk operation. The node stays down.
  void crash_during_start(CrashKind kind);
  // Ends the process at once. Its pending requests never get a response.
  void crash(CrashKind kind);
  // Arms a crash for the next time that the node does `work`. The node crashes at disk operation number
  // `operation`, counted from 0 at the start of that work, and restarts shortly afterwards. If `operation` is
  // omitted, a random number is used. If the work takes fewer operations, the crash hits later work. Does
  // nothing if a crash is already armed.
  void crash_during(DiskWork work, CrashKind kind, std::optional<std::uint64_t> operation = std::nullopt);
  // Cancels the crash that crash_during() has armed. Such a crash first stops the simulated disk, and then
  // ends the process. If the disk has already stopped, it is too late to cancel, so this method ends the
  // process and schedules its restart.
  void cancel_pending_crash();
  // Replaces the disk with an empty one. The node must be down.
  void wipe();
  // A copy of the data folder, as a map from path to content.
  using DiskImage = std::map<std::string, std::string>;
  [[nodiscard]] DiskImage copy_disk() const;
  // Replaces the disk with `disk`, a copy that was taken from the member `owner`. The node must be down.
  void restore_disk(const raft::Member& owner, const DiskImage& disk);
  // Pauses the process, like SIGSTOP, until `duration` has passed or thaw() is called.
  void freeze(Duration duration);
  void thaw();
  // Keeps log writes from completing until `duration` has passed.
  void stall_disk(Duration duration);
  // Keeps the apply thread from running until `duration` has passed. The log keeps working.
  void hang_apply_thread(Duration duration) { apply_hangs_until_ = context_.scheduler.now() + duration; }
  void fail_state_sync() { sqlite_disk_->fail_next_sync(); }
  void fill_state_disk(bool is_full) { sqlite_disk_->set_full(is_full); }
  void move_wall_clock(std::chrono::milliseconds by) { wall_offset_ += by; }
  // Sets the speed of the node's monotonic clock. 100 is normal.
  void set_speed(std::int64_t percent) { context_.clock.set_speed(context_.scheduler.now(), percent); }
  // Begins a graceful shutdown, as SIGTERM does. A leader hands over its leadership.
  void prepare_stop();

  // These methods correspond to those of node::ChatNode and node::BlobAccess. `done` is never called if the
  // node is down or crashes first.
  void write(const chat::Command& command, Duration timeout, node::WriteCallback done);
  void read(Duration timeout, node::ReadCallback done);
  void change_cluster(const node::AdminOperation& operation, Duration timeout, node::AdminCallback done);
  void put_blob(const blobs::Blob& blob, Duration timeout, blobs::PutDone done);
  void survey_blobs(Duration timeout, blobs::SurveyDone done);
  // `observer` is called whenever a process of this node publishes its status, except for the first time.
  using StatusObserver = std::function<void(const SimulatedNode&)>;
  void observe_status(StatusObserver observer) { status_observer_ = std::move(observer); }

  [[nodiscard]] base::NodeId id() const { return id_; }
  // Returns how often the node has started.
  [[nodiscard]] std::uint64_t process_runs() const { return process_runs_; }
  // Returns the position of the last snapshot that the node has installed since it started, or none.
  [[nodiscard]] base::Position snapshot_position() const { return snapshot_position_; }
  [[nodiscard]] bool is_running() const { return process_ != nullptr; }
  // Returns the status that the process last published. The node must be running.
  [[nodiscard]] const node::NodeStatus& status() const;
  // Returns status() plus the age of the state and the blob status, which node::Replica adds in production.
  [[nodiscard]] node::NodeStatus full_status() const;
  // Returns true if /readyz would respond with 200 now.
  [[nodiscard]] bool is_ready() const;
  // Returns true if the disk has an intact copy of `blob`.
  [[nodiscard]] bool holds(const blobs::Blob& blob) const;
  // Returns true if an armed crash has fired but the process has not been torn down yet. The disk already
  // rejects all operations, although a rejected write may still leave a part of its bytes in the file.
  [[nodiscard]] bool is_crashing() const {
    return pending_crash_ && pending_crash_->has_begun && disk_->is_dead();
  }
  // The next four methods require a running node.
  [[nodiscard]] const raft::Member& member() const;
  [[nodiscard]] raft::Index log_end() const;
  [[nodiscard]] raft::Index compacted_index() const;
  // Returns the durable position that this node has recorded for `other`, as a log index (rule 14).
  [[nodiscard]] raft::Index known_stored_index(const raft::Member& other) const;
  // Returns the options for opening the node's current state file, so that checkers can inspect it. Also
  // works while the node is down.
  [[nodiscard]] chat::StateOptions state_options() const {
    return {.path = folder_ + "/" + state_file_, .vfs = sqlite_disk_->vfs()};
  }
  // Returns the last applied position that a committed SQLite transaction has written to the state file. To
  // be cheap, this method uses only a SQLite connection that is already open, and returns nullopt if there is
  // none.
  [[nodiscard]] std::optional<base::Position> peek_committed_position() const;

 private:
  class ProcessRun;
  struct PendingCrash {
    DiskWork work;
    CrashKind kind;
    std::optional<std::uint64_t> operation{};
    bool has_begun = false;
  };

  // Called when the process begins `work`. If a crash is armed for that work, this sets the disk operation
  // at which the crash will happen.
  void begin_disk_work(DiskWork work);
  void restart_later();
  // Called when the node learns that it was removed from the cluster. The process exits and never restarts on
  // this disk.
  void on_removed();
  // Called when the node must discard its rolled-back log. The process exits, and the next one empties the
  // data folder and starts as a new incarnation.
  void on_rollback_detected();

  [[nodiscard]] std::expected<node::DataFolder, std::string> open();

  NodeContext context_;
  const base::NodeId id_;
  const std::string folder_;
  Rng rng_;
  std::unique_ptr<FaultyFileSystem> disk_;
  std::unique_ptr<SqliteDisk> sqlite_disk_;
  std::string state_file_;
  base::Position snapshot_position_;
  std::chrono::milliseconds wall_offset_{0};
  Time disk_stalled_until_{0};
  Time apply_hangs_until_{0};
  bool is_removed_ = false;
  std::uint64_t process_runs_ = 0;
  std::optional<PendingCrash> pending_crash_;
  StatusObserver status_observer_;
  std::unique_ptr<ProcessRun> process_;
};

}  // namespace parley::sim
