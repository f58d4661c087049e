// ReplicaWatchPorts connects the WatchHub to the other components of a running replica. Thread-safe.
#pragma once

#include <vector>

#include "node/api/status_board.h"
#include "node/peer/online_presence.h"
#include "node/peer/peer_formats.h"
#include "node/peer/transport.h"
#include "node/request_intake.h"
#include "node/requests/freshness.h"
#include "node/watch/watch_hub.h"

namespace parley::node {

class ReplicaWatchPorts final : public WatchHub::Ports {
 public:
  struct Parts {
    RequestIntake& intake;
    Transport& transport;
    const PeerFormats& formats;
    OnlinePresence& presence;
    const StatusBoard& board;
    const Freshness& freshness;
  };

  ReplicaWatchPorts(const Parts& parts, base::NodeId self) : parts_(parts), self_(self) {}

  void read_applied(ReadCallback done) override;
  [[nodiscard]] AsOf as_of() const override;
  [[nodiscard]] bool is_writable() const override;
  void publish_presence(std::vector<chat::AccountId>&& accounts) override;

 private:
  const Parts parts_;
  const base::NodeId self_;
};

}  // namespace parley::node
