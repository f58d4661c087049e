// Tests that ServerAffinity keeps each client at its preferred server, moves it when that server fails, and
// moves it back afterwards.
#include "load/server_affinity.h"

#include <gtest/gtest.h>

#include <set>

namespace parley::load {
namespace {

using std::chrono::milliseconds;

class HomesTest : public ::testing::Test {
 protected:
  [[nodiscard]] static Homes::Time at(int ms) {
    return Homes::Time(std::chrono::seconds(100) + milliseconds(ms));
  }
  Homes homes_{3, {.first = milliseconds(500), .most = milliseconds(2'000)}};
};

TEST_F(HomesTest, ClientsUsePreferredServerWhileAllAreHealthy) {
  for (std::size_t home = 0; home < 7; ++home) {
    EXPECT_EQ(homes_.choose(home, std::nullopt, at(0)), home % 3);
  }
}

TEST_F(HomesTest, FailedServerIsAvoidedAndProbedByOneCall) {
  homes_.on_failure(1, at(0));
  EXPECT_EQ(homes_.choose(1, std::nullopt, at(499)), 2U);
  EXPECT_EQ(homes_.choose(1, std::nullopt, at(500)), 1U);
  EXPECT_EQ(homes_.choose(1, std::nullopt, at(501)), 2U) << "nobody else until that one has told";
  homes_.on_answer(1);
  EXPECT_EQ(homes_.choose(1, std::nullopt, at(502)), 1U);
  EXPECT_EQ(homes_.choose(1, std::nullopt, at(502)), 1U);
}

TEST_F(HomesTest, ProbesOfFailedServerBackOff) {
  int tries = 0;
  for (int ms = 0; ms < 20'000; ms += 10) {
    if (homes_.choose(1, std::nullopt, at(ms)) == 1) {
      ++tries;
      homes_.on_failure(1, at(ms));
    }
  }
  EXPECT_GE(tries, 8);
  EXPECT_LE(tries, 14);
}

TEST_F(HomesTest, RetryGoesToAnotherServerEvenIfAllHaveFailed) {
  EXPECT_EQ(homes_.choose(1, 1, at(0)), 2U) << "the others do not know yet that it fails";
  std::set<std::size_t> asked;
  for (std::size_t server = 0; server < 3; ++server) {
    homes_.on_failure(server, at(0));
  }
  for (std::size_t last = 0; last < 3; ++last) {
    const std::size_t next = homes_.choose(last, last, at(1));
    EXPECT_NE(next, last);
    asked.insert(next);
  }
  EXPECT_GE(asked.size(), 2U);
  Homes alone(1);
  alone.on_failure(0, at(0));
  EXPECT_EQ(alone.choose(0, 0, at(1)), 0U);
}

}  // namespace
}  // namespace parley::load
