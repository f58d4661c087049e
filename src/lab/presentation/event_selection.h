// Chooses the events that a diagram draws one by one. Retries and election storms repeat the same few
// messages hundreds of times, which would bury the events that matter.
#pragma once

#include <cstdint>
#include <vector>

#include "lab/simulation/run_record.h"

namespace parley::lab {

enum class Visibility : std::uint8_t {
  drawn,
  // A repeated message. The diagram shows how many of these each step has, and a sample if there are many.
  summarized,
  // Periodic traffic or a repeated Note. The simulator's final reads are omitted too, except for a result
  // that differs from the user's previous one.
  omitted
};

// Decides whether the diagram draws, summarizes or omits each event. Element i of the result applies to
// `record.events[i]`.
[[nodiscard]] std::vector<Visibility> select_events(const RunRecord& record);

}  // namespace parley::lab
