#include "operations/file_store/garbage_collector.h"

#include <algorithm>
#include <iterator>
#include <vector>

namespace parley::operations {
namespace {

// Whether `object` may be deleted. `objects` lists all objects in the same bucket as `object`, that is, those
// whose hashes begin with the same byte.
bool is_unused(const ChunkObject& object, const std::vector<ChunkObject>& objects,
               const node::ChunkRange& range) {
  if (range.view.record.phase == node::FilePhase::emptying) {
    // The nodes have all chunks in this phase, so every object up to `range.view.position` may be deleted.
    // That is safe even if the files are later moved to the store again. Such a move first raises the
    // deletion fence to at least `range.view.position`, and nodes rely only on objects above the fence. No
    // node will therefore rely on an object that is deleted here.
    return object.position <= range.view.position;
  }
  if (object.position > range.view.record.deletion_fence) {
    return false;
  }
  // An object is unused if `range` does not list its chunk. The chunk cannot have been added to the state
  // after `range` was read, because both of these hold:
  // - The state already contained the chunk when the log was at `object.position` (see chunk_store.h).
  // - `range` was read after the deletion fence was set, and `object.position` is at or below the fence.
  // The chunk must therefore have been removed from the state, which means that no file uses it any more.
  //
  // An object is also unused if it is not the chunk's newest object, and the newest object has the right
  // size.
  const auto chunk = node::find_chunk(range, object.hash);
  const auto newest = newest_object(objects, object.hash);
  return !chunk || (newest != object && newest->size_bytes == chunk->size_bytes);
}

}  // namespace

bool GarbageCollector::may_be_making_backup() {
  bool is_making_backup = false;
  for (const auto& [id, report] : cluster_.ask_members({})) {
    if (report) {
      is_making_backup = is_making_backup || report->is_making_backup;
    } else if (report.error().code != base::Code::unimplemented) {
      // After any error except `unimplemented`, the member might be making a backup that needs objects. A
      // member that returns `unimplemented` runs an older release, which never reads the store.
      silent_member_ = id;
    }
  }
  was_postponed_by_backup_ = is_making_backup || !silent_member_.is_none();
  return was_postponed_by_backup_;
}

base::Result<bool> GarbageCollector::delete_unused_objects(const node::FileStorageView& view) {
  const auto store = open_(view.record);
  const auto has_waited = store ? guard_.has_waited(*store) : std::unexpected(store.error());
  if (!has_waited || !*has_waited) {
    return has_waited;
  }
  // The deletion is postponed while a member is making a backup, or does not respond and so might be making
  // one. This check for a backup is repeated below. Checking here too is only an optimization, which avoids
  // reading the state every second while the deletion is postponed.
  if (was_postponed_by_backup_ && may_be_making_backup()) {
    return false;
  }
  const auto range = cluster_.read_range(next_bucket_);
  if (!range) {
    return std::unexpected(range.error());
  }
  // A backup that began before read_range() may include files that were deleted after the backup began.
  // `range` does not list the chunks of those files, so their objects would count as unused although the
  // backup may still need them. The deletion is therefore postponed if a backup may be running.
  if (range->view.version != view.version || may_be_making_backup()) {
    return false;
  }
  for (; next_bucket_ < range->referenced.next_bucket; ++next_bucket_) {
    const auto objects = store->list(next_bucket_);
    if (!objects) {
      return std::unexpected(objects.error());
    }
    std::vector<ChunkObject> unused;
    std::ranges::copy_if(*objects, std::back_inserter(unused),
                         [&](const ChunkObject& object) { return is_unused(object, *objects, *range); });
    if (unused.empty()) {
      continue;
    }
    if (const auto is_sole_user = guard_.is_sole_user(*store); !is_sole_user || !*is_sole_user) {
      return is_sole_user;
    }
    const auto removed =
        cluster_.run_jobs(unused.size(), [&](std::size_t index) { return store->remove(unused[index]); });
    if (!removed) {
      return std::unexpected(removed.error());
    }
  }
  return true;
}

}  // namespace parley::operations
