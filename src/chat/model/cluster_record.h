// A cluster record is a small named value in the replicated state, in which background work keeps its
// progress (docs/state-machine.md, Cluster records).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/ids.h"

namespace parley::chat {

// These limits are part of state format 6, so changing one requires a new format.
inline constexpr std::size_t kMaxRecordNameBytes = 128;
inline constexpr std::size_t kMaxRecordValueBytes = 64 * 1024;
inline constexpr std::int64_t kMaxRecords = 1024;

// While this record has a non-empty value, the cluster is a rehearsal: it was restored or recovered, and no
// operator has confirmed that it replaces the original cluster.
inline constexpr std::string_view kRehearsalRecord = "restore/unconfirmed";

struct ClusterRecord {
  std::string name;
  std::string value;
  base::Position version;  // The position of the last write.
  bool operator==(const ClusterRecord&) const = default;
};

[[nodiscard]] constexpr bool is_valid_record_name(std::string_view name) {
  return !name.empty() && name.size() <= kMaxRecordNameBytes &&
         std::ranges::all_of(name, [](char c) { return c > ' ' && c <= '~'; });
}

}  // namespace parley::chat
