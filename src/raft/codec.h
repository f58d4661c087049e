// Pure functions that encode a Configuration or a BootstrapRecord as the data of a log entry, and decode it
// again. The fixed little-endian layout is specified in docs/log-format.md.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "raft/types.h"

namespace parley::raft {

[[nodiscard]] std::string encode(const Configuration& configuration);
[[nodiscard]] std::string encode(const BootstrapRecord& record);

// The decoders accept untrusted input. They check every length, reject trailing bytes, and describe the
// problem in the error.
[[nodiscard]] std::expected<Configuration, std::string> decode_configuration(std::string_view bytes);
[[nodiscard]] std::expected<BootstrapRecord, std::string> decode_bootstrap_record(std::string_view bytes);

// Returns the configuration that `entry` holds, or nullopt if its kind holds none. Returns an error if the
// data does not decode or fails validate() in membership.h.
[[nodiscard]] std::expected<std::optional<Configuration>, std::string> configuration_of(const Entry& entry);

// Deprecated name from the 0.1 releases (see deprecated.h).
[[nodiscard]] inline std::expected<BootstrapRecord, std::string> decode_founding(std::string_view bytes) {
  return decode_bootstrap_record(bytes);
}

}  // namespace parley::raft
