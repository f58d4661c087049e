#include "operations/file_store/chunk_store.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/hex.h"
#include "base/text/parse_decimal.h"
#include "blobs/store.h"

namespace parley::operations {
namespace {

constexpr const char* kMarkerName = "/parley-files";

std::string bucket_prefix(const std::string& folder, unsigned bucket) {
  return fmt::format("{}/{:02x}/", folder, bucket);
}

std::string chunk_prefix(const std::string& folder, const base::BlobHash& hash) {
  return fmt::format("{}{:02x}.", bucket_prefix(folder, hash.bytes.front()), fmt::join(hash.bytes, ""));
}

std::string object_name(const std::string& folder, const ChunkObject& object) {
  return chunk_prefix(folder, object.hash) + std::to_string(object.position.value());
}

std::string claims_prefix(const std::string& folder) { return fmt::format("{}/{}/", folder, kClaimsFolder); }

// Returns nullopt if the object's name does not have the form that object_name() produces. Listings of chunks
// omit such an object, so it is neither read nor deleted.
std::optional<ChunkObject> parse_object(const std::string& folder,
                                        const backup_repository::ListedObject& listed) {
  const std::string_view name = std::string_view(listed.name).substr(listed.name.rfind('/') + 1);
  const std::size_t dot = name.find('.');
  const auto hash = base::from_hex(name.substr(0, dot));
  const auto position = base::parse_decimal<std::uint64_t>(name.substr(dot + 1));
  if (!hash || hash->size() != sizeof(base::BlobHash) || !position) {
    return std::nullopt;
  }
  ChunkObject object{.position = base::Position(*position), .size_bytes = listed.size_bytes};
  std::ranges::copy(*hash, object.hash.bytes.begin());
  return object_name(folder, object) == listed.name ? std::optional(object) : std::nullopt;
}

base::Result<void> to_store_result(const backup_repository::Result<void>& result) {
  return result ? base::Result<void>() : std::unexpected(store_unavailable(result.error().message));
}

}  // namespace

base::Error store_unavailable(std::string message) {
  return base::refused(base::Code::unavailable, std::string(kStoreUnavailable), std::move(message));
}

base::Error chunk_not_in_store() {
  return base::refused(base::Code::data_loss, "FILE_LOST", "The file store has no good copy of this file.");
}

std::optional<ChunkObject> newest_object(const std::vector<ChunkObject>& objects,
                                         const base::BlobHash& hash) {
  const auto [first, end] = std::ranges::equal_range(objects, hash, {}, &ChunkObject::hash);
  return first == end ? std::nullopt : std::optional(*std::prev(end));
}

base::Result<void> ChunkStore::put(const blobs::Blob& blob, base::Position position) const {
  return to_store_result(objects_->put(object_name(folder_, {blob.hash, position}), blob.data.view(), stop_));
}

base::Result<base::Payload> ChunkStore::get(const base::BlobHash& hash) const {
  auto data = get_from(folder_, hash);
  for (const std::string& folder : inherited_folders_) {
    if (!data && data.error().code == base::Code::data_loss) {
      data = get_from(folder, hash);
    }
  }
  return data;
}

base::Result<base::Payload> ChunkStore::get_from(const std::string& folder,
                                                 const base::BlobHash& hash) const {
  constexpr int kMaxListings = 3;
  for (int listing = 0; listing < kMaxListings; ++listing) {
    auto objects = list_objects(folder, chunk_prefix(folder, hash));
    if (!objects) {
      return std::unexpected(objects.error());
    }
    bool has_vanished = false;
    for (; !objects->empty(); objects->pop_back()) {
      auto bytes = objects_->get(object_name(folder, objects->back()), stop_);
      if (bytes) {
        if (blobs::Blob blob{hash, base::Payload(*std::move(bytes))}; blobs::is_intact(blob)) {
          return blob.data;
        }
      } else if (!bytes.error().is_data_loss()) {
        return std::unexpected(store_unavailable(bytes.error().message));
      } else if (bytes.error().kind == backup_repository::ErrorKind::missing) {
        // After list_objects() returned, a newer object may have been written for this chunk, and the leader
        // may then have deleted this older object. Another listing would find the newer object.
        has_vanished = true;
      }
    }
    if (!has_vanished) {
      return std::unexpected(chunk_not_in_store());
    }
  }
  return std::unexpected(store_unavailable(objects_->location() + " lists objects that it does not have"));
}

base::Result<std::vector<ChunkObject>> ChunkStore::list(unsigned bucket) const {
  return list_objects(folder_, bucket_prefix(folder_, bucket));
}

base::Result<std::vector<ChunkObject>> ChunkStore::list_objects(const std::string& folder,
                                                                const std::string& prefix) const {
  std::vector<ChunkObject> objects;
  const auto collect = [&](const backup_repository::ListedObject& listed) {
    if (const auto object = parse_object(folder, listed)) {
      objects.push_back(*object);
    }
    return backup_repository::Result<void>();
  };
  if (const auto listed = to_store_result(objects_->list(prefix, collect, stop_)); !listed) {
    return std::unexpected(listed.error());
  }
  std::ranges::sort(objects);
  return objects;
}

base::Result<void> ChunkStore::remove(const ChunkObject& object) const {
  return to_store_result(objects_->remove(object_name(folder_, object), stop_));
}

base::Result<void> ChunkStore::put_marker(const std::string& text) const {
  return to_store_result(objects_->put(folder_ + kMarkerName, text, stop_));
}

base::Result<std::string> ChunkStore::get_marker() const {
  auto text = objects_->get(folder_ + kMarkerName, stop_);
  if (text) {
    return *std::move(text);
  }
  return std::unexpected(store_unavailable(
      text.error().message + (text.error().is_data_loss()
                                  ? ", so this is not the cluster's store; check file-store and s3-endpoint"
                                  : "")));
}

base::Result<std::vector<Claim>> ChunkStore::list_claims() const {
  const std::string prefix = claims_prefix(folder_);
  std::vector<Claim> claims;
  const auto collect = [&](const backup_repository::ListedObject& listed) {
    const auto claim = parse_claim(std::string_view(listed.name).substr(listed.name.rfind('/') + 1));
    if (claim && prefix + claim_name(*claim) == listed.name) {
      claims.push_back(*claim);
    }
    return backup_repository::Result<void>();
  };
  if (const auto listed = to_store_result(objects_->list(prefix, collect, stop_)); !listed) {
    return std::unexpected(listed.error());
  }
  std::ranges::sort(claims);
  return claims;
}

base::Result<void> ChunkStore::put_claim(const Claim& claim) const {
  return to_store_result(objects_->put(claims_prefix(folder_) + claim_name(claim),
                                       "A Parley cluster uses this folder.\n", stop_));
}

base::Result<void> ChunkStore::remove_claim(const Claim& claim) const {
  return to_store_result(objects_->remove(claims_prefix(folder_) + claim_name(claim), stop_));
}

}  // namespace parley::operations
