#include "parleyd/missing_data_check.h"

#include <fmt/format.h>

#include <algorithm>

#include "node/storage/data_folder_checks.h"
#include "node/storage/snapshot_files.h"
#include "parleyd/data_folder.h"

namespace parley::parleyd {
namespace {

constexpr const char* kLostLogAdvice =
    "If this node belongs to a cluster, start it with its --id and --join. If a single server's log is lost, "
    "stop the service, run parleyd with --set-aside, and restore a backup with --restore. To start a new, "
    "empty chat here instead, run parleyd once with --bootstrap";

// Returns true if the node knows of no cluster to join, and the operator has not asked for a new cluster with
// --bootstrap or --cluster. If its log is empty, such a node bootstraps a single-node cluster.
bool would_bootstrap_by_default(const Options& options, const node::BootstrapGuard& guard) {
  return !options.bootstrap && !options.has_cluster_list && options.join.empty() && guard.rejoin.empty();
}

bool is_state_of_lost_log(const std::string& name) { return name.contains(node::kLostLogSuffix); }

}  // namespace

std::expected<node::BootstrapGuard, std::string> check_for_missing_data(wal::FileSystem& files,
                                                                        const Options& options,
                                                                        node::BootstrapGuard guard) {
  const std::string& folder = options.data_folder;
  const auto names = files.list(folder);
  // Leave two cases to node::open_data_folder(), which handles them itself: a folder that cannot be read, and
  // a folder that is marked as removed, wiped or partly restored.
  if (!names || std::ranges::any_of(*names, is_marker)) {
    return guard;
  }
  const bool is_log_missing = node::is_log_missing(files, folder);
  if (would_bootstrap_by_default(options, guard)) {
    if (is_log_missing && std::ranges::any_of(*names, node::is_state_file)) {
      return std::unexpected(
          fmt::format("{0} contains the state of a chat, but its log is missing; nothing was changed. If "
                      "{0}/log was moved or is on another disk, put it back or mount that disk. {1}",
                      folder, kLostLogAdvice));
    }
    // An unsuccessful attempt to join leaves a log without entries, and the old state under another name. The
    // replica ignores this refusal once the log has entries.
    if (std::ranges::any_of(*names, is_state_of_lost_log)) {
      guard.refusal = fmt::format(
          "{} lost its log earlier, and its current log is empty. If you still have the old log, see "
          "\"Starting without the log\" in the manual. {}",
          folder, kLostLogAdvice);
    }
  }
  if (is_log_missing && !guard.refusal.empty()) {
    return std::unexpected(guard.refusal);
  }
  return guard;
}

}  // namespace parley::parleyd
