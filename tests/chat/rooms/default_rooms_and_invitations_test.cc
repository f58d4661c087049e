// Tests default rooms, invitations, groups, previews, join notices, former names and listing messages from a
// date.
#include "tests/chat/team_fixture.h"

namespace parley::chat {
namespace {

class SettlingIn : public testing::TeamFixture {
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
  void rename(RoomId room, const std::string& name) {
    EXPECT_EQ(harness_.apply_as<UpdateRoom>(ann_, room, NormalizedName{name, name}).verdict, Verdict::done);
  }
};

TEST_F(SettlingIn, EveryEnabledAccountJoinsADefaultRoom) {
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

TEST_F(SettlingIn, OnlyPublicRoomsInUseAreDefaultRooms) {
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

TEST_F(SettlingIn, AnInvitationCarriesTheRoomsThatItsCreatorMayShare) {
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

TEST_F(SettlingIn, AnEmptyChatThatNeedsAnInvitationAdmitsOnlyWithTheOperatorsLink) {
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

TEST_F(SettlingIn, AGroupIsFoundByItsAccountsAndHasNoOwners) {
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
  EXPECT_EQ(invite(ann_.principal(), "a", {group}), Verdict::no_such_room);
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

TEST_F(SettlingIn, OnlyMembersFindAGroupByItsName) {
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

TEST_F(SettlingIn, LinksNameOnlyTheRoomsThatTheViewerMaySee) {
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

TEST_F(SettlingIn, GroupsCountTowardsTheLimitOnAdditions) {
  for (std::size_t i = 0; i < kMaxPendingAdditions; ++i) {
    const std::string name = std::to_string(i);
    const RoomId room(harness_.apply_as<CreateRoom>(bob_, NormalizedName{name, name}).position.value());
    harness_.apply_as<ChangeMembers>(bob_, room, MemberChange::add, Accounts{cat_.id});
  }
  EXPECT_EQ(run_as<OpenGroup>(bob_, Accounts{cat_.id, dan_.id}).verdict, Verdict::too_many_additions);
  EXPECT_FALSE(has_rows("room_group"));
}

TEST_F(SettlingIn, MembersLearnWhoSucceedsTheLastOwner) {
  expect_done<JoinOrLeave>(ann_, room_, false);
  harness_.sweep_all();
  const auto changed = last_event<RoomChanged>();
  EXPECT_EQ(std::tuple(changed.change, changed.accounts),
            std::tuple(MemberChange::make_owner, Accounts{bob_.id}));
}

TEST_F(SettlingIn, OnlyAPublicRoomWithItsPastCanBePreviewed) {
  const testing::User eve = harness_.create_account("eve");
  const MessageId first = post(ann_, {.body = "question"});
  const MessageId answer = reply(bob_, first);
  EXPECT_FALSE(harness_.read().messages(eve.id, {.conversation = room_}));
  EXPECT_FALSE(harness_.read().message(eve.id, first));
  EXPECT_EQ(harness_.message_ids(eve, {.conversation = room_, .preview = true}), (Ids{first, answer}));
  EXPECT_EQ(harness_.message_ids(eve, {.thread = first, .preview = true}), Ids{answer});
  EXPECT_EQ(harness_.read().message(eve.id, answer, true)->message.details->reply_to.text, "question");
  for (const RoomId room : {create_room(ann_, "private", true), create_room(ann_, "no past", false, true)}) {
    const MessageId id = post(ann_, {.room = room});
    EXPECT_FALSE(harness_.read().messages(eve.id, {.conversation = room, .preview = true}));
    EXPECT_FALSE(harness_.read().message(eve.id, id, true));
  }
}

TEST_F(SettlingIn, EachJoinIsOnExactlyOnePage) {
  const RoomId room = create_room(ann_, "board", false, true);
  for (const testing::User& user : {bob_, cat_, dan_}) {
    post(ann_, {.room = room});
    expect_done<JoinOrLeave>(user, room, true);
  }
  const auto pages = [&](const testing::User& user, bool newest_first) {
    std::vector<Accounts> joined;
    MessagePage page;
    do {
      page = harness_.read()
                 .messages(user.id, {.conversation = room,
                                     .newest_first = newest_first,
                                     .page = {2, page.next_page_token},
                                     .include_joins = true})
                 .value();
      joined.emplace_back();
      for (const JoinNotice& notice : page.joins) {
        joined.back().push_back(notice.accounts.at(0));
      }
    } while (!page.next_page_token.empty());
    return joined;
  };
  EXPECT_EQ(pages(ann_, false), (std::vector<Accounts>{{bob_.id}, {cat_.id, dan_.id}}));
  EXPECT_EQ(pages(ann_, true), (std::vector<Accounts>{{cat_.id, dan_.id}, {bob_.id}}));
  EXPECT_EQ(pages(cat_, true), (std::vector<Accounts>{{cat_.id, dan_.id}})) << "the room hides its past";
}

TEST_F(SettlingIn, AFormerNameFindsTheRoomThatHadItLast) {
  const auto find = [this](const testing::User& user, const std::string& name) {
    return harness_.read().room(user.id, {}, name, {.match_former_name = true}).value_or(RoomView{}).id;
  };
  rename(room_, "lobby");
  EXPECT_FALSE(harness_.read().room(bob_.id, {}, "general"));
  const RoomId secret = create_room(ann_, "general", true);
  for (const char* name : {"general", "secret"}) {
    rename(secret, name);
    EXPECT_EQ(find(ann_, "general"), secret);
    EXPECT_EQ(find(bob_, "general"), room_);
  }
  for (std::size_t i = 0; i < kMaxFormerNames; ++i) {
    rename(room_, std::to_string(i));
  }
  EXPECT_EQ(find(bob_, "lobby"), room_);
  EXPECT_EQ(find(bob_, "general"), RoomId());
}

TEST_F(SettlingIn, AListCanStartAtATime) {
  const std::int64_t start_ms = harness_.timestamp().wall_unix_ms;
  Ids in_room;
  Ids direct;
  for (int i = 0; i < 6; ++i) {
    harness_.timestamp().wall_unix_ms = start_ms + 10 * (i / 2);
    in_room.push_back(post(ann_));
    direct.push_back(i % 2 == 0 ? harness_.send(ann_, bob_) : harness_.send(bob_, ann_));
  }
  for (auto [query, all] :
       {std::pair(MessageQuery{.conversation = room_}, in_room), {{.peer = "ann"}, direct}}) {
    for (const auto& [offset_ms, earlier] : {std::pair(-1, 0), {0, 0}, {1, 2}, {10, 2}, {20, 4}, {21, 6}}) {
      query.start_at_unix_ms = start_ms + offset_ms;
      query.newest_first = false;
      EXPECT_EQ(harness_.message_ids(bob_, query), Ids(all.begin() + earlier, all.end())) << offset_ms;
      query.newest_first = true;
      EXPECT_EQ(harness_.message_ids(bob_, query), Ids(all.rend() - earlier, all.rend())) << offset_ms;
    }
  }
}

}  // namespace
}  // namespace parley::chat
