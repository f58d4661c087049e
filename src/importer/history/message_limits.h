// Adjusts an imported message so that it fits Parley's limits, and records each change in the report.
#pragma once

#include <string_view>
#include <vector>

#include "importer/model/report.h"
#include "importer/model/types.h"

namespace parley::importer {

// Appends `line`, which is Markdown, to the message's text, and to its corrected text if it has one.
void append_line(Message& message, const std::string& line);

// Appends a line such as "(The file a.png was not imported.)" to the message's text, and records `reason` in
// `report`. Without this line, a message that consisted only of that file would disappear.
void note_skipped_file(Message& message, std::string_view file_name, Reason reason, Report& report);

// Drops oversized files and the reactions that Parley cannot store, corrects file names, and splits a message
// with too much text or too many files into several messages. After a split, only the first message keeps the
// original's import key, pin and reactions. `conversation` is the conversation's title, under which the
// report lists the changes.
[[nodiscard]] std::vector<Message> fit_to_limits(Message message, std::string_view conversation,
                                                 Report& report);

}  // namespace parley::importer
