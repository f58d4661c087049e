// Chooses the events that a diagram draws one by one. Retries and election storms produce hundreds of similar
// network messages, which would bury the events that matter.
//
// Network messages are similar if they belong to the same step and have the same sender, receiver, type and
// outcome (delivered or lost). A request is never similar to a reply. The contents are not compared, so
// similar messages need not be retransmissions. Notes are similar if they belong to the same step and have
// the same node and text, apart from a Raft term at the end of the text.
#pragma once

#include <cstdint>
#include <vector>

#include "lab/simulation/run_record.h"

namespace parley::lab {

enum class Visibility : std::uint8_t {
  drawn,
  // The event is in a group of similar messages, and is neither the group's first message nor, if the
  // messages were delivered, its last. The diagram calls these "repeated messages". It shows their number for
  // each step, and also a sample if many of them were delivered.
  summarized,
  // The diagram leaves the event out. This applies to periodic messages such as heartbeats, and to all but
  // the first and last of a group of similar notes. It also applies to the reads that the simulator makes at
  // the end of a run, and to all network messages once those reads have begun. Of the results of those reads,
  // the diagram draws the first, and any that differs from the one before it.
  omitted
};

// Decides whether the diagram draws, summarizes or omits each event. Element i of the result applies to
// `record.events[i]`.
[[nodiscard]] std::vector<Visibility> select_events(const RunRecord& record);

}  // namespace parley::lab
