// The tasks that maintain activity items, followed threads and preferences. None of them records an event. A
// `budget` parameter is the number of rows that the current Sweep may still touch. A function that takes it
// subtracts the rows that it has touched, and returns whether its task is finished. Private to chat, and used
// only on the apply thread.
#pragma once

#include <cstddef>

#include "chat/model/format_limits.h"
#include "chat/tables/store.h"

namespace parley::chat {

// Handles an account leaving a room. Deletes the account's preferences for the room, and queues a task that
// deletes its activity items and follower rows in that room.
void on_departure(Store& store, const Departure& departure);

// Creates the activity items for an unread @all message from before format 5.
[[nodiscard]] bool import_all_items(Store& store, const FormatLimits& limits, Task& task,
                                    std::size_t& budget);
// Deletes the activity items and follower rows of the accounts that have left a room.
[[nodiscard]] bool clear_departures(Store& store, std::size_t& budget);
// Deletes a deleted account's quiet hours, preferences and saved messages.
[[nodiscard]] bool erase_preferences(Store& store, AccountId account, std::size_t& budget);
// Creates the activity items for the unread mentions from before format 5.
[[nodiscard]] bool import_mentions(Store& store, const FormatLimits& limits, Task& task, std::size_t& budget);

}  // namespace parley::chat
