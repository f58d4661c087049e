// Reads a Mattermost bulk export. It is a JSON Lines file that lists the teams, the channels, the users and
// then the posts. Records refer to each other by name, so the names serve as keys.
#pragma once

#include <string>

#include "importer/archive/archive.h"
#include "importer/history/history.h"

namespace parley::importer {

// `path` is the JSON Lines file in the archive.
[[nodiscard]] Status read_mattermost_export(const Archive& archive, const std::string& path,
                                            History& history);

}  // namespace parley::importer
