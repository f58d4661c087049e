#include "lab/search/schedule_enumeration.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "lab/experiment/message_texts.h"

namespace parley::lab {
namespace {

std::vector<Action> all_actions() {
  std::vector<Action> actions{SendStep{.user = User::alice}, SendStep{.user = User::bob},
                              ReadStep{.user = User::bob}, ReadStep{.user = User::alice}};
  for (std::uint32_t id = 1; id <= kSimulatedServers; ++id) {
    actions.emplace_back(CrashStep{.server = ServerId(id)});
    actions.emplace_back(RestartStep{.server = ServerId(id)});
  }
  // Add every possible network cut. A cut splits the five simulated nodes into two sides, and is named by its
  // smaller side, which has one or two nodes.
  static_assert(kSimulatedNodes == 5);
  for (std::size_t a = 0; a < kSimulatedNodes; ++a) {
    actions.emplace_back(CutStep{.side = {node_at(a)}});
  }
  for (std::size_t a = 0; a < kSimulatedNodes; ++a) {
    for (std::size_t b = a + 1; b < kSimulatedNodes; ++b) {
      actions.emplace_back(CutStep{.side = {node_at(a), node_at(b)}});
    }
  }
  actions.emplace_back(HealStep{});
  return actions;
}

// The faults that are in force after some steps.
class FaultState {
 public:
  // Applies the action to the set of faults. Returns false if the action changes nothing, such as crashing a
  // server that is already down.
  bool apply(const Action& action) {
    if (const auto* const crash = std::get_if<CrashStep>(&action)) {
      return !std::exchange(is_down_[node_index(crash->server)], true);
    }
    if (const auto* const restart = std::get_if<RestartStep>(&action)) {
      return std::exchange(is_down_[node_index(restart->server)], false);
    }
    if (const auto* const cut = std::get_if<CutStep>(&action)) {
      return links_.cut(cut->side);
    }
    return !std::holds_alternative<HealStep>(action) || links_.heal();
  }

 private:
  std::array<bool, kSimulatedServers> is_down_{};
  Links links_{0};
};

struct Enumeration {
  std::size_t length = 0;
  const std::function<void(Schedule)>& visit;
  Schedule prefix;
  std::vector<Action> actions = all_actions();

  void extend(const FaultState& faults) {
    if (prefix.steps.size() == length) {
      finish();
      return;
    }
    const bool is_last = prefix.steps.size() + 1 == length;
    for (const Action& action : actions) {
      FaultState next = faults;
      if (!next.apply(action)) {
        continue;
      }
      for (const Duration wait : std::span(kEnumeratedWaits).first(is_last ? 1 : kEnumeratedWaits.size())) {
        prefix.steps.push_back({.action = action, .wait = wait});
        extend(next);
        prefix.steps.pop_back();
      }
    }
  }

  void finish() const {
    const auto is_send = [](const Step& step) { return std::holds_alternative<SendStep>(step.action); };
    if (std::ranges::none_of(prefix.steps, is_send)) {
      return;
    }
    Schedule schedule = prefix;
    assign_message_texts(schedule);
    visit(std::move(schedule));
  }
};

}  // namespace

void enumerate_schedules(std::size_t length, std::uint64_t seed, const std::function<void(Schedule)>& visit) {
  Enumeration{.length = length, .visit = visit, .prefix = {.seed = seed}}.extend(FaultState());
}

}  // namespace parley::lab
