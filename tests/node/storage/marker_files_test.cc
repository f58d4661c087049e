// Tests that a disk error at startup cannot make a node overlook or lose a marker file in its data folder.
#include <gtest/gtest.h>

#include <cstdint>

#include "node/storage/data_folder.h"
#include "node/storage/snapshot_files.h"
#include "sim/environment/faulty_file_system.h"

namespace parley::node::testing {
namespace {

// This folder exists only on the simulated disk, so the state cannot be opened. That does not prevent a
// start.
constexpr const char* kSimulatedFolder = "simulated-data-folder";
constexpr std::uint64_t kOperationsOfAStart = 80;  // More than a start performs.

std::expected<DataFolder, std::string> open_simulated_folder(sim::FaultyFileSystem& disk,
                                                             std::uint64_t seed) {
  return open_data_folder(disk, kSimulatedFolder,
                          {.segment_size_bytes = 4096, .seed = seed, .preallocates_in_thread = false}, {},
                          {base::NodeId(1), {}});
}

TEST(MarkerFiles, JoinMarkerIsNotOverlookedAfterADiskError) {
  for (std::uint64_t fault_at = 0; fault_at < kOperationsOfAStart; ++fault_at) {
    sim::FaultyFileSystem disk(fault_at);
    ASSERT_TRUE(wal::make_durable_folder(disk, kSimulatedFolder));
    ASSERT_TRUE(disk.create(std::string(kSimulatedFolder) + "/" + kJoinMarkerFile));
    disk.inject(sim::DiskFault::fails, fault_at);
    const auto folder = open_simulated_folder(disk, 1);
    EXPECT_TRUE(!folder || folder->must_join) << "operation " << fault_at << " failed";
    if (fault_at == kOperationsOfAStart - 1) {
      EXPECT_FALSE(disk.has_injected()) << "kOperationsOfAStart is too small to cover a whole start";
    }
    EXPECT_TRUE(folder || disk.has_injected()) << "the start failed without a disk error: " << folder.error();
  }
}

TEST(MarkerFiles, WipeWhoseMarkerWasNotSyncedSurvivesAPowerFailure) {
  for (std::uint64_t seed = 0; seed < 4 * kOperationsOfAStart; ++seed) {
    sim::FaultyFileSystem disk(seed);
    const raft::Incarnation old_log = open_simulated_folder(disk, 1).value().recovered.incarnation;
    ASSERT_TRUE(disk.create(std::string(kSimulatedFolder) + "/" + kWipeMarkerFile));
    disk.inject(sim::DiskFault::power_fails, seed % kOperationsOfAStart);
    [[maybe_unused]] const bool has_started = open_simulated_folder(disk, 2).has_value();
    disk.crash();

    const auto folder = open_simulated_folder(disk, 3);
    ASSERT_TRUE(folder) << "seed " << seed << ": " << folder.error();
    EXPECT_TRUE(folder->must_join || folder->recovered.incarnation == old_log) << "seed " << seed;
  }
}

}  // namespace
}  // namespace parley::node::testing
