// Log is a node's write-ahead log on disk. It stores Raft's entries, the term and vote, the compaction point
// and the members' durable positions in checksummed segment files (see docs/log-format.md). A batch normally
// costs one write and one sync.
//
// read(), last_before_newest() and sync_count() are thread-safe, and see only batches that are already
// synced. All other methods may only be called on the disk thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "raft/policy/durable_positions.h"
#include "raft/types.h"
#include "wal/file_system.h"

namespace parley::wal {

struct Options {
  // The usual size of a segment. A log's first segments are smaller, starting at 1 MiB and doubling, so that
  // a new node starts quickly.
  std::uint64_t segment_size_bytes = 16ULL * 1024 * 1024;
  // How many bytes of the newest entries open() returns in memory.
  std::size_t recovered_tail_bytes = 64 * 1024 * 1024;
  // Determines the incarnation of a new log, and the salt of each new segment. A salt is a random number that
  // goes into the segment's checksums. These values must not repeat, so the caller must get a new random seed
  // from the operating system for every open().
  std::uint64_t seed = 0;
  // Whether a background thread creates segments in advance. If false, as in the simulator, append() creates
  // them itself.
  bool preallocates_in_thread = true;
  // The disk space that must remain free after a segment is created. The requirement is capped at a sixteenth
  // of the disk. The space is left for the state, which can grow when entries are applied. If the log filled
  // the disk, its entries could not be applied. The log could then not shrink either, because only applied
  // entries can be compacted.
  std::uint64_t min_free_bytes = 0;
};

// Describes corruption that makes the log unusable. Parley never repairs such a log by itself (rule 2).
struct Damage {
  std::string file;
  std::uint64_t offset_bytes = 0;
  std::optional<raft::Index> last_good_index;  // The last intact entry before the damage.
  std::string what;
  [[nodiscard]] std::string describe() const;
};

// Describes a segment whose format version is newer than this program supports.
struct NewerFormat {
  std::string file;
  std::uint32_t version = 0;
  [[nodiscard]] std::string describe() const;
};

struct OpenError {
  std::optional<DiskError> disk;
  std::optional<Damage> damage;
  std::optional<NewerFormat> newer;
  [[nodiscard]] std::string describe() const;
};

// How far a member's log was last known to be stored on its disk. Used for rollback detection (rule 14).
using PeerPosition = raft::DurablePosition;

struct Recovered {
  raft::Incarnation incarnation;
  bool is_new = false;  // open() found no log and created one, with a new incarnation.
  raft::RecoveredLog log;
  std::vector<PeerPosition> peer_positions;  // The last value of set_peer_positions() that was stored.
  bool dropped_torn_tail = false;
};

class Log {
 public:
  struct Opened;
  // Opens and recovers the log in `folder`, which is created if it is missing. Everything that recovery keeps
  // is on stable storage before this returns (rule 2).
  [[nodiscard]] static std::expected<Opened, OpenError> open(FileSystem& files, std::string folder,
                                                             Options options);
  Log(Log&&) noexcept;
  Log& operator=(Log&&) noexcept;
  ~Log();

  // Returns once the batch is on stable storage.
  //
  // If this or any other method fails with a transient error (DiskError::is_transient), the log is unchanged,
  // and the caller may retry or do something else first. After any other error the log must not be used
  // again, and the process must exit.
  [[nodiscard]] DiskResult<void> append(const raft::StorageBatch& batch);
  // Group commit: stores several batches that queued up while the disk was busy, with one write and one sync.
  //
  // As an exception, a batch that installs a snapshot starts a new write (rule 8). If that write fails, the
  // earlier batches are already stored, and a retry would store them twice. A caller that retries after
  // errors must therefore make sure that no batch after the first in `batches` installs a snapshot.
  [[nodiscard]] DiskResult<void> append_all(std::span<const raft::StorageBatch> batches);
  // Writes a seal, which is a batch without entries. Recovery never discards a batch that has a successor, so
  // after a seal, damage to the previous batch cannot be mistaken for a torn tail. Does nothing if the last
  // batch is already a seal and the peer positions have not changed.
  [[nodiscard]] DiskResult<void> seal();
  // Stores a new compaction point, which must not be before the current one. The caller must ensure that the
  // state is durable up to that point (rule 7). If the log contains the point's entry, the entries after it
  // remain. Otherwise all entries are dropped and the log ends at the point. Call delete_compacted_segment()
  // afterwards to free the space.
  [[nodiscard]] DiskResult<void> compact(const raft::CompactionPoint& point);
  // Continues the log in the next segment although the current segment is not full, so that the current
  // segment can be deleted once its entries are compacted. They may be compacted already, so call
  // delete_compacted_segment() after this method.
  [[nodiscard]] DiskResult<void> start_new_segment();
  // Deletes the oldest segment if compaction has made all of it obsolete. It deletes only one segment per
  // call, because each deletion needs a sync of the folder, during which batches must wait. Returns false if
  // there is nothing to delete, or if a transient error prevents the deletion for now.
  [[nodiscard]] DiskResult<bool> delete_compacted_segment();
  // Records how far each member has stored its log (rule 14). The value is written with the next batch of
  // entries or the next seal, and is repeated at the start of every segment so that it survives compaction.
  void set_peer_positions(std::vector<PeerPosition> peers);

  // Returns consecutive stored entries, starting at `first`. Their total size is about `max_size_bytes`, but
  // the first entry is returned even if it is larger. Returns an empty vector if `first` is compacted or
  // beyond the end of the log. The result is consistent: all its entries were in the log at the same moment.
  [[nodiscard]] DiskResult<std::vector<raft::Entry>> read(raft::Index first,
                                                          std::size_t max_size_bytes) const;

  // Adds up the sizes of the segments, starting with the newest, until the sum is at least `size_bytes`.
  // Returns the index of the last uncompacted entry before the segments that were counted. If the log is
  // compacted up to that index, all entries in those segments remain. Returns none if there is no such entry,
  // or if all segments together are smaller than `size_bytes`.
  [[nodiscard]] raft::Index last_before_newest(std::uint64_t size_bytes) const;

  // The number of writes that were synced since open(). For tests.
  [[nodiscard]] std::uint64_t sync_count() const;

 private:
  struct State;
  explicit Log(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

struct Log::Opened {
  Log log;
  Recovered recovered;
};

}  // namespace parley::wal
