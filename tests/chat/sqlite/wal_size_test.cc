// Tests that SQLite's WAL stays bounded even if a checkpoint is slow or is blocked by a reader.
#include <gtest/gtest.h>
#include <sqlite3.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <string>

#include "tests/chat/chat_harness.h"
#include "tests/support/wait_until.h"

namespace parley::chat {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kCheckpointThresholdBytes = 1'200'000;
// Once SQLite's WAL exceeds four times the checkpoint threshold, the state machine pauses to empty the WAL.
// The extra 200,000 bytes allow for the transaction that crosses that size.
constexpr std::uint64_t kMaxWalBytes = 4 * kCheckpointThresholdBytes + 200'000;

// A VFS that stalls each background checkpoint, as an overloaded disk would. The stall lasts until SQLite's
// WAL exceeds kMaxWalBytes, but at most a second.
class SlowCheckpointVfs {
 public:
  static constexpr const char* kName = "parley-slow-checkpoint";

  SlowCheckpointVfs() : vfs_(*sqlite3_vfs_find(nullptr)) {
    vfs_.zName = kName;
    vfs_.xOpen = [](sqlite3_vfs* /*self*/, const char* path, sqlite3_file* file, int flags, int* out_flags) {
      // Recognize a background checkpoint by its flags: no other connection opens the database for writing
      // without SQLITE_OPEN_CREATE.
      constexpr int kCheckpointFlags = SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_READWRITE;
      if ((flags & (kCheckpointFlags | SQLITE_OPEN_CREATE)) == kCheckpointFlags) {
        const std::string wal = std::string(path) + "-wal";
        (void)parley::testing::wait_until([&] { return std::filesystem::file_size(wal) > kMaxWalBytes; }, 1s);
      }
      sqlite3_vfs* const real = sqlite3_vfs_find(nullptr);
      return real->xOpen(real, path, file, flags, out_flags);
    };
    sqlite3_vfs_register(&vfs_, 0);
  }
  SlowCheckpointVfs(const SlowCheckpointVfs&) = delete;
  SlowCheckpointVfs& operator=(const SlowCheckpointVfs&) = delete;
  ~SlowCheckpointVfs() { sqlite3_vfs_unregister(&vfs_); }

 private:
  sqlite3_vfs vfs_;
};

class WalSize : public ::testing::Test {
 protected:
  // Commits about 60 KB and then runs a checkpoint if one is due, as the Applier would.
  void commit_entries(StateMachine& machine) {
    for (int i = 0; i < 100; ++i) {
      const Position position = machine.applied().next();
      const AnnounceNode command{.node = base::NodeId(static_cast<std::uint32_t>(position.value())),
                                 .incarnation = base::Incarnation(1),
                                 .peer_address = std::string(500, 'x')};
      ASSERT_TRUE(machine.apply(position, {.cluster_time_ms = 1, .wall_unix_ms = 1}, encode(command)));
    }
    ASSERT_TRUE(machine.commit());
    largest_bytes_ = std::max(largest_bytes_, std::filesystem::file_size(options_.path + "-wal"));
    ASSERT_TRUE(machine.checkpoint_if_due());
  }

  testing::ChatHarness harness_;
  StateOptions options_{
      .path = harness_.path() + ".own", .vfs = {}, .checkpoint_wal_size_bytes = kCheckpointThresholdBytes};
  std::uintmax_t largest_bytes_ = 0;
};

TEST_F(WalSize, ApplyingWaitsForBackgroundCheckpointThatFallsFarBehind) {
  const SlowCheckpointVfs vfs;
  options_.vfs = SlowCheckpointVfs::kName;
  options_.uses_background_checkpoints = true;
  const auto machine = StateMachine::open(options_);
  ASSERT_TRUE(machine);
  for (int i = 0; i < 100; ++i) {
    commit_entries(**machine);
  }
  EXPECT_LE(largest_bytes_, kMaxWalBytes);
  EXPECT_GT((*machine)->checkpointed(), Position(1'000));
}

// The reader holds a read snapshot across each commit until SQLite's WAL is just past the checkpoint
// threshold, and so blocks the first checkpoint. After that, nothing reads, so a repeated checkpoint can
// succeed.
TEST_F(WalSize, CheckpointThatAReaderHasBlockedIsSoonRepeated) {
  const auto machine = StateMachine::open(options_);
  ASSERT_TRUE(machine);
  commit_entries(**machine);
  const auto reader = Reader::open(options_);
  ASSERT_TRUE(reader);
  while (largest_bytes_ < kCheckpointThresholdBytes + 100'000 && !HasFailure()) {
    ASSERT_TRUE((*reader)->begin());
    commit_entries(**machine);
    (*reader)->end();
  }
  for (int i = 0; i < 40; ++i) {
    commit_entries(**machine);
  }
  EXPECT_LT(largest_bytes_, kCheckpointThresholdBytes * 3 / 2);
}

}  // namespace
}  // namespace parley::chat
