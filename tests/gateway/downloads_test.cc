// Files by GET, where something is amiss; tests/operating/files_suite.py has the rest.
#include "blobs/store.h"
#include "tests/gateway/gateway_fixture.h"

namespace parley::test {
namespace {

class Downloads : public GatewayFixture {
 protected:
  void SetUp() override {
    api_.node.adjust_status(
        [](node::NodeStatus& status) { status.newest_common_command = chat::kNewestCommand; });
    v1::CreateFileRequest create;
    create.set_name("a.txt");
    create.set_size_bytes(content_.size());
    file_ = api_.call<v1::CreateFileResponse>(create, ann_.authorization()).value().file_id();
    ASSERT_TRUE(write(0));
    v1::GetFileRequest get;
    get.set_file_id(file_);
    path_ = "/" + api_.call<v1::GetFileResponse>(get, ann_.authorization()).value().path();
  }
  bool write(std::size_t chunk) {
    v1::WriteFileRequest request;
    request.set_file_id(file_);
    request.set_offset_bytes(chunk * base::kChunkBytes);
    request.set_data(content_.substr(chunk * base::kChunkBytes, base::kChunkBytes));
    return api_.call<v1::WriteFileResponse>(request, ann_.authorization()).has_value();
  }

  const User ann_ = api_.create("ann");
  const std::string content_ = std::string(base::kChunkBytes, 'a') + "end";
  std::uint64_t file_ = 0;
  std::string path_;
};

TEST_F(Downloads, WhatNoMajorityHasStoredIsNotComplete) {
  api_.node.blobs().puts_end = std::unexpected(base::Error{.code = base::Code::unavailable});
  EXPECT_FALSE(write(1));
  EXPECT_EQ(connect().ask("GET", path_).body, "This file is not uploaded to its end.\n");
}

TEST_F(Downloads, ALinkIsGoodForAnHour) {
  ASSERT_TRUE(write(1));
  auto connection = connect();
  EXPECT_TRUE(connection.ask("GET", path_).body == content_);
  api_.node.advance_clock_ms(3'000'000);
  EXPECT_EQ(connection.ask("GET", path_, {{"Range", "bytes=-5"}}).body, "aaend");
  api_.node.advance_clock_ms(600'000);
  EXPECT_EQ(connection.ask("GET", path_).status, 401);
}

TEST_F(Downloads, NoPartOfOneRestsOnAStateThatIsBehind) {
  api_.node.freeze_stale_reads(true);
  ASSERT_TRUE(write(1));
  EXPECT_TRUE(connect().ask("GET", path_).body == content_);
  api_.node.freeze_stale_reads(false);
}

TEST_F(Downloads, OneThatCannotGoOnIsNotTakenForWhole) {
  ASSERT_TRUE(write(1));
  api_.node.blobs().kept.erase(blobs::make_blob("end").hash);
  auto connection = connect();
  EXPECT_EQ(connection.ask("GET", path_, {{"Range", "bytes=-1"}}).status, 500);
  ASSERT_TRUE(connection.request("GET", path_, {}));
  ASSERT_TRUE(connection.request("GET", "/healthz", {}));  // its answer would be taken for the rest
  EXPECT_FALSE(connection.reply());
}

}  // namespace
}  // namespace parley::test
