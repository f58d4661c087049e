// PeerLinks owns all of this node's outgoing links, and ensures that at most one link to each peer is up. A
// peer is configured either with its node id, or only with an address, as for --join (see
// node/peer/transport.h). Several configured links can therefore lead to the same node.
//
// Used only on the network thread, except for send() and peers_to_wake().
#pragma once

#include <map>
#include <memory>
#include <shared_mutex>
#include <vector>

#include "gateway/peer/peer_context.h"
#include "node/peer/transport.h"

namespace parley::gateway {

class PeerLink;
class PeerQueue;

class PeerLinks {
 public:
  explicit PeerLinks(PeerContext& context);
  ~PeerLinks();
  PeerLinks(const PeerLinks&) = delete;
  PeerLinks& operator=(const PeerLinks&) = delete;

  // Opens and closes links to match `peers`, which must not include this node.
  void set_peers(std::vector<node::PeerAddresses> peers);
  void send_hello();
  void send_queued(const std::vector<base::NodeId>& to);
  // Begins to replace the connections that use outdated certificates. Returns true if none of them remains.
  [[nodiscard]] bool renew_connections();
  void close();

  // Makes `link` the link that carries messages to `peer`. Returns false if `link` was configured with only
  // an address, as for --join, and another link to that peer is already up.
  [[nodiscard]] bool claim(const PeerLink& link, base::NodeId peer);
  [[nodiscard]] bool is_up(base::NodeId peer) const;

  // Queues a message. Returns false if no link to the peer is up, or if the link's queue is full.
  // Thread-safe.
  [[nodiscard]] bool send(base::NodeId to, node::PeerMessage message);
  // Returns the peers for which messages are queued. The caller must then make the network thread call
  // send_queued() for these peers. A peer is not returned again until its queue has been emptied.
  // Thread-safe.
  [[nodiscard]] std::vector<base::NodeId> peers_to_wake();

 private:
  using LinkPtr = std::shared_ptr<PeerLink>;

  void set_links_by_id(std::vector<node::PeerAddresses> peers);
  void set_links_by_address(std::vector<node::PeerAddresses> peers);
  // Removes and returns the link that was configured with only an address and is connected to node `id`.
  // Returns null if there is no such link.
  [[nodiscard]] LinkPtr take_link_by_address(base::NodeId id);
  void rebuild_queue_map();

  PeerContext& context_;
  std::map<base::NodeId, LinkPtr> links_by_id_;
  std::vector<LinkPtr> links_by_address_;
  std::shared_mutex mutex_;
  std::map<base::NodeId, std::shared_ptr<PeerQueue>> queues_;  // Guarded by mutex_.
};

}  // namespace parley::gateway
