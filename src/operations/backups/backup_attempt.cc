#include "operations/backups/backup_attempt.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <utility>
#include <vector>

#include "backup_repository/pruner.h"
#include "backup_repository/store/s3_address.h"
#include "base/text/count_with_noun.h"
#include "base/text/format_size.h"

namespace parley::operations {
namespace {

using backup_repository::ErrorKind;
using backup_repository::PredecessorProtection;
using backup_repository::Repository;
using backup_repository::WrittenBackup;

// Says why no backup was written.
struct WriteFailure {
  enum class Cause : std::uint8_t { data_disk_full, backup_disk_full, other };
  Cause cause = Cause::other;
  std::string message;
};

// Copies the node's state, and writes the backup from that copy. The copy is deleted when this function
// returns, so it does not take up space during pruning.
std::expected<WrittenBackup, WriteFailure> copy_and_write(const BackupAttempt& attempt,
                                                          const Repository& repository) {
  using enum WriteFailure::Cause;
  const std::int64_t started_unix_s = attempt.now_unix_s();
  const auto source = attempt.open_source(repository.stop());
  if (!source) {
    const backup::SourceError& error = source.error();
    return std::unexpected(WriteFailure{error.is_disk_full ? data_disk_full : other, error.message});
  }
  auto written = backup_repository::write_backup(repository, **source,
                                                 {.origin = attempt.claimed.origin,
                                                  .node = attempt.claimed.lease.holder,
                                                  .now_unix_s = attempt.now_unix_s,
                                                  .started_unix_s = started_unix_s,
                                                  .spot_check = attempt.claimed.spot_check});
  if (!written) {
    const bool lacks_space = written.error().kind == ErrorKind::no_space;
    return std::unexpected(WriteFailure{lacks_space ? backup_disk_full : other, written.error().message});
  }
  return *std::move(written);
}

std::vector<std::string> warnings_about(const WrittenBackup& written, const Repository& repository) {
  std::vector<std::string> warnings;
  if (const backup::Contents& contents = written.summary.contents; contents.missing_blobs > 0) {
    warnings.push_back(fmt::format(
        "the backup lacks {} of {}, which could not be read from any node or from a file store; "
        "run parley cluster verify; if that finds nothing, parley cluster export names the unreadable files",
        contents.missing_blobs, base::count_with_noun(contents.blobs, "file chunk")));
  }
  if (const auto repaired = written.repaired_objects + (repository.descriptor_damage() ? 1 : 0);
      repaired > 0) {
    warnings.push_back(
        fmt::format("damaged objects in {} were written again ({}); check that storage, and run parley "
                    "cluster backups verify",
                    repository.store().location(), repaired));
  }
  return warnings;
}

backup_repository::Ownership ownership_of(const BackupRecord& record) {
  return {record.cluster_id, record.predecessors, record.since_unix_s};
}

// For 30 days after its first backup attempt, a restored cluster protects its predecessors' backups from
// pruning. Its predecessors are the clusters that it was restored from. The protection has two reasons:
// - After a restore of an older backup, a predecessor's newest backup is the only copy of the writes that
//   were rolled back. An operator who restored the wrong backup needs that copy to recover those writes.
// - A backup does not contain the retention policy, so a rebuilt machine starts with the default policy,
//   which may prune backups that the old policy kept. The operator needs time to set the old policy again.
// If the backup disk is full, only the newest backup of each predecessor is protected, so that new backups
// can fit.
PredecessorProtection choose_protection(const BackupAttempt& attempt, bool is_backup_disk_full) {
  constexpr std::int64_t kProtectionPeriod_s = 30 * 86'400;
  if (attempt.now_unix_s() > attempt.claimed.since_unix_s + kProtectionPeriod_s) {
    return PredecessorProtection::none;
  }
  return is_backup_disk_full ? PredecessorProtection::newest_backup : PredecessorProtection::all_backups;
}

// Prunes old backups and collects their garbage. Returns how many backups of this cluster and its
// predecessors remain, or 0 if that is not known.
std::size_t prune_repository(const BackupAttempt& attempt, const Repository& repository,
                             const WrittenBackup& written, std::vector<std::string>& warnings) {
  const BackupRecord& record = attempt.claimed;
  const auto pruned =
      backup_repository::prune_backups(repository, attempt.settings.keep, ownership_of(record), written.name,
                                       choose_protection(attempt, /*is_backup_disk_full=*/false));
  if (!pruned) {
    warnings.push_back("old backups could not be deleted: " + pruned.error().message);
    return 0;
  }
  if (!pruned->damaged.empty()) {
    warnings.push_back(fmt::format("the backup {} is damaged, and no space is freed until you delete {}/{}",
                                   pruned->damaged.front(), repository.store().location(),
                                   backup_repository::manifest_object_name(pruned->damaged.front())));
    return pruned->kept;
  }
  // Garbage collection lists every object, so it is skipped unless garbage is likely: from a pruned
  // backup, or from an earlier backup that failed, had a warning or abandoned its lock.
  if (pruned->deleted == 0 && record.failures == 0 && record.warning.empty() &&
      !written.has_found_abandoned_lock) {
    return pruned->kept;
  }
  const auto freed_bytes =
      backup_repository::collect_garbage(repository, {record.cluster_id, attempt.now_unix_s});
  if (freed_bytes) {
    spdlog::info("pruned the backups: {} deleted, {} kept, {} freed", pruned->deleted, pruned->kept,
                 base::format_size(*freed_bytes));
  } else if (freed_bytes.error().kind != ErrorKind::busy) {
    warnings.push_back("the space of old backups could not be freed: " + freed_bytes.error().message);
  }
  return pruned->kept;
}

// Frees space after a backup did not fit, and returns text to append to the error. Old backups were already
// pruned after the last successful backup, so pruning again helps mainly if the operator has lowered
// backup-keep since then. Garbage collection deletes the objects of the failed backup, and those of backups
// that the operator has deleted.
std::string reclaim_space(const BackupAttempt& attempt, const Repository& repository,
                          PredecessorProtection protection) {
  const auto pruned = backup_repository::prune_backups(
      repository, attempt.settings.keep, ownership_of(attempt.claimed), std::nullopt, protection);
  const auto freed_bytes = pruned ? backup_repository::collect_garbage(
                                        repository, {attempt.claimed.cluster_id, attempt.now_unix_s})
                                  : std::unexpected(pruned.error());
  if (!freed_bytes) {
    return ". Also, unused backup data could not be deleted: " + freed_bytes.error().message;
  }
  spdlog::info("pruned the backups for lack of space: {} deleted, {} kept, {} freed", pruned->deleted,
               pruned->kept, base::format_size(*freed_bytes));
  return pruned->deleted == 0 ? ""
                              : ". Expired backups have now been deleted, and the cluster will try again";
}

// Frees space if that could help the next attempt, and returns the error message for the operator.
std::string handle_failure(const BackupAttempt& attempt, const Repository& repository,
                           const WriteFailure& failure) {
  const bool is_backup_disk_full = failure.cause == WriteFailure::Cause::backup_disk_full;
  // A backup folder may be on the data disk, so pruning the backups may also help when the data disk is full.
  const bool may_share_the_full_disk =
      failure.cause == WriteFailure::Cause::data_disk_full &&
      !backup_repository::is_s3_location(attempt.settings.repository.location);
  if (!is_backup_disk_full && !may_share_the_full_disk) {
    return failure.message;
  }
  return failure.message +
         reclaim_space(attempt, repository, choose_protection(attempt, is_backup_disk_full));
}

}  // namespace

BackupAttemptResult run_backup_attempt(const BackupAttempt& attempt, const std::stop_token& stop) {
  // Read the files that hold the S3 credentials and the encryption key again for each attempt, so that new
  // credentials need no restart.
  const auto access = backup_repository::prepare_access(attempt.settings.repository, attempt.sender);
  return access ? run_backup_attempt(attempt, *access, stop) : std::unexpected(access.error().message);
}

BackupAttemptResult run_backup_attempt(const BackupAttempt& attempt,
                                       const backup_repository::RepositoryAccess& access,
                                       const std::stop_token& stop) {
  const auto repository = Repository::open_for_writing(access, stop);
  if (!repository) {
    return std::unexpected(repository.error().message);
  }
  const auto written = copy_and_write(attempt, *repository);
  if (!written) {
    return std::unexpected(handle_failure(attempt, *repository, written.error()));
  }
  const backup_repository::BackupSummary& summary = written->summary;
  spdlog::info("wrote and verified the backup {} in {}, adding {}: {}", written->name,
               access.store->location(), base::format_size(summary.added_bytes),
               backup::describe(summary.contents));
  std::vector<std::string> warnings = warnings_about(*written, *repository);
  const std::size_t kept = prune_repository(attempt, *repository, *written, warnings);
  const auto& repository_id = repository->codec().descriptor().repository_id;
  const BackupPlace place{
      .node = summary.node,
      .location = attempt.settings.repository.location,
      .backups = static_cast<std::uint32_t>(std::max<std::size_t>(kept, 1)),
      .newest_name = written->name,
      .newest_unix_s = static_cast<std::int64_t>(summary.contents.created_unix_ms / 1'000)};
  return GoodBackup{.place = {std::string(repository_id.begin(), repository_id.end()), place},
                    .written_bytes = summary.added_bytes,
                    .warning = fmt::format("{}", fmt::join(warnings, ". Also, ")),
                    .spot_check = written->spot_check};
}

}  // namespace parley::operations
