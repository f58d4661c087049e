// Tests POST /hooks/TOKEN: the responses that docs/webhooks.md lists, and the retries during an election.
#include <fmt/format.h>

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <string>

#include "gateway/server/https_redirect_on_tls_port.h"
#include "gateway/web/incoming_hooks.h"
#include "tests/gateway/gateway_fixture.h"
#include "tests/gateway/raw_http2.h"
#include "tests/service/room_fixture.h"

namespace parley::test {
namespace {

using parley::testing::wait_until;

class HookUrl : public GatewayFixture {
 public:
  static constexpr std::string_view kPayload = R"({"text":"hello"})";

  // The default timeout is long, so that a busy machine cannot make a post give up.
  explicit HookUrl(const gateway::GatewayLimits& limits = {.hook_timeout = std::chrono::seconds(50)})
      : GatewayFixture(limits) {
    room = as_admin<v1::CreateRoomResponse>("name: 'ops'").room_id();
    bot_and_room = fmt::format("bot_id: {} room_id: {} ",
                               as_admin<v1::CreateBotResponse>("name: 'ci'").position(), room);
    as_admin<v1::SetBotRoomResponse>(bot_and_room);
    hook = as_admin<v1::CreateHookResponse>(bot_and_room + "kind: HOOK_KIND_INCOMING");
    path = "/hooks/" + hook.secret();
  }

  // Calls the API method that returns `Response`, such as CreateRoom for CreateRoomResponse. `text` is the
  // request in protobuf's text format.
  template <class Response>
  Response as_admin(const std::string& text) {
    const std::string& type = Response::descriptor()->name();
    const std::string method = type.substr(0, type.rfind("Response"));
    const auto bytes = api_.call_raw(Api::service_of_method(method), method, request_from_text(method, text),
                                     ann.authorization());
    Response response;
    EXPECT_TRUE(bytes && response.ParseFromString(*bytes)) << method;
    return response;
  }

  [[nodiscard]] int message_count() {
    return as_admin<v1::ListMessagesResponse>(fmt::format("conversation_id: {}", room)).messages_size();
  }

  // Checks the headers that all responses share, and returns "STATUS BODY".
  [[nodiscard]] std::string summary(const HttpReply& reply) const {
    EXPECT_EQ(reply.header("content-type"), "text/plain");
    EXPECT_EQ(reply.header("parley-error").empty(), reply.status == 200);
    EXPECT_FALSE(reply.header("parley-error").contains(hook.secret()));
    EXPECT_EQ(reply.header("retry-after"), reply.status == 503 ? "1" : "");
    EXPECT_EQ(reply.header("access-control-allow-origin"), "");
    return fmt::format("{} {}", reply.status, reply.body);
  }

  [[nodiscard]] std::string post(std::string_view body = kPayload, const Headers& headers = {}) const {
    return summary(round_trip("POST", path, headers, body));
  }

  void set_has_leader(bool has_leader) {
    const auto no_leader = base::refused(base::NodeProblem::no_leader, "There is no leader.");
    api_.node.refuse_writes(has_leader ? std::nullopt : std::optional(no_leader));
    api_.node.adjust_status(
        [has_leader](node::NodeStatus& status) { status.leader = base::NodeId(has_leader ? 1U : 0U); });
  }

  // Starts a post while there is no leader, and returns once its first attempt has failed.
  void start_waiting_post(const HttpConnection& connection) {
    set_has_leader(false);
    EXPECT_TRUE(connection.request("POST", path, {}, kPayload));
    EXPECT_TRUE(wait_until([this] { return !api_.integrations.posts().empty(); }));
  }

  const User ann = api_.create_account("ann");
  std::uint64_t room = 0;
  std::string bot_and_room;
  v1::CreateHookResponse hook;
  std::string path;
};

TEST_F(HookUrl, AcceptsWhatSendersSend) {
  EXPECT_EQ(post(), "200 ok");
  EXPECT_EQ(
      post("payload=%7B%22text%22%3A%22a+b%22%7D", {{"Content-Type", "application/x-www-form-urlencoded"}}),
      "200 ok");
  EXPECT_EQ(post(kPayload, {{"Origin", "https://elsewhere.example"}, {"Authorization", "Basic abc"}}),
            "200 ok");
  EXPECT_EQ(summary(round_trip("POST", path + "/?source=ci", {}, kPayload)), "200 ok");
  auto connection = connect();
  connection.send(fmt::format("POST {} HTTP/1.1\r\nHost: unknown.example\r\nContent-Length: {}\r\n\r\n{}",
                              path, kPayload.size(), kPayload));
  EXPECT_EQ(summary(connection.read_reply().value_or(HttpReply())), "200 ok");
  EXPECT_EQ(message_count(), 5);

  const std::string metrics = round_trip("GET", "/metrics").body;
  EXPECT_TRUE(metrics.contains(R"(parley_requests_total{code="ok",method="PostToHook"} 5)"));
  EXPECT_FALSE(metrics.contains(hook.secret()));
}

TEST_F(HookUrl, WorksOverHttp2) {
  const RawHttp2 client(port());
  client.request(1, path, {}, std::string(kPayload));
  auto frame = client.receive();
  while (frame && frame->type != RawHttp2::Type::data) {
    frame = client.receive();
  }
  ASSERT_TRUE(frame);
  EXPECT_EQ(frame->payload, "ok");
}

TEST_F(HookUrl, RefusesBadRequestsWithoutWriting) {
  const std::uint64_t writes = api_.node.writes();
  EXPECT_EQ(post(""), "400 invalid_payload");
  EXPECT_EQ(post(R"({"text":)" + std::string(500'000, '[')), "400 invalid_payload");
  EXPECT_EQ(post(R"({"attachments":7})"), "400 invalid_attachments");
  EXPECT_EQ(post(R"({"blocks":7})"), "400 invalid_blocks");
  EXPECT_EQ(post("{}"), "400 no_text");
  EXPECT_EQ(post(kPayload, {{"Idempotency-Key", std::string(256, 'k')}}), "400 invalid_payload");
  EXPECT_EQ(post(kPayload, {{"Idempotency-Key", "caf\xe9"}}), "400 invalid_payload");
  for (const std::string& target :
       {std::string("/hooks/"), path + "/more", "/hooks/" + std::string(32, '0')}) {
    EXPECT_EQ(summary(round_trip("POST", target, {}, kPayload)), "404 no_service") << target;
  }
  const HttpReply to_get = round_trip("GET", path);
  EXPECT_EQ(summary(to_get), "405 invalid_method");
  EXPECT_EQ(to_get.header("allow"), "POST");

  // Both bodies are too large, but different checks reject them. The service rejects the first after reading
  // it. The HTTP layer rejects the second by its Content-Length alone.
  EXPECT_EQ(post(std::string(base::kMaxRequestBytes + 1, ' ')), "413 invalid_payload");
  auto connection = connect();
  connection.send(
      fmt::format("POST {} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9000000\r\n\r\n", path));
  EXPECT_EQ(summary(connection.read_reply().value_or(HttpReply())), "413 invalid_payload");
  EXPECT_EQ(api_.node.writes(), writes);
}

TEST_F(HookUrl, SaysWhyTheHookCannotPost) {
  const std::string hook_field = fmt::format("hook_id: {} ", hook.position());
  as_admin<v1::UpdateHookResponse>(hook_field + "enabled: false");
  EXPECT_EQ(post(), "403 action_prohibited");
  as_admin<v1::UpdateHookResponse>(hook_field + "enabled: true");
  as_admin<v1::SetBotRoomResponse>(bot_and_room + "remove: true");
  EXPECT_EQ(post(), "404 channel_not_found");
  as_admin<v1::SetBotRoomResponse>(bot_and_room);
  as_admin<v1::UpdateRoomResponse>(fmt::format("room_id: {} archived: true", room));
  EXPECT_EQ(post(), "410 channel_is_archived");
  as_admin<v1::DeleteHookResponse>(hook_field);
  EXPECT_EQ(post(), "404 no_service");
  EXPECT_EQ(message_count(), 0);
}

TEST_F(HookUrl, AnIdempotencyKeyPostsOnce) {
  const Headers key = {{"Idempotency-Key", "build-17"}};
  EXPECT_EQ(post(kPayload, key), "200 ok");
  EXPECT_EQ(post(kPayload, key), "200 ok");
  EXPECT_EQ(post(R"({"text":"other"})", key), "422 idempotency_key_reused");
  EXPECT_EQ(message_count(), 1);
}

TEST_F(HookUrl, OverloadIsA503SoThatAlertmanagerRetries) {
  as_admin<v1::SetRateLimitsResponse>("bots { per_minute: 1 }");
  EXPECT_EQ(post(), "200 ok");
  EXPECT_EQ(post(), "503 rate_limited");
  api_.node.refuse_writes(
      base::refused(base::Code::resource_exhausted, "DISK_FULL", "Full.\r\nInjected: é "));
  const HttpReply reply = round_trip("POST", path, {}, kPayload);
  EXPECT_EQ(summary(reply), "503 service_unavailable");
  EXPECT_EQ(reply.header("injected"), "");
}

TEST_F(HookUrl, ALostResultIsRetriedWithoutPostingTwice) {
  api_.node.lose_next_reply();
  EXPECT_EQ(post(), "200 ok");
  EXPECT_EQ(api_.integrations.posts().size(), 2U);
  EXPECT_EQ(message_count(), 1);
}

// A sender may conclude from any error other than 503 that nothing was posted. Here the node's first attempt
// posts the message, but its result is lost. The hook is then deleted, so the node's retry is refused. The
// node must report that refusal as 503 and not as 404.
TEST_F(HookUrl, ARefusedRetryIsA503IfTheFirstAttemptMayHavePosted) {
  api_.node.adjust_status([](node::NodeStatus& status) { status.leader = base::NodeId(); });
  api_.node.lose_next_reply();
  auto connection = connect();
  ASSERT_TRUE(connection.request("POST", path, {}, kPayload));
  ASSERT_TRUE(wait_until([this] { return message_count() == 1; }));
  as_admin<v1::DeleteHookResponse>(fmt::format("hook_id: {}", hook.position()));
  set_has_leader(true);
  EXPECT_EQ(summary(connection.read_reply().value_or(HttpReply())), "503 service_unavailable");
  EXPECT_EQ(post(), "404 no_service");
}

TEST_F(HookUrl, APostWaitsForAnElection) {
  auto connection = connect();
  start_waiting_post(connection);
  set_has_leader(true);
  EXPECT_EQ(summary(connection.read_reply().value_or(HttpReply())), "200 ok");
  EXPECT_EQ(message_count(), 1);
}

TEST_F(HookUrl, AWaitingPostGetsAResponseAtShutdown) {
  auto connection = connect();
  start_waiting_post(connection);
  auto stopped = std::async(std::launch::async, [this] { gateway_->stop(std::chrono::seconds(30)); });
  EXPECT_EQ(summary(connection.read_reply().value_or(HttpReply())), "503 service_unavailable");
  connection.finish_sending();
  stopped.get();
}

class HookUrlWithShortTimeout : public HookUrl {
 public:
  HookUrlWithShortTimeout() : HookUrl({.hook_timeout = std::chrono::milliseconds(300)}) {}
};

TEST_F(HookUrlWithShortTimeout, GivesUpIfNoLeaderIsElected) {
  set_has_leader(false);
  EXPECT_EQ(post(), "503 service_unavailable");
  EXPECT_LE(api_.integrations.posts().size(), 1U) << "there is no second attempt without a leader";
}

class HookUrlWithOneWaitingPost : public HookUrl {
 public:
  HookUrlWithOneWaitingPost()
      : HookUrl({.hook_timeout = std::chrono::seconds(50), .max_waiting_hook_posts = 1}) {}
};

TEST_F(HookUrlWithOneWaitingPost, RefusesFurtherPostsAtOnce) {
  auto first = connect();
  start_waiting_post(first);
  auto second = connect();
  ASSERT_TRUE(second.request("POST", path, {}, kPayload));
  ASSERT_TRUE(
      wait_until([this] { return round_trip("GET", "/metrics").body.contains(R"({status="503"} 1)"); }));
  set_has_leader(true);
  EXPECT_EQ(
      first.read_reply().value_or(HttpReply()).status + second.read_reply().value_or(HttpReply()).status,
      200 + 503);
  EXPECT_EQ(message_count(), 1);
}

// An Exchange without a connection, which records the status of its response.
class StatusRecordingExchange final : public gateway::Exchange {
 public:
  [[nodiscard]] gateway::ClientId client() const override { return gateway::ClientId(1); }
  [[nodiscard]] bool is_operator() const override { return false; }
  [[nodiscard]] std::string remote_host() const override { return "127.0.0.1"; }
  void respond(gateway::Response response) override { status = response.status; }
  void begin_stream(gateway::StreamStart /*start*/) override {}
  void set_stream_handle(std::unique_ptr<service::StreamHandle> /*handle*/) override {}
  void wake() override {}

  std::atomic<unsigned> status = 0;  // Zero until there is a response.
};

// Runs an IncomingHooks outside the gateway, so that a test can fill the queue of its workers.
class HookUrlWithOwnWorkers : public HookUrl {
 public:
  void SetUp() override { loop_->start(); }
  void TearDown() override {
    release_worker();
    loop_->run_and_wait([this] { hooks_->shut_down(); });
    workers_->stop();
    loop_->stop();
    api_.node.adjust_status({});
  }

  [[nodiscard]] std::shared_ptr<StatusRecordingExchange> start_post() {
    auto exchange = std::make_shared<StatusRecordingExchange>();
    loop_->run_and_wait([&] {
      hooks_->start(exchange, {.verb = gateway::Verb::post, .path = path, .body = std::string(kPayload)});
    });
    return exchange;
  }

  // Blocks the worker thread that runs small jobs, and fills its queue, until release_worker() is called.
  void fill_workers() {
    workers_->submit(kOtherClient, 1, [this] {
      is_worker_held_ = true;
      is_worker_held_.wait(true);
    });
    ASSERT_TRUE(wait_until([this] { return is_worker_held_.load(); }));
    ASSERT_TRUE(workers_->try_submit(kOtherClient, 1, limits_.max_worker_bytes, [] {}));
  }

  void release_worker() {
    is_worker_held_ = false;
    is_worker_held_.notify_all();
  }

  // Makes the node report a leader again, by replacing the adjust_status() callback that hid the leader. The
  // new callback counts how often the waiting posts are retried. It can do so because each retry begins by
  // reading the node's status.
  void elect_leader_and_count_retries() {
    api_.node.adjust_status([this](node::NodeStatus&) { retries += loop_->is_loop_thread() ? 1 : 0; });
  }

  std::atomic<int> retries = 0;

 private:
  static constexpr gateway::ClientId kOtherClient{2};

  std::atomic<bool> is_worker_held_ = false;
  const gateway::GatewayLimits limits_{.hook_timeout = std::chrono::seconds(50)};
  const std::shared_ptr<gateway::EventLoop> loop_ = std::make_shared<gateway::EventLoop>();
  const std::shared_ptr<gateway::WorkerPool> workers_ = std::make_shared<gateway::WorkerPool>(limits_);
  const std::shared_ptr<gateway::IncomingHooks> hooks_ =
      std::make_shared<gateway::IncomingHooks>(*api_.service, api_.node, loop_, workers_, limits_);
};

// A 503 makes the sender post again, which can duplicate the message if an earlier attempt has posted it.
// While the workers' queue is full, the node therefore keeps retrying a post whose outcome is unknown,
// instead of responding with 503. A new post does get a 503, because it cannot have created a message yet.
TEST_F(HookUrlWithOwnWorkers, FullWorkersRefuseANewPostButNotOneThatMayHaveBeenPosted) {
  api_.node.adjust_status([](node::NodeStatus& status) { status.leader = base::NodeId(); });
  api_.node.lose_next_reply();
  const auto uncertain = start_post();
  ASSERT_TRUE(wait_until([this] { return !api_.integrations.posts().empty(); }));
  ASSERT_NO_FATAL_FAILURE(fill_workers());
  EXPECT_EQ(start_post()->status, 503U);

  elect_leader_and_count_retries();
  ASSERT_TRUE(wait_until([&] { return retries >= 3 || uncertain->status != 0; }));
  EXPECT_EQ(uncertain->status, 0U);
  release_worker();
  ASSERT_TRUE(wait_until([&] { return uncertain->status != 0; }));
  EXPECT_EQ(uncertain->status, 200U);
  EXPECT_EQ(message_count(), 1);
}

TEST(HookUrlWithoutTls, CountsAsARequestFromAProgram) {
  EXPECT_TRUE(gateway::is_from_program({.verb = gateway::Verb::get, .path = "/hooks/abc"}));
}

}  // namespace
}  // namespace parley::test
