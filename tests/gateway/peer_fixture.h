// A PeerTransport on a loopback port that records what it receives, for the tests of peer connections.
#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "gateway/peer/peer_transport.h"

namespace parley::test {

inline raft::Member member(std::uint32_t id, std::uint64_t incarnation = 1) {
  return {base::NodeId(id), base::Incarnation(incarnation)};
}

// Records the transport's callbacks. Of the messages in on_messages(), it keeps only the id of each
// ForwardWrite.
class RecordingHandler : public node::PeerHandler {
 public:
  std::expected<void, std::string> on_hello(const node::Hello& hello) override {
    const std::scoped_lock lock(mutex);
    hellos.push_back(hello);
    if (refused_ids.contains(hello.self.id.value())) {
      return std::unexpected("node " + std::to_string(hello.self.id.value()) + " is not of this cluster");
    }
    return {};
  }
  void on_refused(base::NodeId peer, const std::string& reason) override {
    const std::scoped_lock lock(mutex);
    refusals[peer.value()] = reason;
  }
  void on_messages(const node::PeerIdentity& from, std::vector<node::PeerMessage> messages) override {
    const std::scoped_lock lock(mutex);
    empty_deliveries += messages.empty() ? 1 : 0;
    for (const node::PeerMessage& message : messages) {
      if (const auto* write = std::get_if<node::ForwardWrite>(&message)) {
        received[from.member.id.value()].push_back(write->forward_id);
      }
    }
  }
  void on_link_up(const node::PeerIdentity& peer) override {
    const std::scoped_lock lock(mutex);
    up[peer.member.id.value()] = peer.member;
    ++link_up_count;
  }
  void on_link_down(const raft::Member& peer, node::LinkLoss cause) override {
    const std::scoped_lock lock(mutex);
    up.erase(peer.id.value());
    losses.push_back(cause);
  }

  bool is_up(std::uint32_t id) {
    const std::scoped_lock lock(mutex);
    return up.contains(id);
  }
  std::size_t received_from(std::uint32_t id) {
    const std::scoped_lock lock(mutex);
    return received[id].size();
  }

  std::atomic<int> empty_deliveries = 0;
  std::mutex mutex;
  std::vector<node::Hello> hellos;
  std::set<std::uint32_t> refused_ids;
  std::map<std::uint32_t, std::string> refusals;
  std::map<std::uint32_t, std::vector<std::uint64_t>> received;
  std::map<std::uint32_t, raft::Member> up;
  std::vector<node::LinkLoss> losses;
  int link_up_count = 0;
};

// A PeerTransport that listens on a loopback port, together with the RecordingHandler that receives its
// callbacks.
struct Peer {
  explicit Peer(raft::Member identity, std::uint16_t port = 0, gateway::PeerTransportOptions options = {},
                std::uint64_t process_number = 0)
      : self(identity), process(process_number) {
    options.listen = {"127.0.0.1", port};
    auto listening = gateway::PeerTransport::listen(std::move(options));
    EXPECT_TRUE(listening) << (listening ? "" : listening.error());
    transport = *std::move(listening);
    transport->start(hello(), recorder);
  }
  [[nodiscard]] node::Hello hello() const {
    return {.self = self, .peer_address = address(), .process_run_id = process};
  }
  [[nodiscard]] std::string address() const { return "127.0.0.1:" + std::to_string(transport->port()); }
  // Makes node `id` the only peer to dial. If `id` is 0, the transport accepts whichever node answers at
  // `addresses`.
  void dial(std::uint32_t id, std::vector<std::string> addresses) const {
    transport->set_peers({{base::NodeId(id), std::move(addresses)}});
  }
  [[nodiscard]] bool send(std::uint32_t to, std::uint64_t number, std::size_t size_bytes = 10) const {
    const bool queued = transport->send(
        base::NodeId(to),
        node::ForwardWrite{.forward_id = number, .command = base::Payload(std::string(size_bytes, 'c'))});
    transport->flush();
    return queued;
  }

  raft::Member self;
  std::uint64_t process;
  RecordingHandler recorder;
  std::unique_ptr<gateway::PeerTransport> transport;
};

}  // namespace parley::test
