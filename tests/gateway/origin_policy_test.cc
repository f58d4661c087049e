// Tests which Host and Origin headers a node accepts, its CORS responses, and the connect-src list of its
// Content-Security-Policy.
#include "gateway/http/origin_policy.h"

#include "tests/gateway/gateway_fixture.h"

namespace parley::test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

gateway::OriginPolicy example_policy() {
  gateway::OriginPolicy origins({{.host_port = {"127.0.0.1", 8080}}});
  origins.set_members({"127.0.0.1:8080", "Chat.example:8081", "192.0.2.7:80", "chat.example:443",
                       "https://example.org:8443/chat/", "no address", "0.0.0.0:9000"});
  return origins;
}

TEST(OriginPolicy, AllowsMemberHostsIpAddressesAndSingleLabels) {
  const auto origins = example_policy();
  for (const char* host :
       {"localhost", "localhost:9999", "127.0.0.1:8080", "[::1]:8080", "198.51.100.1", "chat.example",
        "CHAT.example:1", "192.0.2.7", "example.org", "upstream", "node_1:8080"}) {
    EXPECT_TRUE(origins.is_allowed_host(host)) << host;
  }
  for (const char* host : {"evil.example", "evil.example:8080", "chat.example.evil.example",
                           "127.0.0.1.evil.example", "localhost.evil.example", "", "[", "[::1"}) {
    EXPECT_FALSE(origins.is_allowed_host(host)) << host;
  }
}

TEST(OriginPolicy, AllowsMemberOriginsAndLoopbackAliases) {
  const auto origins = example_policy();
  for (const char* origin : {"http://127.0.0.1:8080", "http://localhost:8080", "http://chat.example:8081",
                             "http://192.0.2.7", "https://chat.example", "https://example.org:8443"}) {
    EXPECT_TRUE(origins.is_allowed_origin(origin, "other:1")) << origin;
  }
  for (const char* origin : {"null", "http://evil.example", "http://127.0.0.1:9", "http://192.0.2.7:8080",
                             "http://chat.example:8081.evil.example", "file://", "http://127.0.0.1"}) {
    EXPECT_FALSE(origins.is_allowed_origin(origin, "127.0.0.1:8080")) << origin;
  }
  EXPECT_TRUE(origins.is_allowed_origin("http://localhost:9999", "localhost:9999")) << "through a tunnel";
}

TEST(OriginPolicy, ConnectSourcesListTheMembers) {
  const auto origins = example_policy();
  const std::string& sources = origins.connect_sources();
  for (const char* source :
       {"'self'", " http://127.0.0.1:8080", " http://localhost:8080", " http://chat.example:8081",
        " http://192.0.2.7", " https://chat.example", " https://example.org:8443"}) {
    EXPECT_THAT(sources, HasSubstr(source));
  }
  EXPECT_THAT(sources, Not(HasSubstr("0.0.0.0")));
  EXPECT_THAT(sources, Not(HasSubstr(";")));
  EXPECT_THAT(sources, Not(HasSubstr("*"))) << "a wildcard is used only where it is unavoidable";
}

TEST(OriginPolicy, Ipv6MemberBecomesWildcardHostInConnectSources) {
  gateway::OriginPolicy origins({{.host_port = {"::1", 8080}}});
  origins.set_members({"[::1]:8080", "[2001:db8::1]:8080", "[2001:db8::2]:8081"});
  EXPECT_EQ(origins.connect_sources(),
            "'self' http://localhost:8080 http://127.0.0.1:8080 http://*:8080 http://*:8081");
  EXPECT_TRUE(origins.is_allowed_origin("http://[2001:db8::1]:8080", "other:1"));
  EXPECT_FALSE(origins.is_allowed_origin("http://[2001:db8::3]:8080", "other:1"));
}

TEST(OriginPolicy, ConnectSourcesOmitNamesWithUnsafeCharacters) {
  gateway::OriginPolicy origins({{.host_port = {"127.0.0.1", 8080}}});
  origins.set_members({"evil; script-src *:80", "a b:80", "a\r\nSet-Cookie: x:80", "*:80", "'none':80"});
  EXPECT_EQ(origins.connect_sources(), "'self' http://localhost:8080 http://127.0.0.1:8080");
}

class Cors : public GatewayFixture {
 protected:
  [[nodiscard]] std::string localhost_origin() const { return "http://localhost:" + std::to_string(port()); }
};

TEST_F(Cors, AllowsOriginOfTheCluster) {
  const auto allowed = round_trip("OPTIONS", kAccounts + "LogIn",
                                  {{"Origin", localhost_origin()},
                                   {"Access-Control-Request-Method", "POST"},
                                   {"Access-Control-Request-Headers", "content-type"},
                                   {"Access-Control-Request-Private-Network", "true"}});
  EXPECT_EQ(allowed.status, 204);
  EXPECT_EQ(allowed.header("access-control-allow-origin"), localhost_origin());
  EXPECT_THAT(allowed.header("access-control-allow-headers"), HasSubstr("authorization"));
  EXPECT_THAT(allowed.header("access-control-allow-headers"), HasSubstr("connect-timeout-ms"));
  EXPECT_THAT(allowed.header("access-control-allow-methods"), HasSubstr("POST"));
  EXPECT_EQ(allowed.header("access-control-allow-private-network"), "true");
  EXPECT_EQ(allowed.header("vary"), "Origin");
  const auto reply = post_json(kAccounts + "LogIn", "{}", {}, {{"Origin", localhost_origin()}});
  EXPECT_EQ(reply.status, 400) << "the request was executed, and refused for its content";
  EXPECT_EQ(reply.header("access-control-allow-origin"), localhost_origin());
}

// Without the CORS header, a browser hides the response and reports a network error instead.
TEST_F(Cors, OnlyOriginOfTheClusterMayReadWhyItsRequestWasRejected) {
  const auto post_too_much = [this](const std::string& origin) {
    auto connection = connect();
    EXPECT_TRUE(connection.send("POST " + kAccounts + "LogIn HTTP/1.1\r\nContent-Length: 999999999\r\n" +
                                "Host: 127.0.0.1\r\nOrigin: " + origin + "\r\n\r\n"));
    return connection.read_reply().value_or(HttpReply{});
  };
  const auto own = post_too_much(localhost_origin());
  EXPECT_EQ(own.status, 413);
  EXPECT_EQ(own.header("access-control-allow-origin"), localhost_origin());
  const auto foreign = post_too_much("http://evil.example");
  EXPECT_EQ(foreign.status, 413);
  EXPECT_EQ(foreign.header("access-control-allow-origin"), "");
}

TEST_F(Cors, RejectsForeignOrigin) {
  for (const std::string origin : {"http://evil.example", "null", "http://127.0.0.1:1"}) {
    const auto preflight = round_trip("OPTIONS", kAccounts + "LogIn",
                                      {{"Origin", origin}, {"Access-Control-Request-Method", "POST"}});
    EXPECT_EQ(preflight.status, 403);
    EXPECT_EQ(preflight.header("access-control-allow-origin"), "");
    const auto reply = post_json(kAccounts + "CreateAccount", R"({"name":"eve","password":"password one"})",
                                 {}, {{"Origin", origin}});
    EXPECT_EQ(reply.status, 403);
    EXPECT_EQ(reply.header("access-control-allow-origin"), "");
  }
  EXPECT_EQ(api_.node.writes(), 0U);
}

TEST_F(Cors, RejectsDnsRebindingHost) {
  const auto reply = post_json(kAccounts + "CreateAccount", R"({"name":"eve","password":"password one"})", {},
                               {{"Host", "evil.example:8080"}, {"Origin", "http://evil.example:8080"}});
  EXPECT_EQ(reply.status, 421);
  EXPECT_THAT(reply.body, HasSubstr("--advertise-http"));
  EXPECT_EQ(api_.node.writes(), 0U);
  EXPECT_EQ(round_trip("GET", "/", {{"Host", "evil.example"}}).status, 421);
  for (const char* page : {"/healthz", "/readyz", "/metrics"}) {
    EXPECT_EQ(round_trip("GET", page, {{"Host", "evil.example"}}).status, 200)
        << "health probes may use any host name";
  }
}

}  // namespace
}  // namespace parley::test
