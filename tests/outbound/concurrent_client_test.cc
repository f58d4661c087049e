// Tests ConcurrentClient against scripted servers on loopback. An injected lookup resolves every host name.
#include "outbound/concurrent_client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <ctime>
#include <future>

#include "tests/outbound/scripted_server.h"

namespace parley::outbound {
namespace {

class ConcurrentClientTest : public ::testing::Test {
 public:
  [[nodiscard]] ClientOptions options(const std::vector<std::string>& addresses = {"127.0.0.1"},
                                      const char* allowed_network = "127.0.0.1") const {
    return {.allowed_networks = {*base::IpNetwork::parse(allowed_network)},
            .lookup = [addresses](const auto& /*host*/) { return addresses; },
            .extra_cas_pem = ca.credential().chain_pem};
  }
  [[nodiscard]] static Request request_to(const ScriptedServer& target,
                                          const std::string& host = "server.test") {
    return {.url = "https://" + host + ":" + target.port() + "/secret", .timeout = std::chrono::minutes(2)};
  }
  static std::future<Result> start(ConcurrentClient& sender, const Request& request,
                                   const std::stop_token& stop = {}) {
    std::promise<Result> promise;
    auto future = promise.get_future();
    sender.start(request, stop, [promise = std::move(promise)](Result result) mutable {
      promise.set_value(std::move(result));
    });
    return future;
  }
  static std::optional<FailureKind> failure_of(std::future<Result> future) {
    const Result result = future.get();
    return result ? std::nullopt : std::optional(result.error().kind);
  }
  void accept_tls() {
    server.accept();
    server.start_tls(credential);
  }

  const tls::CertificateAuthority ca = *tls::CertificateAuthority::create({}, std::time(nullptr));
  const tls::Credential credential =
      ca.issue_certificate(base::NodeId(1), {"server.test"}, std::time(nullptr));
  ScriptedServer server;
  ConcurrentClient client{options(), 256};
};

TEST_F(ConcurrentClientTest, ReusesItsConnectionAndDoesNotFollowARedirect) {
  Request request = request_to(server);
  request.method = "POST";
  request.body = "ping!";
  auto first = start(client, request);
  accept_tls();
  EXPECT_THAT(server.answer(kOk, "ping!"), ::testing::StartsWith("POST /secret "));
  EXPECT_EQ(first.get().value().body, "ok");

  auto second = start(client, request_to(server));
  server.answer("HTTP/1.1 307 Moved\r\nLocation: /elsewhere\r\nContent-Length: 0\r\n\r\n");
  EXPECT_EQ(second.get().value().status, 307U);
  EXPECT_FALSE(server.has_connection());
}

TEST_F(ConcurrentClientTest, AppliesTheAddressRulesWithoutConnecting) {
  ConcurrentClient strict(options({"127.0.0.1"}, "127.0.0.9"), 8);
  for (const char* host : {"server.test", "127.0.0.1", "0x7f.1", "[::ffff:127.0.0.1]"}) {
    EXPECT_EQ(failure_of(start(strict, request_to(server, host))), FailureKind::address_refused) << host;
  }
  ConcurrentClient mixed(options({"127.0.0.1", "127.0.0.2"}), 8);
  EXPECT_EQ(failure_of(start(mixed, request_to(server))), FailureKind::address_refused);
  EXPECT_EQ(failure_of(start(client, {.url = "http://server.test:" + server.port()})),
            FailureKind::address_refused);
  Request exempt = request_to(server);
  exempt.source = UrlSource::settings;
  EXPECT_EQ(failure_of(start(client, exempt)), FailureKind::invalid_request);
  ConcurrentClient without_dns(options({}), 8);
  EXPECT_EQ(failure_of(start(without_dns, request_to(server))), FailureKind::unreachable);
  EXPECT_FALSE(server.has_connection());
}

TEST_F(ConcurrentClientTest, ConnectsToTheCheckedAddressEvenIfDnsThenAnswersDifferently) {
  ClientOptions changing = options();
  changing.lookup = [lookups = std::make_shared<std::atomic<int>>(0)](const auto& /*host*/) {
    return std::vector<std::string>{++*lookups == 1 ? "127.0.0.1" : "127.0.0.2"};
  };
  ConcurrentClient sender(changing, 8);
  auto result = start(sender, request_to(server));
  accept_tls();
  server.answer(kOk);
  EXPECT_EQ(result.get().value().body, "ok");
}

TEST_F(ConcurrentClientTest, RejectsACertificateFromAnUnknownCa) {
  ClientOptions system_only = options();
  system_only.extra_cas_pem.clear();
  ConcurrentClient sender(system_only, 8);
  auto result = start(sender, request_to(server));
  accept_tls();
  EXPECT_EQ(server.receive(), "");
  EXPECT_EQ(failure_of(std::move(result)), FailureKind::untrusted);
}

TEST_F(ConcurrentClientTest, CanDiscardALargeBodyAndKeepTheStatus) {
  Request request = request_to(server);
  request.max_response_bytes = 1;
  request.discards_large_response = true;
  auto result = start(client, request);
  accept_tls();
  server.answer(kOk);
  const Response response = result.get().value();
  EXPECT_EQ(response.status, 200U);
  EXPECT_EQ(response.body, "");
  EXPECT_TRUE(response.is_body_discarded);
}

TEST_F(ConcurrentClientTest, ARequestSucceedsWhileTwoHundredOthersHang) {
  const ScriptedServer never_accepts;
  std::stop_source stop;
  std::vector<std::future<Result>> hanging;
  for (int i = 0; i < 170; ++i) {
    hanging.push_back(start(client, request_to(never_accepts), stop.get_token()));
  }
  // The following 30 requests hang after they have connected. The next request to the same server must still
  // succeed. The test does not check how soon that request starts.
  for (int i = 0; i < 30; ++i) {
    hanging.push_back(start(client, request_to(server), stop.get_token()));
    accept_tls();
    server.receive();
    server.let_hang();
  }
  auto result = start(client, request_to(server));
  accept_tls();
  server.answer(kOk);
  EXPECT_EQ(result.get().value().body, "ok");
  EXPECT_EQ(hanging.back().wait_for(std::chrono::seconds(0)), std::future_status::timeout);
  stop.request_stop();
  EXPECT_EQ(failure_of(std::move(hanging.back())), FailureKind::cancelled);
  hanging.pop_back();
  for (std::future<Result>& other : hanging) {
    EXPECT_FALSE(other.get());
  }
}

TEST_F(ConcurrentClientTest, TheTimeoutCoversASilentServerAndAHangingLookup) {
  Request request = request_to(server);
  request.timeout = std::chrono::milliseconds(50);
  const Result silent = start(client, request).get();
  ASSERT_FALSE(silent);
  EXPECT_EQ(silent.error().kind, FailureKind::timed_out);
  EXPECT_FALSE(silent.error().message.contains("secret"));

  std::promise<std::vector<std::string>> answer;
  ConcurrentClient sender(
      {.lookup = [later = answer.get_future().share()](const auto&) { return later.get(); }}, 8);
  EXPECT_EQ(failure_of(start(sender, request)), FailureKind::timed_out);
  answer.set_value({});
}

TEST_F(ConcurrentClientTest, RefusesRequestsBeyondItsLimitAndCancelsTheRestWhenShutDown) {
  ConcurrentClient sender(options(), 1);
  auto first = start(sender, request_to(server));
  EXPECT_EQ(failure_of(start(sender, request_to(server))), FailureKind::unreachable);
  sender.shut_down();
  EXPECT_EQ(first.wait_for(std::chrono::seconds(0)), std::future_status::ready);
  EXPECT_EQ(failure_of(std::move(first)), FailureKind::cancelled);
  EXPECT_EQ(failure_of(start(sender, request_to(server))), FailureKind::cancelled);
}

TEST_F(ConcurrentClientTest, AsksAProxyForEachCheckedAddressInTurn) {
  ClientOptions with_proxy = options({"127.0.0.2", "127.0.0.3"}, "127.0.0.0/8");
  with_proxy.proxy = "http://127.0.0.1:" + server.port();
  ConcurrentClient sender(with_proxy, 8);
  auto result = start(sender, request_to(server));
  server.accept();
  EXPECT_THAT(server.answer("HTTP/1.1 503 Unreachable\r\nContent-Length: 0\r\n\r\n"),
              ::testing::StartsWith("CONNECT 127.0.0.2:"));
  ASSERT_NO_FATAL_FAILURE(server.accept());
  EXPECT_THAT(server.answer("HTTP/1.1 200 OK\r\n\r\n"), ::testing::StartsWith("CONNECT 127.0.0.3:"));
  server.start_tls(credential);
  server.answer(kOk);
  EXPECT_EQ(result.get().value().body, "ok");
}

}  // namespace
}  // namespace parley::outbound
