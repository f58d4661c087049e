#include "cli/demo/data_folder.h"

#include <fmt/format.h>
#include <stdlib.h>

#include <system_error>

#include "base/text/count_with_noun.h"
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
  if (named.empty()) {
    auto temporary = base::TemporaryFolder::create("parley-demo");
    if (!temporary) {
      return std::unexpected(temporary.error());
    }
    return DataFolder(*std::move(temporary));
  }
  std::error_code error;
  fs::create_directories(named, error);
  const fs::path path = error ? named : fs::canonical(named, error);
  if (error) {
    return std::unexpected(fmt::format("cannot create the folder {}: {}", named.string(), error.message()));
  }
  const int count = count_node_folders(path);
  if (count != 0 && (count < kInitialNodes || count > kMaxNodes)) {
    return std::unexpected(fmt::format(
        "{} contains {}, but the demo needs {} to {}; use another --data folder", path.string(),
        base::count_with_noun(static_cast<std::uint64_t>(count), "node"), kInitialNodes, kMaxNodes));
  }
  return DataFolder(path, count);
}

}  // namespace parley::demo
