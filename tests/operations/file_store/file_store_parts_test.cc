// Tests the parts of the file store that need no cluster: the cache, the connection and the findings.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "blobs/store.h"
#include "operations/file_store/chunk_cache.h"
#include "operations/file_store/file_store_findings.h"
#include "operations/file_store/store_connection.h"
#include "tests/backup_repository/fake_s3.h"
#include "tests/support/test_folder.h"

namespace parley::operations {
namespace {

using ::testing::HasSubstr;

TEST(ChunkCache, IsEmptiedRegularlyAndFillsAgain) {
  const test::TestFolder folder;
  ChunkCache cache(folder.path(), 500'000);
  const blobs::Blob chunk = blobs::make_blob("deleted");
  cache.put(chunk);
  EXPECT_LT(cache.run_once({}), std::chrono::hours(12));
  EXPECT_FALSE(cache.contains(chunk.hash));
  EXPECT_EQ(cache.size_bytes(), 0U);
  cache.put(chunk);
  EXPECT_TRUE(cache.get(chunk.hash) == chunk.data);
}

TEST(ChunkCache, StaysWithinItsSizeAndKeepsTheNewestChunks) {
  const test::TestFolder folder;
  ChunkCache cache(folder.path(), 500'000);
  std::vector<blobs::Blob> chunks;
  for (std::size_t index = 0; index < 40; ++index) {
    chunks.push_back(blobs::make_blob(std::string(1 + index * 7'919 % 100'000, 'x')));
    cache.put(chunks.back());
    EXPECT_LE(cache.size_bytes(), 500'000U);
    for (std::size_t age = 0; age <= index; ++age) {
      const blobs::Blob& chunk = chunks[index - age];
      const bool is_cached = cache.contains(chunk.hash);
      EXPECT_TRUE(is_cached || age > 2);
      EXPECT_TRUE(cache.get(chunk.hash) == (is_cached ? chunk.data : base::Payload()));
    }
  }
  EXPECT_FALSE(cache.contains(chunks.front().hash));
  EXPECT_TRUE(std::filesystem::is_empty(folder.path()));
}

TEST(ChunkCache, NeverReturnsBytesThatDifferFromTheHash) {
  const test::TestFolder folder;
  ChunkCache cache(folder.path(), 500'000);
  const base::BlobHash hash = blobs::make_blob("right").hash;
  cache.put({hash, base::Payload("wrong")});
  EXPECT_TRUE(cache.get(hash).empty());
  EXPECT_FALSE(cache.contains(hash));
}

class StoreConnectionTest : public ::testing::Test {
 protected:
  StoreConnectionTest() { std::ofstream(credentials_) << "id:secret\n"; }

  const test::TestFolder folder_;
  const std::string credentials_ = folder_.path() + "/credentials";
  const node::FileStorageRecord record_{.phase = node::FilePhase::in_store, .folder = "cluster"};
  backup_repository::FakeS3 server_;
  StoreConnection connection_{{.location = "s3://bucket/files",
                               .s3_endpoint = backup_repository::FakeS3::kEndpoint,
                               .s3_credentials_file = credentials_},
                              server_,
                              {}};
};

TEST_F(StoreConnectionTest, RefusesAStoreWithoutTheMarkerUntilAProbeFindsIt) {
  EXPECT_FALSE(connection_.opener()(record_));
  EXPECT_THAT(connection_.problem(), HasSubstr("this is not the cluster's store"));
  server_.objects["files/cluster/parley-files"] = "marker";
  EXPECT_FALSE(connection_.opener()(record_));
  EXPECT_EQ(server_.requests.load(), 1U);
  EXPECT_TRUE(connection_.is_probe_due());
  connection_.probe(record_);
  EXPECT_TRUE(connection_.opener()(record_));
  EXPECT_EQ(connection_.problem(), "");
}

TEST_F(StoreConnectionTest, AccessTestNeedsTheLeadersMarker) {
  server_.objects["files/cluster/parley-files"] = "old";
  EXPECT_FALSE(connection_.test_access(record_, "new"));
  EXPECT_TRUE(connection_.test_access(record_, "old"));
}

TEST_F(StoreConnectionTest, RequestIsNotRetriedAfterItsDeadline) {
  server_.objects["files/cluster/parley-files"] = "marker";
  const auto store = connection_.opener(std::chrono::steady_clock::now())(record_);
  ASSERT_TRUE(store);
  server_.requests = 0;
  server_.intercept = [](const outbound::Request& request) {
    EXPECT_EQ(request.timeout.count(), 1);
    return backup_repository::FakeS3::error(503, "SlowDown");
  };
  EXPECT_FALSE(store->put(blobs::make_blob("chunk"), base::Position(1)));
  EXPECT_EQ(server_.requests.load(), 1U);
}

TEST(FileStoreFindings, ShowProgressAndTheMembersThatHoldUpAMove) {
  const MemberReport failing{.place = FilePlace::store, .surplus_blobs = 7, .store_problem = "it is down"};
  EXPECT_TRUE(decode_member_report(encode_member_report(failing)) == failing);
  const MemberReports reports{{base::NodeId(1), failing}, {base::NodeId(2), MemberReport()}};
  EXPECT_THAT(diagnose_file_store({}, reports, false).front().description, HasSubstr("waits for node 2"));
  EXPECT_THAT(diagnose_file_store({.inherited_folders = {"old"}}, reports, true).front().remedy,
              HasSubstr("confirm-restore"));
  const auto findings =
      diagnose_file_store({.phase = node::FilePhase::copying_out, .copied_through = {{64}}}, reports, false);
  ASSERT_EQ(findings.size(), 3U);
  EXPECT_THAT(findings[0].description, HasSubstr("25% done"));
  EXPECT_EQ(findings[1].description, "node 1 cannot use the file store: it is down");
  EXPECT_EQ(findings[2].description, "node 2 has no file-store setting");
}

TEST(FileStoreFindings, DoNotAnnounceAMoveThatIsBlocked) {
  MemberReports reports{{base::NodeId(1), MemberReport{.place = FilePlace::store}}};
  EXPECT_THAT(diagnose_file_store({}, reports, false).front().description, HasSubstr("is about to begin"));
  reports.begin()->second->move_problem = "the key is wrong";
  EXPECT_THAT(diagnose_file_store({}, reports, false).front().description, HasSubstr("cannot begin"));
}

TEST(FileStoreFindings, NameTheMemberThatIsDownWhileTheNodesDeleteTheirCopies) {
  const MemberReports reports{
      {base::NodeId(1), MemberReport{.place = FilePlace::store, .surplus_blobs = 0}},
      {base::NodeId(2), std::unexpected(base::refused(base::Code::unavailable, "DOWN", "no connection"))},
      {base::NodeId(3), std::unexpected(base::refused(base::Code::unimplemented, "OLDER_RELEASE", "older"))}};
  EXPECT_THAT(diagnose_file_store({.phase = node::FilePhase::freeing}, reports, false).front().description,
              HasSubstr("waiting for node 2, which did not respond"));
}

TEST(FileStoreFindings, ExplainWhyTheLeaderDeletesNothing) {
  const MemberReport leader{.place = FilePlace::store,
                            .blockers = {.has_found_fork = true, .silent_member = base::NodeId(3)}};
  const MemberReports reports{{base::NodeId(1), decode_member_report(encode_member_report(leader))}};
  const auto findings =
      diagnose_file_store({.phase = node::FilePhase::in_store, .folder = "id"}, reports, false);
  ASSERT_EQ(findings.size(), 3U);
  EXPECT_THAT(findings[1].description, HasSubstr("waits for node 3"));
  EXPECT_THAT(findings[2].remedy, HasSubstr("delete all objects in id/parley-claims/"));
}

}  // namespace
}  // namespace parley::operations
