// VfsFile reads and writes a file directly through a SQLite VFS, without a database connection. It is used
// for the page checksum file and for SQLite's WAL. Not thread-safe.
#pragma once

#include <sqlite3.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace parley::chat {

class VfsFile {
 public:
  enum class IfMissing : std::uint8_t { fail, create };
  // SQLite's default VFS also reports a file as missing if it is empty, or if stat() fails on it.
  [[nodiscard]] static bool exists(sqlite3_vfs& vfs, const std::string& path);
  // Returns null if the file cannot be opened, or if it is missing and `if_missing` is `fail`.
  [[nodiscard]] static std::unique_ptr<VfsFile> open(sqlite3_vfs& vfs, std::string path,
                                                     IfMissing if_missing = IfMissing::fail);
  VfsFile(const VfsFile&) = delete;
  VfsFile& operator=(const VfsFile&) = delete;
  ~VfsFile();

  [[nodiscard]] std::size_t size_bytes();
  // Returns fewer bytes if the file ends first, and an empty string after a read error.
  [[nodiscard]] std::string read(std::size_t offset_bytes, std::size_t size_bytes);
  // write(), sync() and truncate_and_sync() return a SQLite result code.
  [[nodiscard]] int write(std::size_t offset_bytes, std::string_view bytes);
  [[nodiscard]] int sync();
  [[nodiscard]] int truncate_and_sync();

 private:
  VfsFile(const sqlite3_vfs& vfs, std::string path);
  [[nodiscard]] sqlite3_file* file();
  [[nodiscard]] const sqlite3_io_methods& methods() { return *file()->pMethods; }

  std::string path_;  // The VFS keeps a pointer to this string.
  // Storage for the VFS's sqlite3_file. It has at least szOsFile bytes, aligned for any type.
  std::vector<std::max_align_t> file_storage_;
};

}  // namespace parley::chat
