#include "lab/model_checker/describe_step.h"

#include <fmt/format.h>

#include <utility>

#include "lab/model_checker/core_inspection.h"
#include "lab/model_checker/log_table.h"
#include "raft/diagnostics/describe.h"

namespace parley::lab::model_checker {

std::string describe_event(const ModelNode& node, const Event& event) {
  const std::string name = raft::describe(node.core().config().self);
  const bool is_leader = node.core().role() == raft::Role::leader;
  switch (event.kind) {
    case EventKind::receive:
      return fmt::format("{} receives {}", name, raft::describe(*event.message));
    case EventKind::receive_after_lease:
      return fmt::format("{}'s lease expires, and it receives {}", name, raft::describe(*event.message));
    case EventKind::election_timeout:
      return name +
             (is_leader ? " steps down, and its election timeout expires" : "'s election timeout expires");
    case EventKind::sync:
      return fmt::format("{} syncs batch {}", name, raft::describe(node.unsynced().front()));
    case EventKind::heartbeat:
      return name + " sends heartbeats";
    case EventKind::propose:
      return name + " accepts a command from a client";
    case EventKind::crash:
      return name + " crashes and restarts";
    case EventKind::change_membership:
      return fmt::format("{} starts a membership change to {}", name,
                         raft::describe(raft::Configuration{.voters = members_of(event.nodes)}));
    case EventKind::transfer_leadership:
      return fmt::format("{} starts to transfer leadership to {}", name,
                         raft::describe(members_of(event.nodes).front()));
  }
  std::unreachable();
}

std::string describe_node(const ModelNode& node) {
  const raft::Core& core = node.core();
  std::string text = fmt::format("{}: {} {} log={} commit={}", raft::describe(core.config().self),
                                 raft::describe(core.role()), raft::describe(hard_state_of(core)),
                                 describe_log(entries_of(core)), core.commit_index().value());
  if (core.configuration() != core.configuration_at(raft::Index(1))) {
    text += " " + raft::describe(core.configuration());
  }
  if (!node.unsynced().empty()) {
    text += fmt::format("; on disk: {} log={}", raft::describe(node.disk().hard_state),
                        describe_log(node.disk().entries));
  }
  return text;
}

}  // namespace parley::lab::model_checker
