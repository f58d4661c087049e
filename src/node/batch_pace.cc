#include "node/batch_pace.h"

#include <algorithm>

namespace parley::node {
namespace {

constexpr std::size_t kMostGathered = 1024;
constexpr std::size_t kManyAtOnce = 8;       // fewer are not worth counting
constexpr std::size_t kEnoughWriters = 128;  // a larger batch saves little more
constexpr std::chrono::milliseconds kCountHolds{1000};
constexpr std::chrono::milliseconds kLowerCountHolds{
    50};  // it may have met a moment in which all stood still

// A little less than half: some are always on their way.
std::size_t share_of(std::size_t writers) {
  return writers < kManyAtOnce ? 1 : std::min(writers, kEnoughWriters) * 2 / 5;
}

}  // namespace

std::size_t BatchPace::awaited(const Waiting& waiting, SteadyTime now) const {
  if (!waiting.is_leader) {
    return 1;  // or they would wait twice
  }
  if (now < count_holds_until_) {
    return share_of(writers_);
  }
  return waiting.writes < kManyAtOnce ? 1 : kEnoughWriters;
}

bool BatchPace::lets_go(const Waiting& waiting, SteadyTime now) {
  if (waiting.writes == 0) {
    return false;
  }
  since_ = since_.value_or(now);
  const auto waited = now - *since_;
  const std::size_t wanted = awaited(waiting, now);
  if (waited < kLongestGathering && waiting.writes < kMostGathered &&
      (waiting.is_batch_under_way || waiting.writes < wanted)) {
    return false;
  }
  if (wanted == kEnoughWriters || waiting.writes < wanted) {
    count_holds_until_ = now + (waiting.writes < writers_ * 3 / 4 ? kLowerCountHolds : kCountHolds);
    writers_ = waiting.writes;
  }
  since_.reset();
  return true;
}

std::optional<SteadyTime> BatchPace::latest() const {
  return since_ ? std::optional(*since_ + kLongestGathering) : std::nullopt;
}

}  // namespace parley::node
