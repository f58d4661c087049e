#include "cli/setup/leader_wait.h"

#include <fmt/format.h>

#include <algorithm>

namespace parley::cli::setup {
namespace {

constexpr std::chrono::seconds kFindLeaderLimit{60};
constexpr std::chrono::seconds kFirewallHintDelay{15};

std::string firewall_advice(const Plan& plan) {
  const std::string key = plan.settings.contains("advertise-peer") ? "advertise-peer" : "peer";
  return fmt::format(
      "The other members must be able to connect to {}. Open that port in the firewall, or name "
      "a better address with --address. The cluster must also have a majority",
      value_of(plan.settings, key));
}

}  // namespace

bool refresh_node_state(const Machine& machine, const std::stop_token& stop, NodeState& state) {
  state = LocalNode(machine.paths.data, stop).status().value_or(state);
  // A node restarts by itself in some situations, so report it as stopped only if its admin socket stays
  // closed for 5 seconds.
  return poll_until([&machine] { return is_node_running(machine.paths.data); }, std::chrono::seconds(5),
                    stop);
}

base::Result<NodeState> wait_for_leader_contact(const Request& request, const Machine& machine,
                                                const Plan& plan, const Reporter& reporter,
                                                const std::function<bool(const NodeState&)>& is_in_contact) {
  NodeState state;
  bool is_running = true;
  const auto has_ended = [&] {
    is_running = refresh_node_state(machine, reporter.stop, state);
    return !is_running || is_in_contact(state);
  };
  const std::chrono::seconds limit =
      request.join ? request.wait.value_or(kFindLeaderLimit) : kFindLeaderLimit;
  if (!poll_until(has_ended, std::min(limit, kFirewallHintDelay), reporter.stop) &&
      limit > kFirewallHintDelay && !reporter.stop.stop_requested()) {
    reporter.warn({"NO_LEADER", "still waiting for the cluster's leader. " + firewall_advice(plan)});
    (void)poll_until(has_ended, limit - kFirewallHintDelay, reporter.stop);
  }
  if (is_in_contact(state)) {
    return state;
  }
  if (!is_running) {
    return refusal("NO_LEADER", "the node exited before it found the cluster's leader.");
  }
  return refusal("NO_LEADER",
                 fmt::format("the node has not found the cluster's leader{}. {}.",
                             state.trouble.empty() ? "" : " (" + state.trouble + ")", firewall_advice(plan)));
}

}  // namespace parley::cli::setup
