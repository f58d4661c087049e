#include "chat/apply/erasure/message_expiry.h"

#include <cstdint>

#include "chat/apply/command_executor.h"
#include "chat/apply/erasure/message_eraser.h"
#include "chat/apply/row_budget.h"

namespace parley::chat {
namespace {

// Returns the next conversation that the pass must examine, or none. If the chat as a whole keeps messages
// forever, only the rooms with a limited period of their own can have expired messages.
ConversationId next_conversation(Store& store, ConversationId after) {
  if (store.retention.days_for({}) == 0) {
    return store.retention.next_limited_room(after);
  }
  return store.erasures.first_lane_from(after.next(), 0).value_or(ErasureCursor()).conversation;
}

}  // namespace

void CommandExecutor::begin_retention_pass_if_due() {
  if (store_.retention.next_pass_ms().value_or(INT64_MAX) <= now_ms()) {
    store_.retention.begin_pass(store_.state_row.timestamp, position_);
    store_.tasks.put({.kind = TaskKind::expire_messages});
  }
}

RetentionPassStep advance_retention_pass(Store& store, const FormatLimits& limits, Position position,
                                         std::size_t& budget) {
  // The table of cursors is keyed by account id, because each erasure of an account has a cursor. The
  // retention pass belongs to no account, so it uses the id zero (none).
  constexpr AccountId kCursorKey;
  ErasureCursor cursor = store.erasures.cursor(kCursorKey);
  RetentionPassStep step;
  for (; budget > 0 && !step.event; budget = spend(budget, 1)) {
    if (const auto bounds =
            store.retention.expiry_bounds(cursor.conversation, store.state_row.timestamp.wall_unix_ms)) {
      MessageEraser eraser(store, limits, position, {.below = *bounds}, budget);
      const bool is_conversation_finished = eraser.advance(cursor);
      step.event = eraser.finish(cursor.conversation);
      if (!is_conversation_finished) {
        break;
      }
    }
    cursor = {next_conversation(store, cursor.conversation)};
    if (cursor.conversation.is_none()) {
      store.erasures.erase_cursor(kCursorKey);
      step.is_finished = true;
      return step;
    }
  }
  store.erasures.put_cursor(kCursorKey, cursor);
  return step;
}

}  // namespace parley::chat
