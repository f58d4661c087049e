#include "lab/search/counterexample_search.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "lab/checkers/promises.h"
#include "lab/experiment/parallel_runs.h"
#include "lab/experiment/schedule_generator.h"
#include "lab/search/minimization.h"
#include "lab/search/schedule_enumeration.h"

namespace parley::lab {
namespace {

constexpr std::size_t kEnumerationBatch = 4096;  // Limits the memory that a long enumeration takes.
constexpr std::size_t kMinimizationsPerPromise = 20;

// Returns a sort key that puts the schedules that are easiest to explain first. It compares the number of
// steps, then the number of steps whose wait is not kSettlingWait (the next step may then start before the
// cluster is idle), and then the number of network partitions.
auto difficulty_of(const Schedule& schedule) {
  const auto is_race = [](const Step& step) { return step.wait != kSettlingWait; };
  const auto is_cut = [](const Step& step) { return std::holds_alternative<CutStep>(step.action); };
  return std::tuple(schedule.steps.size(), std::ranges::count_if(schedule.steps, is_race),
                    std::ranges::count_if(schedule.steps, is_cut));
}

class CounterexampleSearch {
 public:
  CounterexampleSearch(const Protocol& protocol, const SearchOptions& options)
      : protocol_(protocol), options_(options) {
    for (const Promise promise : kAllPromises) {
      if (options.promise.value_or(promise) == promise) {
        wanted_.push_back(promise);
      }
    }
  }

  std::vector<Counterexample> run() && {
    while (enumerated_length_ < options_.enumerated_steps && best_.size() < wanted_.size()) {
      try_all_schedules(++enumerated_length_);
    }
    for (auto& [promise, schedule] : best_) {
      schedule = minimized(schedule, promise);
    }
    try_random_schedules();
    std::vector<Counterexample> counterexamples;
    for (const auto& [promise, schedule] : best_) {
      counterexamples.push_back(describe(promise, schedule));
    }
    return counterexamples;
  }

 private:
  void try_all_schedules(std::size_t length) {
    std::vector<Schedule> batch;
    enumerate_schedules(length, options_.seed, [&](Schedule schedule) {
      batch.push_back(std::move(schedule));
      if (batch.size() == kEnumerationBatch) {
        try_batch(std::exchange(batch, {}));
      }
    });
    try_batch(batch);
  }

  void try_batch(const std::vector<Schedule>& batch) {
    const ScheduleSeries series{.count = batch.size(),
                                .at = [&](std::uint64_t index) { return batch[index]; }};
    judge_in_parallel(protocol_, series, options_.threads,
                      [&](std::uint64_t index, const RunVerdict& verdict) {
                        for (const Promise promise : wanted_) {
                          if (verdict.breaks(promise)) {
                            offer(promise, batch[index]);
                          }
                        }
                      });
  }

  // Random schedules cover cases that the enumeration does not: more steps, other waits and other seeds.
  void try_random_schedules() {
    const ScheduleSeries series{.count = options_.random_schedules, .at = [&](std::uint64_t index) {
                                  return generate_schedule(options_.seed, index);
                                }};
    std::map<Promise, std::size_t> finds;
    judge_in_parallel(protocol_, series, options_.threads,
                      [&](std::uint64_t index, const RunVerdict& verdict) {
                        for (const Promise promise : wanted_) {
                          if (verdict.breaks(promise) && ++finds[promise] <= kMinimizationsPerPromise) {
                            offer(promise, minimized(series.at(index), promise));
                          }
                        }
                      });
  }

  [[nodiscard]] Schedule minimized(const Schedule& schedule, Promise promise) const {
    return minimize(
        schedule, [&](const Schedule& candidate) { return judge_run(protocol_, candidate).breaks(promise); });
  }

  void offer(Promise promise, const Schedule& schedule) {
    Schedule& best = best_.try_emplace(promise, schedule).first->second;
    if (difficulty_of(schedule) < difficulty_of(best)) {
      best = schedule;
    }
  }

  [[nodiscard]] Counterexample describe(Promise promise, const Schedule& schedule) const {
    return {
        .name = fmt::format("{}-{}", protocol_.name, promise_name(promise)),
        .trace = {.protocol = std::string(protocol_.name),
                  .title = fmt::format("{} breaks a promise: {}", protocol_.title, promise_title(promise)),
                  .broken_promise = promise,
                  .schedule = schedule},
        .is_shortest = schedule.steps.size() <= enumerated_length_ + 1};
  }

  const Protocol& protocol_;
  const SearchOptions& options_;
  std::vector<Promise> wanted_;
  std::map<Promise, Schedule> best_;
  std::size_t enumerated_length_ = 0;
};

}  // namespace

std::vector<Counterexample> find_counterexamples(const Protocol& protocol, const SearchOptions& options) {
  return CounterexampleSearch(protocol, options).run();
}

}  // namespace parley::lab
