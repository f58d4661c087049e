// Script schedules the actions of `parley demo --auto`. An action becomes due when the cluster has been
// stable for a while since the previous action, or else after a timeout. The caller passes in the time.
#pragma once

#include <chrono>
#include <cstddef>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "cli/demo/ack_times.h"
#include "cli/demo/action_runner.h"

namespace parley::demo {

// Kills two of the five nodes, freezes one and cuts one off, with a recovery after each step, and then
// restarts all nodes.
inline constexpr const char* kDefaultScript = "lkbbfbcbs";

class Script {
 public:
  // `keys` holds one key per action, as the user would press it. A final quit is added automatically. Fails
  // if a key is the key for quit or triggers no action.
  [[nodiscard]] static std::expected<Script, std::string> parse(const std::string& keys,
                                                                std::chrono::milliseconds pause);

  // Returns the action that is due, if any. `is_stable` means that writes are being acknowledged and that no
  // node is restarting or joining.
  [[nodiscard]] std::optional<Action> due_action(Time now, bool is_stable);
  // Advances to the next action. Until this is called, due_action() returns no later action.
  void advance(Time now);
  // A due action may be impossible, such as bring_back while no node is down. The caller then tries it again
  // later. Returns true if the current action has been due for so long that the caller should skip it
  // instead.
  [[nodiscard]] bool should_skip(Time now) const;
  // Returns the upcoming action for display, or nullopt if the script has ended.
  [[nodiscard]] std::optional<Action> next() const;

 private:
  Script(std::vector<Action> actions, std::chrono::milliseconds pause)
      : actions_(std::move(actions)), pause_(pause) {}
  std::vector<Action> actions_;
  std::chrono::milliseconds pause_;
  std::size_t next_index_ = 0;
  std::optional<Time> last_action_at_;  // When the last action was performed, or else when the script began.
  std::optional<Time> stable_since_;
  std::optional<Time> due_since_;
};

}  // namespace parley::demo
