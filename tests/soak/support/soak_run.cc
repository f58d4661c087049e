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

void keep_evidence(Cluster& cluster, const std::string& name) {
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
  say("all data folders and logs are in {}", kept.string());
}

}  // namespace

RunOptions run_options(int short_rounds) {
  const char* const rounds = std::getenv("PARLEY_ROUNDS");
  const char* const seed = std::getenv("PARLEY_SEED");
  RunOptions options{.rounds = rounds == nullptr ? short_rounds : std::stoi(rounds),
                     .is_short = rounds == nullptr,
                     .seed = seed == nullptr ? std::random_device()() : std::stoull(seed)};
  say("seed {}, {} rounds", options.seed, options.rounds);
  return options;
}

Verdict conclude(Cluster& cluster, Crowd& crowd, const std::vector<int>& nodes, const std::string& name) {
  crowd.finish();
  const Verdict verdict = judge(crowd.history(), crowd.inboxes_at(cluster, nodes));
  EXPECT_THAT(verdict.examples, ::testing::IsEmpty());
  EXPECT_TRUE(verdict.is_clean());
  EXPECT_THAT(crowd.complaints(), ::testing::IsEmpty());
  if (::testing::Test::HasFailure()) {
    keep_evidence(cluster, name);
  }
  return verdict;
}

}  // namespace parley::testing
