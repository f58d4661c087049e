// SnapshotFiles does the file operations of snapshot transfers: it reads the snapshots that this node sends,
// and writes and verifies the snapshot that it receives. It is passive, and used only on the snapshot thread
// or directly by a simulated node.
//
// This header also defines the names of the state files, the search index and the marker files.
#pragma once

#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "node/storage/snapshot_job.h"
#include "wal/file_system.h"

namespace parley::node {

// Marks a node that was removed from its cluster.
inline constexpr const char* kRemovedMarkerFile = "removed";
// The database of chat::SearchIndex.
inline constexpr const char* kSearchFile = "search.db";
// Marks a node whose log was rolled back. The next start deletes the log and the state.
inline constexpr const char* kWipeMarkerFile = "begin-anew";
// Marks a node that has wiped its folder because of kWipeMarkerFile, and has not rejoined its cluster yet.
// While this file exists, the node must not bootstrap a new cluster.
inline constexpr const char* kJoinMarkerFile = "joins";
// The folder in which a backup is unpacked. Once the files are complete, the restore moves them to the data
// folder. It moves the log last, so that a data folder with a log always holds a complete restore.
inline constexpr const char* kRestoringFolder = "restoring";
// The name of the state file until the first snapshot replaces it.
inline constexpr const char* kInitialStateFile = "state.db";
// A state whose log was lost is kept under a name with this suffix and a number, as in
// state.db.of-lost-log-0.
inline constexpr const char* kLostLogSuffix = "of-lost-log";
// The snapshot that is being received.
inline constexpr std::string_view kIncomingSnapshotFile = "incoming.db";
// A state that has diverged, or that was found damaged at startup, is kept under this name for inspection.
inline constexpr const char* kQuarantinedFile = "state.db.given-up";
// Renames `file` and its companion files to kQuarantinedFile. No writer may have the state open. Readers that
// have it open are not disturbed.
[[nodiscard]] wal::DiskResult<void> quarantine_state_file(wal::FileSystem& files, const std::string& folder,
                                                          const std::string& file);
// Returns true if `file` has the name of a state file, whether it is the current one or not.
[[nodiscard]] bool is_state_file(const std::string& file);
// Like is_state_file(), but also true for a state's companion files, such as SQLite's WAL.
[[nodiscard]] bool is_state_or_companion_file(const std::string& file);
// Returns true if `file` is one of these, or a companion file of one of them:
// - a copy of the state that was made for a snapshot or a backup;
// - a partly received snapshot;
// - a state file other than `live_state`.
// A process that ends during a snapshot transfer or a backup leaves such files behind.
[[nodiscard]] bool is_leftover_file(const std::string& file, const std::string& live_state);
// Returns the name that follows `live_state` in the sequence "state.db", "state-2.db", "state-3.db" and so
// on.
[[nodiscard]] std::string next_state_file(const std::string& live_state);

class SnapshotFiles {
 public:
  // `sqlite_vfs` is the name of the SQLite VFS that the state uses.
  SnapshotFiles(wal::FileSystem& files, std::string folder, std::string sqlite_vfs)
      : files_(files), folder_(std::move(folder)), sqlite_vfs_(std::move(sqlite_vfs)) {}

  struct OutgoingPiece {
    raft::Member to;
    SnapshotPiece piece;
  };
  // A job yields a piece to send, an event for the core loop, or std::monostate if it has no result.
  using Outcome = std::variant<std::monostate, OutgoingPiece, SnapshotReadFailed, SnapshotPieceWritten,
                               SnapshotFinalized, SnapshotReceiveFailed>;
  // Executes one job. `stop` cancels the verification of a snapshot, which can take long.
  [[nodiscard]] Outcome run(SnapshotJob job, const std::stop_token& stop = {});

 private:
  [[nodiscard]] Outcome run_one(ReadSnapshotPiece& job, const std::stop_token& stop);
  [[nodiscard]] Outcome run_one(WriteSnapshotPiece& job, const std::stop_token& stop);
  [[nodiscard]] Outcome run_one(FinalizeSnapshot& job, const std::stop_token& stop);
  [[nodiscard]] Outcome run_one(DeleteStateFile& job, const std::stop_token& stop);
  [[nodiscard]] Outcome run_one(QuarantineStateFile& job, const std::stop_token& stop);
  [[nodiscard]] std::string path_of(const std::string& file) const { return folder_ + "/" + file; }
  void remove_with_companions(const std::string& file);
  [[nodiscard]] wal::DiskResult<void> check_reserve() const;

  wal::FileSystem& files_;
  const std::string folder_;
  const std::string sqlite_vfs_;
  std::unique_ptr<wal::File> incoming_;
  std::string outgoing_name_;  // The name of the file that `outgoing_` has open.
  std::unique_ptr<wal::File> outgoing_;
};

}  // namespace parley::node
