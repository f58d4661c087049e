#include "client/failover_state.h"

#include <algorithm>
#include <utility>

namespace parley::client {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kInitialBackoff{50};
constexpr milliseconds kMaxBackoff{500};

}  // namespace

void FailoverState::begin_attempt(std::size_t server) {
  last_server_ = server;
  ++attempt_count_;
}

AttemptError FailoverState::record_failure(AttemptError failure, bool connection_refused, Time now) {
  const bool had_no_connection = failure.delivery == Delivery::not_sent;
  record_presence(!connection_refused && !failure.is_foreign, now);
  foreign_servers_.record_failure(*last_server_, failure);
  if (failure.is_foreign) {
    last_failure_ =
        foreign_servers_.are_all_foreign() ? FailureKind::informative : FailureKind::foreign_server;
    return foreign_servers_.are_all_foreign() ? foreign_servers_.final_error() : failure;
  }
  last_failure_ = had_no_connection ? FailureKind::no_connection : FailureKind::informative;
  latest_error_ = failure.error;
  if (failure.delivery == Delivery::answered) {
    ++node_error_count_;
    if (failure.error.code == base::Code::unavailable) {
      unavailable_error_ = failure.error;
    }
  }
  return failure;
}

void FailoverState::record_presence(bool may_be_present, Time now) {
  if (may_be_present) {
    absent_.clear();
    all_absent_at_.reset();
    return;
  }
  absent_.insert(*last_server_);
  if (!all_absent_at_ && absent_.size() == server_count_) {
    all_absent_at_ = now;
  }
}

bool FailoverState::is_cluster_unreachable(Time now) const {
  return limits_.unreachable_timeout && all_absent_at_ && !foreign_servers_.are_all_foreign() &&
         now - *all_absent_at_ >= *limits_.unreachable_timeout;
}

std::optional<FailoverState::Time> FailoverState::next_attempt_time(Time now,
                                                                    milliseconds retry_after) const {
  // Retry at once until every server has been tried or a node has returned an error. After that, back off
  // exponentially.
  milliseconds backoff{0};
  const int rounds = attempt_count_ / static_cast<int>(server_count_);
  if (node_error_count_ > 0 || rounds > 0) {
    const int doublings = std::clamp(std::max(node_error_count_, rounds) - 1, 0, 4);
    backoff = std::min(kInitialBackoff * (1 << doublings), kMaxBackoff);
  }
  const Time at = now + std::max(backoff, retry_after);
  return at + min_attempt_time_ < limits_.deadline ? std::optional(at) : std::nullopt;
}

base::Error FailoverState::error_to_report(base::Error error) const {
  const std::optional<base::Error>& better =
      last_failure_ == FailureKind::foreign_server && !unavailable_error_ ? latest_error_
                                                                          : unavailable_error_;
  if (last_failure_ == FailureKind::informative || !better) {
    return error;
  }
  const base::Outcome outcome = error.outcome;
  error = *better;
  error.outcome = outcome;
  return error;
}

}  // namespace parley::client
