// BlobPlacement adapts the scrubber's list of chunks to the file storage record, so that the scrubber keeps
// on this node's disk only what belongs there (docs/protocol.md, rule 24):
//
// - A chunk that belongs on the nodes is passed on unchanged.
// - A chunk that this node has just seen in the file store is left out, so the scrubber deletes its blob.
// - Any other chunk is passed on as not stored, so the scrubber neither fetches nor deletes its blob.
//
// The scrubber began to protect new blobs before the list was read (rule 21), so a blob that is uploaded
// again in the meantime survives. Used on the blob thread, except where a method says otherwise.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "blobs/blob_service.h"
#include "node/files/external_store.h"

namespace parley::node {

class BlobPlacement {
 public:
  // `post` queues a task for the blob thread.
  explicit BlobPlacement(std::function<void(std::move_only_function<void()>)> post)
      : post_(std::move(post)) {}

  // Passes the result of the scrubber's read to the scrubber of `service`, at once or in a later task.
  void on_range(base::Result<ChunkRange> range, blobs::BlobService& service);
  // Discards the count of surplus blobs. Call it before this node stores an uploaded blob.
  void forget_count();
  // Whether a change of the state requires a scrubber round. It does not while the store has all chunks and
  // this node has none.
  [[nodiscard]] bool needs_rounds() const { return surplus_blobs() != 0U; }

  // The remaining methods are thread-safe.
  void attach(ExternalStore* store) { external_ = store; }
  [[nodiscard]] ExternalStore* external() const { return external_; }
  void set_backup_open(bool is_open) { is_backup_open_ = is_open; }
  [[nodiscard]] bool is_backup_open() const { return is_backup_open_; }
  // Whether uploads need space on this node's disk.
  [[nodiscard]] bool stores_uploads() const { return stores_uploads_; }
  // The number of blobs that the last round found on this disk although they belong only in the store.
  // Returns nullopt if chunks belong on the nodes, or if no round has counted the blobs yet.
  [[nodiscard]] std::optional<std::uint64_t> surplus_blobs() const;

 private:
  static constexpr std::uint64_t kNotCounted = UINT64_MAX;

  // Adds the blobs of the range's buckets to the round's count, and returns those that the state refers to.
  [[nodiscard]] std::vector<base::ReferencedBlob> count_surplus(const ChunkRange& range,
                                                                blobs::BlobService& service);

  const std::function<void(std::move_only_function<void()>)> post_;
  std::atomic<ExternalStore*> external_{nullptr};
  std::atomic<bool> is_backup_open_{false};
  std::atomic<bool> stores_uploads_{true};
  std::atomic<std::uint64_t> surplus_blobs_{kNotCounted};
  std::optional<std::uint64_t> round_count_;  // Empty if the running round's count would be incomplete.
};

}  // namespace parley::node
