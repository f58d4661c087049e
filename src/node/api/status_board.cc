#include "node/api/status_board.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <chrono>
#include <utility>

namespace parley::node {
namespace {

// This is longer than it takes to replace a wiped member, which must first be unreachable for five seconds.
constexpr std::chrono::seconds kExpectedWaitForCluster{15};

}  // namespace

StatusBoard::StatusBoard(base::NodeId self)
    : name_(fmt::format("node {}", self.value())), at_(std::chrono::steady_clock::now()) {}

void StatusBoard::founded(const raft::Founding& founding) {
  {
    const std::scoped_lock lock(mutex_);
    token_key_ = chat::derive_token_key(founding.state_seed);
    status_.cluster_id = founding.cluster_id;
  }
  is_founded_.store(true, std::memory_order_release);
}

void StatusBoard::publish(NodeStatus status, std::int64_t wall_unix_ms, SteadyTime at) {
  is_writable_.store(status.writable, std::memory_order_relaxed);
  const std::scoped_lock lock(mutex_);
  log_trouble(status, at);
  tell_changes(status);
  status_ = std::move(status);
  wall_unix_ms_ = wall_unix_ms;
  at_ = at;
}

// Waiting for a cluster is a normal part of a first start. It becomes a warning only if it lasts and no
// leader is sending this node its data.
void StatusBoard::log_trouble(const NodeStatus& next, SteadyTime now) {
  const bool has_changed = next.trouble != status_.trouble;
  const bool is_expected =
      next.cluster_id.is_none() && (now - started_at_ < kExpectedWaitForCluster || !next.leader.is_none());
  const bool should_warn = !next.trouble.empty() && !is_expected;
  if (should_warn && (has_changed || !has_warned_)) {
    spdlog::warn("{}: {}", name_, next.trouble);
  } else if (has_changed) {
    spdlog::info("{}: {}", name_, next.trouble.empty() ? "all is well" : next.trouble);
  }
  has_warned_ = should_warn;
}

void StatusBoard::tell_changes(const NodeStatus& next) {
  if (next.alarm != status_.alarm && !next.alarm.empty()) {
    spdlog::error("{}: {}", name_, next.alarm);
  }
  if (next.leader != status_.leader || next.term != status_.term) {
    if (next.leader.is_none() && !status_.leader.is_none()) {
      spdlog::info("{}: no leader, term {}", name_, next.term);
    } else if (!next.leader.is_none()) {
      spdlog::info("{}: node {} leads, term {}", name_, next.leader.value(), next.term);
    }
  }
}

NodeStatus StatusBoard::status() const {
  const std::scoped_lock lock(mutex_);
  return status_;
}

base::ClusterId StatusBoard::cluster_id() const {
  const std::scoped_lock lock(mutex_);
  return status_.cluster_id;
}

std::optional<chat::TokenKey> StatusBoard::token_key() const {
  const std::scoped_lock lock(mutex_);
  return token_key_;
}

std::int64_t StatusBoard::wall_unix_ms(SteadyTime now) const {
  const std::scoped_lock lock(mutex_);
  return wall_unix_ms_ + std::chrono::duration_cast<std::chrono::milliseconds>(now - at_).count();
}

}  // namespace parley::node
