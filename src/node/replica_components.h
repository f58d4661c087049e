// ReplicaComponents owns the components of a running replica. It wires them together, and defines the order
// in which they start and stop.
//
// Call start() and shut_down() from a single thread. The other methods are thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "node/api/status_board.h"
#include "node/apply/live_state_file.h"
#include "node/apply/reader_pool.h"
#include "node/apply/searcher.h"
#include "node/apply_thread.h"
#include "node/core/core_inbox.h"
#include "node/core/core_loop.h"
#include "node/files/blob_router.h"
#include "node/files/blob_thread.h"
#include "node/marker_writer.h"
#include "node/peer/online_presence.h"
#include "node/peer_dispatcher.h"
#include "node/recovery/backup_maker.h"
#include "node/replica_applier_ports.h"
#include "node/replica_core_ports.h"
#include "node/replica_direct_channel.h"
#include "node/replica_options.h"
#include "node/replica_watch_ports.h"
#include "node/request_intake.h"
#include "node/requests/forwarded_call_server.h"
#include "node/snapshot/snapshot_thread.h"
#include "node/storage/data_folder.h"
#include "node/storage/disk_writer.h"
#include "node/storage/free_space_monitor.h"
#include "node/storage/log_fetcher.h"

namespace parley::node {

class ReplicaComponents {
 public:
  // The blob thread and backups read the state through `node`. They do not use it before start().
  ReplicaComponents(ChatNode& node, ReplicaOptions options, wal::FileSystem& files, DataFolder folder,
                    Transport& transport);
  ReplicaComponents(const ReplicaComponents&) = delete;
  ReplicaComponents& operator=(const ReplicaComponents&) = delete;

  // Connects to the peers and starts the core loop. shut_down() must then be called before destruction.
  void start();
  // Stops all components. A second call does nothing.
  void shut_down(ShutdownMode mode);

  // Returns the status that the core loop last published. Fields that come from other components, such as the
  // applied index and the free disk space, are filled in with their current values.
  [[nodiscard]] NodeStatus status() const;

  // Sends the notice to this node's watch hub, and to the peers whose release supports typing notices.
  void publish_typing(const TypingNotice& notice);

  // These are the components that accept requests.
  [[nodiscard]] RequestIntake& intake() { return intake_; }
  [[nodiscard]] CoreInbox& inbox() { return inbox_; }
  [[nodiscard]] WatchHub& watch_hub() { return hub_; }
  // Returns null if search is disabled.
  [[nodiscard]] Searcher* searcher() { return searcher_ ? &*searcher_ : nullptr; }
  [[nodiscard]] BlobRouter& blobs() { return blob_router_; }
  [[nodiscard]] DirectChannel& direct_channel() { return direct_; }
  [[nodiscard]] BackupMaker& backups() { return backups_; }
  [[nodiscard]] ForwardedCallServer& call_server() { return call_server_; }
  [[nodiscard]] const OnlinePresence& presence() const { return presence_; }
  [[nodiscard]] const StatusBoard& status_board() const { return board_; }

 private:
  [[nodiscard]] ReplicaWatchPorts::Parts watch_parts();
  [[nodiscard]] ReplicaApplierPorts::Parts applier_parts();
  [[nodiscard]] ReplicaCorePorts::Parts core_parts();
  [[nodiscard]] PeerDispatcher::Parts dispatcher_parts();
  [[nodiscard]] CoreLoopOptions loop_options() const;
  [[nodiscard]] raft::Core make_core();
  [[nodiscard]] Hello first_hello() const;
  void hand_over();

  // The components call these from their own threads.
  void on_snapshot(SnapshotFiles::Outcome outcome);
  void send_call_reply(const raft::Member& origin, CallReply reply);
  void fatal(const std::string& message);
  [[nodiscard]] bool is_in_log(base::Position position) const;

  const ReplicaOptions options_;
  DataFolder folder_;
  Transport& transport_;
  const raft::Member self_;
  // Lets peers distinguish this process run from earlier runs of the same incarnation. It is never zero.
  const std::uint64_t process_run_id_;

  // Each component is declared after the components that it uses.
  MarkerWriter markers_;
  StatusBoard board_;
  Freshness freshness_;
  ApplyProgress progress_;
  LiveStateFile state_file_;
  PeerAdmission admission_;
  CoreInbox inbox_;
  ApplyQueue apply_queue_;
  RequestIntake intake_;
  FreeSpaceMonitor space_monitor_;
  ReaderPool readers_;
  PeerFormats formats_;
  ReplicaDirectChannel direct_;
  OnlinePresence presence_;
  std::optional<Searcher> searcher_;
  ReplicaWatchPorts watch_ports_;
  WatchHub hub_;
  DiskWriter disk_;
  LogFetcher fetcher_;
  SnapshotThread snapshots_;
  BlobThread blobs_;
  BlobRouter blob_router_{blobs_};
  BackupMaker backups_;
  ForwardedCallServer call_server_;
  ReplicaApplierPorts applier_ports_;
  Applier applier_;
  ReplicaCorePorts core_ports_;
  CoreLoop loop_;
  ApplyThread apply_thread_;
  PeerDispatcher peer_dispatcher_;
};

}  // namespace parley::node
