// Tests groups: how they are found, who may see them, and the limit on creating them.
#include "tests/chat/team_fixture.h"

namespace parley::chat {
namespace {

class Groups : public testing::TeamFixture {};

TEST_F(Groups, AGroupIsFoundByItsAccountsAndHasNoOwners) {
  const RoomId group = run_as<OpenGroup>(cat_, Accounts{bob_.id, ann_.id}).room;
  const Room room = last_event<RoomChanged>().room;
  EXPECT_EQ(std::tuple(room.name, room.by_invitation, room.group_accounts),
            std::tuple("ann, bob, cat", true, Accounts{ann_.id, bob_.id, cat_.id}));
  EXPECT_EQ(run_as<OpenGroup>(ann_, Accounts{bob_.id, cat_.id}).room, group);
  EXPECT_EQ(run_as<OpenGroup>(ann_, Accounts{ann_.id, cat_.id}).verdict, Verdict::group_too_small);
  EXPECT_EQ(run_as<OpenGroup>(ann_, Accounts{bob_.id, AccountId(9'999)}).verdict, Verdict::no_such_account);
  EXPECT_EQ(run_as<UpdateRoom>(ann_, group, NormalizedName{"x", "x"}).verdict, Verdict::not_owner);
  EXPECT_EQ(run_as<ChangeMembers>(ann_, group, MemberChange::add, Accounts{dan_.id}).verdict,
            Verdict::not_owner);
  const MakeLink invitation{
      harness_.new_request_key(), ann_.principal(), {}, hash_link_code("a"), {}, 2, 1, {group}};
  EXPECT_EQ(harness_.apply(invitation).verdict, Verdict::no_such_room);
  const MessageId id = post(bob_, {.room = group, .mentions = Mentions{.all = true}});
  EXPECT_EQ(items(cat_), (Items{{ActivityKind::all, id, kUnread}}));

  for (const testing::User& user : {ann_, bob_, cat_}) {
    EXPECT_FALSE(view(user, group).membership->is_owner);
    expect_done<JoinOrLeave>(user, group, false);
  }
  create_room(dan_, "ann, bob, cat");
  const CommandResult reopened = run_as<OpenGroup>(bob_, Accounts{ann_.id, cat_.id});
  EXPECT_EQ(reopened.room, group);
  EXPECT_EQ(view(cat_, group).room.name, "ann, bob, cat");
  const MessagePage page =
      harness_.read().messages(cat_.id, {.conversation = group, .include_joins = true}).value();
  EXPECT_EQ(std::tuple(page.items.size(), page.joins.size()), std::tuple(1U, 0U));
}

TEST_F(Groups, OnlyMembersFindAGroupByItsName) {
  const std::string name = "ann, bob, cat";
  const auto find = [&](const testing::User& user, const std::string& key) {
    return harness_.read().room(user.id, {}, key).value_or(RoomView{}).id;
  };
  const RoomId group = run_as<OpenGroup>(ann_, Accounts{bob_.id, cat_.id}).room;
  EXPECT_EQ(find(dan_, name), RoomId());
  const RoomId namesake = create_room(dan_, name);
  EXPECT_EQ(find(dan_, name), namesake);
  EXPECT_EQ(find(bob_, name), group);

  harness_.delete_account(cat_);
  const RoomId second = run_as<OpenGroup>(ann_, Accounts{bob_.id, harness_.create_account("cat").id}).room;
  EXPECT_EQ(find(bob_, name), group);
  EXPECT_EQ(find(bob_, name + " (" + std::to_string(second.value()) + ")"), second);
}

TEST_F(Groups, GroupsCountTowardsTheLimitOnAdditions) {
  for (std::size_t i = 0; i < kMaxPendingAdditions; ++i) {
    const std::string name = std::to_string(i);
    const RoomId room(harness_.apply_as<CreateRoom>(bob_, NormalizedName{name, name}).position.value());
    harness_.apply_as<ChangeMembers>(bob_, room, MemberChange::add, Accounts{cat_.id});
  }
  EXPECT_EQ(run_as<OpenGroup>(bob_, Accounts{cat_.id, dan_.id}).verdict, Verdict::too_many_additions);
  EXPECT_FALSE(has_rows("room_group"));
}

}  // namespace
}  // namespace parley::chat
