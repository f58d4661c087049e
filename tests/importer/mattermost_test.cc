#include <fmt/format.h>

#include "base/crc32c.h"
#include "tests/importer/importer_fixture.h"

namespace parley::importer {
namespace {

class MattermostTest : public ImporterTest {
 protected:
  std::string read_records(const std::string& records, const std::string& other_teams = "") {
    return read({{"data/2024/plan.txt", "12345"},
                 {"beside.txt", "private"},
                 {"import.jsonl", R"(
        {"type": "version", "version": 1}
        {"type": "team", "team": {"name": "red"}})" +
                                      other_teams + R"(
        {"type": "channel", "channel": {"team": "red", "name": "town", "display_name": "Town", "type": "O"}}
        {"type": "user", "user": {"username": "ann", "first_name": "Ann", "last_name": "Lee", "teams": [
          {"name": "red", "channels": [{"name": "town", "roles": "channel_user channel_admin"}]}]}}
        {"type": "user", "user": {"username": "a-name-of-more-than-32-characters", "teams": null}})" +
                                      records}});
  }

  // Returns the record of a post by ann in the channel "town".
  static std::string post(const std::string& members) {
    return R"({"type": "post", "post": {"team": "red", "channel": "town", "user": "ann", )" + members + "}}";
  }
};

TEST_F(MattermostTest, ReadsPeopleBotsAndMemberships) {
  ASSERT_EQ(read_records(R"({"type": "bot", "bot": {"username": "ci", "delete_at": 5}} {"type": "board"})"),
            "");
  EXPECT_EQ(person("ann").display_name, "Ann Lee");
  EXPECT_TRUE(person("ci").is_bot && person("ci").is_disabled);
  EXPECT_TRUE(conversation("red/town").owners == std::set{directory_.find_person("ann")});
  EXPECT_EQ(reported(Reason::unknown_type), Subjects({{"board", 1}}));
}

TEST_F(MattermostTest, ChannelsOfAClosedTeamStayHiddenFromOtherTeams) {
  ASSERT_EQ(read_records(R"({"type": "channel", "channel": {"team": "blue", "name": "town", "type": "O"}})",
                         R"({"type": "team", "team": {"name": "blue", "allow_open_invite": true}})"),
            "");
  EXPECT_TRUE(conversation("red/town").kind == ConversationKind::private_room);
  EXPECT_TRUE(conversation("blue/town").kind == ConversationKind::public_room);
  EXPECT_EQ(conversation("blue/town").name, "town (blue)");
  EXPECT_EQ(reported(Reason::room_made_private), Subjects({{"#Town", 1}}));
}

TEST_F(MattermostTest, ChannelsOfAClosedTeamStayPublicOnlyIfEveryoneIsInTheTeam) {
  ASSERT_EQ(read({{"import.jsonl", R"({"type": "version", "version": 1}
      {"type": "channel", "channel": {"team": "all", "name": "a", "type": "O"}}
      {"type": "channel", "channel": {"team": "few", "name": "b", "type": "O"}}
      {"type": "user", "user": {"username": "ann", "teams": [{"name": "all"}]}}
      {"type": "user", "user": {"username": "gone", "delete_at": 1}})"}}),
            "");
  EXPECT_EQ(reported(Reason::room_made_private), Subjects({{"#b", 1}}));
}

TEST_F(MattermostTest, ReplyThatIsOlderThanItsThreadStaysInTheThread) {
  ASSERT_EQ(
      read_records(post(R"("create_at": 2, "message": "a", "replies": [{"create_at": 1, "message": "b"}])")),
      "");
  EXPECT_EQ(messages_.at(1).thread_key, "2:ann");
  EXPECT_EQ(reported(Reason::reply_time_changed), Subjects({{"#Town", 1}}));
}

TEST_F(MattermostTest, NestedRepliesAreSortedAmongThePosts) {
  ASSERT_EQ(read_records(post(R"("create_at": 20, "message": "other", "replies": null)") + post(R"(
      "create_at": 10, "edit_at": 11, "message": "first", "is_pinned": true,
      "reactions": [{"user": "ann", "emoji_name": "+1_medium_dark_skin_tone"}],
      "replies": [{"user": "gone", "create_at": 30, "message": "reply"}])")),
            "");
  ASSERT_EQ(transcript(), Texts({"ann: first", "ann: other", "gone: reply"}));
  EXPECT_TRUE(messages_[0].is_pinned && messages_[0].reactions.contains("👍🏾"));
  EXPECT_EQ(messages_[0].edited_at_unix_us, 11'000);
  EXPECT_EQ(messages_[2].thread_key, "10:ann");
}

TEST_F(MattermostTest, DifferentPostsInOneMillisecondAreAllKept) {
  const std::string both =
      post(R"("create_at": 1, "message": "b")") + post(R"("create_at": 1, "message": "a")");
  ASSERT_EQ(read_records(both + both), "");
  EXPECT_EQ(transcript(), Texts({"ann: b", "ann: a"}));
  EXPECT_EQ(reported(Reason::repeated_message), Subjects({{"#Town", 2}}));
}

TEST_F(MattermostTest, ReferencesAreConvertedOutsideCode) {
  ASSERT_EQ(
      read_records(
          post(R"("create_at": 1, "message": "@channel ~town :tada: @a-name-of-more-than-32-characters.")") +
          post(R"("create_at": 2, "message": "` @channel :tada:` me@channel ~~town~~ /~town\u0000")") +
          post(R"("create_at": 3, "message": "", "props": {"attachments": [{"text": "build passed"}]})") +
          post(R"("create_at": 4, "message": "ann joined", "type": "system_join_channel")")),
      "");
  EXPECT_EQ(transcript(), Texts({"ann: @all #Town 🎉 @a-name-of-more-than-32-character.",
                                 "ann: ` @channel :tada:` me@channel ~~town~~ /~town", "ann: build passed"}));
  EXPECT_EQ(reported(Reason::control_characters), Subjects({{"#Town", 1}}));
}

TEST_F(MattermostTest, MentionAfterPunctuationGetsTheNewName) {
  ASSERT_EQ(read_records(post(R"("create_at": 1, "message": "cc:@a-name-of-more-than-32-characters")")), "");
  EXPECT_EQ(transcript(), Texts{"ann: cc:@a-name-of-more-than-32-character"});
}

TEST_F(MattermostTest, ReferenceToAPrivateChannelDoesNotRevealItsDisplayName) {
  ASSERT_EQ(read_records(R"({"type": "channel", "channel":
                              {"team": "red", "name": "x", "display_name": "Merger", "type": "P"}})" +
                         post(R"("create_at": 1, "message": "see ~x")")),
            "");
  EXPECT_EQ(transcript(), Texts{"ann: see ~x"});
}

TEST_F(MattermostTest, PostOfAWebhookBelongsToABotAndKeepsTheKeyOfTheWebhooksCreator) {
  ASSERT_EQ(read_records(post(R"("create_at": 1, "message": "a",
                                 "props": {"from_webhook": "true", "override_username": "jenkins"})") +
                         post(R"("create_at": 2, "message": "b", "props": {"from_webhook": "true"})")),
            "");
  EXPECT_EQ(transcript(), Texts({"jenkins-bot: a", "webhook-bot: b"}));
  EXPECT_EQ(messages_.at(0).key, "1:ann");
}

// Earlier releases attributed a webhook's posts to the webhook's creator, here ann, and built their import
// keys from that name. The keys must stay the same, so that a repeated import recognizes the posts.
TEST_F(MattermostTest, KeyOfAWebhooksPostInASharedMillisecondDoesNotDependOnTheBot) {
  ASSERT_EQ(read_records(post(R"("create_at": 1, "message": "a")") +
                         post(R"("create_at": 1, "message": "b", "props": {"from_webhook": "true"})")),
            "");
  EXPECT_EQ(messages_.at(1).key, fmt::format("1:ann#{:08x}", base::crc32c("ann\n\nb")));
}

TEST_F(MattermostTest, DirectConversationIsIdentifiedByItsSetOfPeople) {
  ASSERT_EQ(read_records(R"(
      {"type": "direct_channel", "direct_channel": {"participants": [{"username": "ann"}, {"username": "bo"}]}}
      {"type": "direct_channel", "direct_channel": {"members": ["ann", "ann"]}}
      {"type": "direct_post", "direct_post": {"channel_members": ["bo", "ann"], "user": "bo", "create_at": 1,
                                              "message": "hi"}})"),
            "");
  EXPECT_EQ(directory_.conversations().size(), 3U);
  EXPECT_EQ(directory_.title(messages_.at(0).conversation), "ann + bo");
}

TEST_F(MattermostTest, FilesComeOnlyFromTheDataFolder) {
  ASSERT_EQ(read_records(post(
                R"("create_at": 1, "attachments": [{"path": "2024/plan.txt"}, {"path": "beside.txt"}])")),
            "");
  EXPECT_TRUE(messages_.at(0).files == std::vector({File{"plan.txt", 5, "data/2024/plan.txt", ""}}));
  EXPECT_EQ(reported(Reason::missing_file), Subjects({{"beside.txt", 1}}));
}

TEST_F(MattermostTest, PathThatLeavesTheExportIsAnError) {
  EXPECT_EQ(read_records(post(R"("create_at": 1, "attachments": [{"path": "../beside.txt"}])")),
            "import.jsonl, line 7: the path ../beside.txt leads outside the export");
}

TEST_F(MattermostTest, NewerVersionIsAnError) {
  EXPECT_THAT(read({{"export.json", R"({"type": "version", "version": 2})"}}),
              ::testing::HasSubstr("has version 2"));
}

TEST_F(MattermostTest, FileWithoutAPostIsReported) {
  ASSERT_EQ(read_records(post(R"("create_at": 1, "message": "no file")")), "");
  EXPECT_EQ(reported(Reason::unattached_file), Subjects({{"data/2024/plan.txt", 1}}));
}

TEST_F(MattermostTest, RepliesThatAreNotAListAreAnError) {
  EXPECT_EQ(read_records(post(R"("create_at": 1, "message": "a", "replies": {"message": "b"})")),
            R"(import.jsonl, line 7: "replies" must be a JSON array)");
}

TEST_F(MattermostTest, EmojiWithASkinToneIsConvertedWithoutChangingAKey) {
  ASSERT_EQ(read_records(post(R"("create_at": 1, "message": ":+1_medium_skin_tone: `:+1_dark_skin_tone:`",
                                 "attachments": [{"path": "lost.txt"}])") +
                         post(R"("create_at": 1, "message": ":+1_medium_skin_tone:")")),
            "");
  EXPECT_EQ(transcript(),
            Texts({"ann: 👍🏽 `:+1_dark_skin_tone:`\n(The file lost.txt was not imported.)", "ann: 👍🏽"}));
  EXPECT_EQ(messages_.at(1).key, fmt::format("1:ann#{:08x}", base::crc32c("ann\n\n:+1_medium_skin_tone:")));
}

TEST_F(MattermostTest, AttachmentsHoldMarkdown) {
  ASSERT_EQ(read_records(post(R"json("create_at": 1, "props": {"attachments": [
      {"pretext": "*New* :tada: in ~town", "color": "good", "title": "Build", "fallback": "summary",
       "text": "[PR 12](https://a.example/12)", "footer": "ci",
       "fields": [{"title": "State", "value": "**ok**"}, {"title": "Count", "value": 3},
                  {"title": "Steps", "value": "- a\n- b"}, null]},
      {"color": "danger", "text": "## Failed"}, {"fallback": "only this"}, 5]})json")),
            "");
  EXPECT_EQ(
      messages_.at(0).text,
      "*New* 🎉 in #Town\n🟢 **Build**\n[PR 12](https://a.example/12)\n**State:** **ok**\n**Count:** 3\n"
      "**Steps:**\n- a\n- b\n*ci*\n\n🔴\n## Failed\n\nonly this");
}

// Earlier releases read attachments as Slack's mrkdwn, in which "*b*" is bold, and built keys from the
// result.
TEST_F(MattermostTest, MarkdownOfAnAttachmentChangesNoKey) {
  ASSERT_EQ(read_records(post(R"("create_at": 1, "message": "a")") +
                         post(R"("create_at": 1, "props": {"attachments": [{"text": "*b*"}]})")),
            "");
  EXPECT_EQ(messages_.at(1).text, "*b*");
  EXPECT_EQ(messages_.at(1).key, fmt::format("1:ann#{:08x}", base::crc32c("ann\n\n**b**")));
}

}  // namespace
}  // namespace parley::importer
