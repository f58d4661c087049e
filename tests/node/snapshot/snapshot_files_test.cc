// Tests how often SnapshotFiles syncs an incoming snapshot, and how it reports an unreadable outgoing one.
#include "node/storage/snapshot_files.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <variant>

#include "sim/environment/faulty_file_system.h"

namespace parley::node::testing {
namespace {

// The receiver of a snapshot syncs once for every 2 MiB. Larger syncs would delay the log's syncs on the same
// disk, and smaller ones would slow the transfer.
TEST(SnapshotFilesTest, SyncsIncomingSnapshotOnceForEveryTwoMebibytes) {
  constexpr std::uint64_t kPiecesPerSync = 16;
  sim::FaultyFileSystem disk(1);
  ASSERT_TRUE(disk.make_folder("data").has_value());
  SnapshotFiles files(disk, "data", {});
  const base::Payload data(std::string(kSnapshotPieceBytes, 'x'));
  for (std::uint64_t piece = 0; piece < 3 * kPiecesPerSync; ++piece) {
    const SnapshotFiles::Outcome outcome = files.run(
        WriteSnapshotPiece{.snapshot_id = 1, .offset_bytes = piece * kSnapshotPieceBytes, .data = data});
    ASSERT_TRUE(std::holds_alternative<SnapshotPieceWritten>(outcome));
    ASSERT_EQ(disk.sync_count(), (piece + 1) / kPiecesPerSync) << "after piece " << piece;
  }
}

TEST(SnapshotFilesTest, ReportsAnOutgoingSnapshotThatCannotBeOpened) {
  sim::FaultyFileSystem disk(1);
  ASSERT_TRUE(disk.make_folder("data").has_value());
  SnapshotFiles files(disk, "data", {});
  const SnapshotFiles::Outcome outcome =
      files.run(ReadSnapshotPiece{.to = {}, .file = "copy-17.db", .piece = {.snapshot_id = 17}});
  const auto* failed = std::get_if<SnapshotReadFailed>(&outcome);
  ASSERT_NE(failed, nullptr);
  EXPECT_EQ(failed->snapshot_id, 17U);
  EXPECT_TRUE(failed->error.contains("copy-17.db")) << failed->error;
}

TEST(SnapshotFilesTest, ReportsAnOutgoingSnapshotThatIsTruncated) {
  sim::FaultyFileSystem disk(1);
  ASSERT_TRUE(disk.make_folder("data").has_value());
  ASSERT_TRUE(disk.create("data/copy-17.db").value()->write_at(0, "12345").has_value());
  SnapshotFiles files(disk, "data", {});
  const auto read_as = [&files](std::uint64_t size_bytes) {
    return files.run(ReadSnapshotPiece{.to = {}, .file = "copy-17.db", .piece = {.size_bytes = size_bytes}});
  };
  EXPECT_TRUE(std::holds_alternative<SnapshotFiles::OutgoingPiece>(read_as(5)));
  EXPECT_TRUE(std::holds_alternative<SnapshotReadFailed>(read_as(6)));
}

}  // namespace
}  // namespace parley::node::testing
