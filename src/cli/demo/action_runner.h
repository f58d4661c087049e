// The actions that the user or the demo's own script can take on the demo's cluster, such as killing,
// freezing or adding a node. ActionRunner chooses the target node, performs the action, and describes it in a
// TimelineEvent for display.
//
// Used only on the main thread.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/demo/ack_times.h"
#include "cli/demo/local_cluster.h"
#include "cli/demo/status_poller.h"
#include "cli/demo/voter_tracker.h"

namespace parley::demo {

enum class Action : std::uint8_t {
  kill_leader,
  kill_another,
  freeze,
  cut_off,
  bring_back,
  wipe,
  add,
  restart_all,
  quit
};

// Returns the action that `key` triggers, or nullopt if it triggers none.
[[nodiscard]] std::optional<Action> action_for_key(char key);
[[nodiscard]] std::string name_of(Action action);

// The text of a TimelineEvent begins with this prefix if the event is an unexpected failure, such as a crash.
inline constexpr std::string_view kFailurePrefix = "!! ";

// Something that happened to the demo's cluster, such as an action of the user or a change of the voters.
struct TimelineEvent {
  Time time{};
  std::string text;  // For example "killed node 3, the leader".
  std::string mark;  // The label above the chart, such as "kill 3". May be empty.
  bool is_fault = false;
};

class ActionRunner {
 public:
  explicit ActionRunner(LocalCluster& cluster) : cluster_(cluster) {}

  // `selected` is the node that the user has selected, or zero. An error explains why the action is not
  // possible now.
  [[nodiscard]] std::expected<TimelineEvent, std::string> perform(Action action, const Statuses& statuses,
                                                                  int selected, Time now);
  // Call periodically. Continues a restart of all nodes, and returns events for nodes that exited
  // unexpectedly and for changes to the set of voters.
  [[nodiscard]] std::vector<TimelineEvent> tick(const Statuses& statuses, Time now);
  [[nodiscard]] bool is_restarting() const { return stopping_since_.has_value(); }
  [[nodiscard]] const VoterTracker& voter_tracker() const { return voter_tracker_; }

 private:
  [[nodiscard]] std::expected<int, std::string> choose_target(Action action, const Statuses& statuses,
                                                              int selected) const;
  [[nodiscard]] std::expected<TimelineEvent, std::string> bring_back(int selected, Time now);
  [[nodiscard]] std::expected<TimelineEvent, std::string> wipe(const Statuses& statuses, int selected,
                                                               Time now);
  [[nodiscard]] std::expected<TimelineEvent, std::string> add(Time now);
  [[nodiscard]] TimelineEvent restart_all(Time now);
  [[nodiscard]] std::optional<TimelineEvent> continue_restart(Time now);

  LocalCluster& cluster_;
  VoterTracker voter_tracker_;
  // Nodes that are down, frozen or cut off, in the order in which they failed.
  std::vector<int> failed_nodes_;
  std::optional<Time> stopping_since_;
};

}  // namespace parley::demo
