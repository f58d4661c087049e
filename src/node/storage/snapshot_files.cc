#include "node/storage/snapshot_files.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <string_view>

#include "base/crc32c.h"
#include "chat/integrity/state_inspection.h"
#include "node/api/disk_space_level.h"

namespace parley::node {
namespace {

constexpr std::string_view kIncoming = "incoming.db";
constexpr std::string_view kLaterState = "state-";
constexpr std::string_view kCopy = "copy-";
// An incoming snapshot is synced in steps of this size. One large sync at the end would block the log's syncs
// for its whole duration.
constexpr std::uint64_t kSyncEvery_bytes = 32ULL * 1024 * 1024;

// Returns the number in a name of the form `<prefix><number>.db`, such as 7 for "state-7.db". Returns nullopt
// for any other name.
std::optional<std::uint64_t> number_of(std::string_view file, std::string_view beginning = kLaterState) {
  std::uint64_t number = 0;
  if (!file.starts_with(beginning)) {
    return std::nullopt;
  }
  file.remove_prefix(beginning.size());
  const auto [end, error] = std::from_chars(file.begin(), file.end(), number);
  return error == std::errc() && std::string_view(end, file.end()) == ".db" ? std::optional(number)
                                                                            : std::nullopt;
}

// Returns the name of the database that a companion file belongs to, such as "state.db" for "state.db-wal".
std::string_view without_companion(std::string_view file) {
  for (const std::string_view suffix : {"-wal", "-shm", "-journal", "-sums"}) {
    if (file.ends_with(suffix)) {
      file.remove_suffix(suffix.size());
    }
  }
  return file;
}

}  // namespace

bool is_state(const std::string& file) { return file == kFirstStateFile || number_of(file).has_value(); }

bool is_of_state(const std::string& file) { return is_state(std::string(without_companion(file))); }

bool is_left_over(const std::string& file, const std::string& live_state) {
  const std::string_view base = without_companion(file);
  if (base == live_state) {
    return false;
  }
  return number_of(base, kCopy).has_value() || base == kIncoming || number_of(base).has_value() ||
         (base == kFirstStateFile && number_of(live_state).has_value());
}

std::string next_state_file(const std::string& live_state) {
  return fmt::format("{}{}.db", kLaterState, number_of(live_state).value_or(1) + 1);
}

wal::DiskResult<void> set_given_up_aside(wal::FileSystem& files, const std::string& folder,
                                         const std::string& file) {
  const auto names = files.list(folder);
  if (!names) {
    return std::unexpected(names.error());
  }
  const auto is_there = [&](const std::string& name) {
    return std::ranges::find(*names, name) != names->end();
  };
  // The database is renamed last. If this is interrupted, no companion file is left that SQLite could mistake
  // for part of a new database with the same name.
  for (const char* const suffix : {"-shm", "-wal", "-sums", ""}) {
    const std::string kept = kGivenUpFile + std::string(suffix);
    wal::DiskResult<void> done;
    if (is_there(file + suffix)) {
      done = files.rename(folder + "/" + file + suffix, folder + "/" + kept);
    } else if (is_there(kept)) {
      done = files.remove(folder + "/" + kept);
    }
    if (!done) {
      return done;
    }
  }
  return files.sync_folder(folder);
}

SnapshotFiles::Outcome SnapshotFiles::run(SnapshotJob job, const std::stop_token& stop) {
  return std::visit([&](auto& what) { return run_one(what, stop); }, job);
}

SnapshotFiles::Outcome SnapshotFiles::run_one(GivePiece& give, const std::stop_token& /*stop*/) {
  if (giving_ != give.file || !given_) {
    auto opened = files_.open(path_of(give.file));
    if (!opened) {
      return {};
    }
    given_ = std::move(*opened);
    giving_ = give.file;
  }
  auto data = given_->read_at(give.piece.offset_bytes, kSnapshotPieceBytes);
  if (!data) {
    return {};
  }
  give.piece.checksum = base::crc32c(*data);
  give.piece.data = base::Payload(std::move(*data));
  return ToSend{give.to, std::move(give.piece)};
}

SnapshotFiles::Outcome SnapshotFiles::run_one(KeepPiece& keep, const std::stop_token& /*stop*/) {
  if (keep.offset_bytes == 0) {
    incoming_.reset();
    remove_with_companions(std::string(kIncoming));
    auto created = files_.create(path_of(std::string(kIncoming)));
    if (!created) {
      return TakingFailed{created.error().describe()};
    }
    incoming_ = std::move(*created);
  }
  if (!incoming_) {
    return {};  // The piece belongs to a transfer that has already failed.
  }
  const std::uint64_t end_bytes = keep.offset_bytes + keep.data.size_bytes();
  auto written = incoming_->write_at(keep.offset_bytes, keep.data.view());
  if (written && keep.offset_bytes / kSyncEvery_bytes != end_bytes / kSyncEvery_bytes) {
    written = incoming_->sync_data();
    if (written) written = find_room();
  }
  if (!written) {
    incoming_.reset();
    remove_with_companions(std::string(kIncoming));  // Frees the space at once, because the disk may be full.
    return TakingFailed{written.error().describe()};
  }
  return PieceKept{.snapshot_id = keep.snapshot_id, .end_bytes = end_bytes};
}

// The snapshot must be durable under its final name before the log refers to it (rule 8).
SnapshotFiles::Outcome SnapshotFiles::run_one(PlaceState& place, const std::stop_token& stop) {
  const auto put = [&]() -> wal::DiskResult<void> {
    if (auto synced = incoming_->sync_data(); !synced) {
      return synced;
    }
    incoming_.reset();
    remove_with_companions(place.file);
    if (auto renamed = files_.rename(path_of(std::string(kIncoming)), path_of(place.file)); !renamed) {
      return renamed;
    }
    return files_.sync_folder(folder_);
  };
  const auto found = chat::inspect_state({.path = path_of(std::string(kIncoming)), .vfs = sqlite_vfs_}, stop);
  std::string why;
  if (!found) {
    why = found.error().what;
  } else if (found->applied != place.point.index || found->cluster_id != place.point.founding.cluster_id) {
    why = "it is not the state that it was said to be";
  } else if (auto done = put(); !done) {
    why = done.error().describe();
  } else {
    return StatePlaced{std::move(place)};
  }
  incoming_.reset();
  remove_with_companions(std::string(kIncoming));
  remove_with_companions(place.file);  // The rename may have succeeded before the folder's sync failed.
  return TakingFailed{std::move(why)};
}

SnapshotFiles::Outcome SnapshotFiles::run_one(DropState& drop, const std::stop_token& /*stop*/) {
  if (giving_ == drop.file) {
    given_.reset();
  }
  remove_with_companions(drop.file);
  return {};
}

SnapshotFiles::Outcome SnapshotFiles::run_one(SetStateAside& aside, const std::stop_token& /*stop*/) {
  if (const auto done = set_given_up_aside(files_, folder_, aside.file); !done) {
    spdlog::warn("{} is not kept: {}", path_of(aside.file), done.error().describe());
    remove_with_companions(aside.file);
  }
  return {};
}

// Fails if the free space has dropped below the reserve, which the rest of the node needs more than the
// snapshot does. This can happen during a transfer, because other programs may write to the same disk.
wal::DiskResult<void> SnapshotFiles::find_room() const {
  const auto room = files_.room(folder_);
  if (room && room->free_bytes < UINT64_MAX && room->free_bytes < reserve_bytes(*room)) {
    return std::unexpected(
        wal::DiskError{.operation = "keep a reserve in", .path = folder_, .errno_value = ENOSPC});
  }
  return {};
}

// Errors are ignored. A file may not exist, and a file that cannot be deleted now is deleted at the next
// start.
void SnapshotFiles::remove_with_companions(const std::string& file) {
  for (const char* const suffix : {"", "-wal", "-shm", "-sums"}) {
    [[maybe_unused]] const auto removed = files_.remove(path_of(file) + suffix);
  }
}

}  // namespace parley::node
