#include "node/requests/group_commit.h"

#include <algorithm>

namespace parley::node {
namespace {

constexpr std::size_t kMostGathered = 1024;  // This many writes are released without further delay.
constexpr std::size_t kManyAtOnce = 8;       // With fewer writers, a batch has no target size.
constexpr std::size_t kEnoughWriters = 128;  // Larger batches would save little more.
constexpr std::chrono::milliseconds kCountHolds{1000};
// A sharply lower estimate expires sooner, because it may have been taken during a brief stall.
constexpr std::chrono::milliseconds kLowerCountHolds{50};

// The target is a little less than half of the writers, because some of their writes are always in transit.
std::size_t share_of(std::size_t writers) {
  return writers < kManyAtOnce ? 1 : std::min(writers, kEnoughWriters) * 2 / 5;
}

}  // namespace

std::size_t BatchPace::awaited(const Waiting& waiting, SteadyTime now) const {
  if (!waiting.is_leader) {
    return 1;  // Otherwise a forwarded write would wait twice: here and at the leader.
  }
  if (now < count_holds_until_) {
    return share_of(writers_);
  }
  // The estimate has expired. If there seem to be many writers, wait for as many as possible to count them.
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
