// Opens a node's data folder at startup: recovers the log, and opens the state that belongs to it.
// open_data_folder() runs once, before the node's threads start. The other functions manage the marker files
// through which a running node leaves instructions for its next start.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chat/query/reader.h"
#include "chat/state_machine.h"
#include "node/storage/data_folder_checks.h"
#include "raft/types.h"
#include "wal/log.h"

namespace parley::node {

struct DataFolder {
  wal::Log log;
  wal::Recovered recovered;
  // The folder was wiped after a rollback. The node must rejoin its cluster, and never bootstrap a new one.
  bool must_join = false;
  std::optional<raft::BootstrapRecord> bootstrap;  // Entry 1. Empty if the log is empty.
  std::string state_file;  // The file name recorded in the log. Empty means kInitialStateFile.
  chat::StateOptions state_options;
  std::unique_ptr<chat::StateMachine> state;  // Null if the state is unusable (rule 16).
  std::string state_error;
  chat::Timestamp last_timestamp;  // The newest timestamp in the log or the state.
  base::Position applied_at_start;
  // The nodes' addresses as recorded in the state. Empty if the state is unusable.
  std::vector<chat::NodeAddresses> announced_addresses;

  [[nodiscard]] base::ClusterId cluster_id() const {
    return bootstrap ? bootstrap->cluster_id : base::ClusterId{};
  }
  // The state's applied position at startup. If the state is unusable, this is the log's compaction point.
  [[nodiscard]] base::Position applied() const { return applied_at_start; }
};

// What open_data_folder() does with a folder that write_wipe_marker() has marked.
enum class PendingWipe : std::uint8_t {
  perform,
  postpone,  // Opens the data as it is, and leaves the marker in place.
};

// What open_data_folder() does if the log has no entries, but the folder shows that it once had a log with
// entries (see check_for_lost_log()).
enum class LostLog : std::uint8_t {
  set_state_aside,  // Renames the old state, so that the node can start with an empty state.
  refuse,           // Returns an error, and leaves the old state in place.
};

struct OpenPolicy {
  PendingWipe pending_wipe = PendingWipe::perform;
  // A node that has lost its log looks like a new node, and might bootstrap a new cluster by accident.
  // `refuse` prevents that. A node that has wiped its folder after a rollback of its log never bootstraps
  // (see DataFolder::must_join), so `refuse` is ignored for such a node.
  LostLog lost_log = LostLog::set_state_aside;
};

// Opens the data folder at `path`, and creates it if it is missing. On failure, returns a message for the
// operator that explains why the node cannot start. For example, the folder may belong to another node (see
// node/storage/data_folder_checks.h).
//
// A state that belongs to a lost log or to another cluster is never used (docs/protocol.md, rule 2). This
// function renames such a state. For a lost log, `policy.lost_log` can ask for an error instead. The caller
// need not set `state.path`, because this function chooses the state file.
[[nodiscard]] std::expected<DataFolder, std::string> open_data_folder(
    wal::FileSystem& files, const std::string& path, wal::Options log_options, chat::StateOptions state,
    const StartupIdentity& identity, OpenPolicy policy = {});

// Records that this node was removed from its cluster. From then on, open_data_folder() fails with a message
// that says so.
[[nodiscard]] wal::DiskResult<void> write_removed_marker(wal::FileSystem& files, const std::string& path);
// Deletes the marker file that makes open_data_folder() set DataFolder::must_join. Call this once a wiped
// node has rejoined its cluster and stored entry 1.
[[nodiscard]] wal::DiskResult<void> clear_join_marker(wal::FileSystem& files, const std::string& path);
// Makes the next open_data_folder() delete the log and the state first. Used when this node's log was rolled
// back, and the other nodes have all of its data.
[[nodiscard]] wal::DiskResult<void> write_wipe_marker(wal::FileSystem& files, const std::string& path);

}  // namespace parley::node
