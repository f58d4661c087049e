#include "service/limits/barrier_reads.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace parley::service {
namespace {

// Limits how many new reads can wait for the next batch. The reads that are retried after their batch has
// timed out join the next batch too, and do not count here. Batches must stay small, because all queries of a
// batch run in one read snapshot, which must not stay open for long.
constexpr std::size_t kMaxWaiting = 4'096;
// The longest timeout that a batch gets. It is short because the deadlines of waiting reads are checked only
// when a batch ends.
constexpr auto kMaxBatchTime = std::chrono::seconds(1);

base::Error read_deadline_error() {
  return base::refused(base::Code::deadline_exceeded, "DEADLINE_EXCEEDED",
                       "The read did not complete before its deadline.");
}

}  // namespace

void BarrierReads::read(node::Deadline deadline, node::ReadCallback done) {
  std::vector<PendingRead> batch;
  bool is_full = false;
  {
    const std::scoped_lock lock(mutex_);
    is_full = in_flight_ && waiting_.size() >= kMaxWaiting;
    if (!is_full) {
      auto& target = in_flight_ ? waiting_ : batch;
      target.push_back({deadline, std::move(done)});
      in_flight_ = true;
    }
  }
  if (is_full) {
    auto error = base::refused(base::Code::resource_exhausted, "TOO_MANY_LOOKUPS",
                               "This node is looking up too many sessions; try again.");
    error.retry_after_ms = 100;
    done(std::unexpected(std::move(error)), {});  // NOLINT(bugprone-use-after-move): not moved when full
  } else if (!batch.empty()) {
    start_batch(std::move(batch));
  }
}

// Starts one linearizable read on behalf of all reads in `batch`. It uses the latest deadline among them, so
// that one short deadline cannot fail them all, but its timeout is at most kMaxBatchTime.
void BarrierReads::start_batch(std::vector<PendingRead> batch) {
  const auto latest_deadline = std::ranges::max_element(batch, {}, &PendingRead::deadline)->deadline;
  const auto deadline = std::min(latest_deadline, clock_() + kMaxBatchTime);
  node_.read(node::ReadMode::linearizable, deadline,
             [self = shared_from_this(), batch = std::move(batch)](base::Result<chat::Reader*> reader,
                                                                   const node::AsOf& as_of) mutable {
               self->finish_batch(std::move(batch), std::move(reader), as_of);
             });
}

void BarrierReads::finish_batch(std::vector<PendingRead> batch, base::Result<chat::Reader*> reader,
                                const node::AsOf& as_of) {
  const auto now = clock_();
  const bool batch_timed_out = !reader && reader.error().code == base::Code::deadline_exceeded;
  std::vector<PendingRead> next_batch;
  for (auto& waiting : batch) {
    const bool is_late = waiting.deadline <= now;
    if (batch_timed_out && !is_late) {
      next_batch.push_back(std::move(waiting));
    } else if (reader && is_late) {
      waiting.done(std::unexpected(read_deadline_error()), {});
    } else {
      waiting.done(reader, as_of);
    }
  }
  start_next_batch(std::move(next_batch), now);
}

// Fails the waiting reads whose deadlines have passed, and starts a batch with the rest. `next_batch`
// initially holds the reads that still had time left when the previous batch timed out.
void BarrierReads::start_next_batch(std::vector<PendingRead> next_batch, node::Deadline now) {
  std::vector<PendingRead> late;
  {
    const std::scoped_lock lock(mutex_);
    for (auto& waiting : waiting_) {
      (waiting.deadline <= now ? late : next_batch).push_back(std::move(waiting));
    }
    waiting_.clear();
    in_flight_ = !next_batch.empty();
  }
  for (auto& waiting : late) {
    waiting.done(std::unexpected(read_deadline_error()), {});
  }
  if (!next_batch.empty()) {
    start_batch(std::move(next_batch));
  }
}

}  // namespace parley::service
