#include "cli/cluster/stored_backups.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <vector>

#include "backup_repository/backup_reader.h"
#include "backup_repository/verifier.h"
#include "base/hex.h"
#include "base/text/count_with_noun.h"
#include "base/text/format_size.h"
#include "base/text/terminal_escaping.h"
#include "health/task_diagnosis.h"
#include "outbound/client.h"

namespace parley::cli {
namespace {

using backup_repository::ErrorKind;
using backup_repository::ListedBackup;
using backup_repository::Repository;

ExitCode fail_with_repository_error(const CliContext& context, const backup_repository::Error& error) {
  switch (error.kind) {
    case ErrorKind::stopped:
      return ExitCode::unavailable;
    case ErrorKind::missing:
      return context.fail(base::refused(base::Code::not_found, "NO_BACKUP", error.message));
    case ErrorKind::damaged:
    case ErrorKind::newer_format:
      return context.fail(base::refused(base::Code::data_loss, "BAD_BACKUP", error.message));
    case ErrorKind::wrong_key:
      return context.fail(base::refused(
          base::Code::permission_denied, "WRONG_BACKUP_KEY",
          error.message + "; pass --backup-key-file FILE for encrypted backups, or --backup-key-file none "
                          "for unencrypted ones. Without that flag, this command uses the key from the "
                          "settings file, which you can name with --config"));
    default:
      return context.fail(
          base::refused(base::Code::failed_precondition, "BACKUP_STORE_FAILED", error.message));
  }
}

backup_repository::Result<Repository> open_stored_backups(const StoredBackups& stored,
                                                          outbound::Sender& sender,
                                                          const std::stop_token& stop) {
  const auto access = backup_repository::prepare_access(stored.settings, sender);
  return access ? Repository::open(*access, stop) : std::unexpected(access.error());
}

std::string backup_as_json(const ListedBackup& backup) {
  if (!backup.summary) {
    return fmt::format(R"({{"name":"{}","damage":{}}})", backup.name,
                       json_string(backup.summary.error().message));
  }
  const backup::Contents& contents = backup.summary->contents;
  return fmt::format(
      R"({{"name":"{}","createdAt":"{:%Y-%m-%dT%H:%M:%SZ}","clusterId":"{}","nodeId":{},"position":"{}",)"
      R"("stateHash":"{:016x}","stateBytes":"{}","fileBytes":"{}","addedBytes":"{}","missingChunks":"{}"}})",
      backup.name, fmt::gmtime(static_cast<std::time_t>(contents.created_unix_ms / 1'000)),
      base::to_string(contents.cluster_id), backup.summary->node.value(), contents.position.value(),
      contents.hash, contents.state_bytes, contents.blob_bytes, backup.summary->added_bytes,
      contents.missing_blobs);
}

void print_backup_table(const std::vector<ListedBackup>& backups) {
  constexpr std::string_view kRow = "{:26}  {:8}  {:>4}  {:>8}  {:>8}  {:>8}{}";
  print_line(fmt::format(kRow, "name (time in UTC)", "cluster", "node", "state", "files", "added", ""));
  for (const ListedBackup& backup : backups) {
    if (!backup.summary) {
      print_line(backup.name + "  " + base::escape_line(backup.summary.error().message));
      continue;
    }
    const backup::Contents& contents = backup.summary->contents;
    print_line(fmt::format(kRow, backup.name, base::to_string(contents.cluster_id).substr(0, 8),
                           backup.summary->node.value(), base::format_size(contents.state_bytes),
                           base::format_size(contents.blob_bytes),
                           base::format_size(backup.summary->added_bytes),
                           contents.missing_blobs == 0
                               ? ""
                               : "  lacks " + base::count_with_noun(contents.missing_blobs, "file chunk")));
  }
}

// Prints a line for each backup repository whose newest backup is not in `names`. This happens, for
// example, if the repository is a folder on another machine. Then prints the state of the scheduled backups:
// any warning or failure, and the running or next backup.
void print_backup_schedule(const v1::BackupStatus& schedule, bool is_rehearsal,
                           const std::vector<std::string>& names) {
  for (const v1::BackupPlace& place : schedule.places()) {
    if (std::ranges::find(names, place.newest_name()) == names.end()) {
      print_line(fmt::format("Not listed here: node {} has {} in {}, the newest being {}.", place.node_id(),
                             base::count_with_noun(place.backups(), "backup"),
                             base::escape_line(place.location()), base::escape_line(place.newest_name())));
    }
  }
  if (!schedule.warning().empty()) {
    print_line("Warning: " + base::escape_line(schedule.warning()));
  }
  if (schedule.last_error() == health::kBackupsWaitForUpgrade) {
    print_line("Waiting for an upgrade: " + schedule.last_error());
  } else if (!schedule.last_error().empty()) {
    print_line("The last attempt failed: " + base::escape_line(schedule.last_error()));
  }
  if (is_rehearsal) {
    print_line(
        "This cluster is a rehearsal, so it makes no backups. If it replaces the original cluster, run "
        "`parley cluster confirm-restore`.");
  } else if (schedule.running_node_id() != 0) {
    print_line(fmt::format("Node {} is making a backup now.", schedule.running_node_id()));
  } else if (schedule.has_next_at()) {
    print_line(fmt::format("The next backup is due at {}.", local_time(schedule.next_at())));
  }
}

backup_repository::Result<std::vector<std::string>> names_to_verify(const Repository& repository,
                                                                    const std::string& name) {
  if (!name.empty()) {
    const auto chosen = backup_repository::choose_backup(repository, name);
    return chosen ? backup_repository::Result<std::vector<std::string>>(std::vector{*chosen})
                  : std::unexpected(chosen.error());
  }
  auto names = repository.backup_names();
  if (names && names->empty()) {
    return backup_repository::fail(ErrorKind::missing, repository.store().location() + " holds no backups");
  }
  return names;
}

// Returns a description of what is wrong with the backup, or an empty string.
std::string find_backup_problem(const std::string& name,
                                const backup_repository::Verification& verification) {
  if (const auto damage = verification.damaged_backups.find(name);
      damage != verification.damaged_backups.end()) {
    const auto& [objects, example] = damage->second;
    return objects == 1
               ? example
               : fmt::format("{} (and {})", example, base::count_with_noun(objects - 1, "more object"));
  }
  const auto missing = verification.missing_blobs.find(name);
  return missing == verification.missing_blobs.end()
             ? ""
             : fmt::format("it lacks {} that no node had when it was made",
                           base::count_with_noun(missing->second, "file chunk"));
}

ExitCode report_verification(const CliContext& context, const Repository& repository,
                             const std::map<std::string, std::string>& problems,
                             const backup_repository::Verification& verification, bool is_repair_requested) {
  if (!context.json()) {
    for (const std::string& name : verification.deleted_backups) {
      print_line(name + " was deleted during the verification");
    }
  }
  std::size_t bad_backups = 0;
  for (const auto& [name, problem] : problems) {
    bad_backups += problem.empty() ? 0U : 1U;
    print_line(context.json() ? fmt::format(R"({{"name":"{}","intact":{},"problem":{}}})", name,
                                            problem.empty(), json_string(problem))
                              : name + (problem.empty() ? " is intact" : ": " + base::escape_line(problem)));
  }
  const auto& descriptor_damage = repository.descriptor_damage();
  if (bad_backups == 0 && !descriptor_damage) {
    if (!context.json()) {
      print_line(fmt::format("Read {} objects with {}, and found no damage.", verification.checked_objects,
                             base::format_size(verification.checked_bytes)));
    }
    return ExitCode::done;
  }
  std::string message =
      bad_backups == 0
          ? descriptor_damage->message + ", but the backups can be restored without it"
          : fmt::format("{} of {} {} damaged or incomplete", bad_backups,
                        base::count_with_noun(problems.size(), "backup"), bad_backups == 1 ? "is" : "are");
  const auto& damaged_manifests = verification.damaged_manifests;
  if (!damaged_manifests.empty()) {
    std::vector<std::string> objects;
    for (const std::string& name : damaged_manifests) {
      objects.push_back(repository.store().location() + "/" + backup_repository::manifest_object_name(name));
    }
    message += fmt::format(
        "; no later backup repairs a backup's list of objects, so if the error persists, move away {}",
        fmt::join(objects, " and "));
  }
  const bool has_other_damage = verification.damaged_backups.size() > damaged_manifests.size();
  if ((is_repair_requested && has_other_damage) || bad_backups == 0) {
    message +=
        "; the next backup of the affected chat replaces the damaged objects that it still has (parley "
        "cluster backups now)";
  }
  return context.fail(base::refused(base::Code::data_loss, "BAD_BACKUP", message));
}

}  // namespace

ExitCode list_stored_backups(CliContext& context, const StoredBackups& stored) {
  Progress progress("reading the list of backups");
  outbound::Client client({.proxy = stored.outgoing_proxy});
  const auto repository = open_stored_backups(stored, client, context.call_options(progress).stop);
  auto backups = repository ? repository->list_backups() : std::unexpected(repository.error());
  progress.end();
  // If the local node schedules backups to this location, an empty location is not an error. The first backup
  // may be pending, or another machine may have written the backups to its own disk.
  if (!backups && backups.error().kind == ErrorKind::missing && stored.schedule) {
    backups.emplace();
  }
  if (!backups) {
    return fail_with_repository_error(context, backups.error());
  }
  if (context.json()) {
    for (const ListedBackup& backup : *backups) {
      print_line(backup_as_json(backup));
    }
    return ExitCode::done;
  }
  if (backups->empty()) {
    print_line(base::escape_line(stored.settings.location) + " holds no backups.");
  } else {
    print_backup_table(*backups);
  }
  if (stored.schedule) {
    std::vector<std::string> names;
    for (const ListedBackup& backup : *backups) {
      names.push_back(backup.name);
    }
    print_backup_schedule(*stored.schedule, stored.is_rehearsal, names);
  }
  return ExitCode::done;
}

ExitCode verify_stored_backups(CliContext& context, const StoredBackups& stored, const std::string& name) {
  Progress progress("verifying");
  outbound::Client client({.proxy = stored.outgoing_proxy});
  const auto show_progress = [&progress](std::uint64_t checked_bytes) {
    progress.set_text("verifying: read " + base::format_size(checked_bytes));
  };
  const auto repository = open_stored_backups(stored, client, context.call_options(progress).stop);
  const auto names = repository ? names_to_verify(*repository, name) : std::unexpected(repository.error());
  const auto verification = names ? backup_repository::verify_backups(*repository, *names, {show_progress})
                                  : std::unexpected(names.error());
  if (!verification) {
    progress.end();
    const ExitCode code = fail_with_repository_error(context, verification.error());
    if (stored.schedule && verification.error().kind == ErrorKind::missing && !context.json()) {
      const auto present = repository ? repository->backup_names() : std::unexpected(repository.error());
      print_backup_schedule(*stored.schedule, stored.is_rehearsal,
                            present.value_or(std::vector<std::string>()));
    }
    return code;
  }
  std::map<std::string, std::string> problems;
  for (const std::string& verified : *names) {
    if (!verification->deleted_backups.contains(verified)) {
      problems[verified] = find_backup_problem(verified, *verification);
    }
  }
  // If there is damage, request a full check, so that the next backup replaces the damaged blobs. Making this
  // request needs write access to the repository, so it fails with read-only credentials. The result of the
  // verification is reported even if the request fails.
  const bool is_repair_requested = !verification->damaged_backups.empty() && repository->request_full_check();
  progress.end();
  return report_verification(context, *repository, problems, *verification, is_repair_requested);
}

}  // namespace parley::cli
