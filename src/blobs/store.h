// Store keeps a node's blobs on disk. It uses BlobFiles to access the files, and also remembers which blobs
// are damaged, which are being written, and which were written too recently to be deleted. The store keeps no
// list of all blobs in memory, and its constructor does not access the disk. Not thread-safe.
#pragma once

#include <bitset>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "blobs/blob_files.h"

namespace parley::blobs {

// Whether `name`, an entry of the blobs folder, belongs to the store: a bucket, a journal file, or a marker
// file that records which cluster the blobs belong to (see Store::claim()).
[[nodiscard]] bool is_store_entry(const std::string& name);

class Store {
 public:
  Store(wal::FileSystem& files, const std::string& data_folder)
      : files_(files),
        data_folder_(data_folder),
        blob_files_(files, data_folder),
        folder_(blob_files_.folder()) {}

  // Returns once the blob is on stable storage. An existing copy is overwritten, because it may be damaged or
  // may never have been synced.
  [[nodiscard]] wal::DiskResult<void> put(const Blob& blob);

  [[nodiscard]] const BlobFiles& files() const { return blob_files_; }
  // A caller that writes a blob through files() on another thread must call begin_write() before the write,
  // and end_write() after it. begin_write() returns true if the blob has no file yet.
  [[nodiscard]] bool begin_write(const base::BlobHash& hash);
  void end_write(const base::BlobHash& hash, const wal::DiskResult<void>& written);
  // These two methods track which buckets' folders are known to be on stable storage.
  [[nodiscard]] bool is_bucket_durable(unsigned bucket) const { return durable_buckets_.test(bucket); }
  void on_synced_write(unsigned bucket, bool has_succeeded);

  // Whether another blob fits after `pending_bytes` more have been written, without using the free space
  // that is reserved for the log and the state.
  [[nodiscard]] bool has_free_space(std::uint64_t pending_bytes = 0);
  // Returns an empty payload if the blob is missing or damaged. A damaged blob stays on disk until a good
  // copy replaces it, because it may be the only copy left.
  [[nodiscard]] base::Payload get(const base::BlobHash& hash);
  [[nodiscard]] bool is_damaged(const base::BlobHash& hash) const { return damaged_.contains(hash); }
  // Returns the sorted hashes of the blobs in a bucket. A blob that is being written for the first time is
  // left out until end_write(), because that blob may not be durable yet. If the bucket has no pending write,
  // this method also deletes the temporary files that a crash has left there.
  [[nodiscard]] std::vector<base::BlobHash> list(unsigned bucket);

  // Garbage collection (rule 21). collect() deletes a blob only between begin_collecting() and
  // end_collecting(), and only if the blob has not been written at any time since begin_collecting().
  void begin_collecting() { recently_put_.emplace(); }
  void end_collecting() { recently_put_.reset(); }
  void collect(const base::BlobHash& hash);

  // Creates a marker file that assigns the folder to this cluster. Returns whether unreferenced blobs may be
  // deleted. The result is false if the folder cannot be listed, or if `cluster_id` is none. It is also false
  // if the folder has another cluster's marker file: this node's state does not reference that cluster's
  // blobs, so they would be deleted as unused.
  [[nodiscard]] bool claim(const base::ClusterId& cluster_id);
  // Returns true if the marker file of claim() can no longer be opened, which suggests that the folder was
  // emptied, or its disk was swapped, while this process ran. Later calls return false until claim() has
  // found or created the marker file again.
  [[nodiscard]] bool detect_emptied_folder();
  // Durably removes the cluster's marker file. Call this method before the data folder gets a new cluster id
  // (rule 15). Otherwise, claim() would take the old marker file for that of another cluster.
  [[nodiscard]] wal::DiskResult<void> unclaim(const base::ClusterId& cluster_id);

  void warn_if_failed(const wal::DiskResult<void>& done);
  // Returns and clears the most recent warning for the operator. The result is empty if there is none.
  [[nodiscard]] std::string take_warning();

 private:
  // The unfinished writes of one blob.
  struct Writes {
    unsigned count = 0;
    bool is_new = false;  // The blob had no file before these writes, and none of them has succeeded yet.
  };

  wal::FileSystem& files_;
  const std::string data_folder_;
  const BlobFiles blob_files_;
  const std::string folder_;
  std::map<base::BlobHash, Writes> writing_;
  std::bitset<base::kBucketCount> durable_buckets_;
  std::optional<std::set<base::BlobHash>> recently_put_;
  std::set<base::BlobHash> damaged_;
  std::string marker_name_;  // The marker file that claim() last found or created; empty if there is none.
  std::string warning_;
};

}  // namespace parley::blobs
