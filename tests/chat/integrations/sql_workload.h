// A workload for the test that inspects the query plans of all SQL statements (tests/chat/sql_cost_test.cc).
#pragma once

#include <gtest/gtest.h>

#include "tests/chat/chat_harness.h"

namespace parley::chat::testing {

// Uses a bot, a rate-limited hook and a push subscription. Raises the state to at least format 7.
inline void exercise_integrations(ChatHarness& harness, const User& admin) {
  const Origin from;
  const LinkHash secret = hash_link_code("token");
  const User bot{.id = AccountId(harness.apply_as<CreateBot>(admin, from, "sql-bot").position.value()),
                 .session = harness.new_session()};
  const RoomId room(harness.apply_as<CreateRoom>(admin, NormalizedName{"bots", "bots"}).position.value());
  harness.apply_as<SetBotToken>(admin, from, bot.id, TokenId(), bot.session);
  harness.apply_as<SetBotRoom>(admin, from, bot.id, room);
  const HookId hook(
      harness.apply_as<CreateHook>(admin, from, HookKind::incoming, bot.id, room, "", "", "", false, secret)
          .position.value());
  EXPECT_EQ(harness.apply(PostHookMessage{harness.new_request_key(), hook, secret, 1, "alert"}).verdict,
            Verdict::done);
  const Position subscribed =
      harness.apply_as<SubscribePush>(admin, PushTarget{"https://push.example.org/"}).position;
  Reader& reader = harness.read();
  EXPECT_TRUE(reader.incoming_hook(secret) && reader.push_devices(admin.id));
  harness.apply(EndReceiver{harness.new_request_key(), SubscriptionId(subscribed.value()), subscribed});
  harness.apply_as<DeleteBot>(admin, from, bot.id);
  harness.sweep_all();
}

}  // namespace parley::chat::testing
