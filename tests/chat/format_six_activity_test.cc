// Tests the rules for activity, threads and the audit log that differ between state formats 5 and 6. A log of
// format 5 must produce the same rows in every release, so the first test checks the rules of that format.
#include <set>
#include <string>

#include "tests/chat/team_fixture.h"

namespace parley::chat {
namespace {

using testing::User;

// A fixture with very low limits: an @all in its room of four members is deferred, and each Sweep creates at
// most two activity items. The state starts in format 5.
class FormatSixActivity : public testing::TeamFixture {
 protected:
  FormatSixActivity() : TeamFixture({.max_rows_per_command = 6, .max_members_notified_at_once = 3}) {}

  void raise_format() { harness_.apply(RaiseFormat{StateFormat::v6_cluster_records}); }
  // Returns the `late_activity` events for `user`. Such an event reports that a Sweep has changed the user's
  // activity items, for example for a deferred change.
  static std::vector<Event> late_events(const std::vector<SharedEvent>& events, const User& user) {
    std::vector<Event> found;
    for (const SharedEvent& event : events) {
      const auto* const change = std::get_if<PersonalChange>(&event->payload);
      if (change != nullptr && change->kind == PersonalChangeKind::late_activity && event->is_for(user.id)) {
        found.push_back(*event);
      }
    }
    return found;
  }
  MessageId reply_directly(const User& from, const User& to, MessageId thread) {
    return post(from, {.recipient = to.name, .thread = thread});
  }
};

TEST_F(FormatSixActivity, FormatFiveKeepsItsRules) {
  const MessageId first = mention(ann_, {.all = true});
  harness_.sweep_all();
  expect_done<FollowThread>(bob_, first);
  EXPECT_EQ(items(bob_), (Items{{ActivityKind::all, first, kUnread}}));
  EXPECT_TRUE(late_events(harness_.events, bob_).empty());
  EXPECT_FALSE(details(ann_, reply_directly(bob_, ann_, harness_.send(ann_, bob_))).is_thread_only);
  expect_done<SetChatName>(ann_, Origin{}, "Acme");
  expect_done<SetDefaultRoom>(ann_, Origin{}, room_);
  EXPECT_TRUE(harness_.read().audit_log(true, {})->items.empty());
}

TEST_F(FormatSixActivity, TheSweepThatCreatesALateItemNotifiesItsAccount) {
  raise_format();
  const Position before = harness_.position();
  mention(ann_, {.all = true});
  std::size_t sweeps = 0;
  for (; has_rows("deferred_change"); ++sweeps) {
    harness_.apply(Sweep{});
    for (const User& user : {ann_, bob_, cat_, dan_}) {
      EXPECT_EQ(late_events(harness_.events, user).size(), items(user).size()) << user.name;
    }
  }
  EXPECT_GT(sweeps, 1U);
  const std::vector<Event> live = late_events(harness_.events, dan_);
  ASSERT_EQ(live.size(), 1U);
  EXPECT_EQ(std::get<PersonalChange>(live[0].payload).conversation, room_);
  EXPECT_EQ(late_events(harness_.read().account_events_after(dan_.id, before, 10)->value(), dan_), live);
  EXPECT_EQ(
      late_events(harness_.read().events_between(before, harness_.position(), 10)->value().events, dan_),
      live);
}

TEST_F(FormatSixActivity, ALateRemovalNotifiesOnlyTheRemainingMembers) {
  raise_format();
  const MessageId id = mention(ann_, {.all = true});
  harness_.sweep_all();
  harness_.events.clear();
  expect_done<ChangeMessage>(ann_, id, MessageChange::retract);
  expect_done<JoinOrLeave>(cat_, room_, false);
  harness_.sweep_all();
  EXPECT_EQ(late_events(harness_.events, bob_).size(), 1U);
  EXPECT_EQ(late_events(harness_.events, cat_).size(), 0U);
}

TEST_F(FormatSixActivity, DeferredChangesTakeTurnsWithOtherEvents) {
  raise_format();
  for (int i = 0; i < 5; ++i) {
    expect_done<SetDefaultRoom>(ann_, Origin{}, create_room(ann_, "room" + std::to_string(i)));
  }
  mention(ann_, {.all = true});
  harness_.events.clear();
  for (int i = 0; i < 6; ++i) {
    harness_.apply(Sweep{});
  }
  EXPECT_EQ(late_events(harness_.events, dan_).size(), 1U);
  EXPECT_TRUE(harness_.machine().has_urgent_sweep_work()) << "the default rooms are still being filled";
  harness_.sweep_all();
  EXPECT_FALSE(has_rows("task"));
  std::set<Position> positions;
  for (const SharedEvent& event : harness_.events) {
    EXPECT_TRUE(positions.insert(event->position).second) << "two events at " << event->position.value();
  }
}

TEST_F(FormatSixActivity, AFollowedThreadIsListedAtOnce) {
  raise_format();
  const MessageId first = post(ann_);
  const MessageId mentioned = mention(ann_, {{"bob"}});
  expect_done<FollowThread>(bob_, first);
  EXPECT_EQ(items(bob_),
            (Items{{ActivityKind::thread, first, kRead}, {ActivityKind::mention, mentioned, kUnread}}));
  reply(cat_, first);
  expect_done<FollowThread>(bob_, first);
  EXPECT_EQ(items(bob_).front(), Item(ActivityKind::thread, first, kUnread));
  expect_done<FollowThread>(bob_, first, true);
  EXPECT_EQ(items(bob_).size(), 1U);
}

TEST_F(FormatSixActivity, ADirectReplyStaysInItsThreadAndIsAnOrdinaryMessageOtherwise) {
  raise_format();
  const MessageId first = harness_.send(ann_, bob_);
  const MessageId shared = post(bob_, {.recipient = "ann", .thread = first, .also_to_room = true});
  const MessageId inner = reply_directly(bob_, ann_, first);
  EXPECT_TRUE(last_event<MessageSent>().message.details->is_thread_only);
  EXPECT_EQ(details(ann_, inner).reply_to.id, first);
  EXPECT_EQ(harness_.message_ids(ann_, {.peer = "bob", .hide_thread_replies = true}), (Ids{first, shared}));
  EXPECT_EQ(harness_.message_ids(bob_, {.peer = "ann"}), (Ids{first, shared, inner}));
  EXPECT_EQ(harness_.message_ids(ann_), (Ids{shared, inner}));
  EXPECT_EQ(harness_.read().conversations(ann_.id, {})->items.at(0).last_message.id, inner);
  EXPECT_EQ(harness_.read().account_events_after(ann_.id, Position(shared.value()), 10)->value().size(), 1U);

  const MessageQuery unread_replies{.unread_only = true, .only_thread_replies = true};
  EXPECT_EQ(harness_.message_ids(ann_, unread_replies), Ids{inner});
  EXPECT_EQ(harness_.read().unread_counts(ann_.id, {})->total, 2U);
  harness_.mark_read(ann_, {inner});
  EXPECT_EQ(harness_.message_ids(ann_, unread_replies), Ids{});
  EXPECT_TRUE(details(ann_, inner).is_thread_only);
  expect_done<MarkUnread>(ann_, inner);
  EXPECT_EQ(harness_.message_ids(ann_, unread_replies), Ids{inner});

  harness_.delete_account(bob_);
  harness_.delete_account(cat_);
  harness_.delete_account(dan_);
  harness_.delete_account(ann_);
  harness_.sweep_all();
  EXPECT_FALSE(has_rows("message") || has_rows("thread_reply"));
}

TEST_F(FormatSixActivity, DirectRepliesStayWithinReachAfterTheFirstMessageIsDeleted) {
  raise_format();
  const MessageId first = harness_.send(ann_, bob_);
  const MessageId inner = reply_directly(bob_, ann_, first);
  harness_.delete_messages(ann_, {first});
  const MessageId later = reply_directly(bob_, ann_, first);
  EXPECT_EQ(harness_.message_ids(ann_, {.peer = "bob", .hide_thread_replies = true}), Ids{later});
  harness_.delete_messages(bob_, {first});
  harness_.sweep_all();
  EXPECT_EQ(harness_.message_ids(ann_, {.thread = first}), (Ids{inner, later}));
  EXPECT_FALSE(harness_.read().messages(cat_.id, {.thread = first}));
}

TEST_F(FormatSixActivity, TheAuditLogRecordsTheChatNameAndDefaultRooms) {
  raise_format();
  expect_done<SetChatName>(ann_, Origin{.address = "192.0.2.1"}, "Acme");
  expect_done<SetDefaultRoom>(ann_, Origin{}, room_);
  expect_done<SetDefaultRoom>(ann_, Origin{}, room_);  // Changes nothing, so it is not recorded.
  expect_done<SetDefaultRoom>(ann_, Origin{}, room_, true);
  const auto entries = [this] {
    std::vector<std::tuple<AuditAction, RoomId, std::string>> found;
    const Page<AuditEntry> page = harness_.read().audit_log(true, {}).value();
    for (const AuditEntry& entry : page.items) {
      EXPECT_EQ(std::pair(entry.actor, entry.subject), std::pair(ann_.id, AccountId()));
      found.emplace_back(entry.action, entry.room, entry.room_name);
    }
    return found;
  };
  EXPECT_THAT(entries(),
              ::testing::ElementsAre(std::tuple(AuditAction::removed_default_room, room_, "general"),
                                     std::tuple(AuditAction::added_default_room, room_, "general"),
                                     std::tuple(AuditAction::set_chat_name, RoomId(), "")));
  EXPECT_EQ(harness_.read().audit_log(true, {})->items.back().address, "192.0.2.1");
  run(UpdateRoom{.request = harness_.new_request_key(),
                 .principal = ann_.principal(),
                 .room = room_,
                 .by_invitation = true});
  EXPECT_EQ(entries().front(), std::tuple(AuditAction::removed_default_room, room_, ""));
}

}  // namespace
}  // namespace parley::chat
