#include "node/requests/group_commit.h"

#include <algorithm>

namespace parley::node {
namespace {

// Once this many writes are waiting, they are released as a batch without further delay.
constexpr std::size_t kMaxWaitingWrites = 1024;
// With fewer concurrent writers than this, a batch does not wait for further writes.
constexpr std::size_t kMinWritersToEstimate = 8;
// No more than this many writers count towards a batch's target size, because even larger batches would
// hardly lower the cost per write. To estimate the number of writers, the leader occasionally lets a batch
// wait for this many writes, and counts how many arrive.
constexpr std::size_t kWriterEstimateCap = 128;
constexpr std::chrono::milliseconds kEstimateLifetime{1000};
// If a new estimate is sharply lower than the previous estimate, it may have been made during a brief stall.
// The new estimate then gets this shorter lifetime.
constexpr std::chrono::milliseconds kLoweredEstimateLifetime{50};

// Returns how many writes a batch should wait for, given the number of concurrent writers. The aim is that
// half of the writers send writes while the other half's batch is being replicated. The target is a little
// less than half, because some writes are in transit.
std::size_t batch_size_for(std::size_t writers) {
  return writers < kMinWritersToEstimate ? 1 : std::min(writers, kWriterEstimateCap) * 2 / 5;
}

}  // namespace

std::size_t GroupCommit::target_batch_size(const Waiting& waiting, SteadyTime now) const {
  if (!waiting.is_leader) {
    return 1;  // Otherwise a forwarded write would wait twice: here and at the leader.
  }
  if (now < estimate_expires_at_) {
    return batch_size_for(estimated_writers_);
  }
  // The estimate of the number of writers has expired. If there seem to be many writers, measure their number
  // again: wait for kWriterEstimateCap writes, or until kMaxBatchDelay has passed. The size of that batch
  // becomes the new estimate.
  return waiting.writes < kMinWritersToEstimate ? 1 : kWriterEstimateCap;
}

bool GroupCommit::try_release_batch(const Waiting& waiting, SteadyTime now) {
  if (waiting.writes == 0) {
    return false;
  }
  waiting_since_ = waiting_since_.value_or(now);
  const auto waited = now - *waiting_since_;
  const std::size_t target = target_batch_size(waiting, now);
  if (waited < kMaxBatchDelay && waiting.writes < kMaxWaitingWrites &&
      (waiting.is_batch_in_flight || waiting.writes < target)) {
    return false;
  }
  if (target == kWriterEstimateCap || waiting.writes < target) {
    estimate_expires_at_ =
        now + (waiting.writes < estimated_writers_ * 3 / 4 ? kLoweredEstimateLifetime : kEstimateLifetime);
    estimated_writers_ = waiting.writes;
  }
  waiting_since_.reset();
  return true;
}

std::optional<SteadyTime> GroupCommit::deadline() const {
  return waiting_since_ ? std::optional(*waiting_since_ + kMaxBatchDelay) : std::nullopt;
}

}  // namespace parley::node
