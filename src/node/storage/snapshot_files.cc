#include "node/storage/snapshot_files.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <future>
#include <string_view>
#include <system_error>

#include "base/crc32c.h"
#include "base/threads/thread_priority.h"
#include "chat/integrity/state_inspection.h"
#include "node/api/disk_space_level.h"

namespace parley::node {
namespace {

constexpr std::string_view kStateFilePrefix = "state-";
constexpr std::string_view kCopyFilePrefix = "copy-";
// An incoming snapshot is synced each time this many more bytes have been written, to keep each sync short.
// The log is usually on the same disk, so one large sync at the end would stall the log's own syncs.
constexpr std::uint64_t kSnapshotSyncInterval_bytes = 2ULL * 1024 * 1024;
// The niceness of the threads that verify a received snapshot. The snapshot's sender waits only a limited
// time for the verification, and assumes a speed of at least 50 MB/s. After that time, the sender may compact
// the log entries that this node needs next. The threads' priority is therefore lowered only slightly. With
// this value the verification gets a quarter of a busy core, which is enough.
constexpr int kVerificationNiceness = 5;

// Returns the number in a name of the form `<prefix><number>.db`, such as 7 for "state-7.db". Returns nullopt
// for any other name.
std::optional<std::uint64_t> parse_file_number(std::string_view file,
                                               std::string_view prefix = kStateFilePrefix) {
  std::uint64_t number = 0;
  if (!file.starts_with(prefix)) {
    return std::nullopt;
  }
  file.remove_prefix(prefix.size());
  const auto [end, error] = std::from_chars(file.begin(), file.end(), number);
  return error == std::errc() && std::string_view(end, file.end()) == ".db" ? std::optional(number)
                                                                            : std::nullopt;
}

// Returns the name of the database that a companion file belongs to, such as "state.db" for "state.db-wal".
std::string_view strip_companion_suffix(std::string_view file) {
  for (const std::string_view suffix : {"-wal", "-shm", "-journal", "-sums"}) {
    if (file.ends_with(suffix)) {
      file.remove_suffix(suffix.size());
    }
  }
  return file;
}

// Verifies a received snapshot on separate threads of low priority. Lowering the snapshot thread's own
// priority could delay the network thread, because the two share locks.
chat::StateResult<chat::StateSummary> verify_snapshot(const chat::StateOptions& file,
                                                      const std::stop_token& stop) {
  if (!file.vfs.empty()) {
    return chat::inspect_state(file, stop);  // The simulator's VFS must be used by only one thread.
  }
  try {
    auto verified = std::async(std::launch::async, [&] {
      base::lower_thread_priority(kVerificationNiceness);
      return chat::inspect_state(file, stop, chat::InspectionThreads::two);
    });
    return verified.get();
  } catch (const std::system_error&) {
    return chat::inspect_state(file, stop);  // No thread could be started.
  }
}

}  // namespace

bool is_state_file(const std::string& file) {
  return file == kInitialStateFile || parse_file_number(file).has_value();
}

bool is_state_or_companion_file(const std::string& file) {
  return is_state_file(std::string(strip_companion_suffix(file)));
}

bool is_leftover_file(const std::string& file, const std::string& live_state) {
  const std::string_view base = strip_companion_suffix(file);
  if (base == live_state) {
    return false;
  }
  return parse_file_number(base, kCopyFilePrefix).has_value() || base == kIncomingSnapshotFile ||
         parse_file_number(base).has_value() ||
         (base == kInitialStateFile && parse_file_number(live_state).has_value());
}

std::string next_state_file(const std::string& live_state) {
  return fmt::format("{}{}.db", kStateFilePrefix, parse_file_number(live_state).value_or(1) + 1);
}

wal::DiskResult<void> quarantine_state_file(wal::FileSystem& files, const std::string& folder,
                                            const std::string& file) {
  const auto names = files.list(folder);
  if (!names) {
    return std::unexpected(names.error());
  }
  // Rename the database, and sync the folder, before renaming the companion files. In the opposite order, a
  // crash could leave the database without them, and a bad state could then appear healthy: SQLite's WAL may
  // hold the mark that the state has diverged, and only the checksum file reveals a damaged page. Companion
  // files that a crash leaves behind do no harm, because a new database discards them.
  if (std::ranges::contains(*names, file)) {
    const auto renamed = files.rename(folder + "/" + file, folder + "/" + kQuarantinedFile).and_then([&] {
      return files.sync_folder(folder);
    });
    if (!renamed) {
      return renamed;
    }
  }
  for (const char* const suffix : {"-wal", "-shm", "-sums"}) {
    const std::string target = kQuarantinedFile + std::string(suffix);
    wal::DiskResult<void> done;
    if (std::ranges::contains(*names, file + suffix)) {
      done = files.rename(folder + "/" + file + suffix, folder + "/" + target);
    } else if (std::ranges::contains(*names, target)) {
      done = files.remove(folder + "/" + target);  // This file belongs to an earlier quarantine.
    }
    if (!done) {
      return done;
    }
  }
  return files.sync_folder(folder);
}

SnapshotFiles::Outcome SnapshotFiles::run(SnapshotJob job, const std::stop_token& stop) {
  return std::visit([&](auto& specific_job) { return run_one(specific_job, stop); }, job);
}

SnapshotFiles::Outcome SnapshotFiles::run_one(ReadSnapshotPiece& job, const std::stop_token& /*stop*/) {
  if (outgoing_name_ != job.file || !outgoing_) {
    auto opened = files_.open(path_of(job.file));
    if (!opened) {
      return SnapshotReadFailed{.snapshot_id = job.piece.snapshot_id, .error = opened.error().describe()};
    }
    outgoing_ = std::move(*opened);
    outgoing_name_ = job.file;
  }
  auto data = outgoing_->read_at(job.piece.offset_bytes, kSnapshotPieceBytes);
  if (!data) {
    return SnapshotReadFailed{.snapshot_id = job.piece.snapshot_id, .error = data.error().describe()};
  }
  if (data->size() <
      std::min<std::uint64_t>(kSnapshotPieceBytes, job.piece.size_bytes - job.piece.offset_bytes)) {
    return SnapshotReadFailed{.snapshot_id = job.piece.snapshot_id,
                              .error = path_of(job.file) + " is truncated"};
  }
  job.piece.checksum = base::crc32c(*data);
  job.piece.data = base::Payload(std::move(*data));
  return OutgoingPiece{job.to, std::move(job.piece)};
}

SnapshotFiles::Outcome SnapshotFiles::run_one(WriteSnapshotPiece& job, const std::stop_token& /*stop*/) {
  if (job.offset_bytes == 0) {
    incoming_.reset();
    remove_with_companions(std::string(kIncomingSnapshotFile));
    auto created = files_.create(path_of(std::string(kIncomingSnapshotFile)));
    if (!created) {
      return SnapshotReceiveFailed{created.error().describe()};
    }
    incoming_ = std::move(*created);
  }
  if (!incoming_) {
    return {};  // The piece belongs to a transfer that has already failed.
  }
  const std::uint64_t end_bytes = job.offset_bytes + job.data.size_bytes();
  auto written = incoming_->write_at(job.offset_bytes, job.data.view());
  if (written && job.offset_bytes / kSnapshotSyncInterval_bytes != end_bytes / kSnapshotSyncInterval_bytes) {
    written = incoming_->sync_data();
    if (written) {
      written = check_reserve();
    }
  }
  if (!written) {
    incoming_.reset();
    remove_with_companions(
        std::string(kIncomingSnapshotFile));  // Frees the space at once, because the disk may be full.
    return SnapshotReceiveFailed{written.error().describe()};
  }
  return SnapshotPieceWritten{.snapshot_id = job.snapshot_id, .end_bytes = end_bytes};
}

// The snapshot must be durable under its final name before the log refers to it (rule 8).
SnapshotFiles::Outcome SnapshotFiles::run_one(FinalizeSnapshot& job, const std::stop_token& stop) {
  const auto sync_and_rename = [&]() -> wal::DiskResult<void> {
    if (auto synced = incoming_->sync_data(); !synced) {
      return synced;
    }
    incoming_.reset();
    remove_with_companions(job.file);
    if (auto renamed = files_.rename(path_of(std::string(kIncomingSnapshotFile)), path_of(job.file));
        !renamed) {
      return renamed;
    }
    return files_.sync_folder(folder_);
  };
  const auto inspected =
      verify_snapshot({.path = path_of(std::string(kIncomingSnapshotFile)), .vfs = sqlite_vfs_}, stop);
  std::string failure;
  if (!inspected) {
    failure = inspected.error().what;
  } else if (inspected->applied != job.point.index ||
             inspected->cluster_id != job.point.founding.cluster_id) {
    failure = "the snapshot's position or cluster id does not match the sender's offer";
  } else if (auto done = sync_and_rename(); !done) {
    failure = done.error().describe();
  } else {
    return SnapshotFinalized{std::move(job)};
  }
  incoming_.reset();
  remove_with_companions(std::string(kIncomingSnapshotFile));
  remove_with_companions(job.file);  // The rename may have succeeded before the folder's sync failed.
  return SnapshotReceiveFailed{std::move(failure)};
}

SnapshotFiles::Outcome SnapshotFiles::run_one(DeleteStateFile& job, const std::stop_token& /*stop*/) {
  if (job.file == kIncomingSnapshotFile) {
    incoming_.reset();
  }
  if (outgoing_name_ == job.file) {
    outgoing_.reset();
  }
  remove_with_companions(job.file);
  return {};
}

SnapshotFiles::Outcome SnapshotFiles::run_one(QuarantineStateFile& job, const std::stop_token& /*stop*/) {
  if (const auto done = quarantine_state_file(files_, folder_, job.file); !done) {
    spdlog::warn("cannot quarantine {}: {}", path_of(job.file), done.error().describe());
    remove_with_companions(job.file);
  }
  return {};
}

// Fails if the disk's free space has dropped below the reserve that is kept for the log and the state. This
// can happen in the middle of a snapshot transfer, because other programs may write to the same disk.
wal::DiskResult<void> SnapshotFiles::check_reserve() const {
  const auto usage = files_.disk_space(folder_);
  if (usage && usage->free_bytes < UINT64_MAX && usage->free_bytes < reserve_bytes(*usage)) {
    return std::unexpected(wal::DiskError{
        .operation = "keep the free-space reserve in", .path = folder_, .errno_value = ENOSPC});
  }
  return {};
}

// Deletes a database file and its companion files, such as SQLite's WAL. Errors are ignored: a file may not
// exist, and a file that cannot be deleted now is deleted at the next start.
void SnapshotFiles::remove_with_companions(const std::string& file) {
  for (const char* const suffix : {"", "-wal", "-shm", "-sums"}) {
    [[maybe_unused]] const auto removed = files_.remove(path_of(file) + suffix);
  }
}

}  // namespace parley::node
