#include "node/replica_watch_ports.h"

#include <chrono>
#include <utility>

namespace parley::node {

void ReplicaWatchPorts::read_applied(ReadCallback done) { parts_.intake.read_applied(std::move(done)); }

AsOf ReplicaWatchPorts::as_of() const {
  return {.position = {},
          .age_ms = parts_.freshness.age_ms(parts_.freshness.current_as_of()),
          .cluster_id = parts_.board.cluster_id()};
}

bool ReplicaWatchPorts::is_writable() const { return parts_.board.is_writable(); }

void ReplicaWatchPorts::publish_presence(std::vector<chat::AccountId>&& accounts) {
  if (accounts.empty()) {
    return;
  }
  for (const base::NodeId peer : parts_.formats.peers_supporting(chat::StateFormat::v2_rooms)) {
    [[maybe_unused]] const bool sent = parts_.transport.send(peer, Presence{accounts});
  }
  parts_.transport.flush();
  parts_.presence.update(self_, {std::move(accounts)}, std::chrono::steady_clock::now());
}

}  // namespace parley::node
