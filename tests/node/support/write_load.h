// WriteLoad runs client threads that send numbered messages through all nodes of a TestCluster, and records
// which messages were acknowledged.
//
// Only the test's main thread may call stop() and histories(). The other methods are thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include "tests/node/support/test_cluster.h"

namespace parley::node::testing {

// The bodies of one client's acknowledged messages, in the order in which the client sent them.
struct ClientHistory {
  std::vector<std::string> acknowledged;
};

// Each of the `clients` threads sends messages from `user` to `user` until stop() is called. A client retries
// the same command, at one node after another, until it is acknowledged, and only then sends the next
// message. So a client's acknowledged messages are numbered from 0 without gaps.
class WriteLoad {
 public:
  WriteLoad(std::vector<Replica*> nodes, const TestUser& user, std::uint32_t clients);
  ~WriteLoad() { stop(); }
  WriteLoad(const WriteLoad&) = delete;
  WriteLoad& operator=(const WriteLoad&) = delete;
  void stop();
  // Replaces a node while the clients run. `index` is a position in the constructor's `nodes`, not a node id.
  // Pass null to make the clients skip that node.
  void set_node(std::size_t index, Replica* node);
  [[nodiscard]] std::uint64_t acknowledged() const { return acknowledged_; }
  // Call this only after stop().
  [[nodiscard]] const std::vector<ClientHistory>& histories() const { return histories_; }

 private:
  void run(std::uint32_t client);
  [[nodiscard]] WriteResult send_once(std::uint64_t attempt, const chat::Command& command);

  TestUser user_;
  std::mutex mutex_;  // Guards nodes_. It is held while a write is submitted to a node.
  std::vector<Replica*> nodes_;
  std::vector<ClientHistory> histories_;
  std::atomic<std::uint64_t> acknowledged_{0};
  std::atomic<std::uint64_t> next_number_{1};
  std::atomic<bool> is_stopping_{false};
  std::vector<std::jthread> threads_;
};

}  // namespace parley::node::testing
