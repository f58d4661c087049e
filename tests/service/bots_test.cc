// Tests the methods for bots, their tokens and the rate limits. tests/chat tests the rules that the state
// machine applies to bots.
#include <future>
#include <map>
#include <string>

#include "tests/service/bot_fixture.h"

namespace parley::test {
namespace {

using Bots = BotFixture;

TEST_F(Bots, ANameGetsTheSuffixOnce) {
  const auto name_of = [this](const std::string& typed) {
    return call<v1::CreateBotResponse>(ann_, "name: '" + typed + "'").bot().name();
  };
  EXPECT_EQ(name_of(" Deploy "), "deploy-bot");
  EXPECT_EQ(name_of("alerts-BOT"), "alerts-bot");
  EXPECT_EQ(name_of(std::string(28, 'a')), std::string(28, 'a') + "-bot");
  for (const std::string& typed :
       {std::string(), std::string("-bot"), std::string("a b"), std::string(29, 'a')}) {
    EXPECT_EQ(invalid_field("CreateBot", "name: '" + typed + "'"), "name");
  }
  EXPECT_EQ(refusal(ann_, "CreateBot", "name: 'ci'").reason, "NAME_TAKEN");
}

TEST_F(Bots, ARetryOfCreateBotGetsTheSameResponse) {
  const std::string request =
      fmt::format("name: 'x' about: 'Hi' request_id: '{}'", fresh_request_id(api_.node));
  const auto first = call<v1::CreateBotResponse>(ann_, request);
  EXPECT_EQ(first.bot().id(), first.position());
  EXPECT_EQ(call<v1::CreateBotResponse>(ann_, request).DebugString(), first.DebugString());
}

TEST_F(Bots, TheListShowsSettingsRoomsAndTokensButNoSecret) {
  call<v1::UpdateBotResponse>(ann_, bot_field + "about: 'Builds things' starts_conversations: true");
  call<v1::UpdateBotResponse>(ann_, bot_field);
  const auto list = call<v1::ListBotsResponse>(ann_);
  ASSERT_EQ(list.bots_size(), 1);
  const v1::Bot& listed = list.bots(0);
  EXPECT_EQ(listed.about(), "Builds things");
  EXPECT_TRUE(listed.starts_conversations());
  ASSERT_EQ(listed.rooms_size(), 1);
  EXPECT_EQ(listed.rooms(0).name(), "general");
  ASSERT_EQ(listed.tokens_size(), 1);
  EXPECT_EQ(listed.tokens(0).id(), token_id);
  EXPECT_EQ(listed.tokens(0).label(), "laptop");
  EXPECT_FALSE(list.SerializeAsString().contains(bot.token));

  call<v1::DeleteBotResponse>(ann_, bot_field);
  EXPECT_EQ(call<v1::ListBotsResponse>(ann_).bots_size(), 0);
}

TEST_F(Bots, MessagesProfilesAndPeopleAreMarked) {
  const OpenWatch watching = watch(bob_, "all_events: true");
  EXPECT_TRUE(details_of(post(bot, "built")).from_bot());
  EXPECT_TRUE(watching.next().message().details().from_bot());
  EXPECT_FALSE(details_of(post(bob_, "thanks")).from_bot());

  const auto profiles =
      call<v1::GetProfilesResponse>(cat_, fmt::format("account_ids: [{}, {}]", bot.id, bob_.id));
  ASSERT_EQ(profiles.profiles_size(), 2);
  for (const v1::Profile& profile : profiles.profiles()) {
    EXPECT_EQ(profile.bot(), profile.account_id() == bot.id);
  }
  const auto people = call<v1::ListPeopleResponse>(ann_);
  ASSERT_EQ(people.people_size(), 4);
  for (const v1::Person& person : people.people()) {
    EXPECT_EQ(person.bot(), person.account().id() == bot.id);
  }
}

TEST_F(Bots, RotatingOrRevokingATokenEndsTheOldSecret) {
  const std::string token_fields = bot_field + fmt::format("token_id: {}", token_id);
  const std::string send = fmt::format("room_id: {} body: 'hello'", room_);
  const OpenWatch watching = watch(bot, "");
  const User rotated{.token = call<v1::RotateBotTokenResponse>(ann_, token_fields).token()};
  EXPECT_EQ(watching.responses->wait_for_end().value_or(base::Error()).reason, "SESSION_ENDED");
  EXPECT_EQ(refusal(bot, "SendMessage", send).reason, "SESSION_ENDED");
  call<v1::SendMessageResponse>(rotated, send);

  call<v1::RevokeBotTokenResponse>(ann_, token_fields);
  EXPECT_EQ(refusal(rotated, "SendMessage", send).reason, "SESSION_ENDED");
  EXPECT_TRUE(refusal(rotated, "SendMessage", send).message.contains("its token was revoked or replaced"));
  const auto audit = call<v1::ListAuditLogResponse>(ann_);
  ASSERT_GT(audit.entries_size(), 0);
  EXPECT_EQ(audit.entries(0).action(), v1::ACTION_REVOKED_TOKEN);
  EXPECT_EQ(audit.entries(0).object_id(), token_id);
  EXPECT_EQ(audit.entries(0).subject(), "ci-bot");
}

TEST_F(Bots, InvalidFieldsAreNamed) {
  EXPECT_EQ(invalid_field("RotateBotToken", bot_field), "token_id") << "this must not create a token";
  EXPECT_EQ(invalid_field("RevokeBotToken", bot_field), "token_id");
  EXPECT_EQ(invalid_field("CreateBotToken", bot_field + "label: '" + std::string(65, 'a') + "'"), "label");
  EXPECT_EQ(invalid_field("UpdateBot", bot_field + "about: 'two\\nlines'"), "about");
  EXPECT_EQ(invalid_field("DeleteBot", "bot_id: 9223372036854775808"), "bot_id");
  EXPECT_EQ(invalid_field("SetBotRoom", bot_field), "room_id");
  EXPECT_EQ(invalid_field("SetRateLimits", "bots { per_minute: 1000001 }"), "bots.per_minute");
  EXPECT_EQ(invalid_field("SetRateLimits", "people { per_minute: 1 burst: 1000001 }"), "people.burst");
}

TEST_F(Bots, ASendWithoutAValidRecipientPointsToRoomId) {
  for (const std::string fields : {"", "recipient: '#general'", "recipient_id: 12"}) {
    const base::Error error = refusal(bot, "SendMessage", fields + " body: 'hello'");
    EXPECT_EQ(error.reason, "INVALID_NAME");
    EXPECT_TRUE(error.message.contains("room_id (roomId in JSON)")) << error.message;
  }
}

TEST_F(Bots, OnlyAdminsMayCallTheIntegrationService) {
  const std::string token_fields = bot_field + fmt::format("token_id: {}", token_id);
  const std::map<std::string, std::string> requests = {
      {"CreateBot", "name: 'other'"},
      {"UpdateBot", bot_field},
      {"DeleteBot", bot_field},
      {"SetBotRoom", bot_field + fmt::format("room_id: {}", room_)},
      {"CreateBotToken", bot_field},
      {"RotateBotToken", token_fields},
      {"RevokeBotToken", token_fields},
      {"CreateHook", bot_field + "kind: HOOK_KIND_OUTGOING url: 'https://private.example/'"},
      {"UpdateHook", "hook_id: 1 url: 'https://private.example/'"},
      {"RotateHookSecret", "hook_id: 1"},
      {"DeleteHook", "hook_id: 1"}};
  for (const service::MethodInfo& method : service::methods()) {
    if (method.service == "parley.v1.IntegrationService") {
      const std::string name(method.name);
      const std::string text = requests.contains(name) ? requests.at(name) : "";
      EXPECT_EQ(refusal(bob_, name, text).reason, "NOT_ADMIN") << name;
      EXPECT_EQ(refusal(bot, name, text).code, base::Code::permission_denied) << name;
    }
  }
  EXPECT_EQ(api_.integrations.key_uses(), 0);
}

TEST_F(Bots, TheOperatorNeedsNoToken) {
  const std::map<std::string, std::string> requests = {{"CreateBotToken", bot_field}, {"ListBots", ""}};
  for (const auto& [method, text] : requests) {
    std::promise<bool> has_succeeded;
    api_.service->call(*service::find_method("parley.v1.IntegrationService", method),
                       request_from_text(method, text), {.is_operator = true},
                       [&](const auto& result) { has_succeeded.set_value(result.has_value()); });
    EXPECT_TRUE(has_succeeded.get_future().get()) << method;
  }
}

TEST_F(Bots, ABotHasNoPassword) {
  EXPECT_EQ(refusal(bot, "ChangePassword", "password: 'password one' new_password: 'k7#Vq zebra 19'").reason,
            "NOT_FOR_BOTS");
  EXPECT_EQ(refusal(bot, "DeleteAccount", "password: 'password one'").reason, "NOT_FOR_BOTS");
  EXPECT_EQ(refusal(User(), "LogIn", "name: 'ci-bot' password: 'password one'").reason,
            "WRONG_NAME_OR_PASSWORD");
}

TEST_F(Bots, ARateLimitRefusesAWriteUntilItsRetryIsAllowed) {
  call<v1::SetRateLimitsResponse>(ann_, "bots { per_minute: 1 }");
  const auto settings = call<v1::GetIntegrationSettingsResponse>(ann_);
  EXPECT_EQ(settings.bots().burst(), 1U) << "a burst of 0 means per_minute";
  EXPECT_EQ(settings.people().per_minute(), 0U);

  post(bot, "first");
  const std::string second =
      fmt::format("room_id: {} body: 'second' request_id: '{}'", room_, fresh_request_id(api_.node));
  const base::Error error = refusal(bot, "SendMessage", second);
  EXPECT_EQ(error.reason, "RATE_LIMITED");
  EXPECT_GT(error.retry_after_ms, 0U);
  api_.node.advance_clock_ms(60'000);
  call<v1::SendMessageResponse>(bot, second);
}

class BotsDuringAnUpgrade : public RoomFixture {
 public:
  BotsDuringAnUpgrade() : RoomFixture(chat::StateFormat::v6_cluster_records) {}
};

TEST_F(BotsDuringAnUpgrade, WritesWaitForAllNodesAndListsAreEmpty) {
  const std::uint64_t writes = api_.node.writes();
  EXPECT_EQ(refusal(ann_, "CreateBot", "name: 'ci'").reason, "UPGRADE_UNFINISHED");
  EXPECT_EQ(
      refusal(ann_, "CreateHook", "kind: HOOK_KIND_OUTGOING bot_id: 1 url: 'https://a.example/'").reason,
      "UPGRADE_UNFINISHED");
  for (const char* method : {"SetPushEnabled", "SetRateLimits", "GetPushKey", "UnsubscribePush"}) {
    EXPECT_EQ(refusal(ann_, method).reason, "UPGRADE_UNFINISHED") << method;
  }
  EXPECT_EQ(refusal(User(), "PostToHook", "token: '" + std::string(32, 'a') + "'").reason, "HOOK_NOT_FOUND");
  EXPECT_EQ(api_.node.writes(), writes);
  EXPECT_EQ(api_.integrations.key_uses(), 0);
  EXPECT_EQ(call<v1::ListBotsResponse>(ann_).bots_size(), 0);
  EXPECT_EQ(call<v1::ListHooksResponse>(ann_).hooks_size(), 0);
  EXPECT_EQ(call<v1::ListPushDevicesResponse>(ann_).devices_size(), 0);
  EXPECT_EQ(call<v1::GetIntegrationSettingsResponse>(ann_).bots().per_minute(), 600U);

  support_format(chat::StateFormat::v7_integrations);
  call<v1::CreateBotResponse>(ann_, "name: 'ci'");
}

}  // namespace
}  // namespace parley::test
