#include "parleyd/missing_data_check.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "node/storage/data_folder_checks.h"
#include "parleyd/data_folder.h"

namespace parley::parleyd {
namespace {

// Returns true if the node knows of no cluster to join, and the operator has not asked for a new cluster with
// --bootstrap or --cluster. If its log is empty, such a node bootstraps a single-node cluster.
bool would_bootstrap_by_default(const Options& options, const node::BootstrapGuard& guard) {
  return !options.bootstrap && !options.has_cluster_list && options.join.empty() && guard.rejoin.empty();
}

}  // namespace

std::expected<node::BootstrapGuard, std::string> check_for_missing_data(wal::FileSystem& files,
                                                                        const Options& options,
                                                                        node::BootstrapGuard guard) {
  guard.refuses_to_start_after_lost_log = would_bootstrap_by_default(options, guard);
  const std::string& folder = options.data_folder;
  const auto names = files.list(folder);
  // Leave three cases to node::open_data_folder():
  // - The folder cannot be read.
  // - A marker file shows a removal from the cluster, a wipe, or an unfinished restore.
  // - The folder has log files. Only opening them shows whether they contain entries.
  if (!names || std::ranges::any_of(*names, is_marker) || !node::is_log_missing(files, folder)) {
    return guard;
  }
  if (auto refused =
          guard.refuses_to_start_after_lost_log ? node::check_for_lost_log(folder, *names) : std::nullopt) {
    return std::unexpected(*std::move(refused));
  }
  if (!guard.refusal.empty()) {
    return std::unexpected(guard.refusal);
  }
  return guard;
}

}  // namespace parley::parleyd
