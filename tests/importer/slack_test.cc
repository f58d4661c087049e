#include <fmt/format.h>

#include "base/crc32c.h"
#include "base/limits.h"
#include "tests/importer/importer_fixture.h"

namespace parley::importer {
namespace {

class SlackTest : public ImporterTest {
 protected:
  // Reads an export in which #general has these messages.
  std::string read_day(const std::string& messages) {
    files_["general/2024-01-01.json"] = "[" + messages + "]";
    return read(files_);
  }

  FileContents files_ = {{"users.json", R"([
      {"id": "U1", "name": "ann", "is_admin": true, "profile": {"real_name": "Ann Lee", "title": "Cook"}},
      {"id": "U2", "name": "Bö", "deleted": true},
      {"id": "U3", "name": "cat", "is_restricted": true}])"},
                         {"channels.json", R"([
      {"id": "C1", "name": "general", "creator": "U1", "members": ["U1", "U2"], "pins": [{"id": "1.000001"}],
       "topic": {"value": "Q&amp;A"}, "purpose": {"value": "For all"}}])"}};
};

TEST_F(SlackTest, ReadsPeopleAndEveryKindOfConversation) {
  files_["groups.json"] = R"([{"id": "G1", "name": "board", "is_archived": true, "members": ["U1"]}])";
  files_["mpims.json"] = R"([{"id": "G2", "name": "mpdm-1", "members": ["U3", "U1", "U2"]}])";
  files_["dms.json"] = R"([{"id": "D1", "members": ["U1", "U2"]}])";
  for (const std::string folder : {"board", "mpdm-1", "D1", "unlisted"}) {
    files_[folder + "/2024-01-01.json"] = R"([{"user": "U1", "ts": "1", "text": "hi"}])";
  }
  ASSERT_EQ(read(files_), "");
  EXPECT_EQ(person("U1").display_name + ", " + person("U1").about, "Ann Lee, Cook");
  EXPECT_TRUE(!person("U1").is_disabled && person("U2").is_disabled && person("U3").is_disabled);
  EXPECT_EQ(conversation("C1").topic, "Q&A · For all");
  EXPECT_TRUE(conversation("C1").owners == std::set{directory_.find_person("U1")});
  EXPECT_TRUE(conversation("G1").kind == ConversationKind::private_room && conversation("G1").is_archived);
  Texts titles;
  for (const Message& message : messages_) {
    titles.push_back(directory_.title(message.conversation));
  }
  EXPECT_EQ(titles, Texts({"#board", "ann + bo + cat", "ann + bo"}));
  EXPECT_EQ(reported(Reason::unlisted_conversation), Subjects({{"unlisted/", 1}}));
  EXPECT_EQ(reported(Reason::guest_disabled), Subjects({{"cat", 1}}));
  EXPECT_EQ(reported(Reason::admin_demoted), Subjects({{"ann", 1}}));
}

TEST_F(SlackTest, RefusesAPrivateAndAPublicChannelThatShareAFolder) {
  files_["groups.json"] = R"([{"id": "G1", "name": "general"}])";
  EXPECT_THAT(read(files_), ::testing::StartsWith(
                                "groups.json, line 1: the conversations C1 and G1 are both named general"));
}

TEST_F(SlackTest, PrivateConversationsAndTheirNamesStayPrivate) {
  files_["channels.json"] = R"([{"id": "C1", "name": "general"}, {"id": "C2", "name": "board"},
                                {"id": "D1", "is_im": true, "members": ["U1", "U2"]}])";
  files_["groups.json"] = R"([{"id": "C2", "name": "board"}])";
  ASSERT_EQ(read_day(R"({"user": "U1", "ts": "1", "text": "see <#C2>"})"), "");
  EXPECT_TRUE(conversation("C2").kind == ConversationKind::private_room);
  EXPECT_TRUE(directory_.conversations().at(2).kind == ConversationKind::direct);
  EXPECT_EQ(transcript(), Texts({"ann: see #C2"}));
}

TEST_F(SlackTest, UserWithAValidNameKeepsIt) {
  files_["org_users.json"] = R"([{"id": "U4", "name": "bo"}])";
  ASSERT_EQ(read(files_), "");
  EXPECT_EQ(reported(Reason::account_renamed), Subjects({{"Bö -> bo-2", 1}}));
}

TEST_F(SlackTest, ChannelWithoutAFolderIsReported) {
  ASSERT_EQ(read(files_), "");
  EXPECT_EQ(reported(Reason::missing_folder), Subjects({{"#general", 1}}));
}

TEST_F(SlackTest, KeepsReactionsToAFileAndTheFilesOfAForwardedMessage) {
  files_["__uploads/F1/a.txt"] = "12345";
  ASSERT_EQ(read_day(R"(
      {"ts": "1", "file": {"id": "F1", "user": "U1", "reactions": [{"name": "tada", "users": ["U2"]}]}},
      {"ts": "2", "user": "U1", "attachments": [{"is_share": true, "files": [{"id": "F1"}]}]})"),
            "");
  EXPECT_TRUE(messages_.at(0).reactions.contains("🎉"));
  EXPECT_EQ(messages_.at(1).files.size(), 1U);
}

TEST_F(SlackTest, EmbeddedElementOfAnUnknownTypeKeepsItsLink) {
  ASSERT_EQ(read_day(R"({"user": "U1", "ts": "1", "blocks": [{"type": "rich_text", "elements": [
      {"type": "rich_text_section", "elements": [{"type": "canvas", "url": "https://a.example/b"}]}]}]})"),
            "");
  EXPECT_EQ(transcript(), Texts({"ann: https://a.example/b"}));
}

TEST_F(SlackTest, ConvertsTextBlocksAndAttachments) {
  ASSERT_EQ(read_day(R"(
      {"user": "U1", "ts": "1", "text": "*Hi* <@U2> &amp; <!channel>, see <#C1|old> :tada:"},
      {"user": "U1", "ts": "2", "text": "summary", "blocks": [{"type": "section", "text": "details"}]},
      {"user": "U1", "ts": "3", "text": "", "attachments": [{"text": "build passed"}]},
      {"user": "U1", "ts": "4", "text": "look", "attachments": [
        {"from_url": "https://a.example", "text": "preview"},
        {"from_url": "https://b.example", "text": "forwarded", "is_share": true}]})"),
            "");
  EXPECT_EQ(transcript(), Texts({"ann: **Hi** @bo & @all, see #general 🎉", "ann: details",
                                 "ann: build passed", "ann: look\n\nforwarded"}));
  EXPECT_EQ(reported(Reason::link_preview), Subjects({{"#general", 1}}));
}

TEST_F(SlackTest, KeepsThreadsTimesEditsPinsAndReactions) {
  files_["general/2024-02-01.json"] = R"([
      {"user": "U2", "ts": "1706745600.999999", "thread_ts": "1.000001", "subtype": "thread_broadcast",
       "text": "yes"}])";
  ASSERT_EQ(read_day(R"(
      {"user": "U1", "ts": "1.000001", "thread_ts": "1.000001", "text": "Lunch?", "edited": {"ts": "2.5"},
       "reactions": [{"name": "clap::skin-tone-2", "users": ["U2"], "count": 3},
                     {"name": "our-logo", "users": ["U1"]}]})"),
            "");
  const Message& first = messages_.at(0);
  EXPECT_TRUE(first.is_pinned && first.thread_key.empty());
  EXPECT_EQ(first.edited_at_unix_us, 2'500'000);
  EXPECT_TRUE(first.reactions.at("👏🏻") == std::set{directory_.find_person("U2")});
  const Message& reply = messages_.at(1);
  EXPECT_TRUE(reply.thread_key == first.key && reply.is_also_in_conversation && !reply.is_pinned);
  EXPECT_EQ(reply.sent_at_unix_us, 1'706'745'600'999'999);
  EXPECT_EQ(reported(Reason::anonymous_reaction), Subjects({{":clap::skin-tone-2:", 2}}));
  EXPECT_EQ(reported(Reason::unknown_emoji), Subjects({{":our-logo:", 1}}));
}

TEST_F(SlackTest, EveryMessageGetsAnAuthor) {
  ASSERT_EQ(read_day(R"(
      {"ts": "1", "text": "a", "subtype": "file_comment", "comment": {"user": "U2"}, "file": {"user": "U1"}},
      {"ts": "2", "text": "b", "subtype": "bot_message", "bot_id": "B1", "username": "Build Bot"},
      {"ts": "3", "text": "c", "user": "U9", "user_profile": {"name": "ann"}},
      {"ts": "4", "text": "d", "user": "USLACKBOT"},
      {"ts": "5", "text": "e"},
      {"subtype": "bot_add", "bot_id": "B2", "text": "added an integration: <https://a.example|gitea>"},
      {"ts": "6", "text": "f", "bot_id": "B2"})"),
            "");
  EXPECT_EQ(transcript(),
            Texts({"bo: a", "build-bot: b", "ann-2: c", "slackbot-bot: d", "unknown: e", "gitea-bot: f"}));
  EXPECT_TRUE(person("B1").is_bot && !person("U9").is_bot && person("U9").is_disabled);
}

TEST_F(SlackTest, EverySkippedMessageIsReported) {
  ASSERT_EQ(read_day(R"(
      {"user": "U1", "ts": "1", "text": "once"}, {"user": "U1", "ts": "1", "text": "once"},
      {"user": "U1", "ts": "2", "text": " "}, {"subtype": "channel_join"}, {"subtype": "hologram"})"),
            "");
  EXPECT_EQ(transcript(), Texts({"ann: once"}));
  EXPECT_EQ(reported(Reason::repeated_message), Subjects({{"#general", 1}}));
  EXPECT_EQ(reported(Reason::empty_message), Subjects({{"#general", 1}}));
  EXPECT_EQ(reported(Reason::system_message), Subjects({{"channel_join", 1}}));
  EXPECT_EQ(reported(Reason::unknown_type), Subjects({{"hologram", 1}}));
}

TEST_F(SlackTest, FilesComeOnlyFromTheArchiveOrFromSlacksOwnHost) {
  files_["__uploads/F1/a.txt"] = "12345";
  ASSERT_EQ(read_day(R"({"user": "U1", "ts": "1", "files": [
      {"id": "F1", "name": "a.txt"},
      {"id": "F2", "name": "b.txt", "size": 7, "url_private": "https://files.slack.com/b"},
      {"id": "F3", "name": "c.txt", "url_private": "https://files.slack.com.example/c"},
      {"id": "F4", "name": "Plan", "is_external": true, "url_private": "https://docs.example/d"},
      {"id": "F5", "mode": "tombstone"}]})"),
            "");
  const std::vector<File> expected = {{"a.txt", 5, "__uploads/F1/a.txt", ""},
                                      {"b.txt", 7, "", "https://files.slack.com/b"}};
  EXPECT_TRUE(messages_.at(0).files == expected);
  EXPECT_EQ(messages_.at(0).text,
            "(The file c.txt was not imported.)\n[Plan](https://docs.example/d)\n(A file was not imported.)");
}

TEST_F(SlackTest, AccessTokensAreRemovedFromLinks) {
  ASSERT_EQ(
      read_day(R"({"user": "U1", "ts": "1", "text": "<https://a.example/?t=xoxe-1-a&amp;b=2|a> cat=xoxo",
                         "attachments": [{"image_url": "https://a.example/b.png?t=xoxe-1-a"}]})"),
      "");
  EXPECT_EQ(transcript(),
            Texts({"ann: [a](https://a.example/?b=2) cat=xoxo\n\n[Image](https://a.example/b.png)"}));
}

TEST_F(SlackTest, MessageWithAnImpossibleTimeIsAnError) {
  EXPECT_EQ(read_day(R"({"ts": "9223372036854775807.0", "text": "a"})"),
            R"(general/2024-01-01.json, line 1: the message has no valid time in "ts")");
}

TEST_F(SlackTest, CopyOfAMessageAddsItsReactionsAndItsPin) {
  ASSERT_EQ(read_day(R"(
      {"user": "U1", "ts": "1", "text": "once", "reactions": [{"name": "tada", "users": ["U1"]}]},
      {"user": "U1", "ts": "1", "text": "once", "reactions": [{"name": "tada", "users": ["U2"]}],
       "pinned_to": ["C1"]},
      {"user": "U1", "ts": "1", "text": "once"})"),
            "");
  ASSERT_EQ(transcript(), Texts({"ann: once"}));
  EXPECT_EQ(messages_[0].reactions.at("🎉").size(), 2U);
  EXPECT_TRUE(messages_[0].is_pinned);
}

TEST_F(SlackTest, FileWithoutAMessageIsReported) {
  files_["__uploads/F1/a.txt"] = "attached";
  files_["__uploads/F2/b.txt"] = "left over";
  files_["general/attachments/F3-c.txt"] = "left over";
  ASSERT_EQ(read_day(R"({"user": "U1", "ts": "1", "files": [{"id": "F1", "name": "a.txt"}]})"), "");
  EXPECT_EQ(reported(Reason::unattached_file),
            Subjects({{"__uploads/F2/b.txt", 1}, {"general/attachments/F3-c.txt", 1}}));
}

TEST_F(SlackTest, UnknownBlocksInAttachmentsAreReportedOnceForTheirMessage) {
  ASSERT_EQ(read_day(R"(
      {"user": "U1", "ts": "1", "attachments": [{"fallback": "a", "blocks": [{"type": "hologram"}]},
                                                {"fallback": "b", "blocks": [{"type": "hologram"}]}]},
      {"user": "U1", "ts": "2", "attachments": [{"fallback": "no blocks"}, {"blocks": [{"type": "section"}]}]})"),
            "");
  EXPECT_EQ(reported(Reason::unknown_block), Subjects({{"#general", 1}}));
}

TEST_F(SlackTest, FilesThatAreNotAListAreAnError) {
  EXPECT_EQ(read_day(R"({"ts": "1", "text": "a", "attachments": null, "files": {"id": "F1"}})"),
            R"(general/2024-01-01.json, line 1: "files" must be a JSON array)");
}

// Returns a message with the timestamp `second`. Its block mentions the user group S1, followed by `tail`.
// `text` becomes the message's `text` field, from which the importer takes the group's label.
std::string group_mention(int second, const std::string& text, const std::string& tail = "") {
  return fmt::format(R"({{"user": "U1", "ts": "{}", "text": "{}", "blocks": [{{"type": "rich_text",
      "elements": [{{"type": "rich_text_section", "elements": [
        {{"type": "usergroup", "usergroup_id": "S1"}}, {{"type": "text", "text": "{}"}}]}}]}}]}})",
                     second, text, tail);
}

TEST_F(SlackTest, MentionOfAUserGroupInABlockShowsTheGroupsLabel) {
  ASSERT_EQ(read_day(group_mention(1, "<!subteam^S12|@sales> <!subteam^S1|@backend>") +
                     R"(, {"user": "U1", "ts": "2", "text": "<!subteam^S1|@backend>"})"),
            "");
  EXPECT_THAT(messages_.at(0).text, ::testing::EndsWith("backend"));
  EXPECT_EQ(messages_.at(0).text, messages_.at(1).text);
}

// Earlier releases built the keys from a text that had the group's id in place of its label.
TEST_F(SlackTest, LabelOfAUserGroupChangesNoKey) {
  const std::string label = "<!subteam^S1|@a-group-with-a-long-name>";
  ASSERT_EQ(read_day(group_mention(1, "") + R"(, {"user": "U1", "ts": "2", "text": "a"}, )" +
                     group_mention(2, label) + "," + group_mention(2, "<!subteam^S1|@renamed>") + "," +
                     group_mention(3, label, " " + std::string(base::kMaxBodyBytes - 10, 'x'))),
            "");
  ASSERT_EQ(messages_.size(), 4U);
  EXPECT_EQ(messages_[2].key, fmt::format("2#{:08x}", base::crc32c("U1\n\n" + messages_[0].text)));
}

TEST_F(SlackTest, UnlistedPersonGetsTheProfileFromTheirMessages) {
  files_["groups.json"] = R"([{"id": "G1", "name": "shared", "members": ["U7"]}])";
  files_["dms.json"] = R"([{"id": "D1", "members": ["U1", "U8"]}])";
  ASSERT_EQ(read_day(R"(
      {"user": "U1", "ts": "1", "text": "hi <@U7>", "reactions": [{"name": "tada", "users": ["U9", "U6"]}]},
      {"user": "U7", "ts": "2", "text": "a", "user_profile": {"name": "dan", "real_name": "Dan Oz"}},
      {"user": "U8", "ts": "3", "text": "b", "user_profile": {"name": "eve"}},
      {"user": "U9", "ts": "4", "text": "c", "user_profile": {"name": "fay"}})"),
            "");
  EXPECT_EQ(transcript(), Texts({"ann: hi @dan", "dan: a", "eve: b", "fay: c"}));
  EXPECT_EQ(person("U7").display_name, "Dan Oz");
  EXPECT_EQ(reported(Reason::unlisted_person), Subjects({{"dan", 1}, {"eve", 1}, {"fay", 1}, {"u6", 1}}));
}

TEST_F(SlackTest, SlackbotInADirectConversationIsABot) {
  files_["dms.json"] = R"([{"id": "D1", "members": ["U1", "USLACKBOT"]}])";
  files_["D1/2024-01-01.json"] = R"([{"user": "USLACKBOT", "ts": "1", "text": "hi"}])";
  ASSERT_EQ(read(files_), "");
  EXPECT_EQ(transcript(), Texts({"slackbot-bot: hi"}));
  EXPECT_TRUE(person("USLACKBOT").is_bot);
  EXPECT_EQ(directory_.at(messages_.at(0).conversation).key, "people:U1,USLACKBOT");
}

TEST_F(SlackTest, EachNameOfAnIntegrationGetsItsOwnAccount) {
  ASSERT_EQ(read_day(R"(
      {"ts": "1", "text": "a", "bot_id": "B1", "username": "Alice"},
      {"ts": "2", "text": "b", "bot_id": "B1", "username": "Bob"},
      {"ts": "3", "text": "c", "bot_id": "B1", "username": "Alice"},
      {"ts": "3", "text": "d", "bot_id": "B1", "username": "Bob"})"),
            "");
  EXPECT_EQ(transcript(), Texts({"alice-bot: a", "bob-bot: b", "alice-bot: c", "bob-bot: d"}));
  // Earlier releases built this key from the integration's id.
  EXPECT_EQ(messages_.at(3).key, fmt::format("3#{:08x}", base::crc32c(std::string("B1\n\n") + "d")));
}

}  // namespace
}  // namespace parley::importer
