#include "chat/sqlite/vfs_file.h"

#include <algorithm>
#include <utility>

namespace parley::chat {
namespace {

// SQLite's default VFS only supports writes under 128 KiB.
constexpr std::size_t kMaxTransferBytes = 1 << 16;

// Returns how many elements of std::max_align_t are needed to hold `size_bytes`.
std::size_t aligned_elements_for(int size_bytes) {
  return (static_cast<std::size_t>(size_bytes) + sizeof(std::max_align_t) - 1) / sizeof(std::max_align_t);
}

}  // namespace

VfsFile::VfsFile(const sqlite3_vfs& vfs, std::string path)
    : path_(std::move(path)), file_storage_(aligned_elements_for(vfs.szOsFile)) {
  // A VFS may look for URI parameters after the NUL that ends the name, so the name must end with two NULs.
  // Add one here, and std::string supplies the other.
  path_.push_back('\0');
}

bool VfsFile::exists(sqlite3_vfs& vfs, const std::string& path) {
  int is_present = 0;
  return vfs.xAccess(&vfs, path.c_str(), SQLITE_ACCESS_EXISTS, &is_present) == SQLITE_OK && is_present != 0;
}

std::unique_ptr<VfsFile> VfsFile::open(sqlite3_vfs& vfs, std::string path, IfMissing if_missing) {
  if (if_missing == IfMissing::fail && !exists(vfs, path)) {
    return nullptr;
  }
  std::unique_ptr<VfsFile> opened(new VfsFile(vfs, std::move(path)));
  // Always pass SQLITE_OPEN_WAL, even if the file is not SQLite's WAL. A VFS takes no locks on a file that
  // was opened with this flag.
  int flags =
      SQLITE_OPEN_READWRITE | SQLITE_OPEN_WAL | (if_missing == IfMissing::create ? SQLITE_OPEN_CREATE : 0);
  const int code = vfs.xOpen(&vfs, opened->path_.c_str(), opened->file(), flags, &flags);
  return code == SQLITE_OK ? std::move(opened) : nullptr;
}

VfsFile::~VfsFile() {
  if (file()->pMethods != nullptr) {
    methods().xClose(file());
  }
}

sqlite3_file* VfsFile::file() {
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-reinterpret-cast): the VFS API uses caller-allocated storage
  return reinterpret_cast<sqlite3_file*>(file_storage_.data());
}

std::size_t VfsFile::size_bytes() {
  sqlite3_int64 size = 0;
  return methods().xFileSize(file(), &size) == SQLITE_OK ? static_cast<std::size_t>(size) : 0;
}

std::string VfsFile::read(std::size_t offset_bytes, std::size_t size_bytes) {
  const std::size_t end = std::min(this->size_bytes(), offset_bytes + size_bytes);
  std::string bytes(end > offset_bytes ? end - offset_bytes : 0, '\0');
  for (std::size_t done = 0; done < bytes.size(); done += kMaxTransferBytes) {
    const auto at = static_cast<sqlite3_int64>(offset_bytes) + static_cast<sqlite3_int64>(done);
    const auto length = static_cast<int>(std::min(bytes.size() - done, kMaxTransferBytes));
    if (methods().xRead(file(), bytes.data() + done, length, at) != SQLITE_OK) {
      return "";
    }
  }
  return bytes;
}

int VfsFile::write(std::size_t offset_bytes, std::string_view bytes) {
  int code = SQLITE_OK;
  for (std::size_t done = 0; done < bytes.size() && code == SQLITE_OK; done += kMaxTransferBytes) {
    const auto at = static_cast<sqlite3_int64>(offset_bytes) + static_cast<sqlite3_int64>(done);
    const auto length = static_cast<int>(std::min(bytes.size() - done, kMaxTransferBytes));
    code = methods().xWrite(file(), bytes.data() + done, length, at);
  }
  return code;
}

int VfsFile::truncate_and_sync() {
  const int code = methods().xTruncate(file(), 0);
  return code == SQLITE_OK ? sync() : code;
}

int VfsFile::sync() { return methods().xSync(file(), SQLITE_SYNC_NORMAL | SQLITE_SYNC_DATAONLY); }

}  // namespace parley::chat
