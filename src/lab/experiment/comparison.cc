#include "lab/experiment/comparison.h"

#include <algorithm>
#include <utility>

#include "lab/experiment/parallel_runs.h"

namespace parley::lab {
namespace {

// Availability and write cost (see availability_and_cost.h) vary little from run to run, so measuring them
// takes far fewer runs than checking the promises.
constexpr std::uint64_t kSchedulesPerAvailabilityRound = 200;
constexpr std::uint64_t kMaxAvailabilityRounds = 50;

ProtocolResults results_of(const Protocol& protocol, const ComparisonOptions& options) {
  const std::uint64_t rounds = std::clamp<std::uint64_t>(options.schedules / kSchedulesPerAvailabilityRound,
                                                         1, kMaxAvailabilityRounds);
  ProtocolResults results{
      .name = std::string(protocol.name),
      .title = std::string(protocol.title),
      .availability_and_cost = measure_availability_and_cost(protocol, options.seed, rounds)};
  const ScheduleSeries series{.count = options.schedules, .at = [&](std::uint64_t index) {
                                return generate_schedule(options.seed, index);
                              }};
  judge_in_parallel(protocol, series, options.threads, [&](std::uint64_t index, const RunVerdict& verdict) {
    RunCounts& counts = results.by_fault[std::to_underlying(fault_kind_of(index))];
    ++counts.runs;
    if (verdict.was_stopped) {
      ++counts.stopped;
    }
    counts.sends += verdict.sends;
    counts.reads += verdict.reads;
    for (const Promise promise : verdict.broken) {
      ++counts.broken[std::to_underlying(promise)];
    }
  });
  return results;
}

}  // namespace

std::uint64_t ProtocolResults::runs_that_broke(Promise promise) const {
  std::uint64_t runs = 0;
  for (const RunCounts& counts : by_fault) {
    runs += counts.broken[std::to_underlying(promise)];
  }
  return runs;
}

Comparison compare_protocols(std::span<const Protocol> protocols, const ComparisonOptions& options) {
  Comparison comparison{.schedules = options.schedules, .seed = options.seed};
  for (const Protocol& protocol : protocols) {
    comparison.protocols.push_back(results_of(protocol, options));
  }
  return comparison;
}

}  // namespace parley::lab
