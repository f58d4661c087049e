#include "blobs/store.h"

#include <sodium.h>

#include <algorithm>
#include <cerrno>
#include <iterator>
#include <map>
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

PutResult put_result_of(const wal::DiskResult<void>& done) {
  if (done) {
    return PutResult::on_disk;
  }
  return done.error().errno_value == ENOSPC || done.error().errno_value == EDQUOT ? PutResult::no_space
                                                                                  : PutResult::failed;
}

}  // namespace

bool is_store_entry(const std::string& name) {
  return name.starts_with(kMarkerPrefix) || (name.size() == 2 && base::from_hex(name));
}

Blob make_blob(std::string data) { return {hash_of(data), base::Payload(std::move(data))}; }

bool is_intact(const Blob& blob) { return !blob.data.empty() && hash_of(blob.data.view()) == blob.hash; }

void run_jobs_in_order(std::size_t count, const std::function<void(std::size_t)>& job) {
  for (std::size_t index = 0; index < count; ++index) {
    job(index);
  }
}

std::string Store::bucket_path(unsigned bucket) const {
  return folder_ + "/" + base::to_hex(std::string(1, static_cast<char>(bucket)));
}

std::string Store::path_of(const base::BlobHash& hash) const {
  return bucket_path(hash.bytes.front()) + "/" +
         base::to_hex(std::string(hash.bytes.begin(), hash.bytes.end()));
}

wal::DiskResult<void> Store::write(const Blob& blob, bool is_bucket_durable) const {
  const std::string bucket = bucket_path(blob.hash.bytes.front());
  const std::string temporary = bucket + "/" + kTemporaryName;
  wal::DiskResult<void> done;
  if (!is_bucket_durable) {
    done = wal::make_durable_folder(files_, folder_);
    done = done ? wal::make_durable_folder(files_, bucket) : done;
  }
  const auto file = done ? files_.create(temporary) : std::unexpected(done.error());
  done = file ? (*file)->write_at(0, blob.data.view()) : std::unexpected(file.error());
  done = done ? (*file)->sync_data() : done;
  done = done ? files_.rename(temporary, path_of(blob.hash)) : done;
  done = done ? files_.sync_folder(bucket) : done;
  if (!done) {
    std::ignore = files_.remove(temporary);
  }
  return done;
}

wal::DiskResult<void> Store::write_with_retry(const Blob& blob) const {
  const auto done = write(blob, durable_buckets_.test(blob.hash.bytes.front()));
  // Retry once if a crash has left a temporary file (EEXIST) or a folder was deleted (ENOENT).
  return !done && (done.error().errno_value == EEXIST || done.error().errno_value == ENOENT)
             ? write(blob, false)
             : done;
}

void Store::record_write(const base::BlobHash& hash, bool has_succeeded) {
  if (recently_put_) {
    recently_put_->insert(hash);
  }
  if (has_succeeded) {
    durable_buckets_.set(hash.bytes.front());
    damaged_.erase(hash);
  } else {
    durable_buckets_.reset();
  }
}

wal::DiskResult<void> Store::put(const Blob& blob) {
  const auto done = write_with_retry(blob);
  record_write(blob.hash, done.has_value());
  return done;
}

PutResult Store::put_if_space(const Blob& blob) { return put_all_if_space({&blob, 1}).front(); }

std::vector<PutResult> Store::put_all_if_space(std::span<const Blob> blobs) {
  // The blobs of one bucket share a temporary file name, so they form one job.
  std::map<unsigned, std::vector<std::size_t>> indexes_by_bucket;
  std::uint64_t pending_bytes = 0;
  for (std::size_t index = 0; index < blobs.size(); ++index) {
    const Blob& blob = blobs[index];
    // Rewriting an intact blob needs no additional space.
    if (has_free_space(pending_bytes) || !get(blob.hash).empty()) {
      indexes_by_bucket[blob.hash.bytes.front()].push_back(index);
      pending_bytes += blob.data.size_bytes();
    }
  }
  std::vector<std::optional<wal::DiskResult<void>>> writes(blobs.size());
  run_jobs_(indexes_by_bucket.size(), [&](std::size_t job) {
    for (const std::size_t index :
         std::next(indexes_by_bucket.cbegin(), static_cast<std::ptrdiff_t>(job))->second) {
      writes[index] = write_with_retry(blobs[index]);
    }
  });
  std::vector<PutResult> results(blobs.size(), PutResult::no_space);
  for (std::size_t index = 0; index < blobs.size(); ++index) {
    if (const auto& done = writes[index]) {
      record_write(blobs[index].hash, done->has_value());
      results[index] = put_result_of(*done);
      if (!done->has_value()) {
        warning_ = done->error().describe();
      }
    }
  }
  return results;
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
