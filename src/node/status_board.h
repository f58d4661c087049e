// StatusBoard: what a node knows of itself and its cluster, for whoever asks; and the lines of the program's
// log that tell of changes. Owned by: the replica. Written by the core thread, read by any.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "chat/token.h"
#include "node/chat_node.h"
#include "node/steady_time.h"
#include "raft/types.h"

namespace parley::node {

class StatusBoard {
 public:
  explicit StatusBoard(base::NodeId self);

  void founded(const raft::Founding& founding);
  // With the wall time that commands are stamped with at `at`.
  void publish(NodeStatus status, std::int64_t wall_unix_ms, SteadyTime at);

  [[nodiscard]] bool is_founded() const { return is_founded_.load(std::memory_order_acquire); }
  [[nodiscard]] bool is_writable() const { return is_writable_.load(std::memory_order_relaxed); }
  [[nodiscard]] NodeStatus status() const;
  [[nodiscard]] base::ClusterId cluster_id() const;
  [[nodiscard]] std::optional<chat::TokenKey> token_key() const;
  [[nodiscard]] std::int64_t wall_unix_ms(SteadyTime now) const;

 private:
  void tell_changes(const NodeStatus& next);
  void log_trouble(const NodeStatus& next, SteadyTime now);

  const std::string name_;  // for the program's log
  std::atomic<bool> is_founded_{false};
  std::atomic<bool> is_writable_{false};
  mutable std::mutex mutex_;  // guards what follows
  NodeStatus status_;
  std::int64_t wall_unix_ms_ = 0;
  SteadyTime at_;
  const SteadyTime started_at_ = at_;
  bool has_warned_ = false;  // about the current trouble
  std::optional<chat::TokenKey> token_key_;
};

}  // namespace parley::node
