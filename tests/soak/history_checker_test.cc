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
class HistoryCheckerTest : public ::testing::Test {
 protected:
  static Operation make_operation(UserNumber user, int began, int ended, std::uint64_t position,
                                  decltype(Operation::details) details) {
    const auto moment = [](int ms) { return steady_clock::time_point(std::chrono::milliseconds(ms)); };
    return {.user = user,
            .began = moment(began),
            .ended = moment(ended),
            .position = position,
            .details = std::move(details)};
  }

  [[nodiscard]] CheckResult check() const {
    return check_history(history_, {{1, inboxes_}, {2, other_inboxes_}});
  }
  // Expects the checker to find `anomaly` and no other kind.
  void expect_only(Anomaly anomaly) const {
    const CheckResult found = check();
    EXPECT_GT(found[anomaly], 0U);
    for (std::size_t i = 0; i < found.anomalies.size(); ++i) {
      EXPECT_TRUE(found.anomalies[i] == 0 || i == static_cast<std::size_t>(anomaly))
          << ::testing::PrintToString(found.examples);
    }
  }

  std::vector<Operation> history_ = {
      make_operation(0, 0, 10, 5, Sent{.recipient = 1, .number = 1}),
      make_operation(0, 11, 20, 7, Sent{.recipient = 1, .number = 2}),
      make_operation(1, 12, 30, 6, Sent{.recipient = 0, .number = 3}),
      make_operation(1, 31, 32, 7, CountedUnread{.total = 2}),
      make_operation(1, 31, 40, 8, MarkedRead{.requested_ids = {5, 6}, .applied_ids = {5}}),
      make_operation(0, 41, 50, 8,
                     ReadConversation{.peer = 1, .limit = 2, .seen = {{7, 2, false}, {6, 3, false}}}),
      make_operation(1, 41, 52, 9, Deleted{.requested_ids = {7}, .applied_ids = {7}}),
      make_operation(1, 42, 53, 10, Deleted{.requested_ids = {7}, .applied_ids = {}}),
      make_operation(1, 54, 55, 10,
                     ReadConversation{.peer = 0, .limit = 9, .seen = {{6, 3, false}, {5, 1, true}}}),
      make_operation(1, 54, 56, 10, CountedUnread{.total = 0}),
  };
  Inboxes inboxes_ = {{0, {{6, 3, false}}}, {1, {{5, 1, true}}}};
  Inboxes other_inboxes_ = inboxes_;
};

TEST_F(HistoryCheckerTest, AcceptsCorrectHistory) {
  EXPECT_TRUE(check().is_clean()) << ::testing::PrintToString(check().examples);
}

TEST_F(HistoryCheckerTest, DetectsWriteLostByOneNode) {
  other_inboxes_[0].clear();
  expect_only(Anomaly::lost);
  other_inboxes_.clear();
  expect_only(Anomaly::lost);
}

TEST_F(HistoryCheckerTest, DetectsWriteAppliedTwice) {
  history_.back().details = CountedUnread{.total = 0};
  other_inboxes_[0] = {{6, 3, false}, {6, 3, false}};
  expect_only(Anomaly::duplicated);
  other_inboxes_ = inboxes_;
  history_.push_back(make_operation(0, 60, 70, 11, Sent{.recipient = 1, .number = 4}));
  history_.push_back(make_operation(1, 60, 70, 11, Sent{.recipient = 0, .number = 5}));
  EXPECT_GT(check()[Anomaly::duplicated], 0U);
}

TEST_F(HistoryCheckerTest, DetectsWritesOrderedAgainstRealTime) {
  // Swap the positions, although message 1 was acknowledged before message 2 was sent.
  history_[0].position = 7;
  history_[1].position = 5;
  EXPECT_GT(check()[Anomaly::reordered], 0U);
}

TEST_F(HistoryCheckerTest, DetectsInboxInWrongOrder) {
  history_.push_back(make_operation(1, 60, 70, 11, Sent{.recipient = 0, .number = 4}));
  inboxes_[0] = {{6, 3, false}, {11, 4, false}};
  other_inboxes_[0] = {{11, 4, false}, {6, 3, false}};
  expect_only(Anomaly::reordered);
}

// A read returns outdated messages. If the read reports its true, old position, the order is wrong:
// operations at higher positions had finished before the read began. If the read falsely reports the current
// position, its messages are wrong for that position.
TEST_F(HistoryCheckerTest, DetectsStaleRead) {
  history_.push_back(
      make_operation(1, 60, 70, 5, ReadConversation{.peer = 0, .limit = 9, .seen = {{5, 1, false}}}));
  expect_only(Anomaly::reordered);
  history_.back().position = 10;
  expect_only(Anomaly::misread);
}

TEST_F(HistoryCheckerTest, DetectsWrongUnreadCountAndWrongMarkReadResult) {
  history_[3].details = CountedUnread{.total = 1};
  expect_only(Anomaly::misread);
  history_[3].details = CountedUnread{.total = 2};
  history_[4].details = MarkedRead{.requested_ids = {5, 6}, .applied_ids = {}};
  expect_only(Anomaly::misread);
}

TEST_F(HistoryCheckerTest, DetectsDivergedNode) {
  other_inboxes_[1] = {{5, 1, false}};
  expect_only(Anomaly::diverged);
}

}  // namespace
}  // namespace parley::testing
