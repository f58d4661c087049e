// CorePorts is the interface through which the core loop acts on the rest of the node. ReplicaCorePorts
// implements it with threads. The simulator implements it with scheduled events. No method blocks. Called
// only on the core thread.
#pragma once

#include <cstdint>
#include <vector>

#include "node/api/chat_node.h"
#include "node/core/apply_work.h"
#include "node/membership/bootstrapper.h"
#include "node/peer/transport.h"
#include "node/snapshot/snapshot_ports.h"
#include "node/util/boot_time.h"
#include "node/util/steady_time.h"
#include "raft/core.h"

namespace parley::node {

class CorePorts : public SnapshotPorts {
 public:
  // Sends the queued peer messages. It is called once in each loop iteration.
  virtual void flush() = 0;
  [[nodiscard]] virtual bool store(raft::StorageBatch& batch) = 0;
  [[nodiscard]] virtual bool fetch(raft::FetchRequest& request) = 0;
  // Queues the batch for the apply thread. Returns false, and leaves `batch` unchanged, if the queue is full.
  [[nodiscard]] virtual bool apply(ApplyBatch& batch) = 0;
  // Returns true if this node has open watches, in which case committed entries must be applied without
  // delay.
  [[nodiscard]] virtual bool has_watchers() const = 0;
  // Passes a peer's call to another thread to be answered. Returns false, and leaves `forward` unchanged, if
  // too many calls are in progress.
  [[nodiscard]] virtual bool serve_call(const raft::Member& origin, ForwardCall& forward) = 0;
  // Called once: when entry 1 has been stored, or at startup if the log already has it.
  virtual void on_bootstrapped(const raft::BootstrapRecord& record) = 0;
  // Called once, when this node learns that it was permanently removed from the cluster.
  virtual void on_removed() = 0;
  // Called once, when this node's log has lost acknowledged entries and the cluster no longer depends on that
  // log. The node must then restart, and delete its log and state (rule 14).
  virtual void request_wipe_and_rejoin() = 0;
  // Writes the members' durable positions to this node's log (rule 14). A member's durable position says how
  // far that member's own log is known to be synced. Returns false if the caller must retry later.
  [[nodiscard]] virtual bool record_durable_positions(
      const std::vector<raft::DurablePosition>& positions) = 0;
  virtual void set_peers(std::vector<PeerAddresses> peers) = 0;
  // Each node announces its addresses by writing them to the state (see AddressAnnouncer). This method starts
  // reading those addresses. If the read succeeds, the core loop receives an AnnouncedAddressesRead event.
  virtual void read_announced_addresses() = 0;
  // Makes `status` available to the node's other threads. `wall_unix_ms` is this node's estimate of the
  // cluster's wall time at the moment `at`.
  virtual void publish_status(NodeStatus status, std::int64_t wall_unix_ms, SteadyTime at) = 0;
  // Reads the node's wall clock. The core loop never reads a clock directly.
  [[nodiscard]] virtual std::int64_t wall_unix_ms() = 0;
  // Reads a clock that keeps running while the machine is suspended. It measures the age of stale reads.
  [[nodiscard]] virtual BootTime boot_time() = 0;
  // Makes the apply thread stop using this node's state, whose hash differed from the majority's at position
  // `hashed_at` (rule 13). Returns false if the caller must retry later.
  [[nodiscard]] virtual bool quarantine_state(base::Position hashed_at) = 0;
  // Returns the random values for a new cluster: its id, and the seed from which the state derives the key
  // for session tokens.
  [[nodiscard]] virtual BootstrapSecrets make_bootstrap_secrets() = 0;
};

}  // namespace parley::node
