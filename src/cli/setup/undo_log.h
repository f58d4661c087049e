// UndoLog changes files and folders, and remembers how to reverse each change. A failed or interrupted setup
// uses it to leave the machine as it was. The `owner` arguments take effect only if this process runs as
// root. The calls block. Not thread-safe.
#pragma once

#include <sys/types.h>

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/setup/request.h"

namespace parley::cli::setup {

class UndoLog {
 public:
  using Step = std::function<base::Result<void>()>;

  // Creates the folder and its missing parents, and gives the folder to `owner`. An existing folder keeps its
  // mode.
  [[nodiscard]] base::Result<void> make_folder(const std::string& path, mode_t mode, ServiceUser owner);
  // Writes the file atomically. If `path` is a symbolic link, writes the file that it points to.
  [[nodiscard]] base::Result<void> write_file(const std::string& path, std::string_view contents, mode_t mode,
                                              ServiceUser owner);
  // Moves `from` to `to`. Does nothing if `from` does not exist.
  [[nodiscard]] base::Result<void> move(const std::string& from, const std::string& to);
  // Arranges for undo() to delete the files and folders that are created from now on in `folder` and in its
  // direct subfolders.
  void delete_additions_on_undo(const std::string& folder);
  // Arranges for undo() to move the contents of `subfolder` up into its parent folder, and to delete
  // `subfolder`. This restores data that was set aside in `subfolder`.
  void move_back_on_undo(const std::string& subfolder);
  void on_undo(Step step) { steps_.push_back(std::move(step)); }

  // Reverses the changes, newest first. Stops at the first failure, because reversing an older change relies
  // on all newer changes having been reversed.
  [[nodiscard]] base::Result<void> undo();

 private:
  std::vector<Step> steps_;
};

}  // namespace parley::cli::setup
