// Runs the delivery simulator. The environment variable PARLEY_SEED sets the first seed, and PARLEY_RUNS sets
// the number of seeds.
#include "tests/delivery/simulation.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/support/test_environment.h"

namespace parley::delivery::testing {
namespace {

using parley::testing::number_from_environment;

constexpr std::uint64_t kDefaultRuns = 300;

TEST(DeliverySimulator, NothingDueIsSkipped) {
  const std::uint64_t first = number_from_environment("PARLEY_SEED", 1);
  const std::uint64_t runs = number_from_environment("PARLEY_RUNS", kDefaultRuns);
  SimulationResult total;
  for (std::uint64_t seed = first; seed < first + runs; ++seed) {
    const SimulationResult result = simulate_delivery(seed);
    ASSERT_EQ(result.violation, "") << "replay with PARLEY_SEED=" << seed << " PARLEY_RUNS=1";
    total.deliveries += result.deliveries;
    total.repeats += result.repeats;
    total.failovers += result.failovers;
    total.expired += result.expired;
    total.records_with_set_aside += result.records_with_set_aside;
    total.delays_checked += result.delays_checked;
  }
  if (runs >= kDefaultRuns) {
    EXPECT_GT(total.deliveries, 10 * runs);
    EXPECT_GT(total.failovers, runs);
    EXPECT_GT(total.repeats, 0U);
    EXPECT_GT(total.expired, 0U);
    EXPECT_GT(total.records_with_set_aside, 0U);
    EXPECT_GT(total.delays_checked, 0U);
  }
}

TEST(DeliverySimulator, AHangingCrowdDelaysNoOtherOrigin) {
  const std::uint64_t first = number_from_environment("PARLEY_SEED", 1);
  // Each run of this test simulates many receivers, so the test uses fewer runs.
  const std::uint64_t runs = 1 + number_from_environment("PARLEY_RUNS", kDefaultRuns) / 100;
  for (std::uint64_t seed = first; seed < first + runs; ++seed) {
    ASSERT_EQ(simulate_hanging_crowd(seed).violation, "")
        << "replay with PARLEY_SEED=" << seed << " PARLEY_RUNS=1";
  }
}

TEST(DeliverySimulator, ChecksFindAHangingCrowdThatDelaysOthers) {
  std::string violation;
  for (std::uint64_t seed = 1; seed <= kDefaultRuns && violation.empty(); ++seed) {
    violation = simulate_hanging_crowd(seed, PlantedBug::ignores_origins).violation;
  }
  EXPECT_TRUE(violation.starts_with("a healthy receiver must not be delayed")) << violation;
}

TEST(DeliverySimulator, SameSeedGivesTheSameRun) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    const std::uint64_t hash = simulate_delivery(seed).trace_hash;
    EXPECT_EQ(simulate_delivery(seed).trace_hash, hash);
    EXPECT_NE(simulate_delivery(seed + 5).trace_hash, hash);
  }
}

TEST(DeliverySimulator, ChecksFindEachPlantedBug) {
  for (const PlantedBug bug :
       {PlantedBug::saves_head_for_everyone, PlantedBug::ignores_saved_lagging,
        PlantedBug::ignores_saved_set_aside, PlantedBug::reports_delivery_before_response,
        PlantedBug::hides_new_receiver}) {
    std::uint64_t seed = 1;
    while (seed <= kDefaultRuns && simulate_delivery(seed, bug).violation.empty()) {
      ++seed;
    }
    EXPECT_LE(seed, kDefaultRuns) << "no seed found planted bug " << static_cast<int>(bug);
  }
}

}  // namespace
}  // namespace parley::delivery::testing
