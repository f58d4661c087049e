// InMemoryTransport connects nodes that run in one test process, through an InMemoryNetwork that the test can
// partition. Messages pass through the real codec. Both classes are thread-safe and must outlive the nodes.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "node/peer/transport.h"

namespace parley::node {

class InMemoryEndpoint;

class InMemoryNetwork {
 public:
  // Silently drops everything that `from` sends to `to`. The connections stay open.
  void cut_one_way(base::NodeId from, base::NodeId to);
  void cut(base::NodeId first, base::NodeId second);
  // Cuts `node` off from all other nodes, in both directions.
  void isolate(base::NodeId node);
  void heal();

 private:
  friend class InMemoryTransport;
  using EndpointPtr = std::shared_ptr<InMemoryEndpoint>;

  void listen(const std::string& address, EndpointPtr endpoint);
  // Closes the endpoint and notifies the other nodes, unless they are cut off from it.
  void close(const EndpointPtr& endpoint);
  [[nodiscard]] EndpointPtr find(const std::string& address) const;
  [[nodiscard]] bool is_cut(base::NodeId from, base::NodeId to) const;

  mutable std::mutex mutex_;
  std::map<std::string, EndpointPtr> endpoints_;
  std::set<std::pair<base::NodeId, base::NodeId>> cut_;
  std::set<base::NodeId> isolated_;
};

class InMemoryTransport final : public Transport {
 public:
  // `address` is the address at which other nodes dial this node.
  InMemoryTransport(InMemoryNetwork& network, std::string address);
  ~InMemoryTransport() override;
  InMemoryTransport(const InMemoryTransport&) = delete;
  InMemoryTransport& operator=(const InMemoryTransport&) = delete;

  void start(Hello hello, PeerHandler& handler) override;
  void stop() override;
  void set_hello(Hello hello) override;
  void set_peers(std::vector<PeerAddresses> peers) override;
  [[nodiscard]] bool send(base::NodeId to, PeerMessage message) override;
  void flush() override {}

 private:
  using EndpointPtr = std::shared_ptr<InMemoryEndpoint>;
  struct Link {
    EndpointPtr to;
    raft::Member peer;
  };
  struct Dial {
    std::chrono::steady_clock::time_point next_at;
    std::size_t next_address = 0;
  };

  // The next three methods require mutex_ to be held.
  [[nodiscard]] bool has_address_of(const PeerAddresses& peer, const EndpointPtr& endpoint) const;
  [[nodiscard]] bool is_configured_peer(base::NodeId id, const EndpointPtr& endpoint) const;
  [[nodiscard]] bool is_linked(const PeerAddresses& peer) const;
  void run();
  void drop_closed_links();
  void dial(std::chrono::steady_clock::time_point now);
  void break_links(const EndpointPtr& endpoint, LinkLoss cause);
  void handle_packet(struct InMemoryPacket& packet);
  [[nodiscard]] bool deliver(const EndpointPtr& to, struct InMemoryPacket packet) const;

  InMemoryNetwork& network_;
  const std::string address_;
  EndpointPtr self_;
  PeerHandler* handler_ = nullptr;

  std::mutex mutex_;  // Guards the next three members.
  Hello hello_;
  std::vector<PeerAddresses> peers_;
  std::map<base::NodeId, Link> links_;

  // Only the transport's thread uses the next two members. `dials_` holds when and at which address to dial
  // each peer next. The key is (id, "") for a peer whose id is known, and otherwise (none, first address).
  // `admitted_` holds the identity of each endpoint whose Hello was accepted.
  std::map<std::pair<base::NodeId, std::string>, Dial> dials_;
  std::map<EndpointPtr, PeerIdentity> admitted_;
  std::jthread thread_;
};

}  // namespace parley::node
