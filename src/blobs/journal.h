// A Journal makes a batch of small blobs durable with one sync, instead of two syncs for each blob. It
// appends the batch to the file blobs/journal-N, syncs that file, and then writes the blobs' own files
// without a sync. A later checkpoint syncs those files and deletes the journal file. After a crash, the
// checkpoint first replays the journal file, which means that it writes the blobs' files again.
//
// A record consists of the blob's size (4 bytes, little-endian), its hash and its data. The hash also serves
// as the checksum. Replaying a record is always harmless, because at worst it restores a deleted blob, which
// the scrubber deletes again.
//
// Any thread may use a Journal, but only one thread at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "blobs/blob_files.h"

namespace parley::blobs {

class Journal {
 public:
  static constexpr std::size_t kMaxBlobBytes = 64UL * 1024;

  // Does not access the disk. The journal needs a checkpoint before the first append(), because an earlier
  // process run may have left a journal file.
  Journal(const BlobFiles& blob_files, unsigned number)
      : blob_files_(blob_files),
        number_(number),
        path_(blob_files.folder() + "/" + kJournalPrefix + std::to_string(number)) {}

  // Whether append() may be called. It is false before the first checkpoint, when the journal is full, and
  // after an append or a checkpoint has failed. A successful checkpoint makes it true.
  [[nodiscard]] bool accepts_blobs() const;
  // Whether a checkpoint would have nothing to do.
  [[nodiscard]] bool is_empty() const { return !needs_replay_ && !file_; }

  // On success, all `blobs` can be read from their files, and survive a crash.
  [[nodiscard]] wal::DiskResult<void> append(std::span<const Blob> blobs);
  [[nodiscard]] wal::DiskResult<void> checkpoint();

 private:
  [[nodiscard]] wal::DiskResult<void> create_file();
  [[nodiscard]] wal::DiskResult<void> write_records(std::span<const Blob> blobs);
  [[nodiscard]] wal::DiskResult<void> replay();
  [[nodiscard]] wal::DiskResult<void> restore(const Blob& blob) const;
  [[nodiscard]] wal::DiskResult<void> sync_blob_files();

  const BlobFiles& blob_files_;
  const unsigned number_;
  const std::string path_;
  std::unique_ptr<wal::File> file_;  // Null while no journal file is open.
  std::uint64_t size_bytes_ = 0;
  std::vector<base::BlobHash> hashes_;  // The blobs in the journal file.
  // Whether the next checkpoint must first replay the journal file. That is the case at startup and after any
  // failure, because it is then unknown what the disk holds.
  bool needs_replay_ = true;
  bool is_starting_ = true;  // True until the first checkpoint has ended.
};

}  // namespace parley::blobs
