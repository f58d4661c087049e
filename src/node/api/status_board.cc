#include "node/api/status_board.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <chrono>
#include <utility>

namespace parley::node {
namespace {

// A node that has just started may not belong to a cluster yet. For this long after its start, the node logs
// this condition as information rather than as a warning. The period is long enough for a member whose data
// was wiped to rejoin without a warning. Rejoining takes a while, because the leader replaces the member's
// old incarnation with the new one only after the old incarnation has been unreachable for five seconds.
constexpr std::chrono::seconds kClusterWaitGracePeriod{15};

}  // namespace

StatusBoard::StatusBoard(base::NodeId self)
    : log_prefix_(fmt::format("node {}", self.value())), published_at_(std::chrono::steady_clock::now()) {}

void StatusBoard::on_bootstrapped(const raft::BootstrapRecord& record) {
  {
    const std::scoped_lock lock(mutex_);
    token_key_ = chat::derive_token_key(record.state_seed);
    status_.cluster_id = record.cluster_id;
  }
  is_bootstrapped_.store(true, std::memory_order_release);
}

void StatusBoard::publish(NodeStatus status, std::int64_t wall_unix_ms, SteadyTime at) {
  is_writable_.store(status.writable, std::memory_order_relaxed);
  is_apply_stalled_.store(status.is_apply_stalled, std::memory_order_relaxed);
  const std::scoped_lock lock(mutex_);
  log_trouble(status, at);
  log_alarm_and_leader(status);
  status_ = std::move(status);
  wall_unix_ms_ = wall_unix_ms;
  published_at_ = at;
}

// Logs each change of the node's current problem (`trouble`), normally as a warning. At a first start, it is
// normal that the node does not belong to a cluster yet, so that problem is logged only as information. It
// becomes a warning once kClusterWaitGracePeriod has passed, unless a leader is sending data to this node.
void StatusBoard::log_trouble(const NodeStatus& next, SteadyTime now) {
  const bool has_changed = next.trouble != status_.trouble;
  const bool is_expected =
      next.cluster_id.is_none() && (now - started_at_ < kClusterWaitGracePeriod || !next.leader.is_none());
  const bool should_warn = !next.trouble.empty() && !is_expected;
  if (should_warn && (has_changed || !has_warned_)) {
    spdlog::warn("{}: {}", log_prefix_, next.trouble);
  } else if (has_changed) {
    spdlog::info("{}: {}", log_prefix_, next.trouble.empty() ? "no problems" : next.trouble);
  }
  has_warned_ = should_warn;
}

void StatusBoard::log_alarm_and_leader(const NodeStatus& next) {
  if (next.alarm != status_.alarm && !next.alarm.empty()) {
    spdlog::error("{}: {}", log_prefix_, next.alarm);
  }
  if (next.leader != status_.leader || next.term != status_.term) {
    if (next.leader.is_none() && !status_.leader.is_none()) {
      spdlog::info("{}: no leader, term {}", log_prefix_, next.term);
    } else if (!next.leader.is_none()) {
      // Scripts such as scripts/run_cluster.sh wait for this line, so its wording must stay the same.
      spdlog::info("{}: node {} leads, term {}", log_prefix_, next.leader.value(), next.term);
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
  return wall_unix_ms_ + std::chrono::duration_cast<std::chrono::milliseconds>(now - published_at_).count();
}

}  // namespace parley::node
