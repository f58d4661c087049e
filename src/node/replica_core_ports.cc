#include "node/replica_core_ports.h"

#include <sodium.h>

#include <variant>

namespace parley::node {

bool ReplicaCorePorts::send(base::NodeId to, PeerMessage message) {
  return parts_.transport.send(to, std::move(message));
}

void ReplicaCorePorts::flush() { parts_.transport.flush(); }

bool ReplicaCorePorts::store(raft::StorageBatch& batch) { return parts_.disk.store(batch); }

bool ReplicaCorePorts::compact(const raft::CompactionPoint& point) { return parts_.disk.compact(point); }

bool ReplicaCorePorts::start_new_segment() { return parts_.disk.start_new_segment(); }

raft::Index ReplicaCorePorts::compaction_limit_keeping(std::uint64_t size_bytes) {
  return parts_.folder.log.last_before_newest(size_bytes);
}

bool ReplicaCorePorts::submit_snapshot_job(SnapshotJob& job) { return parts_.snapshots.submit(job); }

bool ReplicaCorePorts::copy_state(std::uint64_t id, const std::string& file) {
  return parts_.apply_queue.try_push(CopyState{id, file});
}

std::optional<std::string> ReplicaCorePorts::check_free_space(std::uint64_t more_bytes) const {
  return parts_.space_monitor.check_free_space(more_bytes);
}

bool ReplicaCorePorts::quarantine_state(base::Position hashed_at) {
  return parts_.apply_queue.try_push(QuarantineState{hashed_at});
}

bool ReplicaCorePorts::fetch(raft::FetchRequest& request) { return parts_.fetcher.fetch(request); }

bool ReplicaCorePorts::apply(ApplyBatch& batch) {
  ApplyWork work = std::move(batch);
  if (parts_.apply_queue.try_push(std::move(work))) {
    return true;
  }
  batch = std::move(std::get<ApplyBatch>(work));
  return false;
}

bool ReplicaCorePorts::has_watchers() const { return parts_.hub.is_watched(); }

bool ReplicaCorePorts::serve_call(const raft::Member& origin, ForwardCall& forward) {
  return parts_.call_server.serve(origin, forward);
}

void ReplicaCorePorts::on_bootstrapped(const raft::BootstrapRecord& record) {
  parts_.readers.set_cluster_id(record.cluster_id);
  parts_.board.on_bootstrapped(record);  // The node accepts reads from now on.
  if (parts_.folder.must_join) {
    parts_.markers.start(clear_join_marker);
  }
  // Add the cluster id to this node's Hello. This is not needed if the log had entry 1 at startup, because
  // the first Hello then included the id.
  if (!parts_.folder.bootstrap) {
    Hello hello = first_hello_;
    hello.cluster_id = record.cluster_id;
    parts_.transport.set_hello(std::move(hello));
  }
}

// Writes a marker file, so that the node's next start detects the removal. The peers cannot be relied on for
// that, because they no longer know this node.
void ReplicaCorePorts::on_removed() { parts_.markers.start(write_removed_marker); }

void ReplicaCorePorts::request_wipe_and_rejoin() { parts_.markers.start(write_wipe_marker); }

bool ReplicaCorePorts::record_durable_positions(const std::vector<raft::DurablePosition>& positions) {
  return parts_.disk.record_durable_positions(positions);
}

void ReplicaCorePorts::set_peers(std::vector<PeerAddresses> peers) {
  parts_.transport.set_peers(std::move(peers));
}

void ReplicaCorePorts::read_announced_addresses() {
  parts_.intake.read_applied([this](base::Result<chat::Reader*> reader, const AsOf&) {
    if (!reader) {
      return;
    }
    if (auto nodes = (*reader)->nodes()) {
      parts_.inbox.post(AnnouncedAddressesRead{std::move(*nodes)});
    }
  });
}

void ReplicaCorePorts::publish_status(NodeStatus status, std::int64_t wall_unix_ms, SteadyTime at) {
  parts_.blobs.on_status(status, parts_.freshness.age_ms(parts_.freshness.current_as_of()));
  parts_.board.publish(std::move(status), wall_unix_ms, at);
}

std::int64_t ReplicaCorePorts::wall_unix_ms() { return parts_.options.wall_clock(); }

BootTime ReplicaCorePorts::boot_time() { return parts_.freshness.now(); }

BootstrapSecrets ReplicaCorePorts::make_bootstrap_secrets() {
  BootstrapSecrets secrets{.cluster_id = {}, .state_seed = std::string(32, '\0')};
  randombytes_buf(secrets.cluster_id.bytes.data(), secrets.cluster_id.bytes.size());
  randombytes_buf(secrets.state_seed.data(), secrets.state_seed.size());
  return secrets;
}

}  // namespace parley::node
