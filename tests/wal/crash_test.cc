// Tests the log with a crash at every disk operation, with failing syncs and with full disks. An acknowledged
// batch must survive. An unacknowledged batch must survive completely or not at all. Whatever one recovery
// returns, later recoveries must also return. Prefixes of test names, such as E and J2, refer to
// tests/scenarios.md.
#include <gmock/gmock.h>

#include <algorithm>
#include <cerrno>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "log_model.h"
#include "wal/segment_allocator.h"

namespace parley::wal {
namespace {

using sim::DiskFault;
using sim::FaultyFileSystem;

Options options(std::uint64_t seed) {
  return {.segment_size_bytes = 4096, .seed = seed, .preallocates_in_thread = false};
}

// One step of a workload, as an operation on the log and the same operation on the model.
struct Step {
  std::function<DiskResult<void>(Log&)> on_log;
  std::function<void(Model&)> on_model;
};

Step store(const std::vector<raft::StorageBatch>& batches) {
  return {.on_log = [batches](Log& log) { return log.append_all(batches); },
          .on_model =
              [batches](Model& model) {
                for (const raft::StorageBatch& batch : batches) {
                  model.apply(batch);
                }
              }};
}

Step compact_to(const raft::CompactionPoint& at) {
  return {.on_log = [at](Log& log) { return compact(log, at); },
          .on_model = [at](Model& model) { model.compact(at); }};
}

Step seal() {
  return {.on_log = [](Log& log) { return log.seal(); }, .on_model = [](Model&) {}};
}

// Returns a workload with votes, entries of many sizes, overwritten entries, several segment changes, a seal,
// a compaction that deletes segments, and a snapshot install.
std::vector<Step> workload() {
  std::vector<Step> steps;
  steps.push_back(store({vote(1, 2), batch({configuration_entry(1, 1, 3), entry(2, 1, "two")})}));
  for (std::uint64_t index = 3; index <= 8; ++index) {
    steps.push_back(store({batch({entry(index, 1, std::string(700, 'a'))}),
                           batch({entry(index + 1, 1, "overridden by the next")})}));
  }
  steps.push_back(seal());
  steps.push_back(store({vote(3, 1)}));
  steps.push_back(store({batch({entry(7, 3, "seven"), entry(8, 3, std::string(1500, 'b'))})}));
  steps.push_back(compact_to(point(6, 1)));
  steps.push_back(store({batch({entry(9, 3, std::string(5000, 'c'))})}));
  steps.push_back(store({batch({entry(10, 3, "goes")})}));
  steps.push_back(store({{.hard_state = vote(4, 1).hard_state,
                          .installed = point(40, 4, 5, "state-40.db"),
                          .entries = {entry(41, 4, "with the snapshot")}},
                         batch({entry(42, 4, "in the same write")})}));
  steps.push_back(store({batch({entry(43, 4, "after the snapshot")})}));
  return steps;
}

// The two contents that a log may have after a crash: the acknowledged steps alone, or those together with
// the step that was in progress.
struct AllowedContents {
  Model acknowledged;
  Model with_pending_step;
  bool finished = false;  // True if every step was acknowledged.
};

AllowedContents run_workload(FaultyFileSystem& disk, std::uint64_t seed) {
  AllowedContents allowed;
  auto opened = Log::open(disk, kFolder, options(seed));
  if (!opened) {
    return allowed;
  }
  for (const Step& step : workload()) {
    step.on_model(allowed.with_pending_step);
    if (!step.on_log(opened->log)) {
      EXPECT_FALSE(step.on_log(opened->log)) << "the log accepted an operation after an error";
      return allowed;
    }
    allowed.acknowledged = allowed.with_pending_step;
  }
  allowed.finished = true;
  return allowed;
}

// Opens the log without faults, and expects one of the allowed contents. Then checks that these contents and
// a further append survive power failures.
void expect_recovers(FaultyFileSystem& disk, const AllowedContents& allowed, std::uint64_t seed,
                     const std::string& where) {
  Model found;
  {
    auto [log, recovered] = must_open(disk, options(seed));
    found = content_of(log, recovered);
    EXPECT_THAT(found, testing::AnyOf(allowed.acknowledged, allowed.with_pending_step)) << where;
  }
  // The recovered contents must be durable, even if the power fails immediately.
  disk.crash();
  raft::Index next = found.last().next();
  {
    auto [log, recovered] = must_open(disk, options(seed + 1));
    EXPECT_EQ(content_of(log, recovered), found) << where;
    const raft::StorageBatch more = batch({entry(next.value(), 9, std::string(1000, 'm'))});
    EXPECT_TRUE(log.append(more));
    found.apply(more);
  }
  disk.crash();
  const auto opened = must_open(disk, options(seed + 2));
  EXPECT_EQ(content_of(opened.log, opened.recovered), found) << where;
}

// For all k and j, the power fails at disk operation k of the workload. It then fails again at disk operation
// j of the recovery, up to three times in a row.
TEST(LogCrash, E_survives_power_failure_at_every_operation_of_workload_and_recovery) {
  bool finished = false;
  for (std::uint64_t k = 0; !finished; ++k) {
    bool recovered_at_once = false;
    for (std::uint64_t j = 0; !recovered_at_once; ++j) {
      const std::uint64_t seed = k * 1000 + j;
      FaultyFileSystem disk(seed);
      make_data_folder(disk);
      disk.inject(DiskFault::power_fails, k);
      const AllowedContents allowed = run_workload(disk, seed);
      finished = allowed.finished;
      disk.crash();
      for (int again = 0; again < 3 && !recovered_at_once; ++again) {
        disk.inject(DiskFault::power_fails, j);
        recovered_at_once = Log::open(disk, kFolder, options(seed + 7)).has_value() && !disk.has_injected();
        disk.crash();
      }
      expect_recovers(disk, allowed, seed + 11,
                      "power failed at operation " + std::to_string(k) + ", then at " + std::to_string(j));
      ASSERT_FALSE(HasFailure());
    }
  }
}

// Operation k fails, and the process restarts. The recovered contents must survive a later power failure. The
// danger is a failed sync: the kernel then marks the unwritten pages as clean, so recovery can read data from
// the page cache that never reached the disk.
TEST(LogCrash, J2_any_operation_fails_then_a_restart_then_a_power_failure) {
  for (std::uint64_t variant = 0; variant < 8; ++variant) {
    bool finished = false;
    for (std::uint64_t k = 0; !finished; ++k) {
      const std::uint64_t seed = variant * 100'000 + k;
      FaultyFileSystem disk(seed);
      make_data_folder(disk);
      disk.inject(DiskFault::fails, k);
      const AllowedContents allowed = run_workload(disk, seed);
      finished = allowed.finished;
      disk.clear_faults();
      disk.kill();
      expect_recovers(disk, allowed, seed + 11, "operation " + std::to_string(k) + " failed");
      ASSERT_FALSE(HasFailure());
    }
  }
}

// Like the previous test, but the failing operation is part of a recovery, such as zeroing a torn tail or
// rewriting the last batch.
TEST(LogCrash, J2_any_operation_of_recovery_fails_then_a_restart_then_a_power_failure) {
  for (std::uint64_t k = 0; k < 60; ++k) {
    bool recovered_at_once = false;
    for (std::uint64_t j = 0; !recovered_at_once; ++j) {
      const std::uint64_t seed = k * 1000 + j;
      FaultyFileSystem disk(seed);
      make_data_folder(disk);
      disk.inject(DiskFault::power_fails, 20 + k * 2);
      const AllowedContents allowed = run_workload(disk, seed);
      disk.crash();
      disk.inject(DiskFault::fails, j);
      recovered_at_once = Log::open(disk, kFolder, options(seed + 7)).has_value() && !disk.has_injected();
      disk.clear_faults();
      disk.kill();
      expect_recovers(disk, allowed, seed + 11,
                      "power failed at " + std::to_string(k) + ", recovery at " + std::to_string(j));
      ASSERT_FALSE(HasFailure());
    }
  }
}

// Recovery zeroes a torn tail, but the sync fails. The page cache now has zeros, while the disk still has the
// torn batch. The process restarts and recovers again, the log continues in the next segment, and then the
// power fails. If the torn batch reappeared, it would no longer be at the end of the log, and would look like
// damage. So the second recovery must write the zeros again.
TEST(LogCrash, J17_zeroed_torn_tail_is_durable_before_next_append) {
  int tails = 0;
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    FaultyFileSystem disk(seed);
    make_data_folder(disk);
    {
      auto [log, recovered] = must_open(disk, options(seed));
      ASSERT_TRUE(log.append(batch({entry(1, 1, "one")})));
      disk.inject(DiskFault::power_fails, 1);  // Operation 1 is the sync of the next append.
      ASSERT_FALSE(log.append(batch({entry(2, 1, std::string(2500, 't'))})));
    }
    disk.crash();
    disk.fail_next_sync();
    ASSERT_FALSE(Log::open(disk, kFolder, options(seed + 1)));
    disk.kill();
    Model model;
    {
      auto [log, recovered] = must_open(disk, options(seed + 2));
      model = content_of(log, recovered);
      if (recovered.dropped_torn_tail) {
        ++tails;
      }
      const raft::StorageBatch next = batch({entry(model.last().value() + 1, 1, std::string(3500, 'n'))});
      ASSERT_TRUE(log.append(next));
      model.apply(next);
    }
    disk.crash();
    const auto [log, recovered] = must_open(disk, options(seed + 3));
    ASSERT_EQ(content_of(log, recovered), model);
  }
  EXPECT_GT(tails, 100);
}

// --- Planted bugs: a file system wrapper drops the writes or syncs that a buggy log would omit. ---

enum class Bug : std::uint8_t { none, skips_sync_of_batches, does_not_write_last_batch_again };

class BuggyFile final : public File {
 public:
  BuggyFile(std::unique_ptr<File> file, Bug bug) : file_(std::move(file)), bug_(bug) {}
  DiskResult<void> write_at(std::uint64_t offset_bytes, std::string_view bytes) override {
    if (bug_ == Bug::does_not_write_last_batch_again && file_->read_at(offset_bytes, bytes.size()) == bytes) {
      return {};
    }
    return file_->write_at(offset_bytes, bytes);
  }
  DiskResult<std::string> read_at(std::uint64_t offset_bytes, std::size_t size_bytes) override {
    return file_->read_at(offset_bytes, size_bytes);
  }
  DiskResult<std::uint64_t> size_bytes() override { return file_->size_bytes(); }
  DiskResult<void> sync_data() override {
    return bug_ == Bug::skips_sync_of_batches ? DiskResult<void>() : file_->sync_data();
  }

 private:
  std::unique_ptr<File> file_;
  Bug bug_;
};

class BuggyFileSystem : public FileSystem {
 public:
  BuggyFileSystem(FileSystem& files, Bug bug) : files_(files), bug_(bug) {}
  DiskResult<std::unique_ptr<FolderLock>> lock_folder(const std::string& path) override {
    return files_.lock_folder(path);
  }
  DiskResult<std::unique_ptr<File>> create(const std::string& path) override {
    return wrap(files_.create(path));
  }
  DiskResult<std::unique_ptr<File>> open(const std::string& path) override { return wrap(files_.open(path)); }
  DiskResult<void> rename(const std::string& from, const std::string& to) override {
    return files_.rename(from, to);
  }
  DiskResult<void> remove(const std::string& path) override { return files_.remove(path); }
  DiskResult<void> make_folder(const std::string& path) override { return files_.make_folder(path); }
  DiskResult<void> sync_folder(const std::string& path) override { return files_.sync_folder(path); }
  DiskResult<std::vector<std::string>> list(const std::string& path) override { return files_.list(path); }
  DiskResult<DiskSpace> disk_space(const std::string& path) override { return files_.disk_space(path); }

 private:
  DiskResult<std::unique_ptr<File>> wrap(DiskResult<std::unique_ptr<File>> file) const {
    if (!file) {
      return file;
    }
    return std::make_unique<BuggyFile>(std::move(*file), bug_);
  }
  FileSystem& files_;
  Bug bug_;
};

// Pretends to create folders, and fails every folder sync with `error`. It records the last path that it was
// asked to sync.
class UnsyncableParentFileSystem final : public BuggyFileSystem {
 public:
  UnsyncableParentFileSystem(FileSystem& files, int error)
      : BuggyFileSystem(files, Bug::none), error_(error) {}
  DiskResult<void> make_folder(const std::string&) override { return {}; }
  DiskResult<void> sync_folder(const std::string& path) override {
    synced_ = path;
    return std::unexpected(DiskError{.operation = "open folder", .path = path, .errno_value = error_});
  }
  [[nodiscard]] const std::string& synced() const { return synced_; }

 private:
  int error_;
  std::string synced_;
};

// For each of 50 seeds: the sync of the last append fails, the process restarts and recovers the log, and
// then the power fails. Returns how often the power failure lost an entry that the recovery had returned, or
// left a log that cannot be opened.
int count_recovered_then_lost(Bug bug) {
  int lost = 0;
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    FaultyFileSystem disk(seed);
    BuggyFileSystem files(disk, bug);
    make_data_folder(disk);
    {
      auto [log, recovered] = must_open(files);
      EXPECT_TRUE(log.append(batch({entry(1, 1, "one")})));
      disk.fail_next_sync();
      EXPECT_EQ(log.append(batch({entry(2, 1, std::string(3000, 't'))})).has_value(),
                bug == Bug::skips_sync_of_batches);
      disk.clear_faults();
    }
    disk.kill();
    raft::Index reported;
    {
      const auto [log, recovered] = must_open(files);
      reported = recovered.log.last;
    }
    disk.crash();
    const auto again = Log::open(files, kFolder, small_options());
    if (!again || again->recovered.log.last < reported) {
      ++lost;
    }
  }
  return lost;
}

TEST(LogCrash, J2_a_batch_whose_sync_failed_is_written_again) {
  EXPECT_EQ(count_recovered_then_lost(Bug::none), 0);
}

TEST(LogCrash, PlantedBugLastBatchNotWrittenAgainIsCaught) {
  EXPECT_GT(count_recovered_then_lost(Bug::does_not_write_last_batch_again), 5);
}

TEST(LogCrash, PlantedBugSkippedSyncIsCaught) {
  EXPECT_GT(count_recovered_then_lost(Bug::skips_sync_of_batches), 5);
}

TEST(LogCrash, PlantedBugDiskThatLiesAboutSyncsIsCaught) {
  int lost = 0;
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    FaultyFileSystem disk(seed);
    make_data_folder(disk);
    {
      auto [log, recovered] = must_open(disk);
      ASSERT_TRUE(log.append(batch({entry(1, 1, "one")})));
      disk.lie_about_syncs(true);
      ASSERT_TRUE(log.append(batch({entry(2, 1, "two")})));
    }
    disk.crash();
    disk.lie_about_syncs(false);
    const auto [log, recovered] = must_open(disk);
    if (recovered.log.last < raft::Index(2)) {
      ++lost;
    }
  }
  EXPECT_GT(lost, 0);
}

// --- A full disk ---

// Retries a step that failed for lack of space, as the disk thread does. If `seals_between` is set, a seal is
// written before each retry. A seal is an empty batch, so that option tests writing a shorter batch over the
// remains of the failed attempt.
DiskResult<void> run_with_retries(Log& log, const Step& step, bool seals_between) {
  DiskResult<void> done = step.on_log(log);
  for (int times = 0; times < 20 && !done && done.error().is_transient(); ++times) {
    if (seals_between) {
      if (const auto sealed = log.seal(); !sealed && !sealed.error().is_transient()) {
        return sealed;
      }
    }
    done = step.on_log(log);
  }
  return done;
}

// One operation, or several in a row, fail for lack of space, and then space is available again. On the
// simulated disk, a failed write may have been done in part, and a failed sync loses the data that it should
// have stored. The log must still continue normally. It must also recover from a power failure, which comes
// either shortly after the failed operations or at the end of the workload.
TEST(LogCrash, F_no_space_at_any_operation_is_retried) {
  constexpr std::uint64_t kOperations = 250;  // More than the workload performs.
  for (std::uint64_t variant = 0; variant < 12; ++variant) {
    const std::uint64_t in_a_row = 1 + variant % 3 * 2;
    for (std::uint64_t k = 0; k < kOperations; ++k) {
      const std::uint64_t seed = variant * 1000 + k;
      FaultyFileSystem disk(seed);
      make_data_folder(disk);
      AllowedContents allowed;
      {
        auto [log, recovered] = must_open(disk, options(seed));
        for (std::uint64_t i = 0; i < in_a_row; ++i) {
          disk.inject(DiskFault::out_of_space, k + i);
        }
        if (variant >= 6) {
          disk.inject(DiskFault::power_fails, k + in_a_row + seed % 7);
        }
        for (const Step& step : workload()) {
          step.on_model(allowed.with_pending_step);
          const auto done = run_with_retries(log, step, variant % 2 == 1);
          if (!done) {
            ASSERT_TRUE(variant >= 6) << done.error().describe() << " at operation " << k;
            break;
          }
          allowed.acknowledged = allowed.with_pending_step;
        }
      }
      ASSERT_TRUE(k + 1 < kOperations || !disk.has_injected()) << "kOperations does not cover the workload";
      disk.clear_faults();
      disk.crash();
      expect_recovers(disk, allowed, seed + 11, "no free space at operation " + std::to_string(k));
      ASSERT_FALSE(HasFailure()) << "variant " << variant;
    }
  }
}

// If the first write to a segment fails, that segment is current but empty. A batch that is too large for it
// then makes the log replace its file. If that replacement fails after the rename, a later, smaller batch
// must not be written to the old file, which is no longer in the folder.
TEST(LogCrash, F_no_space_while_an_empty_segment_is_enlarged) {
  constexpr std::uint64_t kOperations = 30;  // More than one of these appends performs.
  for (std::uint64_t seed = 0; seed < 4 * kOperations * kOperations; ++seed) {
    FaultyFileSystem disk(seed);
    make_data_folder(disk);
    AllowedContents allowed;
    {
      auto [log, recovered] = must_open(disk, options(seed));
      const auto append_fails = [&](std::size_t entry_bytes, std::uint64_t fault_at) {
        disk.inject(DiskFault::out_of_space, fault_at);
        const bool has_failed =
            !log.append(batch({configuration_entry(1, 1, 3), entry(2, 1, std::string(entry_bytes, 'x'))}));
        disk.clear_faults();
        return has_failed;
      };
      // Neither batch fits in the first segment.
      if (!append_fails(5'000, seed % kOperations) ||
          !append_fails(20'000, seed / kOperations % kOperations)) {
        continue;
      }
      ASSERT_TRUE(log.append(vote(2, 1))) << "seed " << seed;
      allowed.acknowledged.apply(vote(2, 1));
      allowed.with_pending_step = allowed.acknowledged;
    }
    disk.crash();
    expect_recovers(disk, allowed, seed, "seed " + std::to_string(seed));
    ASSERT_FALSE(HasFailure());
  }
}

TEST(LogCrash, F_no_space_then_a_restart_then_space_again) {
  std::set<std::uint64_t> last_indexes;
  for (std::uint64_t capacity = 16'000; capacity < 60'000; capacity += 700) {
    FaultyFileSystem disk(capacity);
    make_data_folder(disk);
    disk.set_capacity_bytes(capacity);
    Model model;
    {
      auto [log, recovered] = must_open(disk, options(1));
      for (std::uint64_t index = 1; index < 200; ++index) {
        const raft::StorageBatch next = batch({entry(index, 1, std::string(500 - index % 60 * 8, 'f'))});
        if (!log.append(next)) {
          break;
        }
        model.apply(next);
      }
    }
    ASSERT_LT(model.last(), raft::Index(199));
    last_indexes.insert(model.last().value());
    disk.kill();
    {
      // The disk is still full, but the next steps must succeed. Opening the log needs no free space, and the
      // end of each segment is reserved for the records of votes and compactions.
      auto [log, recovered] = must_open(disk, options(2));
      ASSERT_EQ(content_of(log, recovered), model) << capacity;
      ASSERT_TRUE(log.append(vote(1, 3)));
      model.apply(vote(1, 3));
      const raft::CompactionPoint at = point(model.last().value() - 1, 1);
      const std::size_t files_before = disk.files().size();
      ASSERT_TRUE(compact(log, at)) << capacity;
      model.compact(at);
      if (disk.files().size() < files_before) {
        const raft::StorageBatch next = batch({entry(model.last().value() + 1, 1, std::string(1000, 'h'))});
        ASSERT_TRUE(log.append(next)) << capacity;
        model.apply(next);
      }
    }
    disk.crash();
    disk.set_capacity_bytes(UINT64_MAX);
    auto [log, recovered] = must_open(disk, options(3));
    ASSERT_EQ(content_of(log, recovered), model) << capacity;
    ASSERT_TRUE(log.append(batch({entry(model.last().value() + 1, 1, std::string(5000, 'g'))})));
  }
  EXPECT_GT(last_indexes.size(), 3);
}

// --- Compaction ---

// An overwritten entry and its replacement can be in different segments. Compaction deletes the segment of
// the overwritten entry first. So no power failure during a compaction can bring back an overwritten entry.
TEST(LogCrash, J18_overwritten_entries_do_not_reappear_when_segments_are_deleted) {
  bool finished = false;
  for (std::uint64_t k = 0; !finished; ++k) {
    for (std::uint64_t variant = 0; variant < 4; ++variant) {
      FaultyFileSystem disk(k * 10 + variant);
      make_data_folder(disk);
      {
        auto [log, recovered] = must_open(disk, options(1));
        for (std::uint64_t index = 1; index <= 30; ++index) {
          ASSERT_TRUE(log.append(batch({entry(index, 1, std::string(800, 'o'))})));
        }
        for (std::uint64_t index = 10; index <= 40; ++index) {
          ASSERT_TRUE(log.append(batch({entry(index, 2, std::string(800, 'n'))})));
        }
        disk.inject(DiskFault::power_fails, k);
        finished = compact(log, point(35, 2)).has_value();
      }
      disk.crash();
      const auto [log, recovered] = must_open(disk, options(2));
      const Model found = content_of(log, recovered);
      ASSERT_EQ(found.last(), raft::Index(40)) << k;
      for (const raft::Entry& stored : found.entries) {
        ASSERT_EQ(stored.term, raft::Term(stored.index < raft::Index(10) ? 1 : 2)) << k;
      }
    }
  }
}

// Returns steps that imitate the disk thread, which deletes compacted segments one at a time and stores
// waiting batches in between. While compacted segments still exist, the steps start new segments, overwrite
// an entry, change the vote and move the compaction point.
std::vector<Step> steps_between_deletions() {
  const auto delete_segment = [](Log& log) -> DiskResult<void> {
    const auto deleted = log.delete_compacted_segment();
    if (!deleted) {
      return std::unexpected(deleted.error());
    }
    EXPECT_TRUE(*deleted) << "the workload has run out of covered segments";
    return {};
  };
  const Step delete_one = {.on_log = delete_segment, .on_model = [](Model&) {}};
  const auto record_point = [](const raft::CompactionPoint& at) {
    return Step{.on_log = [at](Log& log) { return log.compact(at); },
                .on_model = [at](Model& model) { model.compact(at); }};
  };
  return {record_point(point(15, 1)),
          delete_one,
          store({batch({entry(21, 1, "fits into the current segment")})}),
          delete_one,
          store({batch({entry(22, 1, std::string(3000, 'n'))})}),
          delete_one,
          store({vote(2, 1), batch({entry(19, 2, std::string(3000, 'o'))})}),
          delete_one,
          record_point(point(18, 1)),
          delete_one,
          store({batch({entry(20, 2, "after the last deletion")})})};
}

TEST(LogCrash, AppendsBetweenSegmentDeletionsSurviveAPowerFailureAtEveryOperation) {
  constexpr std::uint64_t kVariants = 8;  // Seeds per operation. Each seed loses different unsynced data.
  bool finished = false;
  for (std::uint64_t run = 0; !finished || run % kVariants != 0; ++run) {
    const std::uint64_t k = run / kVariants;
    FaultyFileSystem disk(run);
    make_data_folder(disk);
    AllowedContents allowed;
    {
      auto [log, recovered] = must_open(disk, options(run));
      for (std::uint64_t index = 1; index <= 20; ++index) {
        raft::StorageBatch next = index == 1 ? vote(1, 2) : raft::StorageBatch();
        next.entries = {entry(index, 1, std::string(800, 'e'))};
        ASSERT_TRUE(log.append(next));
        allowed.with_pending_step.apply(next);
      }
      disk.inject(DiskFault::power_fails, k);
      finished = std::ranges::all_of(steps_between_deletions(), [&](const Step& step) {
        allowed.acknowledged = allowed.with_pending_step;
        step.on_model(allowed.with_pending_step);
        return step.on_log(log).has_value();
      });
      if (finished) {
        allowed.acknowledged = allowed.with_pending_step;
      }
    }
    disk.clear_faults();
    disk.crash();
    expect_recovers(disk, allowed, run + 11, "power failed at operation " + std::to_string(k));
    ASSERT_FALSE(HasFailure());
  }
}

// The power fails at each operation of the creation of a log. The log must never be left damaged, and once
// open() has returned an incarnation, that incarnation must not change.
TEST(LogCrash, J1_survives_power_failure_during_log_creation) {
  for (const bool in_thread : {false, true}) {
    bool finished = false;
    for (std::uint64_t k = 0; !finished; ++k) {
      FaultyFileSystem disk(k);
      make_data_folder(disk);
      Options made = options(k);
      made.preallocates_in_thread = in_thread;
      disk.inject(DiskFault::power_fails, k);
      raft::Incarnation reported;
      if (const auto opened = Log::open(disk, kFolder, made)) {
        reported = opened->recovered.incarnation;
        finished = !disk.has_injected();
      }
      disk.crash();
      const auto [log, recovered] = must_open(disk, options(k + 1));
      if (!reported.is_none()) {
        EXPECT_EQ(recovered.incarnation, reported);
        EXPECT_FALSE(recovered.is_new);
      }
      EXPECT_EQ(recovered.log, raft::RecoveredLog{});
    }
  }
}

// The log must survive a power failure right after its data folder was created. The folder was created either
// by this process, or by an earlier one that was killed before it synced the parent folder.
TEST(LogCrash, NewlyCreatedDataFolderSurvivesPowerFailure) {
  for (const bool was_made_before : {false, true}) {
    for (std::uint64_t seed = 0; seed < 20; ++seed) {
      FaultyFileSystem disk(seed);
      if (was_made_before) {
        ASSERT_TRUE(disk.make_folder("data"));
        disk.kill();
      }
      ASSERT_TRUE(make_durable_folder(disk, "data"));
      raft::Incarnation reported;
      {
        auto [log, recovered] = must_open(disk, options(seed));
        reported = recovered.incarnation;
        ASSERT_TRUE(log.append(batch({entry(1, 1, "one")})));
      }
      disk.crash();
      const auto [log, recovered] = must_open(disk, options(seed + 1));
      EXPECT_EQ(recovered.incarnation, reported);
      EXPECT_EQ(recovered.log.last, raft::Index(1));
    }
  }
}

TEST(LogCrash, PlantedBugUnsyncedParentOfDataFolderIsCaught) {
  FaultyFileSystem disk(1);
  ASSERT_TRUE(disk.make_folder("data"));
  {
    auto [log, recovered] = must_open(disk, options(1));
    ASSERT_TRUE(log.append(batch({entry(1, 1, "one")})));
  }
  disk.crash();
  EXPECT_TRUE(disk.files().empty());
  ASSERT_TRUE(make_durable_folder(disk, "data"));
  const auto [log, recovered] = must_open(disk, options(2));
  EXPECT_TRUE(recovered.is_new);
}

// A node must still start if it cannot sync the parent of its data folder because of permissions or the kind
// of file system. Other errors, such as EIO, are fatal.
TEST(LogCrash, ParentFolderThatCannotBeSyncedIsToleratedExceptForRealErrors) {
  for (const int error : {EACCES, EROFS, EINVAL, EIO, EMFILE}) {
    FaultyFileSystem disk(1);
    UnsyncableParentFileSystem files(disk, error);
    for (const auto& [folder, parent] : std::map<std::string, std::string>{
             {"data", "."}, {"data/", "."}, {"/data", "/"}, {"/a/data", "/a"}, {"a/data//", "a"}}) {
      EXPECT_EQ(make_durable_folder(files, folder).has_value(), error != EIO && error != EMFILE) << error;
      EXPECT_EQ(files.synced(), parent) << folder;
    }
  }
}

TEST(LogCrash, FolderWithoutSegmentsGetsNewIncarnationDespiteOtherFiles) {
  FaultyFileSystem disk(1);
  make_data_folder(disk);
  raft::Incarnation first;
  {
    const auto [log, recovered] = must_open(disk, options(1));
    first = recovered.incarnation;
  }
  for (const std::string& path : disk.files()) {
    disk.remove_durably(path);
  }
  disk.set_content(kFolder + "/state.db", "other files are left");
  const auto [log, recovered] = must_open(disk, options(2));
  EXPECT_TRUE(recovered.is_new);
  EXPECT_NE(recovered.incarnation, first);
}

}  // namespace
}  // namespace parley::wal
