// The actions that the user or the script can take on the demo's cluster, such as killing, freezing or adding
// a node. ActionRunner chooses the target node, performs the action and describes it for the timeline.
//
// Used only on the main thread.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "cli/demo/ack_times.h"
#include "cli/demo/local_cluster.h"
#include "cli/demo/status_poller.h"
#include "cli/demo/voter_tracker.h"

namespace parley::demo {

enum class Act : std::uint8_t {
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
[[nodiscard]] std::optional<Act> act_of(char key);
[[nodiscard]] std::string name_of(Act act);

// One entry of the timeline.
struct Event {
  Time time{};
  std::string text;  // For example "killed node 3, the leader".
  std::string mark;  // The label above the chart, such as "kill 3". May be empty.
  bool is_fault = false;
};

class Acts {
 public:
  explicit Acts(Nodes& nodes) : nodes_(nodes) {}

  // `selected` is the node that the user has selected, or zero. An error explains why the action is not
  // possible now.
  [[nodiscard]] std::expected<Event, std::string> perform(Act act, const Statuses& statuses, int chosen,
                                                          Time now);
  // Call periodically. Continues a restart of all nodes, and returns events for nodes that exited
  // unexpectedly and for changes to the set of voters.
  [[nodiscard]] std::vector<Event> tick(const Statuses& statuses, Time now);
  [[nodiscard]] bool is_restarting() const { return stopping_since_.has_value(); }
  [[nodiscard]] const Votes& votes() const { return votes_; }

 private:
  [[nodiscard]] std::expected<int, std::string> target(Act act, const Statuses& statuses, int chosen) const;
  [[nodiscard]] std::expected<Event, std::string> bring_back(int chosen, Time now);
  [[nodiscard]] std::expected<Event, std::string> wipe(const Statuses& statuses, int chosen, Time now);
  [[nodiscard]] std::expected<Event, std::string> add(Time now);
  [[nodiscard]] Event restart_all(Time now);
  [[nodiscard]] std::optional<Event> end_restart(Time now);

  Nodes& nodes_;
  Votes votes_;
  std::vector<int> away_;  // Nodes that are down, frozen or cut off, in the order in which they failed.
  std::optional<Time> stopping_since_;
};

}  // namespace parley::demo
