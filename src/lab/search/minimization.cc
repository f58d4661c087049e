#include "lab/search/minimization.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "lab/experiment/message_texts.h"
#include "lab/search/schedule_enumeration.h"

namespace parley::lab {
namespace {

Schedule without_step(Schedule schedule, std::size_t index) {
  schedule.steps.erase(schedule.steps.begin() + static_cast<std::ptrdiff_t>(index));
  return schedule;
}

// Returns the schedules that result from one simplification of `schedule`, with the most useful first.
std::vector<Schedule> simplifications_of(const Schedule& schedule) {
  const std::size_t length = schedule.steps.size();
  std::vector<Schedule> simpler;
  for (std::size_t index = 0; index < length; ++index) {
    simpler.push_back(without_step(schedule, index));
  }
  // Some steps can be removed only in pairs, such as a crash and its restart.
  for (std::size_t second = 1; second < length; ++second) {
    for (std::size_t first = 0; first < second; ++first) {
      simpler.push_back(without_step(without_step(schedule, second), first));
    }
  }
  for (std::size_t index = 0; index < length; ++index) {
    for (const Duration wait : kEnumeratedWaits) {
      if (wait == schedule.steps[index].wait) {
        break;
      }
      simpler.emplace_back(schedule).steps[index].wait = wait;
    }
  }
  if (schedule.seed > 1) {
    simpler.emplace_back(schedule).seed = 1;
  }
  std::ranges::for_each(simpler, assign_message_texts);
  return simpler;
}

}  // namespace

Schedule minimize(Schedule schedule, const std::function<bool(const Schedule&)>& holds) {
  assign_message_texts(schedule);
  while (true) {
    std::vector<Schedule> simpler = simplifications_of(schedule);
    const auto found = std::ranges::find_if(simpler, std::cref(holds));
    if (found == simpler.end()) {
      return schedule;
    }
    schedule = std::move(*found);
  }
}

}  // namespace parley::lab
