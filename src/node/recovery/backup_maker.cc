#include "node/recovery/backup_maker.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/threads/cancellation_poller.h"
#include "node/recovery/await_callback.h"
#include "node/recovery/copied_state.h"
#include "node/util/thread_name.h"

namespace parley::node {
namespace {

std::unexpected<base::Error> backup_error(const std::string& reason) {
  return std::unexpected(
      base::refused(base::Code::unavailable, "NO_BACKUP", "The backup failed: " + reason + "."));
}

constexpr const char* kNodeStoppingReason = "the node is stopping";
constexpr std::chrono::milliseconds kSinkPollInterval{1};
// A backup copies the state to a file named "copy-N.db". These constants are the values of N for a streamed
// backup and for a scheduled backup. They are the two largest 64-bit numbers. Snapshot files have names of
// the same form, but their numbers count up from a random value below 2^63, so the names never collide.
constexpr std::uint64_t kStreamedCopyNumber = kBackupCopyId;
constexpr std::uint64_t kScheduledCopyNumber = kBackupCopyId - 1;

// Encodes the source in the format of a backup file, and passes the bytes to `emit`. A blob that cannot be
// fetched in time is recorded as missing, because the rest of the backup is still useful.
backup::Status pack_backup(backup::Source& source, const std::function<backup::Status(std::string)>& emit,
                           const std::stop_token& stop) {
  constexpr std::uint64_t kPieceBytes = 256UL * 1024;
  const std::uint64_t state_bytes = source.contents().state_bytes;
  backup::Packer packer(source.contents());
  backup::Status done;
  for (std::uint64_t offset_bytes = 0; done && offset_bytes < state_bytes; offset_bytes += kPieceBytes) {
    const auto piece = source.read_state(offset_bytes, std::min(kPieceBytes, state_bytes - offset_bytes));
    done = piece ? emit(packer.pack(*piece)) : std::unexpected(piece.error());
  }
  if (!done) {
    return done;
  }
  const auto visited = source.visit_blobs([&](const base::ReferencedBlob& blob) {
    const auto data = source.read_blob(blob.hash, stop);
    done = data ? emit(packer.pack_blob(*data)) : std::unexpected(data.error());
    return done.has_value();
  });
  return visited ? done : visited;
}

}  // namespace

// While a DeletionPause exists, this node deletes no blobs. The node also reports that it is making a backup,
// so the leader postpones deletions from the file store. A backup must create a DeletionPause before it
// starts its read barrier. Otherwise a user could delete a file just after the barrier, and the leader could
// remove the file's objects from the file store. If this node had not applied that deletion yet, the backup
// would list the file but could not read its contents.
class BackupMaker::DeletionPause {
 public:
  explicit DeletionPause(BackupMaker& maker) : maker_(maker) { maker_.count_deletion_pauses(1); }
  ~DeletionPause() { maker_.count_deletion_pauses(-1); }
  DeletionPause(const DeletionPause&) = delete;
  DeletionPause& operator=(const DeletionPause&) = delete;

 private:
  BackupMaker& maker_;
};

BackupMaker::BackupMaker(ChatNode& node, BlobRouter& blobs, wal::FileSystem& files, std::string folder,
                         std::string sqlite_vfs, BackupCopier::StartCopy copy_state)
    : node_(node),
      blobs_(blobs),
      files_(files),
      folder_(std::move(folder)),
      sqlite_vfs_(std::move(sqlite_vfs)),
      copier_(std::move(copy_state),
              [this](const std::string& file) { std::ignore = files_.remove(folder_ + "/" + file); }) {}

void BackupMaker::start(std::shared_ptr<BackupSink> sink) {
  std::unique_lock lock(mutex_);
  if (is_stopped_ || std::exchange(is_streaming_, true)) {
    const auto refusal = backup_error(is_stopped_ ? kNodeStoppingReason : "another backup is in progress");
    lock.unlock();
    sink->on_end(refusal);
    return;
  }
  thread_ = std::jthread([this, sink = std::move(sink)](const std::stop_token& stop) {
    set_thread_name("backup");
    const backup::Status outcome = stream_backup(*sink, stop);
    {
      const std::scoped_lock done(mutex_);
      is_streaming_ = false;
    }
    sink->on_end(outcome ? base::Result<void>() : backup_error(outcome.error()));
  });
}

backup::SourceResult BackupMaker::open_source(const std::stop_token& stop) {
  const DeletionPause pause(*this);
  if (!pass_read_barrier(stop)) {
    return std::unexpected(backup::SourceError{"this node cannot confirm that it has the newest data"});
  }
  return open_copy(kScheduledCopyNumber, stop, [] { return false; });
}

void BackupMaker::stop() {
  // Declared before the lock, so that the thread is joined after the lock is released.
  std::jthread thread_to_join;
  const std::scoped_lock lock(mutex_);
  is_stopped_ = true;
  thread_to_join = std::move(thread_);
}

backup::Status BackupMaker::stream_backup(BackupSink& sink, const std::stop_token& stop) {
  const DeletionPause pause(*this);
  // If the read barrier fails, the backup is still made but marked as stale. A cluster that has lost its
  // majority needs a backup most of all.
  const bool is_stale = !pass_read_barrier(stop);
  const auto source = open_copy(kStreamedCopyNumber, stop, [&] { return !sink.on_piece({}, {}, is_stale); });
  if (!source) {
    return std::unexpected(source.error().message);
  }
  const backup::Contents& contents = (*source)->contents();
  const auto emit = [&](std::string bytes) -> backup::Status {
    while (sink.is_backlogged() && !stop.stop_requested()) {
      std::this_thread::sleep_for(kSinkPollInterval);
    }
    if (stop.stop_requested()) {
      return std::unexpected(kNodeStoppingReason);
    }
    return sink.on_piece(std::move(bytes), contents.position, is_stale)
               ? backup::Status()
               : std::unexpected("the client stopped receiving it");
  };
  auto done = pack_backup(**source, emit, stop);
  if (done) {
    spdlog::info("sent a backup: {}", backup::describe(contents));
  }
  return done;
}

bool BackupMaker::pass_read_barrier(const std::stop_token& stop) {
  static constexpr std::chrono::seconds kBarrierTimeout{10};
  const auto start_read = [this](const auto& done) {
    node_.read(ReadMode::linearizable, std::chrono::steady_clock::now() + kBarrierTimeout,
               [done](const base::Result<chat::Reader*>& reader, const AsOf&) { done(reader.has_value()); });
  };
  return await_callback<bool>(stop, start_read).value_or(false);
}

backup::SourceResult BackupMaker::open_copy(std::uint64_t file_number, const std::stop_token& stop,
                                            const BackupCopier::IsCancelled& is_cancelled) {
  const std::string file = "copy-" + std::to_string(file_number) + ".db";
  const std::string path = folder_ + "/" + file;
  count_deletion_pauses(1);
  auto source = std::make_unique<CopiedState>(
      blobs_, chat::StateOptions{.path = path, .vfs = sqlite_vfs_}, [this, path] {
        count_deletion_pauses(-1);
        std::ignore = files_.remove(path);  // If this fails, the node's next start deletes the file.
      });
  const auto size_bytes = copier_.copy(file, stop, is_cancelled);
  if (!size_bytes) {
    const CopyFailure& failure = size_bytes.error();
    return std::unexpected(backup::SourceError{
        .message = failure.message, .is_disk_full = failure.cause == CopyFailure::Cause::disk_full});
  }
  const auto now_unix_ms = static_cast<std::uint64_t>(node_.server_time_unix_ms());
  // Verifying the copy takes seconds per GB. A cancelled backup must not block the next one for that long.
  const base::CancellationPoller poller(stop, is_cancelled, BackupCopyLimits().poll_interval);
  if (const auto opened = source->open(files_, *size_bytes, now_unix_ms, poller.token()); !opened) {
    const bool was_cancelled = poller.token().stop_requested() && !stop.stop_requested();
    return std::unexpected(backup::SourceError{was_cancelled ? "it was cancelled" : opened.error()});
  }
  return source;
}

void BackupMaker::count_deletion_pauses(int change) {
  const std::scoped_lock lock(mutex_);
  const bool was_paused = deletion_pauses_ > 0;
  deletion_pauses_ += change;
  if (was_paused != (deletion_pauses_ > 0)) {
    blobs_.pause_deletion(!was_paused);
  }
}

}  // namespace parley::node
