#include "blobs/journal.h"

#include <algorithm>
#include <cerrno>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "base/little_endian.h"

namespace parley::blobs {
namespace {

// A journal accepts no further batch once it reaches either limit, which bounds the cost of replaying it.
constexpr std::size_t kMaxJournalBlobs = 4'096;
constexpr std::uint64_t kMaxJournalBytes = 16UL * 1024 * 1024;
// From this many blobs on, a checkpoint syncs the whole file system instead of each file, provided that
// the system can do so reliably. Such a sync also writes the unsynced data of other files, so it is not
// worthwhile for a few blobs.
constexpr std::size_t kMinBlobsForFileSystemSync = 64;
constexpr std::size_t kSizeFieldBytes = sizeof(std::uint32_t);
constexpr std::size_t kRecordHeaderBytes = kSizeFieldBytes + sizeof(base::BlobHash);

void append_record(std::string& records, const Blob& blob) {
  base::append_le(records, static_cast<std::uint32_t>(blob.data.size_bytes()));
  records.append(blob.hash.bytes.begin(), blob.hash.bytes.end()).append(blob.data.view());
}

// Removes the first record from `records`, and returns its blob, which may be damaged. Returns nullopt if no
// complete record is left.
std::optional<Blob> take_record(std::string_view& records) {
  if (records.size() < kRecordHeaderBytes) {
    return std::nullopt;
  }
  const std::size_t size_bytes = base::read_le<std::uint32_t>(records, 0);
  if (size_bytes > records.size() - kRecordHeaderBytes) {
    return std::nullopt;
  }
  Blob blob{.data = base::Payload(std::string(records.substr(kRecordHeaderBytes, size_bytes)))};
  std::ranges::copy(records.substr(kSizeFieldBytes, sizeof(base::BlobHash)), blob.hash.bytes.begin());
  records.remove_prefix(kRecordHeaderBytes + size_bytes);
  return blob;
}

wal::DiskResult<void> success_if_missing(const wal::DiskError& error) {
  return error.errno_value == ENOENT ? wal::DiskResult<void>() : std::unexpected(error);
}

wal::DiskResult<void> sync_blob_file(const BlobFiles& blob_files, const base::BlobHash& hash) {
  const std::string path = blob_files.path_of(hash);
  const auto file = blob_files.file_system().open(path);
  if (!file) {
    return success_if_missing(file.error());  // The scrubber may have deleted the blob.
  }
  const auto synced = (*file)->sync_data();
  // A successful sync is not enough. If writeback failed while no process had the file open, the kernel may
  // have discarded both the data and the error. So read the file back and check its hash.
  if (const auto data = blob_files.read(hash); synced && data && data->empty()) {
    return std::unexpected(wal::DiskError{.operation = "verify", .path = path, .errno_value = EIO});
  }
  return synced;
}

}  // namespace

bool Journal::accepts_blobs() const {
  return !needs_replay_ && hashes_.size() < kMaxJournalBlobs && size_bytes_ < kMaxJournalBytes;
}

wal::DiskResult<void> Journal::append(std::span<const Blob> blobs) {
  auto done = file_ ? wal::DiskResult<void>() : create_file();
  done = done ? write_records(blobs) : done;
  for (const Blob& blob : blobs) {
    done = done ? blob_files_.write_for_journal(blob, number_, BlobFiles::Sync::none) : done;
    hashes_.push_back(blob.hash);
  }
  needs_replay_ = !done;
  return done;
}

wal::DiskResult<void> Journal::create_file() {
  wal::FileSystem& files = blob_files_.file_system();
  const auto made = wal::make_durable_folder(files, blob_files_.folder());
  auto file = made ? files.create(path_) : std::unexpected(made.error());
  if (!file) {
    return std::unexpected(file.error());
  }
  file_ = *std::move(file);
  return files.sync_folder(blob_files_.folder());
}

wal::DiskResult<void> Journal::write_records(std::span<const Blob> blobs) {
  std::string records;
  for (const Blob& blob : blobs) {
    append_record(records, blob);
  }
  auto done = file_->write_at(size_bytes_, records);
  done = done ? file_->sync_data() : done;
  size_bytes_ += records.size();
  if (!done) {
    return done;
  }
  // Check that the journal file still exists. If the operator has emptied the folder, the writes above have
  // succeeded, but went to a deleted file.
  const auto named = blob_files_.file_system().open(path_);
  return named ? done : std::unexpected(named.error());
}

wal::DiskResult<void> Journal::checkpoint() {
  auto done = needs_replay_ ? replay() : wal::DiskResult<void>();
  if (done && file_) {
    done = sync_blob_files();
    // The removal needs no sync, because a journal file that returns after a crash is just replayed.
    done = done ? blob_files_.file_system().remove(path_) : done;
  }
  needs_replay_ = !done;
  is_starting_ = false;
  file_.reset();
  size_bytes_ = 0;
  hashes_.clear();
  return done;
}

// Writes a blob from the journal to the blob's own file, even if that file looks intact. After a failed sync,
// the kernel can return data that it will never write to the disk.
//
// replay() continues even if it cannot sync the journal, so the journal's copy of the blob may not be on the
// disk. The blob's existing file may then be the only copy that would survive a crash, and must stay intact
// throughout. This function therefore overwrites the file in place, without truncating it. If the file is
// good, each byte is overwritten with the same value, so an interrupted write cannot damage the file.
wal::DiskResult<void> Journal::restore(const Blob& blob) const {
  const auto file = blob_files_.file_system().open(blob_files_.path_of(blob.hash));
  if (file && (*file)->size_bytes().value_or(UINT64_MAX) <= blob.data.size_bytes()) {
    return (*file)->write_at(0, blob.data.view());
  }
  // The blob's file is missing, cannot be opened or has an unusable size, so write a new file and rename it
  // into place. Sync the new file before the rename. WriteQueue may create and sync a file for the same blob
  // at the same time, and the rename must not replace that durable copy with one that a crash could lose. The
  // sync is skipped for a missing file at startup, when nothing else writes.
  const bool replaces_nothing = is_starting_ && !file && file.error().errno_value == ENOENT;
  return blob_files_.write_for_journal(
      blob, number_, replaces_nothing ? BlobFiles::Sync::none : BlobFiles::Sync::before_rename);
}

wal::DiskResult<void> Journal::replay() {
  file_.reset();
  hashes_.clear();
  auto file = blob_files_.file_system().open(path_);
  if (!file) {
    return success_if_missing(file.error());
  }
  file_ = *std::move(file);
  // Sync the journal, because the previous process run may have ended between an append's write and its sync.
  // A failure is ignored, because all acknowledged records are already synced.
  std::ignore = file_->sync_data();
  const auto size_bytes = file_->size_bytes();
  const auto content = size_bytes ? file_->read_at(0, std::min(*size_bytes, 2 * kMaxJournalBytes))
                                  : std::unexpected(size_bytes.error());
  if (!content) {
    return std::unexpected(content.error());
  }
  wal::DiskResult<void> done;
  std::string_view records = *content;
  while (const auto blob = take_record(records)) {
    if (!is_intact(*blob)) {
      // Skip a damaged record. If a crash during an append caused the damage, the record was never
      // acknowledged, so no stored blob is lost. If the damage has another cause and the blob's own file is
      // missing too, the scrubber fetches the blob again.
      continue;
    }
    hashes_.push_back(blob->hash);
    if (auto written = restore(*blob); !written) {
      done = std::move(written);
      // Delete a damaged file. The scrubber refetches a missing file in its next round, but verifies the
      // contents of an existing file only rarely.
      if (const auto data = blob_files_.read(blob->hash); data && data->empty()) {
        std::ignore = blob_files_.file_system().remove(blob_files_.path_of(blob->hash));
      }
    }
  }
  return done;
}

wal::DiskResult<void> Journal::sync_blob_files() {
  if (hashes_.size() >= kMinBlobsForFileSystemSync) {
    // syncfs() reports every write error on the file system since its file descriptor was opened. Here that
    // descriptor is the journal file's. The blobs' files were written after the journal file was opened, so a
    // successful result covers all of them.
    const auto is_synced = file_->sync_file_system();
    if (!is_synced) {
      return std::unexpected(is_synced.error());
    }
    if (*is_synced) {
      return {};
    }
  }
  wal::DiskResult<void> done;
  std::set<unsigned> buckets;
  for (const base::BlobHash& hash : hashes_) {
    done = done ? sync_blob_file(blob_files_, hash) : done;
    buckets.insert(bucket_of(hash));
  }
  wal::FileSystem& files = blob_files_.file_system();
  for (const unsigned bucket : buckets) {
    done = done ? files.sync_folder(blob_files_.bucket_path(bucket)) : done;
  }
  return done ? files.sync_folder(blob_files_.folder()) : done;
}

}  // namespace parley::blobs
