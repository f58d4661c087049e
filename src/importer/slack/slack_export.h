// Reads a Slack export. In an export, one JSON file lists the users. Further JSON files list the
// conversations, with one file for each kind of conversation. Each conversation also has a folder with one
// file of messages per day.
#pragma once

#include <string>
#include <string_view>

#include "importer/archive/archive.h"
#include "importer/history/history.h"

namespace parley::importer {

// A Slack export lists its users and conversations in files in its top folder, such as users.json and
// channels.json. Returns whether `file_name` is the name of such a list.
[[nodiscard]] bool is_slack_list(std::string_view file_name);

// `root` is the archive's folder that holds the lists.
[[nodiscard]] Status read_slack_export(const Archive& archive, const std::string& root, History& history);

}  // namespace parley::importer
