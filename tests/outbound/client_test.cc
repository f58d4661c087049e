// Tests Client against a scripted server on loopback. An injected lookup resolves every host name.
#include "outbound/client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <ctime>
#include <future>

#include "tests/outbound/scripted_server.h"
#include "tls/certificate_authority.h"

namespace parley::outbound {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

class OutboundClient : public ::testing::Test {
 protected:
  static ClientOptions options(const char* allowed_network = nullptr,
                               const std::vector<std::string>& addresses = {"127.0.0.1"}) {
    ClientOptions options{.lookup = [addresses](const std::string&) { return addresses; }};
    if (allowed_network != nullptr) {
      options.allowed_networks = {*base::IpNetwork::parse(allowed_network)};
    }
    return options;
  }
  static std::future<Result> start(Client& client, const Request& request, const std::stop_token& stop = {}) {
    return std::async(std::launch::async, [&client, request, stop] { return client.send(request, stop); });
  }
  static std::optional<FailureKind> kind(const Result& result) {
    return result ? std::nullopt : std::optional(result.error().kind);
  }
  [[nodiscard]] Request plain() const {
    return {.url = "http://server.test:" + server_.port() + "/secret", .source = UrlSource::settings};
  }
  [[nodiscard]] Request secure(const std::string& host = "server.test") const {
    return {.url = "https://" + host + ":" + server_.port() + "/secret",
            .trusted_cas_pem = ca_.credential().chain_pem};
  }
  void accept_tls(const std::string& host = "server.test") {
    server_.accept();
    server_.start_tls(ca_.issue_certificate(base::NodeId(1), {host}, std::time(nullptr)));
  }

  const tls::CertificateAuthority ca_ = *tls::CertificateAuthority::create({}, std::time(nullptr));
  ScriptedServer server_;
  Client client_{options()};
};

TEST_F(OutboundClient, SendsBodyAndHeadersAndReusesTheConnection) {
  Request request = plain();
  request.method = "PUT";
  request.headers = {{"X-Colour", "blue"}};
  request.body = std::string("a\0z!", 4);
  auto first = start(client_, request);
  server_.accept();
  const std::string sent =
      server_.answer("HTTP/1.1 201 Created\r\nReplay-Nonce:  n1 \r\nContent-Length: 1\r\n\r\nx", "z!");
  EXPECT_THAT(sent, StartsWith("PUT /secret HTTP/1.1\r\n"));
  EXPECT_THAT(sent, HasSubstr("X-Colour: blue\r\n"));
  EXPECT_THAT(sent, EndsWith(request.body));
  const Response response = first.get().value();
  EXPECT_EQ(response.status, 201U);
  EXPECT_EQ(response.header("replay-nonce"), "n1");
  EXPECT_EQ(response.body, "x");

  auto second = start(client_, plain());
  EXPECT_THAT(server_.answer(kOk), StartsWith("GET /secret "));
  EXPECT_EQ(second.get().value().body, "ok");
}

TEST_F(OutboundClient, ReturnsRedirectWithoutFollowingIt) {
  auto result = start(client_, plain());
  server_.accept();
  server_.answer("HTTP/1.1 302 Found\r\nLocation: /elsewhere\r\nContent-Length: 0\r\n\r\n");
  EXPECT_EQ(result.get().value().status, 302U);
}

TEST_F(OutboundClient, AbortsResponseWithTooLargeBodyOrHeaders) {
  Request request = plain();
  request.max_response_bytes = 1;
  std::string long_headers = "HTTP/1.1 200 OK\r\n";
  for (int line = 0; line < 70; ++line) {
    long_headers += "X: " + std::string(1'000, 'x') + "\r\n";
  }
  for (const std::string_view response : {kOk, std::string_view(long_headers)}) {
    auto result = start(client_, request);
    server_.accept();
    server_.answer(response);
    EXPECT_EQ(kind(result.get()), FailureKind::response_too_large);
  }
}

TEST_F(OutboundClient, TimesOutWithoutNamingThePath) {
  Request request = plain();
  request.timeout = std::chrono::milliseconds(50);
  const Result result = client_.send(request, {});
  ASSERT_EQ(kind(result), FailureKind::timed_out);
  EXPECT_THAT(result.error().message, HasSubstr("server.test"));
  EXPECT_THAT(result.error().message, Not(HasSubstr("secret")));
}

TEST_F(OutboundClient, StopInterruptsSilentServer) {
  std::stop_source stop;
  auto result = start(client_, plain(), stop.get_token());
  server_.accept();
  server_.receive();
  stop.request_stop();
  EXPECT_EQ(kind(result.get()), FailureKind::cancelled);
}

TEST_F(OutboundClient, TimeoutCoversHangingLookup) {
  std::promise<std::vector<std::string>> answer;
  Client client(
      {.lookup = [later = answer.get_future().share()](const std::string&) { return later.get(); }});
  Request request = plain();
  request.timeout = std::chrono::milliseconds(20);
  EXPECT_EQ(kind(client.send(request, {})), FailureKind::timed_out);
  answer.set_value({});
}

TEST_F(OutboundClient, RefusesMalformedRequestsWithoutConnecting) {
  const std::string address = "server.test:" + server_.port();
  for (const std::string& url : {address, "ftp://" + address, "http://me:pw@" + address,
                                 "http://" + address + "/a\r\nb", std::string()}) {
    EXPECT_EQ(kind(client_.send({.url = url, .source = UrlSource::settings}, {})),
              FailureKind::invalid_request)
        << url;
  }
  Request request = plain();
  request.headers = {{"A", "b\r\nC: d"}};
  EXPECT_EQ(kind(client_.send(request, {})), FailureKind::invalid_request);
  EXPECT_FALSE(server_.has_connection());
}

TEST_F(OutboundClient, RefusesPrivateAddressFromTheApiInEverySpelling) {
  for (const char* host : {"server.test", "127.0.0.1", "0x7f.1", "2130706433", "[::ffff:127.0.0.1]"}) {
    EXPECT_EQ(kind(client_.send(secure(host), {})), FailureKind::address_refused) << host;
  }
  EXPECT_FALSE(server_.has_connection());
}

TEST_F(OutboundClient, RefusesHostFromTheApiIfAnyOfItsAddressesIsForbidden) {
  Client client(options("127.0.0.1", {"127.0.0.1", "127.0.0.2"}));
  EXPECT_EQ(kind(client.send(secure(), {})), FailureKind::address_refused);
}

TEST_F(OutboundClient, RefusesPlainHttpFromTheApiEvenInAllowedNetwork) {
  Client client(options("127.0.0.1"));
  EXPECT_EQ(kind(client.send({.url = plain().url}, {})), FailureKind::address_refused);
}

TEST_F(OutboundClient, ReachesAllowedNetworkByInternationalName) {
  Client client(options("127.0.0.1"));
  auto result = start(client, secure("bücher.test"));
  accept_tls("xn--bcher-kva.test");
  server_.answer(kOk);
  EXPECT_EQ(result.get().value().body, "ok");
}

TEST_F(OutboundClient, RejectsCertificateForAnotherName) {
  Client client(options("127.0.0.1"));
  auto result = start(client, secure());
  accept_tls("other.test");
  EXPECT_EQ(server_.receive(), "");
  EXPECT_EQ(kind(result.get()), FailureKind::untrusted);
}

TEST_F(OutboundClient, IgnoresProxyInTheEnvironment) {
  const ScriptedServer proxy;
  ::setenv("http_proxy", ("http://127.0.0.1:" + proxy.port()).c_str(), 1);
  auto result = start(client_, plain());
  server_.accept();
  server_.answer(kOk);
  EXPECT_EQ(result.get().value().body, "ok");
  ::unsetenv("http_proxy");
  EXPECT_FALSE(proxy.has_connection());
}

TEST_F(OutboundClient, FailureDoesNotQuoteAMalformedProxyUrl) {
  ClientOptions with_proxy = options("127.0.0.1");
  with_proxy.proxy = "http://127.0.0.1:hunter2/x@127.0.0.1:" + server_.port();
  Client client(with_proxy);
  const auto result = start(client, secure()).get();
  ASSERT_FALSE(result);
  EXPECT_THAT(result.error().message, ::testing::HasSubstr("outgoing-proxy"));
  EXPECT_FALSE(result.error().message.contains("hunter2"));
}

TEST_F(OutboundClient, FailedLookupExplainsWhyTheProxyDoesNotMakeIt) {
  ClientOptions with_proxy = options(nullptr, {});
  with_proxy.proxy = "http://127.0.0.1:" + server_.port();
  const auto result = Client(with_proxy).send(secure(), {});
  ASSERT_FALSE(result);
  EXPECT_THAT(result.error().message, ::testing::HasSubstr("even with a proxy"));
}

TEST_F(OutboundClient, AsksNamedProxyForTheCheckedAddressInsteadOfTheName) {
  ClientOptions with_proxy = options("127.0.0.1");
  with_proxy.proxy = "http://127.0.0.1:" + server_.port();
  Client client(with_proxy);
  auto result = start(client, secure());
  server_.accept();
  EXPECT_THAT(server_.answer("HTTP/1.1 200 OK\r\n\r\n"),
              StartsWith("CONNECT 127.0.0.1:" + server_.port() + " "));
  server_.start_tls(ca_.issue_certificate(base::NodeId(1), {"server.test"}, std::time(nullptr)));
  server_.answer(kOk);
  EXPECT_EQ(result.get().value().body, "ok");
}

TEST_F(OutboundClient, AsksProxyForTheNextAddressButNeverRepeatsASentRequest) {
  ClientOptions with_proxy = options("127.0.0.0/8", {"127.0.0.2", "127.0.0.3", "127.0.0.4"});
  with_proxy.proxy = "http://127.0.0.1:" + server_.port();
  Client client(with_proxy);
  auto result = start(client, secure());
  server_.accept();
  EXPECT_THAT(server_.answer("HTTP/1.1 503 Unreachable\r\nContent-Length: 0\r\n\r\n"),
              StartsWith("CONNECT 127.0.0.2:"));
  ASSERT_NO_FATAL_FAILURE(server_.accept());
  EXPECT_THAT(server_.answer("HTTP/1.1 200 OK\r\n\r\n"), StartsWith("CONNECT 127.0.0.3:"));
  server_.start_tls(ca_.issue_certificate(base::NodeId(1), {"server.test"}, std::time(nullptr)));
  EXPECT_THAT(server_.answer("not HTTP\r\n\r\n"), StartsWith("GET /secret "));
  EXPECT_EQ(kind(result.get()), FailureKind::unreachable);
  EXPECT_FALSE(server_.has_connection());
}

}  // namespace
}  // namespace parley::outbound
