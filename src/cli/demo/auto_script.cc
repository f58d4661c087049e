#include "cli/demo/auto_script.h"

#include <fmt/format.h>

namespace parley::demo {
namespace {

// After its pause, the script waits at most this long for the cluster to become stable. It then continues
// anyway.
constexpr std::chrono::seconds kMaxWaitForStability{60};
constexpr std::chrono::seconds kSkipAfter{10};

}  // namespace

std::expected<Script, std::string> Script::parse(const std::string& keys, std::chrono::milliseconds pause) {
  std::vector<Action> actions;
  for (const char key : keys) {
    const auto action = action_for_key(key);
    if (!action || *action == Action::quit) {
      return std::unexpected(fmt::format("'{}' is not a valid script key; use l k f c b w a s", key));
    }
    actions.push_back(*action);
  }
  actions.push_back(Action::quit);
  return Script(std::move(actions), pause);
}

std::optional<Action> Script::due_action(Time now, bool is_stable) {
  last_action_at_ = last_action_at_.value_or(now);
  if (!is_stable) {
    stable_since_.reset();
  } else if (!stable_since_) {
    stable_since_ = now;
  }
  const bool is_stable_long_enough =
      stable_since_ && now - *stable_since_ >= pause_ && now - *last_action_at_ >= pause_;
  if (next_index_ == actions_.size() ||
      (!is_stable_long_enough && now - *last_action_at_ < pause_ + kMaxWaitForStability)) {
    return std::nullopt;
  }
  due_since_ = due_since_.value_or(now);
  return actions_[next_index_];
}

void Script::advance(Time now) {
  ++next_index_;
  last_action_at_ = now;
  stable_since_.reset();
  due_since_.reset();
}

bool Script::should_skip(Time now) const { return due_since_ && now - *due_since_ >= kSkipAfter; }

std::optional<Action> Script::next() const {
  return next_index_ < actions_.size() ? std::optional(actions_[next_index_]) : std::nullopt;
}

}  // namespace parley::demo
