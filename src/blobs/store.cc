#include "blobs/store.h"

#include <sodium.h>

#include <algorithm>
#include <cerrno>
#include <tuple>
#include <utility>

#include "base/ensure.h"
#include "base/hex.h"
#include "base/limits.h"

namespace parley::blobs {
namespace {

constexpr const char* kTemporaryName = "incoming";  // A blob's file name in its bucket until it is complete.
constexpr const char* kMarkerPrefix = "of-cluster-";

base::BlobHash hash_of(std::string_view data) {
  base::BlobHash hash;
  const int failed =
      crypto_generichash(hash.bytes.data(), hash.bytes.size(),
                         reinterpret_cast<const unsigned char*>(data.data()), data.size(), nullptr, 0);
  base::ensure(failed == 0, "BLAKE2b hashing must not fail");
  return hash;
}

// Returns how much free space blobs must leave on the disk. It is the sum of two amounts:
// - Up to 256 MiB, so that blobs do not push the disk to the space level `low` (see
//   node/api/disk_space_level.h).
// - Up to 2 GiB, which are left for future chat messages.
std::uint64_t reserved_bytes(const wal::DiskSpace& disk) {
  return std::min<std::uint64_t>(256U << 20U, disk.size_bytes / 2) +
         std::min<std::uint64_t>(2ULL << 30U, disk.size_bytes / 20);
}

}  // namespace

bool is_store_entry(const std::string& name) {
  return name.starts_with(kMarkerPrefix) || (name.size() == 2 && base::from_hex(name));
}

Blob make_blob(std::string data) { return {hash_of(data), base::Payload(std::move(data))}; }

bool is_intact(const Blob& blob) { return !blob.data.empty() && hash_of(blob.data.view()) == blob.hash; }

std::string Store::bucket_path(unsigned bucket) const {
  return folder_ + "/" + base::to_hex(std::string(1, static_cast<char>(bucket)));
}

std::string Store::path_of(const base::BlobHash& hash) const {
  return bucket_path(hash.bytes.front()) + "/" +
         base::to_hex(std::string(hash.bytes.begin(), hash.bytes.end()));
}

wal::DiskResult<void> Store::write(const Blob& blob) {
  const std::string bucket = bucket_path(blob.hash.bytes.front());
  auto done = durable_buckets_.any() ? wal::DiskResult<void>() : wal::make_durable_folder(files_, folder_);
  if (done && !durable_buckets_.test(blob.hash.bytes.front())) {
    done = wal::make_durable_folder(files_, bucket);
  }
  const auto file = done ? files_.create(bucket + "/" + kTemporaryName) : std::unexpected(done.error());
  done = file ? (*file)->write_at(0, blob.data.view()) : std::unexpected(file.error());
  done = done ? (*file)->sync_data() : done;
  done = done ? files_.rename(bucket + "/" + kTemporaryName, path_of(blob.hash)) : done;
  done = done ? files_.sync_folder(bucket) : done;
  if (done) {
    durable_buckets_.set(blob.hash.bytes.front());
    damaged_.erase(blob.hash);
  } else {
    durable_buckets_.reset();
    std::ignore = files_.remove(bucket + "/" + kTemporaryName);
  }
  return done;
}

wal::DiskResult<void> Store::put(const Blob& blob) {
  if (recently_put_) {
    recently_put_->insert(blob.hash);
  }
  const auto done = write(blob);
  // Retry once if a crash has left a temporary file (EEXIST) or a folder was deleted (ENOENT).
  return !done && (done.error().errno_value == EEXIST || done.error().errno_value == ENOENT) ? write(blob)
                                                                                             : done;
}

PutResult Store::put_if_space(const Blob& blob) {
  if (!has_free_space() && get(blob.hash).empty()) {  // Rewriting an intact blob needs no additional space.
    return PutResult::no_space;
  }
  const auto done = put(blob);
  if (done) {
    return PutResult::on_disk;
  }
  warning_ = done.error().describe();
  return done.error().errno_value == ENOSPC || done.error().errno_value == EDQUOT ? PutResult::no_space
                                                                                  : PutResult::failed;
}

bool Store::has_free_space() {
  auto space = files_.disk_space(folder_);  // The blobs folder may be on a separate disk.
  space = space ? space : files_.disk_space(data_folder_);
  if (space && space->free_bytes < reserved_bytes(*space) + base::kChunkBytes) {
    warning_ = "the disk that holds " + folder_ + " has no space for more files";
    return false;
  }
  return true;
}

base::Payload Store::get(const base::BlobHash& hash) {
  const auto file = files_.open(path_of(hash));
  if (!file) {
    return {};
  }
  const std::uint64_t size_bytes = std::min((*file)->size_bytes().value_or(0), base::kChunkBytes + 1);
  const Blob blob{hash, base::Payload((*file)->read_at(0, size_bytes).value_or(""))};
  if (!is_intact(blob)) {
    damaged_.insert(hash);
    warning_ = path_of(hash) + " is damaged; requesting a copy from the other nodes";
    return {};
  }
  damaged_.erase(hash);
  return blob.data;
}

std::vector<base::BlobHash> Store::list(unsigned bucket) {
  std::vector<base::BlobHash> hashes;
  for (const std::string& name : files_.list(bucket_path(bucket)).value_or(std::vector<std::string>())) {
    if (const auto bytes = base::from_hex(name); bytes && bytes->size() == sizeof(base::BlobHash) &&
                                                 static_cast<unsigned char>(bytes->front()) == bucket) {
      std::ranges::copy(*bytes, hashes.emplace_back().bytes.begin());
    } else if (name == kTemporaryName) {
      std::ignore = files_.remove(bucket_path(bucket) + "/" + name);
    }
  }
  std::ranges::sort(hashes);
  return hashes;
}

void Store::collect(const base::BlobHash& hash) {
  if (recently_put_ && !recently_put_->contains(hash)) {
    // If the removal fails, the scrubber's next round tries again.
    std::ignore = files_.remove(path_of(hash));
    damaged_.erase(hash);
  }
}

bool Store::claim(const base::ClusterId& cluster_id) {
  const std::string own_marker = kMarkerPrefix + base::to_string(cluster_id);
  const auto names = files_.list(folder_);
  if (!names || cluster_id.is_none()) {
    return false;
  }
  if (std::ranges::binary_search(*names, own_marker)) {
    marker_name_ = own_marker;
  } else if (files_.make_folder(folder_) && files_.create(folder_ + "/" + own_marker)) {
    marker_name_ = own_marker;
    std::ignore = files_.sync_folder(folder_);
  }
  const auto other = std::ranges::find_if(*names, [&own_marker](const std::string& name) {
    return name.starts_with(kMarkerPrefix) && name != own_marker;
  });
  if (other != names->end()) {
    warning_ =
        folder_ +
        " contains files of another cluster, so nothing in it is deleted; to allow their deletion, remove " +
        folder_ + "/" + *other;
  }
  return other == names->end();
}

bool Store::detect_emptied_folder() {
  if (marker_name_.empty() || files_.open(folder_ + "/" + marker_name_)) {
    return false;
  }
  marker_name_.clear();
  return true;
}

wal::DiskResult<void> Store::unclaim(const base::ClusterId& cluster_id) {
  const auto removed = files_.remove(folder_ + "/" + kMarkerPrefix + base::to_string(cluster_id));
  return !removed && removed.error().errno_value == ENOENT ? wal::DiskResult<void>() : removed;
}

std::string Store::take_warning() { return std::exchange(warning_, {}); }

}  // namespace parley::blobs
