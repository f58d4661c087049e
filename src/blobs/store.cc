#include "blobs/store.h"

#include <algorithm>
#include <cerrno>
#include <tuple>
#include <utility>

#include "base/hex.h"
#include "base/limits.h"

namespace parley::blobs {
namespace {

constexpr const char* kMarkerPrefix = "of-cluster-";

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
  return name.starts_with(kMarkerPrefix) || name.starts_with(kJournalPrefix) ||
         (name.size() == 2 && base::from_hex(name));
}

wal::DiskResult<void> Store::put(const Blob& blob) {
  const unsigned bucket = bucket_of(blob.hash);
  std::ignore = begin_write(blob.hash);
  const auto done = blob_files_.write_synced(blob, is_bucket_durable(bucket));
  on_synced_write(bucket, done.has_value());
  end_write(blob.hash, done);
  return done;
}

bool Store::begin_write(const base::BlobHash& hash) {
  Writes& writes = writing_[hash];
  if (writes.count++ == 0) {
    const auto file = files_.open(blob_files_.path_of(hash));
    writes.is_new = !file && file.error().errno_value == ENOENT;
  }
  return writes.is_new;
}

void Store::end_write(const base::BlobHash& hash, const wal::DiskResult<void>& written) {
  Writes& writes = writing_.at(hash);
  if (written) {
    writes.is_new = false;
    damaged_.erase(hash);
  }
  if (--writes.count == 0) {
    writing_.erase(hash);
  }
  if (recently_put_) {
    recently_put_->insert(hash);
  }
  warn_if_failed(written);
}

void Store::on_synced_write(unsigned bucket, bool has_succeeded) {
  if (has_succeeded) {
    durable_buckets_.set(bucket);
  } else {
    durable_buckets_.reset();
  }
}

bool Store::has_free_space(std::uint64_t pending_bytes) {
  auto space = files_.disk_space(folder_);  // The blobs folder may be on a separate disk.
  space = space ? space : files_.disk_space(data_folder_);
  if (space && space->free_bytes < reserved_bytes(*space) + pending_bytes + base::kChunkBytes) {
    warning_ = "the disk that holds " + folder_ + " has no space for more files";
    return false;
  }
  return true;
}

base::Payload Store::get(const base::BlobHash& hash) {
  const auto data = blob_files_.read(hash);
  if (!data) {
    return {};
  }
  if (data->empty()) {
    damaged_.insert(hash);
    warning_ = blob_files_.path_of(hash) + " is damaged; requesting a copy from the other nodes";
  } else {
    damaged_.erase(hash);
  }
  return *data;
}

std::vector<base::BlobHash> Store::list(unsigned bucket) {
  const std::string path = blob_files_.bucket_path(bucket);
  const auto next_write = writing_.lower_bound(base::BlobHash{{static_cast<std::uint8_t>(bucket)}});
  const bool has_writes = next_write != writing_.end() && bucket_of(next_write->first) == bucket;
  std::vector<base::BlobHash> hashes;
  for (const std::string& name : files_.list(path).value_or(std::vector<std::string>())) {
    if (const auto bytes = base::from_hex(name); bytes && bytes->size() == sizeof(base::BlobHash) &&
                                                 static_cast<unsigned char>(bytes->front()) == bucket) {
      std::ranges::copy(*bytes, hashes.emplace_back().bytes.begin());
    } else if (name.starts_with(kTemporaryPrefix) && !has_writes) {
      std::ignore = files_.remove(blob_files_.bucket_path(bucket) + "/" + name);
    }
  }
  std::erase_if(hashes, [this](const base::BlobHash& hash) {
    const auto writes = writing_.find(hash);
    return writes != writing_.end() && writes->second.is_new;
  });
  std::ranges::sort(hashes);
  return hashes;
}

void Store::collect(const base::BlobHash& hash) {
  if (recently_put_ && !recently_put_->contains(hash) && !writing_.contains(hash)) {
    // If the removal fails, the scrubber's next round tries again.
    std::ignore = files_.remove(blob_files_.path_of(hash));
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
  durable_buckets_.reset();
  return true;
}

wal::DiskResult<void> Store::unclaim(const base::ClusterId& cluster_id) {
  const auto removed = files_.remove(folder_ + "/" + kMarkerPrefix + base::to_string(cluster_id));
  if (!removed) {
    return removed.error().errno_value == ENOENT ? wal::DiskResult<void>() : removed;
  }
  return files_.sync_folder(folder_);
}

void Store::warn_if_failed(const wal::DiskResult<void>& done) {
  if (!done) {
    warning_ = done.error().describe();
  }
}

std::string Store::take_warning() { return std::exchange(warning_, {}); }

}  // namespace parley::blobs
