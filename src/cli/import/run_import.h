// Runs an import or a dry run, from opening the export to the summary. Used only on the main thread.
#pragma once

#include <string>

#include "base/error.h"
#include "cli/import/import_summary.h"
#include "cli/import/node_destination.h"
#include "cli/terminal/progress.h"
#include "importer/writer/write_history.h"

namespace parley::cli {

struct ImportOptions {
  std::string file;
  std::string source;  // If empty, the export's default is used.
  importer::AccountLinks links;
  bool renames_taken = false;
  bool allows_expiry = false;
  importer::FileOptions files;
  std::string proxy;
  std::string admin_command;  // The start of the `parley admin` commands that the summary suggests.
};

// Imports the export and returns the summary. `node` may be null in a dry run. An error has the outcome
// `unknown` if a part of the export may have been imported, and `refused` if nothing was imported.
[[nodiscard]] base::Result<ImportSummary> run_import(const ImportOptions& options, NodeDestination* node,
                                                     Progress& progress);

}  // namespace parley::cli
