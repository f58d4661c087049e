// A trace file is a schedule with the name of a protocol, as JSON that people can read and edit:
//
//   {
//     "protocol": "write-to-all",
//     "title": "A message is lost",
//     "description": "One or two sentences for learners.",
//     "breaks": "nothing-lost",
//     "seed": 1,
//     "steps": [
//       {"action": "cut", "side": [1, "alice"]},
//       {"action": "send", "user": "alice", "text": "Lunch at noon?", "wait_ms": 5},
//       {"action": "crash", "server": 1},
//       {"action": "heal"},
//       {"action": "restart", "server": 1},
//       {"action": "read", "user": "bob"}
//     ]
//   }
//
// Only "protocol" and "steps" are required. The default seed is 1, and the default wait is kSettlingWait.
// Thread-safe.
#pragma once

#include <cstddef>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "lab/simulation/run_record.h"
#include "lab/simulation/schedule.h"

namespace parley::lab {

inline constexpr std::size_t kMaxTraceBytes = 64 * 1024;
inline constexpr std::size_t kMaxTraceSteps = 100;
inline constexpr std::size_t kMaxTraceTextBytes = 200;  // For the title, and for each message.
inline constexpr std::size_t kMaxTraceDescriptionBytes = 1000;
inline constexpr Duration kMaxTraceWait{10'000};

struct Trace {
  std::string protocol;  // A name that find_protocol() knows.
  std::string title;
  std::string description;
  std::optional<Promise> broken_promise;  // The value of "breaks", if the file has that field.
  Schedule schedule;
  bool operator==(const Trace&) const = default;
};

// Parses the text of a trace file, which may have a byte order mark and any line endings. The error is a
// message for the user that says what is wrong and, if possible, where. The texts in the result are valid
// UTF-8 without control characters.
[[nodiscard]] std::expected<Trace, std::string> parse_trace(std::string_view text);

// Returns JSON with one line for each step.
[[nodiscard]] std::string format_trace(const Trace& trace);

}  // namespace parley::lab
