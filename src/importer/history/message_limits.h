// Brings a message from another chat within Parley's limits, and records each change in the report.
#pragma once

#include <string_view>
#include <vector>

#include "importer/model/report.h"
#include "importer/model/types.h"

namespace parley::importer {

// Appends a line to the message's text which says that a file is missing, and records `reason`. The line
// keeps a message that consisted only of that file from disappearing.
void note_skipped_file(Message& message, std::string_view file_name, Reason reason, Report& report);

// Drops oversized files and the reactions that Parley cannot store, corrects file names, and splits a message
// with too much text or too many files into several. Only the first of these keeps the key, the pin and the
// reactions. The report lists the changes under the title `conversation`.
[[nodiscard]] std::vector<Message> fit_to_limits(Message message, std::string_view conversation,
                                                 Report& report);

}  // namespace parley::importer
