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

TEST_F(Uploads, StoresChunkOnceIfMembershipIsUnchanged) {
  const std::uint64_t reads_before = api_.node.linearizable_reads();
  EXPECT_EQ(entries_for_chunk(), 2U) << "one entry records the hash, and one marks the chunk as stored";
  EXPECT_EQ(api_.node.linearizable_reads(), reads_before) << "the leader needs no read barrier";
}

// If the cluster's membership changes just before the write that marks a chunk as stored, the chunk must be
// stored again. But a follower can receive that write's result while its own log still lacks the membership
// change. The fake node simulates such a follower by reporting the change only after a read barrier.
TEST_F(Uploads, LaggingNodeStoresChunkAgainAfterAChangeOfMembership) {
  api_.node.adjust_status([this, reads_before = api_.node.linearizable_reads()](node::NodeStatus& status) {
    status.is_leader = false;
    status.configuration_changes = api_.node.linearizable_reads() > reads_before ? 1 : 0;
  });
  EXPECT_EQ(entries_for_chunk(), 3U) << "the chunk is stored and marked as stored a second time";
}

}  // namespace
}  // namespace parley::test
