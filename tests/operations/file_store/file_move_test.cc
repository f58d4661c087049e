// Runs the real algorithms of the file store in a simulation. PARLEY_SEED sets the first seed of the random
// runs, and PARLEY_RUNS sets their number.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

#include <memory>
#include <optional>
#include <tuple>

#include "operations/file_store/chunk_transfers.h"
#include "operations/file_store/file_mover.h"
#include "operations/file_store/store_check.h"
#include "tests/operations/file_store/simulated_files.h"
#include "tests/support/captured_log.h"
#include "tests/support/test_environment.h"

namespace parley::operations {
namespace {

using node::FilePhase;
using parley::testing::number_from_environment;

// Acts as a node of the simulated cluster: it uploads and deletes files, and runs the scrubber and the
// leader's FileMover.
class FileWorkload {
 public:
  explicit FileWorkload(std::uint64_t seed = 1) : cluster(seed) { spdlog::set_level(spdlog::level::off); }
  FileWorkload(std::uint64_t seed, const FileWorkload& original) : cluster(seed, original.cluster) {}

  // Uploads a file as in rule 20 of docs/protocol.md. If `knows_store` is false, the upload goes through a
  // node that has no file store.
  base::Position upload(std::size_t content, bool knows_store = true) {
    const blobs::Blob blob = blobs::make_blob("chunk " + std::to_string(content));
    const base::Position id = cluster.append();
    cluster.files[id] = {blob};
    const auto needs_nodes = knows_store ? upload_to_store(cluster, cluster.opener(), blob) : true;
    if (needs_nodes && (!*needs_nodes || cluster.put_on_nodes(blob))) {
      cluster.pause();
      if (cluster.files.contains(id)) {
        cluster.append();
        cluster.files[id].is_stored = true;
      }
    }
    return id;
  }

  void delete_file(base::Position id) {
    cluster.append();
    cluster.files.erase(id);
  }

  // Does what the scrubber and node::BlobPlacement do in one round.
  void scrub() {
    for (unsigned bucket = 0; bucket < base::kBucketCount;) {
      cluster.recently_put.clear();
      const auto range = cluster.read_range(bucket);
      if (!range) {
        return;
      }
      std::vector<base::BlobHash> unused;
      std::vector<base::ReferencedBlob> surplus;
      for (const auto& [hash, data] : cluster.disk) {
        if (const auto chunk = node::find_chunk(*range, hash)) {
          surplus.push_back(*chunk);
        } else if (hash.bytes.front() >= bucket && hash.bytes.front() < range->referenced.next_bucket) {
          unused.push_back(hash);
        }
      }
      if (!surplus.empty() && !node::uploads_to_nodes(range->view.record.phase)) {
        std::ranges::copy(secure_chunks(cluster, cluster.opener(), range->view, surplus),
                          std::back_inserter(unused));
      }
      for (const base::BlobHash& hash : unused) {
        cluster.pause();
        if (!cluster.recently_put.contains(hash)) {
          cluster.disk.erase(hash);
        }
      }
      bucket = range->referenced.next_bucket;
    }
  }

  // Runs a leader and a scrubber for long enough to finish any move and two sweeps. Returns the error
  // message of the leader's last step, or empty text if that step succeeded.
  std::string settle() {
    FileMover mover(cluster, cluster.opener(), 2);
    for (int step = 0; step < 50; ++step) {
      std::ignore = mover.run_once({});
      scrub();
    }
    return mover.problem();
  }

  // Returns the contents of the objects, apart from the markers and the claims.
  [[nodiscard]] std::multiset<std::string> chunks_in_store() const {
    std::multiset<std::string> chunks;
    for (const auto& [name, bytes] : cluster.objects) {
      if (!name.contains("/parley-")) {
        chunks.insert(bytes);
      }
    }
    return chunks;
  }

  SimulatedFiles cluster;
};

// Uploads and deletes files. There are only three different contents, so a deleted chunk is often uploaded
// again. Two leaders run at once, and crash at random. The operator keeps reversing the move.
void run_with_faults(FileWorkload& workload) {
  SimulatedFiles& cluster = workload.cluster;
  Interleaver& schedule = cluster.schedule;
  const auto repeat = [&](std::function<void()> action) {
    return [&, step = std::move(action)] {
      while (schedule.time() < 4'000) {
        step();
        cluster.pause();
      }
    };
  };
  const auto use_files = repeat([&] {
    while (!cluster.files.empty() && schedule.pick(4) < cluster.files.size()) {
      const auto index = static_cast<std::ptrdiff_t>(schedule.pick(cluster.files.size()));
      workload.delete_file(std::next(cluster.files.begin(), index)->first);
    }
    const std::size_t content = schedule.pick(3);
    workload.upload(content, !schedule.one_in(4));
    for (std::size_t idle = schedule.pick(30); idle > 0; --idle) {
      cluster.pause();
    }
  });
  const auto lead = [&](std::optional<FileMover>& mover) {
    if (!mover || schedule.one_in(20)) {
      mover.emplace(cluster, cluster.opener(), 2);
    }
    std::ignore = mover->run_once({});
    EXPECT_FALSE(mover->blockers().has_found_fork);
    if (schedule.one_in(25)) {
      cluster.place = cluster.place == FilePlace::store ? FilePlace::nodes : FilePlace::store;
    }
  };
  std::optional<FileMover> leader;
  std::optional<FileMover> former_leader;
  cluster.has_faults = true;
  schedule.run({use_files, use_files, repeat([&] { workload.scrub(); }), repeat([&] { lead(leader); }),
                repeat([&] { lead(former_leader); })});
  cluster.end_faults();
}

void expect_both_moves_finish(FileWorkload& workload) {
  SimulatedFiles& cluster = workload.cluster;
  std::erase_if(cluster.files, [](const auto& file) { return !file.second.is_stored; });
  std::set<std::string> chunks;
  for (const auto& [id, file] : cluster.files) {
    chunks.emplace(file.blob.data.view());
  }
  cluster.place = FilePlace::store;
  EXPECT_EQ(workload.settle(), "");
  EXPECT_EQ(cluster.record().phase, FilePhase::in_store);
  EXPECT_EQ(cluster.disk.size(), 0U);
  EXPECT_THAT(workload.chunks_in_store(), ::testing::ElementsAreArray(chunks));
  cluster.place = FilePlace::nodes;
  EXPECT_EQ(workload.settle(), "");
  EXPECT_EQ(cluster.record().phase, FilePhase::on_nodes);
  EXPECT_EQ(cluster.disk.size(), chunks.size());
  EXPECT_THAT(workload.chunks_in_store(), ::testing::IsEmpty());
}

TEST(FileMoveSimulation, NoChunkIsLostAndEveryMoveFinishes) {
  const std::uint64_t first = number_from_environment("PARLEY_SEED", 1);
  const std::uint64_t runs = number_from_environment("PARLEY_RUNS", 250);
  std::uint64_t late_deletes = 0;
  std::uint64_t moves_back = 0;
  for (std::uint64_t seed = first; seed < first + runs && !HasFailure(); ++seed) {
    SCOPED_TRACE("PARLEY_SEED=" + std::to_string(seed));
    FileWorkload workload(seed);
    run_with_faults(workload);
    late_deletes += workload.cluster.late_deletes;
    moves_back += workload.cluster.record().moves_back;
    expect_both_moves_finish(workload);
    EXPECT_FALSE(workload.cluster.has_lost_file);
  }
  if (runs >= 100 && !HasFailure()) {
    EXPECT_GT(late_deletes, runs);
    EXPECT_GT(moves_back, runs);
  }
}

class FileMove : public ::testing::Test, public FileWorkload {
 protected:
  FileMove() {
    for (std::size_t content = 0; content < 6; ++content) {
      ids_.push_back(upload(content));
    }
  }
  void TearDown() override { EXPECT_EQ(cluster.has_lost_file, expects_loss_); }

  // Returns a callback that moves all files back to the nodes, and then opens the store. The move thus
  // overtakes any operation that uses the callback to open the store.
  OpenStore overtaken_opener() {
    return [this](const node::FileStorageRecord& record) {
      cluster.place = FilePlace::nodes;
      settle();
      return cluster.opener()(record);
    };
  }

  std::vector<base::Position> ids_;
  bool expects_loss_ = false;
};

TEST_F(FileMove, BeginsOnlyWhenEveryMemberAsksForItAndCanUseTheStore) {
  const auto older_release = base::refused(base::Code::unimplemented, "OLDER_RELEASE", "older");
  for (const base::Result<MemberReport>& other : std::vector<base::Result<MemberReport>>{
           std::unexpected(older_release), MemberReport{}, MemberReport{.place = FilePlace::nodes},
           MemberReport{.place = FilePlace::store, .store_problem = "no access"}}) {
    cluster.other_members[base::NodeId(2)] = other;
    EXPECT_EQ(settle(),
              other && other->place == FilePlace::store ? "node 2 cannot use the store: no access" : "");
    EXPECT_THAT(cluster.writes_by_phase, ::testing::IsEmpty());
  }
}

TEST_F(FileMove, LogsAChangedProblemAtMostOnceAMinute) {
  const parley::testing::CapturedLog log;
  FileMover mover(cluster, cluster.opener(), 1);
  const auto fail_at = [&](std::int64_t time_s, const char* problem) {
    cluster.clock_s = time_s;
    cluster.other_members[base::NodeId(2)] =
        MemberReport{.place = FilePlace::store, .store_problem = problem};
    std::ignore = mover.run_once({});
  };
  fail_at(0, "wrong key");
  fail_at(59, "wrong region");
  fail_at(60, "wrong bucket");
  fail_at(200, "wrong bucket");
  EXPECT_THAT(log.lines(), ::testing::ElementsAre(::testing::HasSubstr("wrong key"),
                                                  ::testing::HasSubstr("wrong bucket")));
}

TEST_F(FileMove, NextLeaderContinuesAtTheCursor) {
  while (cluster.record().phase != FilePhase::freeing) {
    std::ignore = FileMover(cluster, cluster.opener(), 1).run_once({});
  }
  // An object's name contains a log position, and each step of the move uses a higher position. A chunk that
  // was copied twice would therefore have two objects.
  EXPECT_EQ(chunks_in_store().size(), ids_.size());
}

TEST_F(FileMove, UploadThatAMoveBackOvertakesAlsoGoesToTheNodes) {
  settle();
  const auto needs_nodes = upload_to_store(cluster, overtaken_opener(), blobs::make_blob("chunk 9"));
  EXPECT_TRUE(needs_nodes.value_or(false));
}

TEST_F(FileMove, NodeThatAMoveBackOvertakesKeepsItsBlobs) {
  settle();
  const base::BlobHash hash = cluster.files[upload(9, false)].blob.hash;
  const auto view = cluster.read_view(node::ReadMode::linearizable);
  const std::vector<base::ReferencedBlob> chunks{{hash, SimulatedFiles::kChunkBytes, true}};
  EXPECT_THAT(secure_chunks(cluster, overtaken_opener(), *view, chunks), ::testing::IsEmpty());
}

TEST_F(FileMove, NewMoveDistrustsTheObjectsOfAnEarlierOne) {
  settle();
  cluster.place = FilePlace::nodes;
  settle();
  const base::Position emptied_at = cluster.append();
  cluster.place = FilePlace::store;
  std::ignore = FileMover(cluster, cluster.opener()).run_once({});
  EXPECT_GE(cluster.record().deletion_fence.value(), emptied_at.value());
}

TEST_F(FileMove, BackupPostponesTheDeletionOfObjects) {
  settle();
  cluster.is_making_backup = true;
  delete_file(ids_[0]);
  settle();
  EXPECT_EQ(chunks_in_store().size(), 6U);
  cluster.is_making_backup = false;
  settle();
  EXPECT_EQ(chunks_in_store().size(), 5U);
}

TEST_F(FileMove, MemberThatDoesNotRespondPostponesTheDeletionAndIsReported) {
  settle();
  cluster.other_members[base::NodeId(2)] =
      std::unexpected(base::refused(base::Code::unavailable, "DOWN", "down"));
  delete_file(ids_[0]);
  settle();
  EXPECT_EQ(chunks_in_store().size(), 6U);
  FileMover mover(cluster, cluster.opener());
  const auto silent_member_after_steps = [&mover] {
    for (int step = 0; step < 3; ++step) {
      std::ignore = mover.run_once({});
    }
    return mover.blockers().silent_member.value();
  };
  EXPECT_EQ(silent_member_after_steps(), 2U);
  // A silent member postpones the deletion of objects because it might be reading them for a backup. A member
  // with an older release does not postpone the deletion, because that release never reads from the file
  // store.
  cluster.other_members[base::NodeId(2)] =
      std::unexpected(base::refused(base::Code::unimplemented, "OLDER_RELEASE", "older"));
  EXPECT_EQ(silent_member_after_steps(), 0U);
  settle();
  EXPECT_EQ(chunks_in_store().size(), 5U);
}

TEST_F(FileMove, RecoveredClusterOnlyReadsTheObjectsOfTheOriginal) {
  settle();
  const auto original = cluster.objects;
  cluster.become_new_cluster();
  delete_file(ids_[0]);
  upload(9);
  settle();
  EXPECT_EQ(cluster.objects, original);
  cluster.is_rehearsal = false;
  settle();
  EXPECT_EQ(chunks_in_store().size(), 12U);
  cluster.place = FilePlace::nodes;
  settle();
  EXPECT_EQ(cluster.disk.size(), 6U);
  EXPECT_EQ(chunks_in_store().size(), 6U);
  EXPECT_THAT(cluster.objects, ::testing::IsSupersetOf(original));
}

TEST_F(FileMove, RecoveredClusterCopiesItsFilesToTheNodes) {
  settle();
  const auto original = cluster.objects;
  cluster.become_new_cluster();
  cluster.is_rehearsal = false;
  cluster.place = FilePlace::nodes;
  EXPECT_EQ(settle(), "");
  EXPECT_EQ(cluster.disk.size(), 6U);
  EXPECT_THAT(cluster.record().inherited_folders, ::testing::IsEmpty());
  EXPECT_EQ(cluster.objects, original);
}

TEST_F(FileMove, RecoveredClusterThatCannotFindItsFilesFinishesNoMove) {
  expects_loss_ = true;
  settle();
  cluster.become_new_cluster();
  cluster.is_rehearsal = false;
  cluster.objects.clear();  // The operator has configured another S3 bucket.
  EXPECT_THAT(settle(), ::testing::HasSubstr("no node has a good copy of file"));
  EXPECT_EQ(cluster.record().phase, FilePhase::copying_out);
  cluster.place = FilePlace::nodes;
  EXPECT_THAT(settle(), ::testing::HasSubstr("node 1 lacks 6 chunks"));
  EXPECT_EQ(cluster.record().inherited_folders.size(), 1U);
}

TEST_F(FileMove, TruncatedObjectReplacesNeitherABlobNorAnOlderObject) {
  while (cluster.record().phase != FilePhase::freeing) {
    std::ignore = FileMover(cluster, cluster.opener()).run_once({});
  }
  cluster.objects.begin()->second.clear();
  settle();
  const auto store = cluster.opener()(cluster.record());
  ASSERT_TRUE(store->put({cluster.files[ids_[0]].blob.hash, base::Payload("cut")}, cluster.append()));
  settle();
  for (const auto& [id, file] : cluster.files) {
    EXPECT_TRUE(store->get(file.blob.hash));
  }
}

TEST_F(FileMove, DamagedObjectKeepsTheStoreFromBeingEmptiedUntilItIsRepaired) {
  expects_loss_ = true;
  settle();
  const auto original = cluster.objects;
  cluster.objects.begin()->second = "damaged";
  cluster.place = FilePlace::nodes;
  EXPECT_THAT(settle(), ::testing::HasSubstr("node 1 lacks 1 chunk,"));
  EXPECT_EQ(chunks_in_store().size(), 6U);
  cluster.objects = original;
  EXPECT_EQ(settle(), "");
  EXPECT_EQ(cluster.disk.size(), 6U);
}

TEST_F(FileMove, ObjectsOfOthersAreNeverDeleted) {
  const std::string folder = cluster.record().folder;
  cluster.objects = {{folder + "/00/notes.1", "a"}, {"other/00/" + std::string(64, '0') + ".1", "b"}};
  settle();
  cluster.place = FilePlace::nodes;
  settle();
  EXPECT_THAT(chunks_in_store(), ::testing::ElementsAre("a", "b"));
}

TEST_F(FileMove, CheckFindsMissingAndTruncatedObjects) {
  expects_loss_ = true;
  settle();
  cluster.objects.erase(cluster.objects.begin());
  cluster.objects.begin()->second.pop_back();
  StoreCheck check(cluster);
  base::Result<blobs::ScrubReport> report;
  while (report && !report->is_finished) {
    report = check.advance(cluster.opener(), base::Position(1), {});
  }
  ASSERT_TRUE(report);
  EXPECT_EQ(report->blobs, 6U);
  EXPECT_EQ(report->missing, 2U);
  EXPECT_EQ(report->not_found.size(), 2U);
}

// A simulated cluster whose files are in the store, with a leader and a clock that the test advances. Copying
// this object simulates copying the data folders: from then on, the original and the copy have separate
// histories.
class History : public FileWorkload {
 public:
  explicit History(std::uint64_t seed = 1) : FileWorkload(seed) {
    first_file = upload(0);
    settle();
    cluster.clock_s = cluster.elapsed_s();
    run_for(kShortly);
  }
  // Makes a plain copy of `original`.
  History(std::uint64_t seed, const History& original)
      : FileWorkload(seed, original), first_file(original.first_file) {}

  // A time in seconds that is long enough for the leader to check the claims, and to finish a sweep that is
  // due.
  static constexpr int kShortly = 120;

  void run_for(int seconds) {
    constexpr int kStepSeconds = 5;
    for (int passed = 0; passed < seconds; passed += kStepSeconds) {
      skip(kStepSeconds);
      std::ignore = mover.run_once({});
    }
  }
  void skip(std::int64_t seconds) { cluster.clock_s = cluster.elapsed_s() + seconds; }
  void run_sweep() {
    skip(FileMover::kSweepInterval.count());
    run_for(kShortly);
  }
  [[nodiscard]] bool reports_fork() const { return mover.blockers().has_found_fork; }
  [[nodiscard]] SimulatedFiles::Objects claims() const {
    SimulatedFiles::Objects found = cluster.objects;
    std::erase_if(found, [](const auto& object) { return !object.first.contains(kClaimsFolder); });
    return found;
  }
  void delete_claims() {
    std::erase_if(cluster.objects, [](const auto& object) { return object.first.contains(kClaimsFolder); });
  }
  // Makes more claims than the record keeps.
  void stay_busy() {
    for (std::size_t claim = 0; claim < ForkGuard::kRecordedClaims + 5; ++claim) {
      cluster.append();
      run_for(ForkGuard::kClaimInterval.count());
    }
  }

  base::Position first_file;
  FileMover mover{cluster, cluster.opener()};
};

TEST(ForkedCluster, KeepsTheFilesOfTheOtherHistoryUntilTheOperatorDeletesTheClaims) {
  History original;
  History rolled_back(2, original);
  original.upload(1);
  original.run_for(ForkGuard::kClaimInterval.count());
  rolled_back.stay_busy();
  rolled_back.run_sweep();
  EXPECT_THAT(rolled_back.chunks_in_store(), ::testing::ElementsAre("chunk 0", "chunk 1"));
  EXPECT_TRUE(rolled_back.reports_fork());
  EXPECT_TRUE(rolled_back.cluster.files[rolled_back.upload(2)].is_stored);

  rolled_back.delete_claims();
  rolled_back.run_for(History::kShortly);
  EXPECT_FALSE(rolled_back.reports_fork());
  EXPECT_THAT(rolled_back.chunks_in_store(), ::testing::ElementsAre("chunk 0", "chunk 2"));
}

TEST(ForkedCluster, OriginalNoticesAVeryOldCopy) {
  History original;
  History copy(2, original);
  original.stay_busy();
  copy.upload(1);
  copy.run_for(5);
  original.run_sweep();
  EXPECT_TRUE(original.reports_fork());
  EXPECT_THAT(original.chunks_in_store(), ::testing::ElementsAre("chunk 0", "chunk 1"));
}

TEST(ForkedCluster, IdleOriginalStopsTheMoveBackOfACopyEvenAfterTheClaimsAreDeleted) {
  History original;
  History copy(2, original);
  copy.cluster.place = FilePlace::nodes;
  for (int round = 0; round < 2; ++round) {
    for (int step = 0; step < 30; ++step) {
      copy.run_for(5);
      original.run_for(5);
    }
    EXPECT_EQ(copy.cluster.record().phase, FilePhase::emptying);
    EXPECT_TRUE(copy.reports_fork());
    EXPECT_TRUE(original.reports_fork());
    EXPECT_THAT(original.chunks_in_store(), ::testing::ElementsAre("chunk 0"));
    copy.delete_claims();
  }
}

TEST(ForkedCluster, ClaimThatAppearsJustBeforeTheDeletionStopsIt) {
  History original;
  History copy(2, original);
  copy.delete_file(copy.first_file);
  // Run the copy until just before the step in which its leader would delete the file's object.
  copy.run_for(ForkGuard::kResponseTime.count());
  original.run_for(ForkGuard::kClaimInterval.count());
  copy.run_for(History::kShortly);
  EXPECT_THAT(original.chunks_in_store(), ::testing::ElementsAre("chunk 0"));
}

TEST(ForkedCluster, SettingTheClockDoesNotShortenTheWaitBeforeADeletion) {
  for (const std::int64_t jump_s : {-600, 600}) {
    SCOPED_TRACE(jump_s);
    History original;
    History copy(2, original);
    copy.delete_file(copy.first_file);
    copy.run_for(5);
    copy.cluster.wall_clock_offset_s = jump_s;
    copy.run_for(10);
    original.run_for(ForkGuard::kClaimInterval.count());
    copy.run_for(History::kShortly);
    EXPECT_TRUE(copy.reports_fork());
    EXPECT_THAT(original.chunks_in_store(), ::testing::ElementsAre("chunk 0"));
  }
}

TEST(ForkedCluster, NeitherHistoryLosesAFileWhileBothRunWithFaults) {
  for (std::uint64_t seed = 1; seed <= 20 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    History original(seed);
    History copy(seed + 1'000, original);
    Interleaver& schedule = original.cluster.schedule;
    original.cluster.has_faults = copy.cluster.has_faults = true;
    for (int step = 0; step < 100; ++step) {
      History& history = schedule.one_in(2) ? original : copy;
      if (schedule.one_in(10)) {
        history.upload(schedule.pick(4));
      } else if (schedule.one_in(10) && !history.cluster.files.empty()) {
        history.delete_file(history.cluster.files.begin()->first);
      } else if (schedule.one_in(20)) {
        history.skip(FileMover::kSweepInterval.count());
      }
      original.run_for(5);
      copy.run_for(5);
    }
    EXPECT_FALSE(original.cluster.has_lost_file || copy.cluster.has_lost_file);
  }
}

TEST(Claims, DelayedWriteOfAnOwnClaimIsNoFork) {
  History history;
  SimulatedFiles::Objects delayed = history.claims();
  history.stay_busy();
  delayed.merge(history.claims());
  history.run_sweep();
  history.cluster.objects.merge(delayed);
  history.delete_file(history.first_file);
  history.run_sweep();
  EXPECT_FALSE(history.reports_fork());
  EXPECT_EQ(history.claims().size(), 1U);
  EXPECT_THAT(history.chunks_in_store(), ::testing::IsEmpty());
}

TEST(Claims, IdleClusterWritesNothingToTheLog) {
  History history;
  const base::Position position = history.cluster.position();
  history.delete_claims();
  history.run_for(600);
  EXPECT_EQ(history.cluster.position().value(), position.value());
  EXPECT_EQ(history.claims().size(), 1U);
}

TEST(Claims, FullStoreDoesNotKeepTheFilesFromReachingTheNodes) {
  History history;
  history.cluster.is_store_full = true;
  history.cluster.place = FilePlace::nodes;
  history.run_for(History::kShortly);
  EXPECT_EQ(history.cluster.record().phase, FilePhase::emptying);
  EXPECT_EQ(history.mover.problem(), "the store is full");
  const base::Position position = history.cluster.position();
  history.run_for(History::kShortly);
  EXPECT_EQ(history.cluster.position().value(), position.value());
}

}  // namespace
}  // namespace parley::operations
