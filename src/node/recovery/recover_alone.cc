#include "node/recovery/recover_alone.h"

#include <fmt/format.h>
#include <sodium.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "node/apply/apply_entry.h"
#include "node/recovery/new_cluster.h"
#include "node/storage/snapshot_files.h"
#include "raft/membership.h"

namespace parley::node {
namespace {

constexpr int kRecoveryCopyPages = 8'192;
constexpr std::size_t kRecoveryRead_bytes = 4UL * 1024 * 1024;

using RecoveryResult = std::expected<void, std::string>;

RecoverySummary summarize_recovery(const DataFolder& folder, base::NodeId id) {
  // `peer_positions` may list a member twice: with its durable position and with its committed position (see
  // RollbackDetector). DurablePositions keeps only the higher of the two, which is the durable position.
  const raft::DurablePositions positions({id, folder.recovered.incarnation}, folder.recovered.peer_positions);
  const raft::RecoveredLog& log = folder.recovered.log;
  RecoverySummary summary{.last_index = log.last,
                          .last_write_unix_ms = folder.last_timestamp.wall_unix_ms,
                          .members = log.configurations.empty() ? log.compaction.configuration
                                                                : log.configurations.back().configuration,
                          .members_ahead = positions.all()};
  std::erase_if(summary.members_ahead,
                [&](const raft::DurablePosition& durable) { return durable.index <= log.last; });
  return summary;
}

// Copies the state and applies the rest of the log to the copy. It is no longer known which of these entries
// were committed, but any of them may have been acknowledged to a client, so all are applied.
RecoveryResult copy_state_and_apply_log(DataFolder& folder, const chat::StateOptions& to) {
  chat::StateResult<void> begun = folder.state->begin_copy(to.path);
  while (begun && folder.state->is_copying()) {
    if (const auto copied = folder.state->copy_some(kRecoveryCopyPages); !copied) {
      begun = std::unexpected(copied.error());
    }
  }
  if (!begun) {
    return std::unexpected("cannot copy the state: " + begun.error().what);
  }
  auto copy = chat::StateMachine::open(to);
  if (!copy) {
    return std::unexpected("cannot open the copy of the state: " + copy.error().what);
  }
  while ((*copy)->applied() < folder.recovered.log.last) {
    const auto entries = folder.log.read((*copy)->applied().next(), kRecoveryRead_bytes);
    if (!entries || entries->empty()) {
      return std::unexpected("cannot read the log" + (entries ? "" : ": " + entries.error().describe()));
    }
    for (const raft::Entry& entry : *entries) {
      if (const auto result = apply_entry(**copy, entry); !result) {
        return std::unexpected(result.error().what);
      }
    }
  }
  if (const auto stored = (*copy)->commit(); !stored) {
    return std::unexpected(stored.error().what);
  }
  return {};
}

}  // namespace

std::expected<void, std::string> recover_alone(wal::FileSystem& files, const RecoverAloneOptions& options,
                                               const std::function<void(const RecoverySummary&)>& report) {
  if (sodium_init() < 0) {
    return std::unexpected("cannot initialize libsodium to generate random numbers");
  }
  const auto names = files.list(options.data_folder);
  if (!names || is_log_missing(files, options.data_folder)) {
    // Check this before opening the folder, because opening it would create an empty log.
    return std::unexpected(options.data_folder + " contains no node data, or its log is missing");
  }
  auto folder = open_data_folder(files, options.data_folder, {.seed = randombytes_random()},
                                 {.path = {}, .vfs = options.sqlite_vfs}, {options.id, {}},
                                 {.pending_wipe = PendingWipe::postpone, .lost_log = LostLog::refuse});
  if (!folder) {
    return std::unexpected(folder.error());
  }
  if (!folder->bootstrap) {
    return std::unexpected(options.data_folder + " contains no cluster data");
  }
  const raft::Member self{options.id, folder->recovered.incarnation};
  const RecoverySummary summary = summarize_recovery(*folder, options.id);
  if (raft::all_members(summary.members) == std::vector{self}) {
    return std::unexpected("this node is already a single-node cluster; start it without --recover-alone");
  }
  if (!folder->state) {
    return std::unexpected(folder->state_error + "; try the data folder of another node");
  }
  report(summary);
  if (auto copied = copy_state_and_apply_log(*folder, next_state_options(*folder, options.data_folder));
      !copied) {
    return copied;
  }
  // The folder may be marked for a wipe because other nodes had newer data. A recovery assumes that those
  // nodes are lost, which makes this folder the best remaining copy, so cancel the wipe. The marker file is
  // removed after all checks, so that a refused recovery leaves the wipe pending. The file is removed before
  // become_new_cluster(), so that a crash cannot leave the new cluster marked for a wipe.
  if (std::ranges::find(*names, kWipeMarkerFile) != names->end()) {
    if (auto removed = files.remove(options.data_folder + "/" + kWipeMarkerFile); !removed) {
      return std::unexpected(removed.error().describe());
    }
  }
  return become_new_cluster(files, *folder, options.data_folder, options.id);
}

}  // namespace parley::node
