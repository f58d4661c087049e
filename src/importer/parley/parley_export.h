// Reads an export in Parley's own format, which docs/export-format.md defines. The ids in the export serve as
// import keys, by which a later import recognizes what has been imported already. The ids are suitable
// because they stay the same in later exports of the same chat.
#pragma once

#include <string>
#include <string_view>

#include "importer/archive/archive.h"
#include "importer/history/history.h"

namespace parley::importer {

// The name of the file that marks a folder as an export in this format.
inline constexpr std::string_view kParleyManifest = "parley-export.json";

// `root` is the folder in the archive that holds the manifest. It ends with "/", unless it is empty.
[[nodiscard]] Status read_parley_export(const Archive& archive, const std::string& root, History& history);
// Returns the id of the cluster that was exported, or an empty string if the manifest is damaged or has none.
[[nodiscard]] std::string parley_cluster_id(const Archive& archive, const std::string& root);

}  // namespace parley::importer
