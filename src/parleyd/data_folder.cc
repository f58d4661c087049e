#include "parleyd/data_folder.h"

#include <sys/vfs.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "base/net/unix_socket.h"
#include "blobs/store.h"
#include "node/storage/data_folder_checks.h"
#include "node/storage/snapshot_files.h"
#include "parleyd/set_aside.h"
#include "wal/segment_allocator.h"

namespace parley::parleyd {
namespace {

namespace fs = std::filesystem;

// Returns true if a node creates entries of this name in its data folder. That includes SQLite's companion
// files, such as "state.db-wal", and states that were moved aside, such as "state-2.db.of-lost-log-0".
bool is_node_entry(const std::string& name) {
  constexpr std::string_view kExtension = ".db";
  const std::size_t end = name.find(kExtension);
  const std::string file = end == std::string::npos ? name : name.substr(0, end + kExtension.size());
  return name == "log" || name == blobs::kFolder || file == node::kSearchFile || node::is_state_file(file) ||
         node::is_leftover_file(file, "") || is_marker(name) || name == base::kAdminSocketName;
}
bool is_log_segment(const std::string& name) { return wal::parse_segment_file_name(name).has_value(); }

// Returns true for an entry that empty_data_folder() and set_data_folder_aside() ignore. They neither remove
// such an entry nor fail because of it. These entries are ignored:
// - Entries that file systems, desktops and file servers create by themselves.
// - The lock file, which those two functions hold while they work.
// - Data that was set aside earlier.
bool is_ignored_entry(const std::string& name) {
  constexpr std::string_view kNames[] = {"lock",
                                         "lost+found",
                                         ".snapshot",
                                         ".snapshots",
                                         ".zfs",
                                         "#snapshot",
                                         "@eaDir",
                                         "aquota.user",
                                         "aquota.group",
                                         ".directory",
                                         ".DS_Store",
                                         ".fseventsd",
                                         ".Spotlight-V100",
                                         ".Trashes",
                                         ".TemporaryItems",
                                         ".apdisk",
                                         ".VolumeIcon.icns",
                                         "Thumbs.db",
                                         "desktop.ini",
                                         "$RECYCLE.BIN",
                                         "System Volume Information"};
  constexpr std::string_view kPrefixes[] = {".Trash", "._", ".nfs", ".fuse_hidden", kSetAsidePrefix};
  return std::ranges::find(kNames, name) != std::end(kNames) ||
         std::ranges::any_of(kPrefixes, [&](std::string_view prefix) { return name.starts_with(prefix); });
}

// Lists the entries of `folder`, except for those that is_ignored_entry() matches, such as "lost+found".
// Returns an error if `is_ours` returns false for an entry, which means that a Parley node did not create it.
std::expected<std::vector<fs::path>, std::string> list_node_entries(
    const fs::path& folder, const std::function<bool(const std::string&)>& is_ours) {
  std::error_code error;
  std::vector<fs::path> entries;
  for (const auto& entry : fs::directory_iterator(folder, error)) {
    if (is_ignored_entry(entry.path().filename())) {
      continue;
    }
    if (!is_ours(entry.path().filename())) {
      return std::unexpected(folder.string() + " contains " + entry.path().filename().string() +
                             ", which does not belong to a Parley node; nothing was removed");
    }
    entries.push_back(entry.path());
  }
  if (error) {
    return std::unexpected("cannot read " + folder.string() + ": " + error.message() +
                           "; nothing was removed");
  }
  return entries;
}

struct NodeEntries {
  std::unique_ptr<wal::FolderLock> lock;  // Keeps other processes out while the entries are removed.
  std::vector<fs::path> paths;            // In the order in which they must be removed.
};

std::expected<NodeEntries, std::string> lock_node_entries(wal::FileSystem& files, const std::string& path) {
  const fs::path log = fs::path(path) / "log";
  const fs::path store = fs::path(path) / blobs::kFolder;
  std::error_code error;
  const bool has_folder = fs::exists(path, error);
  const bool has_log = !error && fs::exists(log, error);
  const bool has_store = !error && fs::exists(store, error);
  if (error) {
    return std::unexpected("cannot read " + path + ": " + error.message() + "; nothing was removed");
  }
  if (!has_folder) {
    return {};
  }
  auto entries = list_node_entries(path, is_node_entry);
  if (!entries) {
    return std::unexpected(std::move(entries).error());
  }
  std::unique_ptr<wal::FolderLock> lock;
  if (has_log) {
    auto locked = files.lock_folder(log);
    if (!locked) {
      return std::unexpected(node::describe_folder_error(path, locked.error()) + "; nothing was removed");
    }
    lock = *std::move(locked);
    auto segments = list_node_entries(log, is_log_segment);
    if (!segments) {
      return std::unexpected(std::move(segments).error());
    }
    // Keep the log folder itself, because the lock is held on it.
    std::erase(*entries, log);
    // Remove the oldest segments first. If the power fails midway, the remaining log lacks its beginning and
    // cannot be mistaken for a valid, shorter log.
    std::ranges::sort(*segments);
    entries->insert(entries->begin(), segments->begin(), segments->end());
  }
  if (has_store) {
    const auto buckets = list_node_entries(store, blobs::is_store_entry);
    if (!buckets) {
      return std::unexpected(buckets.error());
    }
    std::erase(*entries, store);  // Keep the blob folder itself: it may be a mount point or a symlink.
    entries->insert(entries->end(), buckets->begin(), buckets->end());
  }
  return NodeEntries{std::move(lock), *std::move(entries)};
}

}  // namespace

std::expected<void, std::string> empty_data_folder(wal::FileSystem& files, const std::string& path) {
  const auto entries = lock_node_entries(files, path);
  if (!entries) {
    return std::unexpected(entries.error());
  }
  for (const auto& entry : entries->paths) {
    std::error_code error;
    fs::remove_all(entry, error);
    if (error) {
      return std::unexpected("cannot empty " + path + ": " + error.message());
    }
  }
  return {};
}

std::expected<std::string, std::string> set_data_folder_aside(wal::FileSystem& files,
                                                              const std::string& path) {
  const auto entries = lock_node_entries(files, path);
  if (!entries) {
    return std::unexpected(entries.error());
  }
  if (entries->paths.empty()) {
    return {};
  }
  // Move the blobs before the other files. Otherwise an interrupted move could leave blobs in the data folder
  // without their state, and a node that then started a new cluster might delete them as unreferenced.
  std::vector<fs::path> paths = entries->paths;
  const auto is_blob = [store = fs::path(path) / blobs::kFolder](const fs::path& entry) {
    return entry.parent_path() == store;
  };
  // `paths` ends with the entries of the blob folder. std::rotate brings them to the front, so that they are
  // moved first.
  std::ranges::rotate(paths, std::ranges::find_if(paths, is_blob));
  const auto aside = move_aside(files, path, paths);
  if (!aside) {
    return std::unexpected(aside.error());
  }
  return aside->string();
}

bool is_marker(const std::string& name) {
  return name == node::kRemovedMarkerFile || name == node::kWipeMarkerFile || name == node::kJoinMarkerFile ||
         name == node::kRestoringFolder;
}

std::uint64_t file_system_type(const std::string& path) {
  struct ::statfs file_system_info{};
  return ::statfs(path.c_str(), &file_system_info) == 0 ? static_cast<std::uint32_t>(file_system_info.f_type)
                                                        : 0;
}

std::optional<std::string> shared_folder_warning(const std::string& path, std::uint64_t type) {
  // The types of file systems that several machines can mount at once. On these, the node's lock may fail to
  // keep another machine out of the data folder. That causes only a warning, not an error, because usually
  // just one machine mounts the folder. FUSE is listed because sshfs and GlusterFS use it. 9p is listed
  // because virtual machines use it to mount their host's folders.
  constexpr std::pair<std::uint64_t, std::string_view> kShared[] = {
      {0x6969, "NFS"},      {0x517b, "SMB"},           {0xff534d42, "SMB"},  {0xfe534d42, "SMB"},
      {0x00c36400, "Ceph"}, {0x0bd00bd0, "Lustre"},    {0x01161970, "GFS2"}, {0x7461636f, "OCFS2"},
      {0x47504653, "GPFS"}, {0x5346414f, "AFS"},       {0x6b414653, "AFS"},  {0x65735546, "FUSE"},
      {0x01021997, "9p"},   {0x786f4256, "VirtualBox"}};
  const auto* shared = std::ranges::find(kShared, type, &std::pair<std::uint64_t, std::string_view>::first);
  if (shared == std::end(kShared)) {
    return std::nullopt;
  }
  return path + " is on a file system that other machines may share (" + std::string(shared->second) +
         "); do not start another node on this folder";
}

}  // namespace parley::parleyd
