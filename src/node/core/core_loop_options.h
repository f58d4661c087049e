// Defines the settings of the core loop, and the values that it needs from the recovered log and state.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "chat/commands/command.h"
#include "chat/query/reader.h"
#include "node/apply/applier.h"
#include "node/peer/peer_message.h"
#include "node/requests/call_forwarding.h"
#include "node/requests/read_barrier.h"
#include "node/requests/write_forwarding.h"
#include "node/snapshot/log_compactor.h"
#include "raft/policy/membership_policy.h"

namespace parley::node {

struct CoreLoopOptions {
  std::vector<ListedNode> cluster_list;  // The `--cluster` list.
  std::vector<std::string> join;         // Addresses of nodes to ask for admission.
  bool must_join = false;                // If true, this node never creates entry 1 itself.
  // This node bootstraps only after each of these nodes has reported an empty log (see BootstrapGuard).
  std::vector<base::NodeId> former_members{};
  chat::AnnounceNode addresses;  // This node's addresses, to be announced in the log.
  std::chrono::milliseconds tick{20};
  std::chrono::milliseconds apply_stall_timeout = kApplyStallTimeout;
  WriteLimits writes;
  ReadLimits reads;
  CallLimits calls;
  std::uint32_t priority = 0;
  std::chrono::milliseconds solo_bootstrap_delay{0};
  raft::MembershipPolicyLimits membership_policy;
  LogRetention retention;
  std::string state_file;  // The name of the state file, as recorded in the log.
  std::vector<raft::DurablePosition> durable_positions;  // Recovered from the log (rule 14).
  // The addresses that the nodes have announced, read from the state at startup. The first NodeStatus that
  // the loop publishes must include them, because the gateway uses the HTTP addresses in that status to
  // accept cross-origin requests from web apps that other nodes have served.
  std::vector<chat::NodeAddresses> announced_addresses{};
  // The id of the first write or call that this node forwards to the leader, and of the first snapshot that
  // this node sends. The id is random in each process run, so that a reply meant for an earlier run matches
  // no request.
  std::uint64_t first_forward_id = 1;
};

}  // namespace parley::node
