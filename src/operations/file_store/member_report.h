// A MemberReport describes one node's use of the file store. A node sends its report in response to a direct
// request with the topic kFileStoreTopic. The leader uses the reports of all members to decide when a move
// may begin or end. The health check shows the reports to the operator.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "base/ids.h"
#include "operations/file_store/file_store_settings.h"

namespace parley::operations {

// The topic of the direct request for a MemberReport. The request is empty, or holds text that the leader has
// just written to the store's marker object. If the request holds text, the member tests its access to the
// store before it responds: it must find the same text in the marker object, and be able to list and write
// objects.
inline constexpr std::string_view kFileStoreTopic = "file-store";

// Two conditions that keep the leader from deleting objects in the store, and that the operator should see.
struct DeletionBlockers {
  bool has_found_fork = false;  // See ForkGuard.
  // A member that does not respond, and for which the leader is postponing a deletion. The id is none if
  // there is no such member.
  base::NodeId silent_member;
  bool operator==(const DeletionBlockers&) const = default;
};

struct MemberReport {
  std::optional<FilePlace> place;              // Empty if the node has no file store in its settings.
  std::optional<std::uint64_t> surplus_blobs;  // See node::BlobPlacement::surplus_blobs().
  bool is_making_backup = false;
  std::string store_problem;  // Why the node cannot use the store. Empty if no problem is known.
  // Why the last step of the node's FileMover failed. Only the leader runs such steps, so this field is empty
  // on other nodes.
  std::string move_problem;
  DeletionBlockers blockers;  // Only the leader has any.
  bool operator==(const MemberReport&) const = default;
};

// A member whose release does not support a file store has an error with the code UNIMPLEMENTED.
using MemberReports = std::map<base::NodeId, base::Result<MemberReport>>;

[[nodiscard]] std::string encode_member_report(const MemberReport& report);
[[nodiscard]] MemberReport decode_member_report(const std::string& text);

}  // namespace parley::operations
