// ChunkStore reads and writes the chunks of files as objects in the file store.
//
// An object is named FOLDER/XX/HASH.POSITION. FOLDER belongs to one cluster, and XX is the chunk's bucket:
// the first byte of its hash, in hexadecimal. A node uploads a chunk only once the state refers to that
// chunk, and makes a linearizable read of the state before the upload. POSITION is the log position of that
// read. A DELETE request can reach the server long after it was sent. The position keeps such a request from
// removing a chunk that was uploaded again in the meantime, because the new object has a different name.
//
// Thread-safe. The methods block. If the server fails, the error has the reason kStoreUnavailable, and a
// message that is meant for the operator only.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "backup_repository/store/object_store.h"
#include "blobs/message.h"
#include "node/files/file_storage_record.h"
#include "operations/file_store/claim.h"

namespace parley::operations {

inline constexpr std::string_view kStoreUnavailable = "FILE_STORE_UNAVAILABLE";
[[nodiscard]] base::Error store_unavailable(std::string message);
[[nodiscard]] base::Error chunk_not_in_store();

struct ChunkObject {
  base::BlobHash hash;
  base::Position position;
  std::uint64_t size_bytes = 0;
  auto operator<=>(const ChunkObject&) const = default;
};

class ChunkStore {
 public:
  ChunkStore(std::shared_ptr<backup_repository::ObjectStore> objects, const node::FileStorageRecord& record,
             std::stop_token stop)
      : objects_(std::move(objects)),
        folder_(record.folder),
        inherited_folders_(record.inherited_folders),
        stop_(std::move(stop)) {}

  [[nodiscard]] base::Result<void> put(const blobs::Blob& blob, base::Position position) const;
  // Returns bytes that match `hash`, from the cluster's own folder or an inherited one. Fails with DATA_LOSS
  // if no object has them.
  [[nodiscard]] base::Result<base::Payload> get(const base::BlobHash& hash) const;
  // Returns the objects in the cluster's own folder whose hash begins with the byte `bucket`, sorted by hash
  // and then by position.
  [[nodiscard]] base::Result<std::vector<ChunkObject>> list(unsigned bucket) const;
  [[nodiscard]] base::Result<void> remove(const ChunkObject& object) const;

  // The marker is an object that the leader writes before the first chunk. A node that cannot find it is
  // configured with a different store than the cluster uses. get_marker() fails in that case.
  [[nodiscard]] base::Result<void> put_marker(const std::string& text) const;
  [[nodiscard]] base::Result<std::string> get_marker() const;

  // These methods access the claims in the cluster's own folder (see ForkGuard). list_claims() sorts its
  // result by Claim::number.
  [[nodiscard]] base::Result<std::vector<Claim>> list_claims() const;
  [[nodiscard]] base::Result<void> put_claim(const Claim& claim) const;
  [[nodiscard]] base::Result<void> remove_claim(const Claim& claim) const;

 private:
  [[nodiscard]] base::Result<std::vector<ChunkObject>> list_objects(const std::string& folder,
                                                                    const std::string& prefix) const;
  [[nodiscard]] base::Result<base::Payload> get_from(const std::string& folder,
                                                     const base::BlobHash& hash) const;

  std::shared_ptr<backup_repository::ObjectStore> objects_;
  std::string folder_;
  std::vector<std::string> inherited_folders_;
  std::stop_token stop_;
};

// Returns access to the folders that the record names, or fails at once if the store is known to be down.
using OpenStore = std::function<base::Result<ChunkStore>(const node::FileStorageRecord&)>;

// Returns the object with the highest position among those for `hash` in a result of ChunkStore::list().
[[nodiscard]] std::optional<ChunkObject> newest_object(const std::vector<ChunkObject>& objects,
                                                       const base::BlobHash& hash);

}  // namespace parley::operations
