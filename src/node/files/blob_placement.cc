#include "node/files/blob_placement.h"

#include <algorithm>

namespace parley::node {

void BlobPlacement::on_range(base::Result<ChunkRange> range, blobs::BlobService& service) {
  if (!range) {
    service.scrubber().on_referenced_blobs(std::nullopt);
    return;
  }
  for (base::ReferencedBlob& blob : range->referenced.blobs) {
    blob.is_stored = blob.is_stored && belongs_on_nodes(range->view.record, blob.hash);
  }
  stores_uploads_ = uploads_to_nodes(range->view.record.phase);
  std::vector<base::ReferencedBlob> surplus;
  if (stores_uploads_) {
    forget_count();
  } else {
    surplus = count_surplus(*range, service);
  }
  ExternalStore* const store = external_;
  // Deleting a local copy requires checking the file store first. Keep all local copies while the node is
  // catching up, because becoming ready must not wait for that check. Also keep them while a backup is
  // running, because the scrubber then deletes nothing anyway.
  if (surplus.empty() || store == nullptr || service.is_behind() || is_backup_open_) {
    service.scrubber().on_referenced_blobs(range->referenced);
    return;
  }
  auto on_secured = [this, &service,
                     referenced = std::move(range->referenced)](std::vector<base::BlobHash> secured) mutable {
    std::erase_if(referenced.blobs, [&secured](const base::ReferencedBlob& blob) {
      return std::ranges::binary_search(secured, blob.hash);
    });
    post_([&service, kept = std::move(referenced)] { service.scrubber().on_referenced_blobs(kept); });
  };
  store->secure(std::move(range->view), std::move(surplus), std::move(on_secured));
}

std::vector<base::ReferencedBlob> BlobPlacement::count_surplus(const ChunkRange& range,
                                                               blobs::BlobService& service) {
  if (range.first_bucket == 0) {
    round_count_ = 0;
  }
  std::vector<base::ReferencedBlob> surplus;
  for (unsigned bucket = range.first_bucket; bucket < range.referenced.next_bucket; ++bucket) {
    for (const base::BlobHash& hash : service.list_local(bucket)) {
      if (const auto chunk = find_chunk(range, hash)) {
        surplus.push_back(*chunk);
      }
    }
  }
  if (service.has_pending_writes()) {
    round_count_.reset();  // list_local() omits blobs that are still being written.
  }
  if (round_count_) {
    *round_count_ += surplus.size();
  }
  if (range.referenced.next_bucket == base::kBucketCount) {
    surplus_blobs_ = round_count_.value_or(kNotCounted);
    if (needs_rounds()) {
      service.scrubber().schedule_round();
    }
  }
  return surplus;
}

void BlobPlacement::forget_count() {
  round_count_.reset();
  surplus_blobs_ = kNotCounted;
}

std::optional<std::uint64_t> BlobPlacement::surplus_blobs() const {
  const std::uint64_t count = surplus_blobs_;
  return count == kNotCounted ? std::nullopt : std::optional(count);
}

}  // namespace parley::node
