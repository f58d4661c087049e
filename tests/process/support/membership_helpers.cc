#include "tests/process/support/membership_helpers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>

#include "tests/cli/cli_runner.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

// An admin operation normally succeeds within a few seconds.
constexpr std::chrono::minutes kSoon{1};

constexpr int kUnknownOutcome = 4;  // The CLI's exit code when an operation may or may not have taken effect.

std::set<int> voters(Cluster& cluster, int node, bool are_well) {
  std::set<int> voters;
  const auto status = cluster.status(node).value_or(v1::GetStatusResponse());
  for (const v1::Node& member : status.nodes()) {
    if (member.suffrage() == v1::SUFFRAGE_VOTER && (member.healthy() || !are_well)) {
      voters.insert(static_cast<int>(member.id()));
    }
  }
  return voters;
}

}  // namespace

std::set<int> voters_seen_by(Cluster& cluster, int node) { return voters(cluster, node, true); }
std::set<int> voters_that_count(Cluster& cluster, int node) { return voters(cluster, node, false); }

void wait_until_it_votes(Cluster& cluster, int node, std::chrono::minutes limit) {
  EXPECT_TRUE(wait_until([&] { return voters_seen_by(cluster, node).contains(node); }, limit))
      << "node " << node << " does not vote: " << cluster.log(node);
}

void lose_disk(Cluster& cluster, int node) {
  cluster.stop(node, SIGKILL);
  cluster.wipe(node);
  cluster.start(node);
}

void order(const Cluster& cluster, int at, std::vector<std::string> words, const std::string& answer) {
  const CliRunner cli(cluster.servers());
  words.insert(words.begin(), "cluster");
  words.insert(words.end(), {"--data", cluster.data_folder(at).string()});
  CliResult result;
  bool may_be_done = false;
  const auto is_gone = [&] { return may_be_done && result.err.contains("is no member of this cluster"); };
  EXPECT_TRUE(wait_until(
      [&] {
        result = cli.run(words);
        may_be_done = may_be_done || result.exit_code == kUnknownOutcome;
        return result.exit_code == 0 || is_gone();
      },
      kSoon))
      << result.err;
  if (!is_gone()) {
    EXPECT_THAT(result.out, ::testing::HasSubstr(answer));
  }
}

}  // namespace parley::testing
