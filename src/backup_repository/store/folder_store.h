// FolderStore keeps each object as a file below a folder, which may be on a local disk or a network share.
// The first write creates the folder.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "backup_repository/store/object_store.h"

namespace parley::backup_repository {

// A crash during put() leaves a file whose name is the object's name, this text and six random characters.
// list() reports such files, so that pruning can delete them.
inline constexpr std::string_view kUnfinishedFileMark = ".part-";

class FolderStore final : public ObjectStore {
 public:
  explicit FolderStore(std::string folder) : folder_(std::move(folder)) {}

  [[nodiscard]] std::string location() const override { return folder_; }
  [[nodiscard]] Result<void> put(const std::string& name, std::string_view bytes,
                                 const std::stop_token& stop) override;
  [[nodiscard]] Result<std::string> get(const std::string& name, const std::stop_token& stop) override;
  [[nodiscard]] Result<void> remove(const std::string& name, const std::stop_token& stop) override;
  [[nodiscard]] Result<void> list(const std::string& prefix, const ObjectVisitor& visit,
                                  const std::stop_token& stop) override;

 private:
  // `subfolder` is empty or ends with a slash.
  [[nodiscard]] Result<void> list_subfolder(const std::string& subfolder, const std::string& prefix,
                                            const ObjectVisitor& visit, const std::stop_token& stop) const;

  const std::string folder_;
};

}  // namespace parley::backup_repository
