#include "operations/integrations/delivery_monitor.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

namespace parley::operations {
namespace {

void copy_gauges(const delivery::KindStats& stats, service::DeliveryMetrics::Kind& out) {
  out.receivers = stats.receivers;
  out.failing = stats.failing;
  out.queued = stats.queued;
}

}  // namespace

void DeliveryMonitor::count(chat::ReceiverKind kind, delivery::Outcome outcome) {
  const std::scoped_lock lock(mutex_);
  const bool is_push = kind == chat::ReceiverKind::push;
  service::DeliveryMetrics::Kind& totals = is_push ? totals_.push : totals_.webhook;
  switch (outcome) {
    case delivery::Outcome::delivered:
      ++totals.delivered;
      break;
    case delivery::Outcome::skipped:
      ++totals.skipped;
      break;
    case delivery::Outcome::failed:
    case delivery::Outcome::message_refused:
      ++totals.failed;
      unlogged_failed_pushes_ += is_push ? 1U : 0U;
      break;
  }
}

void DeliveryMonitor::update(delivery::Stats stats, std::int64_t steady_ms) {
  const std::scoped_lock lock(mutex_);
  const std::uint64_t expired_pushes = stats.push.expired - stats_.push.expired;
  const std::uint64_t expired_calls = stats.hooks.expired - stats_.hooks.expired;
  totals_.push.expired += expired_pushes;
  totals_.webhook.expired += expired_calls;
  unlogged_expired_ += expired_pushes + expired_calls;
  log_changed_hooks(stats);
  log_summary(steady_ms);
  stats_ = std::move(stats);
}

void DeliveryMonitor::forget_dispatcher() {
  const std::scoped_lock lock(mutex_);
  stats_ = {};
}

service::DeliveryMetrics DeliveryMonitor::metrics() const {
  const std::scoped_lock lock(mutex_);
  service::DeliveryMetrics metrics = totals_;
  copy_gauges(stats_.push, metrics.push);
  copy_gauges(stats_.hooks, metrics.webhook);
  metrics.oldest_queued_s = stats_.oldest_queued_ms / 1'000;
  return metrics;
}

health::DeliveryState DeliveryMonitor::state() const {
  const std::scoped_lock lock(mutex_);
  health::DeliveryState state{.subscriptions = stats_.push.receivers,
                              .failing_subscriptions = stats_.push.failing,
                              .hooks = stats_.hooks.receivers,
                              .push_problem = last_problem(chat::HookId()),
                              .expired = stats_.total_expired,
                              .last_expired_unix_s = stats_.last_expired_unix_ms / 1'000};
  for (const chat::HookId hook : stats_.failing_hooks) {
    state.failing_hooks.push_back({.id = hook.value(), .problem = last_problem(hook)});
  }
  return state;
}

std::string DeliveryMonitor::last_problem(chat::HookId hook) const {
  const auto failure = history_.last_failure(hook);
  return failure ? failure->problem : std::string();
}

void DeliveryMonitor::log_changed_hooks(const delivery::Stats& newer) const {
  for (const chat::HookId hook : newer.failing_hooks) {
    if (!std::ranges::binary_search(stats_.failing_hooks, hook)) {
      // `problem` is empty if this node has not called the hook yet. The hook can still count as failing, if
      // an earlier leader has set one of its calls aside.
      const std::string problem = last_problem(hook);
      spdlog::warn("calls to hook {} are failing, and will be retried for 24 hours{}{}", hook.value(),
                   problem.empty() ? "" : ": ", problem);
    }
  }
  for (const chat::HookId hook : stats_.failing_hooks) {
    if (!std::ranges::binary_search(newer.failing_hooks, hook)) {
      spdlog::info("hook {} has no failed calls left to retry", hook.value());
    }
  }
}

void DeliveryMonitor::log_summary(std::int64_t steady_ms) {
  constexpr std::int64_t kSummaryInterval_ms = 60'000;
  if (last_summary_ms_ && steady_ms - *last_summary_ms_ < kSummaryInterval_ms) {
    return;
  }
  if (unlogged_failed_pushes_ > 0) {
    last_summary_ms_ = steady_ms;
    spdlog::warn("pushes are failing ({} since the last report); the newest failure: {}",
                 std::exchange(unlogged_failed_pushes_, 0), last_problem(chat::HookId()));
  }
  if (unlogged_expired_ > 0) {
    last_summary_ms_ = steady_ms;
    spdlog::warn("dropped pushes or webhook calls that could not be delivered within 24 hours (messages: {})",
                 std::exchange(unlogged_expired_, 0));
  }
}

}  // namespace parley::operations
