// Tests how far LogCompactor compacts the log, and what holds compaction back.
#include "node/snapshot/log_compactor.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace parley::node {
namespace {

constexpr std::uint64_t kLast = 10'000;
constexpr LogRetention kRetention{.keep_bytes = 1'000, .keep_entries = 5'000, .max_bytes = 3'000};

// Returns a follower whose log has kLast entries. The tests count each entry as one byte.
raft::Core core() {
  const raft::Member self{base::NodeId(1), base::Incarnation(1)};
  raft::RecoveredLog log{.hard_state = {.term = raft::Term(1), .voted_for = {}},
                         .compaction = {},
                         .last = raft::Index(kLast),
                         .terms = {{raft::Index(1), raft::Term(1)}},
                         .configurations = {{raft::Index(1), {.voters = {self}}}},
                         .entries = {}};
  return {raft::Config{.self = self, .seed = 1}, std::move(log), raft::Index(kLast)};
}

std::optional<raft::Index> compaction_index(std::uint64_t synced,
                                            const std::optional<SnapshotSender::LogHold>& hold = {},
                                            LogRetention retention = kRetention) {
  return LogCompactor(retention).choose_compaction_index(
      core(), raft::Index(synced), hold,
      [](std::uint64_t size_bytes) { return raft::Index(size_bytes < kLast ? kLast - size_bytes : 0); });
}

TEST(LogCompactor, KeepsConfiguredNumberOfBytes) { EXPECT_EQ(compaction_index(kLast), raft::Index(9'000)); }

TEST(LogCompactor, KeepsConfiguredNumberOfEntriesIfThatIsLess) {
  EXPECT_EQ(
      compaction_index(kLast, {}, {.keep_bytes = 1'000'000, .keep_entries = 5'000, .max_bytes = 3'000'000}),
      raft::Index(5'000));
  EXPECT_EQ(
      compaction_index(kLast, {}, {.keep_bytes = 1'000'000, .keep_entries = 20'000, .max_bytes = 3'000'000}),
      std::nullopt);
}

TEST(LogCompactor, KeepsShorterLogWhenFreeSpaceIsLow) {
  constexpr std::uint64_t kUnlimited = 1'000'000'000'000;  // A limit that is never reached.
  LogCompactor compactor({.keep_bytes = kUnlimited, .keep_entries = kUnlimited, .max_bytes = kUnlimited});
  const auto kept_bytes = [&] {
    std::uint64_t largest_limit = 0;
    static_cast<void>(
        compactor.choose_compaction_index(core(), raft::Index(kLast), {}, [&](std::uint64_t size_bytes) {
          largest_limit = std::max(largest_limit, size_bytes);
          return raft::Index();
        }));
    return largest_limit;
  };
  compactor.set_space_level(SpaceLevel::low);
  EXPECT_LE(kept_bytes(), 64U * 1024 * 1024);
  compactor.set_space_level(SpaceLevel::ample);
  EXPECT_EQ(kept_bytes(), kUnlimited);
}

TEST(LogCompactor, NeverCompactsBeyondSyncedState) {
  EXPECT_EQ(compaction_index(100), raft::Index(100));
  EXPECT_EQ(compaction_index(0), std::nullopt);
}

TEST(LogCompactor, KeepsEntriesAfterOutgoingSnapshotUpToLimit) {
  EXPECT_EQ(compaction_index(kLast, SnapshotSender::LogHold{.after = raft::Index(8'000)}),
            raft::Index(8'000));
  EXPECT_EQ(compaction_index(kLast, SnapshotSender::LogHold{.after = raft::Index(10)}), raft::Index(7'000));
  EXPECT_EQ(compaction_index(kLast, SnapshotSender::LogHold{.after = raft::Index(10), .size_bytes = 2'000}),
            raft::Index(5'000))
      << "a large snapshot takes longer to transfer";
}

TEST(LogCompactor, KeepsExpiredEntriesForSnapshotOnlyDuringGracePeriod) {
  LogCompactor compactor({});
  const auto chosen = [&](std::uint64_t synced) {
    return compactor.choose_compaction_index(core(), raft::Index(synced),
                                             SnapshotSender::LogHold{.after = raft::Index(20)},
                                             [](std::uint64_t) { return raft::Index(); });
  };
  EXPECT_EQ(chosen(kLast), std::nullopt);
  compactor.expire_up_to(raft::Index(50));
  EXPECT_EQ(chosen(kLast), raft::Index(20));
  compactor.end_grace_period();
  EXPECT_EQ(chosen(kLast), raft::Index(50));
  EXPECT_EQ(chosen(30), raft::Index(30));
}

}  // namespace
}  // namespace parley::node
