// StatusPoller periodically requests the status of every node. It uses one thread per node, so that an
// unresponsive node does not delay the others.
//
// latest() is thread-safe. Call add() only on the main thread.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/net/address.h"
#include "cli/demo/ack_times.h"

namespace parley::demo {

enum class Role : std::uint8_t { follower, candidate, leader };

// The cluster's members, as one node reported them.
struct Members {
  std::uint64_t term = 0;
  std::map<int, bool> is_voter;  // By node number. False for a learner.
};

// The status that a node reported about itself.
struct NodeStatus {
  Role role = Role::follower;
  std::uint64_t term = 0;
  std::uint64_t commit_index = 0;
  std::uint64_t applied_index = 0;
  bool writable = false;
  Members members;
};

// Indexed by node number - 1. An element is empty unless the last request to that node succeeded.
using Statuses = std::vector<std::optional<NodeStatus>>;

// Returns the node that claims to be leader in the highest term, or zero if no node does.
[[nodiscard]] int leader_of(const Statuses& statuses);
// Returns the members as reported by the node that leader_of() returns. The result is empty if there is no
// leader.
[[nodiscard]] Members members_of(const Statuses& statuses);

class StatusPoller {
 public:
  StatusPoller(const std::vector<base::Address>& nodes, std::string token);
  ~StatusPoller();
  StatusPoller(const StatusPoller&) = delete;
  StatusPoller& operator=(const StatusPoller&) = delete;

  // Starts polling one more node.
  void add(const base::Address& node);
  [[nodiscard]] Statuses latest() const;

 private:
  void poll_node(std::size_t node, const base::Address& address, const std::stop_token& stop);

  const std::string token_;
  mutable std::mutex mutex_;
  Statuses latest_;  // Guarded by mutex_.
  std::vector<std::jthread> threads_;
};

}  // namespace parley::demo
