#include "cli/demo/data_folder.h"

#include <fmt/format.h>
#include <stdlib.h>

#include <cerrno>
#include <cstring>
#include <system_error>

#include "cli/demo/local_cluster.h"

namespace parley::demo {
namespace {

namespace fs = std::filesystem;

int count_node_folders(const fs::path& folder) {
  int count = 0;
  std::error_code error;
  for (fs::directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    count += entry->is_directory() && entry->path().filename().string().starts_with("node-") ? 1 : 0;
  }
  return count;
}

}  // namespace

std::expected<DataFolder, std::string> DataFolder::open(const fs::path& named) {
  std::error_code error;
  if (named.empty()) {
    std::string name = (fs::temp_directory_path(error) / "parley-demo-XXXXXX").string();
    if (error || ::mkdtemp(name.data()) == nullptr) {
      return std::unexpected(
          fmt::format("cannot create the temporary folder {}: {}", name, std::strerror(errno)));
    }
    return DataFolder(name, 0, true);
  }
  fs::create_directories(named, error);
  const fs::path path = error ? named : fs::canonical(named, error);
  if (error) {
    return std::unexpected(fmt::format("cannot create the folder {}: {}", named.string(), error.message()));
  }
  const int count = count_node_folders(path);
  if (count != 0 && (count < kInitialNodes || count > kMaxNodes)) {
    return std::unexpected(
        fmt::format("{} contains {} node{}, but the demo needs {} to {}; use another --data folder",
                    path.string(), count, count == 1 ? "" : "s", kInitialNodes, kMaxNodes));
  }
  return DataFolder(path, count, false);
}

DataFolder::~DataFolder() {
  if (is_temporary_) {
    std::error_code ignored;
    fs::remove_all(path_, ignored);
  }
}

}  // namespace parley::demo
