// DataFolder is the folder in which the demo's nodes keep their data. It is either a temporary folder, which
// the destructor deletes, or the folder given with --data, which is kept.
#pragma once

#include <expected>
#include <filesystem>
#include <string>
#include <utility>

namespace parley::demo {

class DataFolder {
 public:
  // Creates a temporary folder if `named` is empty. An error is a message for the user.
  [[nodiscard]] static std::expected<DataFolder, std::string> open(const std::filesystem::path& named);
  DataFolder(DataFolder&& from) noexcept
      : path_(std::exchange(from.path_, {})),
        node_count_(from.node_count_),
        is_temporary_(std::exchange(from.is_temporary_, false)) {}
  DataFolder& operator=(DataFolder&&) = delete;
  DataFolder(const DataFolder&) = delete;
  DataFolder& operator=(const DataFolder&) = delete;
  ~DataFolder();

  [[nodiscard]] const std::filesystem::path& path() const { return path_; }
  // Returns how many nodes have data here from an earlier run. Zero for a new folder.
  [[nodiscard]] int node_count() const { return node_count_; }
  // Keeps a temporary folder from being deleted, so that the user can inspect it.
  void keep() { is_temporary_ = false; }
  [[nodiscard]] bool is_kept() const { return !is_temporary_; }

 private:
  DataFolder(std::filesystem::path path, int node_count, bool is_temporary)
      : path_(std::move(path)), node_count_(node_count), is_temporary_(is_temporary) {}
  std::filesystem::path path_;
  int node_count_;
  bool is_temporary_;
};

}  // namespace parley::demo
