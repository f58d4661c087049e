#include "load/rate_schedule.h"

namespace parley::load {
namespace {

// If an operation starts at most this much later than it was due, the delay does not count towards its
// latency. gRPC's timers fire only at whole milliseconds, so such a delay is not the server's fault.
constexpr std::chrono::milliseconds kTimerSlack{2};

}  // namespace

RateSchedule::Time RateSchedule::next_due() const {
  const std::chrono::duration<double> since_first(static_cast<double>(started_count_) / rate_per_s_);
  return first_ + std::chrono::duration_cast<std::chrono::nanoseconds>(since_first);
}

RateSchedule::Time RateSchedule::take(Time now) {
  const Time due = next_due();
  ++started_count_;
  return now - due > kTimerSlack ? due : now;
}

}  // namespace parley::load
