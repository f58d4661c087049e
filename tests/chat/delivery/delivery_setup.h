// DeliverySetup creates the subscriptions, bots and hooks that the tests of the delivery queries need. The
// state must have format 7. Used only on the test's thread.
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "tests/chat/chat_harness.h"

namespace parley::chat::testing {

class DeliverySetup {
 public:
  DeliverySetup(ChatHarness& harness, User admin) : harness_(harness), admin_(std::move(admin)) {}

  // Applies an admin's command, expects it to succeed, and returns its position.
  template <class Kind>
  Position administer(auto... fields) {
    return expect_done(harness_.apply_as<Kind>(admin_, Origin{}, std::move(fields)...));
  }

  SubscriptionId subscribe(const User& user) {
    const PushTarget target{
        .endpoint = "https://push.example.org/" + std::to_string(harness_.position().value()),
        .public_key = "public key",
        .auth_secret = "secret",
        .server_key = "server key",
        .app_url = "https://chat.example.org/"};
    return SubscriptionId(expect_done(harness_.apply_as<SubscribePush>(user, target)).value());
  }

  // Creates a bot with a token, and adds the bot to `room`.
  User create_bot(const std::string& name, RoomId room) {
    User bot{.id = AccountId(administer<CreateBot>(name, "", true).value()),
             .name = name,
             .session = harness_.new_session()};
    administer<SetBotToken>(bot.id, TokenId(), bot.session);
    administer<SetBotRoom>(bot.id, room);
    return bot;
  }

  // Creates a hook. The caller sets the hook's kind, its bot and any filters, such as `room`. This function
  // fills in the other fields.
  HookId create_hook(CreateHook hook) {
    hook.request = harness_.new_request_key();
    hook.principal = admin_.principal();
    hook.url = hook.kind == HookKind::incoming ? "" : "https://hooks.example.org/";
    hook.secret = hash_link_code(std::to_string(harness_.position().value()));
    return HookId(expect_done(harness_.apply(hook)).value());
  }

  // Fills in the request key, the principal and, if it is empty, the body.
  MessageId send(const User& user, SendMessage message) {
    message.request = harness_.new_request_key();
    message.principal = user.principal();
    message.body = message.body.empty() ? "text" : message.body;
    return MessageId(expect_done(harness_.apply(message)).value());
  }

 private:
  static Position expect_done(const CommandResult& result) {
    EXPECT_EQ(result.verdict, Verdict::done);
    return result.position;
  }

  ChatHarness& harness_;
  User admin_;
};

// Runs every SQL statement of DeliveryQueries, for the test that inspects all query plans. The harness's
// limit `max_members_notified_at_once` must be below 3, the number of members in the room that this function
// creates. The room then exceeds the limit, so @all causes a deferred change.
inline void exercise_delivery_queries(ChatHarness& harness, const User& admin, const User& other) {
  DeliverySetup setup(harness, admin);
  const RoomId room(
      harness.apply_as<CreateRoom>(admin, NormalizedName{"delivery", "delivery"}).position.value());
  harness.apply_as<JoinOrLeave>(other, room, true);
  const User bot = setup.create_bot("delivery-bot", room);
  const HookId hook = setup.create_hook({.kind = HookKind::command, .bot = bot.id, .command = "deliver"});
  const SubscriptionId subscription = setup.subscribe(other);
  const MessageId command = setup.send(admin, {.body = "/deliver", .room = room});
  setup.send(admin, {.room = room, .thread = command, .mentions = Mentions{.names = {other.name}}});
  const MessageId edited = setup.send(admin, {.room = room});
  harness.apply_as<ChangeMessage>(admin, edited, MessageChange::edit, "@all", Mentions{.all = true});

  Reader& reader = harness.read();
  const ScanResult result = reader.scan({.after = Position(subscription.value())}).value();
  std::vector<Notice> notices;
  for (const AddressedNotice& addressed : result.notices) {
    if (addressed.account == other.id) {
      notices.push_back(addressed.notice);
    }
  }
  EXPECT_TRUE(reader.due_push(subscription, notices).value().has_value());
  EXPECT_TRUE(reader.due_call(hook, command).value().has_value());
  harness.sweep_all();
}

}  // namespace parley::chat::testing
