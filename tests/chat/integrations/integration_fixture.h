// IntegrationFixture extends TeamFixture for the tests of bots, hooks, push subscriptions and rate limits. It
// adds the bot "ci-bot", which has one token and is a member of the team's room.
//
// Used only on the test's thread.
#pragma once

#include <gmock/gmock.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "tests/chat/team_fixture.h"

namespace parley::chat::testing {

class IntegrationFixture : public TeamFixture {
 protected:
  explicit IntegrationFixture(FormatLimits limits = {}) : TeamFixture(limits, StateFormat::v7_integrations) {
    bot_ = create_bot("ci-bot");
    administer<SetBotRoom>(bot_.id, room_);
  }

  // Applies an admin's command as Ann, and then applies it again to check that a retry has no effect.
  // `fields` are the command's fields that follow `origin`.
  template <class Kind>
  CommandResult as_admin(auto... fields) {
    return run_as<Kind>(ann_, Origin{.address = "192.0.2.1"}, std::move(fields)...);
  }
  // Like as_admin(), but expects success and returns the command's position.
  template <class Kind>
  Position administer(auto... fields) {
    const CommandResult result = as_admin<Kind>(std::move(fields)...);
    EXPECT_EQ(result.verdict, Verdict::done);
    return result.position;
  }
  // Applies the command once, as the operator. Unlike as_admin(), this function does not apply the command a
  // second time and compare the state before and after, so it is fast enough for long loops.
  template <class Kind>
  CommandResult as_operator(auto... fields) {
    return harness_.apply(Kind{harness_.new_request_key(), std::nullopt, Origin{}, std::move(fields)...});
  }

  // Creates a bot with one token, whose hash becomes the returned user's session.
  User create_bot(const std::string& name) {
    User bot{.id = AccountId(administer<CreateBot>(name).value()),
             .name = name,
             .session = harness_.new_session()};
    administer<SetBotToken>(bot.id, TokenId(), bot.session);
    return bot;
  }
  // Creates a hook of `bot_` that posts into `room_`.
  HookId create_incoming_hook(const std::string& token) {
    return HookId(
        administer<CreateHook>(HookKind::incoming, bot_.id, room_, "", "", "", false, hash_link_code(token))
            .value());
  }
  // Creates a slash command of `bot_`, or an outgoing hook if `command` is empty.
  HookId create_calling_hook(const std::string& command = "", RoomId room = {}) {
    return HookId(administer<CreateHook>(command.empty() ? HookKind::outgoing : HookKind::command, bot_.id,
                                         room, command, "", "https://hooks.example.org/", false,
                                         hash_link_code("salt"))
                      .value());
  }
  // Returns a post to an incoming hook. An empty `key` means that the post has no idempotency key.
  PostHookMessage hook_post(HookId hook, const std::string& token, const std::string& body = "alert",
                            const std::string& key = "") {
    return {.request = harness_.new_request_key(),
            .hook = hook,
            .secret = hash_link_code(token),
            .key = key.empty() ? 0 : hash_idempotency_key(key),
            .body = body,
            .mentions = Mentions{}};
  }
  // Returns the command that posts the bot's reply after `hook` was called for `message`.
  PostHookMessage hook_reply(HookId hook, MessageId message, const std::string& body = "done") {
    return {.request = harness_.new_request_key(),
            .hook = hook,
            .key = hash_idempotency_key("reply/" + std::to_string(message.value())),
            .body = body,
            .mentions = Mentions{},
            .answers = message};
  }

  void advance_time(std::int64_t elapsed_ms) {
    harness_.timestamp().cluster_time_ms += elapsed_ms;
    harness_.timestamp().wall_unix_ms += elapsed_ms;
  }
  bool is_authenticated(const User& user) {
    return harness_.read().session(user.session).value().has_value();
  }
  // Returns the newest audit log entry that records an admin's action.
  AuditEntry newest_audit_entry() { return harness_.read().audit_log(true, {}).value().items.at(0); }
  // Expects that newest_audit_entry() records `action` by Ann, at the log position `at`.
  void expect_audited(Position at, AuditAction action, AccountId subject, std::uint64_t object = 0) {
    const AuditEntry entry = newest_audit_entry();
    EXPECT_EQ(entry.position, at);
    EXPECT_EQ(entry.action, action);
    EXPECT_EQ(entry.actor, ann_.id);
    EXPECT_EQ(entry.address, "192.0.2.1");
    EXPECT_EQ(entry.subject, subject);
    EXPECT_EQ(entry.object, object);
    EXPECT_TRUE(entry.link.is_none());
  }
  // Returns the reason of a query's error, or an empty string if the query succeeded.
  static std::string reason_of(const auto& result) { return result ? std::string() : result.error().reason; }

  User bot_;
};

}  // namespace parley::chat::testing
