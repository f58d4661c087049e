// Tests RST_STREAM frames for HTTP/2 streams that were never opened. gRPC's core library sends such a frame
// when a call is cancelled before its headers were sent.
#include "gateway/http/idle_stream_reset_filter.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <array>
#include <string>

#include "tests/gateway/gateway_fixture.h"
#include "tests/gateway/raw_http2.h"

namespace parley::test {
namespace {

constexpr std::string_view kClientPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
constexpr char kData = 0;
constexpr char kHeaders = 1;
constexpr char kReset = 3;
constexpr char kSettings = 4;

std::string frame(char type, char stream, const std::string& content, char flags = 0) {
  return std::string{0, 0, static_cast<char>(content.size()), type, flags, 0, 0, 0, stream} + content;
}

std::string reset(char stream) { return frame(kReset, stream, {0, 0, 0, 8}); }

TEST(IdleStreamResetFilter, DropsIdleResetsHoweverInputIsSplit) {
  const std::string opening =
      std::string(kClientPreface) + frame(kSettings, 0, "") + frame(kHeaders, 3, "head");
  const std::string later = frame(kData, 3, reset(9)) + reset(3) + reset(1) + frame(kHeaders, 7, "head");
  const std::string all = opening + reset(5) + later + reset(9) + reset(11) + reset(7);
  for (std::size_t size_bytes = 1; size_bytes <= all.size(); ++size_bytes) {
    gateway::IdleStreamResetFilter reset_filter;
    std::string output;
    for (std::size_t at = 0; at < all.size(); at += size_bytes) {
      reset_filter.filter(std::string_view(all).substr(at, size_bytes),
                          [&output](std::string_view bytes) { output += bytes; });
    }
    ASSERT_EQ(output, opening + later + reset(7)) << "in pieces of " << size_bytes;
  }
}

class Http2 : public GatewayFixture {};

TEST_F(Http2, ResetOfIdleStreamIsIgnoredForGrpcCoreClients) {
  const HttpConnection connection = connect();
  constexpr char kEndHeadersAndStream = 5;                      // END_HEADERS | END_STREAM
  const std::string get = "\x82\x86\x04\x08/healthz\x01\x01x";  // HPACK: GET, http, path, authority
  // The server recognises gRPC's core library by its private setting 0xfe03.
  const std::string grpc_core_setting = {'\xfe', 3, 0, 0, 0, 1};
  ASSERT_TRUE(connection.send(std::string(kClientPreface) + frame(kSettings, 0, grpc_core_setting) +
                              reset(1) + frame(kHeaders, 3, get, kEndHeadersAndStream)));
  std::string received_bytes;
  std::array<char, 4096> buffer{};
  while (!received_bytes.contains(R"({"alive":true})")) {
    const ssize_t size = recv(connection.descriptor(), buffer.data(), buffer.size(), 0);
    ASSERT_GT(size, 0) << "the connection has ended";
    received_bytes.append(buffer.data(), static_cast<std::size_t>(size));
  }
}

TEST_F(Http2, ResetOfIdleStreamIsProtocolErrorForOtherClients) {
  const RawHttp2 client(port());
  client.send({RawHttp2::Type::reset, 1, {0, 0, 0, 8}});
  client.request(3, "/healthz", {});
  auto received = client.receive();
  while (received && received->type != RawHttp2::Type::goaway && received->stream == 0) {
    received = client.receive();
  }
  ASSERT_TRUE(received);
  ASSERT_EQ(received->type, RawHttp2::Type::goaway);
  EXPECT_EQ(received->payload.substr(4, 4), std::string({0, 0, 0, 1})) << "PROTOCOL_ERROR";
}

}  // namespace
}  // namespace parley::test
