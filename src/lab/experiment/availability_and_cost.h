// Measures a protocol's availability and the cost of its writes. These two measures show what the simpler
// protocols gain in return for keeping fewer promises than Raft. Thread-safe.
#pragma once

#include <array>
#include <cstdint>

#include "lab/protocol/protocol.h"
#include "lab/simulation/schedule.h"

namespace parley::lab {

struct Availability {
  std::uint64_t requests = 0;
  std::uint64_t answered = 0;

  Availability& operator+=(const Availability& other) {
    requests += other.requests;
    answered += other.answered;
    return *this;
  }
  bool operator==(const Availability&) const = default;
};

// Totals over the acknowledged writes of runs without faults. Periodic traffic does not count, and neither
// does a write whose response was triggered by a heartbeat or by another operation.
struct WriteCost {
  std::uint64_t writes = 0;
  std::uint64_t messages = 0;  // All requests and replies that the writes caused.
  // The messages on the causal chain from each request to its acknowledgement, summed over the writes. Two
  // hops are one round trip.
  std::uint64_t hops = 0;
  bool operator==(const WriteCost&) const = default;
};

struct AvailabilityAndCost {
  std::array<Availability, kSimulatedServers> availability;  // With one, two and three servers alive.
  WriteCost write_cost;
  bool operator==(const AvailabilityAndCost&) const = default;
};

// Measures the protocol's availability and the cost of its writes. In each round, and for each non-empty set
// of servers, it crashes the other servers and then lets both users send and read.
[[nodiscard]] AvailabilityAndCost measure_availability_and_cost(const Protocol& protocol, std::uint64_t seed,
                                                                std::uint64_t rounds);

}  // namespace parley::lab
