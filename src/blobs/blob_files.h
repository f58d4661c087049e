// BlobFiles reads and writes the files of blobs. Each blob is the file blobs/XX/HASH in the data folder,
// where XX is its bucket. BlobFiles has no state of its own, so any thread may use it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "blobs/message.h"
#include "wal/file_system.h"

namespace parley::blobs {

inline constexpr const char* kFolder = "blobs";
// A blob is written to a temporary file in its bucket, and is renamed when it is complete. The names of those
// temporary files start with this prefix.
inline constexpr const char* kTemporaryPrefix = "incoming";
inline constexpr const char* kJournalPrefix = "journal-";

[[nodiscard]] Blob make_blob(std::string data);
// Whether the blob's data is not empty and matches its hash.
[[nodiscard]] bool is_intact(const Blob& blob);
[[nodiscard]] inline unsigned bucket_of(const base::BlobHash& hash) { return hash.bytes.front(); }

class BlobFiles {
 public:
  BlobFiles(wal::FileSystem& files, const std::string& data_folder)
      : files_(files), folder_(data_folder + "/" + kFolder) {}

  [[nodiscard]] wal::FileSystem& file_system() const { return files_; }
  [[nodiscard]] const std::string& folder() const { return folder_; }
  [[nodiscard]] std::string bucket_path(unsigned bucket) const;
  [[nodiscard]] std::string path_of(const base::BlobHash& hash) const;

  // Returns nullopt if the blob's file is missing or cannot be opened. Returns an empty payload if the file
  // cannot be read or does not match the hash.
  [[nodiscard]] std::optional<base::Payload> read(const base::BlobHash& hash) const;
  // Returns once the blob is on stable storage. The blob's folders are created and synced first, unless
  // `is_bucket_durable` is true. Concurrent calls must be for different buckets, because the blobs of one
  // bucket share a temporary file name.
  [[nodiscard]] wal::DiskResult<void> write_synced(const Blob& blob, bool is_bucket_durable) const;
  enum class Sync : std::uint8_t { none, before_rename };
  // Writes the file path_of(blob.hash), without syncing any folder. A journal calls this for a blob that it
  // has recorded, and passes its own number as `journal`. With Sync::none, a power failure can leave a
  // damaged file. Concurrent calls must be for different journals, because each journal has only one
  // temporary file name per bucket.
  [[nodiscard]] wal::DiskResult<void> write_for_journal(const Blob& blob, unsigned journal, Sync sync) const;

 private:
  wal::FileSystem& files_;
  const std::string folder_;
};

}  // namespace parley::blobs
