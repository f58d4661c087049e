// Tests threads: their summaries, lists, followers and events.
#include "tests/chat/team_fixture.h"

namespace parley::chat {
namespace {

class Threads : public testing::TeamFixture {
 protected:
  bool follows(const testing::User& user) { return harness_.read().thread(user.id, first_)->is_following; }

  MessageId first_ = post(ann_, {.body = "question"});
};

TEST_F(Threads, RepliesAppearInTheThreadAndOptionallyInTheRoom) {
  const MessageId hidden = reply(bob_, first_);
  const MessageId shown = post(cat_, {.thread = hidden, .also_to_room = true});
  const MessageId last =
      post(bob_, {.body = "last", .reply_to = shown, .thread = first_, .mentions = Mentions{{"dan"}}});
  EXPECT_EQ(harness_.message_ids(dan_, {.conversation = room_}), (Ids{first_, hidden, shown, last}));
  EXPECT_EQ(harness_.message_ids(dan_, {.conversation = room_, .hide_thread_replies = true}),
            (Ids{first_, shown}));
  EXPECT_EQ(harness_.message_ids(dan_, {.thread = first_}), (Ids{hidden, shown, last}));
  const MessagePage page =
      harness_.read().messages(dan_.id, {.newest_first = true, .page = {2}, .thread = first_}).value();
  EXPECT_EQ(
      harness_.message_ids(dan_, {.newest_first = true, .page = {2, page.next_page_token}, .thread = first_}),
      Ids{hidden});

  const MessageDetails in_thread = details(dan_, hidden);
  EXPECT_EQ(std::tuple(in_thread.thread_id, in_thread.is_thread_only, in_thread.reply_to.text),
            std::tuple(first_, true, "question"));
  EXPECT_FALSE(details(dan_, shown).is_thread_only);
  EXPECT_EQ(details(dan_, last).reply_to.id, shown);
  const MessageDetails start = details(dan_, first_);
  EXPECT_TRUE(start.version.is_none());
  EXPECT_EQ(std::tuple(start.thread->reply_count, start.thread->participants, start.thread->last_reply.text),
            std::tuple(3U, Accounts{bob_.id, cat_.id}, "last"));

  const auto counts = [this](bool hide_thread_replies) {
    const RoomView room = view(dan_, room_, {hide_thread_replies});
    return std::tuple(room.unread_count, room.mention_count, room.last_message.id);
  };
  EXPECT_EQ(counts(false), std::tuple(4U, 1U, last));
  EXPECT_EQ(counts(true), std::tuple(2U, 0U, shown));
  expect_done<SetMemberState>(dan_, room_, last);
  EXPECT_EQ(counts(false), std::tuple(0U, 0U, last));
}

TEST_F(Threads, AuthorsAndMentionedMembersFollowUntilTheyUnfollow) {
  const MessageId answer = post(bob_, {.thread = first_, .mentions = Mentions{{"cat"}}});
  EXPECT_EQ(std::tuple(follows(ann_), follows(bob_), follows(cat_), follows(dan_)),
            std::tuple(true, true, true, false));
  EXPECT_EQ(items(ann_), (Items{{ActivityKind::thread, first_, kUnread}}));
  EXPECT_EQ(items(bob_), Items{});
  EXPECT_EQ(items(cat_),
            (Items{{ActivityKind::thread, first_, kUnread}, {ActivityKind::mention, answer, kUnread}}));

  expect_done<FollowThread>(cat_, first_, true);
  EXPECT_EQ(last_event<PersonalChange>(), (PersonalChange{PersonalChangeKind::thread, room_, first_}));
  EXPECT_EQ(items(cat_), (Items{{ActivityKind::mention, answer, kUnread}}));
  post(bob_, {.thread = first_, .mentions = Mentions{{"cat"}}});
  EXPECT_FALSE(follows(cat_));
  reply(cat_, first_);
  EXPECT_TRUE(follows(cat_));
  edit(bob_, answer, {{"dan"}});
  EXPECT_TRUE(follows(dan_));
}

TEST_F(Threads, OnlyReadingTheThreadCountsAsReadingAThreadOnlyReply) {
  using Names = std::vector<std::string>;
  const auto readers_of = [this](MessageId id) { return harness_.read().message(bob_.id, id)->read_by; };
  const MessageId thread_only = reply(bob_, first_);
  const MessageId also_in_room = post(bob_, {.thread = first_, .also_to_room = true});
  expect_done<SetMemberState>(dan_, room_, also_in_room);
  EXPECT_EQ(readers_of(also_in_room), Names{"dan"});
  EXPECT_EQ(readers_of(thread_only), Names{});

  expect_done<MarkThreadRead>(ann_, first_, thread_only);
  EXPECT_EQ(readers_of(thread_only), Names{"ann"});
}

TEST_F(Threads, TheItemIsUnreadWhileRepliesFromOthersAreUnread) {
  const auto state = [this] {
    const ActivityItem item = activity(dan_).at(0);
    return std::tuple(item.is_unread, MessageId(item.order.value()), item.unread_replies);
  };
  reply(bob_, first_);
  expect_done<FollowThread>(dan_, first_);
  EXPECT_EQ(items(dan_), Items{});
  const MessageId second = reply(bob_, first_);
  const MessageId third = reply(cat_, first_);
  reply(dan_, first_);
  EXPECT_EQ(state(), std::tuple(kUnread, second, 2U));
  expect_done<MarkThreadRead>(dan_, first_, second);
  EXPECT_EQ(state(), std::tuple(kUnread, second, 1U));
  expect_done<MarkThreadRead>(dan_, first_, third);
  EXPECT_EQ(state(), std::tuple(kRead, second, 0U));

  const MessageId fifth = reply(bob_, first_);
  const MessageId sixth = reply(bob_, first_);
  expect_done<MarkActivityRead>(dan_, Ids{}, fifth);
  EXPECT_EQ(state(), std::tuple(kUnread, sixth, 1U)) << "a reply after the position stays unread";
  expect_done<MarkActivityRead>(dan_, Ids{}, MessageId(INT64_MAX));
  EXPECT_EQ(state(), std::tuple(kRead, sixth, 0U));

  expect_done<SetMemberState>(dan_, room_, MessageId());
  expect_done<MarkUnread>(dan_, third);
  EXPECT_EQ(state(), std::tuple(kUnread, third, 3U));
  EXPECT_EQ(view(dan_).unread_count, 0U);
}

TEST_F(Threads, RetractionsKeepTheThread) {
  const MessageId answer = post(bob_, {.thread = first_, .mentions = Mentions{{"cat"}}});
  expect_done<ChangeMessage>(bob_, answer, MessageChange::retract);
  EXPECT_EQ(view(cat_).mention_count, 0U);
  EXPECT_EQ(details(cat_, answer).thread_id, first_);
  expect_done<ChangeMessage>(ann_, first_, MessageChange::retract);
  EXPECT_EQ(details(cat_, first_).thread->last_reply.text, "(message deleted)");
  EXPECT_EQ(items(cat_), (Items{{ActivityKind::thread, first_, kUnread}}));
  expect_done<MarkThreadRead>(cat_, first_);
  EXPECT_EQ(items(cat_), (Items{{ActivityKind::thread, first_, kRead}}));
  reply(bob_, first_);
  EXPECT_EQ(items(cat_), (Items{{ActivityKind::thread, first_, kUnread}}));
}

TEST_F(Threads, FollowTheRulesOfVisibility) {
  const RoomId room = create_room(ann_, "board", true, true);
  const MessageId secret = post(ann_, {.room = room});
  post(ann_, {.room = room, .thread = secret});
  EXPECT_EQ(try_post(ann_, {.thread = secret}).verdict, Verdict::no_such_message) << "another room";
  EXPECT_FALSE(harness_.read().messages(bob_.id, {.thread = secret, .preview = true}));
  expect_done<ChangeMembers>(ann_, room, MemberChange::add, Accounts{bob_.id});
  EXPECT_EQ(try_post(bob_, {.room = room, .thread = secret}).verdict, Verdict::no_such_message);
  EXPECT_EQ(run_as<FollowThread>(bob_, secret).verdict, Verdict::no_such_message);
  EXPECT_FALSE(harness_.read().thread(bob_.id, secret));

  const MessageId visible = post(ann_, {.room = room, .thread = secret, .mentions = Mentions{{"bob"}}});
  const MessageId own = post(bob_, {.room = room, .thread = visible});
  EXPECT_FALSE(harness_.read().message(bob_.id, secret));
  EXPECT_EQ(items(bob_),
            (Items{{ActivityKind::thread, secret, kUnread}, {ActivityKind::mention, visible, kUnread}}));
  EXPECT_EQ(details(bob_, visible).reply_to, Quote{.id = secret});
  EXPECT_EQ(harness_.message_ids(bob_, {.thread = secret}), (Ids{visible, own}));
  EXPECT_EQ(harness_.message_ids(bob_, {.newest_first = true, .thread = secret}), (Ids{own, visible}));
}

TEST_F(Threads, ANewcomerFollowsAThreadWhoseStartIsHidden) {
  const RoomId room = create_room(ann_, "board", false, true);
  expect_done<JoinOrLeave>(cat_, room, true);
  const MessageId secret = post(ann_, {.body = "secret", .room = room});
  post(cat_, {.room = room, .thread = secret});
  expect_done<JoinOrLeave>(bob_, room, true);
  expect_done<JoinOrLeave>(dan_, room, true);
  const std::int64_t first_visible_at = harness_.timestamp().wall_unix_ms += 5'000;
  post(ann_, {.room = room, .thread = secret});
  post(bob_, {.room = room, .thread = secret});
  expect_done<FollowThread>(dan_, secret);
  const MessageId answer = post(ann_, {.body = "answer", .room = room, .thread = secret});

  const ThreadSummary summary{3, {ann_.id, bob_.id}, details(ann_, secret).thread->last_reply};
  const Message placeholder{.id = secret,
                            .conversation = room,
                            .recipient_name = "board",
                            .sent_at_unix_ms = first_visible_at,
                            .details = SharedDetails(MessageDetails{.thread = summary})};
  for (const testing::User& user : {bob_, dan_}) {
    EXPECT_EQ(harness_.read().thread(user.id, secret).value().message, placeholder);
    const ActivityItem item = activity(user).at(0);
    EXPECT_EQ(item.message, placeholder);
    EXPECT_EQ(std::pair(item.is_unread, item.unread_replies), std::pair(kUnread, 1U));
    expect_done<MarkThreadRead>(user, secret);
    EXPECT_EQ(items(user), (Items{{ActivityKind::thread, secret, kRead}}));
    expect_done<MarkUnread>(user, answer);
    EXPECT_EQ(items(user), (Items{{ActivityKind::thread, secret, kUnread}}));
  }
}

TEST_F(Threads, InADirectConversationHaveASummaryButNoFollowers) {
  EXPECT_EQ(try_post(ann_, {.recipient = "bob", .thread = first_}).verdict, Verdict::no_such_message);
  EXPECT_FALSE(has_rows("conversation"));
  const MessageId start = harness_.send(ann_, bob_);
  const MessageId kept = post(bob_, {.recipient = "ann", .thread = start});
  const MessageId deleted = post(bob_, {.recipient = "ann", .thread = start});
  EXPECT_EQ(harness_.message_ids(ann_), (Ids{kept, deleted}));
  EXPECT_FALSE(details(ann_, kept).is_thread_only);
  EXPECT_EQ(items(ann_), Items{});
  EXPECT_EQ(run_as<FollowThread>(ann_, start).verdict, Verdict::no_such_message);
  EXPECT_FALSE(harness_.read().messages(cat_.id, {.thread = start}));

  harness_.delete_messages(ann_, {deleted});
  EXPECT_EQ(harness_.message_ids(ann_, {.newest_first = true, .page = {1}, .thread = start}), Ids{kept});
  EXPECT_EQ(details(ann_, start).thread, (ThreadSummary{2, {bob_.id}, {.id = deleted}}));
  harness_.delete_messages(ann_, {start, kept});
  harness_.delete_messages(bob_, {start, kept, deleted});
  harness_.sweep_all();
  EXPECT_FALSE(has_rows("thread") || has_rows("thread_reply"));
}

TEST_F(Threads, AReplayedReplyEqualsItsLiveEvent) {
  const Position before = harness_.position();
  harness_.events.clear();
  const MessageId answer = reply(bob_, first_);
  post(cat_, {.reply_to = answer,
              .thread = first_,
              .also_to_room = true,
              .mentions = Mentions{{"ann"}, false, true, {dan_.id}}});
  const auto for_one = harness_.read().account_events_after(dan_.id, before, 10)->value();
  const auto for_all = harness_.read().events_between(before, harness_.position(), 10)->value().events;
  ASSERT_EQ(harness_.events.size(), 2U);
  for (std::size_t i = 0; i < harness_.events.size(); ++i) {
    EXPECT_EQ(*for_one.at(i), *harness_.events[i]);
    EXPECT_EQ(*for_all.at(i), *harness_.events[i]);
  }
}

}  // namespace
}  // namespace parley::chat
