#include "blobs/blob_files.h"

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

base::BlobHash hash_of(std::string_view data) {
  base::BlobHash hash;
  const int failed =
      crypto_generichash(hash.bytes.data(), hash.bytes.size(),
                         reinterpret_cast<const unsigned char*>(data.data()), data.size(), nullptr, 0);
  base::ensure(failed == 0, "BLAKE2b hashing must not fail");
  return hash;
}

// Creates the file `temporary`, lets `fill` write it, and renames it to `path`.
wal::DiskResult<void> write_and_rename(wal::FileSystem& files, const std::string& temporary,
                                       const std::string& path, const auto& fill) {
  const auto file = files.create(temporary);
  wal::DiskResult<void> done = file ? fill(**file) : std::unexpected(file.error());
  done = done ? files.rename(temporary, path) : done;
  if (!done) {
    std::ignore = files.remove(temporary);
  }
  return done;
}

// Returns true if a write failed for one of these two reasons:
// - A temporary file was left behind by a crash (EEXIST).
// - A folder is missing (ENOENT).
bool is_worth_a_retry(const wal::DiskResult<void>& done) {
  return !done && (done.error().errno_value == EEXIST || done.error().errno_value == ENOENT);
}

wal::DiskResult<void> write_and_sync(wal::File& file, std::string_view data) {
  // File::write_synced() bypasses the page cache, which saves CPU time for a full chunk. It pads the file to
  // a multiple of 4 KiB, so it does not suit other sizes.
  if (data.size() == base::kChunkBytes) {
    return file.write_synced(0, data);
  }
  const auto written = file.write_at(0, data);
  return written ? file.sync_data() : written;
}

}  // namespace

Blob make_blob(std::string data) { return {hash_of(data), base::Payload(std::move(data))}; }

bool is_intact(const Blob& blob) { return !blob.data.empty() && hash_of(blob.data.view()) == blob.hash; }

std::string BlobFiles::bucket_path(unsigned bucket) const {
  return folder_ + "/" + base::to_hex(std::string(1, static_cast<char>(bucket)));
}

std::string BlobFiles::path_of(const base::BlobHash& hash) const {
  return bucket_path(bucket_of(hash)) + "/" + base::to_hex(std::string(hash.bytes.begin(), hash.bytes.end()));
}

std::optional<base::Payload> BlobFiles::read(const base::BlobHash& hash) const {
  const auto file = files_.open(path_of(hash));
  if (!file) {
    return std::nullopt;
  }
  const std::uint64_t size_bytes = std::min((*file)->size_bytes().value_or(0), base::kChunkBytes + 1);
  const Blob blob{hash, base::Payload((*file)->read_at(0, size_bytes).value_or(""))};
  return is_intact(blob) ? blob.data : base::Payload();
}

wal::DiskResult<void> BlobFiles::write_synced(const Blob& blob, bool is_bucket_durable) const {
  const std::string bucket = bucket_path(bucket_of(blob.hash));
  const auto attempt = [&](bool makes_folders) {
    wal::DiskResult<void> done;
    if (makes_folders) {
      done = wal::make_durable_folder(files_, folder_);
      done = done ? wal::make_durable_folder(files_, bucket) : done;
    }
    done = done
               ? write_and_rename(files_, bucket + "/" + kTemporaryPrefix, path_of(blob.hash),
                                  [&blob](wal::File& file) { return write_and_sync(file, blob.data.view()); })
               : done;
    return done ? files_.sync_folder(bucket) : done;
  };
  const auto done = attempt(!is_bucket_durable);
  return is_worth_a_retry(done) ? attempt(true) : done;
}

wal::DiskResult<void> BlobFiles::write_for_journal(const Blob& blob, unsigned journal, Sync sync) const {
  const std::string bucket = bucket_path(bucket_of(blob.hash));
  const auto attempt = [&] {
    return write_and_rename(files_, bucket + "/" + kTemporaryPrefix + "-" + std::to_string(journal),
                            path_of(blob.hash), [&](wal::File& file) {
                              return sync == Sync::none ? file.write_at(0, blob.data.view())
                                                        : write_and_sync(file, blob.data.view());
                            });
  };
  const auto done = attempt();
  return is_worth_a_retry(done) && files_.make_folder(bucket) ? attempt() : done;
}

}  // namespace parley::blobs
