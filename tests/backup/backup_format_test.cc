// Tests that the backup format survives a round trip and detects corruption.
#include "backup/backup_format.h"

#include <gtest/gtest.h>

#include <random>

namespace parley::backup {
namespace {

Contents contents_of(const std::string& state) {
  return {.cluster_id = {{1, 2, 3}},
          .position = base::Position(7),
          .created_unix_ms = 8,
          .state_bytes = state.size(),
          .hash_version = 1,
          .hash = 9};
}

// Returns random bytes mixed with long runs of one repeated byte. The runs test the case in which a few
// compressed bytes expand to far more than the decompressor's output buffer holds.
std::string random_state(std::size_t size_bytes, std::mt19937& random) {
  std::string state;
  while (state.size() < size_bytes) {
    const std::size_t run_bytes = random() % 100'000 == 0 ? 700'000 : 1;
    state.append(run_bytes, static_cast<char>(random()));
  }
  return state;
}

std::expected<std::string, std::string> unpack_in_pieces(std::string_view bytes, std::size_t piece_bytes) {
  std::string state;
  Unpacker unpacker([&state](std::string_view more, std::uint64_t offset_bytes, const Contents&) {
    EXPECT_EQ(offset_bytes, state.size());
    state.append(more);
    return Status();
  });
  for (std::size_t at = 0; at < bytes.size(); at += piece_bytes) {
    if (const auto status = unpacker.feed(bytes.substr(at, piece_bytes)); !status) {
      return std::unexpected(status.error());
    }
  }
  const auto contents = unpacker.finish();
  if (!contents) {
    return std::unexpected(contents.error());
  }
  EXPECT_TRUE(contents->blobs > 0 || *contents == contents_of(state));
  return state;
}

TEST(BackupFormat, RoundTripsWithAnyPieceSize) {
  std::mt19937 random(1);
  for (const std::size_t piece_bytes : {7UL, 80UL, 65'536UL, 5'000'000UL}) {
    const std::string state = random_state(2'000'000, random);
    Packer packer(contents_of(state));
    std::string bytes;
    for (std::size_t at = 0; at < state.size(); at += piece_bytes) {
      bytes += packer.pack(std::string_view(state).substr(at, piece_bytes));
    }
    EXPECT_LT(bytes.size(), state.size());
    EXPECT_TRUE(unpack_in_pieces(bytes, piece_bytes) == state) << piece_bytes;
  }
}

TEST(BackupFormat, RejectsEveryBitFlipTruncationAndTrailingByte) {
  std::mt19937 random(2);
  const std::string state = random_state(40, random) + std::string(1'000, 'x');
  Contents contents = contents_of(state);
  contents.blobs = 3;
  contents.blob_bytes = 9;
  Packer packer(contents);
  std::string archive = packer.pack(state);
  for (const char* blob : {"one", "", "two"}) {
    archive += packer.pack_blob(blob);
  }
  Unpacker unpacker([](std::string_view, std::uint64_t, const Contents&) { return Status(); });
  ASSERT_TRUE(unpacker.feed(archive));
  contents.missing_blobs = 1;
  ASSERT_EQ(unpacker.finish(), contents);
  ASSERT_EQ(unpack_in_pieces(archive, 1), state + "onetwo");
  EXPECT_FALSE(unpack_in_pieces(archive + '\0', 64));
  for (std::size_t at = 0; at < archive.size(); ++at) {
    EXPECT_FALSE(unpack_in_pieces(archive.substr(0, at), 64)) << at;
    for (unsigned bit = 0; bit < 8; ++bit) {
      std::string flipped = archive;
      flipped[at] = static_cast<char>(flipped[at] ^ (1 << bit));
      EXPECT_FALSE(unpack_in_pieces(flipped, 64)) << at << " " << bit;
    }
  }
}

}  // namespace
}  // namespace parley::backup
