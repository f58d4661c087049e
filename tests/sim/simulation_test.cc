// Runs the simulator with random faults. No acknowledged write may be lost, duplicated or reordered. Further
// tests check the simulator itself: runs are repeatable, failures can be minimized, and planted bugs are
// found.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "seed_count.h"
#include "sim/scenarios/seed_features.h"
#include "sim/scenarios/seed_runner.h"
#include "tests/support/test_environment.h"

namespace parley::sim {
namespace {

void expect_no_failure(const RunTotals& total, const SeedRange& seeds) {
  if (total.failure) {
    ADD_FAILURE() << "seed " << total.failure->seed << ": " << total.failure->description
                  << "\nreplay: parley_sim --nodes " << seeds.options_for(total.failure->seed).nodes
                  << " --seed " << total.failure->seed << " --trace";
  }
}

// Returns those of `kinds` that do not occur in `faults`.
std::vector<std::string_view> kinds_not_seen(std::vector<std::string_view> kinds, const Counts& faults) {
  std::erase_if(kinds, [&](std::string_view kind) { return faults.contains(kind); });
  return kinds;
}

// Every kind of fault must occur at least once, or it was not tested. The test runs extra seeds until the
// rare kinds have occurred. Sanitizer builds skip this requirement (see seed_count.h).
TEST(Simulation, KeepsPromisesUnderRandomFaults) {
  for (const std::uint32_t nodes : {3U, 5U}) {
    SeedRange seeds{.options = {.nodes = nodes}, .last = kSeeds / 4};
    const RunTotals total = run_seed_range(seeds);
    expect_no_failure(total, seeds);
    EXPECT_GT(total.writes, 40 * total.seeds);
    EXPECT_GT(total.reads, 20 * total.seeds);
    EXPECT_GT(total.elections, 2 * total.seeds);
    EXPECT_GT(total.states_compared, 10 * total.seeds);
    std::vector<std::string_view> kinds = Nemesis::kinds(nodes);
    kinds.insert(kinds.end(), {"log_compacted", "snapshot_taken", "members_joint", "died_writing_log",
                               "died_compacting_log", "died_committing_state", "died_taking_snapshot",
                               "died_installing_snapshot", "chunk_acknowledged", "chunk_copied_before_ready",
                               "wiped_with_files", "uploads_withheld_from_learner",
                               "activity_command_repeated", "activity_compared", "record_written"});
    kinds = kinds_not_seen(kinds, total.faults);
    while (kRequiresEveryFault && !kinds.empty() && seeds.last < 4 * kSeeds && !HasFailure()) {
      seeds.first = std::exchange(seeds.last, seeds.last + kSeeds / 12) + 1;
      const RunTotals more = run_seed_range(seeds);
      expect_no_failure(more, seeds);
      kinds = kinds_not_seen(kinds, more.faults);
    }
    EXPECT_TRUE(kinds.empty() || !kRequiresEveryFault)
        << fmt::format("never happened to {} nodes: {}", nodes, fmt::join(kinds, ", "));
  }
}

// Runs only the seeds whose simulation includes the client that uses bots, hooks and push. The test makes at
// least kSeeds / 15 runs, and continues up to kSeeds runs until each event in `kinds` has occurred.
TEST(Simulation, KeepsPromisesOfBotsHooksAndPush) {
  std::vector<std::string_view> kinds = {"integration_command_repeated",
                                         "integration_compared_after_snapshot", "subscribed_session_ended"};
  std::uint64_t runs = 0;
  for (std::uint64_t seed = 1; runs < (kinds.empty() ? kSeeds / 15 : kSeeds) && !HasFailure(); ++seed) {
    if (features_of(seed).checks_integrations) {
      const SeedRange one{.mixes_sizes = true, .first = seed, .last = seed};
      const RunTotals total = run_seed_range(one);
      expect_no_failure(total, one);
      kinds = kinds_not_seen(kinds, total.faults);
      ++runs;
    }
  }
  EXPECT_TRUE(kinds.empty() || !kRequiresEveryFault)
      << fmt::format("never happened: {}", fmt::join(kinds, ", "));
}

TEST(Simulation, RunsBothClusterSizesWithAndWithoutUploads) {
  const SeedRange seeds{.mixes_sizes = true, .last = 2'000};
  std::set<std::uint32_t> sizes_with_uploads;
  std::set<std::uint32_t> sizes_without_uploads;
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    (features_of(seed).uploads_files ? sizes_with_uploads : sizes_without_uploads)
        .insert(seeds.options_for(seed).nodes);
  }
  EXPECT_EQ(sizes_with_uploads, (std::set{3U, 5U}));
  EXPECT_EQ(sizes_without_uploads, (std::set{3U, 5U}));
}

TEST(Simulation, KeepsPromisesAndEmptiesTheLogsWhilePurgingOften) {
  std::uint64_t seed = 0;
  for (const std::uint32_t nodes : {1U, 3U, 3U, 3U, 3U, 5U}) {
    do {
      ++seed;
    } while (!features_of(seed).purges_often);
    const RunResult result = run_seed({.seed = seed, .nodes = nodes});
    EXPECT_EQ(result.violation, std::nullopt) << "--nodes " << nodes << " --seed " << seed;
    EXPECT_TRUE(result.faults.contains("purge_round"));
  }
}

TEST(Simulation, KeepsPromisesWhileApplyThreadsHang) {
  std::uint64_t seed = 0;
  bool was_detected = false;
  for (const std::uint32_t nodes : {1U, 3U, 3U, 3U, 3U, 5U}) {
    do {
      ++seed;
    } while (!features_of(seed).hangs_apply_threads);
    const RunResult result = run_seed({.seed = seed, .nodes = nodes});
    EXPECT_EQ(result.violation, std::nullopt) << "--nodes " << nodes << " --seed " << seed;
    was_detected = was_detected || result.faults.contains("apply_stall_detected");
  }
  EXPECT_TRUE(was_detected);
}

TEST(Simulation, KeepsPromisesWithOtherClusterSizes) {
  for (const std::uint32_t nodes : {1U, 2U, 4U, 7U}) {
    const SeedRange seeds{.options = {.nodes = nodes}, .last = kSeeds / 60 + 1};
    expect_no_failure(run_seed_range(seeds), seeds);
  }
}

TEST(Simulation, SameSeedGivesSameRun) {
  std::vector<std::string> lines;
  const auto once = run_seed({.seed = 7});
  const auto again = run_seed({.seed = 7}, [&lines](const std::string& line) { lines.push_back(line); });
  EXPECT_EQ(once.hash, again.hash);
  EXPECT_EQ(once.virtual_time, again.virtual_time);
  EXPECT_FALSE(lines.empty());
  EXPECT_NE(once.hash, run_seed({.seed = 8}).hash);
}

// The first child process gets 50 seeds and the second only one, so the last seed finishes long before the
// seeds below it. The seed from which an interrupted run would resume must not skip those lower seeds.
TEST(Simulation, ResumeSeedSkipsNoUnfinishedSeed) {
  const SeedRange seeds{.options = {.nodes = 1, .fault_phase = Duration(0)}, .last = 51, .processes = 2};
  const RunTotals total = run_seed_range(seeds, [](const RunTotals& so_far) {
    EXPECT_GE(so_far.resume_seed, 1U);
    EXPECT_LE(so_far.resume_seed, so_far.seeds < 50 ? 50U : so_far.seeds + 1);
  });
  expect_no_failure(total, seeds);
  EXPECT_EQ(total.resume_seed, 52U);
}

// Runs the seeds in seeds.txt, each of which once failed, as regression tests.
TEST(Simulation, RegressionSeedsPass) {
  std::ifstream file(parley::testing::repository_root() / "tests/sim/seeds.txt");
  ASSERT_TRUE(file);
  for (std::string line; std::getline(file, line);) {
    std::istringstream words(line);
    SeedRange seeds;
    if (line.empty() || line.starts_with('#')) {
      continue;
    }
    ASSERT_TRUE(words >> seeds.options.nodes >> seeds.first) << line;
    seeds.last = seeds.first;
    expect_no_failure(run_seed_range(seeds), seeds);
  }
}

TEST(Simulation, MinimizesFailureToFewestFaults) {
  RunOptions failing{.seed = 1, .planted_bug = PlantedBug::lying_disk};
  const auto fails = [&failing] {
    return run_seed_range({.options = failing, .first = failing.seed, .last = failing.seed})
        .failure.has_value();
  };
  while (!fails()) {
    ASSERT_LT(failing.seed, 200U) << "no seed reveals the planted bug";
    ++failing.seed;
  }
  failing.max_faults = min_faults_to_fail(failing);
  EXPECT_LT(failing.max_faults, 200U);
  EXPECT_TRUE(fails());
  ASSERT_GT(failing.max_faults, 0U);
  --failing.max_faults;
  EXPECT_FALSE(fails());
}

// A run can fail for a reason outside the simulation, such as a lack of memory, and then pass when repeated.
TEST(Simulation, MinimizingEndsIfTheFailureDoesNotRecur) {
  const RunOptions passing{.seed = 1};
  EXPECT_EQ(min_faults_to_fail(passing), passing.max_faults);
}

class PlantedBugTest : public ::testing::TestWithParam<PlantedBug> {};

TEST_P(PlantedBugTest, IsFound) {
  const RunTotals total =
      run_seed_range({.options = {.planted_bug = GetParam()}, .mixes_sizes = true, .last = 200});
  ASSERT_TRUE(total.failure);
  EXPECT_EQ(total.resume_seed, total.failure->seed);
}

INSTANTIATE_TEST_SUITE_P(Bugs, PlantedBugTest,
                         ::testing::Values(PlantedBug::lying_disk, PlantedBug::persisted_early,
                                           PlantedBug::stale_read, PlantedBug::retry_as_new,
                                           PlantedBug::skip_entry, PlantedBug::deaf_after_restart,
                                           PlantedBug::endless_queue, PlantedBug::ready_without_files),
                         [](const auto& plant) { return std::string(name(plant.param)); });

}  // namespace
}  // namespace parley::sim
