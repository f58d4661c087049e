// ReplicaCorePorts connects the core loop to the other components of a running replica. Most methods queue
// work for another thread.
//
// While the core loop runs, only the core thread calls these methods. CoreLoop's constructor and
// CoreLoop::stop() also call some of them. Those two run before the loop starts and after it has ended, on
// the thread that opens and stops the replica.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/api/status_board.h"
#include "node/apply/reader_pool.h"
#include "node/apply_thread.h"
#include "node/core/core_inbox.h"
#include "node/core/core_ports.h"
#include "node/files/blob_thread.h"
#include "node/marker_writer.h"
#include "node/replica_options.h"
#include "node/request_intake.h"
#include "node/requests/forwarded_call_server.h"
#include "node/requests/freshness.h"
#include "node/snapshot/snapshot_thread.h"
#include "node/storage/data_folder.h"
#include "node/storage/disk_writer.h"
#include "node/storage/free_space_monitor.h"
#include "node/storage/log_fetcher.h"
#include "node/watch/watch_hub.h"

namespace parley::node {

class ReplicaCorePorts final : public CorePorts {
 public:
  struct Parts {
    const ReplicaOptions& options;
    DataFolder& folder;
    Transport& transport;
    DiskWriter& disk;
    LogFetcher& fetcher;
    SnapshotThread& snapshots;
    MarkerWriter& markers;
    const FreeSpaceMonitor& space_monitor;
    ApplyQueue& apply_queue;
    CoreInbox& inbox;
    RequestIntake& intake;
    ReaderPool& readers;
    ForwardedCallServer& call_server;
    const WatchHub& hub;
    BlobThread& blobs;
    StatusBoard& board;
    const Freshness& freshness;
  };

  ReplicaCorePorts(const Parts& parts, Hello first_hello)
      : parts_(parts), first_hello_(std::move(first_hello)) {}

  [[nodiscard]] bool send(base::NodeId to, PeerMessage message) override;
  void flush() override;
  [[nodiscard]] bool store(raft::StorageBatch& batch) override;
  [[nodiscard]] bool compact(const raft::CompactionPoint& point) override;
  [[nodiscard]] bool start_new_segment() override;
  [[nodiscard]] raft::Index compaction_limit_keeping(std::uint64_t size_bytes) override;
  [[nodiscard]] bool submit_snapshot_job(SnapshotJob& job) override;
  [[nodiscard]] bool copy_state(std::uint64_t id, const std::string& file) override;
  [[nodiscard]] std::optional<std::string> check_free_space(std::uint64_t more_bytes) const override;
  [[nodiscard]] bool quarantine_state(base::Position hashed_at) override;
  [[nodiscard]] bool fetch(raft::FetchRequest& request) override;
  [[nodiscard]] bool apply(ApplyBatch& batch) override;
  [[nodiscard]] bool has_watchers() const override;
  [[nodiscard]] bool serve_call(const raft::Member& origin, ForwardCall& forward) override;
  void on_bootstrapped(const raft::BootstrapRecord& record) override;
  void on_removed() override;
  void request_wipe_and_rejoin() override;
  [[nodiscard]] bool record_durable_positions(const std::vector<raft::DurablePosition>& positions) override;
  void set_peers(std::vector<PeerAddresses> peers) override;
  void read_announced_addresses() override;
  void publish_status(NodeStatus status, std::int64_t wall_unix_ms, SteadyTime at) override;
  [[nodiscard]] std::int64_t wall_unix_ms() override;
  [[nodiscard]] BootTime boot_time() override;
  [[nodiscard]] BootstrapSecrets make_bootstrap_secrets() override;

 private:
  const Parts parts_;
  const Hello first_hello_;  // The Hello with which the transport starts.
};

}  // namespace parley::node
