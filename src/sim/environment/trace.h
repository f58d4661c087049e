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

using TraceListener = std::function<void(const std::string& line)>;

class Trace {
 public:
  Trace(const Scheduler& scheduler, TraceListener listener)
      : scheduler_(scheduler), listener_(std::move(listener)) {}

  template <class... Values>
  void record(fmt::format_string<const Values&...> text, const Values&... values) const {
    if (listener_) {
      emit("", fmt::format(text, values...));
    }
  }
  template <class... Values>
  void record_for(base::NodeId node, fmt::format_string<const Values&...> text,
                  const Values&... values) const {
    if (listener_) {
      emit(fmt::format("node {}", node.value()), fmt::format(text, values...));
    }
  }

 private:
  void emit(const std::string& source, const std::string& message) const {
    const auto now_us = scheduler_.now().count();
    listener_(fmt::format("{:>4}.{:06}  {:<7} {}", now_us / 1'000'000, now_us % 1'000'000, source, message));
  }

  const Scheduler& scheduler_;
  const TraceListener listener_;
};

}  // namespace parley::sim
