#include "sim/environment/sqlite_disk.h"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <map>
#include <utility>
#include <vector>

#include "base/ensure.h"

namespace parley::sim {
namespace {

constexpr int kSectorBytes = 4'096;  // The size that SQLite assumes for most disks.
constexpr int kLongestPath = 256;

// One connection's handle for a file.
struct OpenFile {
  std::string path;
  std::unique_ptr<RandomAccessFile> file;
  int lock = SQLITE_LOCK_NONE;
  bool syncs_folder = false;  // The first sync of a new SQLite WAL or journal also syncs the folder.
};

// The data that all handles of one file share: the shared-memory regions and their locks.
struct SharedFileState {
  std::vector<const OpenFile*> open;
  std::vector<std::unique_ptr<std::vector<std::max_align_t>>> memory;
  std::array<const OpenFile*, SQLITE_SHM_NLOCK> exclusive{};
  std::array<std::vector<const OpenFile*>, SQLITE_SHM_NLOCK> shared;

  void release_memory(const OpenFile& holder) {
    for (std::size_t i = 0; i < exclusive.size(); ++i) {
      if (exclusive[i] == &holder) {
        exclusive[i] = nullptr;
      }
      std::erase(shared[i], &holder);
    }
  }
};

}  // namespace

struct SqliteDisk::State {
  explicit State(FaultyFileSystem& disk);
  ~State() { sqlite3_vfs_unregister(&vfs); }
  State(const State&) = delete;
  State& operator=(const State&) = delete;

  FaultyFileSystem& files;
  std::string name;
  sqlite3_vfs vfs{};
  sqlite3_io_methods methods{};
  std::map<std::string, SharedFileState> common;  // Keyed by path.
  bool is_full = false;
  bool next_sync_fails = false;

  struct Calls;
};

// The callbacks of the VFS. SQLite allocates szOsFile bytes for each open file, which hold a Slot.
struct SqliteDisk::State::Calls {
  struct Slot {
    sqlite3_file base;
    State* state;
    OpenFile* open;
  };
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-reinterpret-cast): a VFS extends sqlite3_file by casting
  static Slot& slot(sqlite3_file* file) { return *reinterpret_cast<Slot*>(file); }
  static OpenFile& open_file(sqlite3_file* file) { return *slot(file).open; }
  static SharedFileState& common(sqlite3_file* file) {
    return slot(file).state->common.at(open_file(file).path);
  }
  static State& state(sqlite3_vfs* vfs) { return *static_cast<State*>(vfs->pAppData); }

  static int open(sqlite3_vfs* vfs, const char* name, sqlite3_file* file, int flags, int* out_flags) {
    State& self = state(vfs);
    file->pMethods = nullptr;
    if (name == nullptr) {
      return SQLITE_CANTOPEN;  // Temporary files are not needed, because they are kept in memory.
    }
    const bool is_new = !self.files.has_file(name);
    if (is_new && self.is_full) {
      return SQLITE_CANTOPEN;
    }
    auto opened = self.files.open_random_access(name, (flags & SQLITE_OPEN_CREATE) != 0);
    if (!opened) {
      return SQLITE_CANTOPEN;
    }
    auto open = std::make_unique<OpenFile>();
    open->path = name;
    open->file = std::move(*opened);
    open->syncs_folder = is_new && (flags & (SQLITE_OPEN_WAL | SQLITE_OPEN_MAIN_JOURNAL)) != 0;
    self.common[name].open.push_back(open.get());
    slot(file).state = &self;
    slot(file).open = open.release();
    file->pMethods = &self.methods;
    if (out_flags != nullptr) {
      *out_flags = flags;
    }
    return SQLITE_OK;
  }

  static int remove(sqlite3_vfs* vfs, const char* name, int syncs_folder) {
    FaultyFileSystem& files = state(vfs).files;
    if (!files.has_file(name)) {
      return SQLITE_IOERR_DELETE_NOENT;
    }
    if (!files.remove(name)) {
      return SQLITE_IOERR_DELETE;
    }
    return syncs_folder == 0 || sync_folder_of(files, name) ? SQLITE_OK : SQLITE_IOERR_DIR_FSYNC;
  }

  static bool sync_folder_of(FaultyFileSystem& files, const std::string& path) {
    return files.sync_folder(path.substr(0, path.find_last_of('/'))).has_value();
  }

  static int access(sqlite3_vfs* vfs, const char* name, int /*flags*/, int* out) {
    *out = state(vfs).files.has_file(name) ? 1 : 0;
    return SQLITE_OK;
  }

  static int full_path(sqlite3_vfs* /*vfs*/, const char* name, int size, char* out) {
    const std::string_view text = name;
    if (text.size() >= static_cast<std::size_t>(size)) {
      return SQLITE_CANTOPEN;
    }
    out[text.copy(out, text.size())] = '\0';
    return SQLITE_OK;
  }

  // Sleeping for a lock is pointless, because its holder runs on the same thread.
  static int sleep(sqlite3_vfs* /*vfs*/, int /*microseconds*/) { return 0; }

  static int close(sqlite3_file* file) {
    const std::unique_ptr<OpenFile> open(slot(file).open);
    const auto found = slot(file).state->common.find(open->path);
    found->second.release_memory(*open);
    std::erase(found->second.open, open.get());
    if (found->second.open.empty()) {
      slot(file).state->common.erase(found);
    }
    return SQLITE_OK;
  }

  static int read(sqlite3_file* file, void* to, int size, sqlite3_int64 at) {
    const std::span<char> wanted(static_cast<char*>(to), static_cast<std::size_t>(size));
    const auto got = open_file(file).file->read_into(static_cast<std::uint64_t>(at), wanted);
    if (!got) {
      return SQLITE_IOERR_READ;
    }
    std::ranges::fill(wanted.subspan(*got), '\0');
    return *got == wanted.size() ? SQLITE_OK : SQLITE_IOERR_SHORT_READ;
  }

  // Returns true if the file already has these bytes at this offset. Writing the same bytes again needs no
  // new space, so write() allows that even when the simulated disk is full.
  static bool already_contains(sqlite3_file* file, const void* bytes, int size, sqlite3_int64 at) {
    std::string existing(static_cast<std::size_t>(size), '\0');
    return read(file, existing.data(), size, at) == SQLITE_OK &&
           std::memcmp(existing.data(), bytes, existing.size()) == 0;
  }

  static int write(sqlite3_file* file, const void* from, int size, sqlite3_int64 at) {
    if (slot(file).state->is_full && !already_contains(file, from, size, at)) {
      return SQLITE_FULL;
    }
    const auto done = open_file(file).file->write_at(
        static_cast<std::uint64_t>(at), {static_cast<const char*>(from), static_cast<std::size_t>(size)});
    if (!done) {
      return done.error().errno_value == ENOSPC ? SQLITE_FULL : SQLITE_IOERR_WRITE;
    }
    return SQLITE_OK;
  }

  static int truncate(sqlite3_file* file, sqlite3_int64 size) {
    return open_file(file).file->truncate(static_cast<std::uint64_t>(size)) ? SQLITE_OK
                                                                            : SQLITE_IOERR_TRUNCATE;
  }

  static int sync(sqlite3_file* file, int /*flags*/) {
    OpenFile& open = open_file(file);
    if (std::exchange(slot(file).state->next_sync_fails, false)) {
      open.file->fail_next_sync();
    }
    if (!open.file->sync_data()) {
      return SQLITE_IOERR_FSYNC;
    }
    if (std::exchange(open.syncs_folder, false) && !sync_folder_of(slot(file).state->files, open.path)) {
      return SQLITE_IOERR_DIR_FSYNC;
    }
    return SQLITE_OK;
  }

  static int size(sqlite3_file* file, sqlite3_int64* out) {
    const auto bytes = open_file(file).file->size_bytes();
    *out = bytes ? static_cast<sqlite3_int64>(*bytes) : 0;
    return bytes ? SQLITE_OK : SQLITE_IOERR_FSTAT;
  }

  static int lock(sqlite3_file* file, int level) {
    OpenFile& own = open_file(file);
    if (own.lock >= level) {
      return SQLITE_OK;
    }
    int highest = SQLITE_LOCK_NONE;  // The strongest lock that another handle holds.
    for (const OpenFile* const other : common(file).open) {
      if (other != &own) {
        highest = std::max(highest, other->lock);
      }
    }
    if (highest >= (level == SQLITE_LOCK_SHARED ? SQLITE_LOCK_PENDING : SQLITE_LOCK_RESERVED)) {
      return SQLITE_BUSY;
    }
    if (level == SQLITE_LOCK_EXCLUSIVE && highest >= SQLITE_LOCK_SHARED) {
      own.lock = SQLITE_LOCK_PENDING;
      return SQLITE_BUSY;
    }
    own.lock = level;
    return SQLITE_OK;
  }

  static int unlock(sqlite3_file* file, int level) {
    open_file(file).lock = std::min(open_file(file).lock, level);
    return SQLITE_OK;
  }

  static int is_reserved(sqlite3_file* file, int* out) {
    const auto reserves = [](const OpenFile* each) { return each->lock >= SQLITE_LOCK_RESERVED; };
    *out = std::ranges::any_of(common(file).open, reserves) ? 1 : 0;
    return SQLITE_OK;
  }

  static int control(sqlite3_file* /*file*/, int /*operation*/, void* /*argument*/) {
    return SQLITE_NOTFOUND;
  }
  static int sector_size(sqlite3_file* /*file*/) { return kSectorBytes; }
  static int characteristics(sqlite3_file* /*file*/) { return SQLITE_IOCAP_POWERSAFE_OVERWRITE; }

  static int map_memory(sqlite3_file* file, int region, int size, int may_extend, void volatile** out) {
    auto& memory = common(file).memory;
    const auto number = static_cast<std::size_t>(region);
    while (memory.size() <= number && may_extend != 0) {
      memory.push_back(std::make_unique<std::vector<std::max_align_t>>(static_cast<std::size_t>(size) /
                                                                       sizeof(std::max_align_t)));
    }
    *out = memory.size() > number ? memory[number]->data() : nullptr;
    return SQLITE_OK;
  }

  static int lock_memory(sqlite3_file* file, int first, int count, int flags) {
    SharedFileState& all = common(file);
    const OpenFile* const own = &open_file(file);
    const auto begin = static_cast<std::size_t>(first);
    const std::size_t end = begin + static_cast<std::size_t>(count);
    const bool is_exclusive = (flags & SQLITE_SHM_EXCLUSIVE) != 0;
    for (std::size_t i = begin; i < end && (flags & SQLITE_SHM_LOCK) != 0; ++i) {
      const bool is_held_by_other = all.exclusive[i] != nullptr && all.exclusive[i] != own;
      if (is_held_by_other || (is_exclusive && !all.shared[i].empty())) {
        return SQLITE_BUSY;
      }
    }
    for (std::size_t i = begin; i < end; ++i) {
      if ((flags & SQLITE_SHM_UNLOCK) != 0) {
        all.exclusive[i] = all.exclusive[i] == own ? nullptr : all.exclusive[i];
        std::erase(all.shared[i], own);
      } else if (is_exclusive) {
        all.exclusive[i] = own;
      } else {
        all.shared[i].push_back(own);
      }
    }
    return SQLITE_OK;
  }

  static void barrier(sqlite3_file* /*file*/) {}

  static int unmap_memory(sqlite3_file* file, int /*removes*/) {
    common(file).release_memory(open_file(file));
    return SQLITE_OK;
  }
};

SqliteDisk::State::State(FaultyFileSystem& disk)
    : files(disk), name(fmt::format("simulated-{}", fmt::ptr(this))) {
  methods.iVersion = 2;
  methods.xClose = Calls::close;
  methods.xRead = Calls::read;
  methods.xWrite = Calls::write;
  methods.xTruncate = Calls::truncate;
  methods.xSync = Calls::sync;
  methods.xFileSize = Calls::size;
  methods.xLock = Calls::lock;
  methods.xUnlock = Calls::unlock;
  methods.xCheckReservedLock = Calls::is_reserved;
  methods.xFileControl = Calls::control;
  methods.xSectorSize = Calls::sector_size;
  methods.xDeviceCharacteristics = Calls::characteristics;
  methods.xShmMap = Calls::map_memory;
  methods.xShmLock = Calls::lock_memory;
  methods.xShmBarrier = Calls::barrier;
  methods.xShmUnmap = Calls::unmap_memory;
  vfs = *sqlite3_vfs_find(nullptr);  // Inherits the clock and the remaining callbacks from the default VFS.
  vfs.pNext = nullptr;
  vfs.szOsFile = static_cast<int>(sizeof(Calls::Slot));
  vfs.mxPathname = kLongestPath;
  vfs.zName = name.c_str();
  vfs.pAppData = this;
  vfs.xOpen = Calls::open;
  vfs.xDelete = Calls::remove;
  vfs.xAccess = Calls::access;
  vfs.xFullPathname = Calls::full_path;
  vfs.xSleep = Calls::sleep;
  base::ensure(sqlite3_vfs_register(&vfs, 0) == SQLITE_OK, "SQLite registers the simulated VFS");
}

SqliteDisk::SqliteDisk(FaultyFileSystem& files) : state_(std::make_unique<State>(files)) {}

SqliteDisk::~SqliteDisk() = default;

const std::string& SqliteDisk::vfs() const { return state_->name; }

void SqliteDisk::set_full(bool is_full) { state_->is_full = is_full; }
void SqliteDisk::fail_next_sync() { state_->next_sync_fails = true; }

}  // namespace parley::sim
