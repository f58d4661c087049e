#include "chat/sqlite/checksum_vfs.h"

#include <sqlite3.h>

#include <algorithm>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <limits>
#include <map>
#include <mutex>
#include <optional>
#include <string_view>
#include <utility>

#include "base/crc32c.h"
#include "base/ensure.h"
#include "base/little_endian.h"
#include "chat/sqlite/page_checksums.h"
#include "chat/sqlite/unallocated_space.h"
#include "chat/sqlite/vfs_file.h"
#include "chat/sqlite/wal_write_buffer.h"

namespace parley::chat {
namespace {

constexpr std::string_view kWalSuffix = "-wal";
constexpr std::string_view kChecksumFileSuffix = "-sums";
constexpr std::string_view kMagic = "PARLSUM1";
constexpr std::size_t kChecksumHeaderBytes = 16;  // Magic, the WAL's salt, and a CRC of both.
// Sizes and offsets from the section "The WAL File Format" of SQLite's documentation.
constexpr std::size_t kFrameBytes = kFrameHeaderBytes + PageChecksums::kPageBytes;
constexpr std::size_t kSaltOffset = 16;
// The WAL index begins with two copies of its header, and this is the size of both together. See "The
// WAL-Index File Format" in SQLite's documentation.
constexpr std::size_t kWalIndexHeaderBytes = 96;
constexpr std::size_t kFrameSaltOffset = 8;
constexpr std::size_t kMaxUnsyncedBytes = 512UL * 1024;
constexpr std::size_t kAllPages = std::numeric_limits<std::size_t>::max();

// Reads a big-endian 32-bit number at offset `at`. Returns 0 if `bytes` is too short.
std::uint32_t read_big_endian(std::string_view bytes, std::size_t at) {
  std::uint32_t value = 0;
  for (std::size_t i = 0; i < sizeof(value) && at + sizeof(value) <= bytes.size(); ++i) {
    value = value << 8U | static_cast<unsigned char>(bytes[at + i]);
  }
  return value;
}

// Returns the salt from the header of SQLite's WAL. SQLite increments it each time that it restarts the WAL.
std::uint32_t salt_of(std::string_view wal_header) { return read_big_endian(wal_header, kSaltOffset); }

std::string checksum_file_header(std::uint32_t salt) {
  std::string header(kMagic);
  base::append_le(header, salt);
  base::append_le(header, base::crc32c(header));
  return header;
}

// The checksums of one database and its WAL, shared by all connections of this process.
struct DatabaseChecksums {
  PageChecksums pages;
  PageChecksums frames;
  // The salt in the header of SQLite's current WAL, or zero if there is no WAL.
  std::atomic<std::uint32_t> salt = 0;
  // The salt that was last loaded from the checksum file's header or written to it, even if that write
  // failed.
  std::atomic<std::optional<std::uint32_t>> saved_salt;
  std::atomic<bool> has_new_frames = false;  // Frames were written since the last completed checkpoint.
  std::atomic<bool> is_committing = false;
  std::atomic<bool> is_checked = false;
  std::atomic<bool> clears_pages = false;
  std::atomic<bool> is_damaged = false;
  // True if an attempt to empty the checksum file has failed, so that the file may still hold checksums that
  // are outdated.
  std::atomic<bool> must_empty_file = false;
  // The first region of SQLite's shared-memory WAL index. It stays mapped while any connection is open.
  std::atomic<void volatile*> wal_index = nullptr;
};

// Returns the page number if the `size` bytes at offset `at` are exactly one page of the database.
std::optional<std::size_t> page_at(std::size_t at, std::size_t size) {
  const bool is_page = size == PageChecksums::kPageBytes && at % PageChecksums::kPageBytes == 0;
  return is_page ? std::optional(at / PageChecksums::kPageBytes) : std::nullopt;
}
// Returns the frame number if the `size` bytes at offset `at` are exactly the page of one WAL frame.
std::optional<std::size_t> frame_at(std::size_t at, std::size_t size) {
  const std::size_t begin = kWalHeaderBytes + kFrameHeaderBytes;
  const bool is_page = size == PageChecksums::kPageBytes && at >= begin && (at - begin) % kFrameBytes == 0;
  return is_page ? std::optional((at - begin) / kFrameBytes) : std::nullopt;
}

// Returns the page's `bytes` with zeros in the unallocated space, or nullopt if nothing would change or
// clearing is off. Turns clearing off if the database has grown beyond kMaxClearablePages.
std::optional<std::string> cleared_page(DatabaseChecksums& database, std::size_t page,
                                        std::string_view bytes) {
  if (page >= kMaxClearablePages) {
    database.clears_pages = false;
  }
  return database.clears_pages ? with_unallocated_space_cleared(bytes) : std::nullopt;
}

// Returns whether the page matches its checksum, either as it is or with its unallocated space zeroed.
// The second form is needed because of ChecksumVfs::clear_stored_pages(). That method first saves the
// checksum of the zeroed page, and only then writes the zeroed page. A concurrent read, or a read after a
// crash, may therefore find the new checksum with a page whose zeroing is not finished.
bool verify_page(DatabaseChecksums& database, std::size_t page, std::string_view bytes) {
  if (database.pages.verify(page, bytes)) {
    return true;
  }
  const auto cleared = cleared_page(database, page, bytes);
  return cleared && database.pages.verify(page, *cleared);
}

}  // namespace

struct ChecksumVfs::State {
  explicit State(const std::string& real_name);
  State(const State&) = delete;
  State& operator=(const State&) = delete;
  ~State() { sqlite3_vfs_unregister(&vfs); }

  [[nodiscard]] std::shared_ptr<DatabaseChecksums> find(const std::string& path);
  // Returns the checksums of the database at `path`. Loads them from disk if no connection has them open, or
  // if `must_reload` is true. `must_reload` is true when the connection that changes rows is being opened,
  // because the database file may have been replaced since the checksums were last loaded.
  [[nodiscard]] std::shared_ptr<DatabaseChecksums> get_or_load(const std::string& path, bool must_reload);
  void load(const std::string& path, DatabaseChecksums& database) const;
  [[nodiscard]] int save(const std::string& path, DatabaseChecksums& database) const;
  [[nodiscard]] int try_to_save(const std::string& path, DatabaseChecksums& database) const;
  // Discards all page checksums and empties the checksum file. If the outdated checksums stayed in the file,
  // the next save() would write a valid header in front of them, and so make them count as current again.
  [[nodiscard]] int discard_checksums(const std::string& path, DatabaseChecksums& database) const;

  struct Callbacks;

  sqlite3_vfs* real;
  std::string name;
  sqlite3_io_methods methods{};
  sqlite3_vfs vfs{};
  std::mutex mutex;
  std::map<std::string, std::weak_ptr<DatabaseChecksums>> databases;  // By path; guarded by mutex.
};

// The callbacks of the VFS. SQLite allocates szOsFile bytes for each open file. Those bytes hold a Slot,
// followed by the file object of the wrapped VFS.
struct ChecksumVfs::State::Callbacks {
  enum class Kind : std::uint8_t { other, database, wal };
  struct OpenFile {
    State* state;
    Kind kind;
    std::string path;  // The path of the database file, even when `kind` is Kind::wal.
    std::shared_ptr<DatabaseChecksums> database;
    // If true, the file is synced from time to time while it is being written (sync_if_due()). Set for the
    // connection that runs background checkpoints.
    bool syncs_incrementally = false;
    std::size_t unsynced_bytes = 0;  // Counted only if syncs_incrementally is set.
    WalWriteBuffer wal_buffer{};     // Only a commit adds to this buffer.
  };
  struct Slot {
    sqlite3_file base;
    OpenFile* open;
  };
  // NOLINTBEGIN(cppcoreguidelines-pro-type-reinterpret-cast): the VFS API extends sqlite3_file by casting
  static Slot& slot(sqlite3_file* file) { return *reinterpret_cast<Slot*>(file); }
  static sqlite3_file* real(sqlite3_file* file) { return reinterpret_cast<sqlite3_file*>(&slot(file) + 1); }
  // NOLINTEND(cppcoreguidelines-pro-type-reinterpret-cast)
  static OpenFile& open_file(sqlite3_file* file) { return *slot(file).open; }
  static State& state(sqlite3_vfs* vfs) { return *static_cast<State*>(vfs->pAppData); }

  static int open(sqlite3_vfs* vfs, const char* name, sqlite3_file* file, int flags, int* out_flags) {
    State& self = state(vfs);
    file->pMethods = nullptr;
    const int code = self.real->xOpen(self.real, name, real(file), flags, out_flags);
    if (real(file)->pMethods == nullptr) {
      return code;
    }
    auto open =
        std::make_unique<OpenFile>(OpenFile{.state = &self, .kind = Kind::other, .path = {}, .database = {}});
    if (code == SQLITE_OK && name != nullptr && (flags & (SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_WAL)) != 0) {
      open->kind = (flags & SQLITE_OPEN_WAL) != 0 ? Kind::wal : Kind::database;
      open->path = name;
      if (open->kind == Kind::wal) {
        open->path.resize(open->path.size() - kWalSuffix.size());
      }
      // Only the writer opens the database with SQLITE_OPEN_CREATE. All other connections share the writer's
      // checksums.
      const bool is_writer =
          (flags & (SQLITE_OPEN_CREATE | SQLITE_OPEN_MAIN_DB)) == (SQLITE_OPEN_CREATE | SQLITE_OPEN_MAIN_DB);
      open->syncs_incrementally =
          open->kind == Kind::database && !is_writer && (flags & SQLITE_OPEN_READWRITE) != 0;
      open->database = self.get_or_load(open->path, is_writer);
    }
    slot(file).open = open.release();
    file->pMethods = &self.methods;
    return code;
  }

  static int close(sqlite3_file* file) {
    const std::unique_ptr<OpenFile> open(slot(file).open);
    return real(file)->pMethods->xClose(real(file));
  }

  static int read(sqlite3_file* file, void* to, int size, sqlite3_int64 offset) {
    OpenFile& open = open_file(file);
    if (const int code = open.wal_buffer.flush(*real(file)); code != SQLITE_OK) {
      return code;
    }
    const int code = real(file)->pMethods->xRead(real(file), to, size, offset);
    if (code != SQLITE_OK || open.kind == Kind::other) {
      return code;
    }
    const std::string_view bytes(static_cast<const char*>(to), static_cast<std::size_t>(size));
    const auto at = static_cast<std::size_t>(offset);
    DatabaseChecksums& database = *open.database;
    bool is_intact = true;
    if (open.kind == Kind::wal) {
      if (const auto frame = frame_at(at, bytes.size())) {
        is_intact = database.frames.verify(*frame, bytes);
      } else if (const auto whole_frame =
                     frame_at(at + kFrameHeaderBytes, bytes.size() - kFrameHeaderBytes)) {
        // SQLite reads a whole frame, with its header, when it recovers the WAL. SQLite verifies such a frame
        // itself, with the checksums of its WAL format. This code therefore records the page's checksum
        // without verifying the page.
        database.frames.record(*whole_frame, bytes.substr(kFrameHeaderBytes));
      }
    } else if (const auto page = page_at(at, bytes.size()); page && database.is_checked) {
      is_intact = verify_page(database, *page, bytes);
      if (!is_intact && database.frames.matches_any_page(bytes)) {
        // The page does not match its checksum, but it equals a frame of the WAL, so it is not damaged.
        // Another process, such as the sqlite3 shell, has checkpointed the WAL without updating the
        // checksums.
        database.pages.record(*page, bytes);
        is_intact = true;
      }
    }
    if (!is_intact) {
      database.is_damaged = true;
      return SQLITE_IOERR_DATA;
    }
    return SQLITE_OK;
  }

  // Syncs after every kMaxUnsyncedBytes. The Raft log is on the same disk, and one large sync at the end of a
  // checkpoint would stall the log's writes.
  static int sync_if_due(sqlite3_file* file, int size) {
    OpenFile& open = open_file(file);
    open.unsynced_bytes += static_cast<std::size_t>(size);
    if (open.unsynced_bytes < kMaxUnsyncedBytes) {
      return SQLITE_OK;
    }
    open.unsynced_bytes = 0;
    return real(file)->pMethods->xSync(real(file), SQLITE_SYNC_NORMAL | SQLITE_SYNC_DATAONLY);
  }

  static int write_or_buffer(sqlite3_file* file, std::size_t at, std::string_view bytes) {
    OpenFile& open = open_file(file);
    if (open.kind == Kind::wal && open.database->is_committing) {
      return open.wal_buffer.write(*real(file), at, bytes);
    }
    // A failed commit may have left frames in the buffer. Flush them first, so that the writes reach the file
    // in their original order.
    if (const int code = open.wal_buffer.flush(*real(file)); code != SQLITE_OK) {
      return code;
    }
    return real(file)->pMethods->xWrite(real(file), bytes.data(), static_cast<int>(bytes.size()),
                                        static_cast<sqlite3_int64>(at));
  }

  static int write(sqlite3_file* file, const void* from, int size, sqlite3_int64 offset) {
    const OpenFile& open = open_file(file);
    const std::string_view given(static_cast<const char*>(from), static_cast<std::size_t>(size));
    const auto at = static_cast<std::size_t>(offset);
    const auto page = open.kind == Kind::wal ? frame_at(at, given.size()) : page_at(at, given.size());
    const auto cleared =
        page && open.kind == Kind::database ? cleared_page(*open.database, *page, given) : std::nullopt;
    const std::string_view bytes = cleared ? *cleared : given;
    int code = write_or_buffer(file, at, bytes);
    if (open.kind == Kind::other) {
      return code;
    }
    if (code == SQLITE_OK && open.syncs_incrementally) {
      code = sync_if_due(file, size);
    }
    PageChecksums& checksums = open.kind == Kind::wal ? open.database->frames : open.database->pages;
    if (page && code == SQLITE_OK) {
      checksums.record(*page, bytes);
      if (open.kind == Kind::wal) {
        open.database->has_new_frames = true;
      }
    } else if (page) {
      checksums.invalidate(*page, 1);
    } else if (open.kind == Kind::wal && at == 0 && bytes.size() == kWalHeaderBytes) {
      open.database->salt = salt_of(bytes);
      if (open.database->has_new_frames.exchange(false)) {
        // The WAL is restarting although this process has not checkpointed its frames. Another process must
        // have checkpointed them. That process changed the database's pages without updating their checksums,
        // so the checksums are outdated.
        return code == SQLITE_OK ? open.state->discard_checksums(open.path, *open.database) : code;
      }
    } else if (open.kind == Kind::database) {
      checksums.invalidate(at / PageChecksums::kPageBytes, bytes.size() / PageChecksums::kPageBytes + 2);
    }
    return code;
  }

  // Overwrites pages of the database with copies whose unallocated space is zeroed. This needs no
  // transaction, because any mixture of old and new pages holds the same rows. The new checksums are saved
  // first (see verify_page()).
  static int write_cleared_pages(sqlite3_file* file, const std::map<std::size_t, std::string>& pages) {
    const OpenFile& open = open_file(file);
    for (const auto& [page, bytes] : pages) {
      open.database->pages.record(page, bytes);
    }
    if (const int code = open.state->try_to_save(open.path, *open.database); code != SQLITE_OK) {
      open.database->pages.mark_all_dirty();
      return code;
    }
    for (const auto& [page, bytes] : pages) {
      if (const int code = write_or_buffer(file, page * PageChecksums::kPageBytes, bytes);
          code != SQLITE_OK) {
        return code;
      }
    }
    return real(file)->pMethods->xSync(real(file), SQLITE_SYNC_NORMAL | SQLITE_SYNC_DATAONLY);
  }

  static int truncate(sqlite3_file* file, sqlite3_int64 size) {
    const OpenFile& open = open_file(file);
    const int code = real(file)->pMethods->xTruncate(real(file), size);
    if (open.kind == Kind::database) {
      open.database->pages.invalidate(static_cast<std::size_t>(size) / PageChecksums::kPageBytes, kAllPages);
    }
    return code;
  }

  static int sync(sqlite3_file* file, int flags) {
    const OpenFile& open = open_file(file);
    if (open.kind != Kind::database) {
      return real(file)->pMethods->xSync(real(file), flags);
    }
    // Clear `has_new_frames` before the sync, so that it is set again if frames are written to SQLite's WAL
    // during the sync.
    const bool had_new_frames = open.database->has_new_frames.exchange(false);
    const int code = real(file)->pMethods->xSync(real(file), flags);
    if (code != SQLITE_OK) {
      open.database->has_new_frames = open.database->has_new_frames || had_new_frames;
      return code;
    }
    return open.state->save(open.path, *open.database);
  }

  static int size(sqlite3_file* f, sqlite3_int64* out) { return real(f)->pMethods->xFileSize(real(f), out); }
  static int lock(sqlite3_file* f, int level) { return real(f)->pMethods->xLock(real(f), level); }
  static int unlock(sqlite3_file* f, int level) { return real(f)->pMethods->xUnlock(real(f), level); }
  static int is_reserved(sqlite3_file* f, int* out) {
    return real(f)->pMethods->xCheckReservedLock(real(f), out);
  }
  static int control(sqlite3_file* f, int operation, void* argument) {
    return real(f)->pMethods->xFileControl(real(f), operation, argument);
  }
  static int sector_size(sqlite3_file* f) { return real(f)->pMethods->xSectorSize(real(f)); }
  static int characteristics(sqlite3_file* f) { return real(f)->pMethods->xDeviceCharacteristics(real(f)); }
  static int map_memory(sqlite3_file* f, int region, int size, int extend, void volatile** out) {
    const int code = real(f)->pMethods->xShmMap(real(f), region, size, extend, out);
    if (code == SQLITE_OK && region == 0 && *out != nullptr && open_file(f).database) {
      open_file(f).database->wal_index = *out;
    }
    return code;
  }
  static int lock_memory(sqlite3_file* f, int offset, int count, int flags) {
    return real(f)->pMethods->xShmLock(real(f), offset, count, flags);
  }
  static void barrier(sqlite3_file* f) { real(f)->pMethods->xShmBarrier(real(f)); }
  static int unmap_memory(sqlite3_file* f, int remove) {
    return real(f)->pMethods->xShmUnmap(real(f), remove);
  }
};

ChecksumVfs::State::State(const std::string& real_name)
    : real(sqlite3_vfs_find(real_name.empty() ? nullptr : real_name.c_str())),
      name("parley-checked-" + std::to_string(std::bit_cast<std::uintptr_t>(this))) {
  base::ensure(real != nullptr, "the underlying SQLite VFS must be registered");
  methods.iVersion = 2;  // Version 3 adds memory-mapped reads, which would bypass the checksums.
  methods.xClose = Callbacks::close;
  methods.xRead = Callbacks::read;
  methods.xWrite = Callbacks::write;
  methods.xTruncate = Callbacks::truncate;
  methods.xSync = Callbacks::sync;
  methods.xFileSize = Callbacks::size;
  methods.xLock = Callbacks::lock;
  methods.xUnlock = Callbacks::unlock;
  methods.xCheckReservedLock = Callbacks::is_reserved;
  methods.xFileControl = Callbacks::control;
  methods.xSectorSize = Callbacks::sector_size;
  methods.xDeviceCharacteristics = Callbacks::characteristics;
  methods.xShmMap = Callbacks::map_memory;
  methods.xShmLock = Callbacks::lock_memory;
  methods.xShmBarrier = Callbacks::barrier;
  methods.xShmUnmap = Callbacks::unmap_memory;
  vfs = *real;
  vfs.pNext = nullptr;
  vfs.szOsFile = static_cast<int>(sizeof(Callbacks::Slot)) + real->szOsFile;
  vfs.zName = name.c_str();
  vfs.pAppData = this;
  vfs.xOpen = Callbacks::open;
  vfs.xDelete = [](sqlite3_vfs* self, const char* path, int syncs_folder) {
    sqlite3_vfs* const wrapped = Callbacks::state(self).real;
    return wrapped->xDelete(wrapped, path, syncs_folder);
  };
  vfs.xAccess = [](sqlite3_vfs* self, const char* path, int flags, int* out) {
    sqlite3_vfs* const wrapped = Callbacks::state(self).real;
    return wrapped->xAccess(wrapped, path, flags, out);
  };
  vfs.xFullPathname = [](sqlite3_vfs* self, const char* path, int size, char* out) {
    sqlite3_vfs* const wrapped = Callbacks::state(self).real;
    return wrapped->xFullPathname(wrapped, path, size, out);
  };
  base::ensure(sqlite3_vfs_register(&vfs, 0) == SQLITE_OK,
               "registering the checksum VFS with SQLite must succeed");
}

std::shared_ptr<DatabaseChecksums> ChecksumVfs::State::find(const std::string& path) {
  const std::scoped_lock lock(mutex);
  const auto found = databases.find(path);
  return found == databases.end() ? nullptr : found->second.lock();
}

std::shared_ptr<DatabaseChecksums> ChecksumVfs::State::get_or_load(const std::string& path,
                                                                   bool must_reload) {
  const std::scoped_lock lock(mutex);
  std::weak_ptr<DatabaseChecksums>& cached = databases[path];
  std::shared_ptr<DatabaseChecksums> database = must_reload ? nullptr : cached.lock();
  if (!database) {
    database = std::make_shared<DatabaseChecksums>();
    load(path, *database);
    cached = database;
  }
  return database;
}

// Loads the checksum file if it is recent enough. The file's header holds the salt of SQLite's WAL at the
// time of saving, and SQLite increments that salt whenever it restarts its WAL. Before each restart, a
// checkpoint syncs the database, and that sync also saves the checksum file. So if the saved salt is the
// current or the previous one, only the pages in the current WAL can have changed since the file was saved.
// The checksums of those pages are discarded, because it is unknown which of those pages have already reached
// the database on disk.
void ChecksumVfs::State::load(const std::string& path, DatabaseChecksums& database) const {
  const auto wal = VfsFile::open(*real, path + std::string(kWalSuffix));
  const std::string wal_header = wal ? wal->read(0, kWalHeaderBytes) : "";
  const auto file = VfsFile::open(*real, path + std::string(kChecksumFileSuffix));
  const std::string header = file ? file->read(0, kChecksumHeaderBytes) : "";
  if (wal_header.size() == kWalHeaderBytes) {
    database.salt = salt_of(wal_header);
    const bool has_current_salt = header == checksum_file_header(database.salt);
    if (has_current_salt || header == checksum_file_header(database.salt - 1)) {
      database.saved_salt = has_current_salt ? database.salt.load() : database.salt - 1;
      database.pages.load(file->read(kChecksumHeaderBytes, file->size_bytes() - kChecksumHeaderBytes));
      const std::size_t end = wal->size_bytes();
      for (std::size_t at = kWalHeaderBytes; at + kFrameBytes <= end; at += kFrameBytes) {
        const std::string frame = wal->read(at, kFrameHeaderBytes);
        if (read_big_endian(frame, kFrameSaltOffset) != database.salt) {
          break;  // This frame is left over from an earlier WAL.
        }
        database.pages.invalidate(read_big_endian(frame, 0) - 1U, 1);
      }
      return;
    }
  }
  if (file ? file->size_bytes() > 0 : VfsFile::exists(*real, path + std::string(kChecksumFileSuffix))) {
    // The stored checksums are outdated or cannot be read, so empty the checksum file. If that fails, the
    // next try_to_save() empties the file before it writes a new header, so the error can be ignored.
    [[maybe_unused]] const int code = discard_checksums(path, database);
  }
}

int ChecksumVfs::State::discard_checksums(const std::string& path, DatabaseChecksums& database) const {
  database.pages.invalidate(0, kAllPages);
  const std::string file_path = path + std::string(kChecksumFileSuffix);
  int code = SQLITE_OK;
  if (VfsFile::exists(*real, file_path)) {
    const auto file = VfsFile::open(*real, file_path);
    code = file ? file->truncate_and_sync() : SQLITE_CANTOPEN;
  }
  database.must_empty_file = code != SQLITE_OK;
  return code;
}

int ChecksumVfs::State::try_to_save(const std::string& path, DatabaseChecksums& database) const {
  const auto blocks = database.pages.take_dirty_blocks();
  const auto file = VfsFile::open(*real, path + std::string(kChecksumFileSuffix), VfsFile::IfMissing::create);
  int code = file ? SQLITE_OK : SQLITE_CANTOPEN;
  if (file && database.must_empty_file) {
    code = file->truncate_and_sync();
    database.must_empty_file = code != SQLITE_OK;
  }
  if (code == SQLITE_OK) {
    const std::uint32_t salt = database.salt;
    database.saved_salt = salt;
    code = file->write(0, checksum_file_header(salt));
  }
  for (const PageChecksums::Block& block : blocks) {
    code = code == SQLITE_OK ? file->write(kChecksumHeaderBytes + block.offset_bytes, block.bytes) : code;
  }
  return code == SQLITE_OK ? file->sync() : code;
}

// Saves the changed checksums. If that fails, empties the checksum file, because having no checksums is
// better than having wrong ones. If the file cannot even be opened, it keeps its old contents:
// - If its header holds an earlier salt, that is safe. Once SQLite restarts its WAL, the salt is too old for
//   load() to accept.
// - If its header holds the current salt, load() would accept the outdated checksums even after the restart.
//   This function then fails, which fails the checkpoint and so prevents the restart.
int ChecksumVfs::State::save(const std::string& path, DatabaseChecksums& database) const {
  if (try_to_save(path, database) == SQLITE_OK) {
    return SQLITE_OK;
  }
  database.pages.mark_all_dirty();
  const auto file = VfsFile::open(*real, path + std::string(kChecksumFileSuffix));
  if (file) {
    return file->truncate_and_sync();
  }
  database.must_empty_file = true;
  return database.saved_salt.load() == database.salt.load() ? SQLITE_CANTOPEN : SQLITE_OK;
}

ChecksumVfs::ChecksumVfs(const std::string& vfs_name) : state_(std::make_unique<State>(vfs_name)) {}
ChecksumVfs::~ChecksumVfs() = default;

const std::string& ChecksumVfs::vfs_name() const { return state_->name; }

void ChecksumVfs::begin_checking(const std::string& path, bool are_checksums_current) {
  if (const auto database = state_->find(path)) {
    if (!are_checksums_current) {
      [[maybe_unused]] const int code = state_->discard_checksums(path, *database);
    }
    database->is_checked = true;
  }
}

void ChecksumVfs::begin_clearing(const std::string& path) {
  if (const auto database = state_->find(path)) {
    database->clears_pages = true;
  }
}

std::expected<bool, int> ChecksumVfs::clear_stored_pages(sqlite3& writer, std::size_t first,
                                                         std::size_t count) {
  // Use the connection's own file, because closing a second descriptor would release SQLite's POSIX locks.
  sqlite3_file* file = nullptr;
  sqlite3_file_control(&writer, "main", SQLITE_FCNTL_FILE_POINTER, static_cast<void*>(&file));
  base::ensure(file != nullptr && file->pMethods->xRead == State::Callbacks::read,
               "the connection must use a ChecksumVfs");
  sqlite3_file* const real = State::Callbacks::real(file);
  DatabaseChecksums& database = *State::Callbacks::open_file(file).database;
  std::map<std::size_t, std::string> changed;
  std::string bytes(PageChecksums::kPageBytes, '\0');
  bool has_more = database.clears_pages;
  for (std::size_t page = first; has_more && page < first + count; ++page) {
    const std::size_t at = page * bytes.size();
    const int code = real->pMethods->xRead(real, bytes.data(), static_cast<int>(bytes.size()),
                                           static_cast<sqlite3_int64>(at));
    if (code == SQLITE_IOERR_SHORT_READ) {
      has_more = false;
    } else if (code != SQLITE_OK) {
      return std::unexpected(code);
    } else if (auto cleared = cleared_page(database, page, bytes);
               cleared && verify_page(database, page, bytes)) {
      // Rewrite only verified pages, because giving a damaged page a new checksum would hide the damage.
      changed.emplace(page, *std::move(cleared));
    }
  }
  if (const int code = changed.empty() ? SQLITE_OK : State::Callbacks::write_cleared_pages(file, changed);
      code != SQLITE_OK) {
    return std::unexpected(code);
  }
  return has_more;
}

// Zeroes the header of the WAL index. To SQLite this looks as if a writer had crashed, so the next reader or
// writer rebuilds the index from the WAL.
void ChecksumVfs::reset_wal_index(const std::string& path) {
  const auto database = state_->find(path);
  if (void volatile* const index = database ? database->wal_index.load() : nullptr) {
    auto* const header = static_cast<unsigned char volatile*>(index);
    std::fill_n(header, kWalIndexHeaderBytes, static_cast<unsigned char>(0));
  }
}

void ChecksumVfs::set_committing(const std::string& path, bool is_committing) {
  if (const auto database = state_->find(path)) {
    database->is_committing = is_committing;
  }
}

bool ChecksumVfs::is_damaged(const std::string& path) const {
  const auto database = state_->find(path);
  return database && database->is_damaged;
}

}  // namespace parley::chat
