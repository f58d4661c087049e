// Tests the methods that manage hooks, and PostToHook. tests/gateway/incoming_hooks_test.cc tests HTTP
// requests to the URLs of incoming hooks.
#include <string>
#include <utility>
#include <vector>

#include "tests/service/bot_fixture.h"

namespace parley::test {
namespace {

class Hooks : public BotFixture {
 public:
  [[nodiscard]] v1::CreateHookResponse create_incoming() const {
    return call<v1::CreateHookResponse>(
        ann_, bot_field + fmt::format("kind: HOOK_KIND_INCOMING room_id: {}", room_));
  }

  [[nodiscard]] v1::CreateHookResponse create_outgoing() const {
    return call<v1::CreateHookResponse>(ann_,
                                        bot_field + "kind: HOOK_KIND_OUTGOING url: ' https://a.example/x '");
  }

  // Returns the fields of a PostToHookRequest.
  static std::string post_fields(const std::string& token, const std::string& payload) {
    return fmt::format("token: '{}' payload: '{}' ", token, payload);
  }

  [[nodiscard]] v1::Message post_payload(const std::string& token, const std::string& payload) const {
    const std::uint64_t id = call<v1::PostToHookResponse>(User(), post_fields(token, payload)).position();
    return call<v1::GetMessageResponse>(ann_, fmt::format("message_id: {}", id)).message();
  }

  // Returns the hook's row, as the state stores it.
  [[nodiscard]] chat::Hook stored_hook() {
    chat::Hook hook;
    api_.node.read(node::ReadMode::stale, {},
                   [&hook](const base::Result<chat::Reader*>& reader, const auto&) {
                     hook = reader.value()->hooks(chat::AccountId()).value().at(0).hook;
                   });
    return hook;
  }
};

TEST_F(Hooks, APostIsAMessageFromTheBotWhateverThePayloadClaims) {
  const auto hook = create_incoming();
  const v1::Message message =
      post_payload(hook.secret(), R"({"text":"*Done*","username":"ann","channel":"#x"})");
  EXPECT_EQ(message.body(), "**Done**");
  EXPECT_EQ(message.sender(), "ci-bot");
  EXPECT_EQ(message.room_id(), room_);
  EXPECT_TRUE(message.details().from_bot());

  const auto posts = api_.integrations.posts();
  ASSERT_EQ(posts.size(), 1U);
  EXPECT_EQ(posts[0].first.value(), hook.position());
  EXPECT_EQ(posts[0].second.message.value(), message.id());
  EXPECT_EQ(
      call<v1::ListDeliveriesResponse>(ann_, fmt::format("hook_id: {}", hook.position())).deliveries_size(),
      1);
}

TEST_F(Hooks, OnlySlacksReferencesMentionPeople) {
  const std::string token = create_incoming().secret();
  const auto mentioned_by = [&](const std::string& text) {
    const v1::Message message = post_payload(token, R"({"text":")" + text + R"("})");
    return std::vector(message.details().mentioned_ids().begin(), message.details().mentioned_ids().end());
  };
  const OpenWatch online = watch(ann_, "");
  EXPECT_EQ(mentioned_by("<@bob>"), std::vector{bob_.id});
  EXPECT_EQ(mentioned_by("<!here>"), std::vector{ann_.id});
  EXPECT_TRUE(mentioned_by("@bob <@BOB> <@U024BE7LH> @here").empty());
  EXPECT_TRUE(post_payload(token, R"({"text":"<!channel>"})").details().mentions_all());
}

TEST_F(Hooks, AnUnusablePayloadIsRecordedButNeverReachesTheLog) {
  const std::string token = create_incoming().secret();
  const std::uint64_t writes = api_.node.writes();
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"{", "INVALID_PAYLOAD"},
      {R"({"text":)" + std::string(10'000, '['), "INVALID_PAYLOAD"},
      {R"({"attachments":7})", "INVALID_ATTACHMENTS"},
      {R"({"blocks":7})", "INVALID_BLOCKS"},
      {"{}", "NO_TEXT"}};
  for (const auto& [payload, reason] : cases) {
    const base::Error error = refusal(User(), "PostToHook", post_fields(token, payload));
    EXPECT_EQ(error.reason, reason);
    EXPECT_FALSE(error.message.contains(token));
    ASSERT_FALSE(api_.integrations.posts().empty());
    EXPECT_EQ(api_.integrations.posts().back().second.problem, error.message);
  }
  EXPECT_EQ(invalid_field("PostToHook", post_fields(token, R"({"text":"a"})") + "idempotency_key: '" +
                                            std::string(256, 'k') + "'"),
            "idempotency_key");
  EXPECT_EQ(api_.node.writes(), writes);
}

TEST_F(Hooks, AnUnknownTokenIsReportedBeforeABadPayload) {
  const std::uint64_t writes = api_.node.writes();
  for (const std::string& token : {std::string(), std::string("short"), std::string(32, 'a')}) {
    EXPECT_EQ(refusal(User(), "PostToHook", post_fields(token, "{")).reason, "HOOK_NOT_FOUND") << token;
  }
  EXPECT_EQ(api_.node.writes(), writes);
  EXPECT_TRUE(api_.integrations.posts().empty());
}

TEST_F(Hooks, ALaggingNodeFindsANewTokenAndRefusesAReplacedOne) {
  const auto hook = create_incoming();
  const std::uint64_t barriers = api_.node.linearizable_reads();
  call<v1::PostToHookResponse>(User(), post_fields(hook.secret(), R"({"text":"a"})"));
  EXPECT_EQ(api_.node.linearizable_reads(), barriers) << "a known token needs no read barrier";

  api_.node.freeze_stale_reads(true);
  const auto rotated = call<v1::RotateHookSecretResponse>(ann_, fmt::format("hook_id: {}", hook.position()));
  EXPECT_EQ(post_payload(rotated.secret(), R"({"text":"b"})").body(), "b");
  EXPECT_EQ(refusal(User(), "PostToHook", post_fields(hook.secret(), R"({"text":"c"})")).reason,
            "HOOK_NOT_FOUND");
  api_.node.freeze_stale_reads(false);
  EXPECT_EQ(api_.integrations.posts().size(), 2U)
      << "a post with the old token is not a delivery of the hook";
}

TEST_F(Hooks, TheStateHoldsOnlyTheTokensHash) {
  const std::string token = create_incoming().secret();
  EXPECT_THAT(token, ::testing::MatchesRegex("[0-9a-f]{32}"));
  EXPECT_EQ(stored_hook().secret, chat::hash_link_code(token));
}

TEST_F(Hooks, TheSigningSecretIsDerivedFromTheStoredSalt) {
  const auto hook = create_outgoing();
  EXPECT_EQ(hook.secret(), FakeIntegrations::signing_secret_of(stored_hook().secret));
  const auto rotated = call<v1::RotateHookSecretResponse>(ann_, fmt::format("hook_id: {}", hook.position()));
  EXPECT_NE(rotated.secret(), hook.secret());
  EXPECT_EQ(rotated.secret(), FakeIntegrations::signing_secret_of(stored_hook().secret));
}

TEST_F(Hooks, WithoutKeysOnlyIncomingHooksCanBeCreated) {
  api_.integrations.lose_keys();
  EXPECT_EQ(
      refusal(ann_, "CreateHook", bot_field + "kind: HOOK_KIND_OUTGOING url: 'https://a.example/'").reason,
      "KEYS_UNREADABLE");
  EXPECT_FALSE(create_incoming().secret().empty());
  EXPECT_EQ(call<v1::ListHooksResponse>(ann_).hooks_size(), 1);
}

TEST_F(Hooks, FieldsMustFitTheKind) {
  const std::string incoming = fmt::format("kind: HOOK_KIND_INCOMING room_id: {} ", room_);
  const std::string command = "kind: HOOK_KIND_COMMAND url: 'https://a.example/' ";
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"", "kind"},
      {"kind: HOOK_KIND_INCOMING", "room_id"},
      {incoming + "url: 'https://a.example/'", "url"},
      {incoming + "command: 'a'", "command"},
      {incoming + "mentions_only: true", "mentions_only"},
      {incoming + "description: '" + std::string(251, 'a') + "'", "description"},
      {"kind: HOOK_KIND_OUTGOING", "url"},
      {"kind: HOOK_KIND_OUTGOING url: 'https://private.example/'", "url"},
      {"kind: HOOK_KIND_OUTGOING url: 'https://a.example/" + std::string(2'048, 'a') + "'", "url"},
      {command, "command"},
      {command + "command: '9 lives'", "command"}};
  for (const auto& [fields, field] : cases) {
    EXPECT_EQ(invalid_field("CreateHook", bot_field + fields), field);
  }
  EXPECT_EQ(api_.integrations.key_uses(), 0);
}

TEST_F(Hooks, UpdatesChangeOnlyThePresentFields) {
  const std::string hook_field = fmt::format("hook_id: {} ", create_outgoing().position());
  EXPECT_EQ(stored_hook().url, "https://a.example/x");
  EXPECT_EQ(invalid_field("UpdateHook", hook_field + "url: 'http://b.example/'"), "url");
  EXPECT_EQ(invalid_field("UpdateHook", hook_field + "url: ''"), "url");
  call<v1::UpdateHookResponse>(ann_, hook_field + "url: 'https://b.example/' description: 'Relay'");
  call<v1::UpdateHookResponse>(ann_, hook_field + "enabled: false");
  const auto list = call<v1::ListHooksResponse>(ann_);
  ASSERT_EQ(list.hooks_size(), 1);
  EXPECT_EQ(list.hooks(0).url(), "https://b.example/");
  EXPECT_EQ(list.hooks(0).description(), "Relay");
  EXPECT_EQ(list.hooks(0).bot(), "ci-bot");
  EXPECT_FALSE(list.hooks(0).enabled());
  EXPECT_FALSE(list.hooks(0).has_room());

  call<v1::DeleteHookResponse>(ann_, hook_field);
  for (const char* method : {"UpdateHook", "RotateHookSecret", "DeleteHook", "ListDeliveries"}) {
    EXPECT_EQ(refusal(ann_, method, hook_field).reason, "HOOK_NOT_FOUND") << method;
  }
  call<v1::UpdateHookResponse>(ann_, fmt::format("hook_id: {} url: ''", create_incoming().position()));
}

TEST_F(Hooks, MembersSeeTheSlashCommandsOfAConversation) {
  call<v1::CreateHookResponse>(
      ann_, bot_field +
                "kind: HOOK_KIND_COMMAND command: '/Deploy' description: 'Ships' url: 'https://a.example/'");
  const std::string conversation = fmt::format("conversation_id: {}", room_);
  const auto list = call<v1::ListSlashCommandsResponse>(bob_, conversation);
  ASSERT_EQ(list.commands_size(), 1);
  EXPECT_EQ(list.commands(0).ShortDebugString(), R"(name: "deploy" description: "Ships" bot: "ci-bot")");
  EXPECT_EQ(refusal(cat_, "ListSlashCommands", conversation).reason, "CONVERSATION_NOT_FOUND");
}

}  // namespace
}  // namespace parley::test
