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

constexpr std::size_t kLinesOfStory = 80;  // How much of a failed run's trace is printed.
constexpr std::chrono::seconds kProgressEvery{10};

struct Wanted {
  ShippedSeeds seeds{.mixes_sizes = true};
  bool tells_all = false;
};

std::optional<std::uint64_t> number_in(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc{} && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

// Accepts "FROM..TO", or a number N, which means 1..N. Returns false if `text` is invalid.
bool parse_seeds(const std::string& text, ShippedSeeds& seeds) {
  const std::size_t dots = text.find("..");
  const auto first = dots == std::string::npos ? 1 : number_in(text.substr(0, dots));
  const auto last = number_in(dots == std::string::npos ? text : text.substr(dots + 2));
  if (!first || !last || *first > *last) {
    return false;
  }
  seeds.first = *first;
  seeds.last = *last;
  return true;
}

std::string replay(const ShippedOptions& options) {
  std::string command =
      fmt::format("build/release/parley_sim --nodes {} --seed {}", options.nodes, options.seed);
  if (options.most_deeds != UINT64_MAX) {
    command += fmt::format(" --first-faults {}", options.most_deeds);
  }
  if (options.plant != ShippedPlant::none) {
    command += fmt::format(" --plant {}", name(options.plant));
  }
  return command + " --trace";
}

void print_total(const ShippedTotal& total, double spent_s) {
  using Hours = std::chrono::duration<double, std::ratio<3600>>;
  fmt::print(
      "{} seeds in {:.1f} s, {:.1f} a second; {:.2f} simulated hours, {} elections, {} messages "
      "acknowledged, {} reads, {} faults, {} states compared\n",
      total.seeds, spent_s, static_cast<double>(total.seeds) / spent_s, Hours(total.virtual_time).count(),
      total.elections, total.writes, total.reads, total.deeds, total.states_compared);
}

// Repeats a failed run with as few faults as still make it fail, and prints the end of its trace.
void explain(const ShippedOptions& failing) {
  ShippedOptions least = failing;
  least.most_deeds = fewest_deeds(failing);
  std::deque<std::string> story;
  std::uint64_t lines = 0;
  const ShippedTotal again = soak_shipped({.options = least, .first = least.seed, .last = least.seed}, {},
                                          [&](const std::string& line) {
                                            ++lines;
                                            story.push_back(line);
                                            if (story.size() > kLinesOfStory) {
                                              story.pop_front();
                                            }
                                          });
  fmt::print("It takes the first {} faults: {}\nThe last {} of {} lines:\n", least.most_deeds,
             again.failure ? again.failure->what : "not again", story.size(), lines);
  for (const std::string& line : story) {
    fmt::print("{}\n", line);
  }
  fmt::print("replay: {}\n", replay(least));
}

int run(const Wanted& wanted) {
  const auto began = std::chrono::steady_clock::now();
  const auto spent_s = [began] {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
  };
  auto next_word = began + kProgressEvery;
  const auto progress = [&](const ShippedTotal& so_far) {
    if (std::chrono::steady_clock::now() >= next_word) {
      next_word += kProgressEvery;
      print_total(so_far, spent_s());
      std::fflush(stdout);
    }
  };
  const Listener listener = [](const std::string& line) { fmt::print("{}\n", line); };
  const ShippedTotal total = soak_shipped(wanted.seeds, progress, wanted.tells_all ? listener : Listener());
  print_total(total, spent_s());
  if (!total.failure) {
    for (const auto& [fault, times] : total.faults) {
      fmt::print("  {:<28}{:>12}\n", fault, times);
    }
    return 0;
  }
  const ShippedOptions failing = wanted.seeds.of(total.failure->seed);
  fmt::print("FAILED with {} nodes at seed {}: {}\nreplay: {}\n", failing.nodes, failing.seed,
             total.failure->what, replay(failing));
  std::fflush(stdout);
  if (!wanted.tells_all) {
    explain(failing);
  }
  return 1;
}

int run_program(int argc, char** argv) {
  Wanted wanted;
  ShippedOptions& options = wanted.seeds.options;
  std::string seeds = "100";
  std::string plant = "none";
  bool prints_faults = false;
  CLI::App app(
      "Runs clusters of the node that ships in virtual time, among seeded faults, and checks what it "
      "promises. "
      "Stops at the first failure.");
  auto* nodes = app.add_option("--nodes", options.nodes, "in each cluster; without it 3 or 5, by the seed")
                    ->check(CLI::Range(1, 9));
  auto* seed = app.add_option("--seed", options.seed, "run this one seed");
  app.add_option("--seeds", seeds, "run these: FROM..TO, or how many")->capture_default_str()->excludes(seed);
  app.add_option("--first-faults", options.most_deeds, "nothing breaks after so many faults");
  app.add_flag("--trace", wanted.tells_all, "with --seed: tell what happens")->needs(seed);
  app.add_option("--plant", plant, "with this bug: " + plant_names());
  app.add_option("--processes", wanted.seeds.processes, "run so many at once")
      ->check(CLI::Range(1, 64))
      ->capture_default_str();
  app.add_flag("--faults", prints_faults, "print how often each fault fired, as is always done");
  CLI11_PARSE(app, argc, argv);

  const auto planted = shipped_plant_named(plant);
  if (!planted) {
    fmt::print(stderr, "no plant is called {}\n", plant);
    return 2;
  }
  options.plant = *planted;
  wanted.seeds.mixes_sizes = nodes->count() == 0;
  if (seed->count() > 0) {
    wanted.seeds.first = options.seed;
    wanted.seeds.last = options.seed;
  } else if (!parse_seeds(seeds, wanted.seeds)) {
    fmt::print(stderr, "--seeds wants FROM..TO, such as 1..1000, or a number\n");
    return 2;
  }
  return run(wanted);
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
