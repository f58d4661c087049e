// Tests the history checker of the soak tests. It must accept a correct history and find each planted
// anomaly.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "tests/soak/support/history_checker.h"

namespace parley::testing {
namespace {

using std::chrono::steady_clock;

// Starts from a correct history in which users 0 and 1 send, read, mark and delete messages. Each test then
// alters the history or the inboxes.
class JudgeTest : public ::testing::Test {
 protected:
  static Operation at(PersonNumber person, int began, int ended, std::uint64_t position,
                      decltype(Operation::what) what) {
    const auto moment = [](int ms) { return steady_clock::time_point(std::chrono::milliseconds(ms)); };
    return {.person = person,
            .began = moment(began),
            .ended = moment(ended),
            .position = position,
            .what = std::move(what)};
  }

  [[nodiscard]] Verdict verdict() const { return judge(history, {{1, inboxes}, {2, other_inboxes}}); }
  // Expects the checker to find `anomaly` and no other kind.
  void expect_only(Flaw flaw) const {
    const Verdict found = verdict();
    EXPECT_GT(found[flaw], 0U);
    for (std::size_t i = 0; i < found.flaws.size(); ++i) {
      EXPECT_TRUE(found.flaws[i] == 0 || i == static_cast<std::size_t>(flaw))
          << ::testing::PrintToString(found.examples);
    }
  }

  std::vector<Operation> history = {
      at(0, 0, 10, 5, Sent{.recipient = 1, .text = 1}),
      at(0, 11, 20, 7, Sent{.recipient = 1, .text = 2}),
      at(1, 12, 30, 6, Sent{.recipient = 0, .text = 3}),
      at(1, 31, 32, 7, CountedUnread{.total = 2}),
      at(1, 31, 40, 8, MarkedRead{.asked = {5, 6}, .done = {5}}),
      at(0, 41, 50, 8, ReadConversation{.peer = 1, .at_most = 2, .seen = {{7, 2, false}, {6, 3, false}}}),
      at(1, 41, 52, 9, Deleted{.asked = {7}, .done = {7}}),
      at(1, 42, 53, 10, Deleted{.asked = {7}, .done = {}}),
      at(1, 54, 55, 10, ReadConversation{.peer = 0, .at_most = 9, .seen = {{6, 3, false}, {5, 1, true}}}),
      at(1, 54, 56, 10, CountedUnread{.total = 0}),
  };
  Inboxes inboxes = {{0, {{6, 3, false}}}, {1, {{5, 1, true}}}};
  Inboxes other_inboxes = inboxes;
};

TEST_F(JudgeTest, AcceptsCorrectHistory) {
  EXPECT_TRUE(verdict().is_clean()) << ::testing::PrintToString(verdict().examples);
}

TEST_F(JudgeTest, DetectsWriteLostByOneNode) {
  other_inboxes[0].clear();
  expect_only(Flaw::lost);
  other_inboxes.clear();
  expect_only(Flaw::lost);
}

TEST_F(JudgeTest, DetectsWriteAppliedTwice) {
  history.back().what = CountedUnread{.total = 0};
  other_inboxes[0] = {{6, 3, false}, {6, 3, false}};
  expect_only(Flaw::doubled);
  other_inboxes = inboxes;
  history.push_back(at(0, 60, 70, 11, Sent{.recipient = 1, .text = 4}));
  history.push_back(at(1, 60, 70, 11, Sent{.recipient = 0, .text = 5}));
  EXPECT_GT(verdict()[Flaw::doubled], 0U);
}

TEST_F(JudgeTest, DetectsWritesOrderedAgainstRealTime) {
  // Swap the positions, although message 1 was acknowledged before message 2 was sent.
  history[0].position = 7;
  history[1].position = 5;
  EXPECT_GT(verdict()[Flaw::reordered], 0U);
}

TEST_F(JudgeTest, DetectsInboxInWrongOrder) {
  history.push_back(at(1, 60, 70, 11, Sent{.recipient = 0, .text = 4}));
  inboxes[0] = {{6, 3, false}, {11, 4, false}};
  other_inboxes[0] = {{11, 4, false}, {6, 3, false}};
  expect_only(Flaw::reordered);
}

// The stale read first reports its true, old position, and then claims a current one.
TEST_F(JudgeTest, DetectsStaleRead) {
  history.push_back(at(1, 60, 70, 5, ReadConversation{.peer = 0, .at_most = 9, .seen = {{5, 1, false}}}));
  expect_only(Flaw::reordered);
  history.back().position = 10;
  expect_only(Flaw::misread);
}

TEST_F(JudgeTest, DetectsWrongUnreadCountAndWrongMarkReadResult) {
  history[3].what = CountedUnread{.total = 1};
  expect_only(Flaw::misread);
  history[3].what = CountedUnread{.total = 2};
  history[4].what = MarkedRead{.asked = {5, 6}, .done = {}};
  expect_only(Flaw::misread);
}

TEST_F(JudgeTest, DetectsDivergedNode) {
  other_inboxes[1] = {{5, 1, false}};
  expect_only(Flaw::diverged);
}

}  // namespace
}  // namespace parley::testing
