#include "node/recovery/backup_maker.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "chat/integrity/state_inspection.h"
#include "node/util/thread_name.h"

namespace parley::node {
namespace {

std::unexpected<base::Error> backup_error(const std::string& reason) {
  return std::unexpected(
      base::refused(base::Code::unavailable, "NO_BACKUP", "The backup failed: " + reason + "."));
}

constexpr const char* kNodeStoppingReason = "the node is stopping";
constexpr std::chrono::milliseconds kSinkPollInterval{1};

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
void BackupMaker::set_result(std::optional<T>& slot, T value) {
  const std::scoped_lock lock(mutex_);
  slot = std::move(value);
  result_ready_.notify_one();
}

template <class T>
std::optional<T> BackupMaker::wait_for(std::optional<T>& slot, const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  result_ready_.wait(lock, stop, [&slot] { return slot.has_value(); });
  return std::exchange(slot, std::nullopt);
}

void BackupMaker::start(std::shared_ptr<BackupSink> sink) {
  std::unique_lock lock(mutex_);
  if (is_stopped_ || std::exchange(is_busy_, true)) {
    const auto refusal = backup_error(is_stopped_ ? kNodeStoppingReason : "another backup is in progress");
    lock.unlock();
    sink->on_end(refusal);
    return;
  }
  thread_ = std::jthread([this, sink = std::move(sink)](const std::stop_token& stop) {
    set_thread_name("backup");
    blobs_.pause_deletion(
        true);  // Otherwise a blob that the copy refers to could be deleted before it is packed.
    const base::Result<void> outcome = make_backup(*sink, stop);
    blobs_.pause_deletion(false);
    // If this fails, the next start deletes the file.
    [[maybe_unused]] const auto removed = files_.remove(path_);
    {
      const std::scoped_lock done(mutex_);
      is_busy_ = false;
    }
    sink->on_end(outcome);
  });
}

void BackupMaker::on_copied(const StateCopied& copied) { set_result(copied_, copied); }

void BackupMaker::stop() {
  std::jthread
      thread_to_join;  // Declared before the lock, so that the thread is joined after the lock is released.
  const std::scoped_lock lock(mutex_);
  is_stopped_ = true;
  thread_to_join = std::move(thread_);
}

base::Result<void> BackupMaker::make_backup(BackupSink& sink, const std::stop_token& stop) {
  constexpr std::chrono::seconds kBarrierTimeout{10};
  node_.read(ReadMode::linearizable, std::chrono::steady_clock::now() + kBarrierTimeout,
             [this](const base::Result<chat::Reader*>& reader, const AsOf&) {
               set_result(has_passed_barrier_, reader.has_value());
             });
  // If the read barrier fails, the backup is still made but marked as stale. A cluster that has lost its
  // majority needs a backup most of all.
  const bool is_stale = !wait_for(has_passed_barrier_, stop).value_or(false);
  if (!copy_state_(file_)) {
    return backup_error("the node is overloaded");
  }
  const auto copied = wait_for(copied_, stop);
  if (!copied || !copied->error.empty()) {
    return backup_error(copied ? copied->error : kNodeStoppingReason);
  }
  const auto made_unix_ms = static_cast<std::uint64_t>(node_.server_time_unix_ms());
  const auto inspected = chat::inspect_state({.path = path_, .vfs = sqlite_vfs_}, stop);
  if (!inspected || inspected->cluster_id.is_none()) {
    return backup_error(inspected ? "this node has no data yet" : inspected.error().what);
  }
  backup::Contents contents{.cluster_id = inspected->cluster_id,
                            .position = inspected->applied,
                            .created_unix_ms = made_unix_ms,
                            .state_bytes = copied->size_bytes,
                            .hash_version = static_cast<std::uint64_t>(inspected->hash.version),
                            .hash = inspected->hash.value};
  const auto counted =
      chat::visit_blobs({.path = path_, .vfs = sqlite_vfs_}, [&contents](const base::ReferencedBlob& blob) {
        ++contents.blobs;
        contents.blob_bytes += blob.size_bytes;
        return true;
      });
  const Emit emit = [&](std::string bytes) -> base::Result<void> {
    while (sink.is_backlogged() && !stop.stop_requested()) {
      std::this_thread::sleep_for(kSinkPollInterval);
    }
    if (stop.stop_requested()) {
      return backup_error(kNodeStoppingReason);
    }
    return sink.on_piece(std::move(bytes), contents.position, is_stale)
               ? base::Result<void>()
               : backup_error("the client stopped receiving it");
  };
  backup::Packer packer(contents);
  auto done = counted ? pack_state(packer, contents.state_bytes, emit) : backup_error(counted.error().what);
  done = done ? pack_blobs(packer, emit, stop) : done;
  if (done) {
    spdlog::info("sent a backup: {}", backup::describe(contents));
  }
  return done;
}

base::Result<void> BackupMaker::pack_state(backup::Packer& packer, std::uint64_t size_bytes,
                                           const Emit& emit) {
  constexpr std::uint64_t kPieceBytes = 256UL * 1024;
  const auto file = files_.open(path_);
  if (!file) {
    return backup_error(file.error().describe());
  }
  base::Result<void> done;
  for (std::uint64_t offset_bytes = 0; done && offset_bytes < size_bytes;) {
    const auto state = (*file)->read_at(offset_bytes, std::min(kPieceBytes, size_bytes - offset_bytes));
    if (!state || state->empty()) {
      return backup_error(state ? "the copy of the state is truncated" : state.error().describe());
    }
    offset_bytes += state->size();
    done = emit(packer.pack(*state));
  }
  return done;
}

// A blob that no node can supply is recorded as missing, because the rest of the backup is still useful.
base::Result<void> BackupMaker::pack_blobs(backup::Packer& packer, const Emit& emit,
                                           const std::stop_token& stop) {
  constexpr std::chrono::seconds kBlobTimeout{5};
  base::Result<void> done;
  const auto visited =
      chat::visit_blobs({.path = path_, .vfs = sqlite_vfs_}, [&](const base::ReferencedBlob& blob) {
        blobs_.get(blob.hash, std::chrono::steady_clock::now() + kBlobTimeout,
                   [this](base::Result<base::Payload> data) { set_result(blob_, std::move(data)); });
        const auto data = wait_for(blob_, stop);
        if (!data || (!*data && data->error().code == base::Code::resource_exhausted)) {
          done = backup_error(data ? "the node is overloaded" : kNodeStoppingReason);
        } else {
          done = emit(packer.pack_blob(*data ? (*data)->view() : ""));
        }
        return done.has_value();
      });
  return visited ? done : backup_error(visited.error().what);
}

}  // namespace parley::node
