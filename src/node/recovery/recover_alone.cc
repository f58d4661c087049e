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

constexpr int kPagesAtOnce = 8'192;
constexpr std::size_t kReadBytes = 4UL * 1024 * 1024;

using Done = std::expected<void, std::string>;

Survival survival_of(const OpenedFolder& folder) {
  const raft::RecoveredLog& log = folder.recovered.log;
  Survival survival{.end = log.last,
                    .written_at_unix_ms = folder.last_stamp.wall_unix_ms,
                    .members = log.configurations.empty() ? log.compaction.configuration
                                                          : log.configurations.back().configuration,
                    .had_more = folder.recovered.peers_stored};
  std::erase_if(survival.had_more, [&](const raft::StoredPlace& place) { return place.index <= log.last; });
  return survival;
}

// Copies the state and applies the rest of the log to the copy. It is no longer known which of these entries
// were committed, but any of them may have been acknowledged to a client, so all are applied.
Done copy_state(OpenedFolder& folder, const chat::StateOptions& to) {
  chat::StateResult<void> begun = folder.state->begin_copy(to.path);
  while (begun && folder.state->is_copying()) {
    if (const auto copied = folder.state->copy_some(kPagesAtOnce); !copied) {
      begun = std::unexpected(copied.error());
    }
  }
  if (!begun) {
    return std::unexpected("the state cannot be copied: " + begun.error().what);
  }
  auto copy = chat::StateMachine::open(to);
  if (!copy) {
    return std::unexpected("the copy of the state does not open: " + copy.error().what);
  }
  while ((*copy)->applied() < folder.recovered.log.last) {
    const auto entries = folder.log.read((*copy)->applied().next(), kReadBytes);
    if (!entries || entries->empty()) {
      return std::unexpected("the log cannot be read" + (entries ? "" : ": " + entries.error().describe()));
    }
    for (const raft::Entry& entry : *entries) {
      if (const auto ran = run_entry(**copy, entry); !ran) {
        return std::unexpected(ran.error().what);
      }
    }
  }
  if (const auto stored = (*copy)->commit(); !stored) {
    return std::unexpected(stored.error().what);
  }
  return {};
}

}  // namespace

std::expected<void, std::string> go_on_alone(wal::FileSystem& files, const SurvivorOptions& options,
                                             const std::function<void(const Survival&)>& tell) {
  if (sodium_init() < 0) {
    return std::unexpected("libsodium cannot be used: no random numbers");
  }
  const auto names = files.list(options.data_folder);
  if (!names || std::ranges::find(*names, "log") == names->end()) {
    // Opening the folder would create an empty log.
    return std::unexpected(options.data_folder + " holds no node's data");
  }
  // The folder was marked to be wiped because other nodes had newer data. Now it is the best copy that is
  // left, so cancel the wipe.
  if (std::ranges::find(*names, kBeginAnewFile) != names->end()) {
    if (auto removed = files.remove(options.data_folder + "/" + kBeginAnewFile); !removed) {
      return std::unexpected(removed.error().describe());
    }
  }
  auto folder = open_folder(files, options.data_folder, {.seed = randombytes_random()},
                            {.path = {}, .vfs = options.sqlite_vfs}, {options.id, {}});
  if (!folder) {
    return std::unexpected(folder.error());
  }
  if (!folder->founding) {
    return std::unexpected(options.data_folder + " holds no data of a cluster");
  }
  const raft::Member self{options.id, folder->recovered.incarnation};
  const Survival survival = survival_of(*folder);
  if (raft::all_members(survival.members) == std::vector{self}) {
    return std::unexpected("this node is a cluster of its own already; start it without --recover-alone");
  }
  if (!folder->state) {
    return std::unexpected(folder->why_no_state + "; another node's folder may be whole");
  }
  tell(survival);
  if (auto copied = copy_state(*folder, next_state(*folder, options.data_folder)); !copied) {
    return copied;
  }
  return become_own_cluster(files, *folder, options.data_folder, options.id);
}

}  // namespace parley::node
