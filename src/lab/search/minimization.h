// Shortens and simplifies a schedule while it keeps a property, such as breaking a promise. Thread-safe.
#pragma once

#include <functional>

#include "lab/simulation/schedule.h"

namespace parley::lab {

// `holds` must be true for `schedule`. It is true for the result too, but no longer after removing any one or
// two steps, or after replacing a wait with one that comes earlier in kEnumeratedWaits. The result has the
// texts that assign_message_texts() gives it, and a large seed is replaced by 1 if possible.
[[nodiscard]] Schedule minimize(Schedule schedule, const std::function<bool(const Schedule&)>& holds);

}  // namespace parley::lab
