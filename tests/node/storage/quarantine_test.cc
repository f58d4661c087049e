// Tests quarantine_state_file() on a disk that loses power.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "node/storage/snapshot_files.h"
#include "sim/environment/faulty_file_system.h"

namespace parley::node::testing {
namespace {

// SQLite's WAL may hold the mark that the state has diverged, and only the checksum file reveals a damaged
// page. Without those two files, the next start could mistake the database for a healthy state.
TEST(Quarantine, PowerFailureNeverLeavesTheDatabaseWithoutItsCompanionFiles) {
  const std::vector<std::string> state_files = {"state.db", "state.db-wal", "state.db-sums"};
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    sim::FaultyFileSystem disk(seed);
    ASSERT_TRUE(wal::make_durable_folder(disk, "data"));
    for (const std::string& name : state_files) {
      ASSERT_TRUE(disk.create("data/" + name));
    }
    ASSERT_TRUE(disk.sync_folder("data"));
    disk.inject(sim::DiskFault::power_fails, seed % 10);
    const bool has_finished = quarantine_state_file(disk, "data", "state.db").has_value();
    disk.crash();

    const std::vector<std::string> names = disk.list("data").value();
    if (has_finished) {
      EXPECT_THAT(names, ::testing::UnorderedElementsAre("state.db.given-up", "state.db.given-up-wal",
                                                         "state.db.given-up-sums"));
    } else if (std::ranges::contains(names, "state.db")) {
      ASSERT_THAT(names, ::testing::IsSupersetOf(state_files)) << "seed " << seed;
    }
  }
}

}  // namespace
}  // namespace parley::node::testing
