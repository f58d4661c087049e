#include "base/os/temporary_folder.h"

#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "base/os/atomic_file.h"

namespace parley::base {

std::expected<TemporaryFolder, std::string> TemporaryFolder::create(std::string_view prefix,
                                                                    std::string parent) {
  if (parent.empty()) {
    std::error_code error;
    parent = std::filesystem::temp_directory_path(error).string();
    if (error) {
      return std::unexpected("cannot create a temporary folder; check TMPDIR: " + error.message());
    }
  }
  std::string path = (std::filesystem::path(parent) / prefix).string() + "-XXXXXX";
  if (::mkdtemp(path.data()) == nullptr) {
    return file_error("create a temporary folder in", parent);
  }
  return TemporaryFolder(std::move(path));
}

TemporaryFolder::~TemporaryFolder() {
  if (!is_kept_) {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }
}

}  // namespace parley::base
