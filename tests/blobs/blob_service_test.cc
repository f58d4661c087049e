// Tests BlobService on three simulated nodes: replicating uploads, fetching and repairing blobs, deleting
// unreferenced blobs, and readiness.
#include <gmock/gmock.h>

#include "base/limits.h"
#include "tests/blobs/simulated_blob_cluster.h"

namespace parley::blobs::testing {
namespace {

using namespace std::chrono_literals;

class BlobServiceTest : public ::testing::Test {
 protected:
  SimulatedNode& node(std::size_t id) { return cluster_.nodes.at(id - 1); }
  // upload() and get() use `blob_` at node 1. Both return "ok", or the reason of the error.
  std::string upload() {
    std::string outcome;
    cluster_.upload(node(1), blob_,
                    [&outcome](const auto& result) { outcome = result ? "ok" : result.error().reason; });
    cluster_.run_for(10s);
    return outcome;
  }
  std::string get() {
    std::string outcome;
    node(1).with_service([&](BlobService& service) {
      service.get(blob_.hash, cluster_.now() + 1s,
                  [&](const auto& data) { outcome = data == blob_.data ? "ok" : data.error().reason; });
    });
    cluster_.run_for(2s);
    return outcome;
  }
  ScrubReports survey(std::uint64_t position) {
    ScrubReports reports;
    node(1).with_service([&](BlobService& service) {
      service.survey({base::Position(position), true}, cluster_.now() + 1s,
                     [&](const auto& outcome) { reports = *outcome; });
    });
    cluster_.run_for(2s);
    return reports;
  }

  std::vector<Blob> upload_many(int count) {
    std::vector<Blob> blobs;
    for (int i = 0; i < count; ++i) {
      cluster_.upload(node(1), blobs.emplace_back(make_blob(std::to_string(i))), [](const auto&) {});
    }
    cluster_.run_for(20s);
    return blobs;
  }
  bool has_all(std::size_t id, const std::vector<Blob>& blobs) {
    return std::ranges::all_of(blobs, [&](const Blob& blob) { return node(id).has(blob); });
  }
  // Starts the node, calls `each_ms` until the node is ready, and returns false if that takes too long.
  bool start_until_ready(std::size_t id, const std::function<void()>& each_ms = [] {}) {
    node(id).start();
    node(id).begin_catch_up();
    for (const Time deadline = cluster_.now() + 60s; !node(id).is_ready() && cluster_.now() < deadline;) {
      cluster_.run_for(1ms);
      each_ms();
    }
    return node(id).is_ready();
  }
  // Marks `count` new blobs as stored in the state, although no node has them.
  void add_lost_blobs(int count) {
    for (int i = 0; i < count; ++i) {
      cluster_.state[make_blob("lost " + std::to_string(i)).hash].is_stored = true;
    }
    cluster_.notify_state_changed();
    cluster_.run_for(10s);
  }

  SimulatedCluster cluster_{3, 1};
  const Blob blob_ = make_blob("a picture");
};

TEST_F(BlobServiceTest, LearnersAndFullDisksDoNotCountTowardsUploadQuorum) {
  node(2).disk->set_capacity_bytes(100'000);
  EXPECT_EQ(upload(), "ok");
  EXPECT_FALSE(node(2).has(blob_));
  EXPECT_EQ(survey(1).at(base::NodeId(2)), (ScrubReport{true, 1, 0, 1}));
  node(2).disk->set_capacity_bytes(UINT64_MAX);
  cluster_.run_for(5s);
  EXPECT_TRUE(node(2).has(blob_));
  node(2).disk->set_capacity_bytes(100'000);
  node(2).damage(blob_);
  node(1).view.voters.erase(base::NodeId(3));
  EXPECT_EQ(upload(), "NO_ROOM_FOR_FILES");
  node(2).is_cut_off = true;
  EXPECT_EQ(upload(), "TOO_FEW_COPIES");
}

TEST_F(BlobServiceTest, ReadSkipsUnreachableNodesAndReportsLostBlob) {
  ASSERT_EQ(upload(), "ok");
  node(1).damage(blob_);
  node(2).is_cut_off = true;
  EXPECT_EQ(get(), "ok");
  EXPECT_TRUE(node(1).has(blob_));
  std::ranges::for_each(cluster_.nodes, [this](SimulatedNode& each) { each.damage(blob_); });
  EXPECT_EQ(get(), "FILE_OUT_OF_REACH");
  node(2).is_cut_off = false;
  EXPECT_EQ(get(), "FILE_LOST");
}

TEST_F(BlobServiceTest, RepairsDamagedBlobOnRequestOrWithinSixDays) {
  ASSERT_EQ(upload(), "ok");
  node(2).damage(blob_);
  node(3).crash();
  const ScrubReports expected = {{base::NodeId(1), ScrubReport{true, 1, 0, 0}},
                                 {base::NodeId(2), ScrubReport{true, 1, 1, 0}},
                                 {base::NodeId(3), {}}};
  EXPECT_EQ(survey(5), expected);
  node(2).damage(blob_);
  EXPECT_EQ(survey(5), expected);
  EXPECT_FALSE(node(2).has(blob_));
  cluster_.run_for(std::chrono::days(6));
  EXPECT_TRUE(node(2).has(blob_));
}

TEST_F(BlobServiceTest, DeletesNothingDuringBackupOrInFolderOfAnotherCluster) {
  ASSERT_EQ(upload(), "ok");
  node(1).with_service([](BlobService& service) { service.scrubber().suspend_deletion(true); });
  node(2).view.cluster_id = {{2}};
  cluster_.delete_from_state(blob_);
  cluster_.run_for(5s);
  EXPECT_TRUE(node(1).has(blob_) && node(2).has(blob_) && !node(3).has(blob_));
  EXPECT_THAT(node(2).warning, ::testing::HasSubstr("another cluster"));
  node(1).with_service([](BlobService& service) { service.scrubber().suspend_deletion(false); });
  cluster_.run_for(5s);
  EXPECT_FALSE(node(1).has(blob_));
}

TEST_F(BlobServiceTest, UnreachableNodeDoesNotDelayUploadsOrFillItsLink) {
  node(3).is_cut_off = true;
  int stored = 0;
  for (char fill = 0; fill < 8; ++fill) {
    cluster_.upload(node(1), make_blob(std::string(base::kChunkBytes, fill)),
                    [&](const auto& result) { stored += result ? 1 : 0; });
  }
  cluster_.run_for(1s);
  EXPECT_EQ(stored, 8);
  EXPECT_EQ(upload(), "ok");
  EXPECT_EQ(upload(), "ok");
  EXPECT_EQ(node(3).incoming_blob_bytes, 2 * base::kChunkBytes);
  node(3).is_cut_off = false;
  node(2).is_cut_off = true;
  EXPECT_EQ(upload(), "ok");
}

TEST_F(BlobServiceTest, WipedNodeReportsMissingBlobsUntilItHasAll) {
  std::vector<Blob> blobs;
  for (int i = 0; i < 100; ++i) {
    cluster_.upload(node(1), blobs.emplace_back(make_blob(std::to_string(i))), [](const auto&) {});
  }
  cluster_.run_for(10s);
  node(3).wipe();
  node(3).start();
  int samples = 0;
  const Time deadline = cluster_.now() + 60s;
  for (std::ptrdiff_t present = 0; present < std::ssize(blobs) && !HasFailure();
       samples += present > 0 ? 1 : 0) {
    ASSERT_TRUE(cluster_.now() < deadline) << "the node has fetched only " << present << " blobs";
    cluster_.run_for(1ms);
    present = std::ranges::count_if(blobs, [this](const Blob& blob) { return node(3).has(blob); });
    node(3).with_service([&](BlobService& service) {
      EXPECT_TRUE(present == 0 || present == std::ssize(blobs) || service.scrubber().missing_count() > 0)
          << present;
    });
  }
  EXPECT_GT(samples, 10);
  cluster_.run_for(1s);
  node(3).with_service([](BlobService& service) { EXPECT_EQ(service.scrubber().missing_count(), 0U); });
}

TEST_F(BlobServiceTest, SlowDiskReceivesSixteenChunksAheadAndNoneTwice) {
  // While the slow write lasts, the sender probes once a second whether its requests were lost. The write
  // must not end at a whole second, because the simulated link could then deliver a probe's response before
  // the write's response. The sender would take that for a lost request, and send the chunk twice.
  node(2).write_delay = 3'500ms;
  node(3).crash();
  int stored = 0;
  for (char fill = 0; fill < 20; ++fill) {
    cluster_.upload(node(1), make_blob(std::string(base::kChunkBytes, fill)),
                    [&](const auto& result) { stored += result ? 1 : 0; });
  }
  EXPECT_EQ(node(2).incoming_blob_bytes, 2 * base::kChunkBytes) << "the limit on the connection";
  cluster_.run_for(3'400ms);
  EXPECT_EQ(node(2).incoming_blob_bytes, 16 * base::kChunkBytes);
  EXPECT_EQ(stored, 0);
  node(2).write_delay = 1ms;
  cluster_.run_for(1s);
  EXPECT_EQ(stored, 20);
  EXPECT_EQ(node(2).incoming_blob_bytes, 20 * base::kChunkBytes) << "each chunk must be sent only once";
}

TEST_F(BlobServiceTest, SlowLocalWriteNeitherDelaysAReadNorOutlivesADeletion) {
  node(1).write_delay = 20s;
  ASSERT_EQ(upload(), "ok");
  EXPECT_EQ(get(), "ok");
  cluster_.delete_from_state(blob_);
  cluster_.run_for(60s);
  EXPECT_FALSE(node(1).has(blob_));
}

TEST_F(BlobServiceTest, FullWriteQueueDoesNotEndACatchUp) {
  ASSERT_EQ(upload(), "ok");
  node(3).wipe();
  node(3).write_delay = 5s;
  node(3).start();
  const Blob chunk = make_blob(std::string(base::kChunkBytes, 'a'));
  node(3).with_service([&](BlobService& service) {
    for (int count = 0; count < 256; ++count) {
      service.put(chunk, cluster_.now(), [](const auto&) {});
    }
  });
  ASSERT_TRUE(start_until_ready(3));
  EXPECT_TRUE(node(3).has(blob_));
}

TEST_F(BlobServiceTest, RetriedUploadNeedsNoFreeSpace) {
  ASSERT_EQ(upload(), "ok");
  std::ranges::for_each(cluster_.nodes, [](SimulatedNode& each) { each.disk->set_capacity_bytes(100'000); });
  EXPECT_EQ(upload(), "ok");
}

TEST_F(BlobServiceTest, ScrubberWithManyMissingBlobsPausesUntilPeerConnects) {
  ASSERT_EQ(upload(), "ok");
  for (int i = 0; i < 1'000; ++i) {
    cluster_.state[make_blob(std::to_string(i)).hash].is_stored = true;
  }
  std::ranges::for_each(cluster_.nodes, &SimulatedNode::crash);
  node(1).wipe();
  node(1).start();
  cluster_.run_for(2s);
  std::erase_if(cluster_.state, [this](const auto& row) { return row.first != blob_.hash; });
  node(2).start();
  cluster_.run_for(2s);
  EXPECT_FALSE(node(1).has(blob_));
  node(1).with_service([](BlobService& service) { service.scrubber().on_links_changed(); });
  cluster_.run_for(1s);
  EXPECT_TRUE(node(1).has(blob_));
}

TEST_F(BlobServiceTest, NodesWipedInTurnAreReadyOnlyWithAllBlobs) {
  const std::vector<Blob> blobs = upload_many(100);
  for (std::size_t id = 1; id <= 3; ++id) {
    node(id).wipe();
    ASSERT_TRUE(start_until_ready(id));
    EXPECT_TRUE(has_all(id, blobs)) << "node " << id;
  }
}

TEST_F(BlobServiceTest, LostBlobsDoNotMakeRunningNodesUnready) {
  add_lost_blobs(10);
  node(3).crash();
  cluster_.run_for(10s);
  int uploads = 0;
  EXPECT_TRUE(start_until_ready(3, [&] {
    if (++uploads % 20 == 0) {
      cluster_.upload(node(2), make_blob(std::to_string(uploads)), [](const auto&) {});
    }
    EXPECT_TRUE(node(1).is_ready() && node(2).is_ready());
  }));
  EXPECT_EQ(survey(1).at(base::NodeId(3))->not_found.size(), 10U);
}

TEST_F(BlobServiceTest, NodeWithFullDiskIsReadyExceptWhileItRefills) {
  const std::vector<Blob> blobs = upload_many(100);
  node(3).wipe();
  node(3).disk->set_capacity_bytes(100'000);
  ASSERT_TRUE(start_until_ready(3));
  node(3).disk->set_capacity_bytes(UINT64_MAX);
  for (int ms = 0; ms < 20'000 && !has_all(3, blobs); ++ms) {
    const bool has_begun = std::ranges::any_of(blobs, [this](const Blob& blob) { return node(3).has(blob); });
    ASSERT_NE(node(3).is_ready(), has_begun);
    cluster_.run_for(1ms);
  }
  EXPECT_TRUE(has_all(3, blobs));
}

TEST_F(BlobServiceTest, AHangingPeerDelaysReadinessOnceAndNotForEachLostBlob) {
  add_lost_blobs(40);
  node(2).is_cut_off = true;
  node(3).crash();
  EXPECT_TRUE(start_until_ready(3));
}

// Node 2 has the only copies of the blobs. While it is down, nodes 1 and 3 become ready without them. When
// node 2 returns, it must not report ready until those nodes have noticed that they can now fetch the blobs.
// Otherwise an operator would see three ready nodes, and might wipe node 2.
TEST_F(BlobServiceTest, TheHolderOfTheOnlyCopiesIsNotReadyBeforeItsPeersNoticeThem) {
  node(3).crash();
  const std::vector<Blob> blobs = upload_many(100);
  node(2).crash();
  node(1).wipe();
  ASSERT_TRUE(start_until_ready(1));
  ASSERT_TRUE(start_until_ready(3));
  ASSERT_TRUE(start_until_ready(2));
  EXPECT_TRUE(!node(1).is_ready() || has_all(1, blobs));
  EXPECT_TRUE(!node(3).is_ready() || has_all(3, blobs));
}

TEST_F(BlobServiceTest, RetriedSurveyContinuesRoundsOfPreviousAttempt) {
  add_lost_blobs(200);  // This makes a scrubber round take several seconds.
  ScrubReports reports;
  const auto have_all_finished = [&reports] {
    return !reports.empty() && std::ranges::all_of(reports, [](const auto& node) {
      return node.second && node.second->is_finished;
    });
  };
  int attempts = 0;
  for (; attempts < 60 && !have_all_finished(); ++attempts) {
    node(1).with_service([&](BlobService& service) {
      service.survey({.is_fresh = true}, cluster_.now() + 500ms,
                     [&](const auto& answer) { reports = *answer; });
    });
    cluster_.run_for(1s);
  }
  EXPECT_GT(attempts, 1);
  EXPECT_TRUE(have_all_finished());
}

}  // namespace
}  // namespace parley::blobs::testing
