// Tests when WriteFile acknowledges a chunk (docs/protocol.md, rule 20).
#include <gtest/gtest.h>

#include <cstdint>

#include "tests/service/room_fixture.h"

namespace parley::test {
namespace {

class Uploads : public RoomFixture {
 protected:
  // Uploads a file's only chunk, and returns the number of log entries that this took.
  std::uint64_t entries_for_chunk() {
    const std::uint64_t writes_before = api_.node.writes();
    call<v1::WriteFileResponse>(ann_, fmt::format("file_id: {} data: 'abc'", file_));
    return api_.node.writes() - writes_before;
  }

  const std::uint64_t file_ = call<v1::CreateFileResponse>(ann_, "name: 'a.txt' size_bytes: 3").file_id();
};

TEST_F(Uploads, StoresChunkOnceIfVotersAreUnchanged) {
  EXPECT_EQ(entries_for_chunk(), 2U) << "one entry records the hash, and one marks the chunk as stored";
}

// A follower gets the results of its writes from the leader, however far behind its own log is. This node
// learns of a new voter only when a read barrier makes it catch up.
TEST_F(Uploads, LaggingNodeStoresChunkAgainOnTheNewVoters) {
  api_.node.adjust_status([this, reads_before = api_.node.linearizable_reads()](node::NodeStatus& status) {
    if (api_.node.linearizable_reads() > reads_before) {
      status.nodes.push_back({.id = base::NodeId(2), .is_voter = true});
    }
  });
  EXPECT_EQ(entries_for_chunk(), 3U) << "the chunk is stored and marked as stored a second time";
}

}  // namespace
}  // namespace parley::test
