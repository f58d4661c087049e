// SmallDisk mounts a small tmpfs as a node's data folder, so that a test can fill the disk or make it
// read-only. It must outlive the node. Requires root, and aborts the test without it.
#pragma once

#include <cstdint>
#include <filesystem>

namespace parley::testing {

// Whether the log gets a separate file system, which SmallDisk::fill() does not fill.
enum class LogDisk : std::uint8_t { separate, shared };

class SmallDisk {
 public:
  // Creates `data_folder` and mounts a tmpfs on it. With LogDisk::separate, mounts a second tmpfs on the
  // log's folder.
  explicit SmallDisk(std::filesystem::path data_folder, LogDisk log = LogDisk::separate);
  ~SmallDisk();
  SmallDisk(const SmallDisk&) = delete;
  SmallDisk& operator=(const SmallDisk&) = delete;

  // Fills the disk by writing a filler file until at most `left_bytes` are free. Until remove_filler() is
  // called, the node can gain free space only by deleting or shrinking its own files.
  void fill(std::uint64_t left_bytes = 0);
  // Deletes the filler file.
  void remove_filler();
  // Remounts the file system read-only, as the kernel does after a disk error, or writable again. No file may
  // be open for writing. A separate file system for the log is not affected.
  void set_read_only(bool is_read_only);

 private:
  const std::filesystem::path data_folder_;
  const LogDisk log_;
};

}  // namespace parley::testing
