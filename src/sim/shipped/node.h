// ShippedNode: the node that ships, in virtual time: its core loop, its applier, the chat and the log, joined
// as node/replica.cc joins them, without threads. What is on its disks outlives its processes, as far as it
// was synced. Owned by: the run. One thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "node/chat_node.h"
#include "node/cluster_order.h"
#include "node/node_folder.h"
#include "sim/faulty_file_system.h"
#include "sim/random.h"
#include "sim/shipped/sqlite_disk.h"
#include "sim/shipped/world.h"

namespace parley::sim {

enum class Death : std::uint8_t { killed, power_failed };

// What a node does when it dies in the middle of a disk operation.
enum class DiskWork : std::uint8_t {
  writes_log,
  compacts_log,
  commits_state,
  takes_snapshot,
  installs_snapshot
};

class ShippedNode {
 public:
  ShippedNode(ShippedWorld world, base::NodeId id, Rng rng);
  ~ShippedNode();
  ShippedNode(const ShippedNode&) = delete;
  ShippedNode& operator=(const ShippedNode&) = delete;

  void start();
  // The process ends before it runs: a disk operation of its start fails, or the power does.
  void start_in_vain(Death how);
  // Nobody who waits for it is told.
  void die(Death how);
  // One of the disk operations of the next such work is its last, until it starts again: this one, or a drawn
  // one.
  void die_while(DiskWork work, Death how, std::optional<std::uint64_t> operation = std::nullopt);
  // Or not, if it has not come to that.
  void spare();
  // While it is dead: new disks.
  void wipe();
  // What is in its folder, as somebody who copies it finds it; and, while it is dead, that again.
  using Disk = std::map<std::string, std::string>;
  [[nodiscard]] Disk copy_disk() const;
  void put_back(const raft::Member& whose, const Disk& disk);
  void freeze(Duration span);
  void thaw();
  void stall_disk(Duration span);
  void fail_state_sync() { sqlite_disk_->fail_next_sync(); }
  void fill_state_disk(bool is_full) { sqlite_disk_->set_full(is_full); }
  void move_wall_clock(std::chrono::milliseconds by) { wall_offset_ += by; }
  // Of its monotonic clock.
  void set_speed(std::int64_t percent) { world_.clock.set_speed(world_.scheduler.now(), percent); }
  // As SIGTERM does: it hands over what it leads.
  void prepare_stop();

  // As node::ChatNode has them. Without an answer if the process dies first, or does not run.
  void write(const chat::Command& command, Duration limit, node::WriteCallback done);
  void read(Duration limit, node::ReadCallback done);
  void change_cluster(const node::ClusterOrder& order, Duration limit, node::OrderCallback done);
  void put_blob(const blobs::Blob& blob, Duration limit, blobs::PutDone done);
  void survey_blobs(Duration limit, blobs::SurveyDone done);
  // `observer` is called each time that a process of this node publishes its status.
  using StatusObserver = std::function<void(const ShippedNode&)>;
  void observe_status(StatusObserver observer) { status_observer_ = std::move(observer); }

  [[nodiscard]] base::NodeId id() const { return id_; }
  [[nodiscard]] std::uint64_t lives() const { return lives_; }  // on these disks
  [[nodiscard]] bool runs() const { return life_ != nullptr; }
  // As it was told last; of a node that runs.
  [[nodiscard]] const node::NodeStatus& status() const;
  // With the fields that node::Replica adds to the core's status: the age of the state, and blobs.
  [[nodiscard]] node::NodeStatus full_status() const;
  // Whether /readyz would answer 200 now.
  [[nodiscard]] bool is_ready() const;
  // Whether the disk has a good copy of `blob`.
  [[nodiscard]] bool holds(const blobs::Blob& blob) const;
  // Its disk answers no more: what it does until it is gone leaves nothing behind.
  [[nodiscard]] bool is_doomed() const { return doom_ && doom_->has_begun && disk_->is_dead(); }
  // The same as status(): who it is in this life, where its log ends, and what it knows of another's.
  [[nodiscard]] const raft::Member& member() const;
  [[nodiscard]] raft::Index log_end() const;
  [[nodiscard]] raft::Index compacted() const;  // up to here
  [[nodiscard]] raft::Index knows_of(const raft::Member& other) const;
  // For looking at what is on its disk: the live state, of a dead node as it was last.
  [[nodiscard]] chat::StateOptions state_options() const {
    return {.path = folder_ + "/" + state_file_, .vfs = sqlite_disk_->vfs()};
  }

 private:
  class Life;
  struct Doom {
    DiskWork work;
    Death how;
    std::optional<std::uint64_t> operation{};
    bool has_begun = false;
  };

  // It begins such work.
  void meet(DiskWork work);
  void start_again();
  // Its process ends, and no other begins on this disk.
  void was_removed();
  // Its process ends, and another begins on this disk.
  void begins_anew();

  [[nodiscard]] std::expected<node::OpenedFolder, std::string> open();

  ShippedWorld world_;
  const base::NodeId id_;
  const std::string folder_;
  Rng rng_;
  std::unique_ptr<FaultyFileSystem> disk_;
  std::unique_ptr<SqliteDisk> sqlite_disk_;
  std::string state_file_;
  std::chrono::milliseconds wall_offset_{0};
  Time disk_stalled_until_{0};
  bool is_removed_ = false;
  std::uint64_t lives_ = 0;  // on this node's disks
  std::optional<Doom> doom_;
  StatusObserver status_observer_;
  std::unique_ptr<Life> life_;
};

}  // namespace parley::sim
