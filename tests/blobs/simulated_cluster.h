// Keepers of blobs in virtual time, on faulty disks and lossy links, beside a state that is one map.
// Owned by: a test. One thread.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "blobs/keeper.h"
#include "sim/faulty_file_system.h"
#include "sim/scheduler.h"

namespace parley::blobs::testing {

struct SimulatedCluster;

class SimulatedNode final : private Ports {
 public:
  SimulatedNode(SimulatedCluster& cluster, std::uint32_t id, std::uint32_t count);

  // `action(keeper)` and a step, unless it is down. Dies where its disk's power has failed.
  void act(const std::function<void(Keeper&)>& action);
  void start();
  // As a real node does once it is in contact with the leader.
  void begin_catch_up();
  [[nodiscard]] bool is_ready() const { return keeper_ && !keeper_->is_behind(); }
  void crash();
  void wipe();
  void damage(const Blob& blob);
  [[nodiscard]] bool has(const Blob& blob) const;

  std::unique_ptr<sim::FaultyFileSystem> disk;
  Members view;
  bool is_cut_off = false;
  std::size_t heard_bytes = 0;  // of blobs, also while cut off
  std::string warning;

 private:
  Time now() override;
  const Members& members() override { return view; }
  AskId next_ask() override { return last_ask_ = last_ask_.next(); }
  bool send(base::NodeId to, Message message) override;
  void read_named(unsigned first_shelf) override;
  void warn(const std::string& what) override { warning = what; }

  SimulatedCluster& cluster_;
  std::optional<Keeper> keeper_;
  AskId last_ask_;
  std::uint64_t life_ = 0;
  Time wakes_at_ = Time::max();
};

struct SimulatedCluster {
  SimulatedCluster(std::uint32_t count, std::uint64_t seed);

  [[nodiscard]] Time now() const { return Time(scheduler.now() + std::chrono::hours(1)); }
  void run_for(sim::Duration span);
  // As the service does it: named, put, noted as stored.
  void upload(SimulatedNode& through, const Blob& blob,
              const std::function<void(const base::Result<void>&)>& done);
  void forget(const Blob& blob);
  void tell_change();

  struct Named {
    std::uint64_t file = 0;
    bool is_stored = false;
  };
  sim::Rng rng;
  sim::Scheduler scheduler;
  std::deque<SimulatedNode> nodes;
  std::map<base::BlobHash, Named> state;
  std::uint64_t files = 0;
  std::uint64_t wipes = 0;            // each makes a node a new member
  std::uint64_t trouble_percent = 0;  // of messages and reads are lost, and as many late
};

}  // namespace parley::blobs::testing
