#include "node/recovery/backup_maker.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "chat/integrity/state_inspection.h"
#include "node/util/thread_name.h"

namespace parley::node {
namespace {

std::unexpected<base::Error> no_backup(const std::string& why) {
  return std::unexpected(
      base::refused(base::Code::unavailable, "NO_BACKUP", "No backup was made: " + why + "."));
}

constexpr const char* kNodeStops = "the node is stopping";
constexpr std::chrono::milliseconds kLookAtSinkEvery{1};

}  // namespace

BackupMaker::BackupMaker(ChatNode& node, BlobThread& blobs, wal::FileSystem& files, const std::string& folder,
                         std::string sqlite_vfs, std::function<bool(const std::string&)> copy_state)
    : node_(node),
      blobs_(blobs),
      files_(files),
      path_(folder + "/" + file_),
      sqlite_vfs_(std::move(sqlite_vfs)),
      copy_state_(std::move(copy_state)) {}

template <class T>
void BackupMaker::tell(std::optional<T>& place, T news) {
  const std::scoped_lock lock(mutex_);
  place = std::move(news);
  told_.notify_one();
}

template <class T>
std::optional<T> BackupMaker::wait_for(std::optional<T>& place, const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  told_.wait(lock, stop, [&place] { return place.has_value(); });
  return std::exchange(place, std::nullopt);
}

void BackupMaker::begin(std::shared_ptr<BackupSink> sink) {
  std::unique_lock lock(mutex_);
  if (is_stopped_ || std::exchange(is_busy_, true)) {
    const auto refusal = no_backup(is_stopped_ ? kNodeStops : "another one is under way");
    lock.unlock();
    sink->on_end(refusal);
    return;
  }
  thread_ = std::jthread([this, sink = std::move(sink)](const std::stop_token& stop) {
    name_this_thread("backup");
    blobs_.hold(true);  // Otherwise a blob that the copy refers to could be deleted before it is packed.
    const base::Result<void> end = make(*sink, stop);
    blobs_.hold(false);
    // If this fails, the next start deletes the file.
    [[maybe_unused]] const auto removed = files_.remove(path_);
    {
      const std::scoped_lock done(mutex_);
      is_busy_ = false;
    }
    sink->on_end(end);
  });
}

void BackupMaker::on_copied(const StateCopied& copied) { tell(copied_, copied); }

void BackupMaker::stop() {
  std::jthread ending;  // Declared before the lock, so that the thread is joined after the lock is released.
  const std::scoped_lock lock(mutex_);
  is_stopped_ = true;
  ending = std::move(thread_);
}

base::Result<void> BackupMaker::make(BackupSink& sink, const std::stop_token& stop) {
  constexpr std::chrono::seconds kBarrierPatience{10};
  node_.read(ReadMode::linearizable, std::chrono::steady_clock::now() + kBarrierPatience,
             [this](const base::Result<chat::Reader*>& reader, const AsOf&) {
               tell(has_passed_barrier_, reader.has_value());
             });
  // If the read barrier fails, the backup is still made but marked as stale. A cluster that has lost its
  // majority needs a backup most of all.
  const bool is_stale = !wait_for(has_passed_barrier_, stop).value_or(false);
  if (!copy_state_(file_)) {
    return no_backup("the node is overloaded");
  }
  const auto copied = wait_for(copied_, stop);
  if (!copied || !copied->why.empty()) {
    return no_backup(copied ? copied->why : kNodeStops);
  }
  const auto made_unix_ms = static_cast<std::uint64_t>(node_.server_time_unix_ms());
  const auto found = chat::inspect_state({.path = path_, .vfs = sqlite_vfs_}, stop);
  if (!found || found->cluster_id.is_none()) {
    return no_backup(found ? "this node has no data yet" : found.error().what);
  }
  backup::Contents contents{.cluster_id = found->cluster_id,
                            .position = found->applied,
                            .made_unix_ms = made_unix_ms,
                            .state_bytes = copied->size_bytes,
                            .hash_version = static_cast<std::uint64_t>(found->hash.version),
                            .hash = found->hash.value};
  const auto counted =
      chat::visit_blobs({.path = path_, .vfs = sqlite_vfs_}, [&contents](const base::NamedBlob& blob) {
        ++contents.blobs;
        contents.blob_bytes += blob.size_bytes;
        return true;
      });
  const Give give = [&](std::string bytes) -> base::Result<void> {
    while (sink.is_behind() && !stop.stop_requested()) {
      std::this_thread::sleep_for(kLookAtSinkEvery);
    }
    if (stop.stop_requested()) {
      return no_backup(kNodeStops);
    }
    return sink.on_piece(std::move(bytes), contents.position, is_stale) ? base::Result<void>()
                                                                        : no_backup("nobody takes it");
  };
  backup::Packer packer(contents);
  auto done = counted ? pack_state(packer, contents.state_bytes, give) : no_backup(counted.error().what);
  done = done ? pack_blobs(packer, give, stop) : done;
  if (done) {
    spdlog::info("a backup is given out: {}", backup::describe(contents));
  }
  return done;
}

base::Result<void> BackupMaker::pack_state(backup::Packer& packer, std::uint64_t size_bytes,
                                           const Give& give) {
  constexpr std::uint64_t kPieceBytes = 256UL * 1024;
  const auto file = files_.open(path_);
  if (!file) {
    return no_backup(file.error().describe());
  }
  base::Result<void> done;
  for (std::uint64_t offset_bytes = 0; done && offset_bytes < size_bytes;) {
    const auto state = (*file)->read_at(offset_bytes, std::min(kPieceBytes, size_bytes - offset_bytes));
    if (!state || state->empty()) {
      return no_backup(state ? "the copy of the state is cut short" : state.error().describe());
    }
    offset_bytes += state->size();
    done = give(packer.pack(*state));
  }
  return done;
}

// A blob that no node can supply is recorded as missing, because the rest of the backup is still useful.
base::Result<void> BackupMaker::pack_blobs(backup::Packer& packer, const Give& give,
                                           const std::stop_token& stop) {
  constexpr std::chrono::seconds kBlobPatience{5};
  base::Result<void> done;
  const auto visited =
      chat::visit_blobs({.path = path_, .vfs = sqlite_vfs_}, [&](const base::NamedBlob& named) {
        blobs_.get(named.hash, std::chrono::steady_clock::now() + kBlobPatience,
                   [this](base::Result<base::Payload> data) { tell(blob_, std::move(data)); });
        const auto data = wait_for(blob_, stop);
        if (!data || (!*data && data->error().code == base::Code::resource_exhausted)) {
          done = no_backup(data ? "the node is overloaded" : kNodeStops);
        } else {
          done = give(packer.pack_blob(*data ? (*data)->view() : ""));
        }
        return done.has_value();
      });
  return visited ? done : no_backup(visited.error().what);
}

}  // namespace parley::node
