// DataFolder is the folder in which the demo's nodes keep their data. It is either a temporary folder, which
// the destructor deletes unless keep() was called, or the folder given with --data, which is kept.
#pragma once

#include <expected>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>

#include "base/os/temporary_folder.h"

namespace parley::demo {

class DataFolder {
 public:
  // Opens the folder `named`, or creates a temporary folder if `named` is empty. On failure, returns a
  // message for the user.
  [[nodiscard]] static std::expected<DataFolder, std::string> open(const std::filesystem::path& named);

  [[nodiscard]] const std::filesystem::path& path() const { return path_; }
  // Returns how many nodes have data here from an earlier run. Zero for a new folder.
  [[nodiscard]] int node_count() const { return node_count_; }
  // Keeps a temporary folder from being deleted, so that the user can inspect it.
  void keep() {
    if (temporary_) {
      temporary_->keep();
    }
  }
  [[nodiscard]] bool is_kept() const { return !temporary_ || temporary_->is_kept(); }

 private:
  DataFolder(std::filesystem::path path, int node_count) : path_(std::move(path)), node_count_(node_count) {}
  explicit DataFolder(base::TemporaryFolder temporary)
      : path_(temporary.path()), temporary_(std::move(temporary)) {}

  std::filesystem::path path_;
  int node_count_ = 0;
  std::optional<base::TemporaryFolder> temporary_;  // Empty for a folder given with --data.
};

}  // namespace parley::demo
