#include "lab/experiment/availability_and_cost.h"

#include <bit>

#include "lab/experiment/message_texts.h"
#include "lab/simulation/links.h"
#include "lab/simulation/simulator.h"
#include "lab/simulation/users.h"

namespace parley::lab {
namespace {

// Returns a schedule that begins by crashing every server that is not in `alive`. Bit N - 1 of `alive` is set
// if server N stays alive.
Schedule schedule_with_survivors(unsigned alive, std::uint64_t seed) {
  Schedule schedule{.seed = seed};
  for (std::uint32_t id = 1; id <= kSimulatedServers; ++id) {
    if (((alive >> (id - 1)) & 1U) == 0) {
      schedule.steps.push_back({.action = CrashStep{.server = ServerId(id)}});
    }
  }
  for (const User user : {User::alice, User::bob}) {
    schedule.steps.push_back({.action = SendStep{.user = user}});
    schedule.steps.push_back({.action = ReadStep{.user = partner_of(user)}});
  }
  assign_message_texts(schedule);
  return schedule;
}

void add_write_cost(const Operation& operation, WriteCost& cost) {
  if (!operation.sent_text || !operation.succeeded || !operation.hops) {
    return;
  }
  ++cost.writes;
  cost.messages += operation.messages;
  cost.hops += *operation.hops;
}

}  // namespace

AvailabilityAndCost measure_availability_and_cost(const Protocol& protocol, std::uint64_t seed,
                                                  std::uint64_t rounds) {
  AvailabilityAndCost measured;
  for (std::uint64_t round = 0; round < rounds; ++round) {
    for (unsigned alive = 1; alive < 1U << kSimulatedServers; ++alive) {
      const auto survivors = static_cast<std::uint32_t>(std::popcount(alive));
      const Schedule schedule = schedule_with_survivors(alive, derive_seed({seed, round, alive}));
      Availability& availability = measured.availability[survivors - 1];
      // Every step except the crashes is a request. The number of requests is taken from the schedule and not
      // from the history. If the simulator stops a run early, the remaining requests never begin and are
      // missing from the history, but they must still count as unanswered.
      availability.requests += schedule.steps.size() - (kSimulatedServers - survivors);
      const SimulatedRun run = simulate(protocol, schedule, Detail::history_only);
      for (const Operation& operation : run.history.operations) {
        if (operation.succeeded && !operation.is_final_read) {
          ++availability.answered;
        }
        if (survivors == kSimulatedServers) {
          add_write_cost(operation, measured.write_cost);
        }
      }
    }
  }
  return measured;
}

}  // namespace parley::lab
