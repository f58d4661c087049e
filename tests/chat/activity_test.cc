// Tests mentions, activity items, marking messages as unread, saved messages and preferences.
#include "tests/chat/team_fixture.h"

namespace parley::chat {
namespace {

class Activity : public testing::TeamFixture {};

TEST_F(Activity, UsesTheResolvedMentionsAndNotTheText) {
  const MessageId id = post(ann_, {.body = "@dan", .mentions = Mentions{{"bob.", "ann", "nobody", "bob"}}});
  EXPECT_EQ(details(cat_, id).mentioned, Accounts{bob_.id});
  EXPECT_EQ(items(bob_), (Items{{ActivityKind::mention, id, kUnread}}));
  EXPECT_EQ(items(ann_), Items{});
  EXPECT_EQ(items(dan_), Items{});
  const MessageId unresolved = post(ann_, {.body = "@dan, not `@cat`"});
  EXPECT_EQ(details(cat_, unresolved).mentioned, Accounts{dan_.id});
  EXPECT_EQ(items(dan_), (Items{{ActivityKind::mention, unresolved, kUnread}}));
}

TEST_F(Activity, ARetryMayResolveOtherMentions) {
  SendMessage send{
      .request = harness_.new_request_key(), .principal = ann_.principal(), .body = "@here", .room = room_};
  send.mentions = {.here = true, .online = {bob_.id}};
  const MessageId id = harness_.apply(send).message.id;
  send.mentions->online = {cat_.id};
  EXPECT_EQ(harness_.apply(send).message.id, id);
  send.mentions.reset();
  EXPECT_EQ(harness_.apply(send).message.id, id);
  EXPECT_EQ(details(ann_, id).mentioned, Accounts{bob_.id});
}

TEST_F(Activity, HereMentionsTheOnlineMembersUnlessAnAccountHasThatName) {
  const testing::User outsider = harness_.create_account("eve");
  const MessageId id = mention(bob_, {.here = true, .online = {bob_.id, cat_.id, outsider.id}});
  EXPECT_TRUE(details(ann_, id).mentions_here);
  edit(bob_, id, {.here = true, .online = {dan_.id}});
  EXPECT_EQ(details(ann_, id).mentioned, Accounts{cat_.id}) << "an edit keeps the original members";

  const testing::User here = harness_.create_account("here");
  expect_done<JoinOrLeave>(here, room_, true);
  const MessageDetails named = details(ann_, mention(bob_, {.here = true, .online = {cat_.id}}));
  EXPECT_EQ(named.mentioned, Accounts{here.id});
  EXPECT_FALSE(named.mentions_here);
}

TEST_F(Activity, AMessageHasOneItemWithTheLowestKind) {
  const MessageId question = post(cat_);
  mention(bob_, {.all = true});  // Bob is not an owner, so his @all mentions nobody.
  const MessageId id = post(ann_, {.reply_to = question, .mentions = Mentions{{"bob"}, true}});
  EXPECT_EQ(details(ann_, id).mentioned, Accounts{AccountId()});
  EXPECT_EQ(items(bob_), (Items{{ActivityKind::mention, id, kUnread}}));
  EXPECT_EQ(items(cat_), (Items{{ActivityKind::reply, id, kUnread}}));
  EXPECT_EQ(items(dan_), (Items{{ActivityKind::all, id, kUnread}}));
  post(dan_, {.reply_to = question});
  EXPECT_EQ(view(bob_).mention_count, 1U);
  EXPECT_EQ(view(cat_).mention_count, 2U);
  expect_done<SetMemberState>(cat_, room_, MessageId());
  EXPECT_EQ(view(cat_).mention_count, 0U);
  EXPECT_EQ(view(cat_).activity_count, 2U) << "the room's read position is separate";
}

TEST_F(Activity, EditsAndRetractionsAddAndRemoveMentions) {
  const MessageId id = mention(ann_, {{"bob", "cat"}});
  expect_done<MarkActivityRead>(cat_, Ids{id});
  const Position edited_at = edit(ann_, id, {{"cat", "dan"}});
  EXPECT_EQ(last_event<MessageChanged>().message.details->mentioned, (Accounts{cat_.id, dan_.id}));
  EXPECT_EQ(items(bob_), Items{});
  EXPECT_EQ(view(bob_).mention_count, 0U);
  EXPECT_EQ(items(cat_), (Items{{ActivityKind::mention, id, kRead}}));
  EXPECT_EQ(activity(dan_).at(0).order, edited_at);
  EXPECT_EQ(view(dan_).mention_count, 1U);

  edit(ann_, id, {.all = true});
  EXPECT_EQ(items(bob_), (Items{{ActivityKind::all, id, kUnread}}));
  EXPECT_EQ(items(cat_), (Items{{ActivityKind::all, id, kRead}}));
  EXPECT_EQ(view(dan_).mention_count, 1U);

  expect_done<ChangeMessage>(ann_, id, MessageChange::retract);
  EXPECT_EQ(details(bob_, id).mentioned, Accounts{});
  for (const char* table : {"mention", "activity", "activity_count"}) {
    EXPECT_FALSE(has_rows(table)) << table;
  }
}

TEST_F(Activity, AnEditThatReplacesANameWithAllReachesAMemberWhoLostTheItem) {
  const MessageId id = mention(ann_, {{"bob"}});
  expect_done<JoinOrLeave>(bob_, room_, false);
  expect_done<JoinOrLeave>(bob_, room_, true);
  edit(ann_, id, {.all = true});
  EXPECT_EQ(items(bob_), (Items{{ActivityKind::all, id, kUnread}}));
}

TEST_F(Activity, AnEditDoesNotMentionAMemberWhoCannotSeeTheMessage) {
  const RoomId room = create_room(ann_, "board", false, true);
  const MessageId id = post(ann_, {.room = room});
  expect_done<JoinOrLeave>(bob_, room, true);
  edit(ann_, id, {{"bob"}, true});
  EXPECT_EQ(items(bob_), Items{});
  EXPECT_EQ(view(bob_, room).mention_count, 0U);
}

TEST_F(Activity, MarkingUpToAPositionTakesBoundedSteps) {
  for (std::size_t i = 0; i <= kMaxItemsMarkedAtOnce; ++i) {
    harness_.send_to_room(ann_, room_, "@bob");
  }
  const MessageId up_to(harness_.position().value());
  const MessageId later = mention(ann_, {{"bob"}});
  EXPECT_TRUE(run_as<MarkActivityRead>(bob_, Ids{}, up_to).has_more);
  EXPECT_EQ(last_event<PersonalChange>(), PersonalChange{PersonalChangeKind::activity_read});
  EXPECT_EQ(harness_.events.back()->audience, Accounts{bob_.id});
  EXPECT_FALSE(run_as<MarkActivityRead>(bob_, Ids{}, up_to).has_more);
  EXPECT_EQ(items(bob_, true), (Items{{ActivityKind::mention, later, kUnread}}));
}

TEST_F(Activity, MarkUnreadMovesTheReadPositionBack) {
  post(ann_);
  const MessageId id = mention(ann_, {{"bob"}});
  post(ann_);
  expect_done<SetMemberState>(bob_, room_, MessageId());
  expect_done<MarkActivityRead>(bob_, Ids{id});
  expect_done<MarkUnread>(bob_, id);
  EXPECT_EQ(last_event<PersonalChange>(), (PersonalChange{PersonalChangeKind::marked_unread, room_, id}));
  const RoomView room = view(bob_);
  EXPECT_EQ(std::tuple(room.unread_count, room.mention_count, room.activity_count), std::tuple(2U, 1U, 1U));

  const MessageId direct = harness_.send(ann_, bob_);
  harness_.mark_read(bob_, {direct});
  expect_done<MarkUnread>(ann_, direct);
  EXPECT_EQ(harness_.message_ids(bob_, {.unread_only = true}), Ids{}) << "the sender cannot mark it";
  expect_done<MarkUnread>(bob_, direct);
  EXPECT_EQ(harness_.message_ids(bob_, {.unread_only = true}), Ids{direct});
  EXPECT_EQ(run_as<MarkUnread>(cat_, direct).verdict, Verdict::no_such_message);
}

TEST_F(Activity, LeavingARoomHidesItsItemsBeforeTheyAreDeleted) {
  const MessageId thread = mention(ann_, {{"bob"}});
  expect_done<FollowThread>(bob_, thread);
  reply(ann_, thread);
  expect_done<SetConversationPreference>(bob_, room_, NotificationLevel::all);
  expect_done<JoinOrLeave>(bob_, room_, false);
  EXPECT_EQ(items(bob_), Items{});
  expect_done<JoinOrLeave>(bob_, room_, true);
  const MessageId fresh = mention(ann_, {{"bob"}});
  reply(ann_, thread);
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(items(bob_), (Items{{ActivityKind::mention, fresh, kUnread}}));
    EXPECT_EQ(view(bob_).activity_count, 1U);
    EXPECT_FALSE(harness_.read().thread(bob_.id, thread)->is_following);
    harness_.sweep_all();
  }
  EXPECT_FALSE(has_rows("departure"));
  EXPECT_FALSE(has_rows("preference"));
}

TEST_F(Activity, SavedMessagesAreListedWhileTheyAreVisible) {
  const MessageId in_room = post(ann_);
  const MessageId direct = harness_.send(ann_, bob_);
  const auto saved = [this] {
    const Page<Message> first = harness_.read().saved_messages(bob_.id, {1}).value();
    Ids ids = {first.items.at(0).id};
    if (!first.next_page_token.empty()) {
      ids.push_back(harness_.read().saved_messages(bob_.id, {1, first.next_page_token})->items.at(0).id);
    }
    return ids;
  };
  for (const MessageId id : {direct, in_room, direct}) {
    expect_done<SaveMessage>(bob_, id);
  }
  EXPECT_EQ(saved(), (Ids{in_room, direct}));
  EXPECT_EQ(run_as<SaveMessage>(cat_, direct).verdict, Verdict::no_such_message);
  expect_done<JoinOrLeave>(bob_, room_, false);
  EXPECT_EQ(saved(), Ids{direct});
  expect_done<SaveMessage>(bob_, in_room, true);
  EXPECT_EQ(harness_.read().preferences(bob_.id)->saved_messages, Ids{direct});
}

TEST_F(Activity, PreferencesKeepTheFieldsThatACommandOmits) {
  const ConversationId direct = harness_.try_send(ann_, "bob").message.conversation;
  expect_done<SetConversationPreference>(bob_, room_, NotificationLevel::nothing);
  expect_done<SetConversationPreference>(bob_, room_, std::nullopt, true);
  expect_done<SetConversationPreference>(bob_, direct, std::nullopt, true);
  expect_done<SetConversationPreference>(bob_, direct, std::nullopt, false);
  EXPECT_EQ(run_as<SetConversationPreference>(cat_, direct, std::nullopt, true).verdict,
            Verdict::no_such_conversation);
  const QuietHours night{22 * 60, 7 * 60, "Europe/Berlin"};
  expect_done<SetQuietHours>(bob_, night);
  const Preferences stored = harness_.read().preferences(bob_.id).value();
  EXPECT_THAT(stored.conversations,
              ::testing::ElementsAre(ConversationPreference{room_, NotificationLevel::nothing, true}));
  EXPECT_EQ(stored.quiet_hours, night);
  EXPECT_EQ(harness_.read().account_events_after(bob_.id, Position(2), 100)->value().back()->payload,
            harness_.events.back()->payload);
  expect_done<SetQuietHours>(bob_);
  EXPECT_EQ(harness_.read().preferences(bob_.id)->quiet_hours, std::nullopt);
}

class ActivityLimits : public testing::TeamFixture {
 protected:
  ActivityLimits()
      : TeamFixture({.max_rows_per_command = 6,
                     .max_activity_items = 3,
                     .unread_items_kept_per_room = 2,
                     .max_members_notified_at_once = 3,
                     .max_followers = 2,
                     .max_saved_messages = 1,
                     .max_preferences = 1}) {}
};

TEST_F(ActivityLimits, SweepsCreateAndRemoveTheItemsForAllInALargeRoom) {
  expect_done<JoinOrLeave>(harness_.create_account("eve"), room_, true);
  const MessageId id = mention(ann_, {{"bob"}, true});
  EXPECT_EQ(items(bob_), (Items{{ActivityKind::mention, id, kUnread}}));
  EXPECT_EQ(items(dan_), Items{});
  EXPECT_TRUE(harness_.machine().has_urgent_sweep_work());
  const testing::User late = harness_.create_account("late");
  expect_done<JoinOrLeave>(late, room_, true);
  EXPECT_GT(harness_.sweep_all(), 1U);
  EXPECT_EQ(items(dan_), (Items{{ActivityKind::all, id, kUnread}}));
  EXPECT_EQ(items(late), Items{});
  expect_done<ChangeMessage>(ann_, id, MessageChange::retract);
  EXPECT_TRUE(harness_.read().activity(dan_.id, false, {})->page.items.empty());
  harness_.sweep_all();
  EXPECT_FALSE(has_rows("activity"));
}

TEST_F(ActivityLimits, AnAccountKeepsItsNewestItemsAndStillFollowsItsThreads) {
  const MessageId thread = post(bob_);
  reply(ann_, thread);
  Ids ids;
  for (int i = 0; i < 3; ++i) {
    ids.push_back(mention(ann_, {{"bob"}}));
  }
  EXPECT_EQ(items(bob_).back(), Item(ActivityKind::mention, ids[0], kUnread));
  reply(ann_, thread);
  EXPECT_EQ(items(bob_), (Items{{ActivityKind::thread, thread, kUnread},
                                {ActivityKind::mention, ids[2], kUnread},
                                {ActivityKind::mention, ids[1], kUnread}}));
}

TEST_F(ActivityLimits, ReadItemsAreEvictedFirst) {
  const MessageId oldest = mention(ann_, {{"bob"}});
  expect_done<MarkActivityRead>(bob_, Ids{mention(ann_, {{"bob"}})});
  mention(ann_, {{"bob"}});
  mention(ann_, {{"bob"}});
  EXPECT_EQ(items(bob_).size(), 3U);
  EXPECT_EQ(items(bob_).back(), Item(ActivityKind::mention, oldest, kUnread));
}

TEST_F(ActivityLimits, ABusyRoomEvictsOnlyItsOwnUnreadItems) {
  const RoomId quiet = create_room(ann_, "quiet");
  expect_done<JoinOrLeave>(bob_, quiet, true);
  post(ann_, {.body = "@bob", .room = quiet});
  const auto counts_after_flood = [&] {
    for (int i = 0; i < 5; ++i) {
      mention(ann_, {{"bob"}});
    }
    return std::pair(view(bob_, quiet).activity_count, view(bob_).activity_count);
  };
  EXPECT_EQ(counts_after_flood(), std::pair(1U, 2U));
  post(ann_, {.body = "@bob", .room = quiet});
  EXPECT_EQ(counts_after_flood(), std::pair(2U, 2U)) << "a full list still admits another room's items";
}

TEST_F(ActivityLimits, FollowersSavedMessagesAndPreferencesAreLimited) {
  const MessageId thread = post(ann_);
  const MessageId first_reply = reply(bob_, thread);
  EXPECT_EQ(run_as<FollowThread>(cat_, thread).verdict, Verdict::too_many_followers);
  EXPECT_EQ(run_as<MarkUnread>(cat_, first_reply).verdict, Verdict::too_many_followers);
  reply(cat_, thread);
  expect_done<FollowThread>(bob_, thread, true);
  expect_done<FollowThread>(cat_, thread);

  expect_done<SaveMessage>(bob_, thread);
  EXPECT_EQ(run_as<SaveMessage>(bob_, first_reply).verdict, Verdict::too_many_saved);
  expect_done<SetConversationPreference>(bob_, room_, NotificationLevel::all);
  expect_done<SetConversationPreference>(bob_, room_, NotificationLevel::nothing);
  EXPECT_EQ(run_as<SetConversationPreference>(bob_, create_room(bob_, "b"), NotificationLevel::all).verdict,
            Verdict::too_many_preferences);
}

TEST_F(ActivityLimits, DeletingAnAccountDeletesItsPersonalRows) {
  const MessageId thread = mention(ann_, {{"bob"}});
  mention(ann_, {{"bob"}});
  expect_done<FollowThread>(bob_, thread);
  expect_done<SaveMessage>(bob_, thread);
  expect_done<SetConversationPreference>(bob_, harness_.try_send(ann_, "bob").message.conversation,
                                         NotificationLevel::nothing);
  expect_done<SetQuietHours>(bob_, QuietHours{1, 2});
  const auto tables = {"activity", "activity_count", "follower", "saved", "preference", "quiet_hours"};
  for (const char* table : tables) {
    EXPECT_TRUE(has_rows(table)) << table;
  }
  harness_.delete_account(bob_);
  harness_.sweep_all();
  for (const char* table : tables) {
    EXPECT_FALSE(has_rows(table)) << table;
  }
}

class UpgradeToFormat5 : public testing::TeamFixture {
 protected:
  UpgradeToFormat5() : TeamFixture({.max_rows_per_command = 6}, StateFormat::v4_rule_changes) {}
};

TEST_F(UpgradeToFormat5, UnreadMentionsBecomeItems) {
  post(ann_, {.body = "@bob"});
  const MessageId all = post(ann_, {.body = "@all"});
  expect_done<SetMemberState>(bob_, room_, all);
  const MessageId named = post(ann_, {.body = "@bob"});
  post(ann_, {.reply_to = post(bob_)});
  for (const char* body : {"@bob", "@all"}) {
    expect_done<ChangeMessage>(ann_, post(ann_, {.body = body}), MessageChange::retract);
  }
  EXPECT_EQ(view(bob_).mention_count, 3U) << "format 4 counts retracted mentions, and no replies";
  EXPECT_FALSE(harness_.machine().has_sweep_work());
  harness_.apply(RaiseFormat{StateFormat::v5_activity});
  EXPECT_GT(harness_.sweep_all(), 1U);
  EXPECT_EQ(items(bob_), (Items{{ActivityKind::mention, named, kUnread}}));
  EXPECT_EQ(items(cat_), (Items{{ActivityKind::all, all, kUnread}}));
  EXPECT_EQ(view(bob_).mention_count, 1U);
}

TEST_F(UpgradeToFormat5, ReactionsThatDifferOnlyInTheVariationSelectorBecomeOne) {
  const std::string with_selector = "\U0001f3f3\ufe0f\u200d\U0001f308";
  const std::string without_selector = "\U0001f3f3\u200d\U0001f308";
  const MessageId id = post(ann_);
  expect_done<ChangeMessage>(bob_, id, MessageChange::react, with_selector);
  expect_done<ChangeMessage>(bob_, id, MessageChange::react, without_selector);
  EXPECT_EQ(details(ann_, id).reactions.size(), 2U);
  harness_.apply(RaiseFormat{StateFormat::v5_activity});
  expect_done<ChangeMessage>(cat_, id, MessageChange::react, without_selector);
  EXPECT_EQ(last_event<MessageChanged>().emoji, with_selector);
  EXPECT_THAT(details(ann_, id).reactions,
              ::testing::ElementsAre(Reaction{with_selector, {bob_.id, cat_.id}, {"bob", "cat"}}));
  expect_done<ChangeMessage>(bob_, id, MessageChange::unreact, without_selector);
  EXPECT_THAT(details(ann_, id).reactions,
              ::testing::ElementsAre(Reaction{with_selector, {cat_.id}, {"cat"}}));
}

}  // namespace
}  // namespace parley::chat
