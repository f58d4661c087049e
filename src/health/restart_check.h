// Decides whether a node may restart now without stopping the chat or making a file unavailable. The function
// is pure. A node uses it to answer the CheckRestart call. The CLI uses it directly for a node whose older
// release lacks that call.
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
  // The commit index of `self`, read before the other nodes were asked for their reports. A peer's lag is
  // measured against this index. Because the index is read first, entries that are committed while the
  // reports are collected do not count as lag.
  std::uint64_t commit_index = 0;
  std::vector<NodeObservation> nodes;  // All members, including `self`. Empty if it has no cluster yet.
  bool is_changing_membership = false;
  bool is_sending_snapshot = false;
  bool is_making_backup = false;
  bool is_ca_rotating = false;
};

struct RestartVerdict {
  // The reasons why the node must not restart now. The node may restart if the list is empty.
  std::vector<std::string> obstacles;
  // True if the node is one of at most two voters. The cluster has no majority without this node, so every
  // restart interrupts the chat, and waiting does not help.
  bool interrupts_chat = false;
};

[[nodiscard]] RestartVerdict check_restart(const RestartSituation& situation);

}  // namespace parley::health
