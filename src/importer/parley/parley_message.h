// Converts the messages and the file objects of an export in Parley's own format.
#pragma once

#include <map>
#include <string>

#include "importer/archive/archive.h"
#include "importer/archive/record_fields.h"
#include "importer/history/history.h"

namespace parley::importer {

struct ParleyMessageContext {
  const Archive& archive;
  std::string root;                                     // The export's folder in the archive.
  std::map<std::string, ConversationId> conversations;  // By their id in the export.
};

// Finds the file that a record refers to, and fails if it is missing or has the wrong size. If the record
// gives no path, the export does not contain the file, and the result has no `archive_path`.
[[nodiscard]] Result<File> find_parley_file(const Json& file_object, const ParleyMessageContext& context);

[[nodiscard]] Status add_parley_message(const Json& record, const ParleyMessageContext& context,
                                        History& history);

}  // namespace parley::importer
