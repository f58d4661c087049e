#include "node/storage/data_folder_checks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>

#include "base/net/address.h"
#include "node/storage/snapshot_files.h"
#include "wal/segment_allocator.h"

namespace parley::node {
namespace {

std::vector<raft::Member> distinct_members(const raft::Configuration& members) {
  std::vector<raft::Member> result;
  for (const auto* group : {&members.voters, &members.outgoing_voters, &members.learners}) {
    for (const raft::Member& member : *group) {
      if (std::ranges::find(result, member) == result.end()) {
        result.push_back(member);
      }
    }
  }
  return result;
}

std::vector<std::uint32_t> listed_non_member_ids(const std::vector<raft::Member>& members,
                                                 const StartupIdentity& identity) {
  std::vector<std::uint32_t> ids;
  for (const ListedNode& node : identity.cluster_list) {
    if (std::ranges::find(members, node.id, &raft::Member::id) == members.end()) {
      ids.push_back(node.id.value());
    }
  }
  return ids;
}

}  // namespace

std::optional<std::string> check_folder_owner(const std::string& path, const FolderOwner& owner,
                                              const StartupIdentity& identity) {
  const std::vector<raft::Member> members = distinct_members(owner.members);
  const bool lists_other_nodes = std::ranges::any_of(
      identity.cluster_list, [&](const ListedNode& node) { return node.id != identity.id; });
  if (members.size() == 1 && owner.was_bootstrapped_alone && lists_other_nodes) {
    return fmt::format(
        "{} belongs to a single-node cluster (node {}), and --cluster cannot add nodes to an existing "
        "cluster. To keep its accounts and messages, omit --cluster, give this node's address with --peer, "
        "and start the other nodes with --join and an empty --data. To start a new cluster instead, use a "
        "different --data, or add --reset once to set the existing data aside",
        path, members.front().id.value());
  }
  // An incarnation is chosen at random when a log is created, so it identifies the member that owns this log.
  const auto log_owner = std::ranges::find(members, owner.incarnation, &raft::Member::incarnation);
  const bool is_own =
      std::ranges::find(members, raft::Member{identity.id, owner.incarnation}) != members.end();
  if (log_owner == members.end() || is_own) {
    return std::nullopt;
  }
  return fmt::format("{} belongs to node {}, but this process was started as node {}; check --id and --data",
                     path, log_owner->id.value(), identity.id.value());
}

std::optional<std::string> check_listed_non_members(const FolderOwner& owner,
                                                    const StartupIdentity& identity) {
  const std::vector<raft::Member> members = distinct_members(owner.members);
  const std::vector<std::uint32_t> ids = listed_non_member_ids(members, identity);
  if (members.empty() || ids.empty()) {
    return std::nullopt;
  }
  return fmt::format("--cluster lists {} {}, which {} not in this cluster; start new nodes with --join",
                     ids.size() == 1 ? "node" : "nodes", fmt::join(ids, ", "),
                     ids.size() == 1 ? "is" : "are");
}

std::optional<std::string> check_loopback_peer_address(const FolderOwner& owner,
                                                       const StartupIdentity& identity) {
  const auto members = distinct_members(owner.members).size();
  const bool is_listed_alone =
      identity.cluster_list.size() == 1 && identity.cluster_list.front().id == identity.id;
  const auto address = is_listed_alone ? base::parse_address(identity.cluster_list.front().peer_address)
                                       : std::unexpected(std::string());
  if (members < 2 || !address || !address->is_loopback()) {
    return std::nullopt;
  }
  return fmt::format(
      "this node is one of {} members, but listens for peers on {}, which other machines cannot reach; "
      "unless all members run on this machine, start it with the cluster's --cluster list or with a "
      "reachable --peer address",
      members, identity.cluster_list.front().peer_address);
}

bool is_log_missing(wal::FileSystem& files, const std::string& path) {
  const auto is_segment = [](const std::string& name) {
    // Recovery ignores a temporary segment, so such a file does not count as a log.
    const auto segment = wal::parse_segment_file_name(name);
    return segment && segment->kind != wal::SegmentFileKind::temporary;
  };
  const auto names = files.list(path + "/log");
  return names && std::ranges::none_of(*names, is_segment);
}

std::optional<std::string> check_for_lost_log(const std::string& path,
                                              const std::vector<std::string>& names) {
  constexpr const char* kAdvice =
      "If the log is lost and this node belongs to a cluster that has a majority, start it with --id and "
      "--join. If it is a single server, run parleyd with --set-aside and then with --restore. To start a "
      "new, empty chat instead, run parleyd once with --bootstrap. Before you move any files, read "
      "\"Starting without the log\" in the manual's page \"Manage the data folder\"";
  if (std::ranges::any_of(names, is_state_file)) {
    return fmt::format(
        "{0} contains a state file, but its log is missing or empty. If {0}/log was moved or is on another "
        "disk, put it back or mount that disk. {1}",
        path, kAdvice);
  }
  // A node that has lost its log renames its old state and starts an empty log when it tries to join a
  // cluster. If that attempt fails, the renamed state and the empty log remain in the folder.
  if (std::ranges::any_of(names, [](const std::string& name) { return name.contains(kLostLogSuffix); })) {
    return fmt::format(
        "{} lost its log earlier, and its current log is empty. The old state is in the files with \"{}\" in "
        "their names. {}",
        path, kLostLogSuffix, kAdvice);
  }
  return std::nullopt;
}

std::string describe_folder_error(const std::string& path, const wal::DiskError& error) {
  switch (error.errno_value) {
    case EWOULDBLOCK:
      return (error.path.ends_with("/lock") ? "a process on another machine is using this data folder: "
                                            : "another process is using this data folder: ") +
             path + "; stop that process first, or correct --data";
    case ENOLCK:
      return fmt::format(
          "cannot lock the data folder {}: its file system does not support locks; use a different folder, "
          "or mount the file system with locking enabled",
          path);
    case ENOENT: {
      // If the error is about `log`, then something exists at the data folder's path, because the earlier
      // step of creating that folder did not fail. Yet creating `log` inside it failed with ENOENT. So the
      // path must be a symbolic link whose target does not exist.
      if (error.path == path + "/log") {
        return fmt::format(
            "cannot use the data folder {}: it is a symbolic link to a folder that does not exist", path);
      }
      if (error.path != path) {
        return error.describe();
      }
      const auto parent = std::filesystem::path(path + "/").parent_path().parent_path();
      return fmt::format("cannot create the data folder {}: {} does not exist", path, parent.string());
    }
    case ENOTDIR:
      return fmt::format("cannot use the data folder {}: it or one of its parents is not a folder", path);
    case EACCES:
    case EPERM: {
      const std::string reason = std::generic_category().message(error.errno_value);
      // Show the absolute path, because a relative path may not lead where the operator expects: a system
      // service starts in the root folder, where it may not write.
      const std::string absolute_path = std::filesystem::absolute(path).lexically_normal().string();
      return error.path == path
                 ? fmt::format("cannot create the data folder {}: {}; choose a different folder with --data",
                               absolute_path, reason)
                 : fmt::format(
                       "cannot use the data folder {}: {} ({}); check whether it belongs to another user",
                       path, reason, error.path);
    }
    case EROFS:
      return fmt::format("cannot write to the data folder {}: its file system is read-only", path);
    default:
      return error.path == path ? fmt::format("cannot create the data folder {}: {}", path,
                                              std::generic_category().message(error.errno_value))
                                : error.describe();
  }
}

}  // namespace parley::node
