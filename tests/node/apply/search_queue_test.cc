// Tests that SearchQueue shares the search thread and its own capacity among sessions.
#include "node/apply/search_queue.h"

#include <gmock/gmock.h>

#include <chrono>
#include <string>
#include <vector>

#include "tests/node/support/test_cluster.h"

namespace parley::node::testing {
namespace {

class SearchQueueTest : public ::testing::Test {
 protected:
  // A search is named by a letter for its session and a number, such as "a1". Returns the name of the search
  // that the queue rejects, or "" if it rejects none.
  std::string push(const std::string& name) {
    const auto rejected = queue_.push({.session = make_session_hash(static_cast<unsigned char>(name.front())),
                                       .query = {.phrases = {{.words = name}}},
                                       .page = {},
                                       .deadline = {},
                                       .done = {}});
    return rejected ? name_of(*rejected) : "";
  }
  void push_all(const std::vector<std::string>& names) {
    for (const std::string& name : names) {
      EXPECT_EQ(push(name), "");
    }
  }
  std::vector<std::string> pop_all() {
    std::vector<std::string> names;
    while (const auto search = queue_.pop_until(std::chrono::steady_clock::now())) {
      names.push_back(name_of(*search));
    }
    return names;
  }
  static std::string name_of(const PendingSearch& search) { return search.query.phrases.front().words; }

  SearchQueue queue_{4};
};

TEST_F(SearchQueueTest, SessionsTakeTurns) {
  push_all({"a1", "a2", "a3", "b1"});
  EXPECT_THAT(pop_all(), ::testing::ElementsAre("a1", "b1", "a2", "a3"));
}

TEST_F(SearchQueueTest, FullQueueRejectsTheNewestSearchOfTheBusiestSession) {
  push_all({"a1", "a2", "a3", "a4"});
  EXPECT_EQ(push("a5"), "a5");
  EXPECT_EQ(push("b1"), "a4");
  EXPECT_EQ(push("b2"), "a3");
  EXPECT_EQ(push("b3"), "b3");
  EXPECT_THAT(pop_all(), ::testing::ElementsAre("a1", "b1", "a2", "b2"));
}

TEST_F(SearchQueueTest, FullQueueRejectsTheNewSearchInATie) {
  push_all({"a1", "b1", "c1", "d1"});
  EXPECT_EQ(push("e1"), "e1");
  EXPECT_THAT(pop_all(), ::testing::ElementsAre("a1", "b1", "c1", "d1"));
  push_all({"e1", "e2", "e3", "e4"});
}

TEST_F(SearchQueueTest, ClosingReturnsTheWaitingSearchesAndRejectsLaterOnes) {
  push_all({"a1", "b1"});
  EXPECT_EQ(queue_.close().size(), 2U);
  EXPECT_EQ(push("a2"), "a2");
  EXPECT_FALSE(queue_.pop_until(std::chrono::steady_clock::now() + std::chrono::hours(1)));
}

}  // namespace
}  // namespace parley::node::testing
