#include "cli/demo/action_runner.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/ensure.h"

namespace parley::demo {
namespace {

constexpr std::chrono::seconds kOldNodesStopPatience{15};

}  // namespace

std::optional<Act> act_of(char key) {
  switch (key) {
    case 'l':
      return Act::kill_leader;
    case 'k':
      return Act::kill_another;
    case 'f':
      return Act::freeze;
    case 'c':
      return Act::cut_off;
    case 'b':
      return Act::bring_back;
    case 'w':
      return Act::wipe;
    case 'a':
      return Act::add;
    case 's':
      return Act::restart_all;
    case 'q':
      return Act::quit;
    default:
      return std::nullopt;
  }
}

std::string name_of(Act act) {
  switch (act) {
    case Act::kill_leader:
      return "kill the leader";
    case Act::kill_another:
      return "kill another";
    case Act::freeze:
      return "freeze one";
    case Act::cut_off:
      return "cut one off";
    case Act::bring_back:
      return "bring one back";
    case Act::wipe:
      return "wipe one's disk";
    case Act::add:
      return "add a machine";
    case Act::restart_all:
      return "restart all";
    case Act::quit:
      return "count and quit";
  }
  base::stop_process("an act is one of its enumerators");
}

// Returns the node to act on. If the user has selected none, kill_another and wipe take a node that is not
// the leader. freeze and cut_off take the leader, because its failure has the most visible effect.
std::expected<int, std::string> Acts::target(Act act, const Statuses& statuses, int chosen) const {
  const int leader = leader_of(statuses);
  if (chosen != 0 && act != Act::kill_leader) {
    if (!nodes_.is_up(chosen) && act != Act::wipe) {
      return std::unexpected(
          fmt::format("node {} is {} already", chosen, to_string(nodes_.condition(chosen))));
    }
    return chosen;
  }
  if (act == Act::kill_another || act == Act::wipe) {
    for (int node = nodes_.size(); node >= 1; --node) {
      if (node != leader && nodes_.is_up(node)) {
        return node;
      }
    }
    return std::unexpected("no other node runs");
  }
  if (leader == 0 || !nodes_.is_up(leader)) {
    return std::unexpected("nobody leads right now");
  }
  return leader;
}

std::expected<Event, std::string> Acts::perform(Act act, const Statuses& statuses, int chosen, Time now) {
  if (is_restarting()) {
    return std::unexpected("all nodes are being started again");
  }
  if (act == Act::restart_all) {
    return restart_all(now);
  }
  if (act == Act::bring_back) {
    return bring_back(chosen, now);
  }
  if (act == Act::wipe) {
    return wipe(statuses, chosen, now);
  }
  if (act == Act::add) {
    return add(now);
  }
  const auto node = target(act, statuses, chosen);
  if (!node) {
    return std::unexpected(node.error());
  }
  const std::string who = fmt::format("node {}{}", *node, *node == leader_of(statuses) ? ", the leader" : "");
  away_.push_back(*node);
  if (act == Act::freeze) {
    nodes_.freeze(*node);
    return Event{
        .time = now, .text = "froze " + who, .mark = fmt::format("freeze {}", *node), .is_fault = true};
  }
  if (act == Act::cut_off) {
    nodes_.cut_off(*node);
    return Event{
        .time = now, .text = "cut off " + who, .mark = fmt::format("cut {}", *node), .is_fault = true};
  }
  nodes_.kill(*node);
  return Event{.time = now, .text = "killed " + who, .mark = fmt::format("kill {}", *node), .is_fault = true};
}

std::expected<Event, std::string> Acts::bring_back(int chosen, Time now) {
  if (away_.empty() || (chosen != 0 && std::ranges::count(away_, chosen) == 0)) {
    return std::unexpected(chosen != 0 ? fmt::format("node {} is here", chosen) : "all nodes are here");
  }
  const int node = chosen != 0 ? chosen : away_.front();
  const Condition before = nodes_.condition(node);
  if (auto done = nodes_.bring_back(node); !done) {
    return std::unexpected(done.error());
  }
  std::erase(away_, node);
  const char* const what = before == Condition::frozen    ? "thawed"
                           : before == Condition::cut_off ? "plugged in"
                                                          : "started";
  return Event{
      .time = now, .text = fmt::format("{} node {} again", what, node), .mark = fmt::format("back {}", node)};
}

// Only one node may be without its data at a time. A write that only a majority has stored would be lost if
// the disks of that majority were wiped together.
std::expected<Event, std::string> Acts::wipe(const Statuses& statuses, int chosen, Time now) {
  if (const auto newcomer = votes_.newcomer()) {
    return std::unexpected(fmt::format("node {} has no vote yet; one disk after the other", *newcomer));
  }
  const auto node = target(Act::wipe, statuses, chosen);
  if (!node) {
    return std::unexpected(node.error());
  }
  if (auto done = nodes_.wipe(*node); !done) {
    return std::unexpected(done.error());
  }
  std::erase(away_, *node);
  votes_.came_empty(*node);
  return Event{.time = now,
               .text = fmt::format("wiped the disk of node {}{}", *node,
                                   *node == leader_of(statuses) ? ", the leader" : ""),
               .mark = fmt::format("wipe {}", *node),
               .is_fault = true};
}

std::expected<Event, std::string> Acts::add(Time now) {
  const auto node = nodes_.add();
  if (!node) {
    return std::unexpected(node.error());
  }
  votes_.came_empty(*node);
  return Event{
      .time = now, .text = fmt::format("added node {}", *node), .mark = fmt::format("add {}", *node)};
}

Event Acts::restart_all(Time now) {
  nodes_.ask_all_to_stop();
  away_.clear();
  stopping_since_ = now;
  return {.time = now,
          .text = fmt::format("stopped all {} nodes", nodes_.in_words()),
          .mark = "stop",
          .is_fault = true};
}

std::vector<Event> Acts::tick(const Statuses& statuses, Time now) {
  std::vector<Event> events;
  for (std::string& what : nodes_.look()) {
    events.push_back({.time = now, .text = "!! " + std::move(what), .mark = "died", .is_fault = true});
  }
  for (Votes::Change& change : votes_.look(members_of(statuses))) {
    events.push_back({.time = now, .text = std::move(change.text), .mark = std::move(change.mark)});
  }
  for (int node = 1; node <= nodes_.size(); ++node) {
    if (nodes_.condition(node) == Condition::died && !is_restarting() &&
        std::ranges::count(away_, node) == 0) {
      away_.push_back(node);
    }
  }
  if (auto event = end_restart(now)) {
    events.push_back(*std::move(event));
  }
  return events;
}

std::optional<Event> Acts::end_restart(Time now) {
  if (!stopping_since_) {
    return std::nullopt;
  }
  if (nodes_.any_runs()) {
    if (now - *stopping_since_ > kOldNodesStopPatience) {
      nodes_.kill_all();
    }
    return std::nullopt;
  }
  stopping_since_.reset();
  if (auto done = nodes_.start_all(); !done) {
    return Event{.time = now, .text = "!! " + done.error(), .mark = {}, .is_fault = true};
  }
  return Event{
      .time = now, .text = fmt::format("started all {} nodes again", nodes_.in_words()), .mark = "start"};
}

}  // namespace parley::demo
