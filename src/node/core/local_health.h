// LocalHealth holds two conditions outside Raft that keep this node from leading. The core loop updates it,
// and the loop's components read it. Used only on the core thread.
#pragma once

#include "node/apply/applier.h"

namespace parley::node {

struct LocalHealth {
  ApplyHealth apply;         // As last reported by the apply thread.
  bool is_stopping = false;  // A graceful shutdown has begun.

  [[nodiscard]] bool can_apply() const { return apply.reason.empty(); }
  [[nodiscard]] bool may_lead() const { return can_apply() && !is_stopping; }
};

}  // namespace parley::node
