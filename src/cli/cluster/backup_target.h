// BackupTarget is the destination of `parley cluster backup`: either a new file or a stream.
//
// Used only on the main thread.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "base/os/atomic_file.h"
#include "base/os/file_descriptor.h"

namespace parley::cli {

class BackupTarget {
 public:
  // Opens the target. "-", /dev/stdout, /dev/fd/N, FIFOs and character devices are streams. Any other path
  // names a new file, which must not exist yet. For a FIFO, this function waits until the FIFO has a reader.
  [[nodiscard]] static std::expected<BackupTarget, std::string> open(const std::string& path);

  [[nodiscard]] bool is_stream() const { return stream_.fd() >= 0; }
  // Returns true if the backup is written to standard output. The caller must then print nothing else there.
  [[nodiscard]] bool is_standard_output() const { return is_standard_output_; }

  // Call this once before write(). If the target is a file, creates a temporary file for the backup. The
  // destructor removes that file unless finish() succeeded. This is separate from open() so that the caller
  // can first install its signal handlers, without which Ctrl-C would leave the file behind.
  [[nodiscard]] std::expected<void, std::string> begin();
  // Blocks while the reader of a stream is busy.
  [[nodiscard]] std::expected<void, std::string> write(std::string_view bytes);
  [[nodiscard]] std::expected<void, std::string> finish();

 private:
  std::string path_;
  std::optional<base::AtomicFileWriter> file_;
  base::FileDescriptor stream_{-1};
  bool is_standard_output_ = false;
};

}  // namespace parley::cli
