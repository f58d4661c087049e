#include "operations/cluster/node_id_reservation.h"

#include <algorithm>
#include <charconv>
#include <string>

#include "base/node_id_limit.h"

namespace parley::operations {
namespace {

// The name of the cluster record that holds the highest reserved id, in decimal.
constexpr std::string_view kReservedIdRecord = "node-id/highest-reserved";
// How many times a reservation is tried if its compare-and-set conflicts. Each conflict means that another
// reservation succeeded. Among N concurrent reservations, each one therefore needs at most N attempts, so all
// of them succeed if N is within this limit.
constexpr int kMaxReservationAttempts = 64;

base::Result<base::NodeId> try_to_reserve_node_id(ClusterAccess& cluster) {
  const auto highest_member = cluster.highest_node_id();
  if (!highest_member) {
    return highest_member;
  }
  auto record = cluster.read(kReservedIdRecord, node::ReadMode::linearizable);
  if (!record) {
    return std::unexpected(record.error());
  }
  base::NodeId::rep highest_reserved = 0;  // Stays 0 if the record does not exist yet.
  std::from_chars(record->value.data(), record->value.data() + record->value.size(), highest_reserved);
  const base::NodeId highest = std::max(*highest_member, base::NodeId(highest_reserved));
  if (highest.value() >= base::kMaxNodeId) {
    return std::unexpected(base::refused(base::Code::out_of_range, "NO_NODE_ID_LEFT",
                                         "A node of this cluster has used the highest possible id. Choose an "
                                         "unused id for the new node yourself."));
  }
  record->value = std::to_string(highest.next().value());
  if (const auto written = cluster.write(*record); !written) {
    return std::unexpected(written.error());
  }
  return highest.next();
}

}  // namespace

base::Result<base::NodeId> reserve_node_id(ClusterAccess& cluster) {
  for (int attempt = 1;; ++attempt) {
    auto reserved = try_to_reserve_node_id(cluster);
    if (reserved || reserved.error().reason != kRecordChanged || attempt == kMaxReservationAttempts) {
      return reserved;
    }
  }
}

}  // namespace parley::operations
