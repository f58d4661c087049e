#include "backup_repository/pruner.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "backup_repository/references.h"
#include "backup_repository/store/folder_store.h"

namespace parley::backup_repository {
namespace {

std::int64_t creation_time_of(const ListedBackup& backup) {
  return static_cast<std::int64_t>(backup.summary->contents.created_unix_ms / 1'000);
}

// Removes from the list `backups` those that this cluster may not prune (see Ownership). Every backup in the
// list must have a summary, and the newest must come first.
void keep_only_owned(std::vector<ListedBackup>& backups, const Ownership& ownership) {
  std::set<base::ClusterId> owned(ownership.predecessors.begin(), ownership.predecessors.end());
  std::set<base::ClusterId> seen;
  for (const ListedBackup& backup : backups) {
    // A predecessor counts as still running if its newest backup is dated after `since_unix_s`, the time at
    // which this cluster began to make backups. This cluster must not prune the backups of a running
    // predecessor. The newest backup is the one with the highest log position. The dates of the other backups
    // are ignored, because a wrong clock may have dated one of them in the future.
    const base::ClusterId& cluster_id = backup.summary->contents.cluster_id;
    if (seen.insert(cluster_id).second && creation_time_of(backup) > ownership.since_unix_s) {
      owned.erase(cluster_id);
    }
  }
  owned.insert(ownership.cluster_id);
  std::erase_if(backups, [&owned](const ListedBackup& backup) {
    return !owned.contains(backup.summary->contents.cluster_id);
  });
}

// Puts the highest log position first, and keeps the order of backups with the same position. Every backup
// must have a summary.
void sort_by_position(std::vector<ListedBackup>& backups) {
  std::ranges::stable_sort(backups, std::greater(), [](const ListedBackup& backup) {
    return backup.summary->contents.position.value();
  });
}

// Applies the policy to `backups`, which are sorted by log position, highest first.
//
// A backup is misdated if it has a later time than a backup with a higher position. Either the clock was
// ahead when the misdated backup was made, or the clock is behind now. The policy is therefore applied twice,
// and a backup is kept if either pass keeps it.
// - One pass leaves out the misdated backups, so that they displace no others.
// - The other pass includes them. If the clock is far behind now, all earlier backups look misdated. Without
//   this pass, they would all expire at once.
std::vector<bool> select_kept_backups(const RetentionPolicy& policy,
                                      const std::vector<ListedBackup>& backups) {
  std::vector<std::int64_t> all_times;
  std::vector<std::int64_t> plausible_times;
  std::vector<std::size_t> plausible_indexes;
  for (std::size_t i = 0; i < backups.size(); ++i) {
    all_times.push_back(creation_time_of(backups[i]));
    if (plausible_times.empty() || all_times.back() <= plausible_times.back()) {
      plausible_times.push_back(all_times.back());
      plausible_indexes.push_back(i);
    }
  }
  std::vector<bool> is_kept = select_kept(policy, all_times);
  const std::vector<bool> is_plausible_kept = select_kept(policy, plausible_times);
  for (std::size_t i = 0; i < plausible_indexes.size(); ++i) {
    if (is_plausible_kept[i]) {
      is_kept[plausible_indexes[i]] = true;
    }
  }
  return is_kept;
}

// Sets `is_kept` for the predecessors' backups that `protection` covers. `backups` must be sorted newest
// first.
void keep_backups_of_predecessors(const std::vector<ListedBackup>& backups, const Ownership& ownership,
                                  PredecessorProtection protection, std::vector<bool>& is_kept) {
  if (protection == PredecessorProtection::none) {
    return;
  }
  std::set<base::ClusterId> seen;
  for (std::size_t i = 0; i < backups.size(); ++i) {
    const base::ClusterId& cluster_id = backups[i].summary->contents.cluster_id;
    const bool is_newest_of_its_cluster = seen.insert(cluster_id).second;
    if (cluster_id != ownership.cluster_id &&
        (is_newest_of_its_cluster || protection == PredecessorProtection::all_backups)) {
      is_kept[i] = true;
    }
  }
}

// Returns true in two cases:
// - `name` is a data object that no backup refers to.
// - `name` is the temporary file of a data object. If the repository is a folder, an interrupted write leaves
//   such a file behind.
// Files with other names are never garbage.
bool is_garbage(const std::string& name, const std::set<ObjectId>& referenced) {
  const std::size_t mark = name.find(kUnfinishedFileMark);
  const auto id = parse_object_name(std::string_view(name).substr(0, mark));
  return id && (mark != std::string::npos || !referenced.contains(*id));
}

}  // namespace

Result<PruneResult> prune_backups(const Repository& repository, const RetentionPolicy& policy,
                                  const Ownership& ownership, const std::optional<std::string>& verified_name,
                                  PredecessorProtection protection) {
  auto backups = repository.list_backups();
  if (!backups) {
    return std::unexpected(backups.error());
  }
  PruneResult result;
  for (const ListedBackup& backup : *backups) {
    if (!backup.summary) {
      result.damaged.push_back(backup.name);
    }
  }
  std::erase_if(*backups, [](const ListedBackup& backup) { return !backup.summary; });
  keep_only_owned(*backups, ownership);
  if (verified_name && std::ranges::find(*backups, *verified_name, &ListedBackup::name) == backups->end()) {
    return fail(
        fmt::format("{} does not list the new backup {}", repository.store().location(), *verified_name));
  }
  if (backups->empty()) {
    return result;
  }
  // A restore advances the log position, so a cluster's backups have higher positions than the backups of its
  // predecessors, and this sort therefore puts them first.
  sort_by_position(*backups);
  std::vector<bool> is_kept = select_kept_backups(policy, *backups);
  keep_backups_of_predecessors(*backups, ownership, protection, is_kept);
  const auto newest_complete = std::ranges::find(
      *backups, 0U, [](const ListedBackup& backup) { return backup.summary->contents.missing_blobs; });
  for (std::size_t i = 0; i < backups->size(); ++i) {
    const std::string& name = (*backups)[i].name;
    if (is_kept[i] || name == verified_name || std::cmp_equal(i, newest_complete - backups->begin())) {
      ++result.kept;
    } else if (const auto removed =
                   repository.store().remove(manifest_object_name(name), repository.stop())) {
      ++result.deleted;
    } else {
      return std::unexpected(removed.error());
    }
  }
  return result;
}

Result<std::uint64_t> collect_garbage(const Repository& repository, const LockOwner& owner,
                                      std::size_t max_ids_in_memory) {
  const auto lock = RepositoryLock::acquire(repository, LockKind::collect, owner);
  if (!lock) {
    return std::unexpected(lock.error());
  }
  const auto names = repository.backup_names();
  if (!names) {
    return std::unexpected(names.error());
  }
  ObjectStore& store = repository.store();
  const auto refuse_loss = [&](const std::string& backup_name, const Error& loss) -> Result<void> {
    if (const auto manifest = repository.read_manifest(backup_name);
        !manifest && manifest.error().kind == ErrorKind::missing) {
      return fail(ErrorKind::busy, "another cluster is pruning " + store.location());
    }
    return fail(loss.kind, fmt::format("{}; to give up that backup, delete {}/{}", loss.message,
                                       store.location(), manifest_object_name(backup_name)));
  };
  std::uint64_t deleted_bytes = 0;
  const auto sweep = [&](const IdRange& range, const std::set<ObjectId>& referenced) {
    const auto delete_if_garbage = [&](const ListedObject& object) {
      auto done = (*lock)->keep_alive();
      if (!done || !is_garbage(object.name, referenced)) {
        return done;
      }
      // Confirm the lock before each deletion. Another process may have deleted the lock as abandoned and
      // begun a backup, which may rely on this object.
      done = (*lock)->confirm();
      deleted_bytes += object.size_bytes;
      return done ? store.remove(object.name, repository.stop()) : done;
    };
    return store.list(range.name_prefix(), delete_if_garbage, repository.stop());
  };
  const auto swept = visit_references(repository, {*names, refuse_loss, max_ids_in_memory}, IdRange(), sweep);
  return swept ? Result<std::uint64_t>(deleted_bytes) : std::unexpected(swept.error());
}

}  // namespace parley::backup_repository
