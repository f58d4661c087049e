// BootstrapDriver gets entry 1 into this node's log (docs/protocol.md, rule 1). It carries out the
// Bootstrapper's decisions to create, accept and offer the entry. A node that joins later receives the entry
// through replication or in a snapshot instead.
//
// Passive. Used only on the core thread.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "node/core/core_loop_options.h"
#include "node/core/core_ports.h"
#include "node/log/raft_log.h"
#include "node/membership/bootstrapper.h"

namespace parley::node {

class BootstrapDriver {
 public:
  // `record` is the content of entry 1, if the log has it.
  BootstrapDriver(RaftLog& log, CorePorts& ports, const CoreLoopOptions& options,
                  std::optional<raft::BootstrapRecord> record, SteadyTime now);

  void on_hello(const Hello& hello) { bootstrapper_.on_hello(hello); }
  void on_link_up(const raft::Member& peer) { bootstrapper_.on_accepted_by(peer); }
  void on_link_down(const raft::Member& peer) { bootstrapper_.on_link_down(peer); }
  void on_rejected_by(base::NodeId peer, std::string reason) {
    bootstrapper_.on_rejected_by(peer, std::move(reason));
  }
  void on_offer(BootstrapOffer offer);
  // Takes entry 1 from an append request, if this node lacks it. Returns false if the request has an entry 1
  // that this node must not store. The caller must then drop the request.
  [[nodiscard]] bool on_append(const raft::AppendRequest& append);
  // Takes entry 1 from a received snapshot, if this node lacks it.
  void on_snapshot(const raft::BootstrapRecord& record);
  // Creates entry 1 if this node should do so now, and sends a BootstrapOffer to each node for which an offer
  // is due.
  void tick(SteadyTime now);
  // Completes the bootstrap if entry 1 has reached the disk. Returns true only on the call that completes it.
  // The rest of the node must not use entry 1 before then.
  [[nodiscard]] bool try_finish();

  // Returns true if entry 1 is on this node's disk.
  [[nodiscard]] bool is_bootstrapped() const { return bootstrapper_.is_bootstrapped(); }
  // Returns entry 1, which may not be on disk yet.
  [[nodiscard]] const std::optional<raft::BootstrapRecord>& record() const { return record_; }
  [[nodiscard]] const Bootstrapper& bootstrapper() const { return bootstrapper_; }

 private:
  void maybe_create_record(SteadyTime now);

  RaftLog& log_;
  CorePorts& ports_;
  const CoreLoopOptions& options_;
  const SteadyTime started_at_;
  Bootstrapper bootstrapper_;
  std::optional<raft::BootstrapRecord> record_;
};

}  // namespace parley::node
