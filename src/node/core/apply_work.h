// Defines the work that other threads queue for the apply thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "node/apply/applier.h"
#include "node/requests/pending_requests.h"

namespace parley::node {

// Work for the apply thread, which handles batches in order. Within a batch, it first switches to another
// state if `change` is set, then applies `items`, and then serves the reads in `ready`.
struct ApplyBatch {
  std::optional<StateSwitch> change;
  std::vector<ApplyItem> items;
  std::vector<ReadyReads> ready;
};
// Tells the apply thread to copy the state into `file`, for a snapshot or a backup.
struct CopyState {
  std::uint64_t id = 0;
  std::string file;
};
// Makes the apply thread stop using the state, whose hash differed from the majority's at `hashed_at`
// (rule 13).
struct QuarantineState {
  base::Position hashed_at;
};
using ApplyWork = std::variant<ApplyBatch, PendingRead, CopyState, QuarantineState>;

}  // namespace parley::node
