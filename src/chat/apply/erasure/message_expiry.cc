#include "chat/apply/erasure/message_expiry.h"

#include <cstdint>

#include "chat/apply/command_executor.h"
#include "chat/apply/erasure/message_eraser.h"
#include "chat/apply/row_budget.h"

namespace parley::chat {
namespace {

// Returns the next conversation that the pass must examine, or none. If the chat-wide setting is to keep
// messages forever, only rooms with their own retention period can have expired messages.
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
  ErasureCursor cursor = store.erasures.cursor(kRetentionCursorKey);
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
      store.erasures.erase_cursor(kRetentionCursorKey);
      step.is_finished = true;
      return step;
    }
  }
  store.erasures.put_cursor(kRetentionCursorKey, cursor);
  return step;
}

}  // namespace parley::chat
