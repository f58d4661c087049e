// GarbageCollector deletes the objects in the file store that no file uses (docs/protocol.md, rule 24). One
// *pass* visits each of the 256 buckets of chunk hashes once, and may take several calls to
// delete_unused_objects().
//
// A move of the files back to the nodes ends with the phase `emptying`. The nodes then have all chunks, so
// even the objects of existing files count as unused. During `emptying`, an object may be deleted as soon as
// this node has applied the log up to the position that the object's name contains. The deletion is safe even
// if the files are later moved to the store again; is_unused() in the .cc file explains why.
//
// In any phase, the deletion waits in two cases:
// - A member may be making a backup, which could still need the objects.
// - A copy of this cluster may be using the same folder in the store. ForkGuard must first rule this out.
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

  // Continues an unfinished pass: deletes the unused objects in the buckets that one call of
  // FileCluster::read_range() covers. Returns false if the deletion must wait, or if the file storage record
  // has changed since `view` was read.
  [[nodiscard]] base::Result<bool> delete_unused_objects(const node::FileStorageView& view);

  // delete_unused_objects() asks all members whether they are making a backup. If a member does not respond,
  // the collector stores that member's id and postpones the deletion. This method returns the stored id, or
  // none, and clears it. Call this method after each call to delete_unused_objects(), because the deletion
  // stays postponed until the id is cleared.
  [[nodiscard]] base::NodeId take_silent_member() { return std::exchange(silent_member_, {}); }

 private:
  // Asks all members whether they are making a backup, which could still need objects in the file store.
  // Returns true if any member is making one, or does not respond and so might be making one.
  [[nodiscard]] bool may_be_making_backup();

  FileCluster& cluster_;
  const OpenStore& open_;
  ForkGuard& guard_;
  unsigned next_bucket_ = 0;
  bool was_postponed_by_backup_ = false;  // The last result of may_be_making_backup().
  base::NodeId silent_member_;
};

}  // namespace parley::operations
