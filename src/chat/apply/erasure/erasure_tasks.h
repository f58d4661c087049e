// ErasureTasks carries out one bounded step of a task. Its tasks are created when an account is erased, a
// room is deleted, or a retention pass starts. Private to chat, and used only on the apply thread.
#pragma once

#include <cstddef>
#include <optional>
#include <utility>

#include "chat/apply/erasure/message_eraser.h"
#include "chat/model/format_limits.h"
#include "chat/tables/store.h"

namespace parley::chat {

class ErasureTasks {
 public:
  // `budget` is the number of rows that the command at `position` may still touch. advance() reduces
  // `budget`.
  ErasureTasks(Store& store, const FormatLimits& limits, Position position, std::size_t& budget)
      : store_(store), limits_(limits), position_(position), budget_(budget) {}

  // Advances the task until the row budget is used up or the task has produced an event. Returns whether the
  // task is finished.
  [[nodiscard]] bool advance(Task& task);
  // Returns the event that the caller must record, if any.
  [[nodiscard]] std::optional<EventRecord> take_event() { return std::move(event_); }

 private:
  [[nodiscard]] bool dismiss_members(const Task& task);
  [[nodiscard]] bool review_followers(Task& task);
  [[nodiscard]] bool erase_audit_origins(Task& task);
  [[nodiscard]] bool erase_direct_messages(Task& task);
  [[nodiscard]] bool erase_messages_in_rooms(const Task& task);
  [[nodiscard]] bool clear_deleted_room(RoomId room);
  [[nodiscard]] bool expire_messages();
  // Erases the messages that `rule` selects in the cursor's conversation. Returns false if work remains.
  [[nodiscard]] bool erase_messages(const ErasureRule& rule, ErasureCursor& cursor);
  [[nodiscard]] bool may_continue() const { return budget_ > 0 && !event_; }

  Store& store_;
  const FormatLimits& limits_;
  Position position_;
  std::size_t& budget_;
  std::optional<EventRecord> event_;
};

}  // namespace parley::chat
