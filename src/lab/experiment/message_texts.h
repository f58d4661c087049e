// Assigns texts to the messages of a generated schedule, so that they read like a conversation. Thread-safe.
#pragma once

#include "lab/simulation/schedule.h"

namespace parley::lab {

// Replaces the text of every send. The new texts all differ, and depend only on the order of the sends.
void assign_message_texts(Schedule& schedule);

}  // namespace parley::lab
