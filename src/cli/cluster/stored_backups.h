// Lists and verifies the backups in a repository. Both work without a running node, because they are needed
// most after the cluster is lost. Used only on the main thread.
#pragma once

#include <optional>
#include <string>

#include "backup_repository/settings.h"
#include "cli/context/cli_context.h"
#include "parley/v1/api.pb.h"

namespace parley::cli {

struct StoredBackups {
  backup_repository::RepositorySettings settings;
  std::string outgoing_proxy;
  // The status of the scheduled backups, as the node on this machine reports it. Absent unless that node is
  // running and uses the same backup location.
  std::optional<v1::BackupStatus> schedule;
  bool is_rehearsal = false;  // True if that node's cluster is a rehearsal, which makes no backups.
};

[[nodiscard]] ExitCode list_stored_backups(CliContext& context, const StoredBackups& stored);

// Verifies the backup `name`, or all backups if `name` is empty. If a backup is damaged, tries to write a
// request for a full check into the repository, so that the next backup replaces the damaged blobs.
[[nodiscard]] ExitCode verify_stored_backups(CliContext& context, const StoredBackups& stored,
                                             const std::string& name);

}  // namespace parley::cli
