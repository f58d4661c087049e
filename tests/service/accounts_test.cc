// Tests the service's methods for accounts and sessions, including what their errors reveal.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "service/logins/device_code.h"
#include "tests/service/api.h"
#include "tests/service/room_fixture.h"
#include "tests/support/wait_until.h"

namespace parley::test {
namespace {

v1::LogInRequest log_in_request(const std::string& name, const std::string& password) {
  v1::LogInRequest request;
  request.set_name(name);
  request.set_password(password);
  return request;
}

v1::GetAccountRequest get_account_request(const std::string& name) {
  v1::GetAccountRequest request;
  request.set_name(name);
  return request;
}

TEST(Accounts, CreateAccountReturnsAnAccountAndASession) {
  Api api;
  v1::CreateAccountRequest request;
  request.set_name("Alice");
  request.set_password("password one");
  const auto created = api.call<v1::CreateAccountResponse>(request);
  ASSERT_TRUE(created);
  EXPECT_EQ(created->account().name(), "alice");
  EXPECT_EQ(created->account().id(), created->position());
  EXPECT_GT(created->account().created_at().seconds(), 0);
  EXPECT_GT(created->expires_at().seconds(), created->account().created_at().seconds());
  const auto found =
      api.call<v1::GetAccountResponse>(get_account_request("ALICE"), "Bearer " + created->token());
  ASSERT_TRUE(found);
  EXPECT_EQ(found->account().id(), created->account().id());
  EXPECT_GE(found->as_of().position(), created->position());
  EXPECT_EQ(found->as_of().cluster_id().size(), 32U);
}

// A node that is still replaying the log has a state in an old format, which cannot store a client's IP
// address. The cluster's current format can store the address. During a sign-up, such a node must therefore
// find out the current format instead of omitting the address.
TEST(Accounts, SignUpAtALaggingNodeRecordsTheAddressInTheAuditLog) {
  Api api;
  api.node.freeze_stale_reads(true);
  api.node.adjust_status([](node::NodeStatus& status) { status.newest_common_command = 0; });
  api.node.write(chat::RaiseFormat{}, node::Deadline::max(), [](const auto& result) { EXPECT_TRUE(result); });

  v1::CreateAccountRequest request;
  request.set_name("alice");
  request.set_password("password one");
  std::promise<base::Result<std::string>> response;
  api.service->call(*service::find_method(Api::service_of_method("CreateAccount"), "CreateAccount"),
                    request.SerializeAsString(), {.address = "192.0.2.7"},
                    [&response](base::Result<std::string> result) { response.set_value(std::move(result)); });
  v1::CreateAccountResponse created;
  ASSERT_TRUE(created.ParseFromString(response.get_future().get().value()));

  api.node.freeze_stale_reads(false);
  const auto audit =
      api.call<v1::ListAuditLogResponse>(v1::ListAuditLogRequest(), "Bearer " + created.token());
  ASSERT_TRUE(audit) << audit.error().message;
  ASSERT_EQ(audit->entries_size(), 1);
  EXPECT_EQ(audit->entries(0).address(), "192.0.2.7");
}

TEST(Accounts, TakenNameIsAFinalRefusal) {
  Api api;
  (void)api.create_account("alice");
  v1::CreateAccountRequest request;
  request.set_name("ALICE");
  request.set_password("password two");
  const auto again = api.call<v1::CreateAccountResponse>(request);
  ASSERT_FALSE(again);
  EXPECT_EQ(again.error().code, base::Code::already_exists);
  EXPECT_EQ(again.error().outcome, base::Outcome::refused);
  EXPECT_TRUE(again.error().is_final());
}

TEST(Accounts, UnknownNameAndWrongPasswordGetTheSameError) {
  Api api;
  (void)api.create_account("alice");
  const auto unknown = api.call<v1::LogInResponse>(log_in_request("bob", "password one"));
  const auto wrong = api.call<v1::LogInResponse>(log_in_request("alice", "password two"));
  ASSERT_FALSE(unknown);
  ASSERT_FALSE(wrong);
  EXPECT_EQ(unknown.error(), wrong.error());
  EXPECT_EQ(wrong.error().code, base::Code::unauthenticated);
}

TEST(Accounts, LogInOpensASeparateSession) {
  Api api;
  const User alice = api.create_account("alice");
  const auto second = api.call<v1::LogInResponse>(log_in_request("Alice", alice.password));
  ASSERT_TRUE(second);
  EXPECT_NE(second->token(), alice.token);
  EXPECT_EQ(second->account().id(), alice.id);
  EXPECT_TRUE(api.call<v1::LogOutResponse>(v1::LogOutRequest(), alice.authorization()));
  const auto ended = api.call<v1::GetAccountResponse>(get_account_request("alice"), alice.authorization());
  ASSERT_FALSE(ended);
  EXPECT_EQ(ended.error().code, base::Code::unauthenticated);
  EXPECT_TRUE(api.call<v1::GetAccountResponse>(get_account_request("alice"), "Bearer " + second->token()));
}

TEST(Accounts, LoggedOutSessionCannotWriteEvenIfItWasCached) {
  Api api;
  const User alice = api.create_account("alice");
  (void)api.send(alice, "alice", "known here now");
  ASSERT_TRUE(api.call<v1::LogOutResponse>(v1::LogOutRequest(), alice.authorization()));
  v1::SendMessageRequest request;
  request.set_recipient("alice");
  request.set_body("too late");
  const auto refused = api.call<v1::SendMessageResponse>(request, alice.authorization());
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, base::Code::unauthenticated);
}

TEST(Accounts, ChangingThePasswordEndsTheOtherSessions) {
  Api api;
  const User alice = api.create_account("alice");
  const auto other = api.call<v1::LogInResponse>(log_in_request("alice", alice.password));
  ASSERT_TRUE(other);
  v1::ChangePasswordRequest change;
  change.set_password(alice.password);
  change.set_new_password("password two");
  ASSERT_TRUE(api.call<v1::ChangePasswordResponse>(change, alice.authorization()));
  EXPECT_TRUE(api.call<v1::GetAccountResponse>(get_account_request("alice"), alice.authorization()));
  EXPECT_FALSE(api.call<v1::GetAccountResponse>(get_account_request("alice"), "Bearer " + other->token()));
  EXPECT_FALSE(api.call<v1::LogInResponse>(log_in_request("alice", alice.password)));
  EXPECT_TRUE(api.call<v1::LogInResponse>(log_in_request("alice", "password two")));
}

TEST(Accounts, WrongPasswordCannotChangeThePasswordOrDeleteTheAccount) {
  Api api;
  const User alice = api.create_account("alice");
  v1::ChangePasswordRequest change;
  change.set_password("not the password");
  change.set_new_password("password two");
  const auto unchanged = api.call<v1::ChangePasswordResponse>(change, alice.authorization());
  ASSERT_FALSE(unchanged);
  EXPECT_EQ(unchanged.error().code, base::Code::unauthenticated);
  EXPECT_EQ(unchanged.error().field, "password");
  v1::DeleteAccountRequest remove;
  remove.set_password("not the password");
  EXPECT_FALSE(api.call<v1::DeleteAccountResponse>(remove, alice.authorization()));
  EXPECT_TRUE(api.call<v1::LogInResponse>(log_in_request("alice", alice.password)));
}

TEST(Accounts, ReusedNameBelongsToANewAccount) {
  Api api;
  // Create Bob first, so that he and not Alice becomes the admin.
  const User bob = api.create_account("bob");
  const User alice = api.create_account("alice");
  (void)api.send(bob, "alice", "for the first alice");
  v1::DeleteAccountRequest remove;
  remove.set_password(alice.password);
  ASSERT_TRUE(api.call<v1::DeleteAccountResponse>(remove, alice.authorization()));
  const auto deleted = api.call<v1::GetAccountResponse>(get_account_request("alice"), bob.authorization());
  ASSERT_FALSE(deleted);
  EXPECT_EQ(deleted.error().code, base::Code::not_found);
  const User second = api.create_account("alice");
  EXPECT_NE(second.id, alice.id);
  const auto inbox = api.call<v1::ListMessagesResponse>(v1::ListMessagesRequest(), second.authorization());
  ASSERT_TRUE(inbox);
  EXPECT_EQ(inbox->messages_size(), 0);
  // J21 in tests/scenarios.md: a reply to the deleted account must not reach the new account.
  v1::SendMessageRequest reply;
  reply.set_recipient("alice");
  reply.set_recipient_id(alice.id);
  reply.set_body("a secret for the first alice");
  const auto refused = api.call<v1::SendMessageResponse>(reply, bob.authorization());
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, base::Code::not_found);
}

TEST(Accounts, ListsByGlobInPages) {
  Api api;
  const User alice = api.create_account("alice");
  for (const char* name : {"bob", "bert", "carol"}) {
    (void)api.create_account(name);
  }
  v1::ListAccountsRequest request;
  request.set_pattern("b*");
  request.set_page_size(1);
  const auto first = api.call<v1::ListAccountsResponse>(request, alice.authorization());
  ASSERT_TRUE(first);
  ASSERT_EQ(first->accounts_size(), 1);
  request.set_page_token(first->next_page_token());
  const auto second = api.call<v1::ListAccountsResponse>(request, alice.authorization());
  ASSERT_TRUE(second);
  ASSERT_EQ(second->accounts_size(), 1);
  EXPECT_EQ(first->accounts(0).name(), "bert");
  EXPECT_EQ(second->accounts(0).name(), "bob");
  request.set_pattern("z*");
  const auto other_query = api.call<v1::ListAccountsResponse>(request, alice.authorization());
  ASSERT_FALSE(other_query);
  EXPECT_EQ(other_query.error().code, base::Code::invalid_argument);
  EXPECT_EQ(other_query.error().field, "page_token");
}

// Returns a valid request for `method`, serialized. Handlers validate a request before they check its token,
// so an invalid request would never reach the token check. A method that is not listed here gets the empty
// request, which is valid for the remaining methods that need a token.
std::string well_formed_request_of(const std::string& method) {
  std::map<std::string, std::string> texts = {
      {"ChangePassword", "password: 'password one' new_password: 'password two'"},
      {"DeleteAccount", "password: 'password one'"},
      {"GetAccount", "name: 'alice'"},
      {"SendMessage", "recipient: 'alice' body: 'hello'"},
      {"SendMessages", "messages { recipient: 'alice' body: 'hello' }"},
      {"MarkRead", "message_ids: 1"},
      {"DeleteMessages", "message_ids: 1"},
      {"EditMessage", "message_id: 1 body: 'hello'"},
      {"React", "message_id: 1 emoji: '👍'"},
      {"SearchMessages", "query: 'hello'"},
      {"SetRegistration", "registration: REGISTRATION_OPEN"},
      {"CreateResetLink", "name: 'alice'"},
      {"SetStanding", "name: 'alice' standing: STANDING_ADMIN"},
      {"ListAccountFiles", "name: 'alice'"},
      {"DeleteAccountFiles", "name: 'alice'"},
      {"RenameAccount", "name: 'alice' new_name: 'bob'"},
      {"EraseAccount", "name: 'alice'"},
      {"DeleteRoom", "room_id: 1"},
      {"SetRetention", "days: 30"},
      {"CreateRoom", "name: 'general'"},
      {"GetRoom", "room_id: 1"},
      {"ChangeMembers", "room_id: 1 change: MEMBER_CHANGE_ADD account_ids: 1"},
      {"OpenGroup", "account_ids: [1, 2, 3]"},
      {"CreateFile", "name: 'a.txt' size_bytes: 1"},
      {"WriteFile", "file_id: 1 data: 'a'"},
      {"CreateBot", "name: 'robot'"},
      {"UpdateBot", "bot_id: 1"},
      {"DeleteBot", "bot_id: 1"},
      {"SetBotRoom", "bot_id: 1 room_id: 1"},
      {"CreateBotToken", "bot_id: 1"},
      {"RotateBotToken", "bot_id: 1 token_id: 1"},
      {"RevokeBotToken", "bot_id: 1 token_id: 1"},
      {"CreateHook", "kind: HOOK_KIND_INCOMING bot_id: 1 room_id: 1"},
      {"UpdateHook", "hook_id: 1"},
      {"RotateHookSecret", "hook_id: 1"},
      {"DeleteHook", "hook_id: 1"},
      {"RemoveSecondFactor", "factor_id: 1"},
      {"ResetSecondFactors", "name: 'alice'"},
      {"ApproveDeviceLogin", "user_code: '" + service::device_code_of("ticket") + "'"},
      // The browser's keys in the example of RFC 8291.
      {"SubscribePush",
       "endpoint: 'https://push.example/path' app_url: 'https://chat.example/' server_key: 'key' "
       "p256dh: 'BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4' "
       "auth: 'BTBZMqHH6r4Tts7J_aSIgg'"}};
  return request_from_text(method, texts[method]);
}

TEST(Accounts, EveryUnaryMethodExceptLoginAndRegistrationNeedsAToken) {
  Api api;
  (void)api.create_account("alice");
  const std::set<std::string_view> open_methods = {
      "CreateAccount", "LogIn",     "GetRegistration",  "GetLink",           "PostToHook",   "CompleteLogin",
      "BeginSso",      "FinishSso", "BeginDeviceLogin", "FinishDeviceLogin", "ResetPassword"};
  for (const auto& method : service::methods()) {
    if (open_methods.contains(method.name) || method.kind != service::MethodKind::unary) {
      continue;
    }
    const std::string request = well_formed_request_of(std::string(method.name));
    for (const char* authorization :
         {"", "Bearer", "Bearer ", "Basic abc", "Bearer not-a-token", "Bearer \x01\x02\xff"}) {
      const auto refused = api.call_raw(method.service, method.name, request, authorization);
      ASSERT_FALSE(refused) << method.name;
      if (method.is_admin_operation && refused.error().code == base::Code::permission_denied) {
        continue;  // The method is only for operators.
      }
      EXPECT_EQ(refused.error().code, base::Code::unauthenticated)
          << method.name << " with " << authorization << ": " << refused.error().message;
      EXPECT_EQ(refused.error().outcome, base::Outcome::refused);
    }
  }
}

TEST(Accounts, RejectsTokenWithOneChangedCharacter) {
  Api api;
  const User alice = api.create_account("alice");
  for (std::size_t i = 0; i < alice.token.size(); ++i) {
    std::string token = alice.token;
    token[i] = token[i] == 'A' ? 'B' : 'A';
    const auto refused = api.call<v1::GetAccountResponse>(get_account_request("alice"), "Bearer " + token);
    ASSERT_FALSE(refused) << i;
    EXPECT_EQ(refused.error().code, base::Code::unauthenticated);
  }
  EXPECT_TRUE(api.call<v1::GetAccountResponse>(get_account_request("alice"), "bEaReR " + alice.token));
}

// Scenario J4 of tests/scenarios.md: a login with the old password races a password change. A second Service,
// which stands for another node, makes the change.
TEST(Accounts, J4_LogInRacingAPasswordChangeLeavesNoValidSession) {
  Api api;
  service::Service other(api.node, fast_service_options());
  const User alice = api.create_account("alice");
  v1::ChangePasswordRequest change;
  change.set_password(alice.password);
  change.set_new_password("password two");
  api.node.hold_requests(true);
  std::promise<bool> changed;
  other.call(*service::find_method("parley.v1.AccountService", "ChangePassword"), change.SerializeAsString(),
             {.authorization = alice.authorization()},
             [&](const base::Result<std::string>& result) { changed.set_value(result.has_value()); });
  auto logged_in = api.start_call("parley.v1.AccountService", "LogIn",
                                  log_in_request("alice", alice.password).SerializeAsString());
  // Wait until both calls are held. Once they are released, either write can be applied first.
  EXPECT_TRUE(parley::testing::wait_until([&] { return api.node.held_count() == 2; }));
  api.node.hold_requests(false);
  const auto session = logged_in.get();
  EXPECT_TRUE(changed.get_future().get());
  // In either order, no session that was opened with the old password remains valid.
  if (session) {
    v1::LogInResponse response;
    ASSERT_TRUE(response.ParseFromString(*session));
    EXPECT_FALSE(
        api.call<v1::GetAccountResponse>(get_account_request("alice"), "Bearer " + response.token()));
  } else {
    EXPECT_EQ(session.error().code, base::Code::unauthenticated);
  }
}

TEST(Accounts, J4_ExactlyOneOfTwoRacingPasswordChangesSucceeds) {
  Api api;
  service::Service other(api.node, fast_service_options());
  const User alice = api.create_account("alice");
  std::promise<base::Result<std::string>> second;
  v1::ChangePasswordRequest change;
  change.set_password(alice.password);
  change.set_new_password("password two");
  const auto first_bytes = change.SerializeAsString();
  change.set_new_password("password three");
  api.node.hold_requests(true);
  auto first =
      api.start_call("parley.v1.AccountService", "ChangePassword", first_bytes, alice.authorization());
  other.call(*service::find_method("parley.v1.AccountService", "ChangePassword"), change.SerializeAsString(),
             {.authorization = alice.authorization()},
             [&](base::Result<std::string> result) { second.set_value(std::move(result)); });
  EXPECT_TRUE(parley::testing::wait_until([&] { return api.node.held_count() == 2; }));
  api.node.hold_requests(false);
  const bool first_won = first.get().has_value();
  const bool second_won = second.get_future().get().has_value();
  EXPECT_NE(first_won, second_won);
  EXPECT_EQ(first_won, api.call<v1::LogInResponse>(log_in_request("alice", "password two")).has_value());
  EXPECT_EQ(second_won, api.call<v1::LogInResponse>(log_in_request("alice", "password three")).has_value());
}

TEST(Accounts, AnyAccountCanGetTheStatus) {
  Api api;
  const User alice = api.create_account("alice");
  const auto status = api.call<v1::GetStatusResponse>(v1::GetStatusRequest(), alice.authorization());
  ASSERT_TRUE(status);
  EXPECT_EQ(status->version(), "test");
  EXPECT_EQ(status->role(), v1::ROLE_LEADER);
  EXPECT_EQ(status->nodes_size(), 1);
  EXPECT_EQ(status->nodes(0).suffrage(), v1::SUFFRAGE_VOTER);
  EXPECT_EQ(status->leader_changes(0).gap_ms(), 12U);
  EXPECT_TRUE(status->writable());
}

TEST(Accounts, NodeIsUnavailableBeforeBootstrap) {
  Api api(fast_service_options(), false);
  const auto refused = api.call<v1::LogInResponse>(log_in_request("alice", "password one"));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, base::Code::unavailable) << refused.error().message;
}

}  // namespace
}  // namespace parley::test
