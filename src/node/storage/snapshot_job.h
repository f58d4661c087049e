// The jobs that operate on snapshot files, and their results. The core loop creates the jobs. SnapshotFiles
// executes them on the snapshot thread, because a job on a large state can take long, and must not block the
// core loop. All file names are relative to the data folder.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "base/payload.h"
#include "node/peer/peer_message.h"
#include "raft/types.h"

namespace parley::node {

// Reads one piece of a snapshot file, to be sent to a peer.
struct ReadSnapshotPiece {
  raft::Member to;
  std::string file;
  SnapshotPiece piece;  // The job fills in the data and the checksum.
};
// Writes one received piece to the incoming snapshot file. A piece at offset 0 starts a new file.
struct WriteSnapshotPiece {
  std::uint64_t snapshot_id = 0;
  std::uint64_t offset_bytes = 0;
  base::Payload data;
};
// Verifies and syncs a completely received snapshot, and renames it to `file`, the name that the log will
// record.
struct FinalizeSnapshot {
  std::string file;
  raft::CompactionPoint point;
};
// Deletes a state file or a snapshot file, together with its companion files, such as SQLite's WAL.
struct DeleteStateFile {
  std::string file;
};
// Renames a state that differed from the majority's to kQuarantinedFile, for the operator to inspect. This
// replaces any earlier file of that name.
struct QuarantineStateFile {
  std::string file;
};
using SnapshotJob = std::variant<ReadSnapshotPiece, WriteSnapshotPiece, FinalizeSnapshot, DeleteStateFile,
                                 QuarantineStateFile>;

// ReadSnapshotPiece failed to open or read the snapshot's file.
struct SnapshotReadFailed {
  std::uint64_t snapshot_id = 0;
  std::string error;
};
// The result of WriteSnapshotPiece. The incoming file is now written up to `end_bytes`.
struct SnapshotPieceWritten {
  std::uint64_t snapshot_id = 0;
  std::uint64_t end_bytes = 0;
};
// The result of a successful FinalizeSnapshot.
struct SnapshotFinalized {
  FinalizeSnapshot job;
};
// Writing or finalizing a received snapshot failed, and the incoming file has been deleted.
struct SnapshotReceiveFailed {
  std::string error;
};
// The copy id that marks a copy of the state as being for a backup. A copy for a snapshot takes precedence,
// and cancels a copy for a backup.
inline constexpr std::uint64_t kBackupCopyId = UINT64_MAX;
// Says why the state was not copied.
struct CopyFailure {
  enum class Cause : std::uint8_t {
    snapshot_in_progress,     // A copy for a backup was not started, because a snapshot was being created.
    interrupted_by_snapshot,  // A running copy was discarded so that a snapshot could be created.
    apply_queue_full,         // The request did not reach the apply thread.
    disk_full,                // The data disk has too little free space.
    other,
  };
  Cause cause = Cause::other;
  std::string message;  // For the operator.
};
// The apply thread's response to a request to copy the state, for a snapshot or a backup.
struct StateCopied {
  std::uint64_t id = 0;
  base::Position position;  // The copy's applied position. None if the copy failed.
  // The copy's size. If a check of the free space stopped the copy, this is the size that it would have had.
  // After any other failure, it is zero.
  std::uint64_t size_bytes = 0;
  std::optional<CopyFailure> failure{};  // Empty on success.
};

}  // namespace parley::node
