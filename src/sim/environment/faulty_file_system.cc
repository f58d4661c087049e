#include "sim/environment/faulty_file_system.h"

#include <algorithm>
#include <cerrno>
#include <ranges>
#include <utility>

#include "base/ensure.h"

namespace parley::sim {
namespace {

using wal::DiskError;
using wal::DiskResult;

// How many of a sector's newest unsynced versions are candidates for surviving a power failure.
constexpr std::size_t kMaxVersions = 3;

std::string folder_of(const std::string& path) {
  const std::size_t slash = path.find_last_of('/');
  return slash == std::string::npos ? "." : path.substr(0, slash);
}

std::unexpected<DiskError> failed(std::string operation, const std::string& path, int errno_value) {
  return std::unexpected(
      DiskError{.operation = std::move(operation), .path = path, .errno_value = errno_value});
}

}  // namespace

class FaultyFileSystem::Handle final : public RandomAccessFile {
 public:
  Handle(FaultyFileSystem& disk, InodeId inode, std::string path)
      : disk_(disk), inode_(inode), generation_(disk.generation_), path_(std::move(path)) {}

  DiskResult<void> write_at(std::uint64_t offset_bytes, std::string_view bytes) override {
    const std::scoped_lock lock(disk_.mutex_);
    if (generation_ != disk_.generation_) {
      return failed("write", path_, EBADF);
    }
    if (const auto error = disk_.write(inode_, offset_bytes, bytes)) {
      return failed("write", path_, *error);
    }
    return {};
  }

  DiskResult<std::string> read_at(std::uint64_t offset_bytes, std::size_t size_bytes) override {
    const std::scoped_lock lock(disk_.mutex_);
    if (const auto error = begin_operation()) {
      return failed("read", path_, *error);
    }
    const std::string& content = disk_.inodes_.at(inode_).cached;
    if (offset_bytes >= content.size()) {
      return std::string();
    }
    return content.substr(offset_bytes, size_bytes);
  }

  DiskResult<std::size_t> read_into(std::uint64_t offset_bytes, std::span<char> to) override {
    const std::scoped_lock lock(disk_.mutex_);
    if (const auto error = begin_operation()) {
      return failed("read", path_, *error);
    }
    const std::string& content = disk_.inodes_.at(inode_).cached;
    if (offset_bytes >= content.size()) {
      return 0;
    }
    return content.copy(to.data(), to.size(), offset_bytes);
  }

  DiskResult<void> truncate(std::uint64_t size_bytes) override {
    const std::scoped_lock lock(disk_.mutex_);
    if (const auto error = begin_operation()) {
      return failed("truncate", path_, *error);
    }
    Inode& inode = disk_.inodes_.at(inode_);
    if (size_bytes >= inode.cached.size()) {
      return {};
    }
    // The new length becomes durable only with the next sync, so the old data may reappear after a power
    // failure.
    inode.cached.resize(size_bytes);
    const std::uint64_t sectors = (size_bytes + kSectorBytes - 1) / kSectorBytes;
    if (inode.dirty.size() > sectors) {
      inode.dirty.resize(sectors);
    }
    std::erase_if(inode.older, [sectors](const OldSector& old) { return old.sector >= sectors; });
    return {};
  }

  DiskResult<std::uint64_t> size_bytes() override {
    const std::scoped_lock lock(disk_.mutex_);
    if (const auto error = begin_operation()) {
      return failed("stat", path_, *error);
    }
    return disk_.inodes_.at(inode_).cached.size();
  }

  void fail_next_sync() override {
    if (generation_ == disk_.generation_) {
      disk_.fail_next_sync();
    }
  }

  DiskResult<void> sync_data() override {
    const std::scoped_lock lock(disk_.mutex_);
    if (generation_ != disk_.generation_) {
      return failed("fdatasync", path_, EBADF);
    }
    if (const auto error = disk_.sync(inode_)) {
      return failed("fdatasync", path_, *error);
    }
    return {};
  }

  DiskResult<bool> sync_file_system() override {
    const std::scoped_lock lock(disk_.mutex_);
    if (generation_ != disk_.generation_) {
      return failed("syncfs", path_, EBADF);
    }
    for (const auto& [id, inode] : disk_.inodes_) {
      const auto error = inode.dirty.empty() ? std::nullopt : disk_.sync(id);
      if (error) {
        return failed("syncfs", path_, *error);
      }
    }
    if (const auto error = disk_.begin_operation()) {
      return failed("syncfs", path_, *error);
    }
    if (!disk_.lies_) {
      for (const NameChange& change : std::exchange(disk_.pending_names_, {})) {
        FaultyFileSystem::apply(disk_.durable_names_, change);
      }
      disk_.durable_folders_ = disk_.cached_folders_;
    }
    return true;
  }

 private:
  // Returns the errno value with which the operation must fail, if any. The caller must hold the disk's
  // mutex.
  std::optional<int> begin_operation() {
    if (generation_ != disk_.generation_) {
      return EBADF;
    }
    return disk_.begin_operation();
  }

  FaultyFileSystem& disk_;
  InodeId inode_;
  std::uint64_t generation_;
  std::string path_;
};

class FaultyFileSystem::Lock final : public wal::FolderLock {
 public:
  Lock(FaultyFileSystem& disk, std::string folder)
      : disk_(disk), folder_(std::move(folder)), generation_(disk.generation_) {}
  Lock(const Lock&) = delete;
  Lock& operator=(const Lock&) = delete;
  ~Lock() override {
    const std::scoped_lock lock(disk_.mutex_);
    if (generation_ == disk_.generation_) {
      disk_.locked_.erase(folder_);
    }
  }

 private:
  FaultyFileSystem& disk_;
  std::string folder_;
  std::uint64_t generation_;
};

void FaultyFileSystem::inject(DiskFault fault, std::uint64_t operations) {
  const std::scoped_lock lock(mutex_);
  faults_[operations_ + operations] = fault;
  has_injected_ = false;
}

void FaultyFileSystem::fail_next_sync() {
  const std::scoped_lock lock(mutex_);
  next_sync_fails_ = true;
  has_injected_ = false;
}

void FaultyFileSystem::clear_faults() {
  const std::scoped_lock lock(mutex_);
  faults_.clear();
  next_sync_fails_ = false;
}

bool FaultyFileSystem::has_injected() const {
  const std::scoped_lock lock(mutex_);
  return has_injected_;
}

bool FaultyFileSystem::is_dead() const {
  const std::scoped_lock lock(mutex_);
  return power_is_off_ || process_is_gone_;
}

void FaultyFileSystem::set_capacity_bytes(std::uint64_t capacity_bytes) {
  const std::scoped_lock lock(mutex_);
  capacity_bytes_ = capacity_bytes;
}

void FaultyFileSystem::lie_about_syncs(bool lies) {
  const std::scoped_lock lock(mutex_);
  lies_ = lies;
}

void FaultyFileSystem::kill() {
  const std::scoped_lock lock(mutex_);
  ++generation_;
  process_is_gone_ = false;
  locked_.clear();
}

void FaultyFileSystem::crash() {
  const std::scoped_lock lock(mutex_);
  ++generation_;
  locked_.clear();
  power_is_off_ = false;
  process_is_gone_ = false;
  faults_.clear();
  next_sync_fails_ = false;
  // A journaling file system makes creations, renames and removals durable in order, so a prefix of these
  // changes survives a crash. Parley must not rely on that order. In half of the simulated crashes, an
  // arbitrary subset of the changes therefore survives instead of a prefix.
  const bool keeps_order = coin();
  for (const NameChange& change : pending_names_) {
    if (coin()) {
      apply(durable_names_, change);
    } else if (keeps_order) {
      break;
    }
  }
  pending_names_.clear();
  // A lost folder takes its contents with it. One pass is enough, because the set lists parents before their
  // children.
  std::erase_if(durable_folders_, [this](const std::string& folder) {
    const std::string parent = folder_of(folder);
    return parent != "." && !durable_folders_.contains(parent);
  });
  cached_folders_ = durable_folders_;
  std::erase_if(durable_names_, [this](const auto& name) {
    const std::string folder = folder_of(name.first);
    return folder != "." && !durable_folders_.contains(folder);
  });
  cached_names_ = durable_names_;
  std::set<InodeId> linked;
  for (const auto& [name, inode] : cached_names_) {
    linked.insert(inode);
  }
  std::erase_if(inodes_, [&](const auto& inode) { return !linked.contains(inode.first); });
  for (auto& [id, inode] : inodes_) {
    lose_unsynced(inode);
    inode.cached = inode.durable;
  }
}

std::uint64_t FaultyFileSystem::operation_count() const {
  const std::scoped_lock lock(mutex_);
  return operations_;
}

std::uint64_t FaultyFileSystem::sync_count() const {
  const std::scoped_lock lock(mutex_);
  return syncs_;
}

std::uint64_t FaultyFileSystem::times_full() const {
  const std::scoped_lock lock(mutex_);
  return times_full_;
}

std::vector<std::string> FaultyFileSystem::files() const {
  const std::scoped_lock lock(mutex_);
  std::vector<std::string> paths;
  for (const auto& [path, inode] : cached_names_) {
    paths.push_back(path);
  }
  return paths;
}

std::string FaultyFileSystem::content(const std::string& path) const {
  const std::scoped_lock lock(mutex_);
  return inodes_.at(cached_names_.at(path)).cached;
}

void FaultyFileSystem::set_content(const std::string& path, std::string content) {
  const std::scoped_lock lock(mutex_);
  if (!cached_names_.contains(path)) {
    for (std::string folder = folder_of(path); folder != "."; folder = folder_of(folder)) {
      cached_folders_.insert(folder);
      durable_folders_.insert(folder);
    }
    cached_names_[path] = next_inode_++;
  }
  durable_names_[path] = cached_names_[path];
  Inode& inode = inodes_[cached_names_[path]];
  inode.cached = content;
  inode.durable = std::move(content);
  inode.mark_clean();
}

void FaultyFileSystem::remove_durably(const std::string& path) {
  const std::scoped_lock lock(mutex_);
  cached_names_.erase(path);
  durable_names_.erase(path);
}

DiskResult<std::unique_ptr<wal::FolderLock>> FaultyFileSystem::lock_folder(const std::string& path) {
  const std::scoped_lock lock(mutex_);
  if (const auto error = begin_operation()) {
    return failed("lock", path, *error);
  }
  if (!locked_.insert(path).second) {
    return failed("lock", path, EWOULDBLOCK);
  }
  return std::make_unique<Lock>(*this, path);
}

DiskResult<std::unique_ptr<wal::File>> FaultyFileSystem::create(const std::string& path) {
  const std::scoped_lock lock(mutex_);
  if (const auto error = begin_operation()) {
    return failed("create", path, *error);
  }
  if (cached_names_.contains(path)) {
    return failed("create", path, EEXIST);
  }
  const std::string folder = folder_of(path);
  if (folder != "." && !cached_folders_.contains(folder)) {
    return failed("create", path, ENOENT);
  }
  const InodeId id = next_inode_++;
  inodes_.emplace(id, Inode{});
  change_names({.folder = folder, .bound = path, .inode = id});
  return std::make_unique<Handle>(*this, id, path);
}

DiskResult<std::unique_ptr<wal::File>> FaultyFileSystem::open(const std::string& path) {
  const std::scoped_lock lock(mutex_);
  if (const auto error = begin_operation()) {
    return failed("open", path, *error);
  }
  const auto found = cached_names_.find(path);
  if (found == cached_names_.end()) {
    return failed("open", path, ENOENT);
  }
  return std::make_unique<Handle>(*this, found->second, path);
}

DiskResult<std::unique_ptr<RandomAccessFile>> FaultyFileSystem::open_random_access(const std::string& path,
                                                                                   bool may_create) {
  const std::scoped_lock lock(mutex_);
  if (const auto error = begin_operation()) {
    return failed("open", path, *error);
  }
  const auto found = cached_names_.find(path);
  if (found != cached_names_.end()) {
    return std::make_unique<Handle>(*this, found->second, path);
  }
  const std::string folder = folder_of(path);
  if (!may_create || (folder != "." && !cached_folders_.contains(folder))) {
    return failed("open", path, ENOENT);
  }
  const InodeId id = next_inode_++;
  inodes_.emplace(id, Inode{});
  change_names({.folder = folder, .bound = path, .inode = id});
  return std::make_unique<Handle>(*this, id, path);
}

bool FaultyFileSystem::has_file(const std::string& path) const {
  const std::scoped_lock lock(mutex_);
  return cached_names_.contains(path);
}

DiskResult<void> FaultyFileSystem::rename(const std::string& from, const std::string& to) {
  const std::scoped_lock lock(mutex_);
  if (const auto error = begin_operation()) {
    return failed("rename", from, *error);
  }
  const auto found = cached_names_.find(from);
  if (found == cached_names_.end()) {
    return failed("rename", from, ENOENT);
  }
  change_names({.folder = folder_of(from), .erased = from, .bound = to, .inode = found->second});
  return {};
}

DiskResult<void> FaultyFileSystem::remove(const std::string& path) {
  const std::scoped_lock lock(mutex_);
  if (const auto error = begin_operation()) {
    return failed("remove", path, *error);
  }
  if (!cached_names_.contains(path)) {
    return failed("remove", path, ENOENT);
  }
  change_names({.folder = folder_of(path), .erased = path});
  return {};
}

DiskResult<void> FaultyFileSystem::make_folder(const std::string& path) {
  const std::scoped_lock lock(mutex_);
  if (const auto error = begin_operation()) {
    return failed("make folder", path, *error);
  }
  const std::string parent = folder_of(path);
  if (parent != "." && !cached_folders_.contains(parent)) {
    return failed("make folder", path, ENOENT);
  }
  cached_folders_.insert(path);
  return {};
}

DiskResult<void> FaultyFileSystem::sync_folder(const std::string& path) {
  const std::scoped_lock lock(mutex_);
  if (const auto error = begin_operation()) {
    return failed("sync folder", path, *error);
  }
  if (lies_) {
    return {};
  }
  std::erase_if(pending_names_, [&](const NameChange& change) {
    if (change.folder != path) {
      return false;
    }
    apply(durable_names_, change);
    return true;
  });
  for (const std::string& folder : cached_folders_) {
    if (folder_of(folder) == path) {
      durable_folders_.insert(folder);
    }
  }
  return {};
}

DiskResult<std::vector<std::string>> FaultyFileSystem::list(const std::string& path) {
  const std::scoped_lock lock(mutex_);
  if (const auto error = begin_operation()) {
    return failed("list", path, *error);
  }
  std::vector<std::string> names;
  // Scan only the names that begin with the folder's path. The names in the folder "." have no such prefix,
  // so for that folder all names are scanned.
  const std::string prefix = path == folder_of("") ? "" : path;
  for (auto at = cached_names_.lower_bound(prefix);
       at != cached_names_.end() && at->first.starts_with(prefix); ++at) {
    const std::string& name = at->first;
    if (folder_of(name) == path) {
      names.push_back(name.substr(name.find_last_of('/') + 1));
    }
  }
  return names;
}

DiskResult<wal::DiskSpace> FaultyFileSystem::disk_space(const std::string& /*path*/) {
  const std::scoped_lock lock(mutex_);
  if (capacity_bytes_ == UINT64_MAX) {
    return wal::DiskSpace{};
  }
  const std::uint64_t used = used_bytes();
  if (used >= capacity_bytes_) {
    ++times_full_;
  }
  return wal::DiskSpace{.free_bytes = capacity_bytes_ > used ? capacity_bytes_ - used : 0,
                        .size_bytes = capacity_bytes_};
}

std::optional<int> FaultyFileSystem::begin_operation() {
  const std::uint64_t number = operations_++;
  if (power_is_off_ || process_is_gone_) {
    return EIO;
  }
  const auto fault = faults_.find(number);
  if (fault == faults_.end()) {
    return std::nullopt;
  }
  const DiskFault kind = fault->second;
  faults_.erase(fault);
  has_injected_ = true;
  if (kind == DiskFault::power_fails) {
    power_is_off_ = true;
  }
  if (kind == DiskFault::process_ends) {
    process_is_gone_ = true;
  }
  return kind == DiskFault::out_of_space ? ENOSPC : EIO;
}

void FaultyFileSystem::change_names(NameChange change) {
  apply(cached_names_, change);
  pending_names_.push_back(std::move(change));
}

void FaultyFileSystem::apply(Names& names, const NameChange& change) {
  if (!change.erased.empty()) {
    names.erase(change.erased);
  }
  if (!change.bound.empty()) {
    names[change.bound] = change.inode;
  }
}

std::uint64_t FaultyFileSystem::used_bytes() const {
  std::uint64_t bytes = 0;
  for (const auto& [path, inode] : cached_names_) {
    bytes += inodes_.at(inode).cached.size();
  }
  return bytes;
}

std::optional<int> FaultyFileSystem::write(InodeId id, std::uint64_t offset_bytes, std::string_view bytes) {
  auto error = begin_operation();
  // A write that fails may have been done in part.
  if (error) {
    bytes = bytes.substr(0, bytes.empty() ? 0 : random_() % bytes.size());
  }
  Inode& inode = inodes_.at(id);
  const std::uint64_t end = offset_bytes + bytes.size();
  if (end > inode.cached.size() && capacity_bytes_ != UINT64_MAX) {
    const std::uint64_t used = used_bytes();
    const std::uint64_t free_bytes = capacity_bytes_ > used ? capacity_bytes_ - used : 0;
    if (end - inode.cached.size() > free_bytes) {
      const std::uint64_t fits = inode.cached.size() + free_bytes;
      bytes = bytes.substr(0, fits > offset_bytes ? fits - offset_bytes : 0);
      if (!error) {
        error = ENOSPC;
      }
      ++times_full_;
    }
  }
  if (bytes.empty()) {
    return error;
  }
  mark_dirty(inode, offset_bytes, offset_bytes + bytes.size());
  if (inode.cached.size() < offset_bytes + bytes.size()) {
    inode.cached.resize(offset_bytes + bytes.size(), '\0');
  }
  inode.cached.replace(offset_bytes, bytes.size(), bytes);
  return error;
}

void FaultyFileSystem::mark_dirty(Inode& inode, std::uint64_t begin, std::uint64_t end) {
  const std::uint64_t sectors = (end + kSectorBytes - 1) / kSectorBytes;
  if (inode.dirty.size() < sectors) {
    inode.dirty.resize(sectors);
  }
  for (std::uint64_t sector = begin / kSectorBytes; sector < sectors; ++sector) {
    if (inode.dirty[sector]) {
      OldSector& old = inode.older.emplace_back();
      old.sector = sector;
      old.size_bytes = static_cast<std::uint16_t>(
          inode.cached.copy(old.bytes.data(), kSectorBytes, sector * kSectorBytes));
    }
    inode.dirty[sector] = true;
  }
}

std::optional<int> FaultyFileSystem::sync(InodeId id) {
  auto error = begin_operation();
  if (std::exchange(next_sync_fails_, false) && !error) {
    error = EIO;
    has_injected_ = true;
  }
  Inode& inode = inodes_.at(id);
  if (error) {
    // A failed sync writes a random part of the data to the disk, and no later sync writes the rest. But if
    // the sync fails because of a simulated kill or power failure, the data stays unsynced: after a kill the
    // kernel still caches it, and after a power failure crash() decides what survives.
    if (!power_is_off_ && !process_is_gone_) {
      lose_unsynced(inode);
    }
    return error;
  }
  ++syncs_;
  if (lies_) {
    return std::nullopt;
  }
  const std::string_view cached = inode.cached;
  inode.durable.resize(cached.size(), '\0');
  for (std::uint64_t sector = 0; sector < inode.dirty.size(); ++sector) {
    if (inode.dirty[sector]) {
      put_sector(inode.durable, sector, cached.substr(sector * kSectorBytes, kSectorBytes));
    }
  }
  inode.mark_clean();
  return std::nullopt;
}

void FaultyFileSystem::put_sector(std::string& content, std::uint64_t sector, std::string_view bytes) {
  const std::uint64_t at = sector * kSectorBytes;
  if (content.size() < at + bytes.size()) {
    content.resize(at + bytes.size(), '\0');
  }
  content.replace(at, bytes.size(), bytes);
}

// Simulates what a power failure or a failed sync does to a file: makes a random subset of the unsynced
// sectors durable, and marks all sectors clean. Does not change `inode.cached`, the content that reads
// return. After a failed sync, a read therefore still returns all the data until the next power failure.
void FaultyFileSystem::lose_unsynced(Inode& inode) {
  std::map<std::uint64_t, std::vector<std::string_view>> older;  // By sector, newest version first.
  for (const OldSector& old : std::views::reverse(inode.older)) {
    auto& versions = older[old.sector];
    if (versions.size() < kMaxVersions - 1) {
      versions.emplace_back(old.bytes.data(), old.size_bytes);
    }
  }
  for (std::uint64_t sector = 0; sector < inode.dirty.size(); ++sector) {
    if (!inode.dirty[sector] || !coin()) {
      continue;
    }
    const auto before = older.find(sector);
    const std::size_t versions = before == older.end() ? 0 : before->second.size();
    const std::size_t version = random_() % (versions + 1);
    put_sector(inode.durable, sector,
               version < versions
                   ? before->second[version]
                   : std::string_view(inode.cached).substr(sector * kSectorBytes, kSectorBytes));
  }
  inode.mark_clean();
}

}  // namespace parley::sim
