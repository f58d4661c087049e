// Tests unary Connect calls over a real socket: both codecs, the header rules and the error responses. It
// also covers /healthz, /readyz and /metrics.
#include <google/protobuf/util/json_util.h>
#include <sodium.h>

#include "base/limits.h"
#include "base/text/prometheus_text.h"
#include "parley/v1/api.pb.h"
#include "tests/gateway/gateway_fixture.h"
#include "tests/gateway/raw_http2.h"
#include "tests/service/stub_node.h"

namespace parley::test {
namespace {

using parley::testing::wait_until;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

class Connect : public GatewayFixture {
 protected:
  // Extracts the ErrorInfo from an error response, and checks that the body has Connect's JSON error format.
  static v1::ErrorInfo error_info_of(const HttpReply& reply) {
    const std::string prefix = R"("details":[{"type":"parley.v1.ErrorInfo","value":")";
    const auto begin = reply.body.find(prefix);
    EXPECT_NE(begin, std::string::npos) << reply.body;
    EXPECT_EQ(reply.header("content-type"), kJson);
    v1::ErrorInfo info;
    if (begin == std::string::npos) {
      return info;
    }
    const auto end = reply.body.find('"', begin + prefix.size());
    const std::string text = reply.body.substr(begin + prefix.size(), end - begin - prefix.size());
    std::string bytes(text.size(), '\0');
    std::size_t size = 0;
    EXPECT_EQ(
        sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), text.data(),
                          text.size(), nullptr, &size, nullptr, sodium_base64_VARIANT_ORIGINAL_NO_PADDING),
        0)
        << "unpadded base64: " << text;
    bytes.resize(size);
    EXPECT_TRUE(info.ParseFromString(bytes));
    return info;
  }
};

TEST_F(Connect, CreatesAccountAndSendsMessageInJson) {
  const auto created =
      post_json(kAccounts + "CreateAccount", R"({"name":"alice","password":"password one"})");
  ASSERT_EQ(created.status, 200) << created.body;
  EXPECT_EQ(created.header("content-type"), kJson);
  EXPECT_EQ(created.header("cache-control"), "no-store") << "the response contains a token";
  v1::CreateAccountResponse account;
  ASSERT_TRUE(google::protobuf::util::JsonStringToMessage(created.body, &account).ok());
  const auto sent = post_json(kMessages + "SendMessage", R"({"recipient":"alice","body":"h\u00e9llo"})",
                              "Bearer " + account.token());
  ASSERT_EQ(sent.status, 200) << sent.body;
  EXPECT_THAT(sent.body, HasSubstr("\"body\":\"h\xc3\xa9llo\""));
  EXPECT_THAT(sent.body, HasSubstr("\"senderId\":\"" + std::to_string(account.account().id()) + "\""))
      << "64-bit integers are strings";
  EXPECT_THAT(sent.body, HasSubstr("\"position\":\""));
}

TEST_F(Connect, CreatesAccountInProtobuf) {
  v1::CreateAccountRequest create;
  create.set_name("alice");
  create.set_password("password one");
  const auto created =
      round_trip("POST", kAccounts + "CreateAccount", {{"Content-Type", kProto}}, create.SerializeAsString());
  ASSERT_EQ(created.status, 200) << created.body;
  EXPECT_EQ(created.header("content-type"), kProto);
  v1::CreateAccountResponse account;
  ASSERT_TRUE(account.ParseFromString(created.body));
  EXPECT_EQ(account.account().name(), "alice");
}

TEST_F(Connect, JsonIncludesZeroValuesAndEmptyLists) {
  const User alice = api_.create_account("alice");
  const auto counts = post_json(kMessages + "GetUnreadCounts", "{}", alice.authorization());
  EXPECT_THAT(counts.body, HasSubstr(R"("counts":[])"));
  EXPECT_THAT(counts.body, HasSubstr(R"("total":"0")"));
}

TEST_F(Connect, UnknownFieldsAreIgnored) {
  const User alice = api_.create_account("alice");
  const auto reply =
      post_json(kAccounts + "GetAccount", R"({"name":"alice","later":{"a":[1]}})", alice.authorization());
  EXPECT_EQ(reply.status, 200) << reply.body;
}

TEST_F(Connect, ErrorBodyIsJsonForBothCodecs) {
  const User alice = api_.create_account("alice");
  v1::SendMessageRequest send;
  send.set_recipient("nobody");
  send.set_body("hello");
  const auto proto = round_trip("POST", kMessages + "SendMessage",
                                {{"Content-Type", kProto}, {"Authorization", alice.authorization()}},
                                send.SerializeAsString());
  const auto json =
      post_json(kMessages + "SendMessage", R"({"recipient":"nobody","body":"hello"})", alice.authorization());
  for (const auto& reply : {proto, json}) {
    EXPECT_EQ(reply.status, 404);
    EXPECT_THAT(reply.body, StartsWith(R"({"code":"not_found","message":"Recipient does not exist.")"));
    const auto info = error_info_of(reply);
    EXPECT_EQ(info.outcome(), v1::OUTCOME_REFUSED);
    EXPECT_FALSE(info.reason().empty());
    EXPECT_NE(info.position(), 0U) << "the refusal was decided in the log";
  }
}

struct CodeMapping {
  base::Code code;
  std::string name;
  int status;
};

TEST_F(Connect, MapsEveryErrorCodeToConnectNameAndHttpStatus) {
  const User alice = api_.create_account("alice");
  using base::Code;
  for (const CodeMapping& row :
       std::initializer_list<CodeMapping>{{Code::cancelled, "canceled", 499},
                                          {Code::unknown, "unknown", 500},
                                          {Code::invalid_argument, "invalid_argument", 400},
                                          {Code::deadline_exceeded, "deadline_exceeded", 504},
                                          {Code::not_found, "not_found", 404},
                                          {Code::already_exists, "already_exists", 409},
                                          {Code::permission_denied, "permission_denied", 403},
                                          {Code::resource_exhausted, "resource_exhausted", 429},
                                          {Code::failed_precondition, "failed_precondition", 400},
                                          {Code::aborted, "aborted", 409},
                                          {Code::out_of_range, "out_of_range", 400},
                                          {Code::unimplemented, "unimplemented", 501},
                                          {Code::internal, "internal", 500},
                                          {Code::unavailable, "unavailable", 503},
                                          {Code::data_loss, "data_loss", 500},
                                          {Code::unauthenticated, "unauthenticated", 401}}) {
    api_.node.refuse_writes(base::outcome_unknown(row.code, "PLANTED", "A \"quoted\"\nreason\x01."));
    const auto reply =
        post_json(kMessages + "SendMessage", R"({"recipient":"alice","body":"x"})", alice.authorization());
    EXPECT_EQ(reply.status, row.status) << row.name;
    EXPECT_THAT(reply.body, StartsWith("{\"code\":\"" + row.name +
                                       "\",\"message\":\"A \\\"quoted\\\"\\nreason\\u0001.\""));
    EXPECT_EQ(error_info_of(reply).outcome(), v1::OUTCOME_UNKNOWN);
  }
}

TEST_F(Connect, UnsupportedContentTypeReturns415) {
  for (const std::string type :
       {"", "text/plain", "application/json; charset=latin1", "application/connect+json", "application/grpc",
        "application/x-www-form-urlencoded"}) {
    const auto reply = round_trip("POST", kAccounts + "LogIn", {{"Content-Type", type}}, "{}");
    EXPECT_EQ(reply.status, 415) << type;
    EXPECT_THAT(reply.header("accept-post"), HasSubstr(kJson));
  }
  EXPECT_EQ(round_trip("POST", kMessages + "Watch", {{"Content-Type", kJson}}, "{}").status, 415);
  EXPECT_EQ(
      round_trip("POST", kAccounts + "LogIn", {{"Content-Type", "Application/JSON; charset=UTF-8"}}, "{}")
          .status,
      400)
      << "the content type is valid, but the name is not";
}

TEST_F(Connect, NonPostRequestReturns405AndWritesNothing) {
  // The request is valid except for its HTTP method. The message is both in the body and in the query, where
  // Connect puts the message of a GET request.
  const std::string target = kAccounts +
                             "CreateAccount?connect=v1&encoding=json&message="
                             "%7B%22name%22%3A%22alice%22%2C%22password%22%3A%22password%20one%22%7D";
  const std::string body = R"({"name":"alice","password":"password one"})";
  for (const char* verb : {"GET", "HEAD", "PUT", "DELETE", "PATCH", "TRACE"}) {
    const auto reply = round_trip(verb, target, {{"Content-Type", kJson}}, body);
    EXPECT_EQ(reply.status, 405) << verb;
    EXPECT_EQ(reply.header("allow"), "POST");
  }
  EXPECT_EQ(api_.node.writes(), 0U);
  // Writes are asynchronous, so also check that the name is still free and that only the POST writes.
  const auto created = post_json(target, body);
  EXPECT_EQ(created.status, 200) << created.body;
  EXPECT_EQ(api_.node.writes(), 1U);
}

TEST_F(Connect, UnknownMethodOrPathReturns404) {
  const auto reply = post_json(kMessages + "Absent", "{}");
  EXPECT_EQ(reply.status, 404);
  EXPECT_EQ(error_info_of(reply).reason(), "NO_SUCH_METHOD");
  EXPECT_EQ(post_json("/parley.v1.Absent/SendMessage", "{}").status, 404);
  EXPECT_EQ(post_json("/parley.v1.MessageService", "{}").status, 404);
  EXPECT_EQ(round_trip("GET", "/nothing").status, 404);
}

TEST_F(Connect, MalformedJsonGetsDescriptiveError) {
  for (const std::string body : {"", "{", "[]", "\"text\"", R"({"name":1})", R"({"name":"a"}x)", "\x01\x02",
                                 R"({"name":["a"]})", "null"}) {
    const auto reply = post_json(kAccounts + "LogIn", body);
    EXPECT_EQ(reply.status, 400) << body << reply.body;
    EXPECT_THAT(reply.body, HasSubstr("\"code\":\"invalid_argument\"")) << body;
  }
  const auto broken = post_json(kAccounts + "LogIn", "{");
  EXPECT_THAT(broken.body, HasSubstr("The JSON cannot be parsed as parley.v1.LogInRequest"));
  const std::string deep(2'000, '[');
  EXPECT_EQ(post_json(kAccounts + "LogIn", R"({"x":)" + deep).status, 400);
}

TEST_F(Connect, RejectsInvalidUtf8) {
  const auto json = post_json(kAccounts + "LogIn", "{\"name\":\"\xff\"}");
  EXPECT_EQ(json.status, 400);
  EXPECT_EQ(error_info_of(json).reason(), "INVALID_UTF8");
  const auto proto = round_trip("POST", kAccounts + "LogIn", {{"Content-Type", kProto}}, "\x0a\x01\xff");
  EXPECT_EQ(proto.status, 400);
  EXPECT_EQ(error_info_of(proto).reason(), "INVALID_UTF8");
  EXPECT_EQ(error_info_of(proto).field(), "name");
  const auto half = post_json(kAccounts + "LogIn", R"({"name":"\ud800","password":"x"})");
  EXPECT_EQ(half.status, 400) << "half of a surrogate pair: " << half.body;
}

TEST_F(Connect, TimeoutHeaderMustHaveOneToTenDigits) {
  const User alice = api_.create_account("alice");
  for (const std::string text : {"", "x", "-1", "12345678901", "1.5", " ", "1 2", "+1"}) {
    const auto reply = post_json(kAccounts + "GetAccount", R"({"name":"alice"})", alice.authorization(),
                                 {{"Connect-Timeout-Ms", text}});
    EXPECT_EQ(reply.status, 400) << "'" << text << "' " << reply.body;
    EXPECT_EQ(error_info_of(reply).reason(), "INVALID_TIMEOUT");
  }
  for (const std::string text : {"60000", "9999999999", "0000060000"}) {
    EXPECT_EQ(post_json(kAccounts + "GetAccount", R"({"name":"alice"})", alice.authorization(),
                        {{"Connect-Timeout-Ms", text}})
                  .status,
              200)
        << text;
  }
  EXPECT_EQ(post_json(kAccounts + "GetAccount", R"({"name":"alice"})", alice.authorization(),
                      {{"Connect-Timeout-Ms", "0"}})
                .status,
            504);
}

TEST_F(Connect, RejectsUnsupportedProtocolVersionAndCompression) {
  EXPECT_EQ(
      error_info_of(post_json(kAccounts + "LogIn", "{}", {}, {{"Connect-Protocol-Version", "2"}})).reason(),
      "PROTOCOL_VERSION");
  const auto compressed = post_json(kAccounts + "LogIn", "{}", {}, {{"Content-Encoding", "br"}});
  EXPECT_EQ(compressed.status, 501);
  EXPECT_EQ(error_info_of(compressed).reason(), "COMPRESSION");
  const User alice = api_.create_account("alice");
  EXPECT_EQ(post_json(kAccounts + "GetAccount", R"({"name":"alice"})", alice.authorization(),
                      {{"Connect-Protocol-Version", "1"}, {"Content-Encoding", "identity"}})
                .status,
            200);
}

TEST_F(Connect, RejectsAdminOperationsOverTheNetwork) {
  for (const char* method : {"AddNode", "RemoveNode", "ReplaceNode", "TransferLeadership", "VerifyNodes"}) {
    const auto reply = post_json(kCluster + method, "{}",
                                 api_.create_account("x" + std::to_string(method[2])).authorization());
    EXPECT_EQ(reply.status, 403) << method;
    EXPECT_THAT(reply.body, HasSubstr("permission_denied"));
  }
}

TEST_F(Connect, RoutesEveryUnaryMethodByName) {
  for (const auto& method : service::methods()) {
    if (method.kind != service::MethodKind::unary) {
      continue;
    }
    const std::string path = "/" + std::string(method.service) + "/" + std::string(method.name);
    const auto reply = post_json(path, "{}");
    EXPECT_EQ(reply.status == 200, test::accepts_empty_anonymous_call(method)) << path << " without a token";
    EXPECT_TRUE(reply.status == 200 || !error_info_of(reply).reason().empty()) << path;
  }
}

TEST_F(Connect, WriteThatReachedTheNodeCompletesAfterHttp1ClientCloses) {
  const User alice = api_.create_account("alice");
  const auto before = api_.node.writes();
  api_.node.hold_requests(true);
  {
    auto connection = connect();
    ASSERT_TRUE(connection.request("POST", kMessages + "SendMessage",
                                   {{"Content-Type", kJson}, {"Authorization", alice.authorization()}},
                                   R"({"recipient":"alice","body":"still sent"})"));
    ASSERT_TRUE(wait_until([&] { return api_.node.held_count() > 0; }));
  }
  api_.node.hold_requests(false);
  EXPECT_TRUE(wait_until([&] { return api_.node.writes() == before + 1; }));
}

// This test needs HTTP/2. Over HTTP/1.1, the gateway does not read from the connection during a unary call,
// and so cannot notice a disconnect before it responds. ChangePassword reads the state before it writes. The
// test holds that read, so that the write begins only after the gateway has noticed the disconnect.
TEST_F(Connect, Http2DisconnectDoesNotCancelWrite) {
  const User alice = api_.create_account("alice");
  const auto before = api_.node.writes();
  api_.node.hold_requests(true);
  {
    const RawHttp2 client(port());
    client.request(
        1, kAccounts + "ChangePassword",
        {{"content-type", kJson}, {"authorization", alice.authorization()}, {"connect-timeout-ms", "60000"}},
        R"({"password":"password one","newPassword":"password two"})");
    ASSERT_TRUE(wait_until([&] { return api_.node.held_count() > 0; }));
  }
  // Wait until the only open connection is the one that fetches the metrics.
  auto scraper = connect();
  EXPECT_TRUE(wait_until(
      [&] { return scraper.round_trip("GET", "/metrics").body.contains("parley_http_connections 1\n"); }));
  api_.node.hold_requests(false);
  EXPECT_TRUE(wait_until([&] { return api_.node.writes() == before + 1; }));
}

class OverdueCall : public GatewayFixture {
 protected:
  OverdueCall() : GatewayFixture({.overdue_call_grace = std::chrono::milliseconds(0)}) {}
};

TEST_F(OverdueCall, FailsWhileTheNodeHangsAndItsLateResponseIsDropped) {
  const User alice = api_.create_account("alice");
  const User bob = api_.create_account("bob");
  const auto headers = [](const User& user, const char* timeout_ms) {
    return Headers{
        {"Content-Type", kJson}, {"Authorization", user.authorization()}, {"Connect-Timeout-Ms", timeout_ms}};
  };
  auto connection = connect();
  api_.node.hold_requests(true);
  const HttpReply overdue =
      connection.round_trip("POST", kMessages + "ListConversations", headers(alice, "500"), "{}");
  ASSERT_EQ(overdue.status, 504);
  EXPECT_THAT(overdue.body, HasSubstr("did not finish the call in time"));

  // The node continues while the connection's next call is waiting. That call must get its own response.
  const auto held_before = api_.node.held_count();
  ASSERT_TRUE(
      connection.request("POST", kAccounts + "GetAccount", headers(bob, "60000"), R"({"name":"bob"})"));
  ASSERT_TRUE(wait_until([&] { return api_.node.held_count() > held_before; }));
  api_.node.hold_requests(false);
  EXPECT_THAT(connection.read_reply().value_or(HttpReply{}).body, HasSubstr("bob"));
}

// Returns the next DATA frame, or an empty frame if the connection ends first.
RawHttp2::Frame next_data_frame(const RawHttp2& client) {
  auto frame = client.receive();
  while (frame && frame->type != RawHttp2::Type::data) {
    frame = client.receive();
  }
  return frame.value_or(RawHttp2::Frame{});
}

TEST_F(Connect, DuringStartupGrpcCallsWait) {
  const auto starting = gateway::Gateway::listen({.listen = {"127.0.0.1", 0}, .advertise = {}, .limits = {}});
  ASSERT_TRUE(starting);
  const RawHttp2 client((*starting)->port());
  v1::LogInRequest log_in;
  log_in.set_name("alice");
  log_in.set_password(api_.create_account("alice").password);
  client.request(1, kAccounts + "LogIn", {{"content-type", "application/grpc"}, {"te", "trailers"}},
                 as_envelope(log_in.SerializeAsString()));
  // The health check follows the LogIn call on the same connection, so the health check's response shows that
  // the LogIn call has arrived.
  client.request(3, "/healthz", {});
  ASSERT_EQ(next_data_frame(client).stream, 3U);
  (*starting)->serve(*api_.service, api_.node, metrics_);
  const auto response = next_data_frame(client);
  EXPECT_EQ(response.stream, 1U);
  EXPECT_THAT(response.payload, HasSubstr("alice"));
}

TEST_F(Connect, CallWhoseDeadlinePassesDuringStartupIsNotExecuted) {
  constexpr std::chrono::milliseconds kTimeout{200};
  const auto starting = gateway::Gateway::listen({.listen = {"127.0.0.1", 0}, .advertise = {}, .limits = {}});
  ASSERT_TRUE(starting);
  const RawHttp2 client((*starting)->port());
  client.request(1, kAccounts + "LogIn",
                 {{"content-type", kJson}, {"connect-timeout-ms", std::to_string(kTimeout.count())}},
                 R"({"name":"alice","password":")" + api_.create_account("alice").password + R"("})");
  client.request(3, "/healthz", {});
  ASSERT_EQ(next_data_frame(client).stream, 3U);  // The LogIn call has arrived too.
  const auto expires_at = std::chrono::steady_clock::now() + kTimeout;
  ASSERT_TRUE(wait_until([&] { return std::chrono::steady_clock::now() > expires_at; }));
  const auto writes_before = api_.node.writes();
  (*starting)->serve(*api_.service, api_.node, metrics_);
  EXPECT_THAT(next_data_frame(client).payload, HasSubstr("This node is starting"));
  EXPECT_EQ(api_.node.writes(), writes_before);
}

TEST_F(Connect, WaitingForStartupDoesNotExtendTheDeadline) {
  const User alice = api_.create_account("alice");
  const auto starting = gateway::Gateway::listen({.listen = {"127.0.0.1", 0}, .advertise = {}, .limits = {}});
  ASSERT_TRUE(starting);
  const RawHttp2 client((*starting)->port());
  const auto sent_at = std::chrono::steady_clock::now();
  client.request(
      1, kMessages + "SendMessage",
      {{"content-type", kJson}, {"authorization", alice.authorization()}, {"connect-timeout-ms", "20000"}},
      R"({"recipient":"alice","body":"hello"})");
  client.request(3, "/healthz", {});
  ASSERT_EQ(next_data_frame(client).stream, 3U);  // The SendMessage call has arrived too.
  const auto arrived_by = std::chrono::steady_clock::now();
  (*starting)->serve(*api_.service, api_.node, metrics_);
  ASSERT_THAT(next_data_frame(client).payload, HasSubstr("hello"));
  EXPECT_GE(api_.node.last_write_deadline(), sent_at + std::chrono::seconds(20));
  EXPECT_LE(api_.node.last_write_deadline(), arrived_by + std::chrono::seconds(20));
}

TEST_F(Connect, HalfClosedClientStillGetsResponse) {
  auto connection = connect();
  ASSERT_TRUE(connection.request("GET", "/healthz", {}));
  connection.finish_sending();
  EXPECT_EQ(connection.read_reply().value_or(HttpReply{}).status, 200);
}

TEST_F(Connect, EveryResponseHasSecurityHeaders) {
  for (const auto& reply : {round_trip("GET", "/healthz"), round_trip("GET", "/nothing"),
                            post_json(kAccounts + "LogIn", "{}"), post_json(kAccounts + "Absent", "{}")}) {
    EXPECT_THAT(reply.header("date"), ::testing::EndsWith(" GMT"));
    EXPECT_EQ(reply.header("x-content-type-options"), "nosniff");
    EXPECT_EQ(reply.header("referrer-policy"), "no-referrer");
    EXPECT_EQ(reply.header("cross-origin-opener-policy"), "same-origin");
    EXPECT_THAT(reply.header("content-security-policy"), HasSubstr("default-src 'none'"));
    EXPECT_THAT(reply.header("content-security-policy"), HasSubstr("frame-ancestors 'none'"));
  }
}

// A stub node that implements only status(). It reports no cluster, no majority and a full disk.
class UnreadyNode : public StubNode {
 public:
  [[nodiscard]] node::NodeStatus status() const override {
    node::NodeStatus status;
    status.trouble = "the disk is \"full\"";
    return status;
  }
};

TEST_F(Connect, ReadyzListsReasonsWhenNodeIsNotReady) {
  UnreadyNode unready;
  auto gateway = *gateway::Gateway::listen({.listen = {"127.0.0.1", 0}, .advertise = {}, .limits = {}});
  gateway->serve(*api_.service, unready, metrics_);
  HttpConnection connection("127.0.0.1", gateway->port());
  const auto reply = connection.round_trip("GET", "/readyz");
  EXPECT_EQ(reply.status, 503);
  EXPECT_EQ(reply.body,
            R"({"ready":false,"reasons":["no cluster yet: waiting for the other nodes",)"
            R"("this node has not reached a majority since it started","the disk is \"full\""]})");
  EXPECT_EQ(connection.round_trip("GET", "/healthz").status, 200);
}

TEST_F(Connect, MetricsCountRequestsAndStreams) {
  const User alice = api_.create_account("alice");
  EXPECT_EQ(post_json(kAccounts + "GetAccount", R"({"name":"alice"})", alice.authorization()).status, 200);
  EXPECT_EQ(post_json(kAccounts + "GetAccount", R"({"name":"bob"})", alice.authorization()).status, 404);
  auto watching = connect();
  begin_stream(watching, kMessages + "Watch", alice, kStreamJson, "{}");
  ASSERT_TRUE(watching.read_envelope());
  const auto reply = round_trip("GET", "/metrics");
  EXPECT_EQ(reply.status, 200);
  EXPECT_THAT(reply.header("content-type"), StartsWith("text/plain; version=0.0.4"));
  for (const char* line :
       {"parley_requests_total{code=\"ok\",method=\"GetAccount\"} 1",
        "parley_requests_total{code=\"not_found\",method=\"GetAccount\"} 1",
        "parley_request_duration_seconds_count{method=\"GetAccount\"} 2", "parley_role{role=\"leader\"} 1",
        "parley_role{role=\"follower\"} 0", "parley_term 1", "parley_http_streams 1", "parley_open_streams 1",
        "parley_http_connections ", "parley_http_answers_total{status=\"404\"} 1",
        "parley_build_info{version=\"1.2.3\"} 1", "# TYPE parley_acknowledged_writes_total counter",
        "parley_calls_in_flight 0"}) {
    EXPECT_THAT(reply.body, HasSubstr(line));
  }
  EXPECT_GT(base::find_metric(reply.body, "process_resident_memory_bytes"), 1e6);
  EXPECT_THAT(reply.body, Not(HasSubstr("alice")));
}

TEST_F(Connect, ServesHealthzAndReadyz) {
  EXPECT_EQ(round_trip("GET", "/healthz").body, R"({"alive":true})");
  const auto ready = round_trip("GET", "/readyz");
  EXPECT_EQ(ready.status, 200);
  EXPECT_EQ(ready.body, R"({"ready":true,"reasons":[]})");
  EXPECT_EQ(round_trip("POST", "/healthz").status, 405);
  const auto head = connect().round_trip("HEAD", "/healthz");
  EXPECT_EQ(head.status, 200);
  EXPECT_TRUE(head.body.empty());
}

}  // namespace
}  // namespace parley::test
