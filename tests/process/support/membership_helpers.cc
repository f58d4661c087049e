#include "tests/process/support/membership_helpers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>

#include "tests/cli/cli_runner.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

// How long to keep retrying an admin operation, which normally succeeds within a few seconds.
constexpr std::chrono::minutes kAdminRetryTimeout{1};

// The CLI's exit code when an operation may or may not have taken effect.
constexpr int kUnknownOutcomeExitCode = 4;

std::set<int> voters(Cluster& cluster, int node, bool healthy_only) {
  std::set<int> voters;
  const auto status = cluster.status(node).value_or(v1::GetStatusResponse());
  for (const v1::Node& member : status.nodes()) {
    if (member.suffrage() == v1::SUFFRAGE_VOTER && (member.healthy() || !healthy_only)) {
      voters.insert(static_cast<int>(member.id()));
    }
  }
  return voters;
}

}  // namespace

std::set<int> healthy_voters(Cluster& cluster, int node) { return voters(cluster, node, true); }
std::set<int> all_voters(Cluster& cluster, int node) { return voters(cluster, node, false); }

void wait_until_voter(Cluster& cluster, int node, std::chrono::minutes limit) {
  EXPECT_TRUE(wait_until([&] { return healthy_voters(cluster, node).contains(node); }, limit))
      << "node " << node << " does not vote: " << cluster.log(node);
}

void wipe_and_restart(Cluster& cluster, int node) {
  cluster.stop(node, SIGKILL);
  cluster.wipe(node);
  cluster.start(node);
}

void run_admin_operation(const Cluster& cluster, int node, std::vector<std::string> words,
                         const std::string& expected_output) {
  const CliRunner cli(cluster.servers());
  words.insert(words.begin(), "cluster");
  words.insert(words.end(), {"--data", cluster.data_folder(node).string()});
  CliResult result;
  bool may_have_succeeded = false;
  const std::string error_if_repeated =
      words[1] == "add" ? "is already a member" : "is not a member of this cluster";
  const auto has_succeeded_earlier = [&] {
    return may_have_succeeded && result.err.contains(error_if_repeated);
  };
  EXPECT_TRUE(wait_until(
      [&] {
        result = cli.run(words);
        may_have_succeeded = may_have_succeeded || result.exit_code == kUnknownOutcomeExitCode;
        return result.exit_code == 0 || has_succeeded_earlier();
      },
      kAdminRetryTimeout))
      << result.err;
  if (!has_succeeded_earlier()) {
    EXPECT_THAT(result.out, ::testing::HasSubstr(expected_output));
  }
}

}  // namespace parley::testing
