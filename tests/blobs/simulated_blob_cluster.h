// Runs the BlobService of several nodes in virtual time, with faulty disks and lossy links. There is no Raft:
// one map, which all nodes share, stands in for the replicated state. Everything runs on the test's thread.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "blobs/blob_service.h"
#include "sim/environment/faulty_file_system.h"
#include "sim/environment/scheduler.h"

namespace parley::blobs::testing {

struct SimulatedCluster;

class SimulatedNode final : private Environment {
 public:
  SimulatedNode(SimulatedCluster& cluster, std::uint32_t id, std::uint32_t count);

  // Runs `action` on the node's BlobService, calls step(), and schedules the next step. Does nothing if the
  // node is down. The node crashes if an injected fault has killed its disk.
  void with_service(const std::function<void(BlobService&)>& action);
  void start();
  // Starts the catch-up, as a real node does once it is in contact with the leader.
  void begin_catch_up();
  [[nodiscard]] bool is_ready() const { return service_ && !service_->is_behind(); }
  void crash();
  void wipe();
  // Flips one bit in this node's copy of `blob`, if the node has an intact copy.
  void damage(const Blob& blob);
  [[nodiscard]] bool has(const Blob& blob) const;
  // Returns the contents of the node's journal files, from which a restart would restore blobs.
  [[nodiscard]] std::string journals() const;

  std::unique_ptr<sim::FaultyFileSystem> disk;
  Members view;
  bool is_cut_off = false;
  sim::Duration write_delay{100};       // How long a disk job takes while `fault_percent` is 0.
  std::size_t incoming_blob_bytes = 0;  // Blob bytes sent to this node, including those that were lost.
  std::string warning;

 private:
  Time now() override;
  const Members& members() override { return view; }
  CorrelationId next_correlation_id() override { return last_request_id_ = last_request_id_.next(); }
  bool send(base::NodeId to, Message message) override;
  void read_referenced_blobs(unsigned first_bucket) override;
  void warn(const std::string& text) override { warning = text; }
  // Runs `job` after `delay`, unless the node's current process run has ended by then.
  void run_later(sim::Duration delay, Job job);
  // Implements RunJob (see write_queue.h): runs `work` after a delay, and afterwards `then`.
  void run_job(Job work, Job then);

  SimulatedCluster& cluster_;
  std::optional<BlobService> service_;
  CorrelationId last_request_id_;
  std::uint64_t process_run_ = 0;
  Time wakes_at_ = Time::max();
};

struct SimulatedCluster {
  SimulatedCluster(std::uint32_t count, std::uint64_t seed);

  [[nodiscard]] Time now() const { return Time(scheduler.now() + std::chrono::hours(1)); }
  void run_for(sim::Duration span);
  // Uploads `blob` in the same steps as the service layer (rule 20): adds the blob's hash to the state,
  // replicates the blob, and marks the blob as stored.
  void upload(SimulatedNode& node, const Blob& blob,
              const std::function<void(const base::Result<void>&)>& done);
  // Removes `blob` from the state, as the deletion of its file would.
  void delete_from_state(const Blob& blob);
  // Notifies each node, after a random delay, that the state has changed.
  void notify_state_changed();

  struct BlobRow {
    std::uint64_t file = 0;
    bool is_stored = false;
  };
  sim::Rng rng;
  sim::Scheduler scheduler;
  std::deque<SimulatedNode> nodes;
  std::map<base::BlobHash, BlobRow> state;
  std::uint64_t files = 0;
  std::uint64_t wipes = 0;    // Counts wipes, each of which changes the membership.
  std::uint64_t replays = 0;  // Counts the starts that found a non-empty journal file.
  // The chance that a message or a read of the state is lost. With the same chance, a delivery takes up to
  // 4 s instead of up to 20 ms.
  std::uint64_t fault_percent = 0;
};

}  // namespace parley::blobs::testing
