// Helpers for log indexes and entry sizes. Private to src/raft.
#pragma once

#include <cstddef>
#include <cstdint>

#include "raft/types.h"

namespace parley::raft {

[[nodiscard]] constexpr Index index_plus(Index index, std::uint64_t by) { return Index(index.value() + by); }

// Returns index - 1, or 0 if `index` is 0.
[[nodiscard]] constexpr Index previous_index(Index index) {
  return Index(index.is_none() ? 0 : index.value() - 1);
}

// In the size limits of FlowConfig, an entry counts as its data plus this fixed overhead.
inline constexpr std::size_t kEntryOverheadBytes = 48;
[[nodiscard]] inline std::size_t entry_size_bytes(const Entry& entry) {
  return entry.data.size_bytes() + kEntryOverheadBytes;
}

}  // namespace parley::raft
