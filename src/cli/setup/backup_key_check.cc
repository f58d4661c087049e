#include "cli/setup/backup_key_check.h"

#include <fmt/format.h>

#include <memory>

#include "backup_repository/repository.h"
#include "backup_repository/store/folder_store.h"

namespace parley::cli::setup {
namespace {

// Returns why `secret` does not fit the backups in `folder`, and what to do. Returns an empty string if the
// secret fits, or if the folder holds no backups or cannot be read. An empty secret means no encryption.
std::string find_key_problem_in_folder(const std::string& folder, const std::string& secret) {
  const auto store = std::make_shared<backup_repository::FolderStore>(folder);
  const auto repository = backup_repository::Repository::open({store, secret}, {});
  if (repository || repository.error().kind != backup_repository::ErrorKind::wrong_key) {
    return {};
  }
  if (backup_repository::is_unencrypted_repository(store)) {
    return folder +
           " holds unencrypted backups; name a new, empty location for the encrypted ones with --backup-to";
  }
  return fmt::format(
      "the backups in {} {}; give their key with --backup-key-file FILE, or name a new, empty location with "
      "--backup-to",
      folder, secret.empty() ? "are encrypted" : "were encrypted with another key");
}

}  // namespace

base::Result<void> check_backup_key(const Request& request, const Machine& machine, Plan& plan) {
  if (!is_turned_on(plan.settings, "backup-to")) {
    return {};
  }
  const std::string key_file = value_of(plan.settings, "backup-key-file");
  const bool is_key_new = plan.files.contains(key_file);
  // Skip the check if the data, the key and the location all stay the same. The check may read the backup
  // folder, and reading from an unreachable network share can block.
  if (plan.data_step == DataStep::keep && !is_key_new && !plan.changes.contains("backup-to")) {
    return {};
  }
  backup_repository::Result<std::string> secret;
  if (!key_file.empty()) {
    secret = backup_repository::secret_from_key_file(is_key_new ? plan.files.at(key_file)
                                                                : value_of(machine.files, "backup-key-file"));
  }
  if (!secret) {
    // parleyd reports an invalid key later, when it checks the settings. However, its message names the copy
    // of the key file that setup installs. So if the key comes from --backup-key-file, refuse it here, with a
    // message that names the operator's own file.
    return is_key_new && !request.backup_key_source.empty()
               ? refusal("SETTINGS", request.backup_key_source + ": " + secret.error().message)
               : base::Result<void>();
  }
  const std::string location = value_of(plan.settings, "backup-to");
  // A restore itself checks the key against the location from which it reads.
  if (plan.data_step == DataStep::restore && request.restore->location == location) {
    return {};
  }
  const bool keeps_location = machine.has_data && !request.join && !plan.changes.contains("backup-to");
  const bool is_folder = !backup_folder_of(plan.settings).empty();
  std::string problem = is_folder ? find_key_problem_in_folder(location, *secret) : "";
  const bool is_certain = !problem.empty();
  // A location that is in use may hold backups that setup cannot see. Setup does not contact an S3 server,
  // and a folder may be on a share that is not mounted. A newly generated key cannot fit such backups.
  if (!is_certain && keeps_location && is_key_new && (!is_folder || plan.creates_backup_key)) {
    problem = fmt::format(
        "the backups in {} may have been made with another key or without one; give their key with "
        "--backup-key-file FILE, or name a new, empty location for a new key with --backup-to",
        location);
  }
  if (problem.empty()) {
    return {};
  }
  // A restore is never refused, because getting the chat back is more urgent than its next backup.
  if (plan.creates_backup_key && keeps_location && !request.restore) {
    return refusal("BACKUP_KEY",
                   is_certain
                       ? problem
                       : fmt::format("encryption needs a location without earlier backups, but {} is already "
                                     "in use. Add --backup-to with a new {}. If the existing backups are "
                                     "encrypted, give their key with --backup-key-file FILE",
                                     location, is_folder ? "folder" : "prefix"));
  }
  plan.warnings.push_back(
      {"BACKUP_KEY", fmt::format("new backups {} fail, because {}", is_certain ? "will" : "may", problem)});
  return {};
}

}  // namespace parley::cli::setup
