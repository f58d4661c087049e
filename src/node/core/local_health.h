// LocalHealth records whether this node cannot apply entries, and whether it is stopping. Either condition
// keeps the node from leading. The core loop updates the struct, and the loop's components read it. Used only
// on the core thread.
#pragma once

#include <string>

#include "node/apply/applier.h"

namespace parley::node {

struct LocalHealth {
  ApplyHealth apply;              // As last reported by the apply thread.
  bool is_apply_stalled = false;  // The apply thread hangs (see ApplyStallDetector).
  bool is_stopping = false;       // A graceful shutdown has begun.

  [[nodiscard]] bool can_apply() const { return apply.reason.empty() && !is_apply_stalled; }
  [[nodiscard]] bool may_lead() const { return can_apply() && !is_stopping; }

  // Explains why can_apply() is false. Returns an empty string if can_apply() is true.
  [[nodiscard]] std::string apply_problem() const {
    return is_apply_stalled ? "an operation on the state file is taking too long; check the disk"
                            : apply.reason;
  }
};

}  // namespace parley::node
