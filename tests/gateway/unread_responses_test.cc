// Tests HTTP/1.1 clients that send requests but do not read the responses. The gateway limits both the total
// size of unread responses and how long it keeps them.
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <vector>

#include "base/limits.h"
#include "gateway/monitoring/shared_response_cache.h"
#include "tests/gateway/gateway_fixture.h"

namespace parley::test {
namespace {

using namespace std::chrono_literals;
using parley::testing::wait_until;
using ::testing::HasSubstr;

constexpr std::size_t kResponseBudgetBytes = 8UL * 1024 * 1024;
constexpr std::string_view kListRequest = R"({"pageSize":500})";

class UnreadResponses : public GatewayFixture {
 protected:
  explicit UnreadResponses(gateway::GatewayLimits limits = {}) : GatewayFixture(limits, options()) {
    const std::string body(base::kMaxBodyBytes, 'x');
    for (int i = 0; i < 64; ++i) {
      (void)api_.send(alice_, "alice", body);
    }
  }

  static service::ServiceOptions options() {
    auto options = fast_service_options();
    options.max_response_bytes_in_flight = kResponseBudgetBytes;
    return options;
  }

  // Requests a 1 MiB page of messages so many times that the responses overflow the kernel's socket buffers.
  [[nodiscard]] std::unique_ptr<HttpConnection> request_without_reading() const {
    auto connection = std::make_unique<HttpConnection>("127.0.0.1", port(), 4'096);
    for (int i = 0; i < 24; ++i) {
      EXPECT_TRUE(connection->request("POST", kMessages + "ListMessages",
                                      {{"Content-Type", kJson}, {"Authorization", alice_.authorization()}},
                                      kListRequest));
    }
    return connection;
  }

  [[nodiscard]] HttpReply list() const {
    return post_json(kMessages + "ListMessages", kListRequest, alice_.authorization());
  }

  [[nodiscard]] std::size_t unread_bytes() const { return api_.service->load().response_bytes_in_flight; }

  const User alice_ = api_.create_account("alice");
};

TEST_F(UnreadResponses, AreLimitedInTotalSize) {
  EXPECT_EQ(list().status, 200);
  std::vector<std::unique_ptr<HttpConnection>> unread;
  for (int i = 0; i < 12; ++i) {
    unread.push_back(request_without_reading());
  }
  HttpReply refused;
  EXPECT_TRUE(wait_until([&] {
    EXPECT_LE(unread_bytes(), kResponseBudgetBytes);
    refused = list();
    return refused.status != 200;
  }));
  EXPECT_EQ(refused.status, 429);
  EXPECT_THAT(refused.body, HasSubstr("resource_exhausted"));
  EXPECT_THAT(refused.body, HasSubstr("use another node"));
  EXPECT_EQ(post_json(kAccounts + "GetAccount", R"({"name":"alice"})", alice_.authorization()).status, 200)
      << "small responses have reserved memory";
  EXPECT_EQ(
      post_json(kMessages + "SendMessage", R"({"recipient":"alice","body":"hello"})", alice_.authorization())
          .status,
      200);
  unread.clear();
  EXPECT_TRUE(wait_until([&] { return unread_bytes() == 0; }));
  EXPECT_EQ(list().status, 200);
}

TEST_F(UnreadResponses, DoNotBlockWrites) {
  const auto held = api_.service->response_budget()->charge(3 * kResponseBudgetBytes);
  EXPECT_EQ(list().status, 429);
  EXPECT_EQ(post_json(kAccounts + "LogIn", R"({"name":"alice","password":"password one"})").status, 200);
  EXPECT_EQ(
      post_json(kMessages + "SendMessage", R"({"recipient":"alice","body":"hello"})", alice_.authorization())
          .status,
      200);
}

// The control character U+0001 is a worst case for JSON, which escapes this one byte as six bytes.
TEST_F(UnreadResponses, EventWhoseJsonExceedsBudgetEndsItsStream) {
  const std::string unprintable(base::kMaxBodyBytes, '\x01');
  auto connection = connect();
  begin_stream(connection, kMessages + "Watch", alice_, kStreamJson, "{}");
  ASSERT_TRUE(connection.read_envelope()) << "the heartbeat";
  (void)api_.send(alice_, "alice", unprintable);
  EXPECT_GT(connection.read_envelope().value_or(Envelope{}).message.size(), 6 * base::kMaxBodyBytes)
      << "a large event is sent while memory is available";
  EXPECT_TRUE(wait_until([&] { return unread_bytes() == 0; }));
  const auto held = api_.service->response_budget()->charge(kResponseBudgetBytes);
  (void)api_.send(alice_, "alice", std::string(base::kMaxBodyBytes, 'x'));
  EXPECT_GT(connection.read_envelope().value_or(Envelope{}).message.size(), base::kMaxBodyBytes)
      << "20 KiB always fit";
  (void)api_.send(alice_, "alice", unprintable);
  const auto end = connection.read_envelope();
  ASSERT_TRUE(end);
  EXPECT_EQ(end->flags, 2) << end->message.size();
  EXPECT_THAT(end->message.substr(0, 200), HasSubstr("resource_exhausted"));
  EXPECT_TRUE(connection.is_end_of_body());
  EXPECT_TRUE(wait_until([&] { return api_.service->open_streams() == 0; }));
  EXPECT_EQ(unread_bytes(), held.bytes());
  EXPECT_EQ(connection.round_trip("GET", "/healthz").status, 200) << "the connection stays usable";
}

// A request with an unknown Host header gets a 421 response that repeats the header. A client can therefore
// cause large responses without calling the API, so they too must count against the response budget.
TEST_F(UnreadResponses, BudgetAlsoAppliesToNonApiResponses) {
  const Headers headers = {{"Host", std::string(9'000, 'x')}};
  EXPECT_EQ(round_trip("GET", "/", headers).status, 421);
  const auto held = api_.service->response_budget()->charge(kResponseBudgetBytes);
  EXPECT_EQ(round_trip("GET", "/", headers).status, 429);
  EXPECT_EQ(round_trip("GET", "/healthz").status, 200);
}

// The error for an unknown method repeats the method's name, so a long name causes a large error.
TEST_F(UnreadResponses, ErrorThatReplacesALargeResponseKeepsItsCorsHeader) {
  const std::string origin = "http://localhost:" + std::to_string(port());
  const std::string path = kMessages + std::string(9'000, 'x');
  EXPECT_EQ(post_json(path, "{}", {}, {{"Origin", origin}}).status, 404);
  const auto held = api_.service->response_budget()->charge(kResponseBudgetBytes);
  const auto refused = post_json(path, "{}", {}, {{"Origin", origin}});
  EXPECT_EQ(refused.status, 429);
  EXPECT_EQ(refused.header("access-control-allow-origin"), origin);
}

TEST_F(UnreadResponses, DoNotBlockHealthAndMetricsEndpoints) {
  for (const auto& method : service::methods()) {
    for (int code = 0; code <= static_cast<int>(base::Code::unauthenticated); ++code) {
      metrics_.record_call(method, static_cast<base::Code>(code), 1ms);
    }
  }
  ASSERT_GT(round_trip("GET", "/metrics").body.size(), 16UL * 1024)
      << "the response is large enough to count against the budget";
  const auto held = api_.service->response_budget()->charge(2 * kResponseBudgetBytes);
  EXPECT_EQ(list().status, 429);
  for (const char* page : {"/healthz", "/readyz", "/metrics"}) {
    EXPECT_EQ(round_trip("GET", page).status, 200) << page;
  }
  const auto reply = round_trip("GET", "/metrics");
  EXPECT_THAT(reply.body, HasSubstr("\nparley_answer_bytes_in_flight "));
  EXPECT_GT(reply.body.size(), 16UL * 1024);
  EXPECT_EQ(unread_bytes(), held.bytes());
}

TEST(SharedResponseCache, ReturnsSameResponseForOneSecond) {
  gateway::SharedResponseCache page;
  const auto start = std::chrono::steady_clock::now();
  const auto first = page.get_or_store("first", start);
  EXPECT_EQ(page.get_or_store("second", start + 999ms), first);
  EXPECT_EQ(*first, "first");
  EXPECT_EQ(*page.get_or_store("third", start + 1s), "third");
  EXPECT_EQ(*first, "first") << "a response that is still being written stays valid";
}

class UnreadEvents : public GatewayFixture {
 protected:
  static constexpr std::size_t kMaxBytes = 2UL * 1024 * 1024;
  UnreadEvents() : GatewayFixture({}, options()) {}
  static service::ServiceOptions options() {
    auto options = fast_service_options();
    options.max_response_bytes_in_flight = kMaxBytes;
    return options;
  }
};

// One account opens watches that it does not read, and sends itself messages. They consist of control
// characters, each of which takes six bytes in JSON, so the unread events are very large.
TEST_F(UnreadEvents, AreLimitedAndDoNotBlockWrites) {
  constexpr std::size_t kStreams = 48;
  const User alice = api_.create_account("alice");
  std::vector<std::unique_ptr<HttpConnection>> unread;
  for (std::size_t i = 0; i < kStreams; ++i) {
    unread.push_back(std::make_unique<HttpConnection>("127.0.0.1", port(), 4'096));
    begin_stream(*unread.back(), kMessages + "Watch", alice, kStreamJson, "{}");
  }
  ASSERT_TRUE(wait_until([&] { return api_.node.watchers() == kStreams; }));
  std::string body;
  for (std::size_t i = 0; i < base::kMaxBodyBytes; ++i) {
    body += "\\u0001";
  }
  auto writer = connect();
  std::size_t peak_bytes = 0;
  // Send until the kernel's socket buffers are full and the server has cut off every watch.
  for (int sent = 0; sent < 500 && api_.node.watchers() > 0; ++sent) {
    const auto reply = writer.round_trip("POST", kMessages + "SendMessage",
                                         {{"Content-Type", kJson}, {"Authorization", alice.authorization()}},
                                         R"({"recipient":"alice","body":")" + body + R"("})");
    ASSERT_EQ(reply.status, 200) << sent << ": " << reply.body.substr(0, 200);
    peak_bytes = std::max(peak_bytes, api_.service->load().response_bytes_in_flight);
  }
  EXPECT_EQ(api_.node.watchers(), 0U) << "a client that does not read is disconnected";
  EXPECT_LE(peak_bytes, kMaxBytes + kStreams * 40 * 1024);
}

class ResponseTimeout : public UnreadResponses {
 protected:
  ResponseTimeout() : UnreadResponses(limits()) {}
  static gateway::GatewayLimits limits() {
    gateway::GatewayLimits limits;
    limits.response_timeout = 3s;
    // `write_timeout` is too long to expire here, so only `response_timeout` can close the connection. Unlike
    // `response_timeout`, `write_timeout` restarts whenever the connection's output makes progress.
    limits.write_timeout = 10min;
    return limits;
  }
};

TEST_F(ResponseTimeout, IsNotExtendedByTrickleReading) {
  const auto slow_reader = request_without_reading();
  ASSERT_TRUE(wait_until([&] { return unread_bytes() > 0; }));
  std::array<char, 1'024> buffer{};
  EXPECT_TRUE(wait_until([&] {
    (void)!recv(slow_reader->descriptor(), buffer.data(), buffer.size(), MSG_DONTWAIT);
    return round_trip("GET", "/metrics").body.contains("parley_http_connections 1\n");
  })) << "none but the one that asks is left";
  EXPECT_TRUE(wait_until([&] { return unread_bytes() == 0; }));
}

}  // namespace
}  // namespace parley::test
