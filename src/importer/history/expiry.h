// Predicts how many of an export's messages the receiving chat would erase because of its retention periods.
// An imported message keeps its original time, so it can be past its period as soon as it arrives.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "importer/history/history.h"

namespace parley::importer {

// The retention periods of the receiving chat and of its rooms. `chat` is empty if the chat keeps its
// messages forever. A room that keeps its messages forever has no entry in `by_room_name`.
struct RetentionPeriods {
  std::optional<std::chrono::days> chat;
  std::map<std::string, std::chrono::days> by_room_name;
};

// Returns an estimate of the number of messages that have already expired. A channel's history goes either
// into the room with the channel's name, or into an archive. In the first case the room's retention period
// applies, and in the second case the chat's. The importer makes that choice later, so the estimate uses the
// shorter of the two periods.
[[nodiscard]] Result<std::uint64_t> count_expired_messages(History& history, const RetentionPeriods& periods,
                                                           std::chrono::system_clock::time_point now);

}  // namespace parley::importer
