// BlobPlacement decides which blobs this node keeps on its disk when the cluster uses a file store. The
// scrubber works from a list of the chunks that the state refers to: it fetches the missing blobs of listed
// chunks, and deletes unlisted blobs. BlobPlacement edits that list before the scrubber receives it
// (docs/protocol.md, rule 24):
//
// - A chunk that belongs on the nodes stays on the list unchanged.
// - A chunk that this node has just found in the file store, or uploaded to it, is removed from the list, so
//   the scrubber deletes its blob.
// - Any other chunk stays on the list, so the scrubber does not delete its blob. The chunk's flag
//   ReferencedBlob::is_stored is set to false, so the scrubber does not fetch the blob either.
//
// A client may upload the same chunk again after the list was read. The scrubber does not delete that new
// copy, because it never deletes a blob that was written to this node's disk since then (rule 21).
//
// Used on the blob thread, except where a method says otherwise.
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

  // Takes a list of chunks that the scrubber requested from the state, and edits it as the top of this file
  // describes. The scrubber receives the edited list at once, or in a later task if the file store must be
  // checked first.
  void on_range(base::Result<ChunkRange> range, blobs::BlobService& service);
  // Discards the count of surplus blobs, so that surplus_blobs() returns nullopt until a scrubber round has
  // counted them again. Call this method before storing an uploaded blob, which could make the count wrong.
  void forget_count();
  // Whether the scrubber must run when the state changes. Returns false only if all chunks belong in the file
  // store and this node has no local copies left.
  [[nodiscard]] bool needs_rounds() const { return surplus_blobs() != 0U; }

  // The remaining methods are thread-safe.
  void attach(ExternalStore* store) { external_ = store; }
  [[nodiscard]] ExternalStore* external() const { return external_; }
  void set_backup_open(bool is_open) { is_backup_open_ = is_open; }
  [[nodiscard]] bool is_backup_open() const { return is_backup_open_; }
  // Whether uploads need space on this node's disk.
  [[nodiscard]] bool stores_uploads() const { return stores_uploads_; }
  // The number of blobs that the last scrubber round found on this disk although they belong only in the file
  // store. Returns nullopt if chunks belong on the nodes, or if there is no valid count, for example after
  // forget_count().
  [[nodiscard]] std::optional<std::uint64_t> surplus_blobs() const;

 private:
  static constexpr std::uint64_t kNotCounted = UINT64_MAX;

  // Returns the chunks in `range` that still have a blob on this disk, and adds them to `round_count_`.
  [[nodiscard]] std::vector<base::ReferencedBlob> count_surplus(const ChunkRange& range,
                                                                blobs::BlobService& service);

  const std::function<void(std::move_only_function<void()>)> post_;
  std::atomic<ExternalStore*> external_{nullptr};
  std::atomic<bool> is_backup_open_{false};
  std::atomic<bool> stores_uploads_{true};
  std::atomic<std::uint64_t> surplus_blobs_{kNotCounted};
  std::optional<std::uint64_t> round_count_;  // The current round's surplus count, or nullopt if invalid.
};

}  // namespace parley::node
