// FolderStore keeps each object as a file below a folder, which may be on a local disk or a network share.
// The first write creates the folder.
//
// The folder often shares a disk with a node's data folder. So that backups cannot make the node refuse
// writes, put() fails with ErrorKind::no_space if a data object would leave too little free space. All other
// objects are exempt, because they are small, and because garbage collection must be able to write its lock
// when the disk is nearly full.
#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "backup_repository/store/object_store.h"

namespace parley::backup_repository {

// A crash during put() can leave an unfinished file named OBJECT.part-XXXXXX, with six random characters.
// list() reports such files, so that garbage collection can delete the unfinished files of data objects.
inline constexpr std::string_view kUnfinishedFileMark = ".part-";

// Returns the size and the free space of the disk that holds `folder`, or nullopt if they are unknown.
[[nodiscard]] std::optional<std::filesystem::space_info> measure_disk(const std::filesystem::path& folder);
using DiskMeter = std::function<decltype(measure_disk)>;

class FolderStore final : public ObjectStore {
 public:
  explicit FolderStore(std::string folder, DiskMeter measure = measure_disk)
      : folder_(std::move(folder)), measure_(std::move(measure)) {}

  [[nodiscard]] std::string location() const override { return folder_; }
  [[nodiscard]] Result<void> put(const std::string& name, std::string_view bytes,
                                 const std::stop_token& stop) override;
  [[nodiscard]] Result<std::string> get(const std::string& name, const std::stop_token& stop) override;
  [[nodiscard]] Result<void> remove(const std::string& name, const std::stop_token& stop) override;
  [[nodiscard]] Result<void> list(const std::string& prefix, const ObjectVisitor& visit,
                                  const std::stop_token& stop) override;

 private:
  [[nodiscard]] Result<void> check_free_space(const std::filesystem::path& subfolder,
                                              std::size_t object_bytes) const;
  // `subfolder` is empty or ends with a slash.
  [[nodiscard]] Result<void> list_subfolder(const std::string& subfolder, const std::string& prefix,
                                            const ObjectVisitor& visit, const std::stop_token& stop) const;

  const std::string folder_;
  const DiskMeter measure_;
};

}  // namespace parley::backup_repository
