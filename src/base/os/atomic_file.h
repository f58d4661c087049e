// Reads small text files and writes files atomically. The log and the state do not use these functions. All
// calls block. Error messages are meant for people, and include the file's path.
#pragma once

#include <sys/types.h>

#include <expected>
#include <string>
#include <string_view>
#include <utility>

#include "base/os/file_descriptor.h"

namespace parley::base {

// Reads a regular file of at most 1 MiB, and passes its contents through normalize_text().
[[nodiscard]] std::expected<std::string, std::string> read_text_file(const std::string& path);

// Returns the error "cannot <verb> <path>: <description of errno>".
[[nodiscard]] std::unexpected<std::string> file_trouble(std::string_view verb, const std::string& path);

// AtomicFileWriter writes to a temporary file, then syncs it and renames it to the final path. The file
// therefore appears complete or not at all. Destroying the writer without a commit deletes the temporary
// file. Not thread-safe.
class NewFile {
 public:
  [[nodiscard]] static std::expected<NewFile, std::string> begin(std::string path, mode_t mode = 0600);
  NewFile(NewFile&&) noexcept = default;
  NewFile& operator=(NewFile&&) = delete;
  ~NewFile();

  // If the process runs as root, gives the file the same owner as its folder, so that a service that runs as
  // that user can use the file.
  [[nodiscard]] std::expected<void, std::string> give_to_folder_owner();
  [[nodiscard]] std::expected<void, std::string> write(std::string_view bytes);
  // Publishes the file, and replaces any existing file at the path. A writer can commit only once.
  [[nodiscard]] std::expected<void, std::string> keep() { return keep_as(0); }
  // Like commit(), but fails if the path exists. On a file system without RENAME_NOREPLACE, such as NFS, it
  // behaves like commit().
  [[nodiscard]] std::expected<void, std::string> keep_if_new();

 private:
  NewFile(std::string path, std::string draft, Descriptor file)
      : path_(std::move(path)), draft_(std::move(draft)), file_(std::move(file)) {}
  [[nodiscard]] std::expected<void, std::string> keep_as(unsigned rename_flags);

  std::string path_;
  std::string draft_;
  Descriptor file_;  // Holds -1 after a commit or a move.
};

}  // namespace parley::base
