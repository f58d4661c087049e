// Encodes and parses the payload of a log entry that carries a command. The payload starts with the leader's
// timestamp, as two little-endian 64-bit numbers (cluster_time_ms and wall_unix_ms). The encoded command
// follows.
#pragma once

#include <optional>
#include <string_view>

#include "base/payload.h"
#include "chat/model/types.h"

namespace parley::node {

inline constexpr std::size_t kTimestamp_bytes = 16;

struct TimestampedCommand {
  chat::Timestamp stamp;
  std::string_view command;  // Points into the entry's payload.
};

[[nodiscard]] base::Payload make_timestamped_entry(const chat::Timestamp& stamp, std::string_view command);

// Returns nullopt if `entry` is too short to hold a timestamp.
[[nodiscard]] std::optional<TimestampedCommand> parse_timestamped_entry(std::string_view entry);

}  // namespace parley::node
