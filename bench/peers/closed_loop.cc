#include "peers/closed_loop.h"

#include <algorithm>
#include <utility>

namespace parley::bench {

using Clock = std::chrono::steady_clock;

double RunResult::quantile_ms(double q) {
  if (latencies.empty()) {
    return 0;
  }
  const auto at = static_cast<std::ptrdiff_t>(q * static_cast<double>(latencies.size() - 1));
  const auto nth = latencies.begin() + at;
  std::ranges::nth_element(latencies, nth);
  return std::chrono::duration<double, std::milli>(*nth).count();
}

ClosedLoop::ClosedLoop(Target& target, std::size_t clients) : target_(target), started_at_(clients) {
  for (std::size_t client = 0; client < clients; ++client) {
    started_at_[client] = Clock::now();
    target_.start_operation(client);
  }
}

RunResult ClosedLoop::run(std::chrono::nanoseconds length) {
  RunResult result;
  const Clock::time_point start = Clock::now();
  while (auto operation = target_.wait_for_result(start + length)) {
    const Clock::time_point now = Clock::now();
    if (operation->error.empty()) {
      result.latencies.push_back(now - started_at_[operation->client]);
      started_at_[operation->client] = now;
    } else {
      ++result.failed;
      result.last_error = std::move(operation->error);
    }
    target_.start_operation(operation->client);
  }
  result.length = Clock::now() - start;
  return result;
}

}  // namespace parley::bench
