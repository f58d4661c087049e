#include "client/retry_state.h"

#include <algorithm>
#include <utility>

namespace parley::client {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kFirstPause{50};
constexpr milliseconds kMostPause{500};

}  // namespace

void Attempts::begin(std::size_t server) {
  last_server_ = server;
  ++made_;
}

AttemptError Attempts::failed(AttemptError failure, bool was_refused, Time now) {
  const bool reached_nobody = failure.reached == Reached::no;
  note_presence(!was_refused && !failure.is_stranger, now);
  strangers_.note(*last_server_, failure);
  if (failure.is_stranger) {
    last_ = strangers_.are_all() ? Last::said_something : Last::was_stranger;
    return strangers_.are_all() ? strangers_.answer() : failure;
  }
  last_ = reached_nobody ? Last::reached_nobody : Last::said_something;
  newest_ = failure.error;
  if (failure.reached == Reached::answered) {
    ++answered_;
    if (failure.error.code == base::Code::unavailable) {
      unavailable_ = failure.error;
    }
  }
  return failure;
}

void Attempts::note_presence(bool is_somebody, Time now) {
  if (is_somebody) {
    absent_.clear();
    all_absent_at_.reset();
    return;
  }
  absent_.insert(*last_server_);
  if (!all_absent_at_ && absent_.size() == servers_) {
    all_absent_at_ = now;
  }
}

bool Attempts::is_nobody_there(Time now) const {
  return limits_.nobody_after && all_absent_at_ && !strangers_.are_all() &&
         now - *all_absent_at_ >= *limits_.nobody_after;
}

std::optional<Attempts::Time> Attempts::next(Time now, milliseconds asked_to_wait) const {
  // Retry at once until every server has been tried or a node has returned an error. After that, back off
  // exponentially.
  milliseconds pause{0};
  const int rounds = made_ / static_cast<int>(servers_);
  if (answered_ > 0 || rounds > 0) {
    const int doublings = std::clamp(std::max(answered_, rounds) - 1, 0, 4);
    pause = std::min(kFirstPause * (1 << doublings), kMostPause);
  }
  const Time at = now + std::max(pause, asked_to_wait);
  return at + shortest_ < limits_.deadline ? std::optional(at) : std::nullopt;
}

base::Error Attempts::to_tell(base::Error error) const {
  const std::optional<base::Error>& better =
      last_ == Last::was_stranger && !unavailable_ ? newest_ : unavailable_;
  if (last_ == Last::said_something || !better) {
    return error;
  }
  const base::Outcome outcome = error.outcome;
  error = *better;
  error.outcome = outcome;
  return error;
}

}  // namespace parley::client
