// Decides whether a node may restart now without stopping the chat or making a file unavailable. The function
// is pure. The node uses it for CheckRestart, and the CLI uses it for a node that runs an older release.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "health/node_report.h"

namespace parley::health {

// The node that is to restart, and its view of the cluster.
struct RestartSituation {
  std::uint32_t self = 0;
  bool is_leader = false;
  // The node's commit index from before the reports were requested. A peer that keeps up has therefore
  // applied about as many entries, however fast the log grows.
  std::uint64_t commit_index = 0;
  std::vector<NodeObservation> nodes;  // All members, including `self`. Empty if it has no cluster yet.
  bool is_changing_membership = false;
  bool is_sending_snapshot = false;
  bool is_making_backup = false;
  bool is_ca_rotating = false;
};

struct RestartVerdict {
  std::vector<std::string> obstacles;  // The node may restart if there are none.
  // The node is one of at most two voters, so every restart interrupts the chat, and waiting does not help.
  bool interrupts_chat = false;
};

[[nodiscard]] RestartVerdict check_restart(const RestartSituation& situation);

}  // namespace parley::health
