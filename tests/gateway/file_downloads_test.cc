// Tests file downloads by HTTP GET: failures, conditional requests, content types, priorities and slow
// clients. tests/operating/files_suite.py covers the normal cases.
#include <sys/socket.h>

#include <cerrno>
#include <chrono>
#include <optional>
#include <tuple>
#include <vector>

#include "blobs/store.h"
#include "gateway/web/download_headers.h"
#include "tests/gateway/gateway_fixture.h"
#include "tests/gateway/raw_http2.h"
#include "tests/support/wait_until.h"

namespace parley::test {
namespace {

using parley::testing::wait_until;

// Creates a file of two chunks and uploads only the first chunk.
class Downloads : public GatewayFixture {
 protected:
  void SetUp() override {
    api_.node.adjust_status(
        [](node::NodeStatus& status) { status.newest_common_command = chat::kNewestCommand; });
    v1::CreateFileRequest create;
    create.set_name("a.txt");
    create.set_size_bytes(content_.size());
    file_ = api_.call<v1::CreateFileResponse>(create, ann_.authorization()).value().file_id();
    ASSERT_TRUE(write_chunk(0));
    v1::GetFileRequest get;
    get.set_file_id(file_);
    path_ = "/" + api_.call<v1::GetFileResponse>(get, ann_.authorization()).value().path();
  }
  bool write_chunk(std::size_t chunk) {
    v1::WriteFileRequest request;
    request.set_file_id(file_);
    request.set_offset_bytes(chunk * base::kChunkBytes);
    request.set_data(content_.substr(chunk * base::kChunkBytes, base::kChunkBytes));
    return api_.call<v1::WriteFileResponse>(request, ann_.authorization()).has_value();
  }

  const User ann_ = api_.create_account("ann");
  const std::string content_ = std::string(base::kChunkBytes, 'a') + "end";
  std::uint64_t file_ = 0;
  std::string path_;
};

TEST_F(Downloads, FileIsIncompleteUntilMajorityStoresEveryChunk) {
  api_.node.blobs().put_result = std::unexpected(base::Error{.code = base::Code::unavailable});
  EXPECT_FALSE(write_chunk(1));
  EXPECT_EQ(connect().round_trip("GET", path_).body, "This file has not been uploaded completely.\n");
}

TEST_F(Downloads, DownloadLinkExpiresAfterAnHour) {
  ASSERT_TRUE(write_chunk(1));
  auto connection = connect();
  EXPECT_TRUE(connection.round_trip("GET", path_).body == content_);
  api_.node.advance_clock_ms(3'000'000);
  EXPECT_EQ(connection.round_trip("GET", path_, {{"Range", "bytes=-5"}}).body, "aaend");
  api_.node.advance_clock_ms(600'000);
  EXPECT_EQ(connection.round_trip("GET", path_).status, 401);
}

TEST(DownloadHeaders, DeclareUtf8OnlyForTextThatIsUtf8) {
  const auto type_of = [](const std::string& content) {
    auto head = gateway::make_download_head({}, {"a.csv", "text/csv", content.size()});
    gateway::correct_charset(head.response, content);
    return head.response.headers.front().second;
  };
  EXPECT_EQ(type_of("Jörg"), "text/plain; charset=utf-8");
  EXPECT_EQ(type_of("J\xf6rg"), "text/plain");
  EXPECT_EQ(type_of("caf\xe9"), "text/plain");
  EXPECT_EQ(type_of(std::string(64 * 1024 - 1, 'a') + "€€"), "text/plain; charset=utf-8")
      << "the sample must not end inside a character";
}

TEST(DownloadHeaders, IgnoreRangeThatIsInvalid) {
  const auto status_for = [](const std::string& range) {
    return gateway::make_download_head({.range = range}, {"a.txt", "text/plain", 10}).response.status;
  };
  for (const char* const invalid :
       {"bytes=-", "bytes=-x", "bytes=x-", "bytes=2-x", "bytes=5-4", "lines=1-2"}) {
    EXPECT_EQ(status_for(invalid), 200U) << invalid;
  }
  for (const char* const valid : {"bytes=-1", "bytes=-99", "bytes=9-", "bytes=4-4"}) {
    EXPECT_EQ(status_for(valid), 206U) << valid;
  }
  EXPECT_EQ(status_for("bytes=-0"), 416U);
}

TEST_F(Downloads, SucceedsWhileStaleReadsLagBehind) {
  api_.node.freeze_stale_reads(true);
  ASSERT_TRUE(write_chunk(1));
  EXPECT_TRUE(connect().round_trip("GET", path_).body == content_);
  api_.node.freeze_stale_reads(false);
}

TEST_F(Downloads, MissingChunkAbortsDownloadVisibly) {
  ASSERT_TRUE(write_chunk(1));
  api_.node.blobs().stored.erase(blobs::make_blob("end").hash);
  auto connection = connect();
  EXPECT_EQ(connection.round_trip("GET", path_, {{"Range", "bytes=-1"}}).status, 500);
  ASSERT_TRUE(connection.request("GET", path_, {}));
  // If the connection stayed open, the client would mistake the response to this request for the rest of the
  // file.
  ASSERT_TRUE(connection.request("GET", "/healthz", {}));
  EXPECT_FALSE(connection.read_reply());
}

TEST_F(Downloads, ContinuesWithReadFileCallsIfTheBlobStoreIsBusy) {
  ASSERT_TRUE(write_chunk(1));
  api_.node.blobs().refused_gets = 2;
  EXPECT_TRUE(connect().round_trip("GET", path_).body == content_);
}

// A fixture whose upload() creates a completely uploaded file of any name, type and size.
class FileServing : public GatewayFixture {
 protected:
  static constexpr std::size_t kMib = 1024UL * 1024;
  static constexpr int kSmallBufferBytes = 32 * 1024;

  explicit FileServing(gateway::GatewayLimits limits = {}) : GatewayFixture(limits) {
    api_.node.adjust_status(
        [](node::NodeStatus& status) { status.newest_common_command = chat::kNewestCommand; });
  }

  // Returns the byte that fills the chunk at `offset_bytes` in every file.
  static char filling_at(std::size_t offset_bytes) {
    return static_cast<char>('a' + offset_bytes / base::kChunkBytes % 26);
  }

  // Uploads a file and returns its id.
  std::string upload(std::size_t size_bytes, const std::string& name = "a.pdf",
                     const std::string& type = "") {
    v1::CreateFileRequest create;
    create.set_name(name);
    create.set_media_type(type);
    create.set_size_bytes(size_bytes);
    v1::WriteFileRequest chunk;
    chunk.set_file_id(api_.call<v1::CreateFileResponse>(create, ann_.authorization()).value().file_id());
    for (std::size_t offset = 0; offset < size_bytes; offset += base::kChunkBytes) {
      chunk.set_offset_bytes(offset);
      chunk.set_data(
          std::string(std::min<std::size_t>(base::kChunkBytes, size_bytes - offset), filling_at(offset)));
      EXPECT_TRUE(api_.call<v1::WriteFileResponse>(chunk, ann_.authorization()));
    }
    return std::to_string(chunk.file_id());
  }

  [[nodiscard]] Headers authorized(Headers headers = {}) const {
    headers.emplace_back("authorization", ann_.authorization());
    return headers;
  }

  // Requests /healthz with a high priority through `client`, which has stopped reading bulk data. Then
  // resumes reading, and returns how many payload bytes arrive before the body of that response.
  [[nodiscard]] std::size_t bytes_ahead_of_a_call(const RawHttp2& client) const {
    constexpr std::uint32_t kCallStream = 999;
    const auto wait_for_node_progress = [this] {
      for (int round_trips = 0; round_trips < 50; ++round_trips) {
        EXPECT_EQ(post_json(kMessages + "GetUnreadCounts", "{}", ann_.authorization()).status, 200);
      }
    };
    wait_for_node_progress();
    client.request(kCallStream, "/healthz", {{"priority", "u=1, i"}});
    wait_for_node_progress();
    std::size_t ahead_bytes = 0;
    while (const auto received = client.receive()) {
      if (received->stream == kCallStream && received->type == RawHttp2::Type::data) {
        return ahead_bytes;
      }
      ahead_bytes += received->payload.size();
    }
    ADD_FAILURE() << "the call got no response";
    return ahead_bytes;
  }

  const User ann_ = api_.create_account("ann");
};

TEST_F(FileServing, ConditionalRequestsFollowRfc9110) {
  const std::string id = upload(10);
  const std::string tag = '"' + id + '"';
  const std::vector<std::tuple<std::string, std::string, int, std::size_t>> cases = {
      {"If-Range", tag, 206, 4},
      {"If-Range", "\"another\"", 200, 10},
      {"If-Range", "W/" + tag, 200, 10},
      {"If-Range", "Sat, 21 Nov 2026 01:00:04 GMT", 200, 10},
      {"If-Match", "\"another\", " + tag, 206, 4},
      {"If-Match", "*", 206, 4},
      {"If-Match", "W/" + tag, 412, 0},
      {"If-None-Match", "\"another\"", 206, 4},
      {"If-None-Match", "\"another\", W/" + tag, 304, 0},
      {"If-None-Match", "*", 304, 0}};
  for (const auto& [name, value, status, size_bytes] : cases) {
    const HttpReply reply =
        round_trip("GET", "/files/" + id, authorized({{"Range", "bytes=6-"}, {name, value}}));
    EXPECT_EQ(reply.status, status) << name << ": " << value;
    EXPECT_EQ(reply.body.size(), size_bytes) << name << ": " << value;
  }
  EXPECT_EQ(
      round_trip("GET", "/files/" + id, authorized({{"Range", "bytes=99-"}, {"If-Range", "\"old\""}})).status,
      200);
  EXPECT_EQ(round_trip("HEAD", "/files/" + id, authorized({{"Range", "bytes=6-"}})).header("content-length"),
            "10");
}

TEST_F(FileServing, RangeCanSpanSeveralAccessChecks) {
  constexpr std::size_t kFirstByte = base::kChunkBytes - 3;
  constexpr std::size_t kLastByte = 34 * base::kChunkBytes + 1;
  const std::string range = "bytes=" + std::to_string(kFirstByte) + "-" + std::to_string(kLastByte);
  std::string expected;
  for (std::size_t offset = 0; offset <= kLastByte; offset += base::kChunkBytes) {
    expected.append(base::kChunkBytes, filling_at(offset));
  }
  EXPECT_TRUE(round_trip("GET", "/files/" + upload(9 * kMib), authorized({{"Range", range}})).body ==
              expected.substr(kFirstByte, kLastByte + 1 - kFirstByte));
}

TEST_F(FileServing, DownloadEndsAfterTheCallerHasLostAccess) {
  v1::DeleteFileRequest request;
  request.set_file_id(std::stoull(upload(23 * kMib)));
  HttpConnection connection = connect(kSmallBufferBytes);
  ASSERT_TRUE(connection.request("GET", "/files/" + std::to_string(request.file_id()), authorized()));
  ASSERT_TRUE(connection.read_reply_head());
  ASSERT_TRUE(api_.call<v1::DeleteFileResponse>(request, ann_.authorization()));
  std::string piece(base::kChunkBytes, '\0');
  std::size_t read_bytes = 0;
  for (ssize_t size_bytes = 1; size_bytes > 0 && read_bytes < 20 * kMib;) {
    size_bytes = recv(connection.descriptor(), piece.data(), piece.size(), 0);
    ASSERT_FALSE(size_bytes < 0 && errno == EAGAIN) << "the download stalled instead of ending";
    read_bytes += size_bytes > 0 ? static_cast<std::size_t>(size_bytes) : 0;
  }
  EXPECT_LT(read_bytes, 20 * kMib);
}

TEST_F(FileServing, AudioAndVideoAreServedInlineWithStandardContentType) {
  const std::vector<std::tuple<std::string, std::string, std::string>> cases = {
      {"a.m4a", "audio/x-m4a", "audio/mp4"},
      {"a.aac", "audio/aac", "audio/aac"},
      {"a.aac", "audio/vnd.dlna.adts", "audio/aac"},
      {"a.wav", "audio/x-wav", "audio/wav"},
      {"a.mp3", "audio/mp3", "audio/mpeg"},
      {"a.m4v", "video/x-m4v", "video/mp4"},
      {"a.AAC", "", "audio/aac"},
      {"a.opus", "", "audio/ogg"}};
  for (const auto& [name, type, served_type] : cases) {
    const HttpReply reply = round_trip("GET", "/files/" + upload(3, name, type), authorized());
    EXPECT_EQ(reply.header("content-type"), served_type) << name << " as " << type;
    EXPECT_TRUE(reply.header("content-disposition").starts_with("inline")) << name << " as " << type;
  }
  EXPECT_EQ(round_trip("GET", "/files/" + upload(3, "a", "audio/x+xml"), authorized()).header("content-type"),
            "application/octet-stream");
}

TEST_F(FileServing, CallOvertakesDownloadOfAnyPriority) {
  const RawHttp2 client(port(), kSmallBufferBytes);
  client.request(1, "/files/" + upload(6 * kMib), authorized({{"priority", "u=0, i"}}));
  EXPECT_LT(bytes_ahead_of_a_call(client), kMib / 2);
}

TEST_F(FileServing, CallOvertakesReadFileResponses) {
  const std::string body = R"({"fileId":)" + upload(base::kChunkBytes) + "}";
  const RawHttp2 client(port(), kSmallBufferBytes);
  for (std::uint32_t stream = 1; stream < 16; stream += 2) {
    client.request(stream, "/parley.v1.FileService/ReadFile",
                   authorized({{"content-type", kJson}, {"priority", "u=0"}}), body);
  }
  EXPECT_LT(bytes_ahead_of_a_call(client), kMib / 2);
}

// Checks that no timeout cuts off a download that is slow but makes progress. The fixture makes the write,
// response and ping timeouts shorter than the slow part of each download. A busy machine can pause the client
// for longer than the write timeout, which does cut off the download, so a failed slow download is retried.
class SlowDownloads : public FileServing {
 protected:
  static constexpr std::size_t kPieceBytes = 16UL * 1024;
  static constexpr std::chrono::milliseconds kPausePerPiece{40};
  static constexpr std::chrono::seconds kWaitTimeout{30};

  SlowDownloads()
      : FileServing({.write_timeout = std::chrono::milliseconds(800),
                     .response_timeout = std::chrono::milliseconds(300),
                     .ping_after = std::chrono::milliseconds(200),
                     .ping_timeout = std::chrono::milliseconds(200)}) {}

  [[nodiscard]] bool has_other_connections() const {
    return !round_trip("GET", "/metrics").body.contains("parley_http_connections 1\n");
  }
};

TEST_F(SlowDownloads, CompleteOverHttp1) {
  const std::string path = "/files/" + upload(6 * kMib);  // Larger than the kernel's send buffer.
  const auto download = [&] {
    const HttpConnection connection = connect(kSmallBufferBytes);
    connection.request("GET", path, authorized());
    std::string piece(kPieceBytes, '\0');
    std::size_t read_bytes = 0;
    const auto read_piece = [&] {
      const ssize_t size_bytes = recv(connection.descriptor(), piece.data(), kPieceBytes, 0);
      read_bytes += size_bytes > 0 ? static_cast<std::size_t>(size_bytes) : 0;
      return size_bytes > 0;
    };
    // The first MiB is read slowly, and the rest at full speed.
    std::ignore =
        wait_until([&] { return !read_piece() || read_bytes >= kMib; }, kWaitTimeout, kPausePerPiece);
    while (read_bytes < 6 * kMib) {
      if (!read_piece()) {
        return false;
      }
    }
    return true;
  };
  EXPECT_TRUE(wait_until(download, kWaitTimeout));
}

TEST_F(SlowDownloads, CompleteOverHttp2AndLeaveTheConnectionUsable) {
  const std::string path = "/files/" + upload(kMib);
  const auto download = [&] {
    const RawHttp2 client(port(), kSmallBufferBytes);
    client.request(1, path, authorized());
    std::size_t read_bytes = 0;
    std::optional<RawHttp2::Frame> received;
    const auto read_frame_and_stop = [&] {
      received = client.receive();
      if (!received || received->stream == 3 || received->type == RawHttp2::Type::reset) {
        return true;
      }
      read_bytes += received->type == RawHttp2::Type::data ? received->payload.size() : 0;
      if (received->stream == 1 && read_bytes == kMib) {
        client.request(3, "/healthz", {});
      }
      return false;
    };
    return wait_until(read_frame_and_stop, kWaitTimeout, kPausePerPiece) && received && received->stream == 3;
  };
  EXPECT_TRUE(wait_until(download, kWaitTimeout));
}

TEST_F(SlowDownloads, AClientThatStopsReadingIsStillDisconnected) {
  const std::string path = "/files/" + upload(6 * kMib);
  HttpConnection http1 = connect(kSmallBufferBytes);
  ASSERT_TRUE(http1.request("GET", path, authorized()));
  ASSERT_TRUE(http1.read_reply_head());
  const RawHttp2 http2(port(), kSmallBufferBytes);
  http2.request(1, path, authorized());
  ASSERT_TRUE(http2.receive());
  const RawHttp2 ignores_pings(port());
  ASSERT_TRUE(ignores_pings.receive());
  EXPECT_TRUE(wait_until([this] { return !has_other_connections(); }, kWaitTimeout));
}

}  // namespace
}  // namespace parley::test
