// Chooses the events that a diagram draws one by one. Retries and election storms produce hundreds of similar
// network messages, which would bury the events that matter. The diagram therefore draws only one or two
// events from each group of similar events (see Visibility).
//
// Network messages are similar if they belong to the same step and have the same sender, receiver, type and
// outcome (delivered or lost). A request is never similar to a reply. The contents are not compared, so
// similar messages need not be retransmissions.
//
// A note is a phrase that a protocol reports with Environment::note(), such as "starts an election". Notes
// are similar if they belong to the same step and have the same node and text, apart from a Raft term at the
// end of the text.
#pragma once

#include <cstdint>
#include <vector>

#include "lab/simulation/run_record.h"

namespace parley::lab {

enum class Visibility : std::uint8_t {
  drawn,
  // The diagram draws no arrow for the event, and only counts it among its step's "repeated messages". This
  // applies to:
  // - all but the first and last of a group of similar delivered messages;
  // - all but the first of a group of similar lost messages.
  // If many of a step's repeated messages were delivered, the diagram also shows a sample of them as a bundle
  // of lines.
  summarized,
  // The diagram leaves the event out. This applies to:
  // - periodic messages, such as heartbeats;
  // - all but the first and last of a group of similar notes;
  // - the start of each final read, which is a read that the simulator makes at the end of a run (see
  //   RunRecord::steps);
  // - all network messages after the first final read has started;
  // - the result of a final read, if the previous final read had the same result.
  omitted
};

// Decides whether the diagram draws, summarizes or omits each event. Element i of the result applies to
// `record.events[i]`.
[[nodiscard]] std::vector<Visibility> select_events(const RunRecord& record);

}  // namespace parley::lab
