#include "importer_fuzz.h"

#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "base/ensure.h"
#include "base/limits.h"
#include "base/text/terminal_escaping.h"
#include "chat/model/account_names.h"
#include "chat/model/text_normalization.h"
#include "importer/read_export.h"
#include "tests/importer/memory_archive.h"

namespace parley {
namespace {

void check_imported_names(const importer::Directory& directory) {
  std::set<std::string> names;
  for (const importer::Person& person : directory.people()) {
    base::ensure(chat::is_valid_name(person.name) && names.insert("@" + person.name).second,
                 "account names are valid and unique");
    base::ensure(chat::check_display_name(person.display_name).has_value(), "display names are valid");
  }
  for (const importer::Conversation& room : directory.conversations()) {
    const auto name = chat::check_room_name(room.name);
    base::ensure(room.name.empty() || (name && names.insert("#" + name->key).second),
                 "room names are valid and unique");
    base::ensure(chat::check_line(room.topic, "topic", base::kMaxLineChars).has_value(), "topics are valid");
  }
}

void read_and_check_export(const importer::FileContents& files) {
  importer::History history;
  // read_export() may fail, but whatever it has read before the failure must still pass the checks below.
  std::ignore = importer::read_export(importer::memory_archive(files), history);
  check_imported_names(history.directory());
  std::set<std::pair<importer::ConversationId, std::string>> seen;
  const importer::Status done = history.take_messages([&](const importer::Message& message) {
    base::ensure(message.text.size() <= base::kMaxBodyBytes && base::is_utf8(message.text),
                 "the text is valid");
    base::ensure(!message.text.empty() || !message.files.empty(), "a message is not empty");
    base::ensure(message.thread_key.empty() || seen.contains({message.conversation, message.thread_key}),
                 "a reply follows the first message of its thread");
    seen.emplace(message.conversation, message.key);
    return importer::Status();
  });
  base::ensure(done.has_value(), "the messages can be sorted");
}

}  // namespace

void fuzz_export(std::string_view bytes) {
  const std::string content(bytes);
  read_and_check_export({{"import.jsonl", content}, {"data/a", "a"}});
  read_and_check_export({{"users.json", content},
                         {"channels.json", content},
                         {"a/2024-01-01.json", content},
                         {"__uploads/F/a", "a"}});
  read_and_check_export({{"parley-export.json", R"({"version": 1})"},
                         {"people.jsonl", content},
                         {"conversations.jsonl", content},
                         {"messages.jsonl", content},
                         {"files/1", "a"}});
}

}  // namespace parley
