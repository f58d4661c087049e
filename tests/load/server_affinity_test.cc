// Tests that ServerAffinity keeps each client at its preferred server, moves it when that server fails, and
// moves it back afterwards.
#include "load/server_affinity.h"

#include <gtest/gtest.h>

#include <set>

namespace parley::load {
namespace {

using std::chrono::milliseconds;

class ServerAffinityTest : public ::testing::Test {
 protected:
  [[nodiscard]] static ServerAffinity::Time at(int ms) {
    return ServerAffinity::Time(std::chrono::seconds(100) + milliseconds(ms));
  }
  ServerAffinity affinity_{3, {.initial = milliseconds(500), .max = milliseconds(2'000)}};
};

TEST_F(ServerAffinityTest, ClientsUsePreferredServerWhileAllAreHealthy) {
  for (std::size_t preferred = 0; preferred < 7; ++preferred) {
    EXPECT_EQ(affinity_.choose(preferred, std::nullopt, at(0)), preferred % 3);
  }
}

TEST_F(ServerAffinityTest, FailedServerIsAvoidedAndProbedByOneCall) {
  affinity_.on_failure(1, at(0));
  EXPECT_EQ(affinity_.choose(1, std::nullopt, at(499)), 2U);
  EXPECT_EQ(affinity_.choose(1, std::nullopt, at(500)), 1U);
  EXPECT_EQ(affinity_.choose(1, std::nullopt, at(501)), 2U)
      << "no other client tries the server until the first has a result";
  affinity_.on_response(1);
  EXPECT_EQ(affinity_.choose(1, std::nullopt, at(502)), 1U);
  EXPECT_EQ(affinity_.choose(1, std::nullopt, at(502)), 1U);
}

TEST_F(ServerAffinityTest, ProbesOfFailedServerBackOff) {
  int tries = 0;
  for (int ms = 0; ms < 20'000; ms += 10) {
    if (affinity_.choose(1, std::nullopt, at(ms)) == 1) {
      ++tries;
      affinity_.on_failure(1, at(ms));
    }
  }
  EXPECT_GE(tries, 8);
  EXPECT_LE(tries, 14);
}

TEST_F(ServerAffinityTest, RetryGoesToAnotherServerEvenIfAllHaveFailed) {
  EXPECT_EQ(affinity_.choose(1, 1, at(0)), 2U)
      << "the other clients do not know yet that the server is failing";
  std::set<std::size_t> chosen;
  for (std::size_t server = 0; server < 3; ++server) {
    affinity_.on_failure(server, at(0));
  }
  for (std::size_t last = 0; last < 3; ++last) {
    const std::size_t next = affinity_.choose(last, last, at(1));
    EXPECT_NE(next, last);
    chosen.insert(next);
  }
  EXPECT_GE(chosen.size(), 2U);
  ServerAffinity single_server(1);
  single_server.on_failure(0, at(0));
  EXPECT_EQ(single_server.choose(0, 0, at(1)), 0U);
}

}  // namespace
}  // namespace parley::load
