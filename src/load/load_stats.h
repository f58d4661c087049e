// LoadStats holds the counts and latencies that a LoadGenerator has measured.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "load/gap_tracker.h"
#include "load/histogram.h"

namespace parley::load {

// The statistics of one kind of operation: sends or reads.
struct OperationStats {
  std::uint64_t acknowledged = 0;
  // The number of operations that were refused, timed out, or were cancelled by the load generator.
  std::uint64_t errors = 0;
  // The time from when each operation was due until it ended. Refused operations are left out, but those that
  // timed out or were cancelled are included. An operation that is counted in LoadStats::not_started is
  // included with the time that it had waited.
  Histogram latencies;

  void add(const OperationStats& other) {
    acknowledged += other.acknowledged;
    errors += other.errors;
    latencies.add(other.latencies);
  }
};

struct LoadStats {
  explicit LoadStats(GapTracker tracker) : gaps(std::move(tracker)) {}
  explicit LoadStats(GapTracker::Time start) : gaps(start) {}

  OperationStats sends;
  OperationStats reads;
  std::uint64_t retries = 0;  // Attempts after an operation's first.
  std::uint64_t not_started =
      0;                   // Operations that were due but never started, because all clients were busy.
  std::string last_error;  // The error of the latest failed attempt.
  GapTracker gaps;         // Gaps between acknowledged operations of either kind.

  [[nodiscard]] OperationStats all() const {
    OperationStats both = sends;
    both.add(reads);
    return both;
  }
};

}  // namespace parley::load
