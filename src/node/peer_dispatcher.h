// PeerDispatcher receives the transport's events for a replica. It checks each Hello with PeerAdmission, and
// passes the peers' messages on to the core loop, the blob thread, OnlinePresence, the watch hub and the
// direct channel. Called on the transport's threads.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "node/core/core_inbox.h"
#include "node/files/blob_thread.h"
#include "node/membership/peer_admission.h"
#include "node/peer/online_presence.h"
#include "node/peer/peer_formats.h"
#include "node/peer/transport.h"
#include "node/replica_direct_channel.h"
#include "node/request_intake.h"
#include "node/watch/watch_hub.h"

namespace parley::node {

class PeerDispatcher final : public PeerHandler {
 public:
  struct Parts {
    PeerAdmission& admission;
    PeerFormats& formats;
    OnlinePresence& presence;
    WatchHub& hub;
    BlobThread& blobs;
    ReplicaDirectChannel& direct;
    RequestIntake& intake;
    CoreInbox& inbox;
  };

  PeerDispatcher(const Parts& parts, base::NodeId self) : parts_(parts), self_(self) {}

  [[nodiscard]] std::expected<void, std::string> on_hello(const Hello& hello) override;
  void on_messages(const PeerIdentity& from, std::vector<PeerMessage> messages) override;
  void on_link_up(const PeerIdentity& peer) override;
  void on_link_down(const raft::Member& peer, LinkLoss cause) override;
  void on_refused(base::NodeId peer, const std::string& reason) override;

 private:
  const Parts parts_;
  const base::NodeId self_;
};

}  // namespace parley::node
