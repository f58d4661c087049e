#include "wal/log.h"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <map>
#include <mutex>
#include <random>
#include <ranges>
#include <utility>

#include "base/ensure.h"
#include "raft/codec.h"
#include "wal/log_index.h"
#include "wal/record_format.h"
#include "wal/segment_allocator.h"
#include "wal/torn_tail_recovery.h"

namespace parley::wal {
namespace {

// The end of each segment is reserved, so that the node can still vote and compact its log when the disk is
// full and no new segment can be created. The kind of a batch determines how much of the reserve it may use:
//   - `entries` may use none of it.
//   - `votes`, which includes seals, may use half of it.
//   - `compaction` may use all of it, because a compaction frees space.
enum class BatchKind : std::uint8_t { entries, votes, compaction };

// The limits on the space that is reserved at the end of a segment (see BatchKind). The minimum applies only
// to the tiny segments of tests. A production segment has at least 1 MiB, and so reserves at least 16 KiB.
constexpr std::uint64_t kMinReserveBytes = 1024;
constexpr std::uint64_t kMaxReserveBytes = 64UL * 1024;

std::uint64_t reserve_bytes(BatchKind kind, std::uint64_t segment_bytes) {
  const std::uint64_t full_reserve = std::clamp(segment_bytes / 64, kMinReserveBytes, kMaxReserveBytes);
  return kind == BatchKind::entries ? full_reserve : kind == BatchKind::votes ? full_reserve / 2 : 0;
}

// Returns a segment size that fits a first batch of `batch_bytes` and the segment's reserve, which is the
// space at its end that only votes and compactions may use.
std::uint64_t segment_size_for(std::uint64_t batch_bytes) {
  const std::uint64_t needed = kSegmentHeaderBytes + batch_bytes;
  return needed + std::clamp(needed / 32, kMinReserveBytes, kMaxReserveBytes);
}

// Asserts that the entry can be decoded, because recovery would reject the log otherwise.
void ensure_readable(const raft::Entry& entry) {
  if (entry.kind == raft::EntryKind::configuration) {
    base::ensure(raft::decode_configuration(entry.data.view()).has_value(),
                 "a configuration entry must be decodable");
  } else if (entry.kind == raft::EntryKind::founding) {
    base::ensure(raft::decode_bootstrap_record(entry.data.view()).has_value(),
                 "a bootstrap entry must be decodable");
  }
}

}  // namespace

struct Log::State {
  State(FileSystem& file_system, std::string folder_path, const Options& options,
        std::unique_ptr<FolderLock> folder_lock, raft::Incarnation incarnation,
        std::uint64_t first_missing_segment, LogIndex recovered)
      : files(file_system),
        folder(std::move(folder_path)),
        lock(std::move(folder_lock)),
        index(std::move(recovered)),
        allocator(file_system,
                  {.folder = folder,
                   .incarnation = incarnation,
                   .seed = options.seed,
                   .max_size_bytes = options.segment_size_bytes,
                   .min_free_bytes = options.min_free_bytes,
                   .version = version(),
                   .in_thread = options.preallocates_in_thread},
                  first_missing_segment) {}

  void begin_batch();
  void add_hard_state(const raft::HardState& hard_state);
  void add_compaction(const raft::CompactionPoint& point);
  void add_entry(const raft::Entry& entry);
  [[nodiscard]] DiskResult<void> append(std::span<const raft::StorageBatch> batches);
  [[nodiscard]] const raft::CompactionPoint& compaction_point() const {
    return compaction ? compaction->point : index.compaction();
  }
  [[nodiscard]] raft::Index last() const;
  // The format version for new segments. It stays at 1 until the first compaction, so that older releases of
  // Parley can open the log until then.
  [[nodiscard]] std::uint32_t version() const {
    return index.compaction().index.is_none() ? kFirstVersion : kFormatVersion;
  }
  [[nodiscard]] std::optional<raft::Term> term_at(raft::Index at) const;
  [[nodiscard]] DiskResult<void> store_batch(BatchKind kind);
  [[nodiscard]] DiskResult<void> seal();
  [[nodiscard]] DiskResult<void> write_batch(BatchKind kind);
  [[nodiscard]] DiskResult<void> write_at_end(std::string_view bytes);
  [[nodiscard]] DiskResult<void> rename_current(SegmentFileKind kind);
  [[nodiscard]] bool batch_fits(BatchKind kind) const {
    const std::uint64_t size_bytes = current.header.size_bytes;
    return size_bytes >= end_bytes + batch.size_bytes() + reserve_bytes(kind, size_bytes);
  }
  [[nodiscard]] DiskResult<void> move_to_next_segment();
  [[nodiscard]] DiskResult<void> switch_to_segment(std::uint64_t number);
  void publish_batch();
  [[nodiscard]] DiskResult<bool> delete_compacted_segment();
  [[nodiscard]] DiskResult<void> sync_deletion();
  [[nodiscard]] DiskError damaged_record_error(std::uint64_t segment) const {
    return {.operation = "found a damaged record in",
            .path = folder + "/" + segment_file_name(segment),
            .errno_value = EIO};
  }

  FileSystem& files;
  const std::string folder;
  const std::unique_ptr<FolderLock> lock;

  // The batch that is being built. The members from here down to `error` are used only on the disk thread.
  BatchBuilder batch;
  // The locations of the batch's entries, with offsets relative to the start of the batch.
  std::vector<EntryLocation> entries;
  std::optional<raft::HardState> hard_state;
  std::optional<Compaction> compaction;
  bool is_seal = false;
  bool needs_new_segment = false;  // The batch must be the first of its segment.

  // The peers' durable positions, which will be stored with the next batch of entries or the next seal.
  std::optional<std::vector<PeerPosition>> pending_peer_positions;
  // Whether the batch that is being built contains `pending_peer_positions`.
  bool batch_has_peer_positions = false;
  Segment current;                       // The segment being written; its number is 0 if there is none yet.
  std::uint64_t end_bytes = 0;           // Where the batches end in the current segment.
  std::uint64_t failed_write_bytes = 0;  // How many bytes after end_bytes a failed write may have changed.
  SegmentFileKind current_file_kind = SegmentFileKind::complete;  // See write_at_end().
  bool has_unsynced_rename = false;  // The folder was not synced after the last rename.
  std::uint64_t next_batch_number = 1;
  std::uint64_t compaction_segment = 0;  // The segment that holds the newest compaction record.
  bool ends_with_seal = false;
  bool deletion_is_unsynced = false;  // The folder was not synced after the last segment deletion.
  std::optional<DiskError> error;     // A permanent error, after which the log must not be used.
  std::atomic<std::uint64_t> syncs = 0;

  // The mutex guards `index` and `segments`, which other threads read. Only the disk thread changes them, so
  // that thread can read them without the mutex.
  mutable std::mutex mutex;
  LogIndex index;
  std::map<std::uint64_t, Segment> segments;  // The segments that contain batches, by number.

  SegmentAllocator allocator;  // Declared last, so that its thread stops before other members are destroyed.
};

void Log::State::begin_batch() {
  batch.clear();
  entries.clear();
  hard_state.reset();
  compaction.reset();
  is_seal = false;
  needs_new_segment = false;
}

void Log::State::add_hard_state(const raft::HardState& next) {
  const raft::HardState& before = hard_state ? *hard_state : index.hard_state();
  base::ensure(next.term >= before.term, "the stored term must not decrease");
  hard_state = next;
}

// Adds a compaction record to the batch that is being built. Call this before adding the batch's entries,
// because those entries follow the compaction point.
void Log::State::add_compaction(const raft::CompactionPoint& point) {
  const raft::CompactionPoint& before = index.compaction();
  base::ensure(!point.index.is_none() && !point.term.is_none(),
               "a compaction point must have an index and a term");
  base::ensure(point.index > before.index || (point.index == before.index && point.term == before.term),
               "the compaction point must not move backwards");
  base::ensure(!point.founding.cluster_id.is_none(), "a compaction point must carry the cluster id");
  base::ensure(!compaction && entries.empty(),
               "a compaction point must precede the entries of its batch, and be the only one of its kind");
  compaction = Compaction{.resets_log = index.term_at(point.index) != point.term, .point = point};
  batch.add(RecordType::compaction, encode(*compaction));
}

raft::Index Log::State::last() const {
  if (!entries.empty()) {
    return entries.back().index;
  }
  return compaction && compaction->resets_log ? compaction->point.index : index.last();
}

std::optional<raft::Term> Log::State::term_at(raft::Index at) const {
  for (const EntryLocation& entry : std::views::reverse(entries)) {
    if (entry.index == at) {
      return entry.term;
    }
  }
  if (at == compaction_point().index) {
    return compaction_point().term;
  }
  return compaction && compaction->resets_log ? std::nullopt : index.term_at(at);
}

// Adds an entry to the batch that is being built. First asserts the rules that recovery checks, so that an
// invalid entry never reaches the disk.
void Log::State::add_entry(const raft::Entry& entry) {
  base::ensure(entry.index <= last().next() && entry.index > compaction_point().index,
               "an entry must follow the last entry or overwrite an uncompacted one");
  const auto term_before = term_at(raft::Index(entry.index.value() - 1));
  base::ensure(!entry.term.is_none() && (!term_before || entry.term >= *term_before),
               "entry terms must be nonzero and must not decrease");
  ensure_readable(entry);
  const std::size_t at = batch.add(entry);
  entries.push_back(
      {.index = entry.index, .term = entry.term, .offset_bytes = at, .end_bytes = batch.size_bytes()});
}

DiskResult<void> Log::State::seal() {
  if (ends_with_seal && (!pending_peer_positions || *pending_peer_positions == index.peer_positions())) {
    return {};
  }
  begin_batch();
  is_seal = true;
  return store_batch(BatchKind::votes);
}

DiskResult<void> Log::State::store_batch(BatchKind kind) {
  if (error) {
    return std::unexpected(*error);
  }
  if (pending_peer_positions && *pending_peer_positions == index.peer_positions()) {
    pending_peer_positions.reset();
  }
  // The peers' durable positions (rule 14) are added only to seals and to batches with entries. A batch with
  // only a vote or a compaction must stay small, because on a full disk it has to fit in the reserved space
  // at the end of the segment (see BatchKind).
  batch_has_peer_positions = pending_peer_positions && (is_seal || !entries.empty());
  if (batch_has_peer_positions) {
    batch.add(RecordType::peer_positions, encode(*pending_peer_positions));
  }
  if (is_seal) {
    batch.add(RecordType::seal, {});
  }
  if (auto written = write_batch(kind); !written) {
    if (!written.error().is_transient()) {
      error = written.error();
    }
    return written;
  }
  publish_batch();
  return {};
}

DiskResult<void> Log::State::write_batch(BatchKind kind) {
  // The first batch of a segment must begin with a segment start record. That applies if this batch moves to
  // the next segment, and also if the current segment is still empty because the write of its first batch
  // failed for lack of space.
  const bool is_segment_empty = end_bytes == kSegmentHeaderBytes;
  if (is_segment_empty || needs_new_segment || !batch_fits(kind)) {
    const std::size_t size_before = batch.size_bytes();
    batch.prepend_segment_start(index.segment_start());
    const std::size_t shift = batch.size_bytes() - size_before;
    for (EntryLocation& entry : entries) {
      entry.offset_bytes += shift;
      entry.end_bytes += shift;
    }
  }
  if (!batch_fits(kind) || (needs_new_segment && !is_segment_empty) ||
      allocator.is_replacement_unfinished(current.header.number)) {
    if (auto next = is_segment_empty ? switch_to_segment(current.header.number) : move_to_next_segment();
        !next) {
      return next;
    }
  }
  return write_at_end(batch.finish(current.header.salt, end_bytes, next_batch_number));
}

// Writes and syncs `bytes` after the last batch. On a copy-on-write file system this can run out of space
// even though the segment is preallocated. If a write fails in this way, its batch is never acknowledged, but
// parts of the batch may be on the disk. The next write is therefore padded with zeros, so that it overwrites
// the whole range of the failed write. Just syncing again would not bring that range into a known state:
// after a failed sync, the kernel marks the pages as clean and does not write them again.
//
// If the padded write fails too, its zeros may exist only in the page cache, where they would hide the
// remains of the first write from a recovery. The segment is therefore named NUMBER.tail until the zeros are
// synced. That name makes a recovery write the zeros again.
DiskResult<void> Log::State::write_at_end(std::string_view bytes) {
  std::string padded;
  if (bytes.size() < failed_write_bytes) {
    if (auto renamed = rename_current(SegmentFileKind::tail); !renamed) {
      return renamed;
    }
    padded = bytes;
    padded.resize(failed_write_bytes, '\0');
    bytes = padded;
  }
  failed_write_bytes = bytes.size();
  if (auto written = current.file->write_synced(end_bytes, bytes); !written) {
    return written;
  }
  if (auto renamed = rename_current(SegmentFileKind::complete); !renamed) {
    return renamed;
  }
  // Make the rename back to NUMBER.log durable. An empty segment may later be replaced by a larger file. If a
  // power failure kept that file but undid this rename, both NUMBER.tail and NUMBER.log would exist, and
  // recovery would report damage.
  if (has_unsynced_rename) {
    if (auto synced = files.sync_folder(folder); !synced) {
      return synced;
    }
    has_unsynced_rename = false;
  }
  failed_write_bytes = 0;
  ++syncs;
  return {};
}

// Gives the current segment's file the name for `kind`, unless it has that name already.
DiskResult<void> Log::State::rename_current(SegmentFileKind kind) {
  if (kind == current_file_kind) {
    return {};
  }
  auto renamed = files.rename(folder + "/" + segment_file_name(current.header.number, current_file_kind),
                              folder + "/" + segment_file_name(current.header.number, kind));
  if (renamed) {
    current_file_kind = kind;
    has_unsynced_rename = true;
  }
  return renamed;
}

// Moves on to the next segment. A segment gets its first batch only once the segment after it exists, so an
// intact log always ends with an unused segment. If recovery finds batches in the last segment, it therefore
// knows that a later segment is missing.
DiskResult<void> Log::State::move_to_next_segment() {
  const std::uint64_t number = current.header.number + 1;
  if (auto ready = allocator.ensure_created(number + 1); !ready) {
    return ready;
  }
  return switch_to_segment(number);
}

DiskResult<void> Log::State::switch_to_segment(std::uint64_t number) {
  // Erase what a failed write has left. Recovery would report it as damage once a later segment has batches.
  // The erasure also renames NUMBER.tail back to NUMBER.log. That must happen before take(), which may
  // replace NUMBER.log with a larger file.
  if (failed_write_bytes > 0) {
    if (auto wiped = write_at_end({}); !wiped) {
      return wiped;
    }
  }
  auto segment = allocator.take(number, segment_size_for(batch.size_bytes()));
  if (!segment) {
    return std::unexpected(segment.error());
  }
  if (current.file) {
    current.file->finish_writing();
  }
  current = std::move(*segment);
  end_bytes = kSegmentHeaderBytes;
  return {};
}

// Adds the batch, which is now on stable storage, to the index, and so makes it visible to readers.
void Log::State::publish_batch() {
  const std::scoped_lock guard(mutex);
  // Once a segment has its first batch, preallocate the next two. If this happened before the batch was
  // stored, a crash could leave a new log with three segments and no batch. Recovery reports such a log as
  // damaged.
  if (segments.try_emplace(current.header.number, current).second) {
    allocator.request_up_to(current.header.number + 2);
  }
  bool is_valid = !hard_state || index.set_hard_state(*hard_state).has_value();
  if (compaction) {
    const bool is_first = index.compaction().index.is_none();
    is_valid = is_valid && index.compact(*compaction).has_value();
    compaction_segment = current.header.number;
    allocator.set_version(version());
    // After the first compaction, create one extra segment right away. Its header has the new version, which
    // stops older releases of Parley from opening the compacted log.
    if (is_first) {
      allocator.request_up_to(current.header.number + 3);
    }
  }
  for (EntryLocation& entry : entries) {
    entry.segment = current.header.number;
    entry.offset_bytes += end_bytes;
    entry.end_bytes += end_bytes;
    is_valid = is_valid && index.add_entry(entry).has_value();
  }
  base::ensure(is_valid, "a stored batch must continue the log");
  if (batch_has_peer_positions) {
    index.set_peer_positions(std::move(*pending_peer_positions));
    pending_peer_positions.reset();
  }
  end_bytes += batch.size_bytes();
  ++next_batch_number;
  ends_with_seal = is_seal;
}

// Deletes the oldest segment if compaction has made it unnecessary. Returns true if a segment was deleted and
// the deletion is synced. After a transient error, such as having no file descriptor for opening the folder,
// a later call continues the work.
//
// Each deletion is made durable before the next one starts. So even after a crash, only the oldest segments
// are gone. This has two consequences:
// - The remaining segments have no gap.
// - Recovery never finds an overwritten entry without the entry that replaced it. The overwritten entry stays
//   on disk, but its replacement is in the same segment or in a newer one.
DiskResult<bool> Log::State::delete_compacted_segment() {
  if (auto synced = sync_deletion(); !synced) {
    return std::unexpected(synced.error());
  }
  const std::uint64_t number = segments.begin()->first;
  const auto oldest = index.oldest_segment();
  if (deletion_is_unsynced || number >= compaction_segment || (oldest && *oldest <= number)) {
    return false;
  }
  if (auto removed = files.remove(folder + "/" + segment_file_name(number)); !removed) {
    return removed.error().is_transient() ? DiskResult<bool>(false) : std::unexpected(removed.error());
  }
  {
    // Declared before the lock, so that the file is closed after the mutex is released. Closing frees the
    // file's blocks, and readers should not wait for that.
    decltype(segments)::node_type deleted_segment;
    const std::scoped_lock guard(mutex);
    deleted_segment = segments.extract(number);
  }
  deletion_is_unsynced = true;
  if (auto synced = sync_deletion(); !synced) {
    return std::unexpected(synced.error());
  }
  return !deletion_is_unsynced;
}

DiskResult<void> Log::State::sync_deletion() {
  if (!deletion_is_unsynced) {
    return {};
  }
  auto synced = files.sync_folder(folder);
  deletion_is_unsynced = !synced;
  if (!synced && synced.error().is_transient()) {
    return {};
  }
  return synced;
}

std::expected<Log::Opened, OpenError> Log::open(FileSystem& files, std::string folder, Options options) {
  if (auto created = make_durable_folder(files, folder); !created) {
    return disk_failed(created.error());
  }
  auto lock = files.lock_folder(folder);
  if (!lock) {
    return disk_failed(lock.error());
  }
  auto recovery = recover(files, folder, options);
  if (!recovery) {
    return std::unexpected(recovery.error());
  }

  Recovered recovered{.is_new = !recovery->has_value()};
  std::uint64_t last_segment_number = 0;
  if (recovered.is_new) {
    std::mt19937_64 random(options.seed);
    recovered.incarnation = raft::Incarnation(std::max<std::uint64_t>(random(), 1));
    recovery->emplace();
  } else {
    const RecoveryResult& found = **recovery;
    const SegmentHeader& header =
        found.used.empty() ? found.unused.front().header : found.used.begin()->second.header;
    recovered.incarnation = header.incarnation;
    last_segment_number = header.number - 1 + found.used.size() + found.unused.size();
  }
  RecoveryResult& found = **recovery;
  auto state =
      std::make_unique<State>(files, std::move(folder), options, std::move(*lock), recovered.incarnation,
                              last_segment_number + 1, std::move(found.index));
  for (Segment& segment : found.unused) {
    state->allocator.adopt(std::move(segment));
  }
  if (!found.used.empty()) {
    state->current = found.used.rbegin()->second;
    state->end_bytes = found.end_bytes;
  }
  state->next_batch_number = found.next_batch_number;
  state->compaction_segment = found.compaction_segment;
  state->ends_with_seal = found.ends_with_seal;
  state->segments = std::move(found.used);
  if (state->segments.empty()) {
    if (auto sealed = state->seal(); !sealed) {
      return disk_failed(sealed.error());
    }
  }
  state->allocator.request_up_to(state->current.header.number + 2);
  recovered.log = std::move(found.log);
  recovered.peer_positions = state->index.peer_positions();
  recovered.dropped_torn_tail = found.dropped_torn_tail;
  return Opened{.log = Log(std::move(state)), .recovered = std::move(recovered)};
}

Log::Log(std::unique_ptr<State> state) : state_(std::move(state)) {}
Log::Log(Log&&) noexcept = default;
Log& Log::operator=(Log&&) noexcept = default;
Log::~Log() = default;

DiskResult<void> Log::append(const raft::StorageBatch& batch) { return append_all(std::span(&batch, 1)); }

DiskResult<void> Log::append_all(std::span<const raft::StorageBatch> batches) {
  while (!batches.empty()) {
    const auto next = std::ranges::find_if(
        batches.subspan(1), [](const raft::StorageBatch& batch) { return batch.installed.has_value(); });
    const auto count = static_cast<std::size_t>(next - batches.subspan(1).begin()) + 1;
    if (auto stored = state_->append(batches.first(count)); !stored) {
      return stored;
    }
    batches = batches.subspan(count);
  }
  return {};
}

// Stores Raft's `batches` with one write, by combining them into a single on-disk batch. They cannot stay
// separate within that write, because recovery relies on each on-disk batch being synced before the next one
// is written. Only the first of `batches` may install a snapshot.
DiskResult<void> Log::State::append(std::span<const raft::StorageBatch> batches) {
  if (error) {
    return std::unexpected(*error);
  }
  begin_batch();
  for (const raft::StorageBatch& storage_batch : batches) {
    if (storage_batch.hard_state) {
      add_hard_state(*storage_batch.hard_state);
    }
  }
  if (hard_state) {
    batch.add(RecordType::hard_state, encode(*hard_state));
  }
  if (batches.front().installed) {
    add_compaction(*batches.front().installed);
  }
  for (const raft::StorageBatch& storage_batch : batches) {
    for (const raft::Entry& entry : storage_batch.entries) {
      add_entry(entry);
    }
  }
  if (batch.empty()) {
    return {};
  }
  return store_batch(!entries.empty() ? BatchKind::entries
                     : compaction     ? BatchKind::compaction
                                      : BatchKind::votes);
}

DiskResult<void> Log::seal() { return state_->seal(); }

DiskResult<void> Log::compact(const raft::CompactionPoint& point) {
  if (state_->error) {
    return std::unexpected(*state_->error);
  }
  if (point == state_->index.compaction()) {
    return {};
  }
  state_->begin_batch();
  state_->add_compaction(point);
  return state_->store_batch(BatchKind::compaction);
}

DiskResult<void> Log::start_new_segment() {
  state_->begin_batch();
  state_->needs_new_segment = true;
  state_->is_seal = true;
  // The segment that holds the newest compaction record is never deleted. Repeat that record in the new
  // segment, so that the segment which holds it now can be deleted.
  if (const auto& point = state_->index.compaction(); !point.index.is_none()) {
    state_->add_compaction(point);
  }
  return state_->store_batch(BatchKind::votes);
}

DiskResult<bool> Log::delete_compacted_segment() {
  if (state_->error) {
    return std::unexpected(*state_->error);
  }
  auto deleted = state_->delete_compacted_segment();
  if (!deleted) {
    state_->error = deleted.error();
  }
  return deleted;
}

void Log::set_peer_positions(std::vector<PeerPosition> peers) {
  state_->pending_peer_positions = std::move(peers);
}

DiskResult<std::vector<raft::Entry>> Log::read(raft::Index first, std::size_t max_size_bytes) const {
  std::vector<Extent> extents;
  // The segment of each extent. Each Segment object in this list keeps its file open, so the file stays
  // readable even if it is deleted in the meantime.
  std::vector<Segment> segments;
  {
    const std::scoped_lock guard(state_->mutex);
    extents = state_->index.locate(first, max_size_bytes);
    for (const Extent& extent : extents) {
      segments.push_back(state_->segments.at(extent.segment));
    }
  }
  std::vector<raft::Entry> entries;
  std::size_t size_bytes = 0;
  for (std::size_t i = 0; i < extents.size(); ++i) {
    const Extent& extent = extents[i];
    const auto bytes = segments[i].file->read_at(extent.offset_bytes, extent.end_bytes - extent.offset_bytes);
    if (!bytes) {
      return std::unexpected(bytes.error());
    }
    std::uint64_t at = 0;
    for (raft::Index next = extent.first; next <= extent.last;) {
      const auto record = read_record(*bytes, at, segments[i].header.salt, extent.offset_bytes);
      if (!record) {
        return std::unexpected(state_->damaged_record_error(extent.segment));
      }
      at = record->end_bytes;
      if (record->type != RecordType::entry) {
        continue;
      }
      auto entry = decode_entry(*record);
      if (!entry || entry->index != next) {
        return std::unexpected(state_->damaged_record_error(extent.segment));
      }
      next = next.next();
      if (entry->index < first) {
        continue;
      }
      size_bytes += entry->data.size_bytes();
      if (!entries.empty() && size_bytes > max_size_bytes) {
        return entries;
      }
      entries.push_back(std::move(*entry));
    }
  }
  return entries;
}

raft::Index Log::last_before_newest(std::uint64_t size_bytes) const {
  const std::scoped_lock guard(state_->mutex);
  std::uint64_t newest_bytes = 0;
  for (const auto& [number, segment] : std::views::reverse(state_->segments)) {
    newest_bytes += segment.header.size_bytes;
    if (newest_bytes >= size_bytes) {
      return state_->index.last_before(number);
    }
  }
  return {};
}

std::uint64_t Log::sync_count() const { return state_->syncs; }

}  // namespace parley::wal
