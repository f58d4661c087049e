// Checks that a data folder matches the options with which the node was started, and builds the error and
// warning messages for the operator.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/peer/peer_message.h"
#include "raft/types.h"
#include "wal/file_system.h"

namespace parley::node {

// The options that say which node is being started.
struct StartupIdentity {
  base::NodeId id;
  std::vector<ListedNode> cluster_list;  // The `--cluster` list.
};

// The identity that the folder's log records.
struct FolderOwner {
  raft::Incarnation incarnation;
  raft::Configuration members;  // The newest configuration. Empty if the log is empty.
  // The cluster began with one node, as opposed to having shrunk to one.
  bool was_bootstrapped_alone = false;
};

// Returns an error message if the node must not use the folder. There are two such cases:
// - The folder belongs to another node, which this process would impersonate.
// - The folder holds a cluster that was bootstrapped with one node and has one member, but `--cluster` lists
//   other nodes. That flag cannot add nodes to an existing cluster, and each listed node may be a single-node
//   cluster too. The nodes would then look like one chat, but each would have separate accounts and messages.
[[nodiscard]] std::optional<std::string> check_folder_owner(const std::string& path, const FolderOwner& owner,
                                                            const StartupIdentity& identity);

// Returns a warning if `--cluster` lists nodes that are not members of the cluster.
[[nodiscard]] std::optional<std::string> check_listed_non_members(const FolderOwner& owner,
                                                                  const StartupIdentity& identity);

// Returns a warning if a member of a multi-node cluster was started without the `--cluster` list and listens
// for peers on a loopback address, which other machines cannot reach.
[[nodiscard]] std::optional<std::string> check_loopback_peer_address(const FolderOwner& owner,
                                                                     const StartupIdentity& identity);

// Returns true if the `log` folder in `path` is missing or has no segment, like the mount point of a disk
// that is not mounted. Returns false if that folder exists but cannot be read. Unlike opening the log, this
// creates no files.
[[nodiscard]] bool is_log_missing(wal::FileSystem& files, const std::string& path);

// Returns an error message if the folder at `path` has lost its log. Call this only if the log is missing or
// has no entries. `names` lists the files in the folder. Two kinds of file show that the folder once had a
// log:
// - a state file, because a state results from applying a log;
// - a file with kLostLogSuffix in its name, which is a state that was renamed after an earlier loss.
//
// An empty state file is no such evidence. This function reads no files, so the caller must remove from
// `names` the state files that it knows to be empty.
[[nodiscard]] std::optional<std::string> check_for_lost_log(const std::string& path,
                                                            const std::vector<std::string>& names);

// Turns a disk error from opening the data folder at `path` into a message for the operator.
[[nodiscard]] std::string describe_folder_error(const std::string& path, const wal::DiskError& error);

}  // namespace parley::node
