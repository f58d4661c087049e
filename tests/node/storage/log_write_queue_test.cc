// Tests LogWriteQueue on a disk that fills up.
#include "node/storage/log_write_queue.h"

#include <gtest/gtest.h>

#include <string>

#include "sim/environment/faulty_file_system.h"
#include "tests/node/support/fake_log.h"

namespace parley::node::testing {
namespace {

constexpr std::uint64_t kSegment_bytes = 16'384;

class LogWriteQueueTest : public ::testing::Test {
 protected:
  LogWriteQueueTest() {
    EXPECT_TRUE(disk_.make_folder("data") && disk_.sync_folder("."));
    log_.emplace(std::move(wal::Log::open(disk_, "data/log", options_)->log));
    queue_.emplace(*log_);
  }

  raft::StorageBatch next_batch() {
    const std::uint64_t number = ++last_;
    return {.number = number,
            .entries = {{.index = raft::Index(number),
                         .term = raft::Term(1),
                         .data = base::Payload(std::string(1'000, 'x'))}}};
  }
  [[nodiscard]] static raft::CompactionPoint point(std::uint64_t index) {
    const raft::Configuration members{.voters = {member(1)}};
    return {.index = raft::Index(index),
            .term = raft::Term(1),
            .configuration = members,
            .founding = {.configuration = members, .cluster_id = {{7}}, .state_seed = "seed"},
            .state_file = {}};
  }
  // Submits `jobs` and runs the queue. Returns the number of the last batch that this run stored, or 0 if it
  // stored none.
  std::uint64_t run(std::vector<LogJob> jobs = {}) {
    const auto stored = queue_->run(std::move(jobs));
    EXPECT_TRUE(stored.has_value()) << stored.error().describe();
    return stored && *stored ? **stored : 0;
  }
  // Stores batches until the disk is full. Returns the number of the first batch that is blocked.
  std::uint64_t fill_disk() {
    disk_.set_capacity_bytes(10 * kSegment_bytes);
    std::uint64_t blocked = 0;
    while (blocked == 0 && last_ < 1'000) {
      std::vector<LogJob> jobs;
      jobs.emplace_back(next_batch());
      if (run(std::move(jobs)) == 0) {
        blocked = last_;
      }
    }
    return blocked;
  }

  sim::FaultyFileSystem disk_{1};
  const wal::Options options_{
      .segment_size_bytes = kSegment_bytes, .seed = 1, .preallocates_in_thread = false};
  std::optional<wal::Log> log_;
  std::optional<LogWriteQueue> queue_;
  std::uint64_t last_ = 0;
};

TEST_F(LogWriteQueueTest, BlockedBatchesAreStoredOnceSpaceIsFreed) {
  const std::uint64_t blocked = fill_disk();
  ASSERT_GT(blocked, 1U);
  ASSERT_TRUE(queue_->blocked_by().has_value());
  EXPECT_TRUE(queue_->blocked_by()->is_transient());
  std::vector<LogJob> more;
  more.emplace_back(next_batch());
  EXPECT_EQ(run(std::move(more)), 0U);
  disk_.set_capacity_bytes(UINT64_MAX);
  EXPECT_EQ(run(), blocked + 1);
  EXPECT_FALSE(queue_->blocked_by().has_value());
  queue_.reset();
  log_.reset();
  const auto reopened = wal::Log::open(disk_, "data/log", options_);
  ASSERT_TRUE(reopened.has_value());
  EXPECT_EQ(reopened->recovered.log.last, raft::Index(blocked + 1)) << "each entry is stored once";
}

// If a compaction had to wait behind the blocked batches, the log could never free space by itself.
TEST_F(LogWriteQueueTest, CompactionOvertakesBlockedBatchesAndFreesSpace) {
  const std::uint64_t blocked = fill_disk();
  ASSERT_GT(blocked, 50U);
  std::vector<LogJob> jobs;
  jobs.emplace_back(point(20));
  jobs.emplace_back(next_batch());
  jobs.emplace_back(point(50));
  EXPECT_EQ(run(std::move(jobs)), 0U);
  EXPECT_TRUE(queue_->has_obsolete_segments());
  while (queue_->has_obsolete_segments()) {
    ASSERT_TRUE(queue_->delete_obsolete_segment());
  }
  EXPECT_EQ(run(), blocked + 1);
  const auto entries = log_->read(raft::Index(51), 1);
  ASSERT_TRUE(entries && !entries->empty());
  EXPECT_EQ(entries->front().index, raft::Index(51));
}

TEST_F(LogWriteQueueTest, NewSegmentLetsFullyCompactedSegmentBeDeleted) {
  run({next_batch(), point(1), StartNewSegment{}});
  ASSERT_TRUE(queue_->delete_obsolete_segment());
  for (const std::string& path : disk_.files()) {
    EXPECT_FALSE(disk_.content(path).contains("xxxxxxxx")) << path;
  }
  queue_.reset();
  log_.reset();
  EXPECT_EQ(wal::Log::open(disk_, "data/log", options_).value().recovered.log.compaction, point(1));
}

TEST_F(LogWriteQueueTest, NewSegmentOnFullDiskDoesNotBlockBatches) {
  disk_.set_capacity_bytes(2 * kSegment_bytes);
  EXPECT_EQ(run({StartNewSegment{}, next_batch()}), 1U);
}

}  // namespace
}  // namespace parley::node::testing
