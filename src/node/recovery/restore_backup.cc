#include "node/recovery/restore_backup.h"

#include <sodium.h>

#include <algorithm>
#include <filesystem>
#include <utility>
#include <vector>

#include "blobs/store.h"
#include "chat/integrity/state_inspection.h"
#include "node/recovery/new_cluster.h"
#include "node/storage/snapshot_files.h"

namespace parley::node {
namespace {

using RestoreResult = std::expected<backup::Contents, std::string>;

RestoreResult unpack_state(wal::FileSystem& files, const BackupReader& reader, const std::string& path,
                           blobs::Store& store) {
  const auto file = files.create(path);
  if (!file) {
    return std::unexpected(file.error().describe());
  }
  auto contents =
      reader.read([&](std::string_view bytes, std::uint64_t offset_bytes, const backup::Contents& header) {
        const auto written = offset_bytes < header.state_bytes
                                 ? (*file)->write_at(offset_bytes, bytes)
                                 : store.put(blobs::make_blob(std::string(bytes)));
        return written ? backup::Status() : std::unexpected(written.error().describe());
      });
  if (!contents) {
    return contents;
  }
  if (const auto synced = (*file)->sync_data(); !synced) {
    return std::unexpected(synced.error().describe());
  }
  const auto inspected = chat::inspect_state({.path = path, .vfs = {}});
  if (!inspected) {
    return std::unexpected(reader.name + ": " + inspected.error().what);
  }
  const bool has_same_hash_version = std::cmp_equal(inspected->hash.version, contents->hash_version);
  if (inspected->cluster_id.is_none() || inspected->cluster_id != contents->cluster_id ||
      inspected->applied != contents->position ||
      (has_same_hash_version && inspected->hash.value != contents->hash)) {
    return std::unexpected(reader.name + " contains a state that does not match its header");
  }
  return contents;
}

RestoreResult build_restored_folder(wal::FileSystem& files, const BackupReader& reader,
                                    const std::string& path, base::NodeId id, blobs::Store& store) {
  auto folder = open_data_folder(files, path, {.seed = randombytes_random()}, {}, {id, {}});
  if (!folder) {
    return std::unexpected(folder.error());
  }
  auto contents = unpack_state(files, reader, next_state_options(*folder, path).path, store);
  const auto done = contents ? become_new_cluster(files, *folder, path, id) : backup::Status();
  return done ? contents : std::unexpected(done.error());
}

// Moves the restored state and log into the data folder. The log moves last, because its presence marks the
// restore as complete.
wal::DiskResult<void> move_restored_files(wal::FileSystem& files, const std::string& from,
                                          const std::string& to) {
  auto names = files.list(from);
  if (!names) {
    return std::unexpected(names.error());
  }
  std::erase_if(*names, [](const std::string& name) { return !name.starts_with(next_state_file({})); });
  names->emplace_back("log");
  wal::DiskResult<void> done;
  for (const std::string& name : *names) {
    done = done ? files.rename(from + "/" + name, to + "/" + name) : done;
    done = done ? files.sync_folder(to) : done;
  }
  return done;
}

// Removes the marker files of the node that used `folder` before. If they stayed, the restored node would
// refuse to start, or would even wipe the restored data. `names` lists the files in the folder.
wal::DiskResult<void> remove_old_markers(wal::FileSystem& files, const std::string& folder,
                                         const std::vector<std::string>& names) {
  wal::DiskResult<void> done;
  for (const char* marker : {kWipeMarkerFile, kJoinMarkerFile, kRemovedMarkerFile}) {
    if (done && std::ranges::contains(names, marker)) {
      done = files.remove(folder + "/" + marker);
    }
  }
  return done;
}

}  // namespace

RestoreResult restore_backup(wal::FileSystem& files, const BackupReader& reader,
                             const std::string& data_folder, base::NodeId id) {
  if (sodium_init() < 0) {
    return std::unexpected("cannot initialize libsodium to generate random numbers");
  }
  const auto listed = files.list(data_folder);
  if (!listed) {
    return std::unexpected(describe_folder_error(data_folder, listed.error()));
  }
  const std::vector<std::string>& names = *listed;
  const auto has = [&names](const char* name) { return std::ranges::find(names, name) != names.end(); };
  // A state file is never deleted here, even if a staging folder suggests that an interrupted restore has
  // left it behind. The staging folder may be old, and the state may be the only copy of the chat.
  if (!is_log_missing(files, data_folder) || std::ranges::any_of(names, is_state_or_companion_file)) {
    return std::unexpected(data_folder +
                           " already contains node data and was not changed; use an empty --data, or run "
                           "parleyd with --set-aside first");
  }
  if (has("log")) {
    return std::unexpected(
        data_folder +
        "/log exists, but a restore must create this folder. The folder contains no log, so unmount it if "
        "necessary, and remove it. You can move the restored log to another disk afterwards");
  }
  const std::string staging_folder = data_folder + "/" + kRestoringFolder;
  auto made = wal::make_durable_folder(files, data_folder);
  made = made ? wal::make_durable_folder(files, staging_folder) : made;
  const auto lock = made ? files.lock_folder(staging_folder) : std::unexpected(made.error());
  if (!lock) {
    return std::unexpected(describe_folder_error(data_folder, lock.error()));
  }
  // Delete the files that an interrupted restore has left behind.
  std::error_code ignored;
  std::filesystem::remove_all(staging_folder + "/data", ignored);
  // Blobs are written directly to their final folder instead of the staging folder, because the final folder
  // may be on a separate disk, and a file cannot be renamed from one disk to another. If the restore fails,
  // any blobs that remain are harmless, because no state refers to them.
  blobs::Store store(files, data_folder);
  auto contents = build_restored_folder(files, reader, staging_folder + "/data", id, store);
  if (!contents && !has(blobs::kFolder)) {
    std::filesystem::remove_all(data_folder + "/" + blobs::kFolder, ignored);
  }
  if (contents) {
    auto done = remove_old_markers(files, data_folder, names);
    done = done ? move_restored_files(files, staging_folder + "/data", data_folder) : done;
    if (!done) {
      return std::unexpected(done.error().describe());
    }
  }
  std::filesystem::remove_all(staging_folder, ignored);
  return contents;
}

RestoreResult restore_backup(wal::FileSystem& files, const std::string& backup_file,
                             const std::string& data_folder, base::NodeId id) {
  const auto read = [&](const backup::Unpacker::Sink& sink) {
    return backup::unpack_file(backup_file, sink);
  };
  return restore_backup(files, BackupReader{backup_file, read}, data_folder, id);
}

}  // namespace parley::node
