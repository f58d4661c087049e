// Tests how the chat treats imported messages, during the import and afterwards.
#include "chat/search/search_index.h"
#include "tests/chat/delivery/delivery_setup.h"
#include "tests/importer/import_scene.h"

namespace parley::importer {
namespace {

using chat::Verdict;

struct ImportedHistory : ::testing::Test, ImportScene {
  // The low limit makes unlocking a room of three members take several commands.
  ImportedHistory() : ImportScene({.max_rows_per_command = 1}) {}
};

bool is_sent_event(const chat::SharedEvent& event) {
  return std::holds_alternative<chat::MessageSent>(event->payload);
}

TEST_F(ImportedHistory, NotifiesNobodyAndLeavesNothingUnread) {
  ASSERT_EQ(run(), "");
  chat::testing::DeliverySetup setup(harness, ann);
  setup.subscribe(ann);
  setup.create_hook(
      {.kind = chat::HookKind::outgoing, .bot = setup.create_bot("a-bot", room("general").id).id});
  const Texts posts = {slack_post(1, R"(, "user": "U1")"), slack_post(2, R"(, "text": "<@U1> <!channel>")"),
                       slack_post(3, R"(, "thread_ts": "1")"), slack_post(4, R"(, "user": "U3")")};
  set_posts("general", posts);
  set_posts("D1", {slack_post(5)});
  run_until<chat::UnlockAfterImport>();
  EXPECT_EQ(room("general").unread_count, 0U);
  ASSERT_EQ(run(), "");

  EXPECT_EQ(messages("general").at(1).details->mentioned, std::vector{ann.id});
  chat::Reader& reader = harness.read();
  for (const chat::AccountId account : {ann.id, bob.id}) {
    const chat::RoomView view = reader.room(account, {}, "general").value();
    EXPECT_EQ(view.unread_count + view.mention_count + view.activity_count, 0U);
  }
  EXPECT_EQ(reader.unread_counts(ann.id, {}).value().total, 0U);
  EXPECT_EQ(reader.scan({}).value().notices.size(), 0U);
  EXPECT_EQ(reader.scan({}).value().through, reader.applied());
  const auto replayed = reader.account_events_after(ann.id, {}, 100).value().value();
  for (const auto& events :
       {harness.events, replayed, reader.events_between({}, reader.applied(), 100).value().value().events}) {
    EXPECT_EQ(std::ranges::count_if(events, is_sent_event), 0);
    EXPECT_EQ(std::get<chat::PersonalChange>(events.back()->payload).kind,
              chat::PersonalChangeKind::history_imported);
  }

  setup.send(bob, {.room = room("general").id, .thread = messages("general").at(0).id});
  EXPECT_EQ(room("general").activity_count, 1U) << "a new reply notifies the author of the imported message";
  EXPECT_EQ(harness.read().scan({}).value().notices.size(), 2U);
  EXPECT_EQ(std::ranges::count_if(harness.read().account_events_after(ann.id, {}, 100).value().value(),
                                  is_sent_event),
            1);
}

TEST_F(ImportedHistory, ConversationIsReadOnlyUntilItsImportEnds) {
  const chat::RoomId general = create_room(ann, "general");
  set_posts("general", {slack_post(1)});
  run_until<chat::ImportMembers>();
  EXPECT_EQ(harness.send_to_room(ann, general, "early").verdict, Verdict::being_imported);
  EXPECT_EQ(harness.apply_as<chat::JoinOrLeave>(bob, general, true).verdict, Verdict::being_imported);
  EXPECT_EQ(harness.apply_as<chat::ChangeMessage>(ann, messages("general").at(0).id, chat::MessageChange::pin)
                .verdict,
            Verdict::being_imported);
  set_posts("D1", {slack_post(2)});
  run_until<chat::ImportMessage>();
  EXPECT_EQ(harness.send_to_room(ann, general, "now").verdict, Verdict::done);
  EXPECT_EQ(harness.try_send(ann, "bob").verdict, Verdict::being_imported);
  ASSERT_EQ(run(), "");
  EXPECT_EQ(harness.try_send(ann, "bob").verdict, Verdict::done);
}

TEST_F(ImportedHistory, EachKeyIsImportedOnceInAnyOrderAndAcrossRestarts) {
  const chat::RoomId general = create_room(ann, "general");
  set_posts("general", {slack_post(1)});
  run_until<chat::ImportMessage>();
  const auto import_keys = [&](const Texts& keys) {
    for (const std::string& key : keys) {
      const chat::ImportMessage command{.key = key,
                                        .scope = general,
                                        .conversation = general,
                                        .sender = bob.id,
                                        .sent_at_unix_ms = 1'000,
                                        .body = key};
      EXPECT_EQ(harness.apply(command).verdict, Verdict::done);
    }
  };
  import_keys({"m", "é", "a", "é", "z", "m", "é"});
  EXPECT_EQ(texts("general"), (Texts{"m", "é", "a", "z"}));
  harness.crash_and_reopen();
  import_keys({"b", "z", "é", "a"});
  EXPECT_EQ(texts("general"), (Texts{"m", "é", "a", "z", "b"}));
}

TEST_F(ImportedHistory, CanBeReactedToAndRetracted) {
  set_posts("general",
            {slack_post(1, R"(, "text": "<@U1>", "reactions": [{"name": "+1", "users": ["U1", "U3"]}])")});
  ASSERT_EQ(run(), "");
  const chat::MessageId id = messages("general").at(0).id;
  harness.apply_as<chat::ChangeMessage>(bob, id, chat::MessageChange::react, "👍");
  harness.apply_as<chat::ChangeMessage>(ann, id, chat::MessageChange::unreact, "👍");
  EXPECT_EQ(messages("general").at(0).details->reactions.at(0).names, (Texts{"cy", "bob"}));
  harness.apply_as<chat::ChangeMessage>(bob, id, chat::MessageChange::retract);
  EXPECT_EQ(texts("general"), Texts{"(message deleted)"});
  EXPECT_EQ(harness.machine().rehash_some(100'000), chat::RehashStatus::agrees);
}

TEST_F(ImportedHistory, SearchByDateUsesTheOriginalTimes) {
  const std::int64_t now_ms = harness.timestamp().wall_unix_ms;
  harness.send_to_room(bob, create_room(bob, "lobby"), "before");
  set_posts("general", {slack_post(1), slack_post(5)});
  set_posts("D1", {slack_post(2), slack_post(6)});
  ASSERT_EQ(run(), "");
  harness.timestamp().wall_unix_ms += 1'000;
  harness.send(bob, ann, "after");
  chat::SearchIndex index("");
  chat::Reader& reader = harness.read();
  while (index.advance(reader).value() != chat::SearchIndex::Progress::complete) {
  }
  const auto found_between = [&](std::optional<std::int64_t> since_ms,
                                 std::optional<std::int64_t> before_ms) {
    chat::SearchQuery query{.from = "bob"};
    query.since_unix_ms = since_ms;
    query.before_unix_ms = before_ms;
    const auto page = index.find(reader, bob.id, query, {});
    Texts bodies;
    for (const chat::SearchHit& hit : page.value().items) {
      bodies.push_back(hit.message.body);
    }
    return bodies;
  };
  EXPECT_EQ(found_between({}, 3'000), (Texts{"m2", "m1"}));
  EXPECT_EQ(found_between(2'000, 6'000), (Texts{"m2", "m5"}));
  EXPECT_EQ(found_between(now_ms, {}), (Texts{"after", "before"}));
  EXPECT_EQ(found_between(now_ms + 1, {}), Texts{"after"});
}

}  // namespace
}  // namespace parley::importer
