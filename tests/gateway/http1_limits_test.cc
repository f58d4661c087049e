// Tests how the gateway protects itself from HTTP/1.1 clients: size limits, timeouts, connection limits,
// pipelining and malformed input.
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <random>
#include <vector>

#include "base/limits.h"
#include "base/request_too_large.h"
#include "gateway/http/http1_parser.h"
#include "gateway/rpc/connect_protocol.h"
#include "tests/gateway/gateway_fixture.h"
#include "tests/support/captured_log.h"

namespace parley::test {
namespace {

using namespace std::chrono_literals;
using parley::testing::wait_until;
using ::testing::AnyOf;
using ::testing::Eq;
using ::testing::HasSubstr;

class Limits : public GatewayFixture {
 protected:
  using GatewayFixture::GatewayFixture;

  // Sends `bytes` and returns the response. Also checks that the server then closes the connection.
  [[nodiscard]] HttpReply rejection_for(std::string_view bytes) const {
    auto connection = connect();
    (void)connection.send(bytes);
    const auto reply = connection.read_reply().value_or(HttpReply{});
    EXPECT_EQ(reply.header("connection"), "close");
    EXPECT_TRUE(connection.is_closed_by_peer());
    return reply;
  }
};

TEST_F(Limits, HeadersAreAtMost16KiB) {
  EXPECT_EQ(round_trip("GET", "/healthz", {{"X-Large", std::string(15'000, 'x')}}).status, 200);
  const auto reply =
      rejection_for("GET /healthz HTTP/1.1\r\nHost: x\r\nX-Large: " + std::string(40'000, 'x'));
  EXPECT_EQ(reply.status, 431);
  EXPECT_THAT(reply.body, HasSubstr("16384"));
  EXPECT_EQ(rejection_for("GET /" + std::string(200'000, 'x') + " HTTP/1.1\r\n").status, 431);
}

TEST_F(Limits, BodyIsAtMostOneMibPlusEnvelopeHeader) {
  const User alice = api_.create_account("alice");
  constexpr std::size_t kLimitBytes = base::kMaxRequestBytes + 5;
  std::string largest = R"({"name":"alice","x":")";
  largest.resize(kLimitBytes - 2, 'x');
  largest += "\"}";
  const auto fits = post_json(kAccounts + "GetAccount", largest, alice.authorization());
  EXPECT_EQ(fits.status, 200) << fits.body;
  // A Content-Length over the limit is rejected before any of the body is read.
  for (const std::size_t length : {kLimitBytes + 1, std::size_t{99'999'999}}) {
    const auto announced =
        rejection_for("POST " + kAccounts + "LogIn HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: " + kJson +
                      "\r\nContent-Length: " + std::to_string(length) + "\r\n\r\n");
    EXPECT_EQ(announced.status, 413) << length;
    EXPECT_EQ(announced.body, gateway::error_json(base::request_too_large(length)));
  }
  // A chunked body announces no length, so it is rejected once it exceeds the limit.
  std::string chunked = "POST " + kAccounts + "LogIn HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: " + kJson +
                        "\r\nTransfer-Encoding: chunked\r\n\r\n";
  for (int i = 0; i < 200; ++i) {
    chunked += "2000\r\n" + std::string(0x2000, 'x') + "\r\n";
  }
  const auto unannounced = rejection_for(chunked);
  EXPECT_EQ(unannounced.status, 413);
  EXPECT_EQ(unannounced.body, gateway::error_json(base::request_too_large(std::nullopt)));
  EXPECT_THAT(unannounced.body, HasSubstr("at most 1048576"));
}

// The header limit, not the body limit, applies to a chunk header with its extensions, and to the trailers.
TEST_F(Limits, ChunkHeadersAndTrailersAreAtMost16KiB) {
  const std::string head = "POST " + kAccounts +
                           "LogIn HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: " + kJson +
                           "\r\nTransfer-Encoding: chunked\r\n\r\n";
  const std::string oversized(100'000, 'x');
  EXPECT_EQ(rejection_for(head + "2;" + oversized).status, 431);
  EXPECT_EQ(rejection_for(head + "2\r\n{}\r\n0\r\nX-Large: " + oversized).status, 431);
}

TEST(Http1Parser, WaitsForTheEndOfAnEmptyChunkedBody) {
  gateway::Http1Parser reader({.max_header_bytes = 1'024, .max_body_bytes = 1'024});
  EXPECT_FALSE(reader.feed("POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n").is_done);
  EXPECT_EQ(reader.feed("0\r\n\r").consumed_bytes, 0U);
  EXPECT_TRUE(reader.feed("0\r\n\r\n").is_done);
}

TEST_F(Limits, AcceptsChunkedRequest) {
  const User alice = api_.create_account("alice");
  auto connection = connect();
  ASSERT_TRUE(connection.send(
      "POST " + kAccounts + "GetAccount HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: " + kJson +
      "\r\nAuthorization: " + alice.authorization() +
      "\r\nTransfer-Encoding: chunked\r\n\r\n8\r\n{\"name\":\r\n7\r\n\"alice\"\r\n1\r\n}\r\n0\r\n\r\n"));
  const auto reply = connection.read_reply().value_or(HttpReply{});
  EXPECT_EQ(reply.status, 200) << reply.body;
  EXPECT_THAT(reply.body, HasSubstr("alice"));
}

TEST_F(Limits, AnswersExpectHeaderWith100Continue) {
  auto connection = connect();
  ASSERT_TRUE(connection.send("POST " + kAccounts + "LogIn HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: " +
                              kJson + "\r\nContent-Length: 2\r\nExpect: 100-continue\r\n\r\n"));
  EXPECT_EQ(connection.read_reply().value_or(HttpReply{}).status, 100);
  ASSERT_TRUE(connection.send("{}"));
  EXPECT_EQ(connection.read_reply().value_or(HttpReply{}).status, 400);
}

TEST_F(Limits, RejectsMalformedHttp) {
  for (const std::string bytes :
       {"hello\r\n\r\n", "GET /healthz HTTP/9.9\r\nHost: x\r\n\r\n", "GET /healthz HTTP/1.1\r\n\r\n",
        "GET  /healthz HTTP/1.1\r\nHost: x\r\n\r\n", "GET healthz HTTP/1.1\r\nHost: x\r\n\r\n",
        "GET /healthz HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n",
        "GET /healthz HTTP/1.1\r\nHost: x\r\nBad Name: x\r\n\r\n",
        "GET /healthz HTTP/1.1\r\nHost: x\r\nA: \x01\r\n\r\n", "PRI * HTTP/2.0\r\n\r\nsm\r\n\r\n",
        "POST /x HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
        "POST /x HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab",
        "POST /x HTTP/1.1\r\nHost: x\r\nContent-Length: -1\r\n\r\n",
        "POST /x HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n\r\n"}) {
    EXPECT_THAT(rejection_for(bytes).status, AnyOf(Eq(400), Eq(505))) << bytes;
  }
  EXPECT_EQ(rejection_for("POST " + kAccounts +
                          "LogIn HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: a\r\nAuthorization: b\r\n\r\n")
                .status,
            400);
}

TEST_F(Limits, HostInAbsoluteTargetOverridesHostHeader) {
  auto connection = connect();
  ASSERT_TRUE(connection.send("GET http://evil.example/x HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n"));
  EXPECT_EQ(connection.read_reply().value_or(HttpReply{}).status, 421)
      << "the request target takes precedence over the header";
}

TEST_F(Limits, PipelinedRequestsAreAnsweredInOrder) {
  const User alice = api_.create_account("alice");
  auto connection = connect();
  std::string all;
  for (int i = 0; i < 200; ++i) {
    const std::string body = R"({"recipient":"alice","body":")" + std::to_string(i) + "\"}";
    all += "POST " + kMessages + "SendMessage HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: " + kJson +
           "\r\nAuthorization: " + alice.authorization() +
           "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
    all += "GET /healthz HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n";
  }
  ASSERT_TRUE(connection.send(all));
  for (int i = 0; i < 200; ++i) {
    EXPECT_THAT(connection.read_reply().value_or(HttpReply{}).body,
                HasSubstr("\"body\":\"" + std::to_string(i) + "\""));
    EXPECT_EQ(connection.read_reply().value_or(HttpReply{}).body, R"({"alive":true})");
  }
}

TEST_F(Limits, Http10RequestIsAnsweredThenConnectionCloses) {
  auto connection = connect();
  ASSERT_TRUE(connection.send("GET /healthz HTTP/1.0\r\n\r\n"));
  EXPECT_EQ(connection.read_reply().value_or(HttpReply{}).status, 200);
  EXPECT_TRUE(connection.is_closed_by_peer());
}

// Corrupts valid requests as a faulty proxy or network might. The process must keep serving other clients.
TEST_F(Limits, SurvivesRandomlyMutatedRequests) {
  const User alice = api_.create_account("alice");
  const std::string body = R"({"recipient":"alice","body":"hello","requestId":""})";
  const std::vector<std::string> seeds = {
      "POST " + kMessages + "SendMessage HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: " + kJson +
          "\r\nAuthorization: " + alice.authorization() + "\r\nConnect-Timeout-Ms: 1000\r\nContent-Length: " +
          std::to_string(body.size()) + "\r\n\r\n" + body,
      "POST " + kMessages + "Watch HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: " + kStreamJson +
          "\r\nAuthorization: " + alice.authorization() +
          "\r\nConnect-Timeout-Ms: 1\r\nTransfer-Encoding: chunked\r\n\r\n7\r\n" + as_envelope("{}") +
          "\r\n0\r\n\r\n",
      "GET /healthz HTTP/1.1\r\nHost: localhost\r\nConnection: keep-alive\r\n\r\n",
  };
  std::mt19937 random(20'261'121);
  const auto below = [&random](std::size_t limit) {
    return std::uniform_int_distribution<std::size_t>(0, limit - 1)(random);
  };
  for (int round = 0; round < 2'000; ++round) {
    std::string bytes = seeds[below(seeds.size())];
    for (std::size_t change = below(6) + 1; change > 0 && !bytes.empty(); --change) {
      const std::size_t at = below(bytes.size());
      switch (below(5)) {
        case 0:
          bytes[at] = static_cast<char>(below(256));
          break;
        case 1:
          bytes.erase(at, below(20));
          break;
        case 2: {
          const std::size_t from = below(bytes.size());
          bytes.insert(at, bytes.substr(from, below(40)));
          break;
        }
        case 3:
          bytes.resize(at + 1);
          break;
        default:
          bytes[at] = "\r\n\0:{}\"\\ ;,%\xff"[below(13)];
      }
    }
    auto connection = connect();
    (void)connection.send(bytes);
    connection.finish_sending();
    ASSERT_TRUE(connection.is_closed_by_peer()) << "round " << round;
  }
  EXPECT_EQ(round_trip("GET", "/healthz").status, 200);
  EXPECT_TRUE(wait_until([this] { return api_.service->open_streams() == 0; }));
}

class ShortTimeouts : public Limits {
 protected:
  ShortTimeouts() : Limits(limits()) {}
  static gateway::GatewayLimits limits() {
    gateway::GatewayLimits limits;
    limits.header_timeout = 2s;
    limits.body_timeout = 2s;
    limits.idle_timeout = 2s;
    return limits;
  }
};

TEST_F(ShortTimeouts, DisconnectsClientThatTricklesHeaders) {
  auto connection = connect();
  ASSERT_TRUE(connection.send("GET /healthz HTTP/1.1\r\n"));
  const bool refused = wait_until([&connection] { return !connection.send("X-Drip: x\r\n"); }, 60s, 200ms);
  EXPECT_TRUE(refused) << "sending one byte at a time does not extend the timeout";
}

TEST_F(ShortTimeouts, IncompleteRequestGets408) {
  EXPECT_EQ(rejection_for("GET /healthz HT").status, 408);
  EXPECT_EQ(rejection_for("POST /x HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\nabc").status, 408);
}

TEST_F(ShortTimeouts, IdleConnectionIsClosedWithoutResponse) {
  auto fresh = connect();
  EXPECT_FALSE(fresh.read_reply());
  EXPECT_TRUE(fresh.is_closed_by_peer());
  auto used = connect();
  EXPECT_EQ(used.round_trip("GET", "/healthz").status, 200);
  EXPECT_FALSE(used.read_reply());
  EXPECT_TRUE(used.is_closed_by_peer());
}

TEST_F(ShortTimeouts, OpenStreamDoesNotCountAsIdle) {
  const User alice = api_.create_account("alice");
  auto connection = connect();
  begin_stream(connection, kMessages + "Watch", alice, kStreamJson, "{}");
  ASSERT_TRUE(connection.read_envelope());
  EXPECT_TRUE(connect().is_closed_by_peer()) << "this waits for one idle timeout";
  EXPECT_TRUE(connect().is_closed_by_peer());
  (void)api_.send(alice, "alice", "later");
  EXPECT_TRUE(connection.read_envelope());
}

class ConnectionLimit : public Limits {
 protected:
  ConnectionLimit() : Limits(limits()) {}
  static gateway::GatewayLimits limits() {
    gateway::GatewayLimits limits;
    limits.max_connections = 20;
    return limits;
  }
};

TEST_F(ConnectionLimit, ExcessConnectionGets503) {
  const User alice = api_.create_account("alice");
  std::vector<std::unique_ptr<HttpConnection>> watching;
  for (int i = 0; i < 20; ++i) {
    watching.push_back(std::make_unique<HttpConnection>("127.0.0.1", port()));
    begin_stream(*watching.back(), kMessages + "Watch", alice, kStreamJson, "{}");
  }
  auto one_more = connect();
  const auto reply = one_more.read_reply().value_or(HttpReply{});
  EXPECT_EQ(reply.status, 503);
  EXPECT_THAT(reply.body, HasSubstr("too many connections"));
  watching.clear();
  EXPECT_TRUE(wait_until([this] { return round_trip("GET", "/healthz").status == 200; }));
}

// A rejected connection that the client keeps open also uses a file descriptor, so the gateway limits the
// number of rejected connections too.
class RejectedConnectionLimit : public Limits {
 protected:
  RejectedConnectionLimit() : Limits(limits()) {}
  static gateway::GatewayLimits limits() {
    gateway::GatewayLimits limits;
    limits.max_connections = 3;
    limits.max_refused_connections = 2;
    limits.linger = 600s;
    return limits;
  }
};

TEST_F(RejectedConnectionLimit, FurtherConnectionsAreClosedWithoutResponse) {
  std::vector<std::unique_ptr<HttpConnection>> accepted;
  for (int i = 0; i < 3; ++i) {
    accepted.push_back(std::make_unique<HttpConnection>("127.0.0.1", port()));
    EXPECT_EQ(accepted.back()->round_trip("GET", "/healthz").status, 200);
  }
  auto fourth = connect();
  auto fifth = connect();
  EXPECT_EQ(fourth.read_reply().value_or(HttpReply{}).status, 503);
  EXPECT_EQ(fifth.read_reply().value_or(HttpReply{}).status, 503);
  auto sixth = connect();
  EXPECT_FALSE(sixth.read_reply());
  EXPECT_TRUE(sixth.is_closed_by_peer());
  EXPECT_EQ(accepted.front()->round_trip("GET", "/healthz").status, 200);
  accepted.clear();
  EXPECT_TRUE(wait_until([this] { return round_trip("GET", "/healthz").status == 200; }));
}

TEST_F(RejectedConnectionLimit, ReachingTheLimitIsLoggedOnce) {
  const parley::testing::CapturedLog log;
  std::vector<std::unique_ptr<HttpConnection>> connections;
  for (const int expected_status : {200, 200, 200, 503, 503}) {
    connections.push_back(std::make_unique<HttpConnection>("127.0.0.1", port()));
    EXPECT_EQ(connections.back()->round_trip("GET", "/healthz").status, expected_status);
  }
  EXPECT_THAT(log.lines(), ::testing::ElementsAre(HasSubstr("the limit of 3 open connections")));
}

class RequestBodyBudget : public Limits {
 protected:
  RequestBodyBudget() : Limits(limits()) {}
  static gateway::GatewayLimits limits() {
    gateway::GatewayLimits limits;
    limits.max_incoming_body_bytes = 1'100'000;
    return limits;
  }
  static std::string head(std::size_t length) {
    return "POST /x HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: " +
           std::to_string(length) + "\r\n\r\n";
  }
  // Sends all but the last byte of a body that takes most of `max_incoming_body_bytes`.
  [[nodiscard]] std::unique_ptr<HttpConnection> send_unfinished_body() const {
    auto connection = std::make_unique<HttpConnection>("127.0.0.1", port());
    EXPECT_TRUE(connection->send(head(1'048'000)));
    EXPECT_EQ(connection->read_reply().value_or(HttpReply{}).status, 100);
    EXPECT_TRUE(connection->send(std::string(1'047'999, 'x')));
    return connection;
  }
  static bool has_response(const HttpConnection& connection) {
    char byte = 0;
    return recv(connection.descriptor(), &byte, 1, MSG_PEEK | MSG_DONTWAIT) >= 0;
  }
  [[nodiscard]] int send_message(const User& from, std::size_t size_bytes) const {
    return post_json(kMessages + "SendMessage",
                     R"({"recipient":"alice","body":"hello","x":")" + std::string(size_bytes, 'x') + "\"}",
                     from.authorization())
        .status;
  }
};

TEST_F(RequestBodyBudget, LimitsLargeBodiesInTotalButAdmitsSmallBodies) {
  const User alice = api_.create_account("alice");
  auto unfinished = send_unfinished_body();
  EXPECT_TRUE(wait_until([&] {
    // The unfinished body and a message together exceed the budget. If the message arrives while the gateway
    // is still reading the unfinished body, the gateway can reject that body instead of the message. The test
    // must then send the unfinished body again.
    if (has_response(*unfinished)) {
      unfinished = send_unfinished_body();
      return false;
    }
    return send_message(alice, 100'000) == 503;
  }));
  EXPECT_EQ(send_message(alice, 60'000), 200) << "small requests may exceed the total limit for large ones";
  unfinished.reset();
  EXPECT_TRUE(wait_until([&] { return send_message(alice, 100'000) == 200; }));
}

// Only received bytes count against the budget, so clients that announce a body and never send it cannot
// block other clients.
TEST_F(RequestBodyBudget, AnnouncedButUnsentBodiesUseNoBudget) {
  const User alice = api_.create_account("alice");
  std::vector<std::unique_ptr<HttpConnection>> silent;
  for (int i = 0; i < 256; ++i) {
    silent.push_back(std::make_unique<HttpConnection>("127.0.0.1", port()));
    ASSERT_TRUE(silent.back()->send(
        i % 2 == 0
            ? head(base::kMaxRequestBytes)
            : "POST /x HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n"));
    EXPECT_EQ(silent.back()->read_reply().value_or(HttpReply{}).status, 100) << "the request is accepted";
  }
  EXPECT_EQ(send_message(alice, 0), 200);
  EXPECT_EQ(send_message(alice, 1'000'000), 200);
}

std::chrono::microseconds used_cpu_time() {
  rusage used{};
  getrusage(RUSAGE_SELF, &used);
  const auto to_duration = [](const timeval& time) {
    return std::chrono::seconds(time.tv_sec) + std::chrono::microseconds(time.tv_usec);
  };
  return to_duration(used.ru_utime) + to_duration(used.ru_stime);
}

// Without a free file descriptor, accept() fails. The gateway must wait without spinning, and accept the
// connection once descriptors are available again.
TEST_F(Limits, RecoversAfterFileDescriptorsRunOut) {
  auto accepted = connect();
  EXPECT_EQ(accepted.round_trip("GET", "/healthz").status, 200);
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port());
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit none{.rlim_cur = 0, .rlim_max = before.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &none), 0);
  ASSERT_EQ(::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  const std::string_view request_bytes = "GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n";
  ASSERT_EQ(send(fd, request_bytes.data(), request_bytes.size(), MSG_NOSIGNAL),
            static_cast<ssize_t>(request_bytes.size()));
  const auto cpu_before = used_cpu_time();
  // Use a receive timeout, because poll() also fails when RLIMIT_NOFILE is zero.
  const timeval a_second{.tv_sec = 1, .tv_usec = 0};
  setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &a_second, sizeof a_second);
  char first = 0;
  EXPECT_EQ(recv(fd, &first, 1, 0), -1) << "the server could not accept the connection";
  EXPECT_LT(used_cpu_time() - cpu_before, 500ms) << "the server must not spin on accept";
  EXPECT_EQ(accepted.round_trip("GET", "/healthz").status, 200) << "existing connections are still served";
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
  const timeval long_timeout{.tv_sec = 60, .tv_usec = 0};
  setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &long_timeout, sizeof long_timeout);
  EXPECT_EQ(recv(fd, &first, 1, 0), 1);
  close(fd);
}

}  // namespace
}  // namespace parley::test
