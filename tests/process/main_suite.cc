// Runs the API test cases against five real nodes. Each case runs through the leader and through a follower,
// over gRPC, Connect with JSON, and Connect with protobuf.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <atomic>
#include <csignal>
#include <cstdint>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "client/watch.h"
#include "tests/process/api_cases/api_cases.h"
#include "tests/process/api_cases/result_assertions.h"
#include "tests/process/api_cases/scripted_calls.h"
#include "tests/process/support/cluster.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

enum class EntryNode : bool { leader, follower };

struct DialectParam {
  std::string name;
  // The beginning of the names of the accounts and rooms that the tests create. All dialects share one
  // cluster, so each dialect needs its own prefix to keep the names unique.
  std::string prefix;
  ApiFactory api;
};

constexpr const char* kAdminName = "admin";

class MainSuite : public ::testing::TestWithParam<std::tuple<DialectParam, EntryNode>> {
 protected:
  static std::shared_ptr<Cluster>& cluster() {
    static std::shared_ptr<Cluster> cluster;
    return cluster;
  }
  // Starts the cluster, and creates the admin's account before any case runs. That account must be created
  // first, because the first account of a chat becomes its admin.
  static void SetUpTestSuite() {
    // The flag allows a push subscription whose endpoint is on loopback.
    const auto flags = [](int) { return std::vector<std::string>{"--outgoing-allow", "127.0.0.1"}; };
    cluster() = std::make_shared<Cluster>(ClusterOptions{.nodes = 5, .extra_flags = flags});
    const auto api = grpc_api(*cluster(), {});
    const CaseContext context{.api = api.get()};
    PARLEY_ASSERT_OK(TestUser(context, kAdminName).sign_up());
  }
  static void TearDownTestSuite() { cluster().reset(); }

  // Connects to the leader or to a follower, as the test's name says. An election during the test may change
  // that node's role, which is harmless.
  void SetUp() override {
    const int leader = cluster()->wait_for_leader();
    const auto& [dialect, entry_node] = GetParam();
    const bool is_leader = entry_node == EntryNode::leader;
    node_ = is_leader ? leader : cluster()->any_follower(leader);
    api_ = dialect.api(*cluster(), {node_});
    context_.api = api_.get();
    prefix_ = dialect.prefix + (is_leader ? "l." : "f.");
  }

  // Runs the case called `name`.
  void run(const std::string& name) {
    for (const Case& test_case : all_cases(context_, prefix_)) {
      if (test_case.name != name) {
        continue;
      }
      for (const Step& step : test_case.steps) {
        SCOPED_TRACE(test_case.name + ": " + step.name);
        step.run();
        ASSERT_FALSE(HasFatalFailure());
      }
      return;
    }
    FAIL() << "there is no case " << name;
  }

  int node_ = 0;  // The node that receives the calls.
  std::unique_ptr<ApiUnderTest> api_;
  CaseContext context_;
  std::string prefix_;
};

#define PARLEY_MAIN_CASE(name) \
  TEST_P(MainSuite, name) { run(#name); }
PARLEY_MAIN_CASE(Create)
PARLEY_MAIN_CASE(LogIn)
PARLEY_MAIN_CASE(ChangePassword)
PARLEY_MAIN_CASE(LookUp)
PARLEY_MAIN_CASE(ListByGlob)
PARLEY_MAIN_CASE(DeleteAccount)
PARLEY_MAIN_CASE(Send)
PARLEY_MAIN_CASE(List)
PARLEY_MAIN_CASE(PagesWhileMessagesComeAndGo)
PARLEY_MAIN_CASE(UnreadCounts)
PARLEY_MAIN_CASE(MarkRead)
PARLEY_MAIN_CASE(Delete)
PARLEY_MAIN_CASE(Team)
PARLEY_MAIN_CASE(Activity)
PARLEY_MAIN_CASE(Threads)
PARLEY_MAIN_CASE(PreferencesAndGroups)
#undef PARLEY_MAIN_CASE

// Waits until the user is a member of the room. The wait is needed because making a room a default room only
// starts a task, which adds the existing accounts later.
bool becomes_member(ApiUnderTest& api, const TestUser& user, const std::string& room) {
  v1::GetRoomRequest request;
  request.set_room_id(std::stoull(room));
  return wait_until([&] {
    v1::GetRoomResponse response;
    return api.call("GetRoom", user.token(), request, response) && response.room().has_seat();
  });
}

// This test changes settings of the whole chat, so it cannot be one of the cases in tests/process/api_cases.
// persistence_suite.cc interleaves those cases in one chat, where the changes would affect the other cases.
//
// The ScriptedCalls helper sends each write twice, as a client does after a lost reply. The final check finds
// each change of a setting only once in the audit log, which shows that a retry has no second effect.
TEST_P(MainSuite, ChatNameAndDefaultRooms) {
  TestUser admin(context_, kAdminName);
  TestUser earlier(context_, prefix_ + "default.earlier");
  TestUser later(context_, prefix_ + "default.later");
  PARLEY_ASSERT_OK(admin.log_in());
  PARLEY_ASSERT_OK(earlier.sign_up());
  ScriptedCalls calls(context_, prefix_);
  const std::string room = calls.expect(admin, "CreateRoom", R"(name: "$prefixlobby")");
  calls.define("$room", room);
  calls.define("$named", calls.expect(admin, "SetChatName", R"(name: "Team $prefix")"));
  calls.expect(earlier, "GetRegistration", "", "chat_name: .Team $prefix");

  calls.define("$added", calls.expect(admin, "SetDefaultRoom", "room_id: $room"));
  EXPECT_TRUE(becomes_member(*api_, earlier, room));
  PARLEY_ASSERT_OK(later.sign_up());
  EXPECT_TRUE(becomes_member(*api_, later, room));
  calls.expect(later, "GetRoom", "room_id: $room", "is_default: true");
  calls.define("$removed", calls.expect(admin, "SetDefaultRoom", "room_id: $room remove: true"));
  calls.expect(admin, "ListAuditLog", "admins_only: true page_size: 3",
               "^entries . position: $removed .*REMOVED_DEFAULT_ROOM .* room: .$prefixlobby. .*"
               "position: $added .*ADDED_DEFAULT_ROOM .* position: $named .*SET_CHAT_NAME actor: .admin");
}

// Waits until GetPushKey succeeds, and returns the cluster's public VAPID key. GetPushKey fails until the
// nodes have agreed on the state format that introduced bots, hooks and push. The tests of bots and hooks
// need that format too, so they also call this function.
std::string wait_for_push_key(ApiUnderTest& api, const TestUser& user) {
  v1::GetPushKeyResponse response;
  EXPECT_TRUE(wait_until(
      [&] { return api.call("GetPushKey", user.token(), v1::GetPushKeyRequest(), response).has_value(); }));
  return response.server_key();
}

// Tests a bot and its token. ScriptedCalls sends each write twice, but the methods that return a secret have
// no request id, and would take effect twice. This test and the next therefore call those methods directly.
TEST_P(MainSuite, BotsAndTokens) {
  TestUser admin(context_, kAdminName);
  PARLEY_ASSERT_OK(admin.log_in());
  wait_for_push_key(*api_, admin);
  ScriptedCalls calls(context_, prefix_);
  const std::string room = calls.expect(admin, "CreateRoom", R"(name: "$prefixbuilds")");
  const std::string bot = calls.expect(admin, "CreateBot", R"(name: "$prefixci")", "name: .$prefixci-bot");
  calls.define("$room", room);
  calls.define("$bot", bot);
  calls.expect(admin, "UpdateBot", R"(bot_id: $bot about: "Builds")");
  calls.expect(admin, "SetBotRoom", "bot_id: $bot room_id: $room");

  v1::CreateBotTokenRequest create;
  create.set_bot_id(std::stoull(bot));
  v1::CreateBotTokenResponse token;
  PARLEY_ASSERT_OK(api_->call("CreateBotToken", admin.token(), create, token));
  calls.define("$token", std::to_string(token.position()));
  calls.expect(admin, "ListBots", "", "id: $bot .*Builds. rooms . id: $room .* tokens . id: $token ");
  v1::SendMessageRequest message;
  message.set_room_id(std::stoull(room));
  message.set_body("passed");
  v1::SendMessageResponse sent;
  PARLEY_ASSERT_OK(api_->call("SendMessage", token.token(), message, sent));
  calls.expect(admin, "ListMessages", "conversation_id: $room", "$prefixci-bot.*passed.*from_bot: true");
  calls.expect(admin, "RevokeBotToken", "bot_id: $bot token_id: $token");
  const auto refused = api_->call("SendMessage", token.token(), message, sent);
  EXPECT_TRUE(!refused && refused.error().code == base::Code::unauthenticated);
  calls.expect(admin, "DeleteBot", "bot_id: $bot");
  calls.expect(admin, "UpdateBot", R"(bot_id: $bot about: "Gone")", "BOT_NOT_FOUND");
}

TEST_P(MainSuite, HooksAndRateLimits) {
  TestUser admin(context_, kAdminName);
  PARLEY_ASSERT_OK(admin.log_in());
  wait_for_push_key(*api_, admin);
  const TestUser sender(context_, "");  // A post to a hook needs no session.
  ScriptedCalls calls(context_, prefix_);
  const std::string room = calls.expect(admin, "CreateRoom", R"(name: "$prefixalerts")");
  const std::string bot = calls.expect(admin, "CreateBot", R"(name: "$prefixalerts")");
  calls.define("$room", room);
  calls.expect(admin, "SetBotRoom", "room_id: $room bot_id: " + bot);

  v1::CreateHookRequest create;
  create.set_kind(v1::HOOK_KIND_INCOMING);
  create.set_bot_id(std::stoull(bot));
  create.set_room_id(std::stoull(room));
  v1::CreateHookResponse hook;
  PARLEY_ASSERT_OK(api_->call("CreateHook", admin.token(), create, hook));
  calls.define("$hook", std::to_string(hook.position()));
  calls.define("$post", fmt::format(R"(token: "{}" payload: '{{"text": "disk full"}}')", hook.secret()));
  calls.define("$first", calls.expect(sender, "PostToHook", R"($post idempotency_key: "disk")"));
  calls.expect(sender, "PostToHook", R"($post idempotency_key: "disk")");
  // Use the hook's id as the value of `burst`, because that id is different in each run of this test. The
  // runs share one cluster. With a fixed value, the check below could succeed merely because an earlier run
  // has set the same value.
  calls.expect(admin, "SetRateLimits", "bots { per_minute: 700 burst: $hook }");
  calls.expect(admin, "GetIntegrationSettings", "", "bots . per_minute: 700 burst: $hook ");
  calls.expect(admin, "UpdateHook", "hook_id: $hook enabled: false");
  calls.expect(sender, "PostToHook", "$post", "HOOK_DISABLED");
  calls.expect(admin, "DeleteHook", "hook_id: $hook");
  calls.expect(sender, "PostToHook", "$post", "HOOK_NOT_FOUND");
  calls.expect(admin, "ListMessages", "conversation_id: $room newest_first: true",
               "^messages . id: $first .*disk full");
}

// This test sends no message to the subscriber, so the nodes never contact the subscription's endpoint. The
// suites in tests/operating test the delivery of pushes. Those suites also test the command EndReceiver,
// which deletes a subscription that no longer works. This test cannot cover that command, because a node
// proposes it only after an attempt at a delivery.
TEST_P(MainSuite, PushSubscriptions) {
  TestUser admin(context_, kAdminName);
  TestUser ann(context_, prefix_ + "push.ann");
  PARLEY_ASSERT_OK(admin.log_in());
  PARLEY_ASSERT_OK(ann.sign_up());
  ScriptedCalls calls(context_, prefix_);
  // The browser's keys are those of the example in RFC 8291.
  calls.define(
      "$subscription",
      fmt::format(
          R"(endpoint: "https://127.0.0.1:{}/push" server_key: "{}" app_url: "https://chat.invalid/" )"
          R"(auth: "BTBZMqHH6r4Tts7J_aSIgg" p256dh: "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcx)"
          R"(aOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4")",
          cluster()->http_address(node_).port, wait_for_push_key(*api_, ann)));
  calls.define("$device", calls.expect(ann, "SubscribePush", "$subscription"));
  calls.expect(ann, "ListPushDevices", "", "^devices . id: $device .* current: true . push_enabled: true");
  calls.expect(admin, "SetPushEnabled", "enabled: false");
  calls.expect(ann, "SubscribePush", "$subscription", "PUSH_DISABLED");
  calls.expect(ann, "UnsubscribePush", "");
  calls.expect(admin, "SetPushEnabled", "enabled: true");
  calls.expect(ann, "ListPushDevices", "", "^push_enabled: true");
}

// Remembers the conversation and the account of the last typing event.
class TypingRecorder final : public client::WatchHandler {
 public:
  void on_connected(const std::string&, std::uint64_t) override {}
  void on_event(const v1::WatchResponse& event) override {
    if (event.has_typing()) {
      conversation = event.typing().conversation_id();
      typist = event.typing().account_id();
    }
  }
  void on_resync() override {}
  void on_stream_error(const std::string&, const base::Error&) override {}
  void on_end(const base::Error&) override {}

  std::atomic<std::uint64_t> conversation = 0;
  std::atomic<std::uint64_t> typist = 0;
};

// SendTyping has no request id. Its event may be lost, so the test repeats the call as a client does.
TEST_P(MainSuite, TypingReachesAWatchAtAnotherNode) {
  TestUser ann(context_, prefix_ + "typing.ann");
  TestUser bob(context_, prefix_ + "typing.bob");
  PARLEY_ASSERT_OK(ann.sign_up());
  PARLEY_ASSERT_OK(bob.sign_up());
  const auto message = ann.send(bob.name(), "hello");
  PARLEY_ASSERT_OK(message);
  const auto client = cluster()->client({cluster()->any_follower(node_)});
  client->set_token(bob.token());
  TypingRecorder recorder;
  const client::Watch watch(*client, {.typing = true}, recorder);
  v1::SendTypingRequest request;
  request.set_conversation_id(message->conversation_id());
  EXPECT_TRUE(wait_until([&] {
    v1::SendTypingResponse response;
    return api_->call("SendTyping", ann.token(), request, response) && recorder.typist == ann.id();
  }));
  EXPECT_EQ(recorder.conversation, message->conversation_id());
}

// A new case in all_cases() runs only if it has a PARLEY_MAIN_CASE line. Add that line, and raise this count.
TEST(MainCases, ListsAllCases) { EXPECT_EQ(all_cases(CaseContext{}, "x").size(), 16U); }

std::string name_of(const ::testing::TestParamInfo<MainSuite::ParamType>& dialect) {
  return std::get<0>(dialect.param).name +
         (std::get<1>(dialect.param) == EntryNode::leader ? "ThroughTheLeader" : "ThroughAFollower");
}

const DialectParam kGrpc{"Grpc", "m", grpc_api};
const DialectParam kConnectJson{"ConnectJson", "j", connect_json_api};
const DialectParam kConnectProto{"ConnectProto", "p", connect_proto_api};

// The default run covers each dialect and each kind of entry node (leader or follower) at least once. The
// remaining combinations are long tests.
INSTANTIATE_TEST_SUITE_P(Api, MainSuite,
                         ::testing::Values(std::tuple(kGrpc, EntryNode::leader),
                                           std::tuple(kConnectJson, EntryNode::follower),
                                           std::tuple(kConnectProto, EntryNode::follower)),
                         name_of);
INSTANTIATE_TEST_SUITE_P(Long, MainSuite,
                         ::testing::Values(std::tuple(kGrpc, EntryNode::follower),
                                           std::tuple(kConnectJson, EntryNode::leader),
                                           std::tuple(kConnectProto, EntryNode::leader)),
                         name_of);

}  // namespace
}  // namespace parley::testing
