// Store keeps a node's blobs on disk. Each blob is the file blobs/XX/HASH in the data folder, where XX is its
// bucket. The store keeps no list of blobs in memory, and its constructor does not access the disk. Not
// thread-safe.
#pragma once

#include <bitset>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "blobs/message.h"
#include "wal/file_system.h"

namespace parley::blobs {

inline constexpr const char* kFolder = "blobs";

// Whether `name`, an entry of the blobs folder, belongs to the store: a bucket or a cluster marker file.
[[nodiscard]] bool is_store_entry(const std::string& name);
[[nodiscard]] Blob make_blob(std::string data);
// Whether the blob's data is not empty and matches its hash.
[[nodiscard]] bool is_intact(const Blob& blob);

// Calls `job` once with each number below `count`, and returns when all calls have returned. The calls may
// run in any order, and concurrently on other threads.
using RunJobs = std::function<void(std::size_t count, const std::function<void(std::size_t)>& job)>;
void run_jobs_in_order(std::size_t count, const std::function<void(std::size_t)>& job);

class Store {
 public:
  Store(wal::FileSystem& files, const std::string& data_folder, RunJobs run_jobs = run_jobs_in_order)
      : files_(files),
        data_folder_(data_folder),
        folder_(data_folder + "/" + kFolder),
        run_jobs_(std::move(run_jobs)) {}

  // Returns once the blob is on stable storage. An existing copy is overwritten, because it may be damaged or
  // may never have been synced.
  [[nodiscard]] wal::DiskResult<void> put(const Blob& blob);
  // Like put(), but refuses a new blob if it would use the free space that is reserved for the log and the
  // state.
  [[nodiscard]] PutResult put_if_space(const Blob& blob);
  // Like put_if_space() for each blob, and returns the results in the same order. Blobs in different buckets
  // are written concurrently, so that the disk can combine their syncs.
  [[nodiscard]] std::vector<PutResult> put_all_if_space(std::span<const Blob> blobs);
  // Whether another blob fits after `pending_bytes` more have been written.
  [[nodiscard]] bool has_free_space(std::uint64_t pending_bytes = 0);
  // Returns an empty payload if the blob is missing or damaged. A damaged blob stays on disk until a good
  // copy replaces it, because it may be the only copy left.
  [[nodiscard]] base::Payload get(const base::BlobHash& hash);
  [[nodiscard]] bool is_damaged(const base::BlobHash& hash) const { return damaged_.contains(hash); }
  // Returns the sorted hashes of the blobs in a bucket. Also deletes a temporary file that a crash has left
  // there.
  [[nodiscard]] std::vector<base::BlobHash> list(unsigned bucket);

  // Garbage collection (rule 21). collect() deletes a blob only between begin_collecting() and
  // end_collecting(), and only if the blob has not been put since begin_collecting().
  void begin_collecting() { recently_put_.emplace(); }
  void end_collecting() { recently_put_.reset(); }
  void collect(const base::BlobHash& hash);

  // Creates a marker file that assigns the folder to this cluster. Returns whether unreferenced blobs may be
  // deleted. They may not if the folder also has another cluster's marker, because this state does not
  // reference that cluster's blobs.
  [[nodiscard]] bool claim(const base::ClusterId& cluster_id);
  // Returns true once when the marker file of claim() has disappeared. That means that the folder was
  // emptied, or its disk was swapped, while this process ran.
  [[nodiscard]] bool detect_emptied_folder();
  // Removes the cluster's marker file. Call it before the same data continues under a new cluster id (rule
  // 15).
  [[nodiscard]] wal::DiskResult<void> unclaim(const base::ClusterId& cluster_id);

  // Returns and clears the most recent warning for the operator. The result is empty if there is none.
  [[nodiscard]] std::string take_warning();

 private:
  [[nodiscard]] std::string bucket_path(unsigned bucket) const;
  [[nodiscard]] std::string path_of(const base::BlobHash& hash) const;
  // Writes and syncs the blob's file. The blob's folders are created and synced first, unless
  // `is_bucket_durable` is true. Concurrent calls must be for different buckets.
  [[nodiscard]] wal::DiskResult<void> write(const Blob& blob, bool is_bucket_durable) const;
  [[nodiscard]] wal::DiskResult<void> write_with_retry(const Blob& blob) const;
  // Updates the store's bookkeeping after an attempt to write a blob.
  void record_write(const base::BlobHash& hash, bool has_succeeded);

  wal::FileSystem& files_;
  const std::string data_folder_;
  const std::string folder_;
  const RunJobs run_jobs_;
  std::bitset<base::kBucketCount> durable_buckets_;
  std::optional<std::set<base::BlobHash>> recently_put_;
  std::set<base::BlobHash> damaged_;
  std::string marker_name_;  // The marker file that claim() last found or created; empty if there is none.
  std::string warning_;
};

}  // namespace parley::blobs
