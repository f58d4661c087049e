// Runs the simulator with random faults. No acknowledged write may be lost, duplicated or reordered. Further
// tests check the simulator itself: runs are repeatable, failures can be minimized, and planted bugs are
// found.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "seed_count.h"
#include "sim/scenarios/seed_runner.h"

namespace parley::sim {
namespace {

void expect_well(const ShippedTotal& total, const ShippedSeeds& seeds) {
  if (total.failure) {
    ADD_FAILURE() << "seed " << total.failure->seed << ": " << total.failure->what
                  << "\nreplay: parley_sim --nodes " << seeds.of(total.failure->seed).nodes << " --seed "
                  << total.failure->seed << " --trace";
  }
}

// Returns those of `kinds` that do not occur in `faults`.
std::vector<std::string_view> left_of(std::vector<std::string_view> kinds, const Counts& faults) {
  std::erase_if(kinds, [&](std::string_view kind) { return faults.contains(kind); });
  return kinds;
}

// Every kind of fault must occur at least once, or it was not tested. The test runs extra seeds until the
// rare kinds have occurred.
TEST(Simulation, KeepsPromisesUnderRandomFaults) {
  for (const std::uint32_t nodes : {3U, 5U}) {
    ShippedSeeds seeds{.options = {.nodes = nodes}, .last = kSeeds / 4};
    const ShippedTotal total = soak_shipped(seeds);
    expect_well(total, seeds);
    EXPECT_GT(total.writes, 40 * total.seeds);
    EXPECT_GT(total.reads, 20 * total.seeds);
    EXPECT_GT(total.elections, 2 * total.seeds);
    EXPECT_GT(total.states_compared, 10 * total.seeds);
    std::vector<std::string_view> kinds = ShippedNemesis::kinds(nodes);
    kinds.insert(kinds.end(), {"log_compacted", "snapshot_taken", "members_joint", "died_writing_log",
                               "died_compacting_log", "died_committing_state", "died_taking_snapshot",
                               "died_installing_snapshot", "chunk_acknowledged", "chunk_copied_before_ready",
                               "wiped_with_files"});
    kinds = left_of(kinds, total.faults);
    while (kDemandsEveryFault && !kinds.empty() && seeds.last < 4 * kSeeds && !HasFailure()) {
      seeds.first = std::exchange(seeds.last, seeds.last + kSeeds / 12) + 1;
      const ShippedTotal more = soak_shipped(seeds);
      expect_well(more, seeds);
      kinds = left_of(kinds, more.faults);
    }
    EXPECT_TRUE(kinds.empty() || !kDemandsEveryFault)
        << fmt::format("never happened to {} nodes: {}", nodes, fmt::join(kinds, ", "));
  }
}

TEST(Simulation, KeepsPromisesWithOtherClusterSizes) {
  for (const std::uint32_t nodes : {1U, 2U, 4U, 7U}) {
    const ShippedSeeds seeds{.options = {.nodes = nodes}, .last = kSeeds / 60 + 1};
    expect_well(soak_shipped(seeds), seeds);
  }
}

TEST(Simulation, SameSeedGivesSameRun) {
  std::vector<std::string> lines;
  const auto once = run_shipped({.seed = 7});
  const auto again = run_shipped({.seed = 7}, [&lines](const std::string& line) { lines.push_back(line); });
  EXPECT_EQ(once.hash, again.hash);
  EXPECT_EQ(once.virtual_time, again.virtual_time);
  EXPECT_FALSE(lines.empty());
  EXPECT_NE(once.hash, run_shipped({.seed = 8}).hash);
}

// Runs the seeds in seeds.txt, each of which once failed, as regression tests.
TEST(Simulation, RegressionSeedsPass) {
  const char* const source = std::getenv("PARLEY_SOURCE_DIR");
  ASSERT_NE(source, nullptr);
  std::ifstream file(std::string(source) + "/tests/sim/seeds.txt");
  ASSERT_TRUE(file);
  for (std::string line; std::getline(file, line);) {
    std::istringstream words(line);
    ShippedSeeds seeds;
    if (line.empty() || line.starts_with('#')) {
      continue;
    }
    ASSERT_TRUE(words >> seeds.options.nodes >> seeds.first) << line;
    seeds.last = seeds.first;
    expect_well(soak_shipped(seeds), seeds);
  }
}

TEST(Simulation, MinimizesFailureToFewestFaults) {
  ShippedOptions failing{.seed = 1, .plant = ShippedPlant::lying_disk};
  const auto fails = [&failing] {
    return soak_shipped({.options = failing, .first = failing.seed, .last = failing.seed})
        .failure.has_value();
  };
  while (!fails()) {
    ++failing.seed;
  }
  failing.most_deeds = fewest_deeds(failing);
  EXPECT_LT(failing.most_deeds, 200U);
  EXPECT_TRUE(fails());
  ASSERT_GT(failing.most_deeds, 0U);
  --failing.most_deeds;
  EXPECT_FALSE(fails());
}

class ShippedPlanted : public testing::TestWithParam<ShippedPlant> {};

TEST_P(ShippedPlanted, IsFound) {
  EXPECT_TRUE(soak_shipped({.options = {.plant = GetParam()}, .mixes_sizes = true, .last = 200}).failure);
}

INSTANTIATE_TEST_SUITE_P(Bugs, ShippedPlanted,
                         testing::Values(ShippedPlant::lying_disk, ShippedPlant::persisted_early,
                                         ShippedPlant::stale_read, ShippedPlant::retry_as_new,
                                         ShippedPlant::skip_entry, ShippedPlant::deaf_after_restart,
                                         ShippedPlant::endless_queue, ShippedPlant::ready_without_files),
                         [](const auto& plant) { return std::string(name(plant.param)); });

}  // namespace
}  // namespace parley::sim
