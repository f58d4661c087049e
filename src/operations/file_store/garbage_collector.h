// GarbageCollector deletes the objects in the file store that no file uses (docs/protocol.md, rule 24). A
// pass takes several steps, and visits each of the 256 buckets of chunk hashes once. In a move's phase
// `emptying`, every object counts as unused once the state has reached the log position in the object's name.
// Nothing is deleted while a member may be making a backup, or before ForkGuard has found that no copy of the
// cluster shares the store's folder.
//
// Used on the thread of the FileMover, which decides when a pass begins. delete_unused_objects() blocks.
#pragma once

#include <utility>

#include "operations/file_store/chunk_store.h"
#include "operations/file_store/file_cluster.h"
#include "operations/file_store/fork_guard.h"

namespace parley::operations {

class GarbageCollector {
 public:
  // All arguments must outlive this object.
  GarbageCollector(FileCluster& cluster, const OpenStore& open, ForkGuard& guard)
      : cluster_(cluster), open_(open), guard_(guard) {}

  void restart_pass() { next_bucket_ = 0; }
  [[nodiscard]] bool has_finished_pass() const { return next_bucket_ == base::kBucketCount; }

  // Deletes the unused objects in the next few buckets of an unfinished pass. Returns false if the deletion
  // must wait, or if the file storage record has changed since `view` was read.
  [[nodiscard]] base::Result<bool> delete_unused_objects(const node::FileStorageView& view);

  // Returns and forgets the member whose missing response postponed the deletion, or none. Call this after
  // every step, because the deletion stays postponed while a member is recorded.
  [[nodiscard]] base::NodeId take_silent_member() { return std::exchange(silent_member_, {}); }

 private:
  // Asks all members, and returns false only if none of them can be making a backup from the store.
  [[nodiscard]] bool may_be_making_backup();

  FileCluster& cluster_;
  const OpenStore& open_;
  ForkGuard& guard_;
  unsigned next_bucket_ = 0;
  bool was_postponed_by_backup_ = false;  // The last result of may_be_making_backup().
  base::NodeId silent_member_;
};

}  // namespace parley::operations
