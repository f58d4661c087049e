// Tests that CallWorkers answers every call exactly once, and refuses calls that it cannot serve.
#include "operations/call_workers.h"

#include <gtest/gtest.h>

#include <future>
#include <latch>

namespace parley::operations {
namespace {

// Submits a job. The future holds "ran", or the reason for which the job was refused.
std::future<std::string> submit_reporting_job(CallWorkers& workers, node::Deadline deadline) {
  std::promise<std::string> outcome;
  auto future = outcome.get_future();
  workers.submit(deadline, [outcome = std::move(outcome)](const std::optional<base::Error>& refusal) mutable {
    outcome.set_value(refusal ? refusal->reason : "ran");
  });
  return future;
}

TEST(CallWorkers, RefusesCallsThatAreLateOrTooManyOrAfterTheStop) {
  constexpr node::Deadline kNever = node::Deadline::max();
  std::latch is_busy(1);
  std::latch may_finish(1);
  CallWorkers workers("test", 1, 2);
  workers.submit(kNever, [&](const std::optional<base::Error>&) {
    is_busy.count_down();
    may_finish.wait();
  });
  is_busy.wait();
  auto late = submit_reporting_job(workers, std::chrono::steady_clock::now());
  auto queued = submit_reporting_job(workers, kNever);
  EXPECT_EQ(submit_reporting_job(workers, kNever).get(), "OVERLOADED");
  may_finish.count_down();
  EXPECT_EQ(late.get(), "DEADLINE_EXCEEDED");
  EXPECT_EQ(queued.get(), "ran");
  workers.stop();
  EXPECT_EQ(submit_reporting_job(workers, kNever).get(), "SHUTTING_DOWN");
}

}  // namespace
}  // namespace parley::operations
