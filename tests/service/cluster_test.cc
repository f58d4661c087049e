// Tests services on a three-node cluster inside one process. A node whose disk is too full for its state must
// still let clients log in, read and send, even across a change of leader (rule 16, scenario J19). The file
// also tests session renewal during an upgrade, and that calls for groups and default rooms work through a
// follower.
#include <SQLiteCpp/SQLiteCpp.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "chat/model/format_limits.h"
#include "chat/model/session_token.h"
#include "tests/node/support/failing_vfs.h"
#include "tests/node/support/test_cluster.h"
#include "tests/service/api.h"
#include "tests/service/service_calls.h"
#include "tests/support/wait_until.h"

namespace parley::test {
namespace {

using node::testing::FailingVfs;
using node::testing::TestCluster;
using parley::testing::wait_until;
using ::testing::ElementsAre;

class ServiceCluster : public ::testing::Test {
 protected:
  void SetUp() override {
    cluster_.start_all();
    static_cast<void>(cluster_.wait_for_leader());
    cluster_.wait_until_caught_up();
    for (std::uint32_t id = 1; id <= 3; ++id) {
      start_service(id);
    }
  }
  void start_service(std::uint32_t id) {
    auto options = fast_service_options();
    options.session_check_interval = std::chrono::milliseconds(0);
    services_[id] = std::make_unique<service::Service>(cluster_.node(id), std::move(options));
  }
  void stop(std::uint32_t id) {
    cluster_.node(id).stop();
    services_.erase(id);
    cluster_.stop(id);
  }
  void kill(std::uint32_t id) {
    cluster_.node(id).kill();
    services_.erase(id);
    cluster_.kill(id);
  }
  template <class Response, class Request>
  base::Result<Response> call(std::uint32_t id, const Request& request, const std::string& token = {}) {
    return call_service<Response>(*services_.at(id), request,
                                  {.authorization = token.empty() ? "" : "Bearer " + token,
                                   .deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60)});
  }
  std::string sign_up(std::uint32_t id, const std::string& name) {
    v1::CreateAccountRequest request;
    request.set_name(name);
    request.set_password("password one");
    const auto response = call<v1::CreateAccountResponse>(id, request);
    EXPECT_TRUE(response) << response.error().message;
    return response ? response->token() : "";
  }
  std::string log_in(std::uint32_t id, const std::string& name) {
    v1::LogInRequest request;
    request.set_name(name);
    request.set_password("password one");
    const auto response = call<v1::LogInResponse>(id, request);
    EXPECT_TRUE(response) << response.error().message;
    return response ? response->token() : "";
  }
  void send(std::uint32_t id, const std::string& token, const std::string& body) {
    v1::SendMessageRequest request;
    request.set_recipient("anna");
    request.set_body(body);
    const auto response = call<v1::SendMessageResponse>(id, request, token);
    EXPECT_TRUE(response) << response.error().message;
  }
  std::vector<std::string> inbox(std::uint32_t id, const std::string& token) {
    const auto response = call<v1::ListMessagesResponse>(id, v1::ListMessagesRequest(), token);
    EXPECT_TRUE(response) << response.error().message;
    std::vector<std::string> bodies;
    for (const auto& message : response.value_or(v1::ListMessagesResponse()).messages()) {
      bodies.push_back(message.body());
    }
    return bodies;
  }
  // Backdates the node's only session by one day, so that it is due for renewal. The node must be stopped.
  void backdate_sessions(std::uint32_t id) const {
    SQLite::Database state(cluster_.folder(id) + "/state.db", SQLite::OPEN_READWRITE);
    const std::string day = std::to_string(chat::kSessionRenewalInterval_ms);
    EXPECT_EQ(state.exec("UPDATE session SET created_ms = created_ms - " + day +
                         ", expires_ms = expires_ms - " + day),
              1);
  }
  bool is_renewed(std::uint32_t id, const std::string& token) {
    const auto session = chat::check_token(*cluster_.node(id).token_key(), token);
    bool is_renewed = false;
    EXPECT_TRUE(cluster_.read(id, node::ReadMode::linearizable, [&](chat::Reader& reader) {
      is_renewed = reader.session(*session)->value().was_renewed;
    }));
    return is_renewed;
  }
  void expect_full(std::uint32_t id) {
    EXPECT_TRUE(wait_until([&] { return cluster_.node(id).status().trouble.contains("cannot apply"); }))
        << cluster_.node(id).status().trouble;
  }

  std::map<std::uint32_t, std::unique_ptr<FailingVfs>> disks_ = [] {
    std::map<std::uint32_t, std::unique_ptr<FailingVfs>> disks;
    for (std::uint32_t id = 1; id <= 3; ++id) {
      disks[id] = std::make_unique<FailingVfs>("services-" + std::to_string(id));
    }
    return disks;
  }();
  std::map<std::uint32_t, std::uint32_t> newest_commands_ = {
      {1, chat::kNewestCommand}, {2, chat::kNewestCommand}, {3, chat::kNewestCommand}};
  TestCluster cluster_{3, [this](node::ReplicaOptions& options) {
                         options.sqlite_vfs = disks_.at(options.id.value())->name();
                         options.newest_command = newest_commands_[options.id.value()];
                       }};
  std::map<std::uint32_t, std::unique_ptr<service::Service>> services_;
};

TEST_F(ServiceCluster, J19_FollowerWithFullDiskServesClientsThroughTheLeader) {
  const std::uint32_t leader = cluster_.wait_for_leader();
  const std::uint32_t full = cluster_.other_than(leader);
  const std::string anna = sign_up(full, "anna");
  disks_.at(full)->set_full(true);
  send(leader, anna, "one");
  expect_full(full);
  EXPECT_THAT(inbox(full, anna), ElementsAre("one"))
      << "the read includes a write that was acknowledged elsewhere but not applied here";
  const std::string second = log_in(full, "anna");
  send(full, second, "two");
  EXPECT_THAT(inbox(full, second), ElementsAre("one", "two"));
  v1::LogInRequest wrong;
  wrong.set_name("anna");
  wrong.set_password("password two");
  const auto refused = call<v1::LogInResponse>(full, wrong);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, base::Code::unauthenticated);
  kill(leader);
  EXPECT_THAT(inbox(full, second), ElementsAre("one", "two"));
  send(full, second, "three");
  const std::uint32_t new_leader = 6 - leader - full;
  EXPECT_EQ(cluster_.wait_for_leader(), new_leader);
  EXPECT_THAT(inbox(full, second), ElementsAre("one", "two", "three"));
  disks_.at(full)->set_full(false);
  EXPECT_TRUE(wait_until([&] { return cluster_.node(full).status().trouble.empty(); }));
  EXPECT_THAT(inbox(full, anna), ElementsAre("one", "two", "three")) << "the node recovers by itself";
}

TEST_F(ServiceCluster, J19_LeaderWhoseDiskFillsUpKeepsServingClients) {
  const std::uint32_t full = cluster_.wait_for_leader();
  const std::string anna = sign_up(full, "anna");
  send(full, anna, "one");
  disks_.at(full)->set_full(true);
  // These calls must succeed whether they run before or after the leader hands over.
  send(full, anna, "two");
  EXPECT_THAT(inbox(full, anna), ElementsAre("one", "two"));
  expect_full(full);
  EXPECT_THAT(inbox(full, log_in(full, "anna")), ElementsAre("one", "two"));
  EXPECT_NE(cluster_.wait_for_leader(), full);
}

// No session may be renewed while a node runs a release without the RenewSession command, because that node
// would stop applying entries at the first such command.
TEST_F(ServiceCluster, SessionsAreRenewedOnceTheLastNodeIsUpgraded) {
  const std::string anna = sign_up(1, "anna");
  cluster_.wait_until_caught_up();
  for (const std::uint32_t id : {1U, 2U, 3U}) {
    stop(id);
    backdate_sessions(id);
  }
  newest_commands_[3] = 0;
  cluster_.start_all();
  start_service(1);
  start_service(2);
  static_cast<void>(cluster_.wait_for_leader());
  for (const std::uint32_t id : {1U, 2U}) {
    ASSERT_TRUE(wait_until([&] { return cluster_.node(id).status().newest_common_command_of_seen == 0; }));
    static_cast<void>(inbox(id, anna));
    // Check that the inbox() call above did not renew the session. If it had proposed a renewal, the renewal
    // would precede the following send in the log. So once the send has finished, is_renewed() would see the
    // renewal.
    send(id, anna, "one");
    EXPECT_FALSE(is_renewed(3, anna));
  }
  cluster_.stop(3);
  newest_commands_[3] = chat::kNewestCommand;
  cluster_.start(3);
  EXPECT_TRUE(wait_until([&] {
    send(1, anna, "two");
    return is_renewed(3, anna);
  }));
}

// The calls go to a follower, so the test also checks that their results are forwarded back from the leader.
TEST_F(ServiceCluster, AFollowerServesGroupsAndANewAccountJoinsTheDefaultRoom) {
  const std::uint32_t follower = cluster_.other_than(cluster_.wait_for_leader());
  const std::string anna = sign_up(follower, "anna");
  v1::CreateRoomRequest create;
  create.set_name("general");
  v1::SetDefaultRoomRequest make_default;
  make_default.set_room_id(call<v1::CreateRoomResponse>(follower, create, anna).value().room_id());
  ASSERT_TRUE(
      wait_until([&] { return call<v1::SetDefaultRoomResponse>(follower, make_default, anna).has_value(); }));
  sign_up(follower, "bob");
  sign_up(follower, "cat");
  v1::ListMembersRequest list;
  list.set_room_id(make_default.room_id());
  v1::ListMembersResponse members;
  ASSERT_TRUE(wait_until([&] {
    members = call<v1::ListMembersResponse>(follower, list, anna).value_or(members);
    return members.members_size() == 3;
  }));
  v1::OpenGroupRequest open;
  open.add_account_ids(members.members(1).profile().account_id());
  open.add_account_ids(members.members(2).profile().account_id());
  const auto created = call<v1::OpenGroupResponse>(follower, open, anna).value();
  EXPECT_EQ(call<v1::OpenGroupResponse>(follower, open, anna).value().room_id(), created.position());
}

}  // namespace
}  // namespace parley::test
