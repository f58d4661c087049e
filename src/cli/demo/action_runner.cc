#include "cli/demo/action_runner.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/ensure.h"

namespace parley::demo {
namespace {

constexpr std::chrono::seconds kRestartStopTimeout{15};

}  // namespace

std::optional<Action> action_for_key(char key) {
  switch (key) {
    case 'l':
      return Action::kill_leader;
    case 'k':
      return Action::kill_another;
    case 'f':
      return Action::freeze;
    case 'c':
      return Action::cut_off;
    case 'b':
      return Action::bring_back;
    case 'w':
      return Action::wipe;
    case 'a':
      return Action::add;
    case 's':
      return Action::restart_all;
    case 'q':
      return Action::quit;
    default:
      return std::nullopt;
  }
}

std::string name_of(Action action) {
  switch (action) {
    case Action::kill_leader:
      return "kill the leader";
    case Action::kill_another:
      return "kill another";
    case Action::freeze:
      return "freeze a node";
    case Action::cut_off:
      return "cut a node off";
    case Action::bring_back:
      return "bring one back";
    case Action::wipe:
      return "wipe a disk";
    case Action::add:
      return "add a node";
    case Action::restart_all:
      return "restart all";
    case Action::quit:
      return "check and quit";
  }
  base::stop_process("unknown Action value");
}

// Returns the node to act on. kill_leader always takes the leader. Other actions take the `selected` node, or
// if the user has selected none:
// - kill_another and wipe take a running node that is not the leader.
// - freeze and cut_off take the leader, because its failure has the most visible effect.
std::expected<int, std::string> ActionRunner::choose_target(Action action, const Statuses& statuses,
                                                            int selected) const {
  const int leader = leader_of(statuses);
  if (selected != 0 && action != Action::kill_leader) {
    if (!cluster_.is_up(selected) && action != Action::wipe) {
      return std::unexpected(
          fmt::format("node {} is already {}", selected, to_string(cluster_.state_of(selected))));
    }
    return selected;
  }
  if (action == Action::kill_another || action == Action::wipe) {
    for (int node = cluster_.size(); node >= 1; --node) {
      if (node != leader && cluster_.is_up(node)) {
        return node;
      }
    }
    return std::unexpected("no other node is running");
  }
  if (leader == 0 || !cluster_.is_up(leader)) {
    return std::unexpected("there is no leader");
  }
  return leader;
}

std::expected<TimelineEvent, std::string> ActionRunner::perform(Action action, const Statuses& statuses,
                                                                int selected, Time now) {
  if (is_restarting()) {
    return std::unexpected("all nodes are restarting");
  }
  if (action == Action::restart_all) {
    return restart_all(now);
  }
  if (action == Action::bring_back) {
    return bring_back(selected, now);
  }
  if (action == Action::wipe) {
    return wipe(statuses, selected, now);
  }
  if (action == Action::add) {
    return add(now);
  }
  const auto node = choose_target(action, statuses, selected);
  if (!node) {
    return std::unexpected(node.error());
  }
  const std::string node_text =
      fmt::format("node {}{}", *node, *node == leader_of(statuses) ? ", the leader" : "");
  failed_nodes_.push_back(*node);
  if (action == Action::freeze) {
    cluster_.freeze(*node);
    return TimelineEvent{
        .time = now, .text = "froze " + node_text, .mark = fmt::format("freeze {}", *node), .is_fault = true};
  }
  if (action == Action::cut_off) {
    cluster_.cut_off(*node);
    return TimelineEvent{
        .time = now, .text = "cut off " + node_text, .mark = fmt::format("cut {}", *node), .is_fault = true};
  }
  cluster_.kill(*node);
  return TimelineEvent{
      .time = now, .text = "killed " + node_text, .mark = fmt::format("kill {}", *node), .is_fault = true};
}

std::expected<TimelineEvent, std::string> ActionRunner::bring_back(int selected, Time now) {
  if (failed_nodes_.empty() || (selected != 0 && std::ranges::count(failed_nodes_, selected) == 0)) {
    return std::unexpected(selected != 0 ? fmt::format("node {} is up", selected) : "all nodes are up");
  }
  const int node = selected != 0 ? selected : failed_nodes_.front();
  const ProcessState before = cluster_.state_of(node);
  if (auto done = cluster_.bring_back(node); !done) {
    return std::unexpected(done.error());
  }
  std::erase(failed_nodes_, node);
  const char* const verb = before == ProcessState::frozen    ? "resumed"
                           : before == ProcessState::cut_off ? "reconnected"
                                                             : "restarted";
  return TimelineEvent{
      .time = now, .text = fmt::format("{} node {}", verb, node), .mark = fmt::format("back {}", node)};
}

// Wipes a node's data. Only one node may be without its data at a time, because a write could be lost if all
// the nodes that store it were wiped together. A node that started without data has caught up by the time it
// becomes a voter, so this function refuses to wipe until every such node is a voter.
std::expected<TimelineEvent, std::string> ActionRunner::wipe(const Statuses& statuses, int selected,
                                                             Time now) {
  if (const auto newcomer = voter_tracker_.joining_node()) {
    return std::unexpected(fmt::format("wait until node {} is a voter before another wipe", *newcomer));
  }
  const auto node = choose_target(Action::wipe, statuses, selected);
  if (!node) {
    return std::unexpected(node.error());
  }
  if (auto done = cluster_.wipe(*node); !done) {
    return std::unexpected(done.error());
  }
  std::erase(failed_nodes_, *node);
  voter_tracker_.on_started_empty(*node);
  return TimelineEvent{.time = now,
                       .text = fmt::format("wiped the disk of node {}{}", *node,
                                           *node == leader_of(statuses) ? ", the leader" : ""),
                       .mark = fmt::format("wipe {}", *node),
                       .is_fault = true};
}

std::expected<TimelineEvent, std::string> ActionRunner::add(Time now) {
  const auto node = cluster_.add();
  if (!node) {
    return std::unexpected(node.error());
  }
  voter_tracker_.on_started_empty(*node);
  return TimelineEvent{
      .time = now, .text = fmt::format("added node {}", *node), .mark = fmt::format("add {}", *node)};
}

TimelineEvent ActionRunner::restart_all(Time now) {
  cluster_.request_stop_all();
  failed_nodes_.clear();
  stopping_since_ = now;
  return {.time = now,
          .text = fmt::format("stopped all {} nodes", cluster_.size_in_words()),
          .mark = "stop",
          .is_fault = true};
}

std::vector<TimelineEvent> ActionRunner::tick(const Statuses& statuses, Time now) {
  std::vector<TimelineEvent> events;
  for (const std::string& text : cluster_.reap_exited()) {
    events.push_back(
        {.time = now, .text = std::string(kFailurePrefix) + text, .mark = "died", .is_fault = true});
  }
  for (VoterTracker::Change& change : voter_tracker_.update(members_of(statuses))) {
    events.push_back({.time = now, .text = std::move(change.text), .mark = std::move(change.mark)});
  }
  for (int node = 1; node <= cluster_.size(); ++node) {
    if (cluster_.state_of(node) == ProcessState::crashed && !is_restarting() &&
        std::ranges::count(failed_nodes_, node) == 0) {
      failed_nodes_.push_back(node);
    }
  }
  if (auto event = continue_restart(now)) {
    events.push_back(*std::move(event));
  }
  return events;
}

std::optional<TimelineEvent> ActionRunner::continue_restart(Time now) {
  if (!stopping_since_) {
    return std::nullopt;
  }
  if (cluster_.has_running_process()) {
    if (now - *stopping_since_ > kRestartStopTimeout) {
      cluster_.kill_all();
    }
    return std::nullopt;
  }
  stopping_since_.reset();
  if (auto done = cluster_.start_all(); !done) {
    return TimelineEvent{
        .time = now, .text = std::string(kFailurePrefix) + done.error(), .mark = {}, .is_fault = true};
  }
  return TimelineEvent{.time = now,
                       .text = fmt::format("started all {} nodes again", cluster_.size_in_words()),
                       .mark = "start"};
}

}  // namespace parley::demo
