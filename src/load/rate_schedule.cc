#include "load/rate_schedule.h"

namespace parley::load {
namespace {

// gRPC's timers fire only at whole milliseconds, so a delay up to this long is not the server's fault.
constexpr std::chrono::milliseconds kTimerSlack{2};

}  // namespace

Pace::Time Pace::next() const {
  const std::chrono::duration<double> since_first(static_cast<double>(taken_) / rate_per_s_);
  return first_ + std::chrono::duration_cast<std::chrono::nanoseconds>(since_first);
}

Pace::Time Pace::take(Time now) {
  const Time due = next();
  ++taken_;
  return now - due > kTimerSlack ? due : now;
}

}  // namespace parley::load
