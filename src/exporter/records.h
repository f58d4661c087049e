// Converts people, conversations and messages to the JSON records that docs/export-format.md defines. Other
// programs read these records, so a JSON key must keep its meaning once it has been released. Thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "backup/backup_format.h"
#include "chat/query/whole_chat_reader.h"

namespace parley::exporter {

// The paths of a record's files, relative to the export's folder. A file that is missing has no entry.
using FilePaths = std::map<chat::FileId, std::string>;

struct RecordCounts {
  std::uint64_t people = 0;
  std::uint64_t conversations = 0;
  std::uint64_t messages = 0;
};

// Each of these functions returns the files that the item's record refers to.
[[nodiscard]] std::vector<chat::File> files_of(const chat::FullAccount& account);
[[nodiscard]] std::vector<chat::File> files_of(const chat::FullConversation& conversation);
[[nodiscard]] std::vector<chat::File> files_of(const chat::FullMessage& full);

// Each of these functions returns one line of JSON, including its line break.
[[nodiscard]] std::string to_record(const chat::FullAccount& account, const FilePaths& paths);
[[nodiscard]] std::string to_record(const chat::FullConversation& conversation, const FilePaths& paths);
[[nodiscard]] std::string to_record(const chat::FullMessage& full, const FilePaths& paths);

// Returns the contents of parley-export.json.
[[nodiscard]] std::string to_manifest(const backup::Contents& backup, const std::string& chat_name,
                                      const RecordCounts& counts);

}  // namespace parley::exporter
