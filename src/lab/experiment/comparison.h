// Runs several protocols under the same random schedules, and counts the runs that break each promise. The
// result is the same on every machine and for any number of threads. Thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "lab/checkers/promises.h"
#include "lab/experiment/availability_and_cost.h"
#include "lab/experiment/schedule_generator.h"
#include "lab/protocol/protocol.h"

namespace parley::lab {

struct ComparisonOptions {
  std::uint64_t schedules = 1000;  // The number of schedules, summed over all kinds of fault.
  std::uint64_t seed = 1;
  unsigned threads = 0;  // 0 means one thread for each processor.
};

// The results of one protocol under one kind of fault.
struct RunCounts {
  std::uint64_t runs = 0;
  // The runs that the simulator stopped because the protocol made no progress, as in an election storm.
  std::uint64_t stopped = 0;
  // The number of runs that broke each promise, in the order of kAllPromises.
  std::array<std::uint64_t, kAllPromises.size()> broken{};
  // How many sends and reads were answered. The counts above mean little without these figures, because a
  // protocol that answers nothing can keep every promise.
  Availability sends;
  Availability reads;  // Does not count the reads that the simulator adds at the end of each run.
  bool operator==(const RunCounts&) const = default;
};

struct ProtocolResults {
  std::string name;
  std::string title;
  std::array<RunCounts, kAllFaultKinds.size()> by_fault;  // In the order of kAllFaultKinds.
  AvailabilityAndCost availability_and_cost;

  // Returns the number of runs that broke the promise, under all kinds of fault.
  [[nodiscard]] std::uint64_t runs_that_broke(Promise promise) const;
  bool operator==(const ProtocolResults&) const = default;
};

struct Comparison {
  std::uint64_t schedules = 0;
  std::uint64_t seed = 0;
  std::vector<ProtocolResults> protocols;
  bool operator==(const Comparison&) const = default;
};

[[nodiscard]] Comparison compare_protocols(std::span<const Protocol> protocols,
                                           const ComparisonOptions& options);

}  // namespace parley::lab
