// Tests the item budget, which limits how many activity items the commands of clients may change in a second.
// Also tests that Sweeps apply the deferred changes.
#include <string>
#include <utility>

#include "tests/chat/team_fixture.h"

namespace parley::chat {
namespace {

// A fixture whose item budget is 6 per second. That suffices for two messages that each create an activity
// item for all three other members of the room.
class ItemBudget : public testing::TeamFixture {
 protected:
  ItemBudget()
      : TeamFixture(
            {.max_rows_per_command = 10, .item_budget_per_second = 6, .max_items_outside_budget = 2}) {}

  void start_next_second() { harness_.timestamp().cluster_time_ms += 1'000; }
  void flood(int messages) {
    for (int i = 0; i < messages; ++i) {
      harness_.send_to_room(ann_, room_, "@all");
    }
  }

  const Mentions everyone_by_name_{{"bob", "cat", "dan"}};
};

TEST_F(ItemBudget, SweepsCreateTheItemsBeyondTheBudgetOfASecond) {
  flood(3);
  mention(ann_, everyone_by_name_);
  const MessageId here = mention(ann_, {.here = true, .online = {bob_.id, cat_.id, dan_.id}});
  EXPECT_EQ(items(dan_).size(), 2U);
  EXPECT_TRUE(harness_.machine().has_urgent_sweep_work());
  mention(bob_, {{"dan"}});
  EXPECT_EQ(items(dan_).size(), 3U) << "an ordinary mention is immediate";
  start_next_second();
  flood(1);
  EXPECT_EQ(items(dan_).size(), 4U);

  harness_.sweep_all();
  EXPECT_EQ(std::pair(view(dan_).activity_count, view(dan_).mention_count), std::pair(7U, 7U));
  EXPECT_EQ(items(dan_).at(2), Item(ActivityKind::mention, here, kUnread));
  EXPECT_FALSE(has_rows("deferred_change"));
}

TEST_F(ItemBudget, EditsAndRetractionsAreChargedAndTakeEffectInOrder) {
  const MessageId retracted = mention(ann_, everyone_by_name_);
  const MessageId edited = post(ann_);
  flood(1);
  expect_done<ChangeMessage>(ann_, retracted, MessageChange::retract);
  edit(ann_, edited, everyone_by_name_);
  edit(ann_, edited, {{"bob", "cat"}});
  EXPECT_EQ(view(bob_).activity_count, 2U);
  EXPECT_TRUE(has_rows("deferred_change"));
  harness_.sweep_all();
  EXPECT_EQ(items(bob_).front(), Item(ActivityKind::mention, edited, kUnread));
  EXPECT_EQ(std::pair(view(bob_).activity_count, view(bob_).mention_count), std::pair(2U, 2U));
  EXPECT_EQ(std::pair(view(dan_).activity_count, view(dan_).mention_count), std::pair(1U, 1U));
}

TEST_F(ItemBudget, FollowersAndAutomaticFollowsAreCharged) {
  const MessageId followed = post(ann_);
  const MessageId other = post(ann_);
  for (const testing::User& user : {bob_, cat_, dan_}) {
    expect_done<FollowThread>(user, followed);
  }
  flood(2);
  reply(ann_, followed);
  const MessageId named = post(ann_, {.thread = other, .mentions = everyone_by_name_});
  reply(ann_, other);
  EXPECT_EQ(items(dan_).size(), 2U);
  EXPECT_FALSE(harness_.read().thread(dan_.id, other)->is_following);
  expect_done<MarkThreadRead>(cat_, followed);

  harness_.sweep_all();
  Items newest = items(dan_);
  newest.resize(3);
  EXPECT_EQ(newest, (Items{{ActivityKind::thread, other, kUnread},
                           {ActivityKind::mention, named, kUnread},
                           {ActivityKind::thread, followed, kUnread}}));
  EXPECT_EQ(activity(dan_).front().unread_replies, 2U);
  EXPECT_EQ(items(cat_).size(), 4U) << "cat has already read the first thread";
}

TEST_F(ItemBudget, ABacklogHoldsUpNeitherOtherTasksNorOtherRooms) {
  const RoomId news = create_room(ann_, "news");
  const RoomId other = create_room(ann_, "other");
  expect_done<ChangeMembers>(ann_, other, MemberChange::add, Accounts{bob_.id, cat_.id, dan_.id});
  flood(60);
  post(ann_, {.body = "@all", .room = other});
  expect_done<SetDefaultRoom>(ann_, Origin{}, news);
  expect_done<JoinOrLeave>(cat_, room_, false);
  for (int i = 0; i < 15; ++i) {
    harness_.apply(Sweep{});
  }
  EXPECT_TRUE(has_rows("deferred_change"));
  EXPECT_EQ(view(ann_, news).room.member_count, 4U);
  EXPECT_FALSE(has_rows("departure")) << "this task is not urgent";
  EXPECT_EQ(view(dan_, other).activity_count, 1U);
}

class DefaultItemBudget : public testing::TeamFixture {};

TEST_F(DefaultItemBudget, TheLargestBatchOfSendsSucceedsAndCreatesAFewThousandItems) {
  for (int members = 4; members < 300; ++members) {
    harness_.apply_as<JoinOrLeave>(harness_.create_account("user" + std::to_string(members)), room_, true);
  }
  for (int i = 0; i < 1'000; ++i) {
    ASSERT_EQ(harness_.send_to_room(ann_, room_, "@all").verdict, Verdict::done);
    ASSERT_TRUE(i != 10 || view(dan_).activity_count == 10) << "the budget covers ten messages";
  }
  EXPECT_EQ(std::pair(view(dan_).activity_count, view(dan_).mention_count), std::pair(10U, 1'000U));
}

}  // namespace
}  // namespace parley::chat
