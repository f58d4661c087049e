// Replays a log on a state whose disk fails at random, while checkpoints, copies, purges and reads run in a
// random order. An error is therefore often followed by a different operation than the one that failed.
//
// The state must always match a reference state that had no faults. No page may ever count as damaged,
// because these faults only reject operations and never change the stored bytes.
#include <SQLiteCpp/Database.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "chat/integrity/state_inspection.h"
#include "chat/model/change_journal.h"
#include "chat/sqlite/checksum_vfs.h"
#include "tests/chat/chat_harness.h"
#include "tests/chat/fault_vfs.h"
#include "tests/chat/random_workload.h"
#include "tests/support/test_environment.h"

namespace parley::chat {
namespace {

using parley::testing::number_from_environment;

// A random log, and the results of applying that log without faults.
class FaultFreeRun {
 public:
  explicit FaultFreeRun(std::uint64_t seed) {
    testing::RandomWorkload workload(harness_, seed);
    for (int i = 0; i < 150; ++i) {
      workload.step();
    }
    rows_ = harness_.dump_state();
    // Replay the log entry by entry to get the hash at every position.
    const auto replayed = StateMachine::open({.path = harness_.path() + ".replayed", .vfs = {}}).value();
    hashes_.push_back(replayed->hash());
    while (replayed->applied() < end()) {
      EXPECT_TRUE(apply_next_entry(*replayed) && replayed->commit());
      hashes_.push_back(replayed->hash());
    }
  }

  [[nodiscard]] Position end() const { return harness_.position(); }
  [[nodiscard]] const std::string& rows() const { return rows_; }
  [[nodiscard]] std::optional<StateHash> hash_at(Position position) const {
    return hashes_.at(position.value());
  }

  // Returns false if `state` reports an error.
  [[nodiscard]] bool apply_next_entry(StateMachine& state) {
    const Position next = state.applied().next();
    if (next == Position(1)) {
      StateMachine& original = harness_.machine();
      return state.apply_bootstrap(next, original.cluster_id().value(), original.seed()).has_value();
    }
    const testing::Entry& entry = harness_.log()[next.value() - 1];
    const auto applied = state.apply(next, entry.timestamp, entry.command);
    if (applied) {
      EXPECT_EQ(applied->result, harness_.results()[next.value() - 1]) << "entry " << next.value();
    }
    return applied.has_value();
  }

 private:
  testing::ChatHarness harness_;
  std::string rows_;
  std::vector<std::optional<StateHash>> hashes_;
};

class RunWithDiskFaults {
 public:
  explicit RunWithDiskFaults(std::uint64_t seed) : random_(seed), expected_(seed) {}

  [[nodiscard]] std::uint64_t faults() const { return disk_.failures(); }
  [[nodiscard]] bool is_finished() const { return state_ && state_->applied() == expected_.end(); }

  void step() {
    if (pick(10) == 0) {
      disk_.heal();
    } else if (pick(25) == 0) {
      start_a_fault();
    }
    if (!state_) {
      open_state();
    } else if (!run_random_operation() && pick(2) == 0) {
      state_.reset();  // After an error, the caller may either reopen the state or continue to use it.
    }
    ASSERT_FALSE(options_.disk->is_damaged(options_.path));
  }

  void check_final_state() {
    disk_.heal();
    state_.reset();
    open_state();
    ASSERT_TRUE(state_) << "the state must open once the disk works again";
    while (!is_finished()) {
      ASSERT_TRUE(expected_.apply_next_entry(*state_));
    }
    ASSERT_TRUE(state_->commit());
    EXPECT_EQ(testing::dump(options_.path), expected_.rows());
    expect_intact_pages(options_);
  }

 private:
  [[nodiscard]] std::uint64_t pick(std::uint64_t below) { return random_() % below; }

  void start_a_fault() {
    switch (pick(6)) {
      case 0:
        return disk_.fail_syncs(true);
      case 1:
        return disk_.fail_truncations(true);
      case 2:
        return disk_.fail_opens(true);
      default:
        const auto writes = static_cast<std::int64_t>(pick(2) == 0 ? pick(4) : pick(60));
        return disk_.fail_writes_after(writes, pick(2) == 0 ? SQLITE_FULL : SQLITE_IOERR_WRITE);
    }
  }

  void open_state() {
    auto opened = StateMachine::open(options_);
    if (!opened) {
      EXPECT_FALSE(opened.error().is_damaged) << opened.error().what;
      return;
    }
    state_ = *std::move(opened);
    EXPECT_GE(state_->applied(), committed_) << "a committed entry was lost";
    EXPECT_EQ(state_->hash(), expected_.hash_at(state_->applied()));
  }

  // Returns false if the operation failed and the state was rolled back.
  [[nodiscard]] bool run_random_operation() {
    switch (pick(20)) {
      case 0:
      case 1:
      case 2:
        return commit();
      case 3:
      case 4:
        return commit() && state_->checkpoint_if_due();
      case 5:
        return state_->clear_some_pages(40) && state_->purge_wal();
      case 6:
        continue_copy();
        return true;
      case 7:
        begin_or_end_read_snapshot();
        return true;
      case 8:
        check_files_as_after_a_kill();
        return true;
      default:
        return expected_.apply_next_entry(*state_);
    }
  }

  [[nodiscard]] bool commit() {
    if (!state_->commit()) {
      return false;
    }
    committed_ = state_->applied();
    EXPECT_EQ(state_->hash(), expected_.hash_at(committed_));
    return true;
  }

  void continue_copy() {
    const std::string path = folder_.path() + "/copy.db";
    if (!state_->is_copying() && !state_->begin_copy(path)) {
      return;
    }
    if (const auto position = state_->copy_some(150).value_or(std::nullopt)) {
      const auto copy = inspect_state({.path = path, .vfs = {}});
      ASSERT_TRUE(copy) << copy.error().what;
      EXPECT_EQ(copy->hash, expected_.hash_at(*position));
      std::filesystem::remove(path);
    }
  }

  // An open read snapshot blocks checkpoints, and keeps SQLite's files open while the state is reopened.
  void begin_or_end_read_snapshot() {
    if (!reader_) {
      reader_ = Reader::open(options_).value_or(nullptr);
    } else if (is_reading_) {
      reader_->end();
      is_reading_ = false;
      if (pick(2) == 0) {
        reader_.reset();
      }
    } else if (reader_->begin()) {
      is_reading_ = true;
      EXPECT_GE(reader_->applied(), committed_);
    }
  }

  // Opens a copy of the files, to see what a new process would find if this one were killed now.
  void check_files_as_after_a_kill() const {
    const test::TestFolder folder;
    const StateOptions options{
        .path = folder.path() + "/state.db", .vfs = {}, .disk = std::make_shared<ChecksumVfs>("")};
    for (const char* const suffix : {"", "-wal", "-sums"}) {
      if (std::filesystem::exists(options_.path + suffix)) {
        std::filesystem::copy_file(options_.path + suffix, options.path + suffix);
      }
    }
    const auto state = StateMachine::open(options);
    ASSERT_TRUE(state) << state.error().what;
    EXPECT_GE((*state)->applied(), committed_) << "a committed entry was lost";
    EXPECT_EQ((*state)->hash(), expected_.hash_at((*state)->applied()));
    expect_intact_pages(options);
  }

  // Reads every page that is in use, so that the VFS verifies its checksum.
  static void expect_intact_pages(const StateOptions& options) {
    SQLite::Database database(options.path, SQLite::OPEN_READWRITE, 0, options.disk->vfs_name());
    EXPECT_EQ(database.execAndGet("PRAGMA quick_check").getString(), "ok");
    EXPECT_FALSE(options.disk->is_damaged(options.path));
  }

  std::mt19937_64 random_;
  FaultFreeRun expected_;
  test::TestFolder folder_;
  testing::FaultVfs disk_{"parley-random-faults"};
  const StateOptions options_{.path = folder_.path() + "/state.db",
                              .vfs = disk_.name(),
                              .checkpoint_wal_size_bytes = 128 * 1024,
                              .disk = std::make_shared<ChecksumVfs>(disk_.name()),
                              .journal = std::make_shared<ChangeJournal>()};
  std::unique_ptr<StateMachine> state_;  // Null while the state is closed.
  std::unique_ptr<Reader> reader_;
  bool is_reading_ = false;
  Position committed_;  // The applied position at the last successful commit.
};

// PARLEY_SEED sets the first seed, and PARLEY_RUNS the number of seeds.
TEST(RandomDiskFaults, StateMatchesARunWithoutFaultsAndNeverCountsAsDamaged) {
  const std::uint64_t first = number_from_environment("PARLEY_SEED", 1);
  const std::uint64_t runs = number_from_environment("PARLEY_RUNS", 6);
  std::uint64_t faults = 0;
  for (std::uint64_t seed = first; seed < first + runs; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RunWithDiskFaults run(seed);
    for (int step = 0; step < 1'000 && !run.is_finished(); ++step) {
      run.step();
      ASSERT_FALSE(HasFailure()) << "step " << step;
    }
    run.check_final_state();
    ASSERT_FALSE(HasFailure());
    faults += run.faults();
  }
  EXPECT_GE(faults, runs) << "too few faults were injected";
}

}  // namespace
}  // namespace parley::chat
