// The command-line program parley_sim. It runs a range of seeds in the simulator, and prints either
// statistics or the first failure with a command that replays it (docs/testing.md).
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <deque>
#include <exception>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "sim/scenarios/seed_runner.h"

namespace parley::sim {
namespace {

constexpr std::size_t kTraceTailLines = 80;  // How much of a failed run's trace is printed.
constexpr std::chrono::seconds kProgressEvery{10};

struct Arguments {
  SeedRange seeds{.mixes_sizes = true};
  bool prints_trace = false;
};

std::optional<std::uint64_t> parse_number(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc{} && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

// Accepts "FROM..TO", or a number N, which means 1..N. Returns false if `text` is invalid.
bool parse_seeds(const std::string& text, SeedRange& seeds) {
  const std::size_t dots = text.find("..");
  const auto first = dots == std::string::npos ? 1 : parse_number(text.substr(0, dots));
  const auto last = parse_number(dots == std::string::npos ? text : text.substr(dots + 2));
  if (!first || !last || *first > *last) {
    return false;
  }
  seeds.first = *first;
  seeds.last = *last;
  return true;
}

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

// Repeats a failed run with as few faults as still make it fail, and prints the end of its trace.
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
  fmt::print("Minimized to the first {} faults: {}\nThe last {} of {} trace lines:\n", minimal.max_faults,
             again.failure ? again.failure->description : "the failure did not recur", tail.size(), lines);
  for (const std::string& line : tail) {
    fmt::print("{}\n", line);
  }
  fmt::print("replay: {}\n", replay_command(minimal));
}

int run(const Arguments& arguments) {
  const auto began = std::chrono::steady_clock::now();
  const auto spent_s = [began] {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
  };
  auto next_report = began + kProgressEvery;
  const auto progress = [&](const RunTotals& so_far) {
    if (std::chrono::steady_clock::now() >= next_report) {
      next_report += kProgressEvery;
      print_total(so_far, spent_s());
      std::fflush(stdout);
    }
  };
  const TraceListener listener = [](const std::string& line) { fmt::print("{}\n", line); };
  const RunTotals total =
      run_seed_range(arguments.seeds, progress, arguments.prints_trace ? listener : TraceListener());
  print_total(total, spent_s());
  if (!total.failure) {
    for (const auto& [fault, times] : total.faults) {
      fmt::print("  {:<28}{:>12}\n", fault, times);
    }
    return 0;
  }
  const RunOptions failing = arguments.seeds.options_for(total.failure->seed);
  fmt::print("FAILED with {} nodes at seed {}: {}\nreplay: {}\n", failing.nodes, failing.seed,
             total.failure->description, replay_command(failing));
  std::fflush(stdout);
  if (!arguments.prints_trace) {
    minimize_and_print_trace(failing);
  }
  return 1;
}

int run_program(int argc, char** argv) {
  Arguments arguments;
  RunOptions& options = arguments.seeds.options;
  std::string seeds = "100";
  std::string plant = "none";
  bool prints_faults = false;
  CLI::App app(
      "Runs Parley clusters in virtual time, injects faults chosen by a seed, and checks that every "
      "guarantee holds. Stops at the first failure.");
  auto* nodes = app.add_option("--nodes", options.nodes, "Nodes per cluster (default: 3 or 5, by seed)")
                    ->check(CLI::Range(1, 9));
  auto* seed = app.add_option("--seed", options.seed, "Run only this seed");
  app.add_option("--seeds", seeds, "Seeds to run: FROM..TO, or a count")
      ->capture_default_str()
      ->excludes(seed);
  app.add_option("--first-faults", options.max_faults, "Stop injecting faults after this many");
  app.add_flag("--trace", arguments.prints_trace, "Print a trace of the run")->needs(seed);
  app.add_option("--plant", plant, "Plant one of these bugs: " + planted_bug_names());
  app.add_option("--processes", arguments.seeds.processes, "Number of processes to run in parallel")
      ->check(CLI::Range(1, 64))
      ->capture_default_str();
  app.add_flag("--faults", prints_faults, "No effect: fault counts are always printed");
  CLI11_PARSE(app, argc, argv);

  const auto planted = planted_bug_named(plant);
  if (!planted) {
    fmt::print(stderr, "unknown planted bug '{}'; see --help for the names\n", plant);
    return 2;
  }
  options.planted_bug = *planted;
  arguments.seeds.mixes_sizes = nodes->count() == 0;
  if (seed->count() > 0) {
    arguments.seeds.first = options.seed;
    arguments.seeds.last = options.seed;
  } else if (!parse_seeds(seeds, arguments.seeds)) {
    fmt::print(stderr, "--seeds must be a count or a range FROM..TO, such as 1..1000\n");
    return 2;
  }
  return run(arguments);
}

}  // namespace
}  // namespace parley::sim

int main(int argc, char** argv) {
  try {
    return parley::sim::run_program(argc, argv);
  } catch (const std::exception& error) {
    fmt::print(stderr, "parley_sim: {}\n", error.what());
    return 2;
  }
}
