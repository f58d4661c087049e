// These functions open an export, recognize its format, and read it into a History. The calls block, and use
// no network.
#pragma once

#include <cstdint>
#include <string>

#include "importer/archive/archive.h"
#include "importer/history/history.h"

namespace parley::importer {

enum class Format : std::uint8_t { slack, mattermost, parley };

// `path` is a zip file, a folder, or the JSON Lines file of a Mattermost export.
[[nodiscard]] Result<Archive> open_export(const std::string& path);

// Returns the default name of the source chat: "slack", "mattermost", or "parley-" followed by the id of the
// exported cluster. An import stores its import keys under this name, unless the operator chooses another
// name. Returns an empty string if the archive has no export.
[[nodiscard]] std::string default_source_name(const Archive& archive);

// Reads the archive's export into `history`, and returns its format. The export may be in a subfolder of the
// archive, up to eight levels down. If the archive contains several exports, the one nearest to the top is
// used. The function fails if two are equally near.
[[nodiscard]] Result<Format> read_export(const Archive& archive, History& history);

}  // namespace parley::importer
