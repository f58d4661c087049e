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
  // What the local node reports, if it runs and uses the same location.
  std::optional<v1::BackupStatus> schedule;
};

[[nodiscard]] ExitCode list_stored_backups(CliContext& context, const StoredBackups& stored);

// Verifies the backup `name`, or all backups if `name` is empty. If it finds damage, it asks the next backup
// to repair the repository.
[[nodiscard]] ExitCode verify_stored_backups(CliContext& context, const StoredBackups& stored,
                                             const std::string& name);

}  // namespace parley::cli
