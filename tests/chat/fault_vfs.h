// FaultVfs is a SQLite VFS that wraps the default VFS and makes chosen file operations fail on demand.
// It must outlive every connection that was opened through it. Not thread-safe.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <string>
#include <utility>

namespace parley::chat::testing {

class FaultVfs {
 public:
  explicit FaultVfs(std::string name);
  FaultVfs(const FaultVfs&) = delete;
  FaultVfs& operator=(const FaultVfs&) = delete;
  ~FaultVfs();
  [[nodiscard]] const std::string& name() const { return name_; }

  // Lets the next `writes` writes succeed. All later writes fail with the SQLite error `code` until heal() is
  // called. A negative count disables the failures.
  void fail_writes_after(std::int64_t writes, int code);
  // Restricts the failures of writes, truncations and opens to files whose path ends with `path_suffix`, and
  // to temporary files without a name. Writes to other files count neither in writes() nor towards the limit
  // of fail_writes_after(). The restriction applies only to files that are opened after this call.
  void fail_only_paths_ending_in(std::string path_suffix) { path_suffix_ = std::move(path_suffix); }
  void fail_syncs(bool fail) { syncs_fail_ = fail; }
  // Unlike fail_syncs(), the next two methods obey fail_only_paths_ending_in().
  void fail_truncations(bool fail) { truncations_fail_ = fail; }
  void fail_opens(bool fail) { opens_fail_ = fail; }
  void heal();
  [[nodiscard]] std::uint64_t failures() const { return failures_; }
  [[nodiscard]] std::uint64_t writes() const { return writes_; }
  [[nodiscard]] std::uint64_t syncs() const { return syncs_; }

 private:
  struct File;
  struct Methods;
  friend struct Methods;

  std::string name_;
  sqlite3_vfs* real_ = nullptr;
  sqlite3_vfs vfs_{};
  sqlite3_io_methods methods_{};
  std::int64_t writes_left_ = -1;
  int write_code_ = 0;
  bool syncs_fail_ = false;
  bool truncations_fail_ = false;
  bool opens_fail_ = false;
  std::uint64_t failures_ = 0;
  std::uint64_t writes_ = 0;
  std::string path_suffix_;
  std::uint64_t syncs_ = 0;
};

}  // namespace parley::chat::testing
