// Runs the API test cases with all nodes restarted between steps, once with SIGTERM and once with SIGKILL.
// The cases advance in lock-step, so that they all share each restart.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <csignal>
#include <memory>
#include <string>

#include "tests/process/api_cases/api_cases.h"
#include "tests/process/support/cluster.h"

namespace parley::testing {
namespace {

class PersistenceSuite : public ::testing::TestWithParam<int> {};

TEST_P(PersistenceSuite, AllCasesPassWithFullRestartBetweenSteps) {
  Cluster cluster(5);
  CaseContext context;
  const auto cases = all_cases(context, "p.");
  std::size_t rounds = 0;
  for (const Case& test_case : cases) {
    rounds = std::max(rounds, test_case.steps.size());
  }
  for (std::size_t round = 0; round < rounds; ++round) {
    const int leader = cluster.wait_for_leader();
    // Alternate between the leader and a follower.
    const auto api = grpc_api(cluster, {round % 2 == 0 ? leader : cluster.any_follower(leader)});
    context.api = api.get();
    for (const Case& test_case : cases) {
      if (round < test_case.steps.size()) {
        SCOPED_TRACE(test_case.name + ": " + test_case.steps[round].name);
        test_case.steps[round].run();
        ASSERT_FALSE(HasFatalFailure());
      }
    }
    fmt::print("round {} of {} done\n", round + 1, rounds);
    cluster.stop_all(GetParam());
    cluster.start_all();
  }
  cluster.wait_for_leader();
}

std::string name_of(const ::testing::TestParamInfo<int>& signal) {
  return signal.param == SIGTERM ? "StoppedBySigterm" : "KilledBySigkill";
}

INSTANTIATE_TEST_SUITE_P(Grpc, PersistenceSuite, ::testing::Values(SIGKILL), name_of);
INSTANTIATE_TEST_SUITE_P(Long, PersistenceSuite, ::testing::Values(SIGTERM), name_of);

}  // namespace
}  // namespace parley::testing
