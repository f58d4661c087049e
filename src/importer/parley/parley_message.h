// Converts one record of the file messages.jsonl in an export in Parley's own format.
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

[[nodiscard]] Status add_parley_message(const Json& record, const ParleyMessageContext& context,
                                        History& history);

}  // namespace parley::importer
