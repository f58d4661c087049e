// Runs every SQL statement that imports use, for the test that checks the statements' query plans.
#pragma once

#include "tests/chat/chat_harness.h"

namespace parley::chat::testing {

inline void exercise_imports(ChatHarness& harness) {
  const RoomId room = harness.apply(LockForImport{.key = "key", .name = {"imported", "imported"}}).room;
  EXPECT_EQ(harness.apply(ImportMembers{room}).verdict, Verdict::done);
  EXPECT_EQ(harness.apply(UnlockAfterImport{room}).verdict, Verdict::done);
}

}  // namespace parley::chat::testing
