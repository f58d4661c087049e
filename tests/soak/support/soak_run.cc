#include "tests/soak/support/soak_run.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <random>

#include "tests/cli/cli_runner.h"

namespace parley::testing {
namespace {

void save_data_folders(Cluster& cluster, const std::string& name) {
  const std::filesystem::path kept = program("kept") / name;
  cluster.stop_all(SIGKILL);
  std::filesystem::remove_all(kept);
  std::filesystem::create_directories(kept);
  for (const auto& entry : std::filesystem::recursive_directory_iterator(cluster.folder())) {
    const std::filesystem::path copy = kept / entry.path().lexically_relative(cluster.folder());
    if (entry.is_directory()) {
      std::filesystem::create_directories(copy);
    } else if (entry.is_regular_file()) {  // Sockets cannot be copied.
      std::filesystem::copy_file(entry.path(), copy);
    }
  }
  print_progress("all data folders and logs are in {}", kept.string());
}

}  // namespace

SoakOptions soak_options(int short_rounds) {
  const char* const rounds = std::getenv("PARLEY_ROUNDS");
  const char* const seed = std::getenv("PARLEY_SEED");
  SoakOptions options{.rounds = rounds == nullptr ? short_rounds : std::stoi(rounds),
                      .is_short = rounds == nullptr,
                      .seed = seed == nullptr ? std::random_device()() : std::stoull(seed)};
  print_progress("seed {}, {} rounds", options.seed, options.rounds);
  return options;
}

CheckResult finish_and_check(Cluster& cluster, MixedWorkload& workload, const std::vector<int>& nodes,
                             const std::string& name) {
  workload.finish();
  const CheckResult result = check_history(workload.history(), workload.inboxes_at(cluster, nodes));
  EXPECT_THAT(result.examples, ::testing::IsEmpty());
  EXPECT_TRUE(result.is_clean());
  EXPECT_THAT(workload.errors(), ::testing::IsEmpty());
  if (::testing::Test::HasFailure()) {
    save_data_folders(cluster, name);
  }
  return result;
}

}  // namespace parley::testing
