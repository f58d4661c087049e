// A workload of import commands for the test that checks query plans (tests/chat/sql_cost_test.cc).
#pragma once

#include "tests/chat/chat_harness.h"

namespace parley::chat::testing {

inline void exercise_imports(ChatHarness& harness, const User& author) {
  const RoomId room = harness.apply(LockForImport{.key = "key", .name = {"imported", "imported"}}).room;
  const ImportMessage message{.key = "1",
                              .scope = room,
                              .conversation = room,
                              .sender = author.id,
                              .sent_at_unix_ms = 1'000,
                              .body = "text"};
  EXPECT_EQ(harness.apply(message).verdict, Verdict::done);
  EXPECT_EQ(harness.apply(ImportMembers{room}).verdict, Verdict::done);
  EXPECT_EQ(harness.apply(UnlockAfterImport{room}).verdict, Verdict::done);
}

}  // namespace parley::chat::testing
