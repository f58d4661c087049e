// Tests the queries that decide which pushes and calls to hooks are due: the scan, and the check before each
// attempt. scan_model_test.cc tests the scan's rules in combination.
#include <gmock/gmock.h>

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/chat/delivery/delivery_setup.h"
#include "tests/chat/statement_tracer.h"
#include "tests/support/notification_examples.h"

namespace parley::chat {
namespace {

class DeliveryQueriesTest : public ::testing::Test {
 public:
  using User = testing::User;
  using Ids = std::vector<MessageId>;

  DeliveryQueriesTest() {
    harness.apply(RaiseFormat{StateFormat::v7_integrations});
    room = create_room("general");
    phone = setup.subscribe(bob);
    start = harness.position();
  }

  // Creates a room with Ann, Bob and Cat.
  RoomId create_room(const std::string& name) {
    const RoomId id(harness.apply_as<CreateRoom>(ann, NormalizedName{name, name}).position.value());
    harness.apply_as<ChangeMembers>(ann, id, MemberChange::add, std::vector{bob.id, cat.id});
    return id;
  }
  // Sends to `room`, unless the command names a recipient or another room.
  MessageId post(const User& user, SendMessage message = {}) {
    message.room = message.room.is_none() && message.recipient.empty() ? room : message.room;
    return setup.send(user, std::move(message));
  }
  MessageId mention_bob() { return post(ann, {.mentions = Mentions{.names = {"bob"}}}); }
  MessageId write_to_bob() { return post(ann, {.recipient = "bob"}); }
  void edit(MessageId id, const std::string& text, Mentions mentions = {}) {
    EXPECT_EQ(
        harness.apply_as<ChangeMessage>(ann, id, MessageChange::edit, text, std::move(mentions)).verdict,
        Verdict::done);
  }
  void retract(MessageId id) { harness.apply_as<ChangeMessage>(ann, id, MessageChange::retract); }
  void set_bobs_level(ConversationId conversation, NotificationLevel level) {
    harness.apply_as<SetConversationPreference>(bob, conversation, level);
  }

  ScanResult scan(const ScanRequest& request) { return harness.read().scan(request).value(); }
  // The next two functions scan everything after `start`.
  std::vector<Notice> bobs_notices() {
    std::vector<Notice> notices;
    for (const AddressedNotice& addressed : scan({.after = start}).notices) {
      if (addressed.account == bob.id) {
        notices.push_back(addressed.notice);
      }
    }
    return notices;
  }
  Ids calls_of(HookId hook) {
    Ids ids;
    for (const AddressedNotice& addressed : scan({.after = start}).notices) {
      if (addressed.hook == hook) {
        ids.push_back(addressed.notice.newest.front());
      }
    }
    return ids;
  }
  std::optional<DuePush> due_push(const std::vector<Notice>& notices) {
    EXPECT_FALSE(notices.empty());
    return harness.read().due_push(phone, notices).value();
  }
  // Returns the message that a push for these notices would show, or none.
  MessageId pushed_message(const std::vector<Notice>& notices) {
    const auto push = due_push(notices);
    return push ? push->message.id : MessageId();
  }
  bool is_call_due(HookId hook, MessageId id) {
    return harness.read().due_call(hook, id).value().has_value();
  }

  testing::StatementTracer tracer;
  // With this limit, every @all in `room` causes a deferred change.
  testing::ChatHarness harness{FormatLimits{.max_members_notified_at_once = 2}};
  User ann = harness.create_account("ann");
  User bob = harness.create_account("bob");
  User cat = harness.create_account("cat");
  testing::DeliverySetup setup{harness, ann};
  RoomId room;
  SubscriptionId phone;  // Bob's subscription.
  Position start;
};

TEST(DeliveryQueriesBeforeFormat7, ScanCoversEverythingAndFindsNothing) {
  testing::ChatHarness harness;
  const testing::User ann = harness.create_account("ann");
  const MessageId id = harness.send(ann, harness.create_account("bob"));
  Reader& reader = harness.read();
  const ScanResult result = reader.scan({}).value();
  EXPECT_EQ(result.through, harness.position());
  EXPECT_EQ(result.message_count, 0U);
  EXPECT_EQ(result.receivers, std::vector<Receiver>());
  EXPECT_FALSE(reader.due_push(SubscriptionId(1), {}).value().has_value());
  EXPECT_FALSE(reader.due_call(HookId(1), id).value().has_value());
}

TEST_F(DeliveryQueriesTest, ReceiversAreListedOnlyWhenTheyHaveChanged) {
  const User bot = setup.create_bot("ci-bot", room);
  const HookId hook = setup.create_hook({.kind = HookKind::outgoing, .bot = bot.id});
  setup.create_hook({.kind = HookKind::incoming, .bot = bot.id, .room = room});
  const Receiver bobs_phone{phone, Position(phone.value()), ReceiverKind::push, bob.id,
                            "https://push.example.org"};
  const Receiver outgoing{hook, Position(hook.value()), ReceiverKind::hook, bot.id,
                          "https://hooks.example.org"};
  const ScanResult first = scan({});
  EXPECT_EQ(first.receivers, (std::vector{bobs_phone, outgoing}));
  EXPECT_FALSE(scan({.known_receivers_version = first.receivers_version}).receivers.has_value());

  setup.administer<DeleteBot>(bot.id);
  const ScanResult second = scan({.known_receivers_version = first.receivers_version});
  EXPECT_EQ(second.receivers, std::vector{bobs_phone});
  harness.apply_as<LogOut>(bob);
  EXPECT_EQ(scan({.known_receivers_version = second.receivers_version}).receivers, std::vector<Receiver>());
}

TEST_F(DeliveryQueriesTest, ScanEndsAtEachOfItsLimits) {
  const MessageId first = write_to_bob();
  harness.apply(Tick{});
  const MessageId second = write_to_bob();
  harness.timestamp().wall_unix_ms += ScanLimits().max_time_span_ms + 1;
  const MessageId third = write_to_bob();
  const auto end_of = [&](const ScanRequest& request) { return scan(request).through.value(); };
  EXPECT_EQ(end_of({.after = start, .limits = {.max_messages = 1}}), second.value() - 1);
  EXPECT_EQ(end_of({.after = start, .limits = {.max_pairs = 0}}), second.value() - 1);
  EXPECT_EQ(end_of({.after = start}), third.value() - 1);
  EXPECT_EQ(end_of({.after = start, .until = Position(first.value())}), first.value());
  EXPECT_EQ(end_of({.after = Position(second.value()), .until = Position(9'999)}), third.value());
  EXPECT_EQ(end_of({.after = Position(9'999)}), 9'999U);
}

TEST_F(DeliveryQueriesTest, BurstBecomesOnePushThatShowsTheNewestMessage) {
  harness.apply_as<SetProfile>(ann, NormalizedName{"Ann Lee", "ann lee"});
  harness.apply_as<SetQuietHours>(bob, QuietHours{60, 120, "UTC"});
  mention_bob();
  start = harness.position();
  MessageId last;
  for (int i = 0; i < 7; ++i) {
    last = write_to_bob();
  }
  const std::vector<Notice> notices = bobs_notices();
  EXPECT_EQ(notices.size(), 1U);
  const DuePush push = due_push(notices).value();
  EXPECT_EQ(push.subscription.id, phone);
  EXPECT_EQ(push.message.id, last);
  EXPECT_EQ(push.sender_display_name, "Ann Lee");
  EXPECT_EQ(push.count, 7U);
  EXPECT_EQ(push.badge, 8U) << "seven direct messages and one mention";
  EXPECT_EQ(push.quiet_hours, (QuietHours{60, 120, "UTC"}));
  EXPECT_FALSE(push.is_group);
}

TEST_F(DeliveryQueriesTest, BadgeCountsUnreadDirectMessagesFromOlderAndNewerAccounts) {
  const MessageId thread = post(cat, {.recipient = "bob"});
  post(cat, {.recipient = "bob", .thread = thread});
  // Ann deletes this message only from her own view, so it still counts as unread for Bob.
  harness.delete_messages(ann, {write_to_bob()});
  harness.mark_read(bob, {write_to_bob()});
  post(bob, {.recipient = "cat"});
  post(bob, {.recipient = "bob"});
  EXPECT_EQ(due_push(bobs_notices()).value().badge, 3U);
}

TEST_F(DeliveryQueriesTest, BadgeLeavesOutConversationsWithTheLevelNothing) {
  post(cat, {.recipient = "bob"});
  const ConversationId with_cat = due_push(bobs_notices()).value().message.conversation;
  mention_bob();
  start = harness.position();
  write_to_bob();
  write_to_bob();
  EXPECT_EQ(due_push(bobs_notices()).value().badge, 4U);
  set_bobs_level(room, NotificationLevel::nothing);
  EXPECT_EQ(due_push(bobs_notices()).value().badge, 3U);
  set_bobs_level(with_cat, NotificationLevel::nothing);
  EXPECT_EQ(due_push(bobs_notices()).value().badge, 2U);
}

TEST_F(DeliveryQueriesTest, ReadDirectMessagesAreLeftOut) {
  const MessageId first = write_to_bob();
  const MessageId second = write_to_bob();
  const std::vector<Notice> notices = bobs_notices();
  harness.mark_read(bob, {second});
  EXPECT_EQ(pushed_message(notices), first);
  EXPECT_EQ(due_push(notices).value().count, 1U);
  harness.mark_read(bob, {first});
  EXPECT_EQ(pushed_message(notices), MessageId());
}

TEST_F(DeliveryQueriesTest, MentionIsReadInTheRoomOrInTheActivityList) {
  const MessageId first = mention_bob();
  const MessageId second = mention_bob();
  const std::vector<Notice> notices = bobs_notices();
  EXPECT_EQ(pushed_message(notices), second);
  harness.apply_as<MarkActivityRead>(bob, Ids{second});
  EXPECT_EQ(pushed_message(notices), first);
  harness.apply_as<SetMemberState>(bob, room, first);
  EXPECT_EQ(pushed_message(notices), MessageId());
}

TEST_F(DeliveryQueriesTest, ThreadOnlyReplyIsReadOnlyInItsThread) {
  const MessageId thread = post(bob);
  const MessageId reply = post(ann, {.thread = thread});
  const std::vector<Notice> notices = bobs_notices();
  harness.apply_as<SetMemberState>(bob, room, reply);
  EXPECT_EQ(pushed_message(notices), reply);
  harness.apply_as<MarkThreadRead>(bob, thread);
  EXPECT_EQ(pushed_message(notices), MessageId());
}

TEST_F(DeliveryQueriesTest, PushesFollowTheSharedNotificationExamples) {
  const std::map<std::string, NotificationLevel> levels{{"default", NotificationLevel::unspecified},
                                                        {"all", NotificationLevel::all},
                                                        {"mentions", NotificationLevel::mentions},
                                                        {"nothing", NotificationLevel::nothing}};
  write_to_bob();
  const ConversationId direct = due_push(bobs_notices()).value().message.conversation;
  const RoomId ordinary_room = room;
  const RoomId group = harness.apply_as<OpenGroup>(ann, std::vector{bob.id, cat.id}).room;
  for (const auto& example : parley::testing::notification_examples()) {
    room = example.is_group() ? group : ordinary_room;
    set_bobs_level(example.is_direct() ? direct : room, levels.at(example.level));
    harness.apply_as<SetMemberState>(bob, room, std::nullopt, example.is_muted);
    std::vector<std::string> notifying_kinds;
    const auto send = [&](const std::string& kind, SendMessage message) {
      start = harness.position();
      message.recipient = example.is_direct() ? "bob" : "";
      const MessageId id = post(ann, std::move(message));
      if (const auto notices = bobs_notices(); !notices.empty() && pushed_message(notices) == id) {
        notifying_kinds.push_back(kind);
      }
      return id;
    };
    const MessageId from_bob = post(bob, {.recipient = example.is_direct() ? "ann" : ""});
    const MessageId from_ann = send("plain", {});
    if (!example.is_direct()) {
      send("mention", {.mentions = Mentions{.names = {"bob"}}});
      send("@all", {.mentions = Mentions{.all = true}});
    }
    send("quote", {.reply_to = from_bob});
    send("own thread", {.thread = from_bob});
    send("other thread", {.thread = from_ann});
    EXPECT_EQ(notifying_kinds, example.notifying_kinds) << example;
  }
}

TEST_F(DeliveryQueriesTest, MutingSilencesAllButNotHere) {
  const MessageId to_all = post(ann, {.mentions = Mentions{.all = true}});
  EXPECT_EQ(pushed_message(bobs_notices()), to_all) << "although the activity items are deferred";
  harness.apply_as<SetMemberState>(bob, room, std::nullopt, true);
  EXPECT_TRUE(bobs_notices().empty());
  const MessageId to_here = post(ann, {.mentions = Mentions{.here = true, .online = {bob.id}}});
  EXPECT_EQ(pushed_message(bobs_notices()), to_here);
}

TEST_F(DeliveryQueriesTest, GroupNotifiesOfAllMessagesByDefault) {
  const RoomId group = harness.apply_as<OpenGroup>(ann, std::vector{bob.id, cat.id}).room;
  post(ann);
  EXPECT_TRUE(bobs_notices().empty());
  post(ann, {.room = group});
  EXPECT_TRUE(due_push(bobs_notices()).value().is_group);
}

TEST_F(DeliveryQueriesTest, EditNotifiesOfANewMentionInAMessageThatWasRead) {
  const MessageId id = post(ann);
  harness.apply_as<SetMemberState>(bob, room, id);
  edit(id, "@bob", {.names = {"bob"}});
  const std::vector<Notice> notices = bobs_notices();
  EXPECT_EQ(pushed_message(notices), id);

  start = harness.position();
  edit(id, "@bob, please", {.names = {"bob"}});
  EXPECT_TRUE(bobs_notices().empty()) << "the second edit adds no mention";
  harness.apply_as<MarkActivityRead>(bob, Ids{id});
  EXPECT_EQ(pushed_message(notices), MessageId());
}

TEST_F(DeliveryQueriesTest, DeferredEditNotifiesOnlyTheMembersThatItAdds) {
  const MessageId id = post(ann, {.mentions = Mentions{.all = true}});
  start = harness.position();
  edit(id, "@all @cat", {.names = {"cat"}, .all = true});
  EXPECT_TRUE(bobs_notices().empty());
  edit(id, "@all @bob", {.names = {"bob"}, .all = true});
  const std::vector<Notice> notices = bobs_notices();
  EXPECT_EQ(pushed_message(notices), id);
  EXPECT_GT(harness.sweep_all(), 0U);
  EXPECT_EQ(bobs_notices(), notices);
  EXPECT_EQ(pushed_message(notices), id);
}

TEST_F(DeliveryQueriesTest, MessageInTwoNoticesCountsOnce) {
  edit(post(ann), "@bob", {.names = {"bob"}});
  const std::vector<Notice> notices = bobs_notices();
  EXPECT_EQ(notices.size(), 2U);
  EXPECT_EQ(due_push(notices).value().count, 1U);
}

TEST_F(DeliveryQueriesTest, OldestMessageIsPushedIfTheNewestOnesAreRetracted) {
  const MessageId oldest = mention_bob();
  const Ids newer = {mention_bob(), mention_bob(), mention_bob(), mention_bob()};
  const std::vector<Notice> notices = bobs_notices();
  for (const MessageId id : newer) {
    retract(id);
  }
  EXPECT_EQ(pushed_message(notices), oldest);
  retract(oldest);
  EXPECT_EQ(pushed_message(notices), MessageId());
}

TEST_F(DeliveryQueriesTest, MentionWithinABurstIsPushedAfterTheRoomIsMuted) {
  set_bobs_level(room, NotificationLevel::all);
  const MessageId thread = post(ann);
  const MessageId mention = mention_bob();
  // The next two messages have other subjects, so they get separate notices.
  post(ann, {.thread = thread, .mentions = Mentions{.names = {"bob"}}});
  write_to_bob();
  for (int i = 0; i < 4; ++i) {
    post(ann);
  }
  const Notice burst = bobs_notices().at(0);
  harness.apply_as<SetMemberState>(bob, room, std::nullopt, true);
  ASSERT_EQ(pushed_message({burst}), mention);
  EXPECT_EQ(due_push({burst}).value().count, 1U);
}

TEST_F(DeliveryQueriesTest, PushIsCheckedAgainAfterTheScan) {
  const MessageId id = mention_bob();
  const std::vector<Notice> notices = bobs_notices();
  set_bobs_level(room, NotificationLevel::nothing);
  EXPECT_EQ(pushed_message(notices), MessageId());
  set_bobs_level(room, NotificationLevel::mentions);
  EXPECT_EQ(pushed_message(notices), id);

  setup.administer<SetPushEnabled>(false);
  EXPECT_EQ(pushed_message(notices), MessageId());
  const ScanResult while_off = scan({.after = start});
  EXPECT_TRUE(while_off.notices.empty());
  EXPECT_EQ(while_off.message_count, 1U) << "so that the positions are saved";
  setup.administer<SetPushEnabled>(true);
  EXPECT_EQ(pushed_message(notices), id);

  harness.apply_as<ChangeMembers>(ann, room, MemberChange::remove, std::vector{bob.id});
  EXPECT_EQ(pushed_message(notices), MessageId());
}

TEST_F(DeliveryQueriesTest, ExpiredSessionGetsNoPush) {
  write_to_bob();
  const std::vector<Notice> notices = bobs_notices();
  harness.timestamp().cluster_time_ms += base::kSessionLifetime_ms;
  harness.apply(Tick{});
  EXPECT_EQ(pushed_message(notices), MessageId());
}

TEST_F(DeliveryQueriesTest, HooksGetOnlyTheirMessages) {
  const User bot = setup.create_bot("ci-bot", room);
  const RoomId elsewhere = create_room("elsewhere");
  post(ann);  // Sent before the hooks exist.
  const HookId all = setup.create_hook({.kind = HookKind::outgoing, .bot = bot.id});
  const HookId in_room = setup.create_hook({.kind = HookKind::outgoing, .bot = bot.id, .room = room});
  const HookId addressed =
      setup.create_hook({.kind = HookKind::outgoing, .bot = bot.id, .mentions_only = true});
  const HookId deploy = setup.create_hook({.kind = HookKind::command, .bot = bot.id, .command = "deploy"});

  const MessageId to_all = post(ann, {.body = "/deployment", .mentions = Mentions{.all = true}});
  const MessageId command = post(ann, {.body = "/Deploy web"});
  const MessageId mention = post(ann, {.mentions = Mentions{.names = {"ci-bot"}}});
  const MessageId quote = post(ann, {.reply_to = post(bot, {.body = "/deploy loop"})});
  const MessageId direct = post(ann, {.recipient = "ci-bot"});
  post(ann, {.body = "/deploy", .room = elsewhere});
  post(ann, {.recipient = "cat", .body = "/deploy"});
  edit(mention, "edited", {.names = {"ci-bot"}});

  EXPECT_EQ(calls_of(all), (Ids{to_all, command, mention, quote, direct}));
  EXPECT_EQ(calls_of(in_room), (Ids{to_all, command, mention, quote}));
  EXPECT_EQ(calls_of(addressed), (Ids{mention, quote, direct}));
  EXPECT_EQ(calls_of(deploy), Ids{command});
  const DueCall call = harness.read().due_call(deploy, command).value().value();
  EXPECT_EQ(call.hook.id, deploy);
  EXPECT_EQ(call.message.body, "/Deploy web");
  EXPECT_EQ(call.bot_name, "ci-bot");
}

TEST_F(DeliveryQueriesTest, MessageOfAnErasedPersonIsNotDeliveredWhileItAwaitsErasure) {
  harness.apply(RaiseFormat{StateFormat::v9_logins_and_erasure});
  const HookId hook =
      setup.create_hook({.kind = HookKind::outgoing, .bot = setup.create_bot("ci-bot", room).id});
  const MessageId id = post(cat, {.mentions = Mentions{.names = {"bob"}}});
  const std::vector<Notice> notices = bobs_notices();
  ASSERT_EQ(pushed_message(notices), id);
  ASSERT_TRUE(is_call_due(hook, id));
  setup.administer<EraseAccount>(AccountRef{"cat"}, true);
  EXPECT_EQ(pushed_message(notices), MessageId());
  EXPECT_FALSE(is_call_due(hook, id));
}

TEST_F(DeliveryQueriesTest, CallIsCheckedAgainAfterTheScan) {
  const User bot = setup.create_bot("ci-bot", room);
  const HookId hook = setup.create_hook({.kind = HookKind::command, .bot = bot.id, .command = "go"});
  const MessageId id = post(ann, {.body = "/go"});
  for (const bool is_on : {false, true}) {
    setup.administer<UpdateHook>(hook, std::nullopt, std::nullopt, is_on);
    EXPECT_EQ(is_call_due(hook, id), is_on);
    EXPECT_EQ(calls_of(hook).empty(), !is_on);
  }
  for (const bool is_on : {false, true}) {
    setup.administer<SetStanding>(AccountRef{bot.name}, is_on ? Standing::member : Standing::disabled);
    EXPECT_EQ(is_call_due(hook, id), is_on);
  }
  for (const bool is_on : {false, true}) {
    edit(id, is_on ? "/go on" : "never mind");
    EXPECT_EQ(is_call_due(hook, id), is_on);
  }
  const MessageId retracted = post(ann, {.body = "/go"});
  retract(retracted);
  EXPECT_FALSE(is_call_due(hook, retracted));
  for (const bool remove : {true, false}) {
    setup.administer<SetBotRoom>(bot.id, room, remove);
    EXPECT_FALSE(is_call_due(hook, id)) << "a bot gets no calls for messages from before it joined";
  }
}

TEST_F(DeliveryQueriesTest, ScanCostsMessagesPlusMembers) {
  std::vector<User> members;
  const auto add_members = [&](int count) {
    for (int i = 0; i < count; ++i) {
      members.push_back(harness.create_account("member" + std::to_string(members.size())));
      harness.apply_as<JoinOrLeave>(members.back(), room, true);
      setup.subscribe(members.back());
    }
  };
  // Sends `count` messages, scans them, and returns the number of notices. Afterwards `tracer` holds the
  // scan's SQL statements and its number of SQLite steps.
  const auto scan_new_messages = [&](int count) {
    const ScanRequest request{.after = harness.position(),
                              .known_receivers_version = scan({}).receivers_version};
    for (int i = 0; i < count; ++i) {
      post(ann);
    }
    Reader& reader = harness.read();
    tracer.start();
    const ScanResult result = reader.scan(request).value();
    tracer.stop();
    EXPECT_EQ(result.through, harness.position());
    return result.notices.size();
  };
  add_members(2);
  EXPECT_EQ(scan_new_messages(5), 0U);
  const std::int64_t steps_in_small_room = tracer.steps;
  const std::size_t statement_count = tracer.statements.size();

  add_members(40);
  EXPECT_EQ(scan_new_messages(5), 0U);
  EXPECT_LT(tracer.steps, steps_in_small_room + 40) << "members with the default level cost nothing";

  for (const User& member : members) {
    harness.apply_as<SetConversationPreference>(member, room, NotificationLevel::all);
  }
  EXPECT_EQ(scan_new_messages(100), members.size());
  EXPECT_EQ(tracer.statements.size(), statement_count);
  // Allow 20 times the steps of a scan of 5 messages, plus a fixed number of steps for each member.
  constexpr std::int64_t kMaxStepsPerMember = 100;
  EXPECT_LT(tracer.steps, 20 * steps_in_small_room + kMaxStepsPerMember * std::ssize(members));
}

TEST(DeliveryNotice, MergingKeepsTheNewestMessagesAndCountsEachOnce) {
  const auto notice_of = [](std::uint64_t id) {
    const auto unix_ms = static_cast<std::int64_t>(id);
    return Notice{.first = Position(id),
                  .last = Position(id),
                  .first_unix_ms = unix_ms,
                  .last_unix_ms = unix_ms,
                  .newest = {MessageId(id)}};
  };
  Notice notice = notice_of(30);
  for (const std::uint64_t id : {10U, 60U, 40U, 60U, 20U, 50U}) {
    notice = merged(notice, notice_of(id));
  }
  EXPECT_EQ(notice, (Notice{.first = Position(10),
                            .last = Position(60),
                            .first_unix_ms = 10,
                            .last_unix_ms = 60,
                            .count = 6,
                            .newest = {MessageId(60), MessageId(50), MessageId(40), MessageId(30)}}));
  EXPECT_EQ(part_after(notice, Position(9)), notice);
  EXPECT_EQ(part_after(notice, Position(10)).count, 5U);
  const Notice part = part_after(notice, Position(40));
  EXPECT_EQ(part.first, Position(41));
  EXPECT_EQ(part.count, 2U);
  EXPECT_THAT(part.newest, ::testing::ElementsAre(MessageId(60), MessageId(50), MessageId(), MessageId()));
}

}  // namespace
}  // namespace parley::chat
