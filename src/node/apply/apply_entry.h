// Applies one committed log entry of any kind to the state machine. The result depends only on the state and
// the entry, never on a clock or on randomness. Must be called on the thread that owns `state`.
#pragma once

#include "chat/state_machine.h"
#include "raft/types.h"

namespace parley::node {

[[nodiscard]] chat::StateResult<chat::AppliedCommand> apply_entry(chat::StateMachine& state,
                                                                  const raft::Entry& entry);

}  // namespace parley::node
