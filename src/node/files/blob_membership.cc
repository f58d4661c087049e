#include "node/files/blob_membership.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <optional>
#include <string>
#include <vector>

namespace parley::node {
namespace {

// Returns a message that says why the node cannot be counted as having all blobs, or nullopt if it has them
// all.
std::optional<std::string> describe_shortfall(base::NodeId node,
                                              const std::optional<blobs::ScrubReport>& report) {
  if (!report) {
    return fmt::format("node {} did not answer", node.value());
  }
  if (!report->is_finished) {
    return fmt::format("node {} is still checking or copying files", node.value());
  }
  if (report->missing > 0) {
    return fmt::format("node {} lacks {} of {} chunks", node.value(), report->missing, report->blobs);
  }
  return std::nullopt;
}

}  // namespace

blobs::Members blob_members_of(const NodeStatus& status) {
  blobs::Members members{.cluster_id = status.cluster_id, .self = status.self};
  for (const MemberStatus& member : status.nodes) {
    members.others.insert(member.id);
    if (member.is_voter) {
      members.voters.insert(member.id);
    }
  }
  members.others.erase(status.self);
  return members;
}

base::Result<void> check_files_survive(const blobs::ScrubReports& reports, const NodeStatus& status,
                                       base::NodeId leaving, NodeDeparture departure) {
  std::size_t complete = 0;
  std::vector<std::string> shortfalls;
  for (const MemberStatus& node : status.nodes) {
    const auto report = reports.find(node.id);
    if (report == reports.end() || node.id == leaving ||
        (departure == NodeDeparture::removal && !node.is_voter)) {
      continue;
    }
    if (auto shortfall = describe_shortfall(node.id, report->second)) {
      shortfalls.push_back(*std::move(shortfall));
    } else {
      ++complete;
    }
  }
  if (shortfalls.empty() || complete > (departure == NodeDeparture::removal ? shortfalls.size() : 0)) {
    return {};
  }
  return std::unexpected(base::refused(
      base::Code::failed_precondition, "FILES_NOT_COPIED",
      fmt::format(
          "Too few other nodes have all files, so files could be lost with node {0}: {1}. Start any stopped "
          "nodes, including node {0}, and run `parley cluster verify`. It copies the files, and lists those "
          "that no node has: upload these again or delete them. If you accept the loss, use --force.",
          leaving.value(), fmt::join(shortfalls, "; "))));
}

}  // namespace parley::node
