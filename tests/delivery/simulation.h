// The delivery simulator runs real dispatchers against a ModelChat and simulated receivers, in virtual time
// (docs/delivery.md, How it is tested). The seed chooses the limits, the messages and all faults. Used only
// on the test's thread.
#pragma once

#include <cstdint>
#include <string>

namespace parley::delivery::testing {

// A mistake that the simulated leader makes in its use of the dispatcher, to prove that the checks find it.
enum class PlantedBug : std::uint8_t {
  none,
  saves_head_for_everyone,
  ignores_saved_lagging,
  ignores_saved_set_aside,
  reports_delivery_before_response,
  hides_new_receiver,  // One scan's result lacks a receiver that has just been created.
  ignores_origins,     // All receivers seem to be at the same server (the origin of their URLs).
};

struct SimulationResult {
  std::string violation;  // Describes the first check that failed. Empty if all checks passed.
  // A hash of every request and every saved record, with their times. Runs with the same seed must give the
  // same hash.
  std::uint64_t trace_hash = 0;
  // These counts show that the runs reach the situations that they are meant to test.
  std::uint64_t deliveries = 0;
  std::uint64_t repeats = 0;
  std::uint64_t failovers = 0;
  std::uint64_t expired = 0;
  std::uint64_t records_with_set_aside = 0;
  std::uint64_t delays_checked = 0;
};

[[nodiscard]] SimulationResult simulate_delivery(std::uint64_t seed, PlantedBug bug = PlantedBug::none);
// Like simulate_delivery(), but with a *crowd*: many subscriptions at one origin, which all begin to hang at
// once. The crowd is larger than the limit on attempts in flight. The run has no failovers, because the
// simulator can check the delays of healthy receivers only in a run without failovers.
[[nodiscard]] SimulationResult simulate_hanging_crowd(std::uint64_t seed, PlantedBug bug = PlantedBug::none);

}  // namespace parley::delivery::testing
