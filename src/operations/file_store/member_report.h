// MemberReport is a node's response to the direct request about the file store. The leader decides from the
// members' reports when a move may begin or end, and the health check shows them to the operator.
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
  base::NodeId silent_member;   // A member that holds up a due deletion because it does not respond, or none.
  bool operator==(const DeletionBlockers&) const = default;
};

struct MemberReport {
  std::optional<FilePlace> place;              // Empty if the node has no file store in its settings.
  std::optional<std::uint64_t> surplus_blobs;  // See node::BlobPlacement::surplus_blobs().
  bool is_making_backup = false;
  std::string store_problem;  // Why the node cannot use the store. Empty if no problem is known.
  std::string move_problem;   // Why the last step of the node's FileMover failed. Only the leader has one.
  DeletionBlockers blockers;  // Only the leader has any.
  bool operator==(const MemberReport&) const = default;
};

// A member whose release does not support a file store has an error with the code UNIMPLEMENTED.
using MemberReports = std::map<base::NodeId, base::Result<MemberReport>>;

[[nodiscard]] std::string encode_member_report(const MemberReport& report);
[[nodiscard]] MemberReport decode_member_report(const std::string& text);

}  // namespace parley::operations
