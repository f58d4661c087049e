// Tests where the writer puts an export's contents, and that it adds everything exactly once.
#include "base/hex.h"
#include "tests/importer/import_scene.h"
#include "tests/support/test_environment.h"

namespace parley::importer {
namespace {

using ::testing::HasSubstr;

struct Writer : ::testing::Test, ImportScene {};

TEST(WriterWithFaults, EveryMessageArrivesOnceAndInOrder) {
  const std::uint64_t first_seed = parley::testing::number_from_environment("PARLEY_SEED", 1);
  for (std::uint64_t seed = first_seed; seed < first_seed + 25 && !HasFailure(); ++seed) {
    SCOPED_TRACE("PARLEY_SEED=" + std::to_string(seed));
    ImportScene scene;
    Texts posts;
    Texts expected;
    for (int second = 1; second <= 30; ++second) {
      posts.push_back(slack_post(second, second % 3 == 0 ? R"(, "thread_ts": "1")" : ""));
      expected.push_back(fmt::format("m{}", second));
    }
    scene.set_posts("general", posts);
    scene.set_posts("D1", posts);
    scene.destination.faults.emplace(seed);
    for (int runs = 0; !scene.run().empty(); ++runs) {
      ASSERT_LT(runs, 100);
    }
    scene.destination.apply_delayed_commands();
    const auto hash = scene.harness.machine().hash();
    scene.harness.crash_and_reopen();
    scene.harness.replay();
    EXPECT_EQ(scene.harness.machine().hash(), hash);
    EXPECT_EQ(scene.harness.machine().rehash_some(100'000), chat::RehashStatus::agrees);
    EXPECT_EQ(scene.texts("general"), expected);
    EXPECT_EQ(scene.texts("@bob"), expected);
    EXPECT_EQ(scene.messages("general").at(0).details->thread->reply_count, 10U);
    EXPECT_EQ(scene.room("general").room.member_count, 3U);
    EXPECT_THAT(scene.harness.read().import_locks().value(), ::testing::IsEmpty());
  }
}

TEST_F(Writer, BatchesThatOverlapAFaultAreStoredAndCountedOnce) {
  Texts posts;
  Texts expected;
  for (int second = 1; second <= 150; ++second) {
    // About 30 messages of this size fill a batch.
    expected.push_back(fmt::format("{:x<15000}", second));
    posts.push_back(fmt::format(R"({{"user": "U2", "ts": "{}", "text": "{}"}})", second, expected.back()));
  }
  for (unsigned seed = 1; seed <= 3; ++seed) {
    ImportScene scene;
    scene.set_posts("general", posts);
    scene.destination.faults.emplace(seed);
    scene.destination.may_crash = false;
    ASSERT_EQ(scene.run(), "") << "seed " << seed;
    EXPECT_EQ(scene.counts.messages, expected.size()) << "seed " << seed;
    EXPECT_TRUE(scene.texts("general") == expected) << "seed " << seed;
  }
}

TEST_F(Writer, RepeatedImportWritesNothingAndRestoresNothingThatPeopleRemoved) {
  set_posts("D1", {slack_post(1)});
  ASSERT_EQ(run(), "");
  const chat::MessageId message = messages("@bob").at(0).id;
  harness.delete_messages(ann, {message});
  harness.delete_messages(bob, {message});
  harness.apply_as<chat::JoinOrLeave>(ann, room("general").id, false);
  const chat::Position before = harness.position();
  ASSERT_EQ(run(), "");
  EXPECT_EQ(harness.position(), before);
  EXPECT_EQ(counts.known_messages, 1U);
}

TEST_F(Writer, LaterExportContinuesAnUnusedRoomAndReportsChangesToOldMessages) {
  set_posts("general", {slack_post(1)});
  ASSERT_EQ(run(), "");
  set_posts("general", {slack_post(1, R"(, "edited": {"ts": "5"})"), slack_post(2, R"(, "thread_ts": "1")")});
  ASSERT_EQ(run(), "");
  ASSERT_EQ(texts("general"), (Texts{"m1", "m2"}));
  EXPECT_EQ(messages("general")[1].details->thread_id, messages("general")[0].id);
  EXPECT_EQ(reported(Reason::changed_since_import), (Subjects{{"a message in #general", 1}}));
}

TEST_F(Writer, HistoryOfARoomInUseGoesToOneArchive) {
  set_posts("general", {slack_post(1)});
  ASSERT_EQ(run(), "");
  harness.send_to_room(ann, room("general").id, "live");
  set_posts("general", {slack_post(1), slack_post(2, R"(, "thread_ts": "1")")});
  ASSERT_EQ(run(), "");
  EXPECT_EQ(reported(Reason::history_archived), (Subjects{{"#general -> #general (history)", 1}}));
  EXPECT_EQ(reported(Reason::reply_without_thread), (Subjects{{"#general", 1}}));
  set_posts("general", {slack_post(1), slack_post(2), slack_post(3)});
  ASSERT_EQ(run(), "");
  EXPECT_EQ(texts("general"), (Texts{"m1", "live"}));
  EXPECT_EQ(texts("general (history)"), (Texts{"m2", "m3"}));
  EXPECT_TRUE(room("general (history)").room.is_archived);
  EXPECT_EQ(room("general (history)").room.member_count, 3U);
}

TEST_F(Writer, OlderExportNeverPutsOldMessagesAfterNewerOnes) {
  set_posts("general", {slack_post(5)});
  ASSERT_EQ(run(), "");
  set_posts("general", {slack_post(1), slack_post(5)});
  ASSERT_EQ(run(), "");
  EXPECT_EQ(texts("general"), Texts{"m5"});
  EXPECT_EQ(texts("general (history)"), Texts{"m1"});
}

TEST_F(Writer, DirectMessageJustBeforeTheLockSendsTheHistoryToAPrivateArchive) {
  set_posts("D1", {slack_post(1)});
  destination.before_proposal = [this](const chat::Command& command) {
    if (const auto* const lock = std::get_if<chat::LockForImport>(&command);
        lock != nullptr && !lock->accounts.empty()) {
      harness.send(ann, bob, "live");
    }
    return true;
  };
  ASSERT_EQ(run(), "");
  EXPECT_EQ(texts("@bob"), Texts{"live"});
  EXPECT_EQ(texts("ann + bob (history)"), Texts{"m1"});
  EXPECT_TRUE(room("ann + bob (history)").room.by_invitation);
  EXPECT_EQ(room("ann + bob (history)").room.member_count, 2U);
}

TEST_F(Writer, OnlyPublicHistoryGoesIntoAnEmptyRoomOfTheSameName) {
  harness.apply_as<chat::JoinOrLeave>(bob, create_room(ann, "general"), true);
  create_room(ann, "salaries");
  files["groups.json"] = R"([{"id": "G1", "name": "salaries", "members": ["U2"]}])";
  set_posts("general", {slack_post(1)});
  set_posts("salaries", {slack_post(2)});
  ASSERT_EQ(run(), "");
  EXPECT_EQ(texts("general"), Texts{"m1"});
  EXPECT_TRUE(harness.read().room(bob.id, {}, "general").value().membership->is_owner);
  EXPECT_EQ(texts("salaries"), Texts());
  EXPECT_TRUE(room("salaries (history)").id.is_none());
  EXPECT_EQ(harness.read().room(bob.id, {}, "salaries (history)").value().last_message.text, "m2");
}

TEST_F(Writer, ChannelThatBecamePrivateDoesNotContinueInItsPublicRoom) {
  ASSERT_EQ(run(), "");
  files["groups.json"] = std::exchange(files["channels.json"], "[]");
  set_posts("general", {slack_post(1)});
  ASSERT_EQ(run(), "");
  EXPECT_EQ(texts("general"), Texts());
  EXPECT_TRUE(room("general (history)").room.by_invitation);
}

TEST_F(Writer, PrivateHistoryReachesOnlyTheMembersInItsOwnExport) {
  files["groups.json"] = R"([{"id": "G1", "name": "hr", "members": ["U1", "U2"]}])";
  set_posts("hr", {slack_post(1)});
  ASSERT_EQ(run(), "");
  const FileContents older = files;
  files["groups.json"] = R"([{"id": "G1", "name": "hr", "members": ["U2"]}])";
  set_posts("hr", {slack_post(1), slack_post(2)});
  ASSERT_EQ(run(), "");
  EXPECT_EQ(texts("hr"), Texts{"m1"});
  EXPECT_EQ(harness.read().room(bob.id, {}, "hr (history)").value().last_message.text, "m2");
  files = older;
  ASSERT_EQ(run(), "");
  EXPECT_TRUE(room("hr (history)").id.is_none());
  EXPECT_EQ(reported(Reason::members_not_added), (Subjects{{"ann in #hr", 1}}));
}

TEST_F(Writer, OlderExportAddsNobodyToAPrivateArchiveWithLaterMessages) {
  files["groups.json"] = R"([{"id": "G1", "name": "hr", "members": ["U1"]}])";
  set_posts("hr", {slack_post(1)});
  ASSERT_EQ(run(), "");
  const FileContents older = files;
  files["groups.json"] = R"([{"id": "G1", "name": "hr", "members": ["U2"]}])";
  set_posts("hr", {slack_post(1), slack_post(2)});
  ASSERT_EQ(run(), "");
  files = older;
  ASSERT_EQ(run(), "");
  EXPECT_TRUE(room("hr (history)").id.is_none());
  EXPECT_EQ(reported(Reason::members_not_added), (Subjects{{"ann in #hr", 1}}));
}

// Returns a Parley export of the room "hr", which hides its past. Bob has written all messages. If ann is a
// member, she sees those after the id 50.
FileContents export_with_hidden_past(bool has_ann, const std::vector<int>& message_ids) {
  FileContents files = {
      {"parley-export.json", R"({"version": 1, "people": 2, "conversations": 1})"},
      {"people.jsonl", R"({"id": "1", "name": "ann", "status": "active"}
                          {"id": "2", "name": "bob", "status": "active"})"},
      {"conversations.jsonl", fmt::format(R"({{"id": "3", "kind": "public", "name": "hr", "hidesPast": true,
                                              "members": [{{"personId": "2"}}{}]}})",
                                          has_ann ? R"(, {"personId": "1", "visibleAfter": "50"})" : "")}};
  for (const int id : message_ids) {
    files["messages.jsonl"] += fmt::format(R"({{"id": "{0}", "conversationId": "3", "authorId": "2", )"
                                           R"("text": "m{0}", "sentAt": "2026-01-31T09:30:00.000Z"}})"
                                           "\n",
                                           id);
  }
  return files;
}

TEST_F(Writer, HiddenPastStaysHiddenIfTheSourceHasErasedItSinceAnEarlierImport) {
  files = export_with_hidden_past(false, {10, 20});
  ASSERT_EQ(run(), "");
  files = export_with_hidden_past(true, {60});
  ASSERT_EQ(run(), "");
  EXPECT_EQ(texts("hr"), Texts{"m60"});
}

TEST_F(Writer, HiddenPastStaysHiddenIfAnOlderExportAddsItLater) {
  files = export_with_hidden_past(false, {60});
  ASSERT_EQ(run(), "");
  files = export_with_hidden_past(true, {10, 20, 60, 70});
  ASSERT_EQ(run(), "");
  EXPECT_EQ(texts("hr"), Texts{"m70"});
}

TEST_F(Writer, PrivateRoomThatEveryoneHasLeftIsNotRevived) {
  files["groups.json"] = R"([{"id": "G1", "name": "hr", "members": ["U1"]}])";
  ASSERT_EQ(run(), "");
  harness.apply_as<chat::JoinOrLeave>(ann, room("hr").id, false);
  set_posts("hr", {slack_post(1)});
  ASSERT_EQ(run(), "");
  EXPECT_EQ(texts("hr (history)"), Texts{"m1"});
}

TEST_F(Writer, ExportOfADateRangeContinuesTheThreadsOfAnEarlierImport) {
  set_posts("general", {slack_post(1)});
  ASSERT_EQ(run(), "");
  set_posts("general", {slack_post(3, R"(, "thread_ts": "1")"), slack_post(4, R"(, "thread_ts": "2")")});
  ASSERT_EQ(run(), "");
  EXPECT_EQ(harness.messages(ann, {.thread = messages("general").at(0).id}).size(), 1U);
  EXPECT_EQ(reported(Reason::reply_without_thread), (Subjects{{"#general", 1}}));
}

TEST_F(Writer, MattermostUserIsRecognizedByEmailAndNotByName) {
  const auto import_note_of = [this](const char* name, const char* email) {
    files = {{"import.jsonl", fmt::format(R"({{"type": "version", "version": 1}}
        {{"type": "user", "user": {{"username": "{0}", "email": "{1}"}}}}
        {{"type": "direct_post",
          "direct_post": {{"channel_members": ["{0}"], "user": "{0}", "create_at": 1, "message": "note"}}}})",
                                          name, email)}};
    EXPECT_EQ(run(), "");
    return counts.people + counts.messages;
  };
  EXPECT_EQ(import_note_of("alex", "a@example.org"), 2U);
  EXPECT_EQ(import_note_of("renamed", "A@example.org"), 0U);
  EXPECT_EQ(import_note_of("alex", "b@example.org"), 2U);
}

TEST_F(Writer, EqualNameWithoutALinkGivesNoAccess) {
  links.erase("ann");
  set_posts("D1", {slack_post(1, R"(, "text": "<@U1>")")});
  ASSERT_EQ(run(), "");
  EXPECT_EQ(texts("@bob"), Texts());
  EXPECT_EQ(harness.messages(bob, {.peer = "ann-2"}).at(0).body, "@ann-2");
  EXPECT_FALSE(harness.read().credentials("ann-2").value());
}

TEST(WriterWithLinks, UnlistedPersonCanBeLinkedByIdOrByProfileName) {
  for (const char* user : {"u9", "guest"}) {
    SCOPED_TRACE(user);
    ImportScene scene;
    scene.harness.create_account("dee");
    scene.links[user] = "dee";
    scene.set_posts("general", {slack_post(1, R"(, "user": "U9", "user_profile": {"name": "guest"})")});
    ASSERT_EQ(scene.run(), "");
    EXPECT_EQ(scene.messages("general").at(0).sender_name, "dee");
  }
}

TEST_F(Writer, ThirdPartyInADirectConversationKeepsItsAuthorship) {
  set_posts("D1", {slack_post(1), slack_post(2, R"(, "user": null, "bot_id": "B1", "username": "giphy")")});
  ASSERT_EQ(run(), "");
  EXPECT_EQ(texts("@bob"), Texts{"m1"});
  EXPECT_EQ(messages("ann + bob (other authors)").at(0).sender_name, "giphy-bot");
}

TEST_F(Writer, BotGetsNoDisplayName) {
  set_posts("general", {slack_post(1, R"(, "user": null, "bot_id": "B1", "username": "Ann Lee")")});
  ASSERT_EQ(run(), "");
  const chat::Profile bot = harness.read().profiles({messages("general").at(0).sender}).value().at(0);
  EXPECT_TRUE(bot.is_bot);
  EXPECT_EQ(bot.display_name, "");
}

TEST_F(Writer, DeletedAccountIsNotCreatedAgainAndReceivesNothing) {
  ASSERT_EQ(run(), "");
  ASSERT_EQ(harness.delete_account(bob).verdict, chat::Verdict::done);
  set_posts("D1", {slack_post(1, R"(, "user": "U1")"), slack_post(2)});
  ASSERT_EQ(run(), "");
  EXPECT_FALSE(harness.read().account("bob"));
  EXPECT_EQ(counts.messages, 1U);
  EXPECT_EQ(reported(Reason::deleted_recipient), (Subjects{{"ann + bob", 1}}));
}

TEST_F(Writer, UserWhoseAccountWasDeletedCannotBeLinkedToANewAccountOfTheSameName) {
  ASSERT_EQ(run(), "");
  ASSERT_EQ(harness.delete_account(bob).verdict, chat::Verdict::done);
  bob = harness.create_account("bob");
  History history;
  Accounts accounts(destination, "test", links);
  ASSERT_TRUE(accounts.attach_to(history.directory()));
  ASSERT_TRUE(read_export(memory_archive(files), history));
  const Status checked = accounts.check_links();
  ASSERT_FALSE(checked);
  EXPECT_THAT(checked.error(), HasSubstr("an account that has since been deleted"));
}

TEST_F(Writer, LaterExportBringsNoErasedPersonOrDeletedRoomBack) {
  set_posts("general", {slack_post(1)});
  ASSERT_EQ(run(), "");
  harness.apply_as<chat::EraseAccount>(ann, chat::Origin{}, chat::AccountRef{"bob"}, true);
  harness.sweep_all();
  set_posts("general", {slack_post(1), slack_post(2),
                        slack_post(3, R"(, "user": "U1", "reactions": [{"name": "+1", "users": ["U2"]}])")});
  ASSERT_EQ(run(), "");
  EXPECT_EQ(texts("general"), Texts{"m3"});
  EXPECT_EQ(reported(Reason::erased_content), (Subjects{{"#general", 2}}));

  harness.apply_as<chat::DeleteRoom>(ann, chat::Origin{}, room("general").id);
  harness.sweep_all();
  set_posts("general", {slack_post(4, R"(, "user": "U1")")});
  ASSERT_EQ(run(), "");
  EXPECT_EQ(reported(Reason::erased_content), (Subjects{{"#general", 1}}));
  for (const std::string& text : Texts{"general", "bob", base::to_hex(std::string("\n0\nC1"))}) {
    EXPECT_FALSE(harness.dump_state().contains(text)) << text;
  }
}

TEST_F(Writer, PinsAndBotsBeyondTheChatsLimitsAreReported) {
  Texts posts;
  for (int second = 1; second <= 101; ++second) {
    posts.push_back(
        slack_post(second, fmt::format(R"(, "user": null, "bot_id": "B{}", "pinned_to": ["C1"])", second)));
  }
  set_posts("general", posts);
  ASSERT_EQ(run(), "");
  EXPECT_EQ(reported(Reason::bot_made_account), (Subjects{{"b101-bot", 1}}));
  set_posts("general", {slack_post(200, R"(, "pinned_to": ["C1"])"), slack_post(201)});
  ASSERT_EQ(run(), "");
  EXPECT_EQ(counts.messages, 2U);
  EXPECT_EQ(reported(Reason::too_many_pins), (Subjects{{"#general", 1}}));
}

TEST_F(Writer, PersonInTooManyRoomsIsLeftOutWithoutTheOthers) {
  for (std::size_t number = 0; number < base::kMaxRoomsPerAccount; ++number) {
    create_room(bob, std::to_string(number));
  }
  ASSERT_EQ(run(), "");
  EXPECT_EQ(room("general").room.member_count, 2U);
  EXPECT_EQ(reported(Reason::too_many_members), (Subjects{{"bob in #general", 1}}));
}

TEST_F(Writer, ConversationsAreListedByTheirLastMessageInTheSource) {
  files["dms.json"] = R"([{"id": "D1", "members": ["U1", "U2"]}, {"id": "D2", "members": ["U1", "U3"]}])";
  set_posts("D1", {slack_post(1), slack_post(9)});
  set_posts("D2", {slack_post(5, R"(, "user": "U3")")});
  ASSERT_EQ(run(), "");
  EXPECT_EQ(harness.read().conversations(ann.id, {}).value().items.at(0).peer_name, "bob");
}

struct Download : Writer {
  Download() {
    set_posts("general", {slack_post(1, R"(, "files": [{"id": "F1", "name": "plan", "size": 300000,
        "url_private": "https://files.slack.com/plan?t=xoxe-secret"}])")});
  }
};

TEST_F(Download, FailureStopsTheImportAndTheNextRunFetchesTheFileOnce) {
  slack.response = outbound::Response{200, {{"content-type", "text/html"}}, "Sign in"};
  EXPECT_THAT(run(), ::testing::AllOf(HasSubstr("cannot download plan"), HasSubstr("SLACK_TOKEN"),
                                      ::testing::Not(HasSubstr("xoxe"))));
  file_options.slack_token = "xoxp-secret";
  slack.response = outbound::Response{200, {}, std::string(299'999, 'a') + "z"};
  ASSERT_EQ(run(), "");
  ASSERT_EQ(run(), "");
  ASSERT_EQ(slack.requests.size(), 2U);
  EXPECT_EQ(slack.requests[1].headers, (outbound::Headers{{"Authorization", "Bearer xoxp-secret"}}));
  EXPECT_TRUE(destination.contents[messages("general").at(0).details->files.at(0).id] ==
              slack.response->body);
  for (const chat::testing::Entry& entry : harness.log()) {
    EXPECT_FALSE(entry.command.contains("xox"));
  }
}

TEST_F(Download, RefusedAddressIsExplainedWithoutTheSettingsOfANode) {
  slack.response = std::unexpected(
      outbound::Failure{outbound::FailureKind::address_refused, "use the setting outgoing-allow"});
  EXPECT_THAT(run(), ::testing::AllOf(HasSubstr("only from public addresses"),
                                      ::testing::Not(HasSubstr("outgoing-allow"))));
}

TEST_F(Download, FileThatSlackHasDeletedBecomesANote) {
  slack.response = outbound::Response{.status = 404};
  ASSERT_EQ(run(), "");
  EXPECT_EQ(texts("general"), Texts{"m1\n(The file plan was not imported.)"});
}

TEST_F(Download, OptionalDownloadIsRetriedAndThenReported) {
  file_options.downloads = Downloads::optional;
  slack.response = outbound::Response{.status = 503};
  ASSERT_EQ(run(), "");
  EXPECT_EQ(slack.requests.size(), 3U);
  EXPECT_EQ(reported(Reason::download_skipped), (Subjects{{"plan", 1}}));
}

TEST_F(Download, RateLimitedDownloadIsRetried) {
  slack.response = outbound::Response{429, {{"retry-after", "1"}}, ""};
  EXPECT_THAT(run(), HasSubstr("HTTP status 429"));
  EXPECT_EQ(slack.requests.size(), 3U);
}

TEST_F(Writer, LaterExportDoesNotGiveAnIntegrationsBotThePostsOfAnotherName) {
  const auto post_as = [](int second, const std::string& name) {
    return slack_post(second, fmt::format(R"(, "user": "", "bot_id": "B1", "username": "{}")", name));
  };
  set_posts("general", {post_as(1, "Dan")});
  ASSERT_EQ(run(), "");
  set_posts("general", {post_as(1, "Dan"), post_as(2, "Dan")});
  ASSERT_EQ(run(), "");
  EXPECT_EQ(counts.bots + counts.people, 0U);
  set_posts("general", {post_as(3, "Eve")});
  ASSERT_EQ(run(), "");
  EXPECT_EQ(counts.bots, 0U) << "a further name does not count towards the limit on bots";
  EXPECT_EQ(counts.disabled_people, 1U);
  ASSERT_EQ(texts("general"), Texts({"m1", "m2", "m3"}));
  const std::vector<chat::Message> posts = messages("general");
  EXPECT_EQ(posts[1].sender, posts[0].sender);
  EXPECT_NE(posts[2].sender, posts[0].sender);
}

}  // namespace
}  // namespace parley::importer
