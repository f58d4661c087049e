// The membership record is a small text file outside the data folder that lists the nodes of the cluster to
// which this machine belongs. The record outlives a wiped or unmounted data disk, and keeps the machine from
// bootstrapping a second cluster. The functions here block the calling thread.
//
// Each line is ID=HOST:PORT for a member, or HOST:PORT for a node whose id is unknown. A line that starts
// with # is a comment.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/net/address.h"

namespace parley::base {

struct RecordedNode {
  // Not set if this machine has only redeemed a join token at `peer_address`, and has not joined yet.
  NodeId id;
  Address peer_address;
  bool operator==(const RecordedNode&) const = default;
};
using MembershipRecord = std::vector<RecordedNode>;

// Returns the record's path within the folder that is given to `parleyd --tls`.
[[nodiscard]] inline std::string membership_record_path(const std::string& tls_folder) {
  return tls_folder + "/cluster-members";
}

[[nodiscard]] std::expected<MembershipRecord, std::string> read_membership_record(const std::string& path);
// Replaces the file atomically.
[[nodiscard]] std::expected<void, std::string> write_membership_record(const std::string& path,
                                                                       const MembershipRecord& record);

}  // namespace parley::base
