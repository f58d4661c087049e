// GroupCommit decides when the writes that have accumulated are released as one batch. However small a batch
// is, it costs each node one sync and several wake-ups and messages, so larger batches are cheaper per write.
// LogWriteQueue does the other half of group commit: it stores several batches with one sync.
//
// Writes wait until the previous batch has finished, but never longer than kMaxBatchDelay. If there are many
// writers (clients that write concurrently), the leader also waits until almost half of them have a write
// waiting. The writers then form two groups that alternate: while the batch of one group is being replicated,
// the other group receives its results and sends its next writes. The leader counts at most
// kWriterEstimateCap writers. While the estimated number of writers is small, the leader does not wait for
// further writes.
//
// The leader estimates the number of writers by letting one batch wait for an unusually large number of
// writes, for at most kMaxBatchDelay. The size of that batch becomes the estimate. The leader also lowers the
// estimate whenever a batch gets fewer writes than the leader waited for: the size of that smaller batch
// becomes the estimate. An estimate expires after at most a second. After the expiry, the leader makes a new
// estimate as soon as many writes are waiting.
//
// Passive. Used only on the core thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>

#include "node/util/steady_time.h"

namespace parley::node {

// The longest time that a write waits for its batch to start. A batch normally starts only after the previous
// batch has finished. If the previous batch takes longer than this, because of a slow disk or distant peers,
// the next batch starts anyway and the two overlap.
inline constexpr std::chrono::milliseconds kMaxBatchDelay{6};

class GroupCommit {
 public:
  struct Waiting {
    std::size_t writes = 0;
    bool is_batch_in_flight = false;
    bool is_leader = false;
  };

  // Returns true if the caller must submit the waiting writes now.
  [[nodiscard]] bool try_release_batch(const Waiting& waiting, SteadyTime now);
  // Returns the time at which the waiting writes are released in any case, or nullopt if no write is waiting.
  [[nodiscard]] std::optional<SteadyTime> deadline() const;

 private:
  [[nodiscard]] std::size_t target_batch_size(const Waiting& waiting, SteadyTime now) const;

  std::optional<SteadyTime> waiting_since_;  // Nullopt while no write is waiting.
  std::size_t estimated_writers_ = 0;
  SteadyTime estimate_expires_at_;
};

}  // namespace parley::node
