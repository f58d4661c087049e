#include "wal/torn_tail_recovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <utility>

#include "raft/codec.h"
#include "wal/record_format.h"

namespace parley::wal {
namespace {

using RecoveryStatus = std::expected<void, OpenError>;

constexpr std::size_t kCopyBytes = 1024 * 1024;

// A segment file, with what recovery has found out about it.
struct ScannedSegment {
  Segment segment;
  std::string name;
  // The file is named NUMBER.tail, because an earlier process run did not finish zeroing its torn tail.
  bool has_tail_suffix = false;
  bool is_used = false;      // It has at least one intact batch.
  bool has_garbage = false;  // There are non-zero bytes after end_bytes.
  // The offset in the segment at which its intact batches end.
  std::uint64_t end_bytes = kSegmentHeaderBytes;
};

// Keeps the newest consecutive entries that fit into `max_bytes`, but at least one.
class RecentEntries {
 public:
  explicit RecentEntries(std::size_t max_bytes) : max_bytes_(max_bytes) {}

  void add(raft::Entry entry) {
    drop_from(entry.index);
    size_bytes_ += size_of(entry);
    entries_.push_back(std::move(entry));
    while (entries_.size() > 1 && size_bytes_ > max_bytes_) {
      drop_front();
    }
  }
  void drop_to(raft::Index index) {
    while (!entries_.empty() && entries_.front().index <= index) {
      drop_front();
    }
  }
  void clear() {
    entries_.clear();
    size_bytes_ = 0;
  }
  [[nodiscard]] std::vector<raft::Entry> take() {
    return {std::make_move_iterator(entries_.begin()), std::make_move_iterator(entries_.end())};
  }

 private:
  static std::size_t size_of(const raft::Entry& entry) {
    return sizeof(raft::Entry) + entry.data.size_bytes();
  }
  void drop_from(raft::Index index) {
    while (!entries_.empty() && entries_.back().index >= index) {
      size_bytes_ -= size_of(entries_.back());
      entries_.pop_back();
    }
  }
  void drop_front() {
    size_bytes_ -= size_of(entries_.front());
    entries_.pop_front();
  }

  std::size_t max_bytes_;
  std::size_t size_bytes_ = 0;
  std::deque<raft::Entry> entries_;
};

// Recovers a log in two phases. scan() verifies all segments and builds the index without changing the disk.
// Only if it succeeds does repair() delete temporary files and discard a torn tail.
//
// Each batch is synced before the next one is written, so only the newest batch can be torn. Invalid bytes
// after the last intact batch are therefore a torn tail if there is no trace of a later batch, and damage
// otherwise.
class LogRecovery {
 public:
  LogRecovery(FileSystem& files, std::string folder, const Options& options)
      : files_(files), folder_(std::move(folder)), recent_entries_(options.recovered_tail_bytes) {}

  RecoveryStatus scan() {
    if (auto listed = list_segments(); !listed) {
      return listed;
    }
    for (ScannedSegment& scanned : segments_) {
      if (auto checked = read_segment(scanned); !checked) {
        return checked;
      }
    }
    return check_end();
  }

  [[nodiscard]] bool is_empty() const { return segments_.empty(); }
  RecoveryStatus repair();
  RecoveryResult result();

 private:
  [[nodiscard]] std::string path(const std::string& name) const { return folder_ + "/" + name; }
  [[nodiscard]] std::unexpected<OpenError> damaged(const std::string& name, std::uint64_t offset_bytes,
                                                   std::string reason) const;
  RecoveryStatus list_segments();
  RecoveryStatus open_segment(ScannedSegment& scanned);
  RecoveryStatus read_segment(ScannedSegment& scanned);
  RecoveryStatus check_trailing_bytes(ScannedSegment& scanned, std::string_view bytes);
  [[nodiscard]] RecoveryStatus check_no_earlier_garbage(const ScannedSegment& scanned) const;
  RecoveryStatus check_end();
  RecoveryStatus apply(ScannedSegment& scanned, const BatchView& batch);
  LogIndex::UpdateResult apply(const ScannedSegment& scanned, const RecordView& record);
  LogIndex::UpdateResult apply_entry(const ScannedSegment& scanned, const RecordView& record);
  LogIndex::UpdateResult apply_compaction(const ScannedSegment& scanned, const RecordView& record);
  RecoveryStatus rewrite_last_batch();
  RecoveryStatus drop_torn_tail(ScannedSegment& scanned);
  RecoveryStatus zero_after_last_batch(const ScannedSegment& scanned);

  FileSystem& files_;
  std::string folder_;
  RecentEntries recent_entries_;
  LogIndex index_;
  std::vector<raft::ConfigurationAt> configurations_;
  std::vector<ScannedSegment> segments_;  // Sorted by segment number.
  std::vector<std::string> temporaries_;
  // The number that the next batch must have. If this is nullopt, any number is accepted.
  std::optional<std::uint64_t> next_batch_;
  // The index in segments_ of the last segment that has an intact batch. Valid only if any_used_ is set.
  std::size_t last_used_ = 0;
  bool any_used_ = false;
  std::uint64_t last_batch_offset_bytes_ = 0;
  bool ends_with_seal_ = false;
  std::uint64_t compaction_segment_ = 0;
  bool dropped_torn_tail_ = false;
};

std::unexpected<OpenError> LogRecovery::damaged(const std::string& name, std::uint64_t offset_bytes,
                                                std::string reason) const {
  Damage damage{.file = path(name), .offset_bytes = offset_bytes, .what = std::move(reason)};
  if (!index_.last().is_none()) {
    damage.last_good_index = index_.last();
  }
  return std::unexpected(OpenError{.damage = std::move(damage)});
}

RecoveryStatus LogRecovery::list_segments() {
  const auto names = files_.list(folder_);
  if (!names) {
    return disk_failed(names.error());
  }
  for (const std::string& name : *names) {
    const auto parsed = parse_segment_file_name(name);
    if (!parsed) {
      continue;
    }
    if (parsed->kind == SegmentFileKind::temporary) {
      temporaries_.push_back(name);
      continue;
    }
    const std::uint64_t number = parsed->number;
    if (!segments_.empty() && number == segments_.back().segment.header.number) {
      return damaged(name, 0, "two files have the same segment number");
    }
    if (!segments_.empty() && number != segments_.back().segment.header.number + 1) {
      const std::uint64_t lost = segments_.back().segment.header.number + 1;
      return damaged(segment_file_name(lost), 0, "the segment is missing");
    }
    ScannedSegment scanned{.name = name, .has_tail_suffix = parsed->kind == SegmentFileKind::tail};
    scanned.segment.header.number = number;
    segments_.push_back(std::move(scanned));
  }
  // Read all headers before any batch, so that a log of a newer format is reported as such and not as
  // damaged.
  for (ScannedSegment& scanned : segments_) {
    if (auto opened = open_segment(scanned); !opened) {
      return opened;
    }
  }
  if (!segments_.empty() && segments_.front().segment.header.number == 1) {
    next_batch_ = 1;
  }
  return {};
}

RecoveryStatus LogRecovery::open_segment(ScannedSegment& scanned) {
  auto file = files_.open(path(scanned.name));
  if (!file) {
    return disk_failed(file.error());
  }
  const auto size_bytes = (*file)->size_bytes();
  if (!size_bytes) {
    return disk_failed(size_bytes.error());
  }
  const auto bytes = (*file)->read_at(0, kSegmentHeaderBytes);
  if (!bytes) {
    return disk_failed(bytes.error());
  }
  const auto header = decode_segment_header(*bytes);
  if (!header) {
    if (header.error().newer_version) {
      return std::unexpected(OpenError{
          .newer = NewerFormat{.file = path(scanned.name), .version = *header.error().newer_version}});
    }
    return damaged(scanned.name, 0, header.error().what);
  }
  if (header->number != scanned.segment.header.number) {
    return damaged(scanned.name, 0, fmt::format("the file contains segment {}", header->number));
  }
  if (header->incarnation != segments_.front().segment.header.incarnation && &scanned != &segments_.front()) {
    return damaged(scanned.name, 0, "the segment belongs to another log");
  }
  if (header->size_bytes != *size_bytes) {
    return damaged(
        scanned.name, *size_bytes,
        fmt::format("the file was created with {} bytes but now has {}", header->size_bytes, *size_bytes));
  }
  scanned.segment = {.header = *header, .file = std::move(*file)};
  return {};
}

RecoveryStatus LogRecovery::read_segment(ScannedSegment& scanned) {
  const auto bytes =
      scanned.segment.file->read_at(0, static_cast<std::size_t>(scanned.segment.header.size_bytes));
  if (!bytes) {
    return disk_failed(bytes.error());
  }
  if (bytes->size() != scanned.segment.header.size_bytes) {
    return damaged(scanned.name, bytes->size(), "the file was truncated while it was being read");
  }
  while (const auto batch = read_batch(*bytes, scanned.end_bytes, scanned.segment.header.salt, next_batch_)) {
    if (!scanned.is_used) {
      if (auto checked = check_no_earlier_garbage(scanned); !checked) {
        return checked;
      }
    }
    if (!scanned.is_used && any_used_ &&
        segments_[last_used_].segment.header.number + 1 != scanned.segment.header.number) {
      return damaged(segments_[last_used_ + 1].name, kSegmentHeaderBytes,
                     "the segment's batches are missing");
    }
    if (auto applied = apply(scanned, *batch); !applied) {
      return applied;
    }
    last_batch_offset_bytes_ = scanned.end_bytes;
    scanned.end_bytes = batch->end_bytes;
    scanned.is_used = true;
    any_used_ = true;
    last_used_ = static_cast<std::size_t>(&scanned - segments_.data());
    next_batch_ = batch->number + 1;
  }
  return check_trailing_bytes(scanned, *bytes);
}

// Called for a segment that has data after its header. Reports damage if an earlier segment has non-zero
// bytes after its intact batches. Those bytes cannot be a torn tail: only the last write can be torn, and the
// data in `scanned` shows that a later write followed.
RecoveryStatus LogRecovery::check_no_earlier_garbage(const ScannedSegment& scanned) const {
  for (const ScannedSegment& earlier : segments_) {
    if (&earlier == &scanned) {
      break;
    }
    if (earlier.has_garbage) {
      return damaged(earlier.name, earlier.end_bytes,
                     fmt::format("a batch is damaged, and {} contains later batches", scanned.name));
    }
  }
  return {};
}

// Examines the bytes after the segment's last intact batch:
// - If they are all zero, the log either ends here or continues in the next segment.
// - Otherwise they are an invalid batch, which may be a torn tail.
// - If a record of a later batch follows, the invalid batch is damaged and not torn. Each batch is synced
//   before the next one is written, so the invalid batch had already been synced.
RecoveryStatus LogRecovery::check_trailing_bytes(ScannedSegment& scanned, std::string_view bytes) {
  if (!next_batch_) {
    return damaged(scanned.name, scanned.end_bytes, "the first batch of the oldest segment is missing");
  }
  scanned.has_garbage = !is_all_zero(bytes.substr(static_cast<std::size_t>(scanned.end_bytes)));
  if (scanned.has_garbage) {
    if (auto checked = check_no_earlier_garbage(scanned); !checked) {
      return checked;
    }
  }
  if (scanned.has_garbage &&
      has_record_from_batch(bytes, scanned.end_bytes, scanned.segment.header.salt, *next_batch_ + 1)) {
    return damaged(scanned.name, scanned.end_bytes,
                   fmt::format("batch {} is damaged, and later batches follow it", *next_batch_));
  }
  return {};
}

RecoveryStatus LogRecovery::check_end() {
  if (segments_.empty()) {
    return {};
  }
  const std::uint64_t newest = segments_.back().segment.header.number;
  if (!any_used_) {
    // No segment has a batch. That is valid only if a crash interrupted the creation of the log. A new log
    // creates segments 1 and 2, and then writes its first batch to segment 1. Such a crash therefore leaves
    // segment 1, and possibly an empty segment 2. Anything else is damage.
    const std::size_t segment_count = segments_.size();
    if (segments_.front().segment.header.number != 1 || segment_count > 2 ||
        (segment_count == 2 && segments_[1].has_garbage)) {
      return damaged(segments_.front().name, kSegmentHeaderBytes, "the log's batches are missing");
    }
    return {};
  }
  if (newest == segments_[last_used_].segment.header.number) {
    // The log writes to a segment only after it has created the following segment. So if the last used
    // segment has no successor, a segment has been lost.
    return damaged(segment_file_name(newest + 1), 0, "the segment is missing");
  }
  for (std::size_t i = last_used_ + 2; i < segments_.size(); ++i) {
    if (segments_[i].has_garbage) {
      return damaged(segments_[i].name, segments_[i].end_bytes, "an unused segment is not empty");
    }
  }
  if (const auto missing = index_.first_missing_entry()) {
    return damaged(segments_.front().name, kSegmentHeaderBytes,
                   fmt::format("entry {} and those after it are missing", missing->value()));
  }
  return {};
}

RecoveryStatus LogRecovery::apply(ScannedSegment& scanned, const BatchView& batch) {
  const bool starts_segment = !scanned.is_used;
  for (const RecordView& record : batch.records) {
    const bool is_start = record.type == RecordType::segment_start;
    if (is_start != (starts_segment && record.ordinal == 0)) {
      return damaged(scanned.name, record.offset_bytes, "the segment's start record is missing or misplaced");
    }
    if (auto applied = apply(scanned, record); !applied) {
      return damaged(scanned.name, record.offset_bytes, applied.error());
    }
  }
  ends_with_seal_ = batch.records.back().type == RecordType::seal;
  return {};
}

LogIndex::UpdateResult LogRecovery::apply(const ScannedSegment& scanned, const RecordView& record) {
  switch (record.type) {
    case RecordType::segment_start: {
      const auto start = decode_segment_start(record.body);
      if (!start) {
        return std::unexpected(start.error());
      }
      if (&scanned == &segments_.front()) {
        // Segment 1 has no predecessor, so it must start with an empty log.
        if (scanned.segment.header.number == 1 && *start != SegmentStart{}) {
          return std::unexpected("the first segment does not begin with an empty log");
        }
        compaction_segment_ = scanned.segment.header.number;
      }
      return index_.start_segment(*start, &scanned == &segments_.front());
    }
    case RecordType::hard_state: {
      const auto hard_state = decode_hard_state(record.body);
      if (!hard_state) {
        return std::unexpected(hard_state.error());
      }
      return index_.set_hard_state(*hard_state);
    }
    case RecordType::entry:
      return apply_entry(scanned, record);
    case RecordType::compaction:
      return apply_compaction(scanned, record);
    case RecordType::peer_positions: {
      auto peers = decode_peer_positions(record.body);
      if (!peers) {
        return std::unexpected(peers.error());
      }
      index_.set_peer_positions(std::move(*peers));
      return {};
    }
    case RecordType::seal:
      if (!record.body.empty() || !record.is_last_of_batch) {
        return std::unexpected("invalid seal record");
      }
      return {};
  }
  return std::unexpected("unknown record type");
}

LogIndex::UpdateResult LogRecovery::apply_entry(const ScannedSegment& scanned, const RecordView& record) {
  auto entry = decode_entry(record);
  if (!entry) {
    return std::unexpected(entry.error());
  }
  if (auto added = index_.add_entry({.index = entry->index,
                                     .term = entry->term,
                                     .segment = scanned.segment.header.number,
                                     .offset_bytes = record.offset_bytes,
                                     .end_bytes = record.end_bytes});
      !added) {
    return added;
  }
  std::erase_if(configurations_, [&](const raft::ConfigurationAt& at) { return at.index >= entry->index; });
  if (entry->kind == raft::EntryKind::configuration) {
    auto configuration = raft::decode_configuration(entry->data.view());
    if (!configuration) {
      return std::unexpected(configuration.error());
    }
    configurations_.push_back({.index = entry->index, .configuration = std::move(*configuration)});
  } else if (entry->kind == raft::EntryKind::founding) {
    auto bootstrap_record = raft::decode_bootstrap_record(entry->data.view());
    if (!bootstrap_record) {
      return std::unexpected(bootstrap_record.error());
    }
    configurations_.push_back(
        {.index = entry->index, .configuration = std::move(bootstrap_record->configuration)});
  }
  recent_entries_.add(std::move(*entry));
  return {};
}

LogIndex::UpdateResult LogRecovery::apply_compaction(const ScannedSegment& scanned,
                                                     const RecordView& record) {
  const auto compaction = decode_compaction(record.body);
  if (!compaction) {
    return std::unexpected(compaction.error());
  }
  if (auto compacted = index_.compact(*compaction); !compacted) {
    return compacted;
  }
  if (compaction->resets_log) {
    recent_entries_.clear();
    configurations_.clear();
  }
  recent_entries_.drop_to(compaction->point.index);
  std::erase_if(configurations_,
                [&](const raft::ConfigurationAt& at) { return at.index <= compaction->point.index; });
  compaction_segment_ = scanned.segment.header.number;
  return {};
}

// Deletes temporary files, discards a torn tail and makes the last batch durable. Recovery changes nothing on
// the disk before this step. After a crash at any point in the step, the log recovers to the same contents.
RecoveryStatus LogRecovery::repair() {
  for (const std::string& name : temporaries_) {
    if (auto removed = files_.remove(path(name)); !removed) {
      return disk_failed(removed.error());
    }
  }
  // Sync the folder, because a rename or removal by the previous process run may be visible without being
  // durable yet.
  if (auto synced = files_.sync_folder(folder_); !synced) {
    return disk_failed(synced.error());
  }
  for (ScannedSegment& scanned : segments_) {
    if (!scanned.has_tail_suffix && !scanned.has_garbage) {
      continue;
    }
    if (auto dropped = drop_torn_tail(scanned); !dropped) {
      return dropped;
    }
  }
  return rewrite_last_batch();
}

// Writes the last batch back in place and syncs it. The previous process run may have failed to sync this
// batch. After a failed fdatasync, the kernel marks the pages as clean although they may exist only in the
// page cache. A sync alone would then write nothing. All earlier batches are safe, because each was synced
// before the next was written.
RecoveryStatus LogRecovery::rewrite_last_batch() {
  if (!any_used_) {
    return {};
  }
  const ScannedSegment& scanned = segments_[last_used_];
  for (std::uint64_t at = last_batch_offset_bytes_; at < scanned.end_bytes;) {
    const auto bytes =
        scanned.segment.file->read_at(at, std::min<std::uint64_t>(kCopyBytes, scanned.end_bytes - at));
    if (!bytes) {
      return disk_failed(bytes.error());
    }
    if (bytes->empty()) {
      return damaged(scanned.name, at, "the file was truncated while it was being read");
    }
    if (auto written = scanned.segment.file->write_at(at, *bytes); !written) {
      return disk_failed(written.error());
    }
    at += bytes->size();
  }
  if (auto synced = scanned.segment.file->sync_data(); !synced) {
    return disk_failed(synced.error());
  }
  return {};
}

// Overwrites a torn tail with zeros, which must be durable before new batches are written there. If the sync
// of the zeros fails, they exist only in the page cache, and the next recovery would see nothing to repair.
// The segment is therefore named NUMBER.tail until the sync has succeeded. If the next recovery finds that
// name, it writes the zeros again.
//
// The renames need no sync, unless the segment has no batches (see below). If a power failure undoes the
// rename to NUMBER.tail, recovery finds what is left of the torn tail again. If it undoes the rename back to
// NUMBER.log, recovery just writes the zeros again.
RecoveryStatus LogRecovery::drop_torn_tail(ScannedSegment& scanned) {
  const std::uint64_t number = scanned.segment.header.number;
  const std::string complete_path = path(segment_file_name(number));
  const std::string tail_path = path(segment_file_name(number, SegmentFileKind::tail));
  if (!scanned.has_tail_suffix) {
    if (auto renamed = files_.rename(complete_path, tail_path); !renamed) {
      return disk_failed(renamed.error());
    }
  }
  if (auto zeroed = zero_after_last_batch(scanned); !zeroed) {
    return zeroed;
  }
  if (auto renamed = files_.rename(tail_path, complete_path); !renamed) {
    return disk_failed(renamed.error());
  }
  // A segment without batches may later be replaced by a larger file. If a power failure kept that file but
  // undid this rename, the folder would hold two files for one segment.
  if (auto synced = scanned.is_used ? DiskResult<void>() : files_.sync_folder(folder_); !synced) {
    return disk_failed(synced.error());
  }
  scanned.name = segment_file_name(number);
  dropped_torn_tail_ = true;
  return {};
}

RecoveryStatus LogRecovery::zero_after_last_batch(const ScannedSegment& scanned) {
  const std::string zeros(std::min<std::uint64_t>(kCopyBytes, scanned.segment.header.size_bytes), '\0');
  for (std::uint64_t at = scanned.end_bytes; at < scanned.segment.header.size_bytes;) {
    const auto part = std::string_view(zeros).substr(
        0, std::min<std::uint64_t>(zeros.size(), scanned.segment.header.size_bytes - at));
    if (auto written = scanned.segment.file->write_at(at, part); !written) {
      return disk_failed(written.error());
    }
    at += part.size();
  }
  if (auto synced = scanned.segment.file->sync_data(); !synced) {
    return disk_failed(synced.error());
  }
  return {};
}

RecoveryResult LogRecovery::result() {
  RecoveryResult recovery{.log = {.hard_state = index_.hard_state(),
                                  .compaction = index_.compaction(),
                                  .last = index_.last(),
                                  .terms = index_.terms(),
                                  .configurations = std::move(configurations_),
                                  .entries = recent_entries_.take()},
                          .next_batch_number = next_batch_.value_or(1),
                          .compaction_segment = compaction_segment_,
                          .ends_with_seal = ends_with_seal_,
                          .dropped_torn_tail = dropped_torn_tail_};
  for (ScannedSegment& scanned : segments_) {
    if (scanned.is_used) {
      recovery.end_bytes = scanned.end_bytes;
      recovery.used.emplace(scanned.segment.header.number, std::move(scanned.segment));
    } else {
      recovery.unused.push_back(std::move(scanned.segment));
    }
  }
  recovery.index = std::move(index_);
  return recovery;
}

}  // namespace

std::expected<std::optional<RecoveryResult>, OpenError> recover(FileSystem& files, const std::string& folder,
                                                                const Options& options) {
  LogRecovery log_recovery(files, folder, options);
  if (auto scanned = log_recovery.scan(); !scanned) {
    return std::unexpected(scanned.error());
  }
  if (auto repaired = log_recovery.repair(); !repaired) {
    return std::unexpected(repaired.error());
  }
  if (log_recovery.is_empty()) {
    return std::optional<RecoveryResult>();
  }
  return log_recovery.result();
}

}  // namespace parley::wal
