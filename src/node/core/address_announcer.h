// AddressAnnouncer keeps this node's addresses in the replicated state, where peers and clients look them up.
// It periodically requests a read of the addresses in the state. If this node's addresses are missing or
// outdated there, the announcer submits an AnnounceNode command like any client's write.
//
// Passive. Used only on the core thread.
#pragma once

#include <memory>

#include "chat/commands/command.h"
#include "node/core/core_ports.h"
#include "node/core/peer_directory.h"
#include "node/requests/pending_requests.h"
#include "node/requests/write_forwarding.h"

namespace parley::node {

class AddressAnnouncer {
 public:
  AddressAnnouncer(chat::AnnounceNode own, const PeerDirectory& peers, WriteForwarder& writes,
                   CorePorts& ports, std::shared_ptr<Permits> write_permits, SteadyTime now);

  // Starts reading the announced addresses, if a check is due.
  void tick(SteadyTime now);
  // Submits AnnounceNode if the state lacks this node's current addresses. Call this once the PeerDirectory
  // has received the addresses that tick() started to read.
  void announce_if_outdated(SteadyTime now);

 private:
  const chat::AnnounceNode own_;
  const PeerDirectory& peers_;
  WriteForwarder& writes_;
  CorePorts& ports_;
  const std::shared_ptr<Permits> write_permits_;
  const SteadyTime started_at_;
  SteadyTime next_check_;
  SteadyTime announce_deadline_;  // No new announcement is submitted before this time.
};

}  // namespace parley::node
