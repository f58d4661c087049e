// FaultyFileSystem is an in-memory disk for tests and the simulator. It can fail in the ways that a real disk
// can:
//   - A power failure loses a random subset of the unsynced 512-byte sectors.
//   - A power failure can undo a creation, rename or removal until the parent folder has been synced.
//   - Any operation can be made to fail.
//   - After a failed fdatasync, the unwritten data counts as clean, so the next sync succeeds without writing
//     it. Linux behaves in the same way.
//   - The disk can fill up.
//
// The same seed and the same calls produce the same faults. Thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <random>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "wal/file_system.h"

namespace parley::sim {

// A fault that is injected into one disk operation.
enum class DiskFault : std::uint8_t {
  fails,         // Fails with EIO. A write or sync may have been done in part.
  power_fails,   // Like `fails`, and every later operation fails until crash().
  process_ends,  // Like `fails`, and every later operation fails until kill() or crash().
  out_of_space,  // Fails with ENOSPC.
};

// A file with the additional operations that SQLite needs.
class RandomAccessFile : public wal::File {
 public:
  // Returns the number of bytes read, which is less than to.size() at the end of the file.
  [[nodiscard]] virtual wal::DiskResult<std::size_t> read_into(std::uint64_t offset_bytes,
                                                               std::span<char> to) = 0;
  [[nodiscard]] virtual wal::DiskResult<void> truncate(std::uint64_t size_bytes) = 0;
  // Calls FaultyFileSystem::fail_next_sync(), unless the process that opened this file has ended.
  virtual void fail_next_sync() = 0;
};

class FaultyFileSystem final : public wal::FileSystem {
 public:
  explicit FaultyFileSystem(std::uint64_t seed) : random_(seed) {}

  // --- Faults ---
  // Lets `operations` further operations pass, and injects `fault` into the one after them.
  void inject(DiskFault fault, std::uint64_t operations);
  // Makes the next sync_data() of any file fail.
  void fail_next_sync();
  void clear_faults();
  // Returns true if a fault has fired since the last inject() or fail_next_sync().
  [[nodiscard]] bool has_injected() const;
  // Returns true from the moment that a `power_fails` or `process_ends` fault fires until the caller
  // simulates the matching crash() or kill(). All operations fail in that period.
  [[nodiscard]] bool is_dead() const;
  // Limits the total size of all files.
  void set_capacity_bytes(std::uint64_t capacity_bytes);
  // If `lies` is true, syncs report success but make nothing durable.
  void lie_about_syncs(bool lies);
  // Simulates a power failure. Invalidates all open handles and loses a random part of the unsynced changes.
  void crash();
  // Simulates the death of the process. Invalidates all open handles but loses no data, because the kernel
  // keeps running.
  void kill();

  // --- Inspection and damage by tests. These calls do not count as operations. ---
  [[nodiscard]] std::uint64_t operation_count() const;
  [[nodiscard]] std::uint64_t sync_count() const;  // The number of successful syncs of a file's data.
  // The number of writes and free-space queries that found the disk full.
  [[nodiscard]] std::uint64_t times_full() const;
  [[nodiscard]] std::vector<std::string> files() const;
  [[nodiscard]] std::string content(const std::string& path) const;
  // Creates or replaces the file. The file and its folders are durable at once.
  void set_content(const std::string& path, std::string content);
  void remove_durably(const std::string& path);

  // --- wal::FileSystem ---
  wal::DiskResult<std::unique_ptr<wal::FolderLock>> lock_folder(const std::string& path) override;
  wal::DiskResult<std::unique_ptr<wal::File>> create(const std::string& path) override;
  wal::DiskResult<std::unique_ptr<wal::File>> open(const std::string& path) override;
  wal::DiskResult<void> rename(const std::string& from, const std::string& to) override;
  wal::DiskResult<void> remove(const std::string& path) override;
  wal::DiskResult<void> make_folder(const std::string& path) override;
  wal::DiskResult<void> sync_folder(const std::string& path) override;
  wal::DiskResult<std::vector<std::string>> list(const std::string& path) override;
  // Unlike the calls above, this one does not add to operation_count().
  wal::DiskResult<wal::DiskSpace> disk_space(const std::string& path) override;

  // Opens a file for SQLite. Creates the file if it is missing and `may_create` is true.
  [[nodiscard]] wal::DiskResult<std::unique_ptr<RandomAccessFile>> open_random_access(const std::string& path,
                                                                                      bool may_create);
  [[nodiscard]] bool has_file(const std::string& path) const;

 private:
  class Handle;
  class Lock;
  using InodeId = std::uint64_t;
  static constexpr std::uint64_t kSectorBytes = 512;

  struct OldSector {
    std::uint64_t sector;
    std::array<char, kSectorBytes> bytes;
    std::uint16_t size_bytes;
  };
  struct Inode {
    std::string cached;   // The content that reads return.
    std::string durable;  // The content that is certain to survive a power failure.
    // `dirty` marks the sectors that were written since the last sync. The newest version of each is in
    // `cached`, and `older` has the earlier versions in the order of writing. At a power failure, any of the
    // last few versions may be the one that reached the disk.
    std::vector<bool> dirty;
    std::vector<OldSector> older;

    void mark_clean() {
      dirty.clear();
      older.clear();
    }
  };
  // A creation, rename or removal whose folder has not been synced yet. Each change is atomic.
  struct NameChange {
    std::string folder;
    std::string erased;  // The path that is removed, if not empty.
    std::string bound;   // The path that now names `inode`, if not empty.
    InodeId inode = 0;
  };
  using Names = std::map<std::string, InodeId>;

  // Counts one operation. Returns an errno value if the operation must fail.
  [[nodiscard]] std::optional<int> begin_operation();
  [[nodiscard]] bool coin() { return (random_() & 1) != 0; }
  void change_names(NameChange change);
  static void apply(Names& names, const NameChange& change);
  void lose_unsynced(Inode& inode);
  static void put_sector(std::string& content, std::uint64_t sector, std::string_view bytes);
  // Marks the sectors in the byte range as unsynced. If a sector is already unsynced, saves its current
  // contents, because a power failure may leave that version on the disk. Must therefore be called before the
  // range is overwritten.
  static void mark_dirty(Inode& inode, std::uint64_t begin, std::uint64_t end);
  [[nodiscard]] std::uint64_t used_bytes() const;
  [[nodiscard]] std::optional<int> write(InodeId id, std::uint64_t offset_bytes, std::string_view bytes);
  [[nodiscard]] std::optional<int> sync(InodeId id);

  mutable std::mutex mutex_;
  std::mt19937_64 random_;
  std::map<InodeId, Inode> inodes_;
  Names cached_names_;
  Names durable_names_;
  std::vector<NameChange> pending_names_;
  std::set<std::string> cached_folders_;
  std::set<std::string> durable_folders_;
  std::set<std::string> locked_;
  InodeId next_inode_ = 1;
  // Incremented by crash() and kill(). Handles of an earlier generation are invalid.
  std::uint64_t generation_ = 0;
  std::uint64_t operations_ = 0;
  std::uint64_t syncs_ = 0;
  std::uint64_t times_full_ = 0;
  std::map<std::uint64_t, DiskFault> faults_;  // Keyed by operation number.
  bool next_sync_fails_ = false;
  bool has_injected_ = false;
  bool power_is_off_ = false;
  bool process_is_gone_ = false;
  bool lies_ = false;
  std::uint64_t capacity_bytes_ = UINT64_MAX;
};

}  // namespace parley::sim
