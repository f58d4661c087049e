// ApplyBatcher passes work to the apply thread in batches. A batch consists of committed entries and of reads
// that have passed their read barrier. A batch waits while the apply queue is full or a snapshot is being
// installed. To form larger batches, a follower without open watches also briefly defers a batch for which no
// request is waiting (may_defer). Passive. Used only on the core thread.
#pragma once

#include <vector>

#include "node/core/apply_work.h"
#include "node/core/core_events.h"
#include "node/core/core_ports.h"
#include "node/log/ordered_log.h"
#include "node/snapshot/snapshot_installer.h"

namespace parley::node {

class ApplyBatcher {
 public:
  ApplyBatcher(CorePorts& ports, SnapshotInstaller& snapshots) : ports_(ports), snapshots_(snapshots) {}

  void add_entries(std::vector<ApplyItem> items);
  void add_reads(std::vector<ReadyReads> reads);
  // Drops the entries in the batch. Returns the writes that were waiting for those entries to be applied.
  [[nodiscard]] ReturnedWrites discard_entries();
  // Passes the batch to the apply thread. Does nothing if the batch is empty, or if the node is switching to
  // a snapshot. A follower without open watches also defers a batch for which no request is waiting, until
  // kMaxApplyDelay has passed since the last batch or kMaxDeferredEntries have accumulated.
  void maybe_submit(const LogStatus& status, SteadyTime now);
  // Fails the reads and the local writes in the batch.
  void stop();

 private:
  [[nodiscard]] bool may_defer(const LogStatus& status, SteadyTime now) const;

  CorePorts& ports_;
  SnapshotInstaller& snapshots_;
  ApplyBatch batch_;
  bool has_writer_ = false;  // A write request is waiting for the result of an entry in batch_.
  SteadyTime submitted_at_;
};

}  // namespace parley::node
