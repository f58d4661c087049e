#include "lab/experiment/schedule_generator.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "lab/experiment/message_texts.h"
#include "lab/simulation/links.h"
#include "raft/random.h"

namespace parley::lab {
namespace {

constexpr std::uint64_t kMinGeneratedSteps = 6;
constexpr std::uint64_t kMaxGeneratedSteps = 12;
// A pause after a step. If nothing has failed, this pause is long enough for any protocol to finish a
// request.
constexpr Duration kRequestWait{100};

// No expression in this class draws two random numbers. Compilers may evaluate operands in any order, so the
// same seed could otherwise give different schedules with different compilers.
class ScheduleGenerator {
 public:
  ScheduleGenerator(FaultKind kind, std::uint64_t seed) : kind_(kind), random_(seed) {}

  Schedule generate() && {
    // A small seed is easy to read in a trace file, and JavaScript can represent it exactly.
    Schedule schedule{.seed = random_.below(1'000'000'000)};
    const std::uint64_t length =
        kMinGeneratedSteps + random_.below(kMaxGeneratedSteps - kMinGeneratedSteps + 1);
    while (schedule.steps.size() < length) {
      Action action = next_action();
      schedule.steps.push_back({.action = std::move(action), .wait = next_wait()});
    }
    assign_message_texts(schedule);
    return schedule;
  }

 private:
  Action next_action() {
    if (kind_ == FaultKind::none || kind_ == FaultKind::concurrency || random_.below(5) < 3) {
      return request();
    }
    if (kind_ == FaultKind::partitions) {
      return cut_or_heal();
    }
    if (kind_ == FaultKind::everything && random_.below(2) == 0) {
      return cut_or_heal();
    }
    return crash_or_restart();
  }

  Action request() {
    const User user = random_.below(2) == 0 ? User::alice : User::bob;
    if (random_.below(5) < 3) {
      return SendStep{.user = user};
    }
    return ReadStep{.user = user};
  }

  Action crash_or_restart() {
    const bool must_restart = kind_ == FaultKind::clean_crashes && !down_.empty();
    const ServerId server = must_restart
                                ? down_.front()
                                : ServerId(static_cast<std::uint32_t>(1 + random_.below(kSimulatedServers)));
    if (std::erase(down_, server) > 0) {
      return RestartStep{.server = server};
    }
    down_.push_back(server);
    return CrashStep{.server = server};
  }

  Action cut_or_heal() {
    if (is_cut_ && random_.below(3) < 2) {
      is_cut_ = false;
      return HealStep{};
    }
    is_cut_ = true;
    // The cut separates one random server from the other two. Each user is put on a random side.
    CutStep cut{.side = {node_at(random_.below(kSimulatedServers))}};
    for (const User user : {User::alice, User::bob}) {
      if (random_.below(2) == 0) {
        cut.side.emplace_back(user);
      }
    }
    return cut;
  }

  Duration next_wait() {
    switch (kind_) {
      case FaultKind::none:
        return kRequestWait;
      case FaultKind::concurrency:
        return wait_below(4 * kMaxLinkDelay);
      case FaultKind::clean_crashes:
      case FaultKind::partitions:
        return kSettlingWait;
      case FaultKind::rough_crashes:
      case FaultKind::everything:
        break;
    }
    // Choose the wait at random, so that the next step may start during a request, during a recovery, or
    // after both have finished.
    const std::uint64_t choice = random_.below(3);
    if (choice == 0) {
      return wait_below(4 * kMaxLinkDelay);
    }
    return choice == 1 ? wait_below(3 * kCallTimeout) : kSettlingWait;
  }

  Duration wait_below(Duration limit) {
    return Duration(static_cast<Duration::rep>(random_.below(static_cast<std::uint64_t>(limit.count()))));
  }

  FaultKind kind_;
  raft::Random random_;
  std::vector<ServerId> down_;
  bool is_cut_ = false;
};

}  // namespace

std::string_view fault_kind_name(FaultKind kind) {
  constexpr std::array<std::string_view, kAllFaultKinds.size()> kNames{
      "no-faults", "concurrency", "clean-crashes", "rough-crashes", "partitions", "everything"};
  return kNames[std::to_underlying(kind)];
}

FaultKind fault_kind_of(std::uint64_t index) { return kAllFaultKinds[index % kAllFaultKinds.size()]; }

Schedule generate_schedule(std::uint64_t seed, std::uint64_t index) {
  return ScheduleGenerator(fault_kind_of(index), derive_seed({seed, index})).generate();
}

}  // namespace parley::lab
