// StatusBoard holds the latest status of a node and its cluster, so that other threads can read it without
// involving the core loop. It also logs each change of the leader and of the node's problem
// (`NodeStatus::trouble`), and each new alarm.
//
// Thread-safe. The core thread writes, and any thread may read.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "chat/model/session_token.h"
#include "node/api/chat_node.h"
#include "node/util/steady_time.h"
#include "raft/types.h"

namespace parley::node {

class StatusBoard {
 public:
  explicit StatusBoard(base::NodeId self);

  void on_bootstrapped(const raft::BootstrapRecord& record);
  // Replaces the status. `wall_unix_ms` is the cluster's wall time at the moment `at`.
  void publish(NodeStatus status, std::int64_t wall_unix_ms, SteadyTime at);

  [[nodiscard]] bool is_bootstrapped() const { return is_bootstrapped_.load(std::memory_order_acquire); }
  [[nodiscard]] bool is_writable() const { return is_writable_.load(std::memory_order_relaxed); }
  [[nodiscard]] bool is_apply_stalled() const { return is_apply_stalled_.load(std::memory_order_relaxed); }
  [[nodiscard]] NodeStatus status() const;
  [[nodiscard]] base::ClusterId cluster_id() const;
  [[nodiscard]] std::optional<chat::TokenKey> token_key() const;
  // Returns the last published wall time, advanced by the time that has passed since.
  [[nodiscard]] std::int64_t wall_unix_ms(SteadyTime now) const;

 private:
  void log_alarm_and_leader(const NodeStatus& next);
  void log_trouble(const NodeStatus& next, SteadyTime now);

  const std::string log_prefix_;
  std::atomic<bool> is_bootstrapped_{false};
  std::atomic<bool> is_writable_{false};
  std::atomic<bool> is_apply_stalled_{false};
  mutable std::mutex mutex_;  // Guards the members below.
  NodeStatus status_;
  std::int64_t wall_unix_ms_ = 0;
  SteadyTime published_at_;
  const SteadyTime started_at_ = published_at_;
  // True if the problem that `status_.trouble` describes was already logged as a warning.
  bool has_warned_ = false;
  std::optional<chat::TokenKey> token_key_;
};

}  // namespace parley::node
