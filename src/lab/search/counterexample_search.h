// Searches for a short schedule under which a protocol breaks a promise.
//
// The search first enumerates short schedules (schedule_enumeration.h), in the order of length. It then tries
// random schedules. For each promise, it takes the first 20 random schedules that break that promise, and
// shortens them (minimization.h). Of two schedules with the same length, the search prefers the one with
// fewer races and then the one with fewer partitions, because such a schedule is easier to explain. A race is
// a step after which the schedule does not wait for the cluster to settle. The result does not depend on the
// number of threads. Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lab/protocol/protocol.h"
#include "lab/trace/trace_file.h"

namespace parley::lab {

struct SearchOptions {
  std::optional<Promise> promise;  // If empty, the search covers all promises.
  // The search enumerates schedules with up to this many steps. It does not go on to the next length once it
  // has a counterexample for every promise that it covers. The enumeration has about 250 schedules with two
  // steps, and about 24,000 with three.
  std::size_t enumerated_steps = 2;
  std::uint64_t random_schedules = 3000;
  std::uint64_t seed = 1;
  unsigned threads = 0;  // 0 means one thread for each processor.
};

struct Counterexample {
  std::string name;  // PROTOCOL-PROMISE, as a name for the trace's file.
  Trace trace;
  // True if the search has tried every shorter schedule that enumerate_schedules() lists. If false, a shorter
  // counterexample may exist, although minimize() could not shorten this schedule any further.
  bool is_shortest = false;
};

// Returns one counterexample for each promise that was found to be broken, in the order of kAllPromises.
[[nodiscard]] std::vector<Counterexample> find_counterexamples(const Protocol& protocol,
                                                               const SearchOptions& options);

}  // namespace parley::lab
