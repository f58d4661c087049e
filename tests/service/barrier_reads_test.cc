// Tests BarrierReads against a node that completes reads only on demand. Every caller must get a response,
// and a caller with a long deadline must succeed even if it shares a read with callers whose deadlines
// expire.
#include "service/limits/barrier_reads.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/service/stub_node.h"

namespace parley::service {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

// A fake node that queues the reads that it receives. Each step() advances the clock and completes the oldest
// read. Like a real node, it fails that read if the deadline has passed.
class SteppedNode final : public test::StubNode {
 public:
  [[nodiscard]] node::Deadline now() const { return now_; }
  [[nodiscard]] std::size_t reads_in_flight() const { return reads_.size(); }

  void step(milliseconds elapsed) {
    now_ += elapsed;
    ASSERT_FALSE(reads_.empty());
    Read read = std::move(reads_.front());
    reads_.pop_front();
    if (read.deadline <= now_) {
      read.done(std::unexpected(base::refused(base::Code::deadline_exceeded, "DEADLINE_EXCEEDED", "late")),
                {});
    } else {
      read.done(nullptr, {});  // These tests never use the reader.
    }
  }

  void read(node::ReadMode, node::Deadline deadline, node::ReadCallback done) override {
    reads_.push_back({deadline, std::move(done)});
  }

 private:
  struct Read {
    node::Deadline deadline;
    node::ReadCallback done;
  };
  std::deque<Read> reads_;
  node::Deadline now_{std::chrono::hours(1)};
};

class BarrierReadsTest : public ::testing::Test {
 protected:
  // Starts a read. When the read completes, its name and outcome are appended to outcomes_.
  void start_read(const std::string& name, milliseconds timeout) {
    reads_->read(
        node_.now() + timeout, [this, name](const base::Result<chat::Reader*>& reader, const node::AsOf&) {
          outcomes_.push_back(name + (reader ? ": served" : ": " + base::to_string(reader.error().code)));
        });
  }
  [[nodiscard]] std::vector<std::string> take_outcomes() { return std::exchange(outcomes_, {}); }

  SteppedNode node_;
  std::shared_ptr<BarrierReads> reads_ =
      std::make_shared<BarrierReads>(node_, [this] { return node_.now(); });
  std::vector<std::string> outcomes_;
};

TEST_F(BarrierReadsTest, ShortDeadlinesDoNotDelayACallerWithALongDeadline) {
  start_read("first", seconds(10));
  start_read("patient", seconds(10));
  for (int round = 0; round < 2; ++round) {
    start_read("hasty", milliseconds(1));
    node_.step(milliseconds(5));
  }
  EXPECT_THAT(take_outcomes(), ElementsAre("first: served", "hasty: DEADLINE_EXCEEDED", "patient: served",
                                           "hasty: DEADLINE_EXCEEDED"));
  EXPECT_EQ(node_.reads_in_flight(), 0U);
}

// "patient" and "hasty" both have time left when their shared read starts, but the read ends after the
// deadline of "hasty".
TEST_F(BarrierReadsTest, EachCallerInABatchKeepsItsOwnDeadline) {
  start_read("first", seconds(10));
  start_read("patient", seconds(10));
  start_read("hasty", milliseconds(8));
  node_.step(milliseconds(5));
  EXPECT_THAT(take_outcomes(), ElementsAre("first: served"));
  node_.step(milliseconds(5));
  EXPECT_THAT(take_outcomes(), ElementsAre("patient: served", "hasty: DEADLINE_EXCEEDED"));
}

// When a read times out, it is restarted for the callers that still have time. The other callers fail.
TEST_F(BarrierReadsTest, TimedOutBatchIsRetriedForCallersWithTimeLeft) {
  start_read("patient", seconds(10));
  start_read("waits", seconds(10));
  start_read("late", milliseconds(500));
  node_.step(seconds(2));
  EXPECT_THAT(take_outcomes(), ElementsAre("late: DEADLINE_EXCEEDED"));
  ASSERT_EQ(node_.reads_in_flight(), 1U);
  node_.step(milliseconds(5));
  EXPECT_THAT(take_outcomes(), ElementsAre("patient: served", "waits: served"));
  EXPECT_EQ(node_.reads_in_flight(), 0U);
}

TEST_F(BarrierReadsTest, StartsNoReadWhenAllDeadlinesHaveExpired) {
  start_read("one", milliseconds(1));
  start_read("two", milliseconds(1));
  EXPECT_THAT(take_outcomes(), IsEmpty());
  node_.step(milliseconds(5));
  EXPECT_THAT(take_outcomes(), ElementsAre("one: DEADLINE_EXCEEDED", "two: DEADLINE_EXCEEDED"));
  ASSERT_EQ(node_.reads_in_flight(), 0U);
  start_read("three", seconds(1));
  ASSERT_EQ(node_.reads_in_flight(), 1U) << "nothing is in flight any more";
  node_.step(milliseconds(5));
  EXPECT_THAT(take_outcomes(), ElementsAre("three: served"));
}

}  // namespace
}  // namespace parley::service
