// Updates mention counts, activity items and thread followers when a message in a room is sent, edited or
// retracted. Work that exceeds the item budget is stored as a deferred change, which later Sweep commands
// apply with the same code. Private to chat, and used only on the apply thread.
#pragma once

#include <cstddef>

#include "chat/apply/addressees.h"
#include "chat/model/format_limits.h"
#include "chat/tables/event_table.h"

namespace parley::chat {

// Handles the send, edit or retraction at `position`. Updates the mention rows and activity items of the
// affected members, or queues this work as a deferred change. For a new reply in a thread, call
// CommandExecutor::add_to_thread() first.
void update_addressees(Store& store, const FormatLimits& limits, const Addressees& before,
                       const Addressees& after, Position position);

// Carries out deferred changes until about `budget` rows are touched. Rooms take turns, so that the backlog
// of one room does not hold up the others. Returns an event payload that lists, in id order, the members
// whose activity items may have changed.
[[nodiscard]] EventRecord::LateActivityPayload apply_deferred_changes(Store& store,
                                                                      const FormatLimits& limits,
                                                                      std::size_t budget);

}  // namespace parley::chat
