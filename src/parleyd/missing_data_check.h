// Keeps a single server that has lost its data, or only its log, from replacing its chat with an empty one.
// The operator can ask for a new chat with --bootstrap, --reset or --cluster. The check runs on the main
// thread at startup, and changes no files.
#pragma once

#include <expected>
#include <string>

#include "node/replica.h"
#include "parleyd/options.h"
#include "wal/file_system.h"

namespace parley::parleyd {

// Returns an error if the node must not start. Otherwise returns the BootstrapGuard for the replica.
// That is the MembershipRecorder's `guard`, with a refusal added if the folder shows an earlier loss of the
// log.
//
// Call this before the data folder is opened. Opening the folder renames the old state and creates a log,
// after which --restore refuses the folder.
[[nodiscard]] std::expected<node::BootstrapGuard, std::string> check_for_missing_data(
    wal::FileSystem& files, const Options& options, node::BootstrapGuard guard);

}  // namespace parley::parleyd
