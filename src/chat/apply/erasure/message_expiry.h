// Erases the messages that are older than their retention period ("Retention" in docs/state-machine.md).
//
// A *retention pass* visits the conversations in id order, and erases the expired messages of each. A pass
// runs as a stored task (chat/tables/task_table.h), so its work can be spread over many Sweep commands. The
// state stores a cursor at which the next Sweep resumes the pass. Private to chat, and used only on the apply
// thread.
#pragma once

#include <cstddef>
#include <optional>

#include "chat/model/format_limits.h"
#include "chat/tables/store.h"

namespace parley::chat {

// The key of the retention pass's cursor. The table of cursors is keyed by account id, because each erasure
// of an account has a cursor. The pass belongs to no account, so it uses the id zero (none).
inline constexpr AccountId kRetentionCursorKey;

struct RetentionPassStep {
  bool is_finished = false;            // Whether the whole pass is finished.
  std::optional<EventRecord> event{};  // The event that the caller must record, if any.
};

// Advances the retention pass until it has visited the last conversation, has used up `budget`, or has
// produced an event. `budget` is the number of rows that the command at `position` may still touch, and this
// function reduces it.
[[nodiscard]] RetentionPassStep advance_retention_pass(Store& store, const FormatLimits& limits,
                                                       Position position, std::size_t& budget);

}  // namespace parley::chat
