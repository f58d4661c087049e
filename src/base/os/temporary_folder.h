// TemporaryFolder creates a folder with a unique name. Only the process's user may enter the folder. The
// destructor deletes the folder with its contents. Not thread-safe.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <utility>

namespace parley::base {

class TemporaryFolder {
 public:
  // Creates the folder "`prefix`-" plus six random characters in `parent`. If `parent` is empty, uses $TMPDIR
  // or /tmp. The error is a message for the user.
  [[nodiscard]] static std::expected<TemporaryFolder, std::string> create(std::string_view prefix,
                                                                          std::string parent = {});
  TemporaryFolder(TemporaryFolder&& from) noexcept
      : path_(std::move(from.path_)), is_kept_(std::exchange(from.is_kept_, true)) {}
  TemporaryFolder& operator=(TemporaryFolder&&) = delete;
  ~TemporaryFolder();

  [[nodiscard]] const std::string& path() const { return path_; }
  // Keeps the destructor from deleting the folder.
  void keep() { is_kept_ = true; }
  [[nodiscard]] bool is_kept() const { return is_kept_; }

 private:
  explicit TemporaryFolder(std::string path) : path_(std::move(path)) {}

  std::string path_;
  bool is_kept_ = false;
};

}  // namespace parley::base
