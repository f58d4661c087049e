// ReplicaApplierPorts connects the Applier to the other components of a running replica.
//
// While the apply thread runs, only that thread calls these methods. The Applier's constructor may also call
// them, but it runs before the apply thread starts, on the thread that opens the replica.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "node/api/status_board.h"
#include "node/apply/applier.h"
#include "node/apply/reader_pool.h"
#include "node/core/core_inbox.h"
#include "node/files/blob_thread.h"
#include "node/peer/transport.h"
#include "node/recovery/backup_maker.h"
#include "node/storage/free_space_monitor.h"
#include "node/watch/watch_hub.h"
#include "wal/log.h"

namespace parley::node {

class ReplicaApplierPorts final : public ApplierPorts {
 public:
  struct Parts {
    const wal::Log& log;
    Transport& transport;
    CoreInbox& inbox;
    ReaderPool& readers;
    WatchHub& hub;
    BlobThread& blobs;
    BackupMaker& backups;
    const FreeSpaceMonitor& space_monitor;
    const StatusBoard& board;
  };

  explicit ReplicaApplierPorts(const Parts& parts) : parts_(parts) {}

  void deliver_results(WriteResults results) override;
  void send_forward_reply(const RemoteWriter& writer, chat::CommandResult result) override;
  void return_writes(std::vector<PendingWritePtr> writes, std::vector<RemoteWriter> remote) override;
  void flush_forward_replies() override;
  void publish(base::Position applied, std::vector<chat::SharedEvent> events) override;
  void skip_to(base::Position applied) override;
  void submit_read(PendingRead read) override;
  void submit_reads(std::vector<PendingRead> batch) override;
  void report_apply_health(const ApplyHealth& health) override;
  void on_state_copied(const StateCopied& copy) override;
  [[nodiscard]] std::optional<std::string> check_free_space(std::uint64_t more_bytes) const override;
  void on_blobs_changed(base::Position position) override;
  void on_state_hashed(const chat::RecomputedHash& state) override;
  [[nodiscard]] std::expected<std::vector<raft::Entry>, std::string> read_log(base::Position first) override;
  [[nodiscard]] base::ClusterId cluster_id() const override;

 private:
  const Parts parts_;
};

}  // namespace parley::node
