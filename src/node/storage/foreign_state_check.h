// Detects a state file that belongs to a different cluster than this node's log, for example because an
// operator copied the wrong file. The applied position of such a file refers to a different log.
#pragma once

#include "base/ids.h"

namespace parley::node {

// Returns true if the log has a cluster id, and the state has a different one. `applied` and
// `state_cluster_id` are read from the state file. A state that has applied no entry has no cluster id yet,
// and matches every log.
[[nodiscard]] inline bool is_of_another_cluster(base::Position applied,
                                                const base::ClusterId& state_cluster_id,
                                                const base::ClusterId& log_cluster_id) {
  return !applied.is_none() && !log_cluster_id.is_none() && state_cluster_id != log_cluster_id;
}

}  // namespace parley::node
