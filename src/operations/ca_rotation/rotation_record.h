// The cluster record that holds the progress of the newest CA rotation. It contains only public data.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "operations/cluster/cluster_access.h"

namespace parley::operations {

// These have the numbers and meanings of CaRotationPhase in api.proto.
enum class RotationPhase : std::uint8_t { none, distributing, switching, retiring, finished };

struct RotationRecord {
  RotationPhase phase = RotationPhase::none;
  std::string cluster_id;  // The cluster that began the rotation. A restored cluster has another id.
  // The fingerprints of the two CAs, as raw bytes.
  std::string old_ca;
  std::string new_ca;
  std::set<base::NodeId> recipients;     // The members that have received the new CA's key.
  std::set<base::NodeId> done;           // The members that have completed the current phase.
  std::uint64_t finished_rotations = 0;  // How many rotations have finished, including this one once it has.
  // The position of this record's last write, which write_rotation() uses for its compare-and-set.
  base::Position version;

  [[nodiscard]] bool is_in_progress() const {
    return phase != RotationPhase::none && phase != RotationPhase::finished;
  }
};

[[nodiscard]] base::Result<RotationRecord> read_rotation(ClusterAccess& cluster, node::ReadMode mode);
// Stores `rotation` if the stored record still has `rotation.version`, and returns the new version. See
// ClusterAccess::write() for the errors.
[[nodiscard]] base::Result<base::Position> write_rotation(ClusterAccess& cluster,
                                                          const RotationRecord& rotation);

}  // namespace parley::operations
