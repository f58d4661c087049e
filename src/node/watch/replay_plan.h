// Decides which resuming watches share one scan of the state for their replay, and which are replayed
// individually.
#pragma once

#include <cstddef>
#include <span>

#include "base/ids.h"

namespace parley::node {

// Splits the resuming watches into those that are replayed individually and those that share one scan.
//
// `cursors` holds the watches' positions in ascending order, and `floor` is the position up to which they
// must be replayed: the event ring holds the events after `floor`. A shared scan reads the rows of all
// accounts, from the oldest cursor among its watches up to `floor`. An individual replay reads only one
// account's conversations, and is assumed to cost as much as scanning `individual_cost_rows` rows.
//
// Returns the first index in `cursors` for which the watches from that index on cost no more in one shared
// scan than in individual replays. The watches before that index are so far behind that individual replays
// are cheaper.
//
// For example, 5,000 watches that missed 3,000 messages take 11.4 million steps of SQLite's virtual machine
// individually, and 0.25 million in a shared scan.
[[nodiscard]] std::size_t first_in_shared_scan(std::span<const base::Position> cursors, base::Position floor,
                                               std::size_t individual_cost_rows);

}  // namespace parley::node
