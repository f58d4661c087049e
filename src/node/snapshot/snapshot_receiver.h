// SnapshotReceiver downloads a peer's state when this node cannot bring its own state up to date from the
// log.
//
// It requests the snapshot piece by piece, with as many requests in flight as its DownloadWindow allows, and
// requests lost pieces again. The complete file is then verified, synced and given its final name, after
// which the SnapshotInstaller installs it.
//
// Passive. Used only on the core thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "node/snapshot/download_window.h"
#include "node/snapshot/snapshot_ports.h"
#include "node/util/steady_time.h"
#include "raft/types.h"

namespace parley::node {

class SnapshotReceiver {
 public:
  // `next_file` returns the file name for the next received snapshot.
  SnapshotReceiver(SnapshotPorts& ports, std::function<std::string()> next_file)
      : ports_(ports), next_file_(std::move(next_file)) {}

  // Starts downloading a snapshot from `from`. The snapshot must include all entries up to `min_index`. The
  // caller repeats this call for as long as it needs a snapshot. A running download switches to a different
  // peer only after it has stalled.
  void request_snapshot(const raft::Member& from, raft::Index min_index, SteadyTime now);
  void on_piece(const raft::Member& from, SnapshotPiece piece, SteadyTime now);
  void on_piece_written(const SnapshotPieceWritten& written, SteadyTime now);
  // Ends the transfer after the snapshot was finalized, so that another transfer can start.
  void on_finalized() { transfer_ = std::monostate(); }
  // Abandons the transfer. The next one starts from the beginning and only after a pause, because the disk
  // may be full.
  void on_failed(SteadyTime now);
  void tick(SteadyTime now);
  // Deletes the partly received file, unless its transfer has made progress within kDownloadAbandonedAfter.
  // Such a file is left over if, for example, the sender fails and this node then catches up from another
  // node's log.
  void delete_abandoned_download(SteadyTime now);

 private:
  struct Download {
    raft::Member from;
    raft::Index min_index;
    std::uint64_t id = 0;  // The snapshot's id. Zero until the first piece arrives.
    raft::CompactionPoint point;
    std::optional<DownloadWindow> window;  // Empty until the first piece arrives.
    SteadyTime last_request_at;
    SteadyTime last_progress_at;
  };
  struct Finalizing {
    raft::Member from;
    SnapshotRequest rejection;  // Sent to `from` if the snapshot turns out to be unusable.
  };

  void request_first_piece(Download& download, SteadyTime now);
  [[nodiscard]] bool send_request(Download& download, std::uint64_t offset_bytes, SteadyTime now);
  void advance(Download& download, DownloadWindow& window, SteadyTime now);
  void finalize(const Download& download, std::uint64_t size_bytes);
  void abort_for_lack_of_space(std::uint64_t size_bytes, const std::string& reason, SteadyTime now);

  SnapshotPorts& ports_;
  const std::function<std::string()> next_file_;
  SteadyTime retry_at_;  // After a failure, no transfer starts before this time.
  // The size of the last snapshot for which there was not enough free space. The value never expires, because
  // deleting rows does not shrink a state's file, so a later snapshot is unlikely to be smaller.
  std::uint64_t needed_bytes_ = 0;
  std::variant<std::monostate, Download, Finalizing> transfer_;
};

}  // namespace parley::node
