// Assertions that stop the process when an invariant is broken, in release builds too. Thread-safe.
#pragma once

#include <source_location>
#include <string_view>

namespace parley::base {

// Writes `reason` and the source location to stderr, then aborts.
[[noreturn]] void stop_process(std::string_view reason,
                               std::source_location where = std::source_location::current());

// Stops the process unless `holds` is true. `reason` describes the condition that must hold.
inline void ensure(bool holds, std::string_view reason,
                   std::source_location where = std::source_location::current()) {
  if (!holds) [[unlikely]] {
    stop_process(reason, where);
  }
}

}  // namespace parley::base
