// Shortens and simplifies a schedule without losing a given property, such as that the schedule breaks a
// promise. Thread-safe.
#pragma once

#include <functional>

#include "lab/simulation/schedule.h"

namespace parley::lab {

// Shrinks `schedule` as far as possible while the predicate `holds` still returns true. The predicate must
// return true for the original schedule.
//
// The result is minimal in this sense: the predicate returns false if any one or two steps are removed, or if
// the wait after a step (Step::wait) is replaced with a wait that is listed earlier in kEnumeratedWaits. To
// make the result easier to read, its messages get the texts of assign_message_texts(), and a seed above 1 is
// replaced by 1 if possible.
[[nodiscard]] Schedule minimize(Schedule schedule, const std::function<bool(const Schedule&)>& holds);

}  // namespace parley::lab
