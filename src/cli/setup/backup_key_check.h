// Checks the backup key that `parley setup` is about to use. All backups in one location must use the same
// key, or all be unencrypted, so a node with any other key cannot make backups there.
#pragma once

#include "cli/setup/plan.h"

namespace parley::cli::setup {

// Adds a warning to `plan` if the key, or the lack of a key, does not fit the planned backup location. Fails
// if the key in --backup-key-file is invalid, or if --encrypt-backups would stop the backups in a location
// that the node already uses. Reads the location if it is a folder, and blocks meanwhile. Changes no file.
// Checks nothing if backups are off, or if the node keeps its data, its key and its backup location.
[[nodiscard]] base::Result<void> check_backup_key(const Request& request, const Machine& machine, Plan& plan);

}  // namespace parley::cli::setup
