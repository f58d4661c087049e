// A workload of erasure and retention for the test that checks query plans (tests/chat/sql_cost_test.cc).
#pragma once

#include "tests/chat/chat_harness.h"

namespace parley::chat::testing {

inline void exercise_erasure(ChatHarness& harness, const User& admin, const User& other) {
  harness.apply_as<SetRegistration>(admin, Origin{}, Registration::open);
  const User leaver = harness.create_account("leaver");
  const RoomId room = harness.apply(LockForImport{.key = "doomed", .name = {"doomed", "doomed"}}).room;
  harness.apply(ImportMembers{room, {{admin.id}, {other.id}, {leaver.id}}});
  harness.apply(UnlockAfterImport{room});
  const MessageId thread = harness.send_to_room(other, room, "first").message.id;
  harness.apply_as<ChangeMessage>(leaver, thread, MessageChange::react, "x");
  const MessageId quoted = harness.send_to_room(leaver, room, "quoted").message.id;
  for (const MessageId place : {MessageId(), thread}) {
    harness.apply(SendMessage{.request = harness.new_request_key(),
                              .principal = leaver.principal(),
                              .body = "quote",
                              .room = room,
                              .reply_to = quoted,
                              .thread = place});
  }
  // Create a second room, so that the workload covers the SQL statement that stores the erasure's cursor.
  // Erasing an account scans all rooms in id order. A Sweep that has erased messages in one room stops there,
  // and stores a cursor if another room follows.
  harness.apply_as<CreateRoom>(admin, NormalizedName{"later", "later"});
  harness.apply_as<SetRetention>(admin, Origin{}, room, 1U);
  harness.apply_as<EraseAccount>(admin, Origin{}, AccountRef{leaver.name}, true);
  harness.sweep_all();
  Reader& reader = harness.read();
  EXPECT_TRUE(reader.deleted_accounts({}) && reader.room_retentions(admin.id, {}) &&
              reader.room(admin.id, room, ""));
  harness.apply_as<DeleteRoom>(admin, Origin{}, room);
  harness.sweep_all();
}

}  // namespace parley::chat::testing
