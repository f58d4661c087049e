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

// Finds the file at the path that `file_object` names, and fails if it is missing or has the wrong size. An
// object without a path is not an error. It stands for a file that could not be exported, and the result has
// no `archive_path`.
[[nodiscard]] Result<File> find_parley_file(const Json& file_object, const ParleyMessageContext& context);

[[nodiscard]] Status add_parley_message(const Json& record, const ParleyMessageContext& context,
                                        History& history);

}  // namespace parley::importer
