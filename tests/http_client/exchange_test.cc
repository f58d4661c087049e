// Tests Exchange over a pair of local sockets. The test plays the server.
#include "http_client/exchange.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>

#include <array>
#include <string>
#include <string_view>

#include "base/os/file_descriptor.h"

namespace parley::http_client {
namespace {

using ::testing::Optional;
using ::testing::StartsWith;

class HttpExchange : public ::testing::Test {
 protected:
  HttpExchange() { exchange_.advance(); }

  static std::array<base::FileDescriptor, 2> make_socket_pair() {
    std::array<int, 2> ends{};
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
    return {base::FileDescriptor(ends[0]), base::FileDescriptor(ends[1])};
  }
  [[nodiscard]] int server() const { return sockets_[1].fd(); }
  void respond(std::string_view bytes) {
    EXPECT_EQ(::send(server(), bytes.data(), bytes.size(), 0), std::ssize(bytes));
    exchange_.advance();
  }

  std::array<base::FileDescriptor, 2> sockets_ = make_socket_pair();
  Exchange exchange_{sockets_[0].fd(),
                     nullptr,
                     {.method = "POST", .path = "/p", .host = "h:1", .headers = {{"A", "b"}}, .body = "xyz"}};
};

TEST_F(HttpExchange, SendsRequestAndThenWaitsForResponse) {
  std::array<char, 200> request{};
  ::recv(server(), request.data(), request.size() - 1, 0);
  EXPECT_STREQ(request.data(), "POST /p HTTP/1.1\r\nHost: h:1\r\nA: b\r\nContent-Length: 3\r\n\r\nxyz");
  exchange_.advance();
  EXPECT_EQ(exchange_.phase(), Exchange::Phase::receiving);
  EXPECT_FALSE(exchange_.wants_to_write());
  EXPECT_FALSE(exchange_.has_ended());
}

TEST_F(HttpExchange, StreamsChunkedBodyThatArrivesInPieces) {
  respond("HTTP/1.1 503 Service Unavailable\r\nTransfer-Enc");
  EXPECT_EQ(exchange_.status(), std::nullopt);
  respond("oding: chunked\r\n\r\n5\r\nab");
  EXPECT_EQ(exchange_.status(), 503U);
  EXPECT_EQ(exchange_.take_body(), "ab");
  respond("cde\r\n0\r\n\r\nignored");
  EXPECT_EQ(exchange_.take_body(), "cde");
  EXPECT_EQ(exchange_.phase(), Exchange::Phase::complete);
  EXPECT_EQ(exchange_.failure(), std::nullopt);
}

TEST_F(HttpExchange, KeepsPartialBodyIfConnectionCloses) {
  respond("HTTP/1.1 200 OK\r\nContent-Length: 999999999999999\r\n\r\nab");
  ::shutdown(server(), SHUT_WR);
  exchange_.advance();
  EXPECT_EQ(exchange_.failure(), "read: the connection was closed");
  EXPECT_EQ(exchange_.status(), 200U);
  EXPECT_EQ(exchange_.take_body(), "ab");
}

TEST_F(HttpExchange, FailsIfResponseIsNotHttp) {
  respond("220 mail server ready\r\n\r\n");
  EXPECT_THAT(exchange_.failure(), Optional(StartsWith("invalid response: ")));
  EXPECT_EQ(exchange_.status(), std::nullopt);
}

}  // namespace
}  // namespace parley::http_client
