// Tests how BlobPlacement counts the blobs that a node still has although they belong only in the file store.
#include "node/files/blob_placement.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "sim/environment/faulty_file_system.h"

namespace parley::node::testing {
namespace {

// Runs one node's BlobService and BlobPlacement. The state refers to one chunk. A blob reaches the disk only
// when the test calls finish_writes().
class BlobPlacementTest : public ::testing::Test, private blobs::Environment {
 protected:
  BlobPlacementTest() {
    EXPECT_TRUE(wal::make_durable_folder(disk_, "data"));
    service_.checkpoint();
  }

  // Receives the chunk from another node, in the same steps as BlobThread.
  void receive_chunk() {
    placement_.forget_count();
    service_.on_message(base::NodeId(2), {blobs::CorrelationId(1), blobs::PutRequest{chunk_}});
    std::ignore = service_.step();
  }
  void finish_writes() {
    for (auto& [work, then] : std::exchange(jobs_, {})) {
      work();
      then();
    }
  }
  void run_scrubber_round() {
    const blobs::RoundNumber round = service_.scrubber().request_round();
    for (int steps = 0; !service_.scrubber().has_finished(round); ++steps) {
      ASSERT_LT(steps, 100) << "the round does not end";
      std::ignore = service_.step();
      if (std::exchange(is_read_requested_, false)) {
        ChunkRange range;
        range.view.record.phase = FilePhase::freeing;
        range.referenced = {.blobs = {{.hash = chunk_.hash, .size_bytes = 5, .is_stored = true}},
                            .next_bucket = base::kBucketCount};
        placement_.on_range(std::move(range), service_);
      }
    }
  }

  BlobPlacement placement_{[](std::move_only_function<void()> task) { task(); }};

 private:
  blobs::Time now() override { return blobs::Time(std::chrono::hours(1)); }
  const blobs::Members& members() override { return members_; }
  blobs::CorrelationId next_correlation_id() override { return blobs::CorrelationId(1); }
  bool send(base::NodeId /*to*/, blobs::Message /*message*/) override { return true; }
  void read_referenced_blobs(unsigned /*first_bucket*/) override { is_read_requested_ = true; }
  void warn(const std::string& warning) override { ADD_FAILURE() << warning; }

  const blobs::Blob chunk_ = blobs::make_blob("hello");
  const blobs::Members members_{};
  bool is_read_requested_ = false;
  sim::FaultyFileSystem disk_{1};
  std::vector<std::pair<blobs::Job, blobs::Job>> jobs_;
  blobs::BlobService service_{disk_, "data", *this, [this](blobs::Job work, blobs::Job then) {
                                jobs_.emplace_back(std::move(work), std::move(then));
                              }};
};

// The node must not report zero surplus blobs while a blob is still being written. The leader would conclude
// that the node has freed its disk.
TEST_F(BlobPlacementTest, RoundDuringAPendingWriteDoesNotReportAnEmptyDisk) {
  run_scrubber_round();
  ASSERT_EQ(placement_.surplus_blobs(), 0U);

  receive_chunk();
  run_scrubber_round();
  EXPECT_EQ(placement_.surplus_blobs(), std::nullopt);
  EXPECT_TRUE(placement_.needs_rounds());

  finish_writes();
  run_scrubber_round();
  EXPECT_EQ(placement_.surplus_blobs(), 1U);
}

}  // namespace
}  // namespace parley::node::testing
