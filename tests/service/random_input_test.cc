// Fuzzes every API method. Each request gets valid values in its common fields, and then one field or one
// byte is mutated. The service must not crash, and a refused request must change nothing except stored
// results and the records of failed logins.
#include <SQLiteCpp/SQLiteCpp.h>
#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/stubs/logging.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "tests/service/api.h"
#include "tests/support/mutator.h"
#include "tests/support/state_rows.h"

namespace parley::test {
namespace {

using google::protobuf::Message;

constexpr std::uint32_t kSeed = 20'261'120;
constexpr int kRoundsPerMethod = 60;

std::vector<std::string> rows_of(const LocalNode& node) {
  return parley::testing::rows_unaffected_by_refusals(
      SQLite::Database(node.state_path(), SQLite::OPEN_READONLY));
}

base::Result<std::string> call_any(Api& api, const service::MethodInfo& method, const std::string& bytes,
                                   const User& user) {
  if (method.kind == service::MethodKind::unary) {
    return api.call_raw(method.service, method.name, bytes, user.authorization());
  }
  const auto recorder = std::make_shared<StreamRecorder>();
  const auto handle = api.service->open(*service::find_method(method.service, method.name), bytes,
                                        {.authorization = user.authorization()}, recorder);
  if (const auto first = recorder->next_bytes()) {
    return *first;
  }
  const auto end = recorder->wait_for_end();
  EXPECT_TRUE(end) << method.name << " neither responded nor ended";
  return std::unexpected(end.value_or(base::Error()));
}

// Maps the names of request fields to values in protobuf's text format.
using FieldTexts = std::map<std::string, std::string>;

// Sets each field of `message` that `texts` names. Names that the message has no field for are ignored.
void set_fields(Message& message, const FieldTexts& texts) {
  for (const auto& [name, text] : texts) {
    if (const auto* field = message.GetDescriptor()->FindFieldByName(name)) {
      EXPECT_TRUE(google::protobuf::TextFormat::ParseFieldValueFromString(text, field, &message)) << name;
    }
  }
}

// Calls the method with a request that holds `texts`, and expects success.
template <class Request, class Response>
Response call_with_fields(Api& api, const User& user, const FieldTexts& texts) {
  Request request;
  set_fields(request, texts);
  const auto response = api.call<Response>(request, user.authorization());
  EXPECT_TRUE(response) << request.GetTypeName() << ": " << response.error().message;
  return response.value_or(Response());
}

bool is_integration_method(const service::MethodInfo& method) {
  return method.service == "parley.v1.PushService" || method.service == "parley.v1.HookService" ||
         method.service == "parley.v1.IntegrationService";
}

// Creates a room, a bot with a token and an incoming hook, and a push subscription. Returns the fields that
// make a request about them valid. Without these fields, nearly every mutated request would be refused for a
// missing id, and would never reach the state machine.
FieldTexts create_integrations(Api& api, const User& admin, const std::string& name) {
  FieldTexts texts = {
      {"name", fmt::format("'{}'", name)},
      {"kind", "HOOK_KIND_INCOMING"},
      {"enabled", "true"},
      {"payload", R"('{"text":"*hello*"}')"},
      {"people", "{ per_minute: 1000 }"},
      {"endpoint", "'https://push.example/path'"},
      // The browser's keys in the example of RFC 8291.
      {"p256dh", "'BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4'"},
      {"auth", "'BTBZMqHH6r4Tts7J_aSIgg'"},
      {"server_key", fmt::format("'{}'", FakeIntegrations::kPushKey)},
      {"app_url", "'https://chat.example/'"}};
  texts["room_id"] = std::to_string(
      call_with_fields<v1::CreateRoomRequest, v1::CreateRoomResponse>(api, admin, texts).room_id());
  texts["conversation_id"] = texts["room_id"];
  texts["bot_id"] = std::to_string(
      call_with_fields<v1::CreateBotRequest, v1::CreateBotResponse>(api, admin, texts).position());
  call_with_fields<v1::SetBotRoomRequest, v1::SetBotRoomResponse>(api, admin, texts);
  texts["token_id"] = std::to_string(
      call_with_fields<v1::CreateBotTokenRequest, v1::CreateBotTokenResponse>(api, admin, texts).position());
  const auto hook = call_with_fields<v1::CreateHookRequest, v1::CreateHookResponse>(api, admin, texts);
  texts["hook_id"] = std::to_string(hook.position());
  texts["token"] = fmt::format("'{}'", hook.secret());
  call_with_fields<v1::SubscribePushRequest, v1::SubscribePushResponse>(api, admin, texts);
  texts["name"] = fmt::format("'{}-new'", name);
  return texts;
}

// Returns true if the request has a field for a room, conversation or thread id, and no `recipient` or `peer`
// field to use instead. Returns false for admin operations and for the methods of bots, hooks and push.
bool needs_room_or_thread(const service::MethodInfo& method, const Message& request) {
  const auto has = [&](const char* name) {
    return request.GetDescriptor()->FindFieldByName(name) != nullptr;
  };
  return !method.is_admin_operation && !is_integration_method(method) && !has("recipient") && !has("peer") &&
         (has("room_id") || has("conversation_id") || has("thread_id"));
}

// Creates a room with a thread, and an account that is not a member. Returns field values for a valid request
// to `method` that refers to this room, thread or account.
FieldTexts create_room_with_thread(Api& api, const User& admin, const service::MethodInfo& method,
                                   const std::string& name) {
  FieldTexts texts = {{"name", fmt::format("'{}'", name)},
                      {"body", "'hello'"},
                      {"change", "MEMBER_CHANGE_ADD"},
                      {"days", "30"},
                      {"favorite", "true"},
                      {"account_ids", std::to_string(api.create_account(name).id)}};
  texts["room_id"] = std::to_string(
      call_with_fields<v1::CreateRoomRequest, v1::CreateRoomResponse>(api, admin, texts).room_id());
  texts["conversation_id"] = texts["room_id"];
  const auto send = [&] {
    return std::to_string(
        call_with_fields<v1::SendMessageRequest, v1::SendMessageResponse>(api, admin, texts).message().id());
  };
  texts["thread_id"] = send();
  texts["up_to"] = send();
  // GetRoom takes either an id or a name.
  texts["name"] = method.name == "GetRoom" ? std::string("''") : fmt::format("'{}-new'", name);
  return texts;
}

// For a method of rooms, threads, bots, hooks or push, returns the fields that a valid request needs besides
// those that fill_valid() sets, such as the id of an existing bot. First sends a trial request, to check that
// the method accepts these extra fields. The trial may delete the room, bot or hook that it uses, so the
// function then creates a second set of objects for the returned fields.
FieldTexts prepare_extra_fields(Api& api, const User& admin, const service::MethodInfo& method,
                                const Message& prototype) {
  const std::unique_ptr<Message> request(prototype.New());
  if (needs_room_or_thread(method, prototype)) {
    set_fields(*request, create_room_with_thread(api, admin, method, "trial"));
    // The trial may still be refused for a valid reason. For example, the caller is the room's only owner and
    // member, and so cannot give up ownership. Only the two errors below count as failures.
    if (const auto trial = call_any(api, method, request->SerializeAsString(), admin); !trial) {
      EXPECT_NE(trial.error().code, base::Code::not_found) << trial.error().message;
      EXPECT_NE(trial.error().code, base::Code::invalid_argument) << trial.error().message;
    }
    return create_room_with_thread(api, admin, method, "target");
  }
  if (!is_integration_method(method)) {
    return {};
  }
  set_fields(*request, create_integrations(api, admin, "trial"));
  const auto result = call_any(api, method, request->SerializeAsString(), admin);
  EXPECT_TRUE(result) << "the request is refused even without a mutation: " << result.error().message;
  return create_integrations(api, admin, "target");
}

struct Counts {
  int sent = 0;
  int decoded = 0;
  int refused = 0;
};

class RandomInput : public ::testing::TestWithParam<std::size_t> {};

TEST_P(RandomInput, RefusedRequestsChangeNothing) {
  google::protobuf::SetLogHandler(nullptr);
  const auto& method = service::methods()[GetParam()];
  const auto* type = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(
      "parley.v1." + std::string(method.name) + "Request");
  ASSERT_NE(type, nullptr);
  Api api;
  testing::Mutator mutator(kSeed + static_cast<std::uint32_t>(GetParam()));
  User user = api.create_account("mallory0");
  auto message_id = api.send(user, user.name, "before").id();
  const Message& prototype = *google::protobuf::MessageFactory::generated_factory()->GetPrototype(type);
  const FieldTexts extra_fields = prepare_extra_fields(api, user, method, prototype);
  auto rows = rows_of(api.node);
  Counts counts;
  for (int round = 0; round < kRoundsPerMethod; ++round) {
    const std::unique_ptr<Message> message(prototype.New());
    testing::fill_valid(*message, {.name = user.name,
                                   .password = user.password,
                                   .account_id = user.id,
                                   .message_id = message_id,
                                   .request_id = fresh_request_id(api.node)});
    set_fields(*message, extra_fields);
    std::string bytes;
    if (mutator.below(3) == 0) {
      bytes = message->SerializeAsString();
      mutator.mutate_byte(bytes);
    } else {
      mutator.mutate(*message);
      bytes = message->SerializePartialAsString();
    }
    ++counts.sent;
    const std::unique_ptr<Message> decoded(message->New());
    counts.decoded += decoded->ParseFromString(bytes) ? 1 : 0;
    const auto result = call_any(api, method, bytes, user);
    if (!result) {
      ++counts.refused;
      EXPECT_NE(result.error().code, base::Code::internal) << result.error().message;
      EXPECT_EQ(rows_of(api.node), rows) << method.name << " round " << round;
      continue;
    }
    // The mutated request was still valid, so it may have changed the state. If it ended the user's session,
    // continue with a new account.
    if (!api.call<v1::GetStatusResponse>(v1::GetStatusRequest(), user.authorization())) {
      user = api.create_account("mallory" + std::to_string(round + 1));
      message_id = api.send(user, user.name, "before").id();
    }
    rows = rows_of(api.node);
  }
  EXPECT_GE(10 * counts.decoded, 3 * counts.sent) << "too many inputs fail to decode";
  // A request without fields has no invalid mutations, but every method refuses bytes that it cannot decode.
  EXPECT_FALSE(call_any(api, method, "\xff", user));
  EXPECT_EQ(rows_of(api.node), rows);
  RecordProperty("decoded", counts.decoded);
  RecordProperty("refused", counts.refused);
}

INSTANTIATE_TEST_SUITE_P(Methods, RandomInput, ::testing::Range<std::size_t>(0, service::methods().size()),
                         [](const auto& info) { return std::string(service::methods()[info.param].name); });

}  // namespace
}  // namespace parley::test
