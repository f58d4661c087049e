// SimulatedNetwork connects the simulated nodes in virtual time. It gives the guarantees that
// node/peer/transport.h describes: a connection delivers messages in order and at most once, unless
// delay_and_duplicate() is in effect. During a partition, the nodes get no error at first. Messages just stop
// arriving, until the keepalive timeout closes the connection. A link is the connection from one node to
// another, so two nodes have two links. Not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "node/peer/transport.h"
#include "sim/environment/random.h"
#include "sim/environment/scheduler.h"

namespace parley::sim {

// Returns the fixed address at which the node listens for peers.
[[nodiscard]] std::string peer_address_of(base::NodeId id);

class SimulatedNetwork {
 public:
  SimulatedNetwork(Scheduler& scheduler, Rng rng) : scheduler_(scheduler), rng_(rng) {}

  // Registers a process that has started. `handler` receives its callbacks until close().
  void open(node::Hello hello, node::PeerHandler& handler);
  // Unregisters a process that has ended, and closes all its connections.
  void close(base::NodeId id);
  void set_hello(const node::Hello& hello);
  void set_peers(base::NodeId id, const std::vector<node::PeerAddresses>& peers);
  // A frozen process neither dials nor accepts connections, but its open connections stay open.
  void freeze(base::NodeId id, bool is_frozen);

  [[nodiscard]] bool send(base::NodeId from, base::NodeId to, node::PeerMessage message);
  void flush(base::NodeId from);

  // Cuts the link in one direction. Messages in flight are held back and arrive after heal_all(), unless the
  // keepalive timeout closes the connection first.
  void cut(base::NodeId from, base::NodeId to);
  // Delays the messages on one link by up to `delay_max`, and loses `loss_percent` of the packets. As in TCP,
  // a lost packet is retransmitted later, and holds up all messages behind it.
  void degrade(base::NodeId from, base::NodeId to, Duration delay_max, std::uint64_t loss_percent) {
    quality_.insert_or_assign({from, to}, Quality{.delay_max = delay_max, .loss_percent = loss_percent});
  }
  // Limits one link's send queue. send() returns false while `max_unsent` messages are waiting for flush().
  void limit_send_queue(base::NodeId from, base::NodeId to, std::size_t max_unsent) {
    quality_[{from, to}].max_unsent = max_unsent;
  }
  // Makes messages on one link arrive out of order. The link delivers messages in batches.
  // - In `percent` of the batches, the Raft messages are delayed. In half of these cases they arrive twice:
  //   once on time, and once late.
  // - The same percentage of the snapshot requests and pieces is lost, delayed or duplicated.
  void delay_and_duplicate(base::NodeId from, base::NodeId to, std::uint64_t percent) {
    quality_[{from, to}].late_percent = percent;
  }
  // Resets the connections between two nodes. Messages in flight are lost, and both nodes reconnect at once
  // if they can.
  void reset(base::NodeId one, base::NodeId other);
  // Peers notice a closed connection after a random extra delay of up to `spread`.
  void set_close_notice_spread(Duration spread) { close_notice_spread_ = spread; }
  // Ends all cuts and all other link faults.
  void heal_all();

  // Returns true if both directions have been connected and free of faults, with neither node frozen, since
  // `since`. A reset() after which the nodes reconnect at once does not count as a fault.
  [[nodiscard]] bool is_undisturbed_since(base::NodeId one, base::NodeId other, Time since) const;
  // Returns how many snapshot pieces were lost, delayed or duplicated because of delay_and_duplicate().
  [[nodiscard]] std::uint64_t disturbed_pieces() const { return disturbed_pieces_; }

 private:
  // The ids of the sending node and of the receiving node.
  using Pair = std::pair<base::NodeId, base::NodeId>;
  using Messages = std::vector<node::PeerMessage>;
  // A running process.
  struct Endpoint {
    node::Hello hello;
    node::PeerHandler* handler = nullptr;
    std::uint64_t generation = 0;
    bool is_frozen = false;
    Time thawed_at{0};
    // The nodes that this process dials. The value is true if the process knows that node's id, and false if
    // it knows only the address, from which the simulator has derived the id.
    std::map<base::NodeId, bool> peers{};
  };
  struct Link {
    bool is_up = false;
    std::uint64_t connection = 0;  // Messages that were sent on an earlier connection are dropped.
    node::PeerIdentity from;
    node::PeerIdentity to;
    Time last_arrival{0};
    Time repaired_at{0};  // When the link last connected, or when its last fault ended.
    Messages unsent;
    std::deque<Messages> held;  // Messages that a cut is holding back.
  };

  struct Quality {
    Duration delay_max{0};
    std::uint64_t loss_percent = 0;
    std::size_t max_unsent = 10'000;
    std::uint64_t late_percent = 0;
  };

  [[nodiscard]] Quality quality_of(const Pair& pair) const {
    const auto found = quality_.find(pair);
    return found == quality_.end() ? Quality() : found->second;
  }
  [[nodiscard]] Duration draw_latency(const Pair& pair);
  void dial(const Pair& pair, Duration wait);
  [[nodiscard]] bool connect(const Pair& pair);
  void deliver(const Pair& pair, std::uint64_t connection, Messages messages);
  void deliver_held(const Pair& pair);
  void delay_raft_messages(const Pair& pair, Messages& messages);
  void disturb_snapshot_messages(const Pair& pair, Messages& messages);
  void deliver_late(const Pair& pair, Messages late);
  void disconnect(const Pair& pair, node::LinkLoss reason);
  [[nodiscard]] bool is_cut(const Pair& pair) const {
    return cuts_.contains(pair) || cuts_.contains({pair.second, pair.first});
  }

  Scheduler& scheduler_;
  Rng rng_;
  std::map<base::NodeId, Endpoint> endpoints_;
  std::map<Pair, Link> links_;
  std::map<Pair, std::uint64_t> cuts_;
  std::map<Pair, Quality> quality_;  // Only for links that have a fault.
  Duration close_notice_spread_{0};
  std::uint64_t generations_ = 0;
  std::uint64_t cuts_made_ = 0;
  std::uint64_t disturbed_pieces_ = 0;
};

}  // namespace parley::sim
