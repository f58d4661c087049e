// Tests WriteQueue, its journals and the Store on one simulated disk: what survives a crash, how many disk
// operations a blob costs, and how writes in progress interact with the scrubber's calls.
#include "blobs/write_queue.h"

#include <gmock/gmock.h>

#include <deque>

#include "base/limits.h"
#include "sim/environment/faulty_file_system.h"

namespace parley::blobs::testing {
namespace {

using namespace std::chrono_literals;
using sim::DiskFault;

std::vector<Blob> numbered_blobs(std::size_t count, std::size_t size_bytes = 700) {
  std::vector<Blob> blobs;
  blobs.reserve(count);
  for (std::size_t number = 0; number < count; ++number) {
    std::string data = std::to_string(number);
    data.resize(size_bytes, 'x');
    blobs.push_back(make_blob(std::move(data)));
  }
  return blobs;
}

// One process run of a node's store. Its jobs run only when the test asks for that.
struct Writer {
  explicit Writer(sim::FaultyFileSystem& disk) : store(disk, "data") { queue.checkpoint_now(); }

  void add(const std::vector<Blob>& blobs) {
    for (const Blob& blob : blobs) {
      queue.add(blob, [this, blob](PutResult result) {
        results.push_back(result);
        if (result == PutResult::on_disk) {
          acknowledged.push_back(blob);
        }
      });
    }
    std::ignore = queue.step(now);
  }
  // Runs all queued jobs, newest first. Jobs such as a checkpoint and a direct write (see WriteQueue) can
  // therefore finish in a different order than the queue started them.
  void run_jobs() {
    for (std::ignore = queue.step(now); !jobs.empty(); std::ignore = queue.step(now)) {
      auto [work, then] = std::move(jobs.back());
      jobs.pop_back();
      work();
      then();
    }
  }
  void run_checkpoints() {
    now += 10s;
    run_jobs();
  }

  Time now{1h};
  std::deque<std::pair<Job, Job>> jobs;
  std::vector<PutResult> results;
  std::vector<Blob> acknowledged;
  Store store;
  WriteQueue queue{store,
                   [this](Job work, Job then) { jobs.emplace_back(std::move(work), std::move(then)); }};
};

struct DataDisk {
  explicit DataDisk(std::uint64_t seed = 1) : disk(seed) {
    EXPECT_TRUE(wal::make_durable_folder(disk, "data"));
  }

  [[nodiscard]] bool has_journal() const {
    return std::ranges::any_of(disk.files(),
                               [](const std::string& path) { return path.contains(kJournalPrefix); });
  }
  // Cuts the power, restarts the store, and returns whether it has all `blobs`.
  [[nodiscard]] bool keeps_after_power_failure(const std::vector<Blob>& blobs) {
    disk.crash();
    Writer restarted(disk);
    return std::ranges::all_of(blobs,
                               [&](const Blob& blob) { return restarted.store.get(blob.hash) == blob.data; });
  }

  sim::FaultyFileSystem disk;
};

// Writes `blobs` in two batches and checkpoints them. `fault` and a power failure are injected after
// `fault_at` and `power_fails_at` disk operations. Expects that every acknowledged blob survives. Returns
// true if the run ended before the injected power failure was due.
bool run_with_faults(const std::vector<Blob>& blobs, DiskFault fault, std::uint64_t fault_at,
                     std::uint64_t power_fails_at) {
  DataDisk data(fault_at * 1'000 + power_fails_at);
  const std::uint64_t began_at = data.disk.operation_count();
  data.disk.inject(fault, fault_at);
  data.disk.inject(DiskFault::power_fails, power_fails_at);
  Writer writer(data.disk);
  writer.add({blobs.begin(), blobs.end() - 1});
  writer.add({blobs.back()});
  writer.run_jobs();
  writer.run_checkpoints();
  const bool was_over = data.disk.operation_count() - began_at <= power_fails_at;
  EXPECT_TRUE(data.keeps_after_power_failure(writer.acknowledged))
      << "a fault at operation " << fault_at << ", and a power failure at " << power_fails_at;
  return was_over;
}

TEST(WriteQueue, AcknowledgedBlobsSurviveAnyFailedOperationFollowedByAPowerFailure) {
  const std::vector<Blob> blobs = numbered_blobs(5);
  for (std::uint64_t fault_at = 0; !run_with_faults(blobs, DiskFault::power_fails, fault_at, fault_at);
       ++fault_at) {
    for (std::uint64_t power_fails_at = fault_at + 1;
         !::testing::Test::HasFailure() &&
         !run_with_faults(blobs, DiskFault::fails, fault_at, power_fails_at);) {
      ++power_fails_at;
    }
  }
}

TEST(WriteQueue, AcknowledgedBlobsSurviveAPowerFailureAtAnyOperationOfAReplay) {
  const std::vector<Blob> blobs = numbered_blobs(5);
  for (std::uint64_t operations = 0; operations < 80; ++operations) {
    DataDisk data(operations);
    Writer writer(data.disk);
    writer.add(blobs);
    writer.run_jobs();
    ASSERT_TRUE(data.has_journal());
    operations % 2 == 0 ? data.disk.crash() : data.disk.kill();
    data.disk.inject(DiskFault::power_fails, operations);
    const Writer interrupted(data.disk);
    EXPECT_TRUE(data.keeps_after_power_failure(blobs)) << operations;
    EXPECT_FALSE(data.has_journal());
  }
}

TEST(WriteQueue, DirectWritesSurviveAPowerFailureAtAnyOperation) {
  // The first blob occurs twice, so one bucket has two writes.
  const std::vector<Blob> blobs = {make_blob("a"), make_blob(std::string(base::kChunkBytes, 'b')),
                                   make_blob("a")};
  for (std::uint64_t at = 0; !run_with_faults(blobs, DiskFault::power_fails, at, at);) {
    ++at;
  }
}

TEST(WriteQueue, CheckpointOfTheWholeFileSystemSurvivesAFaultAtAnyOperation) {
  const std::vector<Blob> blobs = numbered_blobs(64, 10);
  for (const DiskFault fault : {DiskFault::fails, DiskFault::power_fails}) {
    for (std::uint64_t operations = 0; operations < 68; ++operations) {
      DataDisk data(operations);
      Writer writer(data.disk);
      writer.add(blobs);
      writer.run_jobs();
      data.disk.inject(fault, operations);
      writer.run_checkpoints();
      writer.run_checkpoints();
      EXPECT_TRUE(data.disk.is_dead() || !data.has_journal());
      EXPECT_TRUE(data.keeps_after_power_failure(blobs)) << operations;
    }
  }
}

TEST(WriteQueue, SmallBlobsThatWaitTogetherShareOneSync) {
  DataDisk data;
  Writer writer(data.disk);
  const std::vector<Blob> blobs = numbered_blobs(100);
  const std::uint64_t operations_before = data.disk.operation_count();
  writer.add(blobs);
  writer.run_jobs();
  EXPECT_EQ(writer.acknowledged, blobs);
  EXPECT_EQ(data.disk.sync_count(), 1U);
  // Each blob takes an open, a create, a write and a rename. The first blob of a bucket takes three more.
  EXPECT_LE(data.disk.operation_count() - operations_before, 7 * blobs.size());
}

TEST(WriteQueue, ReplaySyncsEachFileOnlyOnce) {
  DataDisk data;
  Writer writer(data.disk);
  const std::vector<Blob> blobs = numbered_blobs(20);
  writer.add(blobs);
  writer.run_jobs();
  const std::uint64_t syncs_before = data.disk.sync_count();
  EXPECT_TRUE(data.keeps_after_power_failure(blobs));
  // One sync for each blob, and one for the journal. With many more blobs, a single syncfs() would be used.
  EXPECT_EQ(data.disk.sync_count() - syncs_before, blobs.size() + 1);
}

TEST(WriteQueue, FullChunksAreWrittenOnceAndConcurrently) {
  DataDisk data;
  Writer writer(data.disk);
  const std::vector<Blob> blobs = numbered_blobs(10, base::kChunkBytes);
  writer.add(blobs);
  EXPECT_EQ(writer.jobs.size(), WriteQueue::kMaxDirectWrites);
  writer.run_jobs();
  EXPECT_FALSE(data.has_journal());
  const std::uint64_t operations_before = data.disk.operation_count();
  writer.add(blobs);
  writer.run_jobs();
  // The operations are open, create, write, sync, rename and the bucket's sync.
  EXPECT_EQ(data.disk.operation_count() - operations_before, 6 * blobs.size());
}

TEST(WriteQueue, NoBlobIsAcknowledgedThroughADeletedJournal) {
  DataDisk data;
  Writer writer(data.disk);
  const std::vector<Blob> blobs = numbered_blobs(20);
  writer.add({blobs.begin(), blobs.begin() + 10});
  writer.run_jobs();
  data.disk.remove_durably("data/blobs/journal-0");
  writer.acknowledged.clear();
  writer.add({blobs.begin() + 10, blobs.end()});
  writer.run_jobs();
  EXPECT_EQ(writer.acknowledged.size(), 10U);
  EXPECT_TRUE(data.keeps_after_power_failure(writer.acknowledged));
}

TEST(WriteQueue, WaitingBlobsCountAgainstTheFreeSpaceAndTheQueueLimit) {
  DataDisk data;
  Writer writer(data.disk);
  data.disk.set_capacity_bytes(3 * base::kChunkBytes);  // 55% of such a small disk must stay free.
  const std::vector<Blob> blobs = numbered_blobs(2, base::kChunkBytes);
  writer.add(blobs);
  EXPECT_THAT(writer.results, ::testing::ElementsAre(PutResult::no_space));
  data.disk.set_capacity_bytes(UINT64_MAX);
  writer.add(std::vector<Blob>(256, blobs.front()));
  EXPECT_THAT(writer.results, ::testing::ElementsAre(PutResult::no_space, PutResult::failed));
}

TEST(WriteQueue, BlobInProgressIsNeitherListedNorCollected) {
  DataDisk data;
  Writer writer(data.disk);
  const Blob blob = make_blob("a");
  writer.add({blob});
  auto [work, then] = std::move(writer.jobs.front());
  work();
  writer.store.begin_collecting();
  writer.store.collect(blob.hash);
  EXPECT_THAT(writer.store.list(bucket_of(blob.hash)), ::testing::IsEmpty());
  then();
  writer.store.collect(blob.hash);
  writer.add({blob});  // A second write must not hide the copy that is already durable.
  EXPECT_THAT(writer.store.list(bucket_of(blob.hash)), ::testing::ElementsAre(blob.hash));
}

// A power failure undoes an unsynced removal only for some seeds.
TEST(BlobStore, RemovedClusterMarkerStaysRemovedAfterAPowerFailure) {
  constexpr base::ClusterId kOldCluster{.bytes = {1}};
  constexpr base::ClusterId kNewCluster{.bytes = {2}};
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    DataDisk data(seed);
    Store store(data.disk, "data");
    ASSERT_TRUE(store.put(make_blob("a")));
    ASSERT_TRUE(store.claim(kOldCluster));
    ASSERT_TRUE(store.unclaim(kOldCluster));
    data.disk.crash();
    EXPECT_TRUE(Store(data.disk, "data").claim(kNewCluster)) << "seed " << seed;
  }
}

}  // namespace
}  // namespace parley::blobs::testing
