// Formats Raft values as one line of text each, for logs, traces and golden test scripts. Tests compare this
// output, so it must stay stable. The notation is:
//
//   n2      the member with id 2 and incarnation 1, which is the usual incarnation in tests
//   n2@3f   the member with id 2 and incarnation 0x3f
//   5/2     index 5, term 2
#pragma once

#include <string>

#include "raft/core.h"
#include "raft/message.h"
#include "raft/types.h"

namespace parley::raft {

[[nodiscard]] std::string describe(Role role);
[[nodiscard]] std::string describe(ProposeError error);
[[nodiscard]] std::string describe(ChangeError error);
[[nodiscard]] std::string describe(const Member& member);
[[nodiscard]] std::string describe(const Configuration& configuration);
[[nodiscard]] std::string describe(const Entry& entry);
[[nodiscard]] std::string describe(const HardState& hard_state);
[[nodiscard]] std::string describe(const StorageBatch& batch);
[[nodiscard]] std::string describe(const Message& message);
[[nodiscard]] std::string describe(const Status& status);
// Returns one line for each peer, with the leader's Progress for it. Returns an empty string if `core` is not
// the leader.
[[nodiscard]] std::string describe_progress(const Core& core);

}  // namespace parley::raft
