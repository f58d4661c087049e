// Runs seeded random sequences of operations on a log: appends, overwrites, compactions, snapshot installs
// and seals, mixed with disk errors, full disks, restarts and power failures. After each recovery, the log is
// compared with a simple model. After an error for lack of space, the log is usually used further, with
// operations that differ from the failed one.
#include <gmock/gmock.h>

#include <random>
#include <utility>
#include <vector>

#include "log_model.h"
#include "tests/support/test_environment.h"

namespace parley::wal {
namespace {

using sim::DiskFault;
using sim::FaultyFileSystem;

// One random sequence of operations and faults on one log.
class RandomLogRun {
 public:
  explicit RandomLogRun(std::uint64_t seed)
      : random_(seed), disk_(seed + 1), is_disk_often_full_(seed % 2 == 0) {
    make_data_folder(disk_);
  }

  void run_steps(int steps) {
    for (int i = 0; i < steps && !::testing::Test::HasFailure(); ++i) {
      if (!opened_) {
        start();
      } else if (one_in(12)) {
        crash_or_kill();
      } else {
        step();
      }
    }
  }

  [[nodiscard]] int faults() const { return faults_; }

 private:
  bool one_in(std::uint64_t n) { return random_() % n == 0; }

  void start() {
    const Options options{.segment_size_bytes = one_in(2) ? 4096U : 16384U,
                          .recovered_tail_bytes = one_in(2) ? 2000U : 1'000'000U,
                          .seed = random_(),
                          .preallocates_in_thread = false};
    const bool injects = one_in(3);
    if (injects) {
      const DiskFault fault = one_in(2) ? DiskFault::fails : DiskFault::power_fails;
      disk_.inject(fault, random_() % 60);
    }
    auto opened = Log::open(disk_, kFolder, options);
    if (!opened) {
      ASSERT_TRUE(injects && disk_.has_injected()) << opened.error().describe();
      ++faults_;
      crash_or_kill();
      return;
    }
    disk_.clear_faults();
    opened_.emplace(std::move(*opened));
    // Opening the log can succeed although the injected fault fired. Restart in that case, because the fault
    // may have been a power failure, which leaves the disk unusable. If this start injected no fault
    // (`injects` is false), has_injected() refers to an earlier fault, and is ignored.
    if (injects && disk_.has_injected()) {
      crash_or_kill();
      return;
    }
    const Model found = content_of(opened_->log, opened_->recovered);
    ASSERT_THAT(found, ::testing::AnyOf(acknowledged_, ::testing::AnyOfArray(with_failed_step_)));
    with_failed_step_.clear();
    acknowledged_ = found;
    with_pending_step_ = found;
    if (!incarnation_.is_none()) {
      ASSERT_EQ(opened_->recovered.incarnation, incarnation_);
    }
    incarnation_ = opened_->recovered.incarnation;
  }

  void crash_or_kill() {
    opened_.reset();
    disk_.clear_faults();
    if (one_in(2) || disk_.is_dead()) {
      disk_.crash();
    } else {
      disk_.kill();
    }
  }

  void step() {
    const bool fills_disk = is_disk_often_full_ && one_in(2);
    const bool injects = fills_disk || one_in(15);
    if (fills_disk) {
      // Fail one of the step's first 8 or 20 disk operations. Creating a segment takes many.
      disk_.inject(DiskFault::out_of_space, random_() % (one_in(2) ? 20 : 8));
    } else if (injects) {
      const DiskFault faults[] = {DiskFault::fails, DiskFault::power_fails, DiskFault::out_of_space};
      const DiskFault fault = faults[random_() % 3];
      disk_.inject(fault, random_() % 4);
    }
    const std::uint64_t syncs_before = opened_->log.sync_count();
    const DiskResult<void> done = run_random_operation(opened_->log);
    if (done) {
      acknowledged_ = with_pending_step_;
      if (opened_->log.sync_count() > syncs_before) {
        with_failed_step_.clear();  // The new batch has overwritten the remains of the failed ones.
      }
    } else {
      ASSERT_TRUE(injects && disk_.has_injected()) << done.error().describe();
      ++faults_;
      with_failed_step_.push_back(std::exchange(with_pending_step_, acknowledged_));
    }
    // The log stays in use after a `fills_disk` fault. After any other fault, the process exits, and the
    // machine may also lose power.
    if (!fills_disk && injects && disk_.has_injected()) {
      crash_or_kill();
    }
    disk_.clear_faults();
  }

  DiskResult<void> run_random_operation(Log& log) {
    switch (random_() % 10) {
      case 0:
        return one_in(3) ? log.start_new_segment() : log.seal();
      case 1:
        return compact(log);
      case 2:
        return one_in(4) ? install(log) : append(log);
      default:
        return append(log);
    }
  }

  DiskResult<void> append(Log& log) {
    std::vector<raft::StorageBatch> batches(1 + random_() % 3);
    for (raft::StorageBatch& batch : batches) {
      if (one_in(5)) {
        term_ += random_() % 2;
        batch = vote(term_, 1 + static_cast<std::uint32_t>(random_() % 3));
      }
      std::uint64_t next = with_pending_step_.last().value() + 1;
      if (one_in(6) && !with_pending_step_.entries.empty()) {
        next = with_pending_step_.entries[random_() % with_pending_step_.entries.size()].index.value();
        ++term_;
      }
      for (std::uint64_t more = random_() % 4; more > 0; --more, ++next) {
        const std::size_t size = one_in(is_disk_often_full_ ? 4 : 20) ? random_() % 9000 : random_() % 400;
        batch.entries.push_back(
            one_in(12) ? configuration_entry(next, term_, static_cast<std::uint32_t>(1 + next % 5))
                       : entry(next, term_, std::string(size, 'x')));
      }
      with_pending_step_.apply(batch);
    }
    return log.append_all(batches);
  }

  DiskResult<void> compact(Log& log) {
    if (with_pending_step_.entries.empty()) {
      return {};
    }
    const raft::Entry& at = with_pending_step_.entries[random_() % with_pending_step_.entries.size()];
    const raft::CompactionPoint to = point(at.index.value(), at.term.value());
    with_pending_step_.compact(to);
    return wal::compact(log, to);
  }

  DiskResult<void> install(Log& log) {
    ++term_;
    const std::uint64_t at = with_pending_step_.compaction.index.value() + 1 + random_() % 20;
    const raft::StorageBatch batch{.hard_state = vote(term_, 1).hard_state,
                                   .installed = point(at, term_, 3, "state-" + std::to_string(at)),
                                   .entries = {entry(at + 1, term_, "after the snapshot")}};
    with_pending_step_.apply(batch);
    return log.append(batch);
  }

  std::mt19937_64 random_;
  FaultyFileSystem disk_;
  const bool is_disk_often_full_;
  std::optional<Log::Opened> opened_;
  Model acknowledged_;
  Model with_pending_step_;
  // For each step that has failed since the last successful write, the contents if that step has reached the
  // disk nevertheless. A recovery may find any of these.
  std::vector<Model> with_failed_step_;
  raft::Incarnation incarnation_;
  std::uint64_t term_ = 1;
  int faults_ = 0;
};

// Each of these seeds has found a bug after several failed writes in a row.
TEST(LogModel, SeedsThatOnceFailedMatchModel) {
  for (const std::uint64_t seed : {2'642U, 9'244U}) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RandomLogRun(seed).run_steps(300);
  }
}

// PARLEY_WAL_RUNS sets the number of runs, which the soak test raises. PARLEY_WAL_SEED sets the first seed.
TEST(LogModel, RandomOperationsAndFaultsMatchModel) {
  const std::uint64_t runs = parley::testing::number_from_environment("PARLEY_WAL_RUNS", 200);
  const std::uint64_t first = parley::testing::number_from_environment("PARLEY_WAL_SEED", 1);
  int faults = 0;
  for (std::uint64_t seed = first; seed < first + runs; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RandomLogRun run(seed);
    run.run_steps(300);
    faults += run.faults();
    ASSERT_FALSE(HasFailure());
  }
  EXPECT_GT(faults, static_cast<int>(runs));
}

}  // namespace
}  // namespace parley::wal
