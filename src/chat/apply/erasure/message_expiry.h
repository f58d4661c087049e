// Erases the messages that are older than their retention period ("Retention" in docs/state-machine.md).
//
// A *retention pass* visits the conversations in id order, and erases the expired messages of each. A pass is
// a task, so it can span many Sweeps. The state stores a cursor at which the next Sweep resumes the pass.
// Private to chat, and used only on the apply thread.
#pragma once

#include <cstddef>
#include <optional>

#include "chat/model/format_limits.h"
#include "chat/tables/store.h"

namespace parley::chat {

struct RetentionPassStep {
  bool is_finished = false;
  std::optional<EventRecord> event{};  // The event that the caller must record, if any.
};

// Advances the retention pass until `budget` is used up or the pass has produced an event. `budget` is the
// number of rows that the command at `position` may still touch, and this function reduces it.
[[nodiscard]] RetentionPassStep advance_retention_pass(Store& store, const FormatLimits& limits,
                                                       Position position, std::size_t& budget);

}  // namespace parley::chat
