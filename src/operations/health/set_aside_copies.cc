#include "operations/health/set_aside_copies.h"

#include <algorithm>
#include <filesystem>
#include <string_view>

#include "base/hex.h"

namespace parley::operations {
namespace {

constexpr std::size_t kMaxListedCopies = 100;

// Matches the folders of `parleyd --set-aside` and of an unfinished restore, and renamed states such as
// "state.db.given-up" or "state-2.db.of-lost-log-0-wal".
bool is_set_aside_copy(std::string_view name) {
  return name.starts_with("set-aside-") || name == "restoring" ||
         (name.starts_with("state") && name.contains(".db."));
}

bool is_marker_of_other_cluster(std::string_view name, const base::ClusterId& own_id) {
  return name.starts_with("of-cluster-") && !own_id.is_none() && !name.ends_with(base::to_string(own_id));
}

}  // namespace

std::vector<std::string> list_set_aside_copies(const std::string& data_folder,
                                               const base::ClusterId& cluster_id) {
  namespace fs = std::filesystem;
  std::vector<std::string> copies;
  // If the blobs are on a separate disk, `parleyd --set-aside` moves them to a folder inside blobs/.
  for (const char* const prefix : {"", "blobs/"}) {
    std::error_code error;
    for (fs::directory_iterator entry(fs::path(data_folder) / prefix, error);
         !error && entry != fs::directory_iterator(); entry.increment(error)) {
      const std::string name = entry->path().filename();
      if (is_set_aside_copy(name) || is_marker_of_other_cluster(name, cluster_id)) {
        copies.push_back(prefix + name);
      }
    }
  }
  std::ranges::sort(copies);
  copies.resize(std::min(copies.size(), kMaxListedCopies));
  return copies;
}

}  // namespace parley::operations
