// Detects a single server that has lost its log, with or without the rest of its data. Such a server must not
// start, because it would replace its chat with an empty one. The operator can ask for a new chat with
// --bootstrap, --reset or --cluster. The check runs on the main thread at startup, and changes no files.
#pragma once

#include <expected>
#include <string>

#include "node/replica.h"
#include "parleyd/options.h"
#include "wal/file_system.h"

namespace parley::parleyd {

// Returns an error if the node must not start. Otherwise returns `guard` for use by the replica, with
// `refuses_to_start_after_lost_log` filled in. The caller obtains `guard` from MembershipRecorder.
//
// Call this before the replica opens the data folder. The replica enforces the guard too, but only after it
// has created a log. That log would keep the operator from restoring a backup of the lost data, because
// --restore refuses a folder that has a log.
[[nodiscard]] std::expected<node::BootstrapGuard, std::string> check_for_missing_data(
    wal::FileSystem& files, const Options& options, node::BootstrapGuard guard);

}  // namespace parley::parleyd
