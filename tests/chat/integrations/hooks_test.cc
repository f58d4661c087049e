// Tests hooks: managing them, posts to incoming hooks with their idempotency keys, and replies to calls.
#include <gmock/gmock.h>

#include <algorithm>
#include <string>
#include <vector>

#include "tests/chat/integrations/integration_fixture.h"

namespace parley::chat::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Hooks : public IntegrationFixture {
 protected:
  // Returns the hook with the highest id.
  Hook newest_hook() { return harness_.read().hooks({}).value().back().hook; }
  // Applies the command, expects success, and returns the new message as `viewer` sees it.
  Message posted(const PostHookMessage& command, const User& viewer) {
    const CommandResult result = run(command);
    EXPECT_EQ(result.verdict, Verdict::done);
    return harness_.read().message(viewer.id, MessageId(result.position.value())).value().message;
  }
  std::size_t message_count() { return harness_.messages(bob_, {.conversation = room_}).size(); }
  std::vector<std::string> command_names(ConversationId conversation) {
    const std::vector<HookView> commands = harness_.read().slash_commands(bob_.id, conversation).value();
    std::vector<std::string> names;
    for (const HookView& command : commands) {
      EXPECT_EQ(command.hook.url, "") << "only admins may see the URL";
      names.push_back(command.hook.command);
    }
    return names;
  }

  HookId incoming_ = create_incoming_hook("token");
};

TEST_F(Hooks, EveryChangeIsAuditedAndRaisesTheVersion) {
  const HookId id = create_calling_hook("deploy", room_);
  const Position created(id.value());
  expect_audited(created, AuditAction::created_hook, bot_.id, id.value());
  Hook expected{
      id,    created, HookKind::command,     bot_.id, room_, "deploy", "", "https://hooks.example.org/",
      false, true,    hash_link_code("salt")};
  EXPECT_EQ(harness_.read().hooks(ann_.id).value().back(), (HookView{expected, "ci-bot", "general"}));

  expected.description = "Deploys a service";
  expected.url = "https://new.example.org/";
  expected.is_enabled = false;
  expected.version = administer<UpdateHook>(id, expected.description, expected.url, false);
  administer<UpdateHook>(id, expected.description);  // Changes nothing.
  expect_audited(expected.version, AuditAction::updated_hook, bot_.id, id.value());
  EXPECT_EQ(newest_hook(), expected);

  expected.secret = hash_link_code("new salt");
  expected.version = administer<UpdateHook>(id, std::nullopt, std::nullopt, std::nullopt, expected.secret);
  expect_audited(expected.version, AuditAction::rotated_hook_secret, bot_.id, id.value());
  EXPECT_EQ(newest_hook(), expected);

  expect_audited(administer<DeleteHook>(id), AuditAction::deleted_hook, bot_.id, id.value());
  EXPECT_EQ(as_admin<DeleteHook>(id).verdict, Verdict::no_such_hook);
  EXPECT_EQ(as_admin<UpdateHook>(id, "text").verdict, Verdict::no_such_hook);
}

TEST_F(Hooks, AnIncomingHookNeverGetsAUrl) {
  administer<UpdateHook>(incoming_, std::nullopt, "https://hooks.example.org/");
  EXPECT_EQ(newest_hook().url, "");
}

TEST_F(Hooks, CreatingNeedsAMembershipAFreeCommandNameAndAFreePlace) {
  const RoomId other = create_room(ann_, "other");
  EXPECT_EQ(as_admin<CreateHook>(HookKind::incoming, bot_.id, other).verdict, Verdict::bot_not_in_room);
  create_calling_hook("deploy");
  EXPECT_EQ(
      as_admin<CreateHook>(HookKind::command, bot_.id, room_, "deploy", "", "https://a.example/").verdict,
      Verdict::command_taken);
  for (std::size_t count = 2; count <= kMaxHooks; ++count) {
    EXPECT_EQ(as_operator<CreateHook>(HookKind::incoming, bot_.id, room_).verdict,
              count < kMaxHooks ? Verdict::done : Verdict::too_many_hooks);
  }
}

TEST_F(Hooks, OnlyAnIncomingHookIsFoundByItsSecret) {
  create_calling_hook();
  EXPECT_EQ(harness_.read().incoming_hook(hash_link_code("token")).value().value().id, incoming_);
  EXPECT_FALSE(harness_.read().incoming_hook(hash_link_code("salt")).value().has_value());
}

TEST_F(Hooks, APostBecomesAMessageOfTheBot) {
  PostHookMessage command = hook_post(incoming_, "token", "@bob the build failed");
  command.mentions = Mentions{{"bob"}};
  const Message message = posted(command, bob_);
  EXPECT_EQ(message.sender, bot_.id);
  EXPECT_TRUE(message.is_from_bot);
  EXPECT_EQ(message.conversation, room_);
  EXPECT_EQ(message.body, command.body);
  EXPECT_EQ(last_event<MessageSent>().message.id, message.id);
  EXPECT_EQ(items(bob_), (Items{{ActivityKind::mention, message.id, kUnread}}));
}

TEST_F(Hooks, ARefusedPostSaysWhyAndLeavesNoRows) {
  const auto verdict = [this](const std::string& token) {
    return run(hook_post(incoming_, token, "alert", "key")).verdict;
  };
  administer<UpdateHook>(incoming_, std::nullopt, std::nullopt, false, hash_link_code("new"));
  EXPECT_EQ(verdict("token"), Verdict::no_such_hook);
  EXPECT_EQ(verdict("new"), Verdict::hook_disabled);
  administer<UpdateHook>(incoming_, std::nullopt, std::nullopt, true);
  administer<SetStanding>(AccountRef{bot_.name}, Standing::disabled);
  EXPECT_EQ(verdict("new"), Verdict::hook_disabled);
  administer<SetStanding>(AccountRef{bot_.name}, Standing::member);
  expect_done<UpdateRoom>(ann_, room_, std::nullopt, std::nullopt, std::nullopt, true);
  EXPECT_EQ(verdict("new"), Verdict::room_archived);
  administer<SetBotRoom>(bot_.id, room_, true);
  EXPECT_EQ(verdict("new"), Verdict::bot_not_in_room);
  for (const char* table : {"message", "hook_key", "send_budget"}) {
    EXPECT_FALSE(has_rows(table)) << table;
  }
}

TEST_F(Hooks, APostMustFitTheKindOfItsHook) {
  EXPECT_EQ(run(hook_post(create_calling_hook(), "salt")).verdict, Verdict::no_such_hook);
  PostHookMessage command = hook_reply(incoming_, post(bob_));
  command.secret = hash_link_code("token");
  EXPECT_EQ(run(command).verdict, Verdict::no_such_hook);
}

TEST_F(Hooks, AnIdempotencyKeyPreventsASecondMessageForADay) {
  const auto verdict = [this](const std::string& body) {
    return run(hook_post(incoming_, "token", body, "key")).verdict;
  };
  EXPECT_EQ(verdict("alert"), Verdict::done);
  advance_time(kIdempotencyKeyLifetime_ms - 1);
  EXPECT_EQ(verdict("alert"), Verdict::done);
  EXPECT_EQ(verdict("another alert"), Verdict::idempotency_key_reused);
  EXPECT_EQ(message_count(), 1U);
  advance_time(1);
  EXPECT_EQ(verdict("another alert"), Verdict::done);
  EXPECT_EQ(verdict("another alert"), Verdict::done);
  EXPECT_EQ(message_count(), 2U);
}

TEST_F(Hooks, ARepeatSucceedsAfterTheHookWasRotatedAndDisabled) {
  run(hook_post(incoming_, "token", "alert", "key"));
  administer<UpdateHook>(incoming_, std::nullopt, std::nullopt, false, hash_link_code("new"));
  EXPECT_EQ(run(hook_post(incoming_, "new", "alert", "key")).verdict, Verdict::done);
  EXPECT_EQ(message_count(), 1U);
}

TEST_F(Hooks, KeysAndRequestIdsBelongToOneHook) {
  const PostHookMessage first = hook_post(incoming_, "token", "alert", "key");
  PostHookMessage second = hook_post(create_incoming_hook("other"), "other", "alert", "key");
  second.request = first.request;
  EXPECT_EQ(harness_.apply(first).verdict, Verdict::done);
  EXPECT_EQ(harness_.apply(second).verdict, Verdict::done);
  EXPECT_EQ(message_count(), 2U);
}

TEST_F(Hooks, NewKeysReplaceExpiredOnes) {
  const auto key_count = [this] {
    const std::string without = harness_.dump_state({"hook_key"});
    return std::ranges::count(harness_.dump_state(), '\n') - std::ranges::count(without, '\n') - 1;
  };
  for (int key = 0; key < 6; ++key) {
    harness_.apply(hook_post(incoming_, "token", "alert", std::to_string(key)));
  }
  EXPECT_EQ(key_count(), 6);
  advance_time(kIdempotencyKeyLifetime_ms);
  harness_.apply(hook_post(incoming_, "token", "alert", "a"));
  EXPECT_EQ(key_count(), 3);
  harness_.apply(hook_post(incoming_, "token", "alert", "b"));
  EXPECT_EQ(key_count(), 2);
}

TEST_F(Hooks, AReplyQuotesItsMessageAndIsPostedOnce) {
  const HookId hook = create_calling_hook();
  const MessageId question = post(bob_);
  const Message answer = posted(hook_reply(hook, question), cat_);
  EXPECT_EQ(answer.sender, bot_.id);
  EXPECT_EQ(answer.details->reply_to.id, question);
  EXPECT_TRUE(answer.details->thread_id.is_none());
  EXPECT_EQ(run(hook_reply(hook, question, "the response to a repeated call")).verdict, Verdict::done);
  EXPECT_EQ(message_count(), 2U);
}

TEST_F(Hooks, AReplyAppearsWhereverItsMessageDoes) {
  const HookId hook = create_calling_hook();
  for (const std::string& recipient : {std::string(), bot_.name}) {
    const MessageId thread = post(bob_, {.recipient = recipient});
    for (const bool also_to_room : {false, true}) {
      const MessageId question =
          post(bob_, {.recipient = recipient, .thread = thread, .also_to_room = also_to_room});
      const Message answer = posted(hook_reply(hook, question), bob_);
      EXPECT_EQ(answer.details->thread_id, thread);
      EXPECT_EQ(answer.details->reply_to.id, question);
      EXPECT_EQ(answer.details->is_thread_only, !also_to_room);
    }
  }
}

TEST_F(Hooks, APrivateReplyIsADirectMessageToTheAuthor) {
  const HookId hook = create_calling_hook("deploy");
  PostHookMessage command = hook_reply(hook, reply(bob_, post(cat_)));
  command.is_private = true;
  EXPECT_EQ(posted(command, bob_).recipient, bob_.id);
  EXPECT_EQ(message_count(), 2U) << "the room has only Cat's message and Bob's reply";
}

TEST_F(Hooks, ABotCannotReplyToAMessageThatItCannotSee) {
  const HookId hook = create_calling_hook();
  const MessageId before_removal = post(bob_);
  administer<SetBotRoom>(bot_.id, room_, true);
  for (const MessageId message : {before_removal, harness_.send(bob_, cat_), MessageId(9'999)}) {
    PostHookMessage command = hook_reply(hook, message);
    command.is_private = true;
    EXPECT_EQ(run(command).verdict, Verdict::no_such_message);
  }
}

TEST_F(Hooks, EndReceiverDisablesAHookOnlyAtTheGivenVersion) {
  const HookId hook = create_calling_hook();
  const Position version = administer<UpdateHook>(hook, std::nullopt, "https://new.example.org/");
  run(EndReceiver{harness_.new_request_key(), hook, Position(hook.value())});
  EXPECT_TRUE(newest_hook().is_enabled);
  const Position ended = run(EndReceiver{harness_.new_request_key(), hook, version}).position;
  EXPECT_FALSE(newest_hook().is_enabled);
  EXPECT_EQ(newest_hook().version, ended);
  const AuditEntry entry = newest_audit_entry();
  EXPECT_EQ(entry.action, AuditAction::hook_gone);
  EXPECT_EQ(entry.object, hook.value());
  EXPECT_TRUE(entry.actor.is_none());
}

TEST_F(Hooks, AConversationListsTheCommandsThatWorkInIt) {
  create_calling_hook();
  create_calling_hook("status");
  create_calling_hook("deploy", room_);
  administer<UpdateHook>(create_calling_hook("disabled"), std::nullopt, std::nullopt, false);
  const ConversationId with_bot(harness_.send(bob_, bot_).value());
  const ConversationId with_cat(harness_.send(bob_, cat_).value());
  EXPECT_THAT(command_names(room_), ElementsAre("deploy", "status"));
  EXPECT_THAT(command_names(with_bot), ElementsAre("status"));
  EXPECT_THAT(command_names(with_cat), IsEmpty());
  EXPECT_THAT(command_names(create_room(bob_, "other")), IsEmpty());
  EXPECT_EQ(reason_of(harness_.read().slash_commands(cat_.id, with_bot)), "CONVERSATION_NOT_FOUND");
  administer<SetStanding>(AccountRef{bot_.name}, Standing::disabled);
  EXPECT_THAT(command_names(room_), IsEmpty());
}

TEST(SlashCommands, NamesAreValidated) {
  for (const std::string& name : {std::string("a"), std::string("re-deploy_2"), std::string(32, 'a')}) {
    EXPECT_TRUE(is_valid_command_name(name)) << name;
  }
  for (const char* name : {"", "2fa", "-a", "Deploy", "/deploy", "a b", "a.b", "ä"}) {
    EXPECT_FALSE(is_valid_command_name(name)) << name;
  }
  EXPECT_FALSE(is_valid_command_name(std::string(33, 'a')));
}

TEST(SlashCommands, AMessageRunsACommandOnlyIfItBeginsWithTheWholeName) {
  EXPECT_EQ(command_arguments("/deploy", "deploy"), "");
  EXPECT_EQ(command_arguments("/deploy \n", "deploy"), "");
  EXPECT_EQ(command_arguments("/Deploy  web\nnow\r\n", "deploy"), "web\nnow");
  EXPECT_EQ(command_arguments("/deploy\u00a0web", "deploy"), "web");
  for (const char* body : {"", "/", "/dep", "/deployment", "/deploy,web", "deploy", " /deploy", "//deploy"}) {
    EXPECT_FALSE(command_arguments(body, "deploy").has_value()) << body;
  }
}

}  // namespace
}  // namespace parley::chat::testing
