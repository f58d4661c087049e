// PeerProxies runs a TCP proxy in front of each node's peer port, inside this process, so that a node can be
// cut off without root privileges. A node's incoming connections pass through its own proxy, and its outgoing
// connections pass through the other nodes' proxies. To block the outgoing ones too, each proxy identifies
// the connecting node by the process that owns the other end of the connection.
//
// A cut behaves like an unplugged cable: no data passes and no connection is closed. Data that was in transit
// arrives after the cut is healed.
//
// An internal thread forwards the data. Call the public methods only on the main thread.
#pragma once

#include <poll.h>

#include <array>
#include <cstddef>
#include <expected>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "cli/demo/peer_network.h"

namespace parley::demo {

class PeerProxies final : public PeerNetwork {
 public:
  // The caller must set the client, http and peer addresses in `nodes`. This function opens a proxy for each
  // node, and stores the proxy's address as that node's `advertised_peer`.
  [[nodiscard]] static std::expected<std::unique_ptr<PeerProxies>, std::string> open(
      std::vector<NodeAddresses> nodes);
  ~PeerProxies() override;
  PeerProxies(const PeerProxies&) = delete;
  PeerProxies& operator=(const PeerProxies&) = delete;

  [[nodiscard]] const NodeAddresses& addresses(int node) const override;
  [[nodiscard]] std::vector<std::string> command_prefix(int) const override { return {}; }
  [[nodiscard]] std::vector<std::string> extra_flags(int node) const override;
  void on_node_started(int node, pid_t process) override;
  void cut(int node) override;
  void heal(int node) override;

 private:
  // The buffer for one direction of a link. The proxy reads from the source socket only while the buffer is
  // empty.
  struct Buffer {
    std::string bytes;
    std::size_t sent_bytes = 0;
    [[nodiscard]] bool is_empty() const { return sent_bytes == bytes.size(); }
  };
  // One proxied connection between two nodes.
  struct Link {
    int dialer = 0;  // The node that opened the connection.
    int target = 0;  // The node whose proxy accepted the connection.
    // The sockets to the dialer and to the target. The second is -1 until the proxy connects to the target.
    std::array<int, 2> sockets = {-1, -1};
    std::array<Buffer, 2> buffers;  // buffers[i] holds the data that was read from sockets[i].
  };

  explicit PeerProxies(std::vector<NodeAddresses> nodes) : nodes_(std::move(nodes)) {}
  void run(const std::stop_token& stop);
  void accept(int target_node);
  [[nodiscard]] bool is_cut(const Link& link) const;
  // Forwards data in both directions. `ready` holds the sockets' poll events. Returns false if the link has
  // ended.
  [[nodiscard]] bool pump(Link& link, const std::array<short, 2>& ready) const;
  [[nodiscard]] static bool is_abandoned(const Link& link);
  [[nodiscard]] bool connect(Link& link) const;
  static void close(const Link& link);

  std::vector<NodeAddresses> nodes_;
  std::vector<int> listeners_;  // Listening sockets, indexed by node number - 1.
  int wake_fd_ = -1;
  std::list<Link> links_;  // Used only on the proxy thread.
  mutable std::mutex mutex_;
  std::map<pid_t, int> processes_;  // Node numbers by process id. Guarded by mutex_.
  std::set<int> cut_off_;           // The nodes that are cut off. Guarded by mutex_.
  std::jthread thread_;
};

}  // namespace parley::demo
