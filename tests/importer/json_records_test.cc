#include "importer/archive/json_records.h"

#include "tests/importer/importer_fixture.h"

namespace parley::importer {
namespace {

// Returns the member "a" of each record, followed by the error if there is one.
Texts records_in(const std::string& content, std::size_t piece_bytes = SIZE_MAX) {
  Texts found;
  const Status done =
      for_each_record(memory_archive({{"f", content}}, piece_bytes), "f", [&](const Json& record) {
        found.push_back(text_member(record, "a"));
        return Status();
      });
  if (!done) {
    found.push_back(done.error());
  }
  return found;
}

TEST(JsonRecords, AreTheSameWhereverTheInputIsCutIntoPieces) {
  for (const std::string content :
       {R"([{"a": "}\"{\\", "b": [{}]}, {"a": 2}])", R"({"a": "}\"{\\"} {"a": 2})"}) {
    for (std::size_t piece_bytes = 1; piece_bytes <= content.size(); ++piece_bytes) {
      EXPECT_EQ(records_in(content, piece_bytes), Texts({R"(}"{\)", "2"})) << piece_bytes;
    }
  }
}

TEST(JsonRecords, AcceptAByteOrderMarkAndNullAsAnEmptyList) {
  EXPECT_EQ(records_in("\xef\xbb\xbf{\"a\": 1}\r\n\r\n"), Texts({"1"}));
  EXPECT_EQ(records_in("null\n"), Texts());
}

TEST(JsonRecords, ReplaceHalfAnEmojiButKeepAWholeOne) {
  EXPECT_EQ(records_in(R"({"a": "\ud83d\ude00 \ud83d \ude00 \\ud83d"})"),
            Texts({"😀 \ufffd \ufffd \\ud83d"}));
}

TEST(JsonRecords, ErrorsNameTheLineAndTheCause) {
  const FileContents errors = {
      {"", "f, line 1: the file is empty"},
      {"[{\n},\n{\n\"a\" 1}]", "f, line 4: the JSON is malformed"},
      {"[{},\n{\"a\": \"cut", "f, line 2: the file ends in the middle"},
      {"[{},\n", "f, line 2: the file ends in the middle"},
      {"{\"a\": \"K\xfc\"}", "f, line 1: the text is not valid UTF-8"},
      {"\xff\xfe[", "f: the file is encoded as UTF-16"},
      {"<html>", "f, line 1: the JSON is malformed: expected an object, but found '<'"},
      {"[]{}", "f, line 1: the JSON is malformed: expected the end of the file"},
      {"{\"a\": 1e999}", "f, line 1: the JSON contains a number that is too large"},
      {"{\"a\": " + std::string(kMaxRecordDepth, '['), "f, line 1: the JSON is nested more than 64 levels"}};
  for (const auto& [content, error] : errors) {
    EXPECT_THAT(records_in(content).back(), ::testing::StartsWith(error));
  }
}

TEST(JsonRecords, ReportTheVisitorsErrorBeforeALaterSyntaxError) {
  const std::string content = "{\"a\": 1}\n{\"a\": 2}\n{\"a\": 3}\n{]";
  for (std::size_t piece_bytes = 1; piece_bytes <= content.size(); ++piece_bytes) {
    Texts visited;
    const Status done =
        for_each_record(memory_archive({{"f", content}}, piece_bytes), "f", [&](const Json& record) {
          visited.push_back(text_member(record, "a"));
          return visited.back() == "2" ? Status(std::unexpected("refused")) : Status();
        });
    ASSERT_FALSE(done);
    EXPECT_EQ(done.error(), "f, line 2: refused") << piece_bytes;
    EXPECT_EQ(visited, Texts({"1", "2"})) << piece_bytes;
  }
}

TEST(JsonRecords, AnErrorNamesItsOwnFileWhileTheNextFileIsParsed) {
  const std::vector<std::string_view> paths = {"a", "b", "c"};
  const std::string ten_records = "{}{}{}{}{}{}{}{}{}\n{}";
  int count = 0;
  const Status done = for_each_record_in_files(
      memory_archive({{"a", ten_records}, {"b", ten_records}, {"c", "{}{]"}}), paths,
      [&](const Json&) { return ++count == 20 ? Status(std::unexpected("refused")) : Status(); });
  ASSERT_FALSE(done);
  EXPECT_EQ(done.error(), "b, line 2: refused");
  EXPECT_EQ(count, 20);
}

TEST(JsonRecords, ErrorsDoNotQuoteTheText) {
  EXPECT_THAT(records_in(R"({"a": "secret\q"})").back(), ::testing::Not(::testing::HasSubstr("secret")));
}

}  // namespace
}  // namespace parley::importer
