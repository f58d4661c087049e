// PeerNetwork is the interface to the network between the demo's nodes. The demo uses this interface to cut a
// node off from its peers. PeerProxies and NamespaceNetwork implement the interface.
//
// Used only on the main thread.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "base/net/address.h"

namespace parley::demo {

struct NodeAddresses {
  base::Address client;
  base::Address http;
  base::Address peer;             // The address on which the node listens for peers.
  base::Address advertised_peer;  // The address to which its peers connect.
};

// Nodes are numbered from 1.
class PeerNetwork {
 public:
  virtual ~PeerNetwork() = default;
  [[nodiscard]] virtual const NodeAddresses& addresses(int node) const = 0;
  // Returns the wrapper command that runs the node, such as `ip netns exec NAME`. These words are put before
  // the node's command line.
  [[nodiscard]] virtual std::vector<std::string> command_prefix(int node) const = 0;
  // Returns the flags to append to the node's command line.
  [[nodiscard]] virtual std::vector<std::string> extra_flags(int node) const = 0;
  virtual void on_node_started(int node, pid_t process) = 0;
  // Silently blocks all traffic between this node and its peers until heal(). No connection is closed.
  virtual void cut(int node) = 0;
  virtual void heal(int node) = 0;
};

}  // namespace parley::demo
