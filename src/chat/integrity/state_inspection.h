// Functions that read a complete state file that no connection has open, such as a snapshot received from
// another node. They write nothing and create no auxiliary files. Any thread can call them, provided that it
// may block for a long time. For example, inspect_state() reads the whole file, which takes about 4 seconds
// of CPU time per GB.
#pragma once

#include <cstdint>
#include <functional>
#include <stop_token>

#include "base/blob_hash.h"
#include "base/ids.h"
#include "chat/model/state_types.h"

namespace parley::chat {

struct StateSummary {
  base::ClusterId cluster_id;  // None if the state has not applied the bootstrap entry.
  Position applied;
  StateHash hash;  // Computed from the rows in the file.
  bool operator==(const StateSummary&) const = default;
};

// With two threads, one checks the file's structure while the other hashes the rows.
enum class InspectionThreads : std::uint8_t { one, two };

// Verifies the file and returns its cluster, position and state hash. Returns an error if the file has an
// unsupported format, is not a Parley state, has a damaged structure, or has rows that do not match its
// stored state hash (if that hash is up to date). Also returns an error if `stop` is requested.
[[nodiscard]] StateResult<StateSummary> inspect_state(const StateOptions& options,
                                                      const std::stop_token& stop = {},
                                                      InspectionThreads threads = InspectionThreads::one);

// Calls `visit` for each blob that the state records as stored (rule 20), until `visit` returns false.
[[nodiscard]] StateResult<void> visit_blobs(const StateOptions& options,
                                            const std::function<bool(const base::ReferencedBlob&)>& visit);

}  // namespace parley::chat
