// Tests the command line of parley_sim: the seeds that it selects, and its exit codes, which must stay the
// same as in earlier releases.
#include "sim/command_line.h"

#include <gtest/gtest.h>

#include <utility>

namespace parley::sim {
namespace {

TEST(SimCommandLine, DefaultsToAHundredSeedsOfMixedSizes) {
  const auto arguments = read_arguments({});
  ASSERT_TRUE(arguments);
  EXPECT_EQ(arguments->seeds.first, 1U);
  EXPECT_EQ(arguments->seeds.last, 100U);
  EXPECT_TRUE(arguments->seeds.mixes_sizes);
}

TEST(SimCommandLine, SelectsOneSeedInAnyBase) {
  for (const char* const seed : {"16", "0x10", "020", "+16"}) {
    const auto arguments = read_arguments({"--nodes", "5", "--seed", seed, "--trace", "--"});
    ASSERT_TRUE(arguments) << seed;
    EXPECT_EQ(arguments->seeds.first, 16U);
    EXPECT_EQ(arguments->seeds.last, 16U);
    EXPECT_EQ(arguments->seeds.options.nodes, 5U);
    EXPECT_FALSE(arguments->seeds.mixes_sizes);
    EXPECT_TRUE(arguments->prints_trace);
  }
}

TEST(SimCommandLine, KeepsTheReleasedExitCodes) {
  const std::vector<std::pair<std::vector<std::string>, int>> cases = {
      {{"--unknown", "--help"}, 0},
      {{"--seeds", "5..1"}, 2},
      {{"--plant", "x"}, 2},
      {{"--seed", "x"}, 104},
      {{"--trace=x", "--trace=x"}, 104},
      {{"--nodes", "x"}, 105},
      {{"--nodes", "0", "--help"}, 105},
      {{"--seed", "x", "--nodes", "0"}, 105},
      {{"--nodes", "0", "--nodes", "1"}, 105},
      {{"--trace", "x"}, 107},
      {{"--seed", "1", "--seeds", "2", "x"}, 108},
      {{"--version"}, 109},
      {{"--", "--help"}, 109},
      {{"--help", "--seed"}, 114},
      {{"--nodes", "1", "--nodes", "1"}, 114},
      {{"--seed=x", "--seed=1"}, 114}};
  for (const auto& [words, exit_code] : cases) {
    const auto arguments = read_arguments(words);
    ASSERT_FALSE(arguments) << ::testing::PrintToString(words);
    EXPECT_EQ(arguments.error(), exit_code) << ::testing::PrintToString(words);
  }
}

}  // namespace
}  // namespace parley::sim
