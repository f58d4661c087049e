// Validates the settings of a node's background work: automatic certificates, the redirect port, outgoing
// requests, push, scheduled backups and the file store.
#pragma once

#include "parleyd/options.h"
#include "parleyd/setting_values.h"

namespace parley::parleyd {

// Validates the settings of the background work, and stores them in `options`. All other fields of `options`
// must be filled in already. Reads the files that the settings name, but contacts no server. With
// --restore, --recover-alone or --set-aside, skips the settings that only a running node needs, unless
// `check_config_only` is set.
[[nodiscard]] Parsed<void> fill_operations_options(const Settings& settings, Options& options);

}  // namespace parley::parleyd
