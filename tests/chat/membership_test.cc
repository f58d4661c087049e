// Tests the membership rules of state format 4: the chat keeps an admin, each room keeps an owner, and no
// user can use up another user's limits.
#include <gmock/gmock.h>

#include <algorithm>
#include <random>
#include <string>
#include <vector>

#include "tests/chat/chat_harness.h"
#include "tests/chat/statement_tracer.h"

namespace parley::chat {
namespace {

class Membership : public ::testing::Test {
 protected:
  void TearDown() override { EXPECT_EQ(harness_.machine().rehash_some(100'000), RehashStatus::agrees); }

  RoomId create_room(const testing::User& user, bool by_invitation = true, bool hides_past = false) {
    const std::string name = std::to_string(harness_.position().value());
    const CommandResult created =
        harness_.apply_as<CreateRoom>(user, NormalizedName{name, name}, "", by_invitation, hides_past);
    EXPECT_EQ(created.verdict, Verdict::done);
    return RoomId(created.position.value());
  }
  Verdict change(const testing::User& user, RoomId room, MemberChange member_change,
                 const testing::User& other) {
    return harness_.apply_as<ChangeMembers>(user, room, member_change, std::vector{other.id}).verdict;
  }
  RoomId create_team(const testing::User& owner, const std::vector<testing::User>& members) {
    const RoomId room = create_room(owner);
    for (const testing::User& member : members) {
      EXPECT_EQ(change(owner, room, MemberChange::add, member), Verdict::done);
    }
    return room;
  }
  // Changes the account's status, and runs the resulting sweeps. The command comes from the operator, so it
  // needs no principal.
  Verdict set_standing(const testing::User& user, Standing standing) {
    const Verdict verdict =
        harness_.apply(SetStanding{harness_.new_request_key(), {}, {}, {user.name}, standing}).verdict;
    harness_.sweep_all();
    return verdict;
  }
  bool is_owner(const testing::User& user, RoomId room) {
    return harness_.read().room(user.id, room, {})->membership->is_owner;
  }
  Verdict pin(const testing::User& user, MessageId message) {
    return harness_.apply_as<ChangeMessage>(user, message, MessageChange::pin).verdict;
  }
  Verdict send_and_pin(const testing::User& user, RoomId room) {
    return pin(user, harness_.send_to_room(user, room, "pin this").message.id);
  }

  testing::ChatHarness harness_;
  testing::User admin_ = harness_.create_account("admin");
  testing::User ann_ = harness_.create_account("ann");
  testing::User bob_ = harness_.create_account("bob");
  testing::User cy_ = harness_.create_account("cy");
};

TEST_F(Membership, TheLastAdminStaysWhileOtherAccountsExist) {
  harness_.apply(RaiseFormat{});
  EXPECT_EQ(harness_.delete_account(admin_).verdict, Verdict::last_admin);
  EXPECT_EQ(set_standing(admin_, Standing::member), Verdict::last_admin);
  EXPECT_EQ(set_standing(admin_, Standing::disabled), Verdict::last_admin);
  set_standing(ann_, Standing::admin);
  EXPECT_EQ(harness_.delete_account(admin_).verdict, Verdict::done);
  harness_.delete_account(cy_);
  set_standing(bob_, Standing::disabled);
  EXPECT_EQ(harness_.delete_account(ann_).verdict, Verdict::last_admin) << "a disabled account still exists";
  set_standing(bob_, Standing::member);
  harness_.log_in(bob_);
  harness_.delete_account(bob_);
  EXPECT_EQ(harness_.delete_account(ann_).verdict, Verdict::done);
  const testing::User next = harness_.create_account("next");
  EXPECT_EQ(harness_.read().standing(next.id), Standing::admin);
}

TEST_F(Membership, EarliestEnabledMemberSucceedsADisabledOwner) {
  const RoomId ownerless_room = create_team(bob_, {cy_});
  set_standing(bob_, Standing::disabled);
  EXPECT_FALSE(is_owner(cy_, ownerless_room));
  harness_.apply(RaiseFormat{});
  harness_.sweep_all();
  EXPECT_TRUE(is_owner(cy_, ownerless_room));

  const std::vector rooms = {create_team(ann_, {bob_, cy_}), create_team(ann_, {cy_})};
  set_standing(ann_, Standing::disabled);
  EXPECT_TRUE(is_owner(cy_, rooms[0]) && is_owner(cy_, rooms[1]));
  EXPECT_FALSE(is_owner(bob_, rooms[0]));
  const auto& changed = std::get<RoomChanged>(harness_.events.back()->payload);
  EXPECT_EQ(changed.change, MemberChange::make_owner);
  EXPECT_EQ(changed.accounts, std::vector{cy_.id});
  EXPECT_EQ(change(cy_, rooms[0], MemberChange::make_member, cy_), Verdict::last_owner);
}

TEST_F(Membership, FirstMemberToBeEnabledOrToJoinOwnsARoomOfDisabledMembers) {
  harness_.apply(RaiseFormat{});
  const RoomId closed = create_team(ann_, {bob_});
  const RoomId open = create_room(ann_, false);
  const RoomId archived = create_room(ann_, false);
  harness_.apply_as<UpdateRoom>(ann_, archived, std::nullopt, std::nullopt, std::nullopt, true);
  set_standing(bob_, Standing::disabled);
  set_standing(ann_, Standing::disabled);
  set_standing(bob_, Standing::member);
  EXPECT_TRUE(is_owner(bob_, closed));
  harness_.apply_as<JoinOrLeave>(cy_, open, true);
  EXPECT_TRUE(is_owner(cy_, open));
  EXPECT_EQ(harness_.apply_as<JoinOrLeave>(cy_, archived, true).verdict, Verdict::not_admin);
}

TEST_F(Membership, LimitsTheUnreadRoomsThatOneMemberCanAddAUserTo) {
  harness_.apply(RaiseFormat{});
  std::vector<RoomId> rooms;
  rooms.reserve(kMaxPendingAdditions);
  while (rooms.size() < kMaxPendingAdditions) {
    rooms.push_back(create_team(ann_, {bob_}));
  }
  const auto add_to_new_room = [&](const testing::User& user) {
    return change(user, create_room(user), MemberChange::add, bob_);
  };
  EXPECT_EQ(add_to_new_room(ann_), Verdict::too_many_additions);
  EXPECT_EQ(add_to_new_room(cy_), Verdict::done);
  harness_.apply_as<SetMemberState>(bob_, rooms[0], MessageId());
  harness_.apply_as<JoinOrLeave>(bob_, rooms[1], false);
  EXPECT_EQ(add_to_new_room(ann_), Verdict::done);
  EXPECT_EQ(add_to_new_room(ann_), Verdict::done);
  EXPECT_EQ(add_to_new_room(ann_), Verdict::too_many_additions);
}

TEST_F(Membership, OtherMembersCannotUseUpAUsersRoomLimit) {
  for (std::size_t i = 0; i < kMaxRoomsWhenAdded; ++i) {
    create_team(ann_, {bob_});  // Before state format 4, these additions have no separate limit.
  }
  harness_.apply(RaiseFormat{});
  EXPECT_EQ(change(cy_, create_room(cy_), MemberChange::add, bob_), Verdict::too_many_additions);
  EXPECT_EQ(change(admin_, create_room(admin_), MemberChange::add, bob_), Verdict::done);
  EXPECT_EQ(harness_.apply_as<JoinOrLeave>(bob_, create_room(cy_, false), true).verdict, Verdict::done);
}

TEST_F(Membership, OnlyVisiblePinsCountUpToATotalLimit) {
  const RoomId room = create_room(ann_, false, true);
  for (std::size_t i = 0; i < base::kMaxPins; ++i) {
    send_and_pin(ann_, room);
  }
  harness_.apply_as<JoinOrLeave>(bob_, room, true);
  EXPECT_EQ(send_and_pin(bob_, room), Verdict::too_many_pins) << "format 3";
  harness_.apply(RaiseFormat{});
  for (std::size_t pins = base::kMaxPins; pins < kMaxPinsIncludingHidden; pins += base::kMaxPins) {
    for (std::size_t i = 0; i < base::kMaxPins; ++i) {
      ASSERT_EQ(send_and_pin(bob_, room), Verdict::done);
    }
    EXPECT_EQ(send_and_pin(bob_, room), Verdict::too_many_pins);
    harness_.apply_as<JoinOrLeave>(bob_, room, false);
    harness_.apply_as<JoinOrLeave>(bob_, room, true);
  }
  EXPECT_EQ(send_and_pin(bob_, room), Verdict::too_many_hidden_pins);
}

TEST_F(Membership, PinnedDirectMessageCountsOnlyForUsersWhoHaveNotDeletedIt) {
  harness_.apply(RaiseFormat{});
  for (std::size_t i = 0; i < base::kMaxPins; ++i) {
    pin(ann_, harness_.send(ann_, bob_));
  }
  harness_.delete_messages(bob_, {harness_.message_ids(bob_).front()});
  const MessageId message = harness_.send(ann_, bob_);
  EXPECT_EQ(pin(ann_, message), Verdict::too_many_pins);
  EXPECT_EQ(pin(bob_, message), Verdict::done);
}

TEST(MembershipCost, JoiningAndLeavingCostTheSameInALargeRoom) {
  testing::StatementTracer tracer;
  testing::ChatHarness harness;
  const testing::User owner = harness.create_account("owner");
  const testing::User guest = harness.create_account("guest");
  harness.apply(RaiseFormat{});
  const RoomId room(harness.apply_as<CreateRoom>(owner, NormalizedName{"r", "r"}).position.value());
  const auto steps_to_join_and_leave = [&] {
    EXPECT_TRUE(harness.machine().commit());
    tracer.start();
    harness.apply_as<JoinOrLeave>(guest, room, true);
    harness.apply_as<JoinOrLeave>(guest, room, false);
    tracer.stop();
    return tracer.steps;
  };
  const std::int64_t in_a_small_room = steps_to_join_and_leave();
  for (int i = 0; i < 300; ++i) {
    harness.apply_as<JoinOrLeave>(harness.create_account("member" + std::to_string(i)), room, true);
  }
  EXPECT_LT(steps_to_join_and_leave(), in_a_small_room + 300);
  EXPECT_EQ(harness.send_to_room(owner, room, "hello").verdict, Verdict::done);
  EXPECT_EQ(harness.events.back()->room_members->size(), 301U);
}

// Applies random commands, with crashes and an upgrade to the newest state format among them. After the
// upgrade, Sweeps must restore two invariants: a room with active members has an active owner, and accounts
// that are not active reserve no space for files. An active account is neither deleted nor disabled.
class RandomMembership : public Membership, public ::testing::WithParamInterface<std::uint64_t> {
 protected:
  std::size_t pick(std::size_t below) { return random_() % below; }

  void step() {
    testing::User& user = users_[pick(users_.size())];
    const testing::User& other = users_[pick(users_.size())];
    const RoomId room = rooms_[pick(rooms_.size())];
    switch (pick(12)) {
      case 0:
      case 1:
        harness_.apply(SetStanding{harness_.new_request_key(),
                                   {},
                                   {},
                                   {user.name},
                                   pick(2) == 0 ? Standing::disabled : Standing::member});
        harness_.log_in(user);
        break;
      case 2:
        if (pick(4) == 0 && harness_.delete_account(user).verdict == Verdict::done) {
          user = harness_.create_account(std::string(user.name));
        }
        break;
      case 3:
        harness_.apply_as<CreateFile>(user, FileMetadata{"reserved", "", 1});
        break;
      case 4:
        harness_.apply(Sweep{});
        break;
      case 5:
        if (pick(5) == 0) {
          harness_.crash_and_reopen();
          harness_.replay();
        }
        break;
      case 6:
      case 7:
      case 8:
        harness_.apply_as<JoinOrLeave>(user, room, pick(4) != 0);
        break;
      default:
        change(user, room, static_cast<MemberChange>(1 + pick(4)), other);
    }
  }

  void check_invariants() {
    harness_.sweep_all();
    Reader& reader = harness_.read();
    const auto is_active = [&](AccountId account) {
      return reader.profiles({account})->front().is_alive && reader.standing(account) != Standing::disabled;
    };
    for (const RoomId room : rooms_) {
      auto members = reader.members(admin_.id, room, {})->items;
      std::erase_if(members, [&](const MemberView& member) { return !is_active(member.account); });
      EXPECT_TRUE(members.empty() || std::ranges::any_of(members, &MemberView::is_owner));
    }
    const auto usage = reader.file_usage({}).value();
    for (const FileUsage& account_usage : usage.items) {
      EXPECT_TRUE(is_active(account_usage.account)) << account_usage.name << " still reserves space";
    }
  }

  std::mt19937_64 random_{GetParam()};
  std::vector<testing::User> users_ = {ann_, bob_, cy_, harness_.create_account("di")};
  std::vector<RoomId> rooms_ = {create_room(ann_, false), create_room(ann_, false), create_room(bob_, false)};
};

TEST_P(RandomMembership, SweepsAppointOwnersAndReleaseReservedSpace) {
  for (std::size_t steps = pick(200); steps > 0; --steps) {
    step();
  }
  harness_.apply(RaiseFormat{});
  for (int round = 0; round < 20 && !HasFailure(); ++round) {
    check_invariants();
    for (int i = 0; i < 15; ++i) {
      step();
    }
  }
}
INSTANTIATE_TEST_SUITE_P(Seeds, RandomMembership, ::testing::Range<std::uint64_t>(1, 9));

}  // namespace
}  // namespace parley::chat
