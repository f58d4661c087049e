// Tests the reader of Parley's own format with exports that a node would not write. export_suite.py reads
// back the exports of real nodes.
#include <fmt/format.h>

#include "tests/importer/importer_fixture.h"

namespace parley::importer {
namespace {

using ParleyFormat = ImporterTest;

FileContents parley_export_with(const std::string& messages) {
  return {{"parley-export.json", R"({"version": 1, "people": 1, "conversations": 1})"},
          {"people.jsonl", R"({"id": "2", "name": "ann", "status": "active"})"},
          {"conversations.jsonl", R"({"id": "3", "kind": "public", "name": "general"})"},
          {"messages.jsonl", messages},
          {"files/9.txt", "12345"}};
}

// Returns one line of messages.jsonl. `more` holds additional JSON fields, each with a leading comma. If such
// a field has the same name as one of the default fields below, it overrides the default.
std::string parley_record(int id, const std::string& more = "") {
  return fmt::format(R"({{"id": "{0}", "conversationId": "3", "authorId": "2", "text": "m{0}", )"
                     R"("sentAt": "2026-01-31T09:30:00.000Z"{1}}})"
                     "\n",
                     id, more);
}

std::string parley_error(const FileContents& files) {
  History history;
  const auto format = read_export(memory_archive(files), history);
  return format ? "" : format.error();
}

TEST_F(ParleyFormat, MessagesKeepTheOrderOfTheirIdsIfTheClockWentBack) {
  ASSERT_EQ(read(parley_export_with(
                parley_record(10, R"(, "threadId": "9", "sentAt": "2026-01-31T10:00:00.5+01:00")") +
                parley_record(9))),
            "");
  EXPECT_EQ(transcript(), (Texts{"ann: m9", "ann: m10"}));
  EXPECT_EQ(messages_.at(1).thread_key, "9");
  EXPECT_EQ(messages_.at(1).sent_at_unix_us, 1'769'850'000'500'000);
}

TEST_F(ParleyFormat, LostAndUnattachedFilesAreReported) {
  ASSERT_EQ(read(parley_export_with(parley_record(4, R"(, "files": [{"name": "lost"}])"))), "");
  EXPECT_EQ(reported(Reason::missing_file), (Subjects{{"lost", 1}}));
  EXPECT_EQ(reported(Reason::unattached_file), (Subjects{{"files/9.txt", 1}}));
}

TEST_F(ParleyFormat, RoomWithMembersKeepsANameThatAnAbandonedRoomAlsoHas) {
  FileContents files = parley_export_with("");
  files["parley-export.json"] = R"({"version": 1})";
  files["conversations.jsonl"] = R"({"id": "3", "kind": "private", "name": "plans", "members": []}
      {"id": "4", "kind": "private", "name": "plans", "members": [{"personId": "2"}]})";
  ASSERT_EQ(read(files), "");
  EXPECT_EQ(conversation("4").name, "plans");
  EXPECT_EQ(conversation("3").name, "plans-2");
}

TEST_F(ParleyFormat, TextThatResemblesMattermostsFormatDoesNotConfuseTheDetection) {
  ASSERT_EQ(read(parley_export_with(parley_record(4, R"(, "text": "type")") +
                                    parley_record(5, R"(, "text": "version")"))),
            "");
  EXPECT_EQ(transcript(), (Texts{"ann: type", "ann: version"}));
}

TEST_F(ParleyFormat, DamagedMessageIsReportedWithItsLine) {
  const std::map<std::string, std::string> causes = {
      {R"("id": null)", R"(the record has no "id")"},
      {R"("id": "five")", R"(a message's "id" must consist of decimal digits)"},
      {R"("conversationId": "7")", R"(the conversation "7" is not listed)"},
      {R"("sentAt": "yesterday")", R"("sentAt" must be a time)"},
      {R"("editedAt": "infinite-future")", R"("editedAt" must be a time)"},
      {R"("reactions": {})", R"("reactions" must be a JSON array)"},
      {R"("files": [{"path": "files/8"}])", "files/8 is missing"},
      {R"("files": [{"path": "../secret"}])", "the path ../secret leads outside the export"},
      {R"("files": [{"path": "files/9.txt", "sizeBytes": 6}])",
       "files/9.txt has 5 bytes, but its record says 6"}};
  for (const auto& [damage, cause] : causes) {
    EXPECT_THAT(parley_error(parley_export_with(parley_record(4) + parley_record(5, ", " + damage))),
                ::testing::StartsWith("messages.jsonl, line 2: " + cause));
  }
}

TEST_F(ParleyFormat, IncompleteOrNewerExportIsRefused) {
  const auto error_with = [](const char* path, const char* content) {
    FileContents files = parley_export_with(parley_record(4));
    files.erase(path);
    if (content != nullptr) {
      files.emplace(path, content);
    }
    return parley_error(files);
  };
  using ::testing::HasSubstr;
  EXPECT_THAT(error_with("parley-export.json", R"({"version": 1, "messages": 2})"),
              HasSubstr("messages.jsonl: the file has 1 record, but parley-export.json expects 2 records"));
  EXPECT_THAT(error_with("people.jsonl", ""), HasSubstr("people.jsonl: the file has 0 records"));
  EXPECT_EQ(error_with("conversations.jsonl", nullptr), "conversations.jsonl is missing");
  EXPECT_THAT(error_with("parley-export.json", R"({"version": 2})"), HasSubstr("use a newer version"));
  EXPECT_THAT(error_with("parley-export.json", nullptr), HasSubstr("parley-export.json is missing"));
  EXPECT_THAT(
      error_with("people.jsonl", R"({"id": "2", "status": "active", "picture": {"path": "files/8"}})"),
      HasSubstr("files/8 is missing"));
  // The reader must not replace an unknown value with a default. A default could make a private room public,
  // or make a locked account usable.
  EXPECT_THAT(error_with("conversations.jsonl", R"({"id": "3", "kind": "secret"})"),
              HasSubstr(R"("kind" must be)"));
  EXPECT_THAT(error_with("people.jsonl", R"({"id": "2", "status": "locked"})"),
              HasSubstr(R"("status" must be)"));
}

}  // namespace
}  // namespace parley::importer
