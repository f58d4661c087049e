// Tests ReadBarrierRequester. A linearizable read must wait for a read barrier that was requested after the
// read arrived. A barrier that fails is requested again.
#include "node/requests/read_barrier.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/node/support/fake_log.h"

namespace parley::node::testing {
namespace {

using std::chrono::milliseconds;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class ReadBarrierRequesterTest : public ::testing::Test {
 protected:
  ReadBarrierRequesterTest() {
    log_.follow(member(2), 5);
    requester_.on_status(log_.current_status, now_);
  }
  std::shared_ptr<std::optional<base::Error>> submit(milliseconds deadline = milliseconds(10'000)) {
    auto error = std::make_shared<std::optional<base::Error>>();
    requester_.submit(
        {.mode = ReadMode::linearizable,
         .deadline = now_ + deadline,
         .done = [error](base::Result<chat::Reader*> reader,
                         const AsOf&) { *error = reader ? std::nullopt : std::optional(reader.error()); },
         .permit = {}});
    return error;
  }
  void advance_time(milliseconds time) {
    now_ += time;
    boot_now_ += time;
    requester_.tick(now_, boot_now_);
    flush();
  }
  void flush() { requester_.flush(now_, boot_now_); }
  // Simulates a suspended machine: the boot clock advances, but the monotonic clock does not.
  void suspend_machine(milliseconds time) { boot_now_ += time; }

  SteadyTime now_{milliseconds(1'000'000)};
  BootTime boot_now_{milliseconds(7'000'000)};
  FakeLog log_;
  ReadBarrierRequester requester_{log_, ReadLimits{}, now_};
};

TEST_F(ReadBarrierRequesterTest, ReadsShareBarrierOnlyIfTheyArriveBeforeItIsRequested) {
  static_cast<void>(submit());
  static_cast<void>(submit());
  flush();
  ASSERT_THAT(log_.barriers, SizeIs(1));
  static_cast<void>(submit());
  flush();
  ASSERT_THAT(log_.barriers, SizeIs(2)) << "the first barrier was requested before the third read arrived";
  const auto ready = requester_.on_barrier_results({{log_.barriers[0], base::Position(4)}});
  ASSERT_THAT(ready, SizeIs(1));
  EXPECT_EQ(ready[0].position, base::Position(4));
  EXPECT_THAT(ready[0].reads, SizeIs(2));
  EXPECT_EQ(ready[0].requested_at, boot_now_);
}

// The result of a barrier shows only that the data was current when the barrier was requested.
TEST_F(ReadBarrierRequesterTest, BarrierResultAfterSuspendKeepsItsRequestTime) {
  const BootTime requested_at = boot_now_;
  static_cast<void>(submit());
  flush();
  suspend_machine(std::chrono::hours(8));
  const auto ready = requester_.on_barrier_results({{log_.barriers[0], base::Position(4)}});
  ASSERT_THAT(ready, SizeIs(1));
  EXPECT_EQ(ready[0].requested_at, requested_at);
}

TEST_F(ReadBarrierRequesterTest, RetriesFailedBarrier) {
  static_cast<void>(submit());
  flush();
  EXPECT_THAT(requester_.on_barrier_results({{log_.barriers[0], std::nullopt}}), IsEmpty());
  advance_time(milliseconds(20));
  ASSERT_THAT(log_.barriers, SizeIs(2));
  EXPECT_THAT(requester_.on_barrier_results({{log_.barriers[1], base::Position(4)}})[0].reads, SizeIs(1));
}

TEST_F(ReadBarrierRequesterTest, RetriesOverdueBarrierAndIgnoresItsLateResult) {
  static_cast<void>(submit());
  flush();
  advance_time(milliseconds(450));
  ASSERT_THAT(log_.barriers, SizeIs(2));
  EXPECT_THAT(requester_.on_barrier_results({{log_.barriers[0], base::Position(4)}}), IsEmpty());
  EXPECT_THAT(requester_.on_barrier_results({{log_.barriers[1], base::Position(4)}}), SizeIs(1));
}

TEST_F(ReadBarrierRequesterTest, RetriesBarrierAfterLeaderChange) {
  static_cast<void>(submit());
  flush();
  log_.follow(member(3), 6);
  requester_.on_status(log_.current_status, now_);
  flush();
  EXPECT_THAT(log_.barriers, SizeIs(2));
}

TEST_F(ReadBarrierRequesterTest, FailsReadsAfterTwoSecondsWithoutLeader) {
  log_.follow(std::nullopt, 6);
  requester_.on_status(log_.current_status, now_);
  const auto early = submit();
  flush();
  advance_time(milliseconds(1900));
  EXPECT_FALSE(early->has_value());
  advance_time(milliseconds(200));
  ASSERT_TRUE(early->has_value());
  EXPECT_EQ((*early)->code, base::Code::unavailable);
  const auto late = submit();
  flush();
  EXPECT_TRUE(late->has_value());
}

TEST_F(ReadBarrierRequesterTest, FailsReadAtItsDeadline) {
  const auto read = submit(milliseconds(300));
  flush();
  advance_time(milliseconds(450));
  ASSERT_TRUE(read->has_value());
  EXPECT_EQ((*read)->code, base::Code::deadline_exceeded);
}

// A probe is a barrier without reads. It keeps the reported age of stale reads low.
TEST_F(ReadBarrierRequesterTest, SendsPeriodicProbesWhileThereAreNoReads) {
  advance_time(milliseconds(20));
  ASSERT_THAT(log_.barriers, SizeIs(1)) << "a new leader is probed soon";
  static_cast<void>(requester_.on_barrier_results({{log_.barriers[0], base::Position(4)}}));
  log_.barriers.clear();
  advance_time(milliseconds(499));
  EXPECT_THAT(log_.barriers, IsEmpty());
  advance_time(milliseconds(2));
  ASSERT_THAT(log_.barriers, SizeIs(1));
  const auto ready = requester_.on_barrier_results({{log_.barriers[0], base::Position(4)}});
  ASSERT_THAT(ready, SizeIs(1));
  EXPECT_THAT(ready[0].reads, IsEmpty());
  EXPECT_EQ(ready[0].requested_at, boot_now_);
}

}  // namespace
}  // namespace parley::node::testing
