// The command-line program parley_sim. It runs a range of seeds in the simulator, and prints statistics. If a
// seed fails, it also prints the failure and a command that replays it (docs/testing.md).
#include <fmt/format.h>

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <deque>
#include <exception>
#include <string>

#include "args/program.h"
#include "sim/command_line.h"
#include "sim/scenarios/seed_runner.h"

namespace parley::sim {
namespace {

constexpr std::size_t kTraceTailLines = 80;  // How much of a failed run's trace is printed.
constexpr std::chrono::seconds kProgressEvery{10};

std::string replay_command(const RunOptions& options) {
  std::string command =
      fmt::format("build/release/parley_sim --nodes {} --seed {}", options.nodes, options.seed);
  if (options.max_faults != UINT64_MAX) {
    command += fmt::format(" --first-faults {}", options.max_faults);
  }
  if (options.planted_bug != PlantedBug::none) {
    command += fmt::format(" --plant {}", name(options.planted_bug));
  }
  return command + " --trace";
}

void print_total(const RunTotals& total, double spent_s) {
  using Hours = std::chrono::duration<double, std::ratio<3600>>;
  fmt::print(
      "{} seeds in {:.1f} s ({:.1f} per second); {:.2f} simulated hours, {} elections, {} messages "
      "acknowledged, {} reads, {} faults, {} states compared\n",
      total.seeds, spent_s, static_cast<double>(total.seeds) / spent_s, Hours(total.virtual_time).count(),
      total.elections, total.writes, total.reads, total.fault_count, total.states_compared);
}

// Repeats a failed run with fewer faults if that still reproduces the failure (see min_faults_to_fail()), and
// prints the end of the run's trace.
void minimize_and_print_trace(const RunOptions& failing) {
  RunOptions minimal = failing;
  minimal.max_faults = min_faults_to_fail(failing);
  std::deque<std::string> tail;
  std::uint64_t lines = 0;
  const RunTotals again = run_seed_range({.options = minimal, .first = minimal.seed, .last = minimal.seed},
                                         {}, [&](const std::string& line) {
                                           ++lines;
                                           tail.push_back(line);
                                           if (tail.size() > kTraceTailLines) {
                                             tail.pop_front();
                                           }
                                         });
  if (!again.failure) {
    fmt::print("The failure did not recur when the seed was run again.\n");
    return;
  }
  if (minimal.max_faults == 0) {
    fmt::print("The failure also occurs without any injected fault: {}\n", again.failure->description);
  } else {
    fmt::print("Minimized to the first {} faults: {}\n", minimal.max_faults, again.failure->description);
  }
  fmt::print("The last {} of {} trace lines:\n", tail.size(), lines);
  for (const std::string& line : tail) {
    fmt::print("{}\n", line);
  }
  fmt::print("replay: {}\n", replay_command(minimal));
}

int run(const Arguments& arguments) {
  const SeedRange& seeds = arguments.seeds;
  if (seeds.first != seeds.last) {
    fmt::print("Running seeds {}..{}\n", seeds.first, seeds.last);
  }
  const auto began = std::chrono::steady_clock::now();
  const auto spent_s = [began] {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
  };
  auto next_report = began + kProgressEvery;
  const auto progress = [&](const RunTotals& so_far) {
    if (std::chrono::steady_clock::now() >= next_report) {
      next_report += kProgressEvery;
      print_total(so_far, spent_s());
      if (so_far.resume_seed <= seeds.last) {
        fmt::print("  remaining seeds: {}..{}\n", so_far.resume_seed, seeds.last);
      }
      std::fflush(stdout);
    }
  };
  const TraceListener listener = [](const std::string& line) { fmt::print("{}\n", line); };
  const RunTotals total =
      run_seed_range(seeds, progress, arguments.prints_trace ? listener : TraceListener());
  print_total(total, spent_s());
  if (!total.failure) {
    for (const auto& [fault, times] : total.faults) {
      fmt::print("  {:<36}{:>12}\n", fault, times);
    }
    return 0;
  }
  const RunOptions failing = seeds.options_for(total.failure->seed);
  fmt::print("FAILED with {} nodes at seed {}: {}\nreplay: {}\n", failing.nodes, failing.seed,
             total.failure->description, replay_command(failing));
  std::fflush(stdout);
  if (!arguments.prints_trace) {
    minimize_and_print_trace(failing);
  }
  return 1;
}

}  // namespace
}  // namespace parley::sim

int main(int argc, char** argv) {
  try {
    const auto arguments = parley::sim::read_arguments(parley::args::words_of(argc, argv));
    return arguments ? parley::sim::run(*arguments) : arguments.error();
  } catch (const std::exception& error) {
    fmt::print(stderr, "parley_sim: {}\n", error.what());
    return 2;
  }
}
