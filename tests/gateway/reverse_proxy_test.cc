// Tests a node behind a reverse proxy that uses HTTP/1.0, rewrites the Host header or serves the chat under a
// path prefix. It also tests which addresses the gateway listens on.
#include "base/net/web_address.h"
#include "parley/v1/api.pb.h"
#include "tests/gateway/gateway_fixture.h"

namespace parley::test {
namespace {

using ::testing::HasSubstr;

const std::string kUpstream = "127.0.0.1:8080";  // By default nginx sends the node's address as Host.
const std::string kCreateEve = R"({"name":"eve","password":"password one"})";

class BehindProxy : public GatewayFixture {
 protected:
  // Calls CreateAccount with the headers that a proxy would forward. `site`, unless it is empty, is the value
  // of Sec-Fetch-Site. Status 200, or 409 when the account already exists, shows that the Host and Origin
  // checks passed.
  [[nodiscard]] HttpReply create_account(const std::string& host, const std::string& origin,
                                         const std::string& site = {}) const {
    Headers headers = {{"Host", host}, {"Origin", origin}};
    if (!site.empty()) {
      headers.emplace_back("Sec-Fetch-Site", site);
    }
    return post_json(kAccounts + "CreateAccount", kCreateEve, {}, headers);
  }

  static std::unique_ptr<gateway::Gateway> listen(gateway::GatewayOptions options) {
    auto listening = gateway::Gateway::listen(std::move(options));
    EXPECT_TRUE(listening) << (listening ? "" : listening.error());
    return *std::move(listening);
  }
};

TEST_F(BehindProxy, StreamOverHttp10EndsByClosingConnection) {
  const User alice = api_.create_account("alice");
  for (const char* keep : {"", "Connection: keep-alive\r\n"}) {
    auto connection = connect();
    const std::string body = as_envelope("{}");
    ASSERT_TRUE(
        connection.send("POST " + kMessages + "Watch HTTP/1.0\r\nHost: " + kUpstream + "\r\n" + keep +
                        "Content-Type: " + kStreamJson + "\r\nAuthorization: " + alice.authorization() +
                        "\r\nConnect-Timeout-Ms: 2000\r\nContent-Length: " + std::to_string(body.size()) +
                        "\r\n\r\n" + body));
    const auto head = connection.read_reply_head().value_or(HttpReply{});
    EXPECT_EQ(head.status, 200);
    EXPECT_FALSE(head.headers.contains("transfer-encoding"));
    EXPECT_FALSE(head.headers.contains("content-length"));
    EXPECT_EQ(head.header("connection"), "close");
    EXPECT_EQ(head.header("x-accel-buffering"), "no") << "nginx would otherwise buffer the stream";
    EXPECT_THAT(head.header("cache-control"), HasSubstr("no-transform"))
        << "a proxy could otherwise compress the stream";
    EXPECT_THAT(connection.read_envelope().value_or(Envelope{}).message, HasSubstr("heartbeat"));
    const auto sent = api_.send(alice, "alice", "hello");
    EXPECT_THAT(connection.read_envelope().value_or(Envelope{}).message, HasSubstr("hello"));
    const auto end = connection.read_envelope().value_or(Envelope{});
    EXPECT_EQ(end.flags, 2);
    EXPECT_THAT(end.message, HasSubstr("deadline_exceeded"));
    EXPECT_TRUE(connection.is_end_of_body());
  }
}

// Behind an https proxy, the node accepts a browser's request although --advertise-http does not name the
// proxy's host. The node normally rejects an unknown host, to prevent DNS rebinding. Here it relies on the
// Sec-Fetch-Site header instead, which browsers send only for pages that were loaded over TLS or from the
// local machine. DNS rebinding cannot affect such pages.
TEST_F(BehindProxy, HttpsOriginNeedsNoAdvertiseFlag) {
  EXPECT_EQ(create_account(kUpstream, "https://chat.example.org", "same-origin").status, 200) << "nginx";
  EXPECT_EQ(create_account("chat.example.org", "https://chat.example.org", "same-origin").status, 409)
      << "Caddy";
  EXPECT_EQ(create_account("chat.backend.internal", "https://chat.example.org", "same-origin").status, 409);
  EXPECT_EQ(create_account(kUpstream, "http://localhost:9000", "same-origin").status, 409);
  EXPECT_EQ(round_trip("GET", "/", {{"Host", "chat.example.org"}, {"Sec-Fetch-Site", "none"}}).status, 200);
}

TEST_F(BehindProxy, IpAddressOriginNeedsNoAdvertiseFlag) {
  EXPECT_EQ(create_account(kUpstream, "http://192.0.2.7").status, 200);
  EXPECT_EQ(create_account("upstream", "http://[2001:db8::7]:81").status, 409);
  EXPECT_EQ(round_trip("GET", "/", {{"Host", "upstream"}}).status, 200);
}

TEST_F(BehindProxy, ProxyMaySendAnyHostHeader) {
  const std::string backend = "chat.backend.example";
  EXPECT_EQ(round_trip("GET", "/", {{"Host", backend}, {"X-Forwarded-For", "192.0.2.9"}}).status, 200)
      << "Apache";
  auto nginx = connect();
  ASSERT_TRUE(nginx.send("GET / HTTP/1.0\r\nHost: " + backend + "\r\nConnection: close\r\n\r\n"));
  EXPECT_EQ(nginx.read_reply().value_or(HttpReply{}).status, 200);
  const auto gateway = listen({.listen = {"127.0.0.1", 0},
                               .advertise = *base::parse_web_address("http://chat.example.org"),
                               .limits = {}});
  gateway->serve(*api_.service, api_.node, metrics_);
  const auto reply =
      HttpConnection("127.0.0.1", gateway->port())
          .round_trip("POST", kAccounts + "CreateAccount",
                      {{"Host", backend}, {"Origin", "http://chat.example.org"}, {"Content-Type", kJson}},
                      "{}");
  EXPECT_EQ(reply.status, 400) << "the request was executed, and refused for its content";
}

TEST_F(BehindProxy, RejectsForeignHostsAndOrigins) {
  const struct {
    std::string host;
    std::string origin;
    std::string site;
  } rows[] = {
      {kUpstream, "http://evil.example", ""},             // A foreign name that resolves to the proxy.
      {kUpstream, "http://evil.example", "same-origin"},  // No browser sends this over plain HTTP.
      {kUpstream, "https://evil.example", "cross-site"},
      {kUpstream, "https://evil.example", "same-site"},
      {kUpstream, "https://evil.example", ""},
      {kUpstream, "http://127.0.0.1:1", "same-site"},
      {kUpstream, "null", "same-origin"},
      {"evil.example", "http://evil.example", ""},
      {"evil.example", "http://evil.example", "same-origin"},
      {"evil.example", "http://192.0.2.7", ""},
  };
  for (const auto& row : rows) {
    const auto status = create_account(row.host, row.origin, row.site).status;
    EXPECT_EQ(status, row.host == kUpstream ? 403 : 421) << row.host << ' ' << row.origin << ' ' << row.site;
  }
  // A preflight shows that the call is cross-origin, so it is rejected whatever the origin looks like.
  for (const char* origin : {"http://192.0.2.7", "https://evil.example"}) {
    const auto preflight = round_trip("OPTIONS", kAccounts + "CreateAccount",
                                      {{"Host", kUpstream},
                                       {"Origin", origin},
                                       {"Sec-Fetch-Site", "same-origin"},
                                       {"Access-Control-Request-Method", "POST"}});
    EXPECT_EQ(preflight.status, 403);
    EXPECT_EQ(preflight.header("access-control-allow-origin"), "");
  }
  EXPECT_EQ(api_.node.writes(), 0U);
}

// Returns the value that an error message suggests for --advertise-http, or "" if it suggests none.
std::string suggested_address(const std::string& text) {
  const std::string flag = "--advertise-http ";
  const auto begin = text.find(flag);
  return begin == std::string::npos
             ? ""
             : text.substr(begin + flag.size(),
                           text.find_first_of(" \"", begin + flag.size()) - begin - flag.size());
}

TEST_F(BehindProxy, AddressSuggestedByRejectionFixesTheRequest) {
  const struct {
    std::string host;
    std::string origin;
  } rows[] = {{"chat.example.org", "http://chat.example.org"},
              {"chat.example.org:81", "http://chat.example.org:81"},
              {kUpstream, "http://chat.example.org"},
              {kUpstream, "https://chat.example.org:8443"}};
  for (const auto& row : rows) {
    const auto refusal = create_account(row.host, row.origin);
    EXPECT_THAT(refusal.status, ::testing::AnyOf(403, 421));
    const auto suggested = base::parse_web_address(suggested_address(refusal.body));
    ASSERT_TRUE(suggested) << refusal.body;
    const auto gateway = listen({.listen = {"127.0.0.1", 0}, .advertise = *suggested, .limits = {}});
    gateway->serve(*api_.service, api_.node, metrics_);
    const auto reply =
        HttpConnection("127.0.0.1", gateway->port())
            .round_trip("POST", kAccounts + "CreateAccount",
                        {{"Host", row.host}, {"Origin", row.origin}, {"Content-Type", kJson}}, "{}");
    EXPECT_EQ(reply.status, 400) << "the request was executed, and refused for its content";
  }
  EXPECT_EQ(suggested_address(round_trip("GET", "/", {{"Host", "evil.example;reboot"}}).body), "");
}

// The node does not strip prefixes or normalise paths. Otherwise a path that the proxy blocks, such as
// /metrics, would be reachable under another spelling.
TEST_F(BehindProxy, UnstrippedPathPrefixIsRejectedWithExplanation) {
  for (const char* path : {"/chat/", "//", "//metrics", "/chat/metrics"}) {
    const auto not_found = round_trip("GET", path);
    EXPECT_EQ(not_found.status, 404) << path;
    EXPECT_THAT(not_found.body, HasSubstr("proxy_pass"));
  }
  const auto misplaced_call = post_json("/" + kAccounts + "CreateAccount", kCreateEve);
  EXPECT_EQ(misplaced_call.status, 405);
  EXPECT_THAT(misplaced_call.body, HasSubstr("/parley.v1.SERVICE/METHOD"));
}

bool has_ipv6() {
  return gateway::Gateway::listen({.listen = {"::1", 0}, .advertise = {}, .limits = {}}).has_value();
}

TEST_F(BehindProxy, ListensOnEveryAddressOfHostName) {
  for (const char* name : {"localhost", "::"}) {
    const auto gateway = listen({.listen = {name, 0}, .advertise = {}, .limits = {}});
    gateway->serve(*api_.service, api_.node, metrics_);
    EXPECT_EQ(HttpConnection("127.0.0.1", gateway->port()).round_trip("GET", "/healthz").status, 200) << name;
    if (has_ipv6()) {
      EXPECT_EQ(HttpConnection("::1", gateway->port()).round_trip("GET", "/healthz").status, 200) << name;
    }
  }
}

TEST_F(BehindProxy, Ipv4WildcardDoesNotBindIpv6) {
  const auto gateway = listen({.listen = {"0.0.0.0", 0}, .advertise = {}, .limits = {}});
  gateway->serve(*api_.service, api_.node, metrics_);
  EXPECT_EQ(HttpConnection("127.0.0.1", gateway->port()).round_trip("GET", "/healthz").status, 200);
  if (has_ipv6()) {
    EXPECT_TRUE(
        gateway::Gateway::listen({.listen = {"::1", gateway->port()}, .advertise = {}, .limits = {}}));
  }
}

TEST_F(BehindProxy, ListenErrorStatesTheCause) {
  const auto listen_error = [](const std::string& host, std::uint16_t port) {
    const auto listening = gateway::Gateway::listen({.listen = {host, port}, .advertise = {}, .limits = {}});
    return listening ? "" : listening.error();
  };
  EXPECT_THAT(listen_error("127.0.0.1", port()), HasSubstr("the address is in use"));
  EXPECT_THAT(listen_error("localhost", port()), HasSubstr("the address is in use"));
  EXPECT_THAT(listen_error("192.0.2.7", 0), HasSubstr("no such address"));
  EXPECT_THAT(listen_error("no host", 0), HasSubstr("cannot be resolved"));
}

}  // namespace
}  // namespace parley::test
