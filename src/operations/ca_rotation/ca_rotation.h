// CaRotation replaces the cluster's CA while the cluster keeps working (docs/operate/rotate-ca.md).
//
// start() creates the new CA and offers it, including its private key, to every member (see ca_offer.h). Only
// when all members have stored the offer does start() write the rotation record, a cluster record that holds
// the rotation's progress. The rotation never sends the new CA's key again, so a machine that later uses the
// old CA's key to impersonate a member cannot obtain the new key.
//
// The rotation then has three phases: the nodes trust the new CA, switch to it, and stop trusting the old CA.
// Each node's task performs the phase that the record names, and adds the node to the record. The leader
// begins the next phase once the record lists all members. Any two members are therefore at most one phase
// apart, and always accept each other's certificates.
//
// A member that is removed during the rotation may still have the new key. In that case the leader starts
// another rotation instead of recording this one as finished.
//
// run_once() runs on the task's thread. The other methods are thread-safe, and block.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "operations/ca_rotation/rotation_record.h"
#include "operations/cluster/cluster_access.h"
#include "operations/cluster/task.h"

namespace parley::tls {
class CertificateManager;
}

namespace parley::operations {

struct CaRotationSettings {
  std::shared_ptr<tls::CertificateManager> certificate_manager;  // Null if the node runs without TLS.
  // True if the node also accepts unencrypted connections (the `insecure` setting). Such a node refuses to
  // start a CA rotation or to receive the new CA, because the new CA's key could travel unencrypted.
  bool allows_plaintext = false;
  // Closes or replaces the peer connections that use outdated certificates after the trusted CAs have changed
  // (see gateway::PeerTransport::renew_connections()). Returns true once no such connection remains. Only
  // run_once() calls it.
  std::function<bool()> renew_peer_connections = [] { return true; };
};

// The progress of a CA rotation. The message CaRotation in api.proto documents the fields.
struct RotationStatus {
  RotationPhase phase = RotationPhase::none;
  std::vector<base::NodeId> waiting_for;
  std::string fingerprint_hex;
};

class CaRotation final : public Task {
 public:
  // Registers the handler through which this node receives a new CA from another member. Handlers must be
  // registered before the background tasks start, so every node must construct its CaRotation before then.
  CaRotation(ClusterAccess& cluster, CaRotationSettings settings);

  // These implement StartCaRotation and GetCaRotation. Both fail with NO_TLS if the node has no CA. start()
  // begins a rotation, or joins the one that is in progress. Whether start() begins or joins it, the rotation
  // ends with a CA whose key is unknown to every node that was removed before the call.
  [[nodiscard]] base::Result<RotationStatus> start();
  [[nodiscard]] base::Result<RotationStatus> status(node::ReadMode mode = node::ReadMode::linearizable) const;

  [[nodiscard]] std::chrono::milliseconds run_once(const std::stop_token& stop) override;

 private:
  // Returns true if `rotation` is in progress in this cluster, and this node's current CA is either the old
  // or the new CA of that rotation.
  [[nodiscard]] bool is_active(const RotationRecord& rotation) const;
  [[nodiscard]] RotationStatus describe(const RotationRecord& rotation) const;
  // Begins a new rotation: creates a CA, offers it to all members, and writes the new rotation record.
  // `earlier` is the current rotation record, which the new one replaces by compare-and-set.
  [[nodiscard]] base::Result<RotationRecord> begin_after(const RotationRecord& earlier);
  [[nodiscard]] base::Result<void> advance(RotationRecord rotation);
  [[nodiscard]] base::Result<void> begin_next_phase(RotationRecord rotation);
  [[nodiscard]] base::Result<void> perform_step(const RotationRecord& rotation);
  [[nodiscard]] base::Result<void> drop_other_ca();
  void log_failure(const base::Result<void>& result);

  ClusterAccess& cluster_;
  const CaRotationSettings settings_;
  std::string last_warning_;
};

}  // namespace parley::operations
