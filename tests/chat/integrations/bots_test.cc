// Tests bots: managing them and their tokens, and what a bot may and may not do.
#include <gmock/gmock.h>

#include <string>
#include <variant>
#include <vector>

#include "base/limits.h"
#include "chat/search/search_index.h"
#include "tests/chat/integrations/integration_fixture.h"

namespace parley::chat::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Bots : public IntegrationFixture {
 protected:
  Bot listed_bot(AccountId viewer = {}) { return harness_.read().bots(viewer).value().at(0); }
  bool is_owner(const User& user, RoomId room) { return view(user, room).membership.value().is_owner; }
  FileId upload(const User& user) {
    return FileId(run_as<CreateFile>(user, FileMetadata{"report.txt"}).position.value());
  }
};

TEST_F(Bots, ProfilesAndMessagesAreMarkedAsABots) {
  const MessageId from_bot = post(bot_);
  EXPECT_TRUE(last_event<MessageSent>().message.is_from_bot);
  const User lookalike = harness_.create_account("human-bot");
  expect_done<JoinOrLeave>(lookalike, room_, true);
  const MessageId from_person = post(lookalike);
  administer<DeleteBot>(bot_.id);
  harness_.sweep_all();

  Reader& reader = harness_.read();
  EXPECT_TRUE(reader.message(bob_.id, from_bot).value().message.is_from_bot)
      << "even after the bot's deletion";
  EXPECT_FALSE(reader.message(bob_.id, from_person).value().message.is_from_bot);
  const std::vector<Profile> profiles = reader.profiles({bot_.id, lookalike.id}).value();
  EXPECT_TRUE(profiles.at(0).is_bot);
  EXPECT_FALSE(profiles.at(1).is_bot);
  EXPECT_TRUE(reader.is_bot(bot_.id).value());
  EXPECT_FALSE(reader.is_bot(lookalike.id).value());
}

TEST_F(Bots, CreatingAndUpdatingAreAuditedUnlessNothingChanges) {
  const Position created = administer<CreateBot>("news-bot", "Posts the news", true);
  const AccountId id(created.value());
  expect_audited(created, AuditAction::created_bot, id);
  EXPECT_EQ(harness_.read().bots({}).value().at(1), (Bot{id, "news-bot", "Posts the news", true}));

  const Position updated = administer<UpdateBot>(id, "Posts the weather", false);
  EXPECT_EQ(last_event<ProfileChanged>().profile.about, "Posts the weather");
  EXPECT_EQ(last_event<ProfileChanged>().profile.account, id);
  EXPECT_EQ(harness_.read().bots({}).value().at(1), (Bot{id, "news-bot", "Posts the weather", false}));
  administer<UpdateBot>(id, "Posts the weather", false);
  expect_audited(updated, AuditAction::updated_bot, id);
}

TEST_F(Bots, OnlyAnAdminManagesThem) {
  const Origin from;
  const HookId hook = create_incoming_hook("token");
  for (const Command& command : std::vector<Command>{
           CreateBot{harness_.new_request_key(), bob_.principal(), from, "new-bot"},
           UpdateBot{harness_.new_request_key(), bob_.principal(), from, bot_.id, "text"},
           DeleteBot{harness_.new_request_key(), bob_.principal(), from, bot_.id},
           SetBotRoom{harness_.new_request_key(), bob_.principal(), from, bot_.id, room_, true},
           SetBotToken{
               harness_.new_request_key(), bob_.principal(), from, bot_.id, {}, harness_.new_session()},
           CreateHook{harness_.new_request_key(), bob_.principal(), from, HookKind::incoming, bot_.id, room_},
           UpdateHook{harness_.new_request_key(), bob_.principal(), from, hook, "text"},
           DeleteHook{harness_.new_request_key(), bob_.principal(), from, hook},
           SetPushEnabled{harness_.new_request_key(), bob_.principal(), from, false},
           SetRateLimits{harness_.new_request_key(), bob_.principal(), from, RateLimit{}},
       }) {
    EXPECT_EQ(run(command).verdict, Verdict::not_admin) << command.index();
  }
}

TEST_F(Bots, CommandsForBotsDoNotApplyToPeople) {
  EXPECT_EQ(as_admin<UpdateBot>(bob_.id, "text").verdict, Verdict::no_such_bot);
  EXPECT_EQ(as_admin<DeleteBot>(bob_.id).verdict, Verdict::no_such_bot);
  EXPECT_EQ(as_admin<SetBotRoom>(bob_.id, room_, true).verdict, Verdict::no_such_bot);
  EXPECT_EQ(as_admin<SetBotToken>(bob_.id, TokenId(), harness_.new_session()).verdict, Verdict::no_such_bot);
  EXPECT_EQ(as_admin<CreateHook>(HookKind::incoming, bob_.id, room_).verdict, Verdict::no_such_bot);
}

TEST_F(Bots, NamesAreUniqueAndDeletedBotsDoNotCountTowardsTheLimit) {
  EXPECT_EQ(as_admin<CreateBot>("ci-bot").verdict, Verdict::name_taken);
  for (std::size_t count = 1; count < kMaxBots; ++count) {
    ASSERT_EQ(as_operator<CreateBot>(std::to_string(count) + "-bot").verdict, Verdict::done);
  }
  EXPECT_EQ(as_admin<CreateBot>("last-bot").verdict, Verdict::too_many_bots);
  administer<DeleteBot>(bot_.id);
  administer<CreateBot>("ci-bot");
}

TEST_F(Bots, ATokenCanBeCreatedRotatedAndRevoked) {
  User second = bot_;
  second.session = harness_.new_session();
  const Position created = administer<SetBotToken>(bot_.id, TokenId(), second.session, "staging");
  const TokenId token(created.value());
  expect_audited(created, AuditAction::created_token, bot_.id, token.value());
  post(second);

  advance_time(5);
  User rotated = bot_;
  rotated.session = harness_.new_session();
  expect_audited(administer<SetBotToken>(bot_.id, token, rotated.session), AuditAction::rotated_token,
                 bot_.id, token.value());
  EXPECT_THAT(last_event<SessionsEnded>().sessions, ElementsAre(second.session));
  EXPECT_EQ(listed_bot().tokens.at(1), (BotToken{token, "staging", harness_.timestamp().wall_unix_ms}));
  EXPECT_FALSE(is_authenticated(second));
  EXPECT_EQ(harness_.send_to_room(second, room_, "text").verdict, Verdict::session_ended);
  post(rotated);

  expect_audited(administer<SetBotToken>(bot_.id, token), AuditAction::revoked_token, bot_.id, token.value());
  EXPECT_THAT(last_event<SessionsEnded>().sessions, ElementsAre(rotated.session));
  EXPECT_FALSE(is_authenticated(rotated));
  EXPECT_TRUE(is_authenticated(bot_)) << "the bot's other token still works";
  EXPECT_EQ(as_admin<SetBotToken>(bot_.id, token).verdict, Verdict::no_such_token);
}

TEST_F(Bots, ATokenBelongsToOneBot) {
  User other = create_bot("other-bot");
  EXPECT_EQ(as_admin<SetBotToken>(other.id, listed_bot().tokens.at(0).id).verdict, Verdict::no_such_token);
  for (const SessionHash& in_use : {bot_.session, bob_.session}) {
    EXPECT_EQ(as_operator<SetBotToken>(other.id, TokenId(), in_use).verdict, Verdict::request_id_reused);
  }
  other.session = bot_.session;
  EXPECT_EQ(harness_.send_to_room(other, room_, "text").verdict, Verdict::session_ended);
}

TEST_F(Bots, TheNumbersOfTokensAndRoomsAreLimited) {
  for (std::size_t count = 1; count <= kMaxTokensPerBot; ++count) {
    EXPECT_EQ(as_operator<SetBotToken>(bot_.id, TokenId(), harness_.new_session()).verdict,
              count < kMaxTokensPerBot ? Verdict::done : Verdict::too_many_tokens);
  }
  for (std::size_t count = 1; count <= kMaxRoomsPerBot; ++count) {
    const std::string name = std::to_string(count);
    const RoomId room(harness_.apply_as<CreateRoom>(bob_, NormalizedName{name, name}).position.value());
    EXPECT_EQ(as_operator<SetBotRoom>(bot_.id, room).verdict,
              count < kMaxRoomsPerBot ? Verdict::done : Verdict::too_many_bot_rooms);
  }
  EXPECT_EQ(listed_bot().rooms.size(), kMaxRoomsPerBot);
}

TEST_F(Bots, ATokenNeverExpiresAndNeedsNoRenewal) {
  advance_time(2 * base::kSessionLifetime_ms);
  harness_.apply(Tick{});
  harness_.sweep_all();
  ASSERT_FALSE(is_authenticated(bob_));
  const SessionInfo info = harness_.read().session(bot_.session).value().value();
  EXPECT_EQ(info.account_name, "ci-bot");
  EXPECT_FALSE(info.is_renewable);
  EXPECT_EQ(harness_.apply(RenewSession{bot_.principal()}).verdict, Verdict::done);
  EXPECT_FALSE(has_rows("session"));
  post(bot_);
}

TEST_F(Bots, DisablingSuspendsTheTokens) {
  administer<SetStanding>(AccountRef{bot_.name}, Standing::disabled);
  EXPECT_THAT(last_event<SessionsEnded>().sessions, IsEmpty())
      << "an empty list ends all of the bot's watches";
  EXPECT_TRUE(listed_bot().is_disabled);
  EXPECT_FALSE(is_authenticated(bot_));
  EXPECT_EQ(harness_.send_to_room(bot_, room_, "text").verdict, Verdict::session_ended);
  administer<SetStanding>(AccountRef{bot_.name}, Standing::member);
  post(bot_);
}

TEST_F(Bots, DeletingRemovesTokensHooksAndMemberships) {
  post(bot_);
  run(hook_post(create_incoming_hook("token"), "token"));
  create_calling_hook();
  expect_audited(administer<DeleteBot>(bot_.id), AuditAction::deleted_account, bot_.id);
  EXPECT_FALSE(is_authenticated(bot_));
  EXPECT_THAT(harness_.read().bots({}).value(), IsEmpty());
  for (const char* table : {"bot_token", "hook", "send_budget"}) {
    EXPECT_FALSE(has_rows(table)) << table;
  }
  harness_.sweep_all();
  EXPECT_EQ(view(ann_).room.member_count, 4U);
  EXPECT_EQ(as_admin<DeleteBot>(bot_.id).verdict, Verdict::no_such_bot);
}

TEST_F(Bots, AnAdminAddsABotOnlyToRoomsThatTheAdminCanSee) {
  const RoomId open = create_room(bob_, "open");
  const Position added = administer<SetBotRoom>(bot_.id, open);
  EXPECT_THAT(last_event<RoomChanged>().accounts, ElementsAre(bot_.id));
  administer<SetBotRoom>(bot_.id, open);  // Changes nothing, and so adds no entry to the audit log.
  expect_audited(added, AuditAction::added_bot_to_room, bot_.id);
  EXPECT_EQ(newest_audit_entry().room, open);
  EXPECT_EQ(newest_audit_entry().room_name, "open");
  EXPECT_EQ(newest_audit_entry().subject_name, "ci-bot");

  const RoomId secret = create_room(bob_, "secret", true);
  const RoomId group = run_as<OpenGroup>(ann_, Accounts{bob_.id, cat_.id}).room;
  for (const RoomId room : {secret, group, RoomId(9'999)}) {
    EXPECT_EQ(as_admin<SetBotRoom>(bot_.id, room).verdict, Verdict::no_such_room);
  }
  EXPECT_EQ(as_operator<SetBotRoom>(bot_.id, secret).verdict, Verdict::done);
  EXPECT_EQ(last_event<RoomChanged>().actor_name, "ci-bot");
  EXPECT_EQ(listed_bot().rooms.back(), (BotRoom{secret, "secret"}));
  EXPECT_EQ(listed_bot(ann_.id).rooms.back(), (BotRoom{secret, ""}));

  expect_audited(administer<SetBotRoom>(bot_.id, secret, true), AuditAction::removed_bot_from_room, bot_.id);
  EXPECT_EQ(newest_audit_entry().room_name, "");
  expect_done<JoinOrLeave>(bob_, secret, false);
  EXPECT_EQ(as_operator<SetBotRoom>(bot_.id, secret).verdict, Verdict::no_such_room) << "everybody has left";
}

TEST_F(Bots, AnOwnersRemovalOfABotIsAudited) {
  const RoomId room = create_room(bob_, "builds");
  expect_done<JoinOrLeave>(cat_, room, true);
  expect_done<JoinOrLeave>(dan_, room, true);
  const AccountId other_bot = create_bot("other-bot").id;
  administer<SetBotRoom>(other_bot, room);
  const Position added = administer<SetBotRoom>(bot_.id, room);
  expect_done<ChangeMembers>(bob_, room, MemberChange::remove, Accounts{cat_.id});
  EXPECT_EQ(newest_audit_entry().position, added) << "the removal of a person is not audited";

  const CommandResult removed =
      run_as<ChangeMembers>(bob_, room, MemberChange::remove, Accounts{dan_.id, bot_.id, other_bot});
  EXPECT_EQ(removed.verdict, Verdict::done);
  const AuditEntry entry = newest_audit_entry();
  EXPECT_EQ(entry.position, removed.position);
  EXPECT_EQ(entry.action, AuditAction::removed_bot_from_room);
  EXPECT_EQ(entry.actor, bob_.id);
  EXPECT_EQ(entry.subject, bot_.id);
  EXPECT_EQ(entry.room, room);
}

TEST_F(Bots, ABotMayWorkWithMessagesAndFiles) {
  const MessageId own = post(bot_, {.files = {upload(bot_)}});
  const MessageId other = mention(bob_, {{bot_.name}});
  const MessageId direct = harness_.send(bob_, bot_);
  expect_done<ChangeMessage>(bot_, own, MessageChange::edit, "new text");
  expect_done<ChangeMessage>(bot_, other, MessageChange::react, "👍");
  expect_done<MarkRead>(bot_, Ids{direct});
  expect_done<DeleteMessages>(bot_, Ids{direct});
  expect_done<SetMemberState>(bot_, room_, other);
  expect_done<MarkActivityRead>(bot_, Ids{other});
  expect_done<MarkUnread>(bot_, other);
  expect_done<FollowThread>(bot_, other);
  expect_done<MarkThreadRead>(bot_, other);
  expect_done<SaveMessage>(bot_, other);
  const FileId picture(run_as<CreateFile>(bot_, FileMetadata{"a.png", "image/png", 1}).position.value());
  for (const bool is_stored : {false, true}) {
    EXPECT_EQ(harness_.apply(NoteChunk{bot_.principal(), picture, ChunkNumber(1), 1, {}, is_stored}).verdict,
              Verdict::done);
  }
  expect_done<SetPicture>(bot_, RoomId(), picture);
  expect_done<DeleteFile>(bot_, picture);
}

TEST_F(Bots, ABotMayNotRunTheListedCommandsForPeople) {
  const RoomId open = create_room(bob_, "open");
  const Principal bot = bot_.principal();
  const auto key = [this] { return harness_.new_request_key(); };
  for (const Command& command : std::vector<Command>{
           LogOut{key(), bot},
           ChangePassword{key(), bot, PasswordVersion(1), "hash"},
           DeleteAccount{key(), bot, PasswordVersion(1)},
           EndSessions{key(), bot},
           SetProfile{key(), bot, NormalizedName{"Ann Lee", "annlee"}},
           CreateRoom{key(), bot, {"new", "new"}},
           UpdateRoom{key(), bot, room_},
           JoinOrLeave{key(), bot, open, true},
           JoinOrLeave{key(), bot, room_, false},
           ChangeMembers{key(), bot, room_, MemberChange::add, {bob_.id}},
           OpenGroup{key(), bot, {bob_.id, cat_.id}},
           SetQuietHours{key(), bot},
           MakeLink{key(), bot},
           SubscribePush{key(), bot, {"https://push.example.org/"}},
           SetBotRoom{key(), bot, {}, bot_.id, open},
       }) {
    EXPECT_EQ(run(command).verdict, Verdict::not_for_bots) << command.index();
  }
}

TEST_F(Bots, APublicRoomIsHiddenFromABotThatIsNotAMember) {
  const RoomId open = create_room(bob_, "old");
  expect_done<UpdateRoom>(bob_, open, NormalizedName{"open", "open"});
  const FileId file = upload(bob_);
  const MessageId message = post(bob_, {.room = open, .files = {file}});
  const CommandResult refused = try_post(bot_, {.room = open});
  EXPECT_EQ(refused.verdict, Verdict::no_such_room);
  EXPECT_THAT(to_error(refused).message, ::testing::HasSubstr("a bot sees only the rooms that it is in"));
  EXPECT_EQ(run_as<ChangeMessage>(bot_, message, MessageChange::pin).verdict, Verdict::no_such_message);
  EXPECT_EQ(run_as<SaveMessage>(bot_, message).verdict, Verdict::no_such_message);

  Reader& reader = harness_.read();
  const auto reasons_for = [&](AccountId caller) {
    return std::vector{reason_of(reader.room(caller, open, "")),
                       reason_of(reader.room(caller, {}, "old", {.match_former_name = true})),
                       reason_of(reader.members(caller, open, {})),
                       reason_of(reader.messages(caller, {.conversation = open, .preview = true})),
                       reason_of(reader.messages(caller, {.thread = message, .preview = true})),
                       reason_of(reader.message(caller, message, true)),
                       reason_of(reader.file(caller, file, true)),
                       reason_of(reader.chunk(caller, file, ChunkNumber(1), true))};
  };
  EXPECT_THAT(reasons_for(cat_.id), ::testing::Each(IsEmpty())) << "a person may preview the room";
  EXPECT_THAT(reasons_for(bot_.id),
              ElementsAre("ROOM_NOT_FOUND", "ROOM_NOT_FOUND", "ROOM_NOT_FOUND", "CONVERSATION_NOT_FOUND",
                          "MESSAGE_NOT_FOUND", "MESSAGE_NOT_FOUND", "FILE_NOT_FOUND", "FILE_NOT_FOUND"));
  EXPECT_EQ(reason_of(reader.messages_with_files(bot_.id, {.conversation = open})), "CONVERSATION_NOT_FOUND");
  EXPECT_EQ(reader.rooms(cat_.id, false, {}).value().items.size(), 2U);
  EXPECT_EQ(reader.rooms(bot_.id, false, {}).value().items.size(), 1U);
}

TEST_F(Bots, ABotLosesAccessToARoomFromWhichItIsRemoved) {
  const MessageId message =
      post(bob_, {.body = "budget", .files = {upload(bob_)}, .mentions = Mentions{{bot_.name}}});
  expect_done<SaveMessage>(bot_, message);
  SearchIndex index("");
  // Runs each kind of query through which the bot can find `message`, and returns the number of results of
  // each.
  const auto counts = [&] {
    Reader& reader = harness_.read();
    while (index.advance(reader).value() != SearchIndex::Progress::complete) {
    }
    const auto events =
        reader.account_events_after(bot_.id, Position(message.value() - 1), 1).value().value();
    return std::vector<std::size_t>{
        index.find(reader, bot_.id, parse_search("budget", 0).value(), {}).value().items.size(),
        reader.activity(bot_.id, false, {}).value().page.items.size(),
        reader.saved_messages(bot_.id, {}).value().items.size(),
        reader.messages_with_files(bot_.id, {}).value().items.size(),
        std::holds_alternative<MessageSent>(events.at(0)->payload) ? 1U : 0U};
  };
  EXPECT_THAT(counts(), ::testing::Each(1U));
  expect_done<ChangeMembers>(ann_, room_, MemberChange::remove, Accounts{bot_.id});
  EXPECT_THAT(counts(), ::testing::Each(0U));
  post(bob_);
  EXPECT_FALSE(harness_.events.back()->is_for(bot_.id));
}

TEST_F(Bots, ABotAnswersDirectMessagesButStartsThemOnlyIfAllowed) {
  EXPECT_EQ(try_post(bot_, {.recipient = "bob"}).verdict, Verdict::bot_may_not_start_conversation);
  EXPECT_EQ(try_post(bot_, {.recipient = "nobody"}).verdict, Verdict::no_such_recipient);
  post(bob_, {.recipient = bot_.name});
  post(bot_, {.recipient = "bob"});
  EXPECT_EQ(try_post(bot_, {.recipient = "cat"}).verdict, Verdict::bot_may_not_start_conversation);
  administer<UpdateBot>(bot_.id, std::nullopt, true);
  post(bot_, {.recipient = "cat"});
}

TEST_F(Bots, NoOtherCommandAddsABotToARoom) {
  const RoomId open = create_room(ann_, "open");
  EXPECT_EQ(run_as<ChangeMembers>(ann_, open, MemberChange::add, Accounts{bob_.id, bot_.id}).verdict,
            Verdict::bot_added_as_person);
  EXPECT_EQ(run_as<OpenGroup>(ann_, Accounts{bob_.id, bot_.id}).verdict, Verdict::not_for_bots);
  administer<SetDefaultRoom>(open);
  harness_.sweep_all();
  create_bot("later-bot");
  harness_.sweep_all();
  EXPECT_EQ(view(ann_, open).room.member_count, 4U) << "only the four people join a default room";
}

TEST_F(Bots, ABotNeverBecomesAnOwner) {
  EXPECT_EQ(run_as<ChangeMembers>(ann_, room_, MemberChange::make_owner, Accounts{bot_.id}).verdict,
            Verdict::not_for_bots);
  const RoomId room = create_room(bob_, "quiet");
  expect_done<JoinOrLeave>(bob_, room, false);
  administer<SetBotRoom>(bot_.id, room);
  EXPECT_FALSE(is_owner(bot_, room)) << "although the room was empty";
  expect_done<JoinOrLeave>(cat_, room, true);
  expect_done<JoinOrLeave>(dan_, room, true);
  EXPECT_TRUE(is_owner(cat_, room));
  expect_done<JoinOrLeave>(cat_, room, false);
  EXPECT_TRUE(is_owner(dan_, room)) << "although the bot joined earlier";
  EXPECT_FALSE(is_owner(bot_, room));
}

TEST_F(Bots, ABotMayMentionAll) {
  const MessageId message = mention(bot_, {.all = true});
  EXPECT_EQ(items(bob_), (Items{{ActivityKind::all, message, kUnread}}));
}

TEST_F(Bots, ABotCannotLogInOrBecomeAnAdmin) {
  EXPECT_FALSE(harness_.read().credentials(bot_.name).value().has_value());
  EXPECT_FALSE(harness_.read().credentials(bot_.id).value().has_value());
  User attempt = bot_;
  EXPECT_EQ(harness_.log_in(attempt).verdict, Verdict::password_rejected);
  const AccountRef target{bot_.name};
  EXPECT_EQ(as_admin<MakeLink>(hash_link_code("code"), target).verdict, Verdict::not_for_bots);
  EXPECT_EQ(as_admin<SetStanding>(target, Standing::admin).verdict, Verdict::not_for_bots);
  EXPECT_EQ(as_admin<EndSessions>(target).verdict, Verdict::not_for_bots);
}

TEST(BotsInANewChat, TheFirstPersonIsTheAdminEvenIfBotsExist) {
  ChatHarness harness;
  EXPECT_THAT(harness.read().bots({}).value(), IsEmpty()) << "the state has no table for bots yet";
  for (const char* name : {"a-bot", "z-bot"}) {
    ASSERT_EQ(harness.apply(CreateBot{.request = harness.new_request_key(), .name = name}).verdict,
              Verdict::done);
  }
  EXPECT_EQ(harness.machine().format(), StateFormat::v7_integrations);
  EXPECT_FALSE(harness.read().chat_info().value().has_accounts);
  const User ann = harness.create_account("ann");
  EXPECT_EQ(harness.read().standing(ann.id).value(), Standing::admin);
  EXPECT_TRUE(harness.read().chat_info().value().has_accounts);

  const User bob = harness.create_account("bob");
  EXPECT_EQ(harness.delete_account(ann).verdict, Verdict::last_admin);
  EXPECT_EQ(harness.delete_account(bob).verdict, Verdict::done);
  EXPECT_EQ(harness.delete_account(ann).verdict, Verdict::done) << "only bots are left";
}

}  // namespace
}  // namespace parley::chat::testing
