// Writes files atomically. The log and the state do not use these functions. All calls block. Error messages
// are meant for people, and include the file's path.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <expected>
#include <string>
#include <string_view>
#include <utility>

#include "base/os/file_descriptor.h"

namespace parley::base {

// Returns the error "cannot <verb> <path>: <description of errno>".
[[nodiscard]] std::unexpected<std::string> file_error(std::string_view verb, const std::string& path);

// AtomicFileWriter writes to a temporary file, then syncs it and renames it to the final path. The file
// therefore appears complete or not at all. Destroying the writer without a commit deletes the temporary
// file. Not thread-safe.
class AtomicFileWriter {
 public:
  [[nodiscard]] static std::expected<AtomicFileWriter, std::string> create(std::string path,
                                                                           mode_t mode = 0600);
  AtomicFileWriter(AtomicFileWriter&&) noexcept = default;
  AtomicFileWriter& operator=(AtomicFileWriter&&) = delete;
  ~AtomicFileWriter();

  // If the process runs as root, gives the file the same owner as its folder, so that a service that runs as
  // that user can use the file.
  [[nodiscard]] std::expected<void, std::string> chown_to_folder_owner();
  // Allocates disk space for `size_bytes` now, so that a full disk is detected before the contents are known.
  // The commit releases whatever was not written. Call this before write().
  [[nodiscard]] std::expected<void, std::string> reserve(std::size_t size_bytes);
  [[nodiscard]] std::expected<void, std::string> write(std::string_view bytes);
  // Publishes the file, and replaces any existing file at the path. A writer can commit only once.
  [[nodiscard]] std::expected<void, std::string> commit() { return publish(IfExists::replace); }
  // Like commit(), but fails if the path exists. On a file system that has neither RENAME_NOREPLACE nor hard
  // links, an empty file appears at the path for a moment.
  [[nodiscard]] std::expected<void, std::string> commit_if_absent() { return publish(IfExists::fail); }

 private:
  enum class IfExists { replace, fail };

  AtomicFileWriter(std::string path, std::string temporary_path, FileDescriptor file)
      : path_(std::move(path)), temporary_path_(std::move(temporary_path)), file_(std::move(file)) {}
  [[nodiscard]] std::expected<void, std::string> publish(IfExists if_exists);

  std::string path_;
  std::string temporary_path_;
  FileDescriptor file_;  // Holds -1 after a commit or a move.
  // True if reserve() has filled the file with padding, which the commit must cut off.
  bool has_padding_ = false;
};

}  // namespace parley::base
