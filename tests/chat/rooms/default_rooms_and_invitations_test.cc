// Tests which rooms a new account joins by default or through its invitation, and who may register in an
// empty chat.
#include "tests/chat/team_fixture.h"

namespace parley::chat {
namespace {

class NewAccounts : public testing::TeamFixture {
 protected:
  Verdict set_default(const testing::User& user, RoomId room, bool remove = false) {
    return run_as<SetDefaultRoom>(user, Origin{}, room, remove).verdict;
  }
  Verdict invite(const std::optional<Principal>& creator, const char* code, std::vector<RoomId> rooms) {
    return harness_
        .apply(MakeLink{
            harness_.new_request_key(), creator, {}, hash_link_code(code), {}, 2, 1, std::move(rooms)})
        .verdict;
  }
  CommandResult sign_up(const std::string& name, const char* code) {
    return run(CreateAccount{harness_.new_request_key(), name, "hash", harness_.new_session(), Origin{},
                             hash_link_code(code)});
  }
  std::vector<RoomId> rooms_of(AccountId account) {
    const Page<RoomView> page = harness_.read().rooms(account, true, {}).value();
    std::vector<RoomId> rooms;
    for (const RoomView& room : page.items) {
      rooms.push_back(room.id);
    }
    return rooms;
  }
};

TEST_F(NewAccounts, EveryEnabledAccountJoinsADefaultRoom) {
  const RoomId news = create_room(bob_, "news");
  for (int i = 0; i < 150; ++i) {
    harness_.create_account("user" + std::to_string(i));
  }
  expect_done<SetStanding>(ann_, Origin{}, AccountRef{"dan"}, Standing::disabled);
  EXPECT_EQ(set_default(bob_, news), Verdict::not_admin);
  EXPECT_EQ(set_default(ann_, news), Verdict::done);
  EXPECT_TRUE(last_event<RoomChanged>().room.is_default);
  EXPECT_TRUE(harness_.machine().has_urgent_sweep_work());
  harness_.events.clear();
  harness_.sweep_all();
  EXPECT_EQ(harness_.events.size(), 2U) << "one event for each batch";
  EXPECT_EQ(view(ann_, news).room.member_count, 153U);
  EXPECT_EQ(rooms_of(dan_.id), std::vector{room_});

  EXPECT_EQ(set_default(ann_, room_), Verdict::done);
  harness_.sweep_all();
  const AccountId newcomer = harness_.create_account("eve").id;
  harness_.events.clear();
  harness_.sweep_all();
  EXPECT_EQ(rooms_of(newcomer), (std::vector{room_, news}));
  ASSERT_EQ(harness_.events.size(), 2U);
  EXPECT_NE(harness_.events[0]->position, harness_.events[1]->position);
  EXPECT_EQ(last_event<RoomChanged>().actor_name, "eve");
}

TEST_F(NewAccounts, OnlyPublicRoomsInUseAreDefaultRooms) {
  EXPECT_EQ(set_default(ann_, create_room(ann_, "own", true)), Verdict::room_not_open);
  EXPECT_EQ(set_default(ann_, create_room(bob_, "hidden", true)), Verdict::no_such_room);
  EXPECT_EQ(set_default(ann_, room_), Verdict::done);
  const AccountId newcomer = harness_.create_account("eve").id;
  expect_done<UpdateRoom>(ann_, room_, std::nullopt, std::nullopt, true);
  harness_.sweep_all();
  EXPECT_TRUE(rooms_of(newcomer).empty()) << "the room became private before the join";
  expect_done<UpdateRoom>(ann_, room_, std::nullopt, std::nullopt, false, true);
  EXPECT_FALSE(view(ann_).room.is_default);
  EXPECT_EQ(set_default(ann_, room_), Verdict::room_archived);
  RoomId last;
  for (std::size_t i = 0; i < kMaxDefaultRooms; ++i) {
    last = create_room(ann_, std::to_string(i));
    EXPECT_EQ(set_default(ann_, last), Verdict::done);
  }
  const RoomId extra = create_room(ann_, "extra");
  EXPECT_EQ(set_default(ann_, extra), Verdict::too_many_default_rooms);
  EXPECT_EQ(set_default(ann_, last, true), Verdict::done);
  EXPECT_EQ(set_default(ann_, extra), Verdict::done);
}

TEST_F(NewAccounts, AnInvitationCarriesTheRoomsThatItsCreatorMayShare) {
  const RoomId own = create_room(ann_, "own", true);
  const RoomId hidden = create_room(bob_, "hidden", true);
  expect_done<ChangeMembers>(ann_, own, MemberChange::add, Accounts{bob_.id});
  EXPECT_EQ(invite(ann_.principal(), "a", {hidden}), Verdict::no_such_room);
  EXPECT_EQ(invite(ann_.principal(), "a", {room_, own}), Verdict::done);
  EXPECT_THAT(harness_.read().link(hash_link_code("a"))->rooms, ::testing::ElementsAre("general", "own"));
  const AccountId early = sign_up("early", "a").account;
  expect_done<JoinOrLeave>(ann_, own, false);
  const AccountId late = sign_up("late", "a").account;
  EXPECT_FALSE(has_rows("link_rooms")) << "the link is used up";
  EXPECT_EQ(invite(std::nullopt, "b", {hidden}), Verdict::done);
  const AccountId guest = sign_up("guest", "b").account;
  harness_.sweep_all();
  EXPECT_EQ(rooms_of(early), (std::vector{room_, own}));
  EXPECT_EQ(rooms_of(late), std::vector{room_});
  EXPECT_EQ(rooms_of(guest), std::vector{hidden});
}

TEST_F(NewAccounts, AnEmptyChatThatNeedsAnInvitationAdmitsOnlyWithTheOperatorsLink) {
  expect_done<SetRegistration>(ann_, Origin{}, Registration::by_invitation);
  EXPECT_EQ(run_as<SetChatName>(bob_, Origin{}, "Bob's").verdict, Verdict::not_admin);
  expect_done<SetChatName>(ann_, Origin{}, "Acme");
  EXPECT_EQ(invite(ann_.principal(), "old", {}), Verdict::done);
  for (const testing::User& user : {bob_, cat_, dan_, ann_}) {
    EXPECT_TRUE(harness_.read().chat_info()->has_accounts);
    harness_.delete_account(user);
  }
  const ChatInfo info = harness_.read().chat_info().value();
  EXPECT_EQ(std::tuple(info.name, info.has_accounts), std::tuple("Acme", false));
  EXPECT_EQ(sign_up("eve", "old").verdict, Verdict::no_such_link);
  EXPECT_EQ(invite(std::nullopt, "new", {}), Verdict::done);
  const AccountId first = sign_up("eve", "new").account;
  EXPECT_EQ(harness_.read().standing(first), Standing::admin);
}

TEST(NewChat, ThatNeedsAnInvitationAdmitsOnlyWithTheOperatorsLink) {
  testing::ChatHarness harness;
  const Origin from{.format = StateFormat::v5_activity};
  harness.apply(SetRegistration{harness.new_request_key(), {}, from, Registration::by_invitation});
  const auto sign_up = [&](const std::optional<Origin>& origin, std::optional<LinkHash> link) {
    return harness.apply(
        CreateAccount{harness.new_request_key(), "ann", "hash", harness.new_session(), origin, link});
  };
  EXPECT_EQ(sign_up(from, {}).verdict, Verdict::invitation_needed);
  EXPECT_EQ(sign_up({}, {}).verdict, Verdict::invitation_needed);
  EXPECT_EQ(sign_up(from, hash_link_code("a")).verdict, Verdict::no_such_link);
  harness.apply(MakeLink{harness.new_request_key(), {}, from, hash_link_code("a")});
  const AccountId first = sign_up(from, hash_link_code("a")).account;
  EXPECT_EQ(harness.read().standing(first), Standing::admin);
}

TEST_F(NewAccounts, LinksNameOnlyTheRoomsThatTheViewerMaySee) {
  const RoomId hidden = create_room(bob_, "hidden", true);
  const auto listed = [&](AccountId viewer) { return harness_.read().links(viewer).value().at(0).rooms; };
  expect_done<SetStanding>(ann_, Origin{}, AccountRef{"bob"}, Standing::admin);
  EXPECT_EQ(invite(bob_.principal(), "a", {room_, hidden}), Verdict::done);
  EXPECT_THAT(listed(ann_.id), ::testing::ElementsAre("general"));
  EXPECT_THAT(listed(bob_.id), ::testing::ElementsAre("general", "hidden"));
  EXPECT_THAT(listed(AccountId()), ::testing::ElementsAre("general", "hidden"));
  expect_done<JoinOrLeave>(bob_, hidden, false);
  EXPECT_THAT(harness_.read().link(hash_link_code("a"))->rooms, ::testing::ElementsAre("general"));
}

}  // namespace
}  // namespace parley::chat
