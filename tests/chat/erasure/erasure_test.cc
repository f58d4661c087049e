// Tests renaming, erasure, the deletion of rooms, and retention periods.
#include "base/hex.h"
#include "chat/query/whole_chat_reader.h"
#include "chat/search/search_index.h"
#include "tests/chat/statement_tracer.h"
#include "tests/chat/team_fixture.h"

namespace parley::chat {
namespace {

using testing::User;

class Erasure : public testing::TeamFixture {
 protected:
  static constexpr std::int64_t kHour_ms = 3'600'000;
  static constexpr std::int64_t kYear_ms = kHour_ms * 24 * 365;

  Erasure() : TeamFixture({.max_rows_per_command = 40}, StateFormat::v9_logins_and_erasure) {}

  template <class Kind>
  Verdict as(const User& user, auto... fields) {
    return run_as<Kind>(user, Origin{}, std::move(fields)...).verdict;
  }
  template <class Kind>
  Verdict as_operator(auto... fields) {
    return run(Kind{harness_.new_request_key(), {}, {}, std::move(fields)...}).verdict;
  }
  template <class Kind>
  void finish(auto... fields) {
    EXPECT_EQ(as<Kind>(ann_, std::move(fields)...), Verdict::done);
    harness_.sweep_all();
  }
  void pass_hours(int hours) {
    for (int hour = 0; hour < hours; ++hour) {
      harness_.timestamp().cluster_time_ms += kHour_ms;
      harness_.timestamp().wall_unix_ms += kHour_ms;
      harness_.apply(Tick{});
      harness_.sweep_all();
    }
  }
  Ids listed(RoomId room = {}) {
    return harness_.message_ids(ann_, {.conversation = room.is_none() ? room_ : room});
  }
  bool state_has(const std::string& text) {
    const std::string rows = harness_.dump_state();
    return rows.contains(text) || rows.contains(base::to_hex(text));
  }
  AuditEntry last_audit() { return harness_.read().audit_log(true, {}).value().items.at(0); }
  // Returns the events of one kind that a resumed watch of `user` receives.
  template <class Payload>
  std::vector<Payload> replayed(const User& user) {
    std::vector<Payload> found;
    const auto events = harness_.read().account_events_after(user.id, {}, 1'000).value().value();
    for (const SharedEvent& event : events) {
      if (const auto* const payload = std::get_if<Payload>(&event->payload)) {
        found.push_back(*payload);
      }
    }
    return found;
  }
};

TEST_F(Erasure, SweepsAreUrgentWhileAnErasureWaitsBehindAnotherTask) {
  harness_.sweep_all();
  ASSERT_EQ(as<SetStanding>(ann_, AccountRef{"bob"}, Standing::disabled), Verdict::done);
  ASSERT_TRUE(harness_.machine().has_sweep_work());
  EXPECT_FALSE(harness_.machine().has_urgent_sweep_work()) << "the clean-up after disabling bob can wait";
  ASSERT_EQ(as<DeleteRoom>(ann_, room_), Verdict::done);
  EXPECT_TRUE(harness_.machine().has_urgent_sweep_work());
  harness_.sweep_all();
  EXPECT_FALSE(harness_.machine().has_urgent_sweep_work());
}

TEST_F(Erasure, RenameKeepsTheAccountFreesTheNameAndRenamesGroups) {
  const RoomId group = run_as<OpenGroup>(ann_, Accounts{bob_.id, cat_.id}).room;
  expect_done<JoinOrLeave>(bob_, group, false);
  harness_.send(ann_, bob_);
  finish<RenameAccount>(AccountRef{"bob"}, "rob");
  EXPECT_EQ(last_audit().action, AuditAction::renamed_account);
  EXPECT_EQ(replayed<ProfileChanged>(dan_).at(0).profile.name, "rob");
  EXPECT_EQ(view(ann_, group).room.name, "ann, cat, rob");
  EXPECT_FALSE(state_has(", bob"));
  EXPECT_EQ(harness_.try_send(ann_, "bob").verdict, Verdict::no_such_recipient);
  EXPECT_EQ(try_post(bob_, {}).message.sender_name, "rob");
}

TEST_F(Erasure, RefusesWhatTheCallerMayNotDo) {
  const RoomId hidden = create_room(bob_, "hidden", true);
  finish<CreateBot>("a-bot");
  EXPECT_EQ(as<RenameAccount>(bob_, AccountRef{"bob"}, "rob"), Verdict::not_admin);
  EXPECT_EQ(as<EraseAccount>(bob_, AccountRef{"cat"}), Verdict::not_admin);
  EXPECT_EQ(as<DeleteRoom>(bob_, hidden), Verdict::not_admin);
  EXPECT_EQ(as<SetRetention>(bob_, hidden, 1U), Verdict::not_admin);
  EXPECT_EQ(as<RenameAccount>(ann_, AccountRef{"bob"}, "cat"), Verdict::name_taken);
  EXPECT_EQ(as<RenameAccount>(ann_, AccountRef{"a-bot"}, "eve"), Verdict::bot_suffix_needed);
  EXPECT_EQ(as<EraseAccount>(ann_, AccountRef{"a-bot"}), Verdict::not_for_bots);
  EXPECT_EQ(as<EraseAccount>(ann_, AccountRef{"ann"}), Verdict::targets_own_account);
  EXPECT_EQ(as<EraseAccount>(ann_, AccountRef{"bob", cat_.id}), Verdict::no_such_account);
  EXPECT_EQ(as_operator<EraseAccount>(AccountRef{"ann"}), Verdict::last_admin);
  EXPECT_EQ(as<DeleteRoom>(ann_, hidden), Verdict::no_such_room);
  EXPECT_EQ(as<SetRetention>(ann_, hidden, 1U), Verdict::no_such_room);
  EXPECT_EQ(as_operator<SetRetention>(hidden, 1U), Verdict::done);
  EXPECT_EQ(harness_.read().room_retentions(ann_.id, {})->items.size(), 0U);
  EXPECT_EQ(harness_.read().room_retentions({}, {})->items.size(), 1U);
  EXPECT_EQ(as_operator<DeleteRoom>(hidden), Verdict::done);
  EXPECT_EQ(as_operator<DeleteRoom>(hidden), Verdict::no_such_room);
}

TEST_F(Erasure, KeptMessagesAreAnonymousAndCanBeErasedLater) {
  const Origin from{"192.0.2.7", "192.0.2.7", "His laptop"};
  harness_.apply(LogIn{harness_.new_request_key(), bob_.id, bob_.version, harness_.new_session(), from});
  harness_.apply_as<WrongPassword>(bob_, from, login_name_key("bob"), bob_.id);
  harness_.apply_as<LogOut>(cat_, Origin{"192.0.2.8"});
  const std::string anonymous = "erased-" + std::to_string(bob_.id.value());
  const User namesake = harness_.create_account(anonymous);
  const MessageId id = post(bob_);
  finish<EraseAccount>(AccountRef{"bob"}, false);
  pass_hours(1);
  EXPECT_EQ(harness_.read().message(ann_.id, id).value().message.sender_name, anonymous);
  EXPECT_EQ(replayed<ProfileChanged>(dan_).at(0).profile.name, anonymous);
  EXPECT_FALSE(state_has("bob") || state_has(from.address) || state_has(from.device));
  EXPECT_TRUE(state_has("192.0.2.8"));

  EXPECT_EQ(as<EraseAccount>(ann_, AccountRef{anonymous, bob_.id}, true), Verdict::done);
  EXPECT_EQ(last_audit().action, AuditAction::erased_account_and_messages);
  EXPECT_TRUE(harness_.read().deleted_accounts({})->items.at(0).is_in_progress);
  EXPECT_FALSE(WholeChatReader::open(harness_.options()).value()->next_message({}).value());
  harness_.sweep_all();
  EXPECT_FALSE(harness_.read().deleted_accounts({})->items.at(0).is_in_progress);
  EXPECT_EQ(listed(), Ids{});
  harness_.send(namesake, ann_);
}

TEST_F(Erasure, ThreadsKeepOtherPeoplesRepliesAndWatchersLearnOfEachChange) {
  const MessageId his = post(bob_, {.body = "secret"});
  const MessageId kept = reply(cat_, his);
  const MessageId hers = post(ann_);
  const MessageId erased = reply(bob_, hers);
  expect_done<ChangeMessage>(bob_, kept, MessageChange::react, "x");
  EXPECT_EQ(items(ann_, true).size(), 1U);
  finish<EraseAccount>(AccountRef{"bob"}, true);
  EXPECT_EQ(listed(), (Ids{his, kept, hers}));
  EXPECT_FALSE(state_has("secret") || has_rows("reaction") || details(ann_, hers).thread);
  EXPECT_EQ(details(ann_, his).thread.value().reply_count, 1U);
  EXPECT_EQ(items(ann_, true), Items{});
  EXPECT_EQ(replayed<MessageChanged>(dan_).back().change, MessageChange::retract);
  EXPECT_EQ(replayed<MessagesDeleted>(dan_), (std::vector<MessagesDeleted>{{{erased}, room_, {kept, hers}}}));
}

TEST_F(Erasure, SearchIndexDropsNotesToOneself) {
  harness_.send(bob_, bob_, "secret");
  SearchIndex index(harness_.path() + ".search");
  EXPECT_TRUE(index.advance(harness_.read()));
  EXPECT_FALSE(index.needs_purge());
  finish<EraseAccount>(AccountRef{"bob"}, false);
  EXPECT_TRUE(index.advance(harness_.read()));
  EXPECT_TRUE(index.needs_purge());
}

TEST_F(Erasure, DeletedRoomLeavesNothingAndCannotBeRevivedByItsLastMembers) {
  User last;
  for (int number = 0; number < 10; ++number) {
    last = harness_.create_account("x" + std::to_string(number));
  }
  finish<SetDefaultRoom>(room_);
  expect_done<ChangeMembers>(ann_, room_, MemberChange::make_owner, Accounts{last.id});
  expect_done<UpdateRoom>(ann_, room_, NormalizedName{"secret", "secret"}, "secret");
  const AccountId bot(run_as<CreateBot>(ann_, Origin{}, "a-bot").position.value());
  finish<SetBotRoom>(bot, room_);
  run(CreateHook{.request = harness_.new_request_key(),
                 .kind = HookKind::incoming,
                 .bot = bot,
                 .room = room_,
                 .secret = hash_link_code("hook")});
  EXPECT_TRUE(has_rows("hook"));
  as_operator<MakeLink>(hash_link_code("link"), std::nullopt, 1U, 1U, std::vector{room_});
  reply(bob_, mention(ann_, {.all = true}));

  EXPECT_EQ(as<DeleteRoom>(ann_, room_), Verdict::done);
  EXPECT_EQ(last_audit().room, room_);
  EXPECT_EQ(run_as<UpdateRoom>(last, room_, NormalizedName{"back", "back"}).verdict, Verdict::no_such_room);
  EXPECT_NE(try_post(last, {}).verdict, Verdict::done);
  EXPECT_FALSE(WholeChatReader::open(harness_.options()).value()->next_conversation({}).value());
  harness_.sweep_all();
  EXPECT_TRUE(replayed<RoomChanged>(last).at(0).is_room_deleted);
  EXPECT_FALSE(state_has("secret") || state_has("general") || harness_.read().room({}, room_, ""));
  EXPECT_TRUE(harness_.read().links({})->at(0).rooms.empty());
  for (const char* table :
       {"message", "seat", "hook", "default_room", "join_notice", "activity", "follower"}) {
    EXPECT_FALSE(has_rows(table)) << table;
  }
}

TEST_F(Erasure, RoomsPeriodReplacesTheChats) {
  const RoomId lasting = create_room(ann_, "lasting");
  const MessageId kept = post(ann_, {.room = lasting});
  const MessageId thread = post(bob_);
  harness_.send(ann_, bob_, "secret");
  finish<SetRetention>(lasting, 0U);
  finish<SetRetention>(RoomId(), 1U);
  EXPECT_EQ(last_audit().object, 1U);
  pass_hours(23);
  EXPECT_TRUE(state_has("secret"));
  const MessageId late = reply(cat_, thread);
  pass_hours(5);
  EXPECT_FALSE(state_has("secret"));
  EXPECT_EQ(listed(), (Ids{thread, late}));
  EXPECT_TRUE(details(ann_, thread).is_retracted);
  pass_hours(24);
  EXPECT_EQ(listed(), Ids{});
  EXPECT_EQ(listed(lasting), Ids{kept});
  finish<SetRetention>(lasting, std::nullopt);
  EXPECT_EQ(listed(lasting), Ids{});
}

TEST_F(Erasure, ImportedMessagesExpireByTheirDates) {
  const MessageId recent = post(bob_);
  const RoomId room = harness_.apply(LockForImport{.key = "key", .name = {"old", "old"}}).room;
  harness_.apply(ImportMessage{"1", 0, room, "", room, bob_.id, 1'000, "secret"});
  EXPECT_TRUE(state_has("secret"));
  finish<SetRetention>(RoomId(), 30U);
  EXPECT_FALSE(state_has("secret"));
  EXPECT_EQ(listed(), Ids{recent});
}

TEST_F(Erasure, WallClockThatJumpsNeitherExpiresNorPreservesMessages) {
  const MessageId before = post(bob_);
  finish<SetRetention>(RoomId(), 3U);
  harness_.timestamp().wall_unix_ms += 10 * kYear_ms;
  const MessageId misdated = post(bob_);
  finish<SetRetention>(RoomId(), 2U);
  pass_hours(5);
  harness_.timestamp().wall_unix_ms -= 20 * kYear_ms;
  pass_hours(5);
  harness_.timestamp().wall_unix_ms += 10 * kYear_ms;
  const MessageId after = post(bob_);
  pass_hours(24);
  EXPECT_EQ(listed(), (Ids{before, misdated, after}));
  pass_hours(28);
  EXPECT_THAT(listed(), ::testing::IsSubsetOf({misdated}));
  pass_hours(24);
  EXPECT_EQ(listed(), Ids{});
}

TEST_F(Erasure, MessageSentWhileTheClockIsBehindDoesNotExpireEarly) {
  finish<SetRetention>(RoomId(), 30U);
  pass_hours(25);
  harness_.timestamp().wall_unix_ms -= kYear_ms;
  // The wall clock is now a year behind, and the cluster would refuse a request id with that time as too old.
  // So the test creates the id from the time that the cluster reports to its clients.
  const RequestKey key{harness_.request_id_at(harness_.apply(Tick{}).server_time_unix_ms)};
  ASSERT_EQ(harness_.apply(SendMessage{key, bob_.principal(), "", {}, "misdated", room_}).verdict,
            Verdict::done);
  harness_.timestamp().wall_unix_ms += kYear_ms;
  pass_hours(8);
  EXPECT_TRUE(state_has("misdated"));
}

TEST_F(Erasure, RetentionCatchesUpAfterDowntime) {
  post(bob_);
  finish<SetRetention>(RoomId(), 2U);
  harness_.timestamp().wall_unix_ms += 30 * kHour_ms;
  pass_hours(28);
  EXPECT_EQ(listed(), Ids{});
}

TEST_F(Erasure, CostOfARetentionPassDoesNotGrowWithTheMessagesThatStay) {
  testing::StatementTracer tracer;
  finish<SetRetention>(RoomId(), 30U);
  ASSERT_TRUE(harness_.machine().commit());
  harness_.crash_and_reopen();  // The tracer sees only new connections.
  const auto steps_after_sending = [&](int count) {
    for (int number = 0; number < count; ++number) {
      harness_.send_to_room(bob_, room_, "text");
    }
    EXPECT_TRUE(harness_.machine().commit());
    tracer.start();
    pass_hours(4);
    tracer.stop();
    return tracer.steps;
  };
  const std::int64_t few = steps_after_sending(20);
  EXPECT_LE(steps_after_sending(1'000), few + 100);
  ASSERT_TRUE(harness_.machine().commit());
  sqlite3_reset_auto_extension();
  harness_.crash_and_reopen();  // No traced connection may outlive the tracer.
}

}  // namespace
}  // namespace parley::chat
