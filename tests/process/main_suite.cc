// Runs the API test cases against five real nodes. Each case runs through the leader and through a follower,
// over gRPC, Connect with JSON, and Connect with protobuf.
#include <gtest/gtest.h>

#include <atomic>
#include <csignal>
#include <cstdint>
#include <memory>
#include <string>
#include <tuple>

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
  std::string prefix;  // Starts the account names, because all dialects share one cluster.
  ApiFactory api;
};

constexpr const char* kAdminName = "admin";

class MainSuite : public ::testing::TestWithParam<std::tuple<DialectParam, EntryNode>> {
 protected:
  static std::shared_ptr<Cluster>& cluster() {
    static std::shared_ptr<Cluster> cluster;
    return cluster;
  }
  // The first account of a chat is its admin, so that account is created before any case runs.
  static void SetUpTestSuite() {
    cluster() = std::make_shared<Cluster>(5);
    const auto api = grpc_api(*cluster(), {});
    const CaseContext context{.api = api.get()};
    PARLEY_ASSERT_OK(TestUser(context, kAdminName).sign_up());
  }
  static void TearDownTestSuite() { cluster().reset(); }

  // If the leader changes during a test, the test runs through a node with another role than its name says,
  // which is harmless.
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

// This test changes settings of the whole chat. It is therefore not among the cases in
// tests/process/api_cases, which other suites run concurrently in one chat. The ScriptedCalls helper sends
// each write twice, as a client does after a lost reply, so the check of the audit log also shows that a
// retry has no second effect.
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

// Fails if a case is added without being listed above.
TEST(MainCases, ListsAllCases) { EXPECT_EQ(all_cases(CaseContext{}, "x").size(), 16U); }

std::string name_of(const ::testing::TestParamInfo<MainSuite::ParamType>& dialect) {
  return std::get<0>(dialect.param).name +
         (std::get<1>(dialect.param) == EntryNode::leader ? "ThroughTheLeader" : "ThroughAFollower");
}

const DialectParam kGrpc{"Grpc", "m", grpc_api};
const DialectParam kConnectJson{"ConnectJson", "j", connect_json_api};
const DialectParam kConnectProto{"ConnectProto", "p", connect_proto_api};

// The default run covers each dialect and each role at least once. The remaining combinations are long tests.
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
