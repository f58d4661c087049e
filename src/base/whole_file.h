// Files that are read or written whole, outside the log and the state. Errors are for people, and name the
// file. Owned by: whoever holds one. One thread, which they block.
#pragma once

#include <sys/types.h>

#include <expected>
#include <string>
#include <string_view>
#include <utility>

#include "base/descriptor.h"

namespace parley::base {

// Of at most 1 MiB, as plain_text() makes it.
[[nodiscard]] std::expected<std::string, std::string> read_text_file(const std::string& path);

// "cannot `verb` `path`: " and what errno says.
[[nodiscard]] std::unexpected<std::string> file_trouble(std::string_view verb, const std::string& path);

// NewFile: is there under its name whole and synced, or not at all.
class NewFile {
 public:
  [[nodiscard]] static std::expected<NewFile, std::string> begin(std::string path, mode_t mode = 0600);
  NewFile(NewFile&&) noexcept = default;
  NewFile& operator=(NewFile&&) = delete;
  ~NewFile();

  // Where root writes for a service: the file belongs to whom its folder belongs.
  [[nodiscard]] std::expected<void, std::string> give_to_folder_owner();
  [[nodiscard]] std::expected<void, std::string> write(std::string_view bytes);
  // Once. It takes the place of what has its name.
  [[nodiscard]] std::expected<void, std::string> keep() { return keep_as(0); }
  // Instead: it fails where something has its name.
  [[nodiscard]] std::expected<void, std::string> keep_if_new();

 private:
  NewFile(std::string path, std::string draft, Descriptor file)
      : path_(std::move(path)), draft_(std::move(draft)), file_(std::move(file)) {}
  [[nodiscard]] std::expected<void, std::string> keep_as(unsigned rename_flags);

  std::string path_;
  std::string draft_;
  Descriptor file_;  // none: kept, or moved from
};

}  // namespace parley::base
