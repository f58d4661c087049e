// Looks at a complete state file that nobody has open (one that came from another node), before it is used.
// Reads all of it, about 5 s for each GB, and writes nothing, not even a file beside it. Owned by:
// nobody. Any thread but those that must not wait.
#pragma once

#include <functional>
#include <stop_token>

#include "base/blob_hash.h"
#include "base/ids.h"
#include "chat/state_machine.h"

namespace parley::chat {

struct StateOrigin {
  base::ClusterId cluster_id;  // none: of a state that was not founded
  Position applied;
  StateHash hash;  // of its rows, as they are
  bool operator==(const StateOrigin&) const = default;
};

// An error: another format, another program's file, or damage: to its structure, or to any row since the
// state machine wrote it. Or `stop` was asked for meanwhile.
[[nodiscard]] StateResult<StateOrigin> inspect_state(const StateOptions& options,
                                                     const std::stop_token& stop = {});

// Each blob that it names as stored, until `visit` says false.
[[nodiscard]] StateResult<void> visit_blobs(const StateOptions& options,
                                            const std::function<bool(const base::NamedBlob&)>& visit);

}  // namespace parley::chat
