// Trace reports the events of a simulation as human-readable lines, each with its virtual time. Without a
// listener it formats nothing, so tracing costs little when it is off. Not thread-safe.
#pragma once

#include <fmt/core.h>

#include <functional>
#include <string>
#include <utility>

#include "base/ids.h"
#include "sim/environment/scheduler.h"

namespace parley::sim {

using Listener = std::function<void(const std::string& line)>;

class Story {
 public:
  Story(const Scheduler& scheduler, Listener listener)
      : scheduler_(scheduler), listener_(std::move(listener)) {}

  template <class... Values>
  void tell(fmt::format_string<const Values&...> text, const Values&... values) const {
    if (listener_) {
      say("", fmt::format(text, values...));
    }
  }
  template <class... Values>
  void tell_of(base::NodeId node, fmt::format_string<const Values&...> text, const Values&... values) const {
    if (listener_) {
      say(fmt::format("node {}", node.value()), fmt::format(text, values...));
    }
  }

 private:
  void say(const std::string& who, const std::string& what) const {
    const auto now_us = scheduler_.now().count();
    listener_(fmt::format("{:>4}.{:06}  {:<7} {}", now_us / 1'000'000, now_us % 1'000'000, who, what));
  }

  const Scheduler& scheduler_;
  const Listener listener_;
};

}  // namespace parley::sim
