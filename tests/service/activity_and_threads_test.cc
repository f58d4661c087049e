// Tests the methods for activity, threads, preferences, groups and default rooms: that the fields reach the
// state and come back, that bad input is refused, and what works during an upgrade. tests/chat covers the
// state machine's rules.
#include <fmt/ranges.h>

#include "tests/service/room_fixture.h"

namespace parley::test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class ActivityApi : public RoomFixture {
 protected:
  std::vector<std::string> bodies(const User& user, const std::string& request) const {
    std::vector<std::string> found;
    const auto page = call<v1::ListMessagesResponse>(user, request);
    for (const v1::Message& message : page.messages()) {
      found.push_back(message.body());
    }
    return found;
  }
  [[nodiscard]] v1::Seat seat(const User& user, const std::string& fields = {}) const {
    return call<v1::GetRoomResponse>(user, fmt::format("room_id: {} {}", room_, fields)).room().seat();
  }
  void sweep() {
    api_.node.write(chat::Sweep{}, {}, [](const auto&) {});
  }
};

TEST_F(ActivityApi, ListsMentionsAndMarksThemReadAndUnread) {
  const std::uint64_t id = post(ann_, "Ask @Bob.");
  const auto listed = call<v1::ListActivityResponse>(bob_);
  ASSERT_THAT(listed.items(), SizeIs(1));
  EXPECT_EQ(listed.items(0).kind(), v1::ACTIVITY_KIND_MENTION);
  EXPECT_EQ(listed.items(0).message().details().room(), "general");
  EXPECT_EQ(listed.items(0).order_id(), id);
  EXPECT_TRUE(listed.items(0).unread());
  EXPECT_EQ(listed.unread_count(), 1U);
  EXPECT_EQ(seat(bob_).activity_count(), 1U);

  call<v1::MarkActivityReadResponse>(bob_, fmt::format("message_ids: [{0}, {0}]", id));
  EXPECT_THAT(call<v1::ListActivityResponse>(bob_, "unread_only: true").items(), IsEmpty());
  call<v1::MarkUnreadResponse>(bob_, fmt::format("message_id: {}", id));
  EXPECT_EQ(call<v1::ListActivityResponse>(bob_).unread_count(), 1U);
  EXPECT_FALSE(call<v1::MarkActivityReadResponse>(bob_, fmt::format("up_to: {}", INT64_MAX)).more());
  EXPECT_EQ(seat(bob_).activity_count(), 0U);
}

TEST_F(ActivityApi, ThreadRepliesAreSummarizedListedAndFollowed) {
  const std::uint64_t first = post(ann_, "question");
  const std::string in_thread = fmt::format("thread_id: {}", first);
  const std::uint64_t shared = post(bob_, "for all", in_thread + " also_to_room: true");
  const std::uint64_t last = post(bob_, "aside", in_thread);
  EXPECT_FALSE(details_of(shared).thread_only());
  EXPECT_TRUE(details_of(last).thread_only());
  EXPECT_EQ(details_of(last).thread_id(), first);
  EXPECT_EQ(details_of(last).reply_to().message_id(), first) << "released clients see an ordinary reply";

  const std::string in_room = fmt::format("conversation_id: {}", room_);
  EXPECT_THAT(bodies(ann_, in_thread), ElementsAre("for all", "aside"));
  EXPECT_THAT(bodies(ann_, in_room), ElementsAre("question", "for all", "aside"));
  EXPECT_THAT(bodies(ann_, in_room + " hide_thread_replies: true"), ElementsAre("question", "for all"));
  EXPECT_EQ(seat(ann_).last_message().message_id(), last);
  EXPECT_EQ(seat(ann_, "hide_thread_replies: true").last_message().message_id(), shared);
  EXPECT_EQ(call<v1::ListRoomsResponse>(ann_, "hide_thread_replies: true").rooms(0).seat().unread_count(),
            1U);

  const auto thread = call<v1::GetThreadResponse>(ann_, in_thread);
  const v1::Thread& summary = thread.message().details().thread();
  EXPECT_TRUE(thread.following());
  EXPECT_EQ(summary.reply_count(), 2U);
  EXPECT_THAT(summary.participant_ids(), ElementsAre(bob_.id));
  EXPECT_EQ(summary.last_reply_id(), last);
  EXPECT_EQ(summary.last_reply().text(), "aside");
  EXPECT_EQ(call<v1::ListActivityResponse>(ann_).items(0).unread_replies(), 2U);
  call<v1::MarkThreadReadResponse>(ann_, fmt::format("{} up_to: {}", in_thread, shared));
  EXPECT_EQ(call<v1::GetThreadResponse>(ann_, in_thread).read_up_to(), shared);
  call<v1::FollowThreadResponse>(ann_, in_thread + " remove: true");
  EXPECT_FALSE(call<v1::GetThreadResponse>(ann_, in_thread).following());
  EXPECT_EQ(refusal(cat_, "GetThread", in_thread).reason, "MESSAGE_NOT_FOUND");
}

TEST_F(ActivityApi, StoresPreferencesAndSavedMessages) {
  const std::uint64_t id = post(ann_, "keep this");
  call<v1::SaveMessageResponse>(bob_, fmt::format("message_id: {}", id));
  call<v1::SetQuietHoursResponse>(bob_, "quiet_hours { start_minute: 1320 time_zone: 'Europe/Berlin' }");
  for (const char* change : {"level: NOTIFICATION_LEVEL_NOTHING", "favorite: true"}) {
    call<v1::SetConversationPreferenceResponse>(bob_, fmt::format("conversation_id: {} {}", room_, change));
  }
  const auto stored = call<v1::GetPreferencesResponse>(bob_);
  EXPECT_EQ(stored.quiet_hours().ShortDebugString(), "start_minute: 1320 time_zone: \"Europe/Berlin\"");
  ASSERT_THAT(stored.conversations(), SizeIs(1));
  EXPECT_EQ(stored.conversations(0).ShortDebugString(),
            fmt::format("conversation_id: {} level: NOTIFICATION_LEVEL_NOTHING favorite: true", room_));
  EXPECT_THAT(stored.saved_message_ids(), ElementsAre(id));
  EXPECT_EQ(call<v1::ListSavedMessagesResponse>(bob_).messages(0).body(), "keep this");

  call<v1::SaveMessageResponse>(bob_, fmt::format("message_id: {} remove: true", id));
  call<v1::SetQuietHoursResponse>(bob_);
  EXPECT_FALSE(call<v1::GetPreferencesResponse>(bob_).has_quiet_hours());
  EXPECT_THAT(call<v1::ListSavedMessagesResponse>(bob_).messages(), IsEmpty());
}

TEST_F(ActivityApi, OnlyTheAccountsOwnWatchWithAllEventsReportsAPersonalChange) {
  const std::uint64_t id = post(ann_, "keep this");
  const OpenWatch own = watch(bob_, "all_events: true");
  const OpenWatch legacy = watch(bob_, "");
  const OpenWatch other = watch(ann_, "all_events: true");
  call<v1::SaveMessageResponse>(bob_, fmt::format("message_id: {}", id));
  (void)api_.send(ann_, "bob", "end");
  const v1::PersonalChange change = own.next().personal_change();
  EXPECT_EQ(change.kind(), v1::PERSONAL_CHANGE_KIND_SAVED);
  EXPECT_EQ(change.message_id(), id);
  EXPECT_EQ(legacy.next().message().body(), "end");
  EXPECT_EQ(other.next().message().body(), "end");
}

TEST_F(ActivityApi, OnlyAWatchThatAsksForLateActivityReceivesIt) {
  for (int members = 2; members <= 300; ++members) {
    const User member = api_.create_account(fmt::format("member{}", members));
    call<v1::JoinRoomResponse>(member, fmt::format("room_id: {}", room_));
  }
  post(ann_, "@all");
  const OpenWatch asking = watch(bob_, "all_events: true late_activity: true");
  const OpenWatch released = watch(bob_, "all_events: true");
  EXPECT_THAT(call<v1::ListActivityResponse>(bob_).items(), IsEmpty());
  sweep();
  (void)api_.send(ann_, "bob", "end");
  const v1::PersonalChange change = asking.next().personal_change();
  EXPECT_EQ(change.kind(), v1::PERSONAL_CHANGE_KIND_LATE_ACTIVITY);
  EXPECT_EQ(change.conversation_id(), room_);
  EXPECT_THAT(call<v1::ListActivityResponse>(bob_).items(), SizeIs(1));
  EXPECT_EQ(released.next().message().body(), "end");
}

TEST_F(ActivityApi, OpenGroupFindsTheSameGroupForEveryMember) {
  const auto open = [this](const User& caller, const User& first, const User& second) {
    return call<v1::OpenGroupResponse>(caller, fmt::format("account_ids: [{}, {}]", first.id, second.id))
        .room_id();
  };
  const std::uint64_t group = open(ann_, cat_, bob_);
  EXPECT_EQ(open(bob_, ann_, cat_), group);
  const v1::Room room = call<v1::GetRoomResponse>(cat_, fmt::format("room_id: {}", group)).room();
  EXPECT_TRUE(room.group());
  EXPECT_THAT(room.group_account_ids(), ElementsAre(ann_.id, bob_.id, cat_.id));
}

TEST_F(ActivityApi, AdminsNameTheChatAndChooseRoomsForNewAccounts) {
  const std::string in_room = fmt::format("room_id: {}", room_);
  EXPECT_EQ(refusal(bob_, "SetChatName", "name: 'Mine'").reason, "NOT_ADMIN");
  EXPECT_EQ(refusal(bob_, "SetDefaultRoom", in_room).reason, "NOT_ADMIN");
  call<v1::SetChatNameResponse>(ann_, "name: ' Acme '");
  EXPECT_EQ(call<v1::GetRegistrationResponse>({}).chat_name(), "Acme");
  EXPECT_FALSE(call<v1::GetRegistrationResponse>({}).no_accounts());
  EXPECT_TRUE(Api().call<v1::GetRegistrationResponse>(v1::GetRegistrationRequest())->no_accounts());

  const auto invitation = call<v1::CreateInvitationResponse>(ann_, fmt::format("room_ids: {}", room_));
  EXPECT_THAT(invitation.link().rooms(), ElementsAre("general"));
  EXPECT_THAT(call<v1::GetLinkResponse>({}, fmt::format("code: '{}'", invitation.code())).link().rooms(),
              ElementsAre("general"));

  call<v1::SetDefaultRoomResponse>(ann_, in_room);
  sweep();
  const v1::Room room = call<v1::GetRoomResponse>(cat_, in_room).room();
  EXPECT_TRUE(room.is_default());
  EXPECT_TRUE(room.has_seat());
}

TEST_F(ActivityApi, ListLinksHidesPrivateRoomsFromOtherAdmins) {
  const auto hidden = call<v1::CreateRoomResponse>(ann_, "name: 'hidden' by_invitation: true").room_id();
  call<v1::CreateInvitationResponse>(ann_, fmt::format("room_ids: [{}, {}]", room_, hidden));
  EXPECT_EQ(refusal(bob_, "ListLinks", "").reason, "NOT_ADMIN");
  call<v1::SetStandingResponse>(ann_, "name: 'bob' standing: STANDING_ADMIN");
  EXPECT_THAT(call<v1::ListLinksResponse>(ann_).links(0).rooms(), ElementsAre("general", "hidden"));
  EXPECT_THAT(call<v1::ListLinksResponse>(bob_).links(0).rooms(), ElementsAre("general"));
}

TEST_F(ActivityApi, TheOperatorLooksUpARoomWithoutAToken) {
  const std::uint64_t hidden =
      call<v1::CreateRoomResponse>(ann_, "name: 'hidden' by_invitation: true").room_id();
  v1::GetRoomResponse response;
  api_.service->call(*service::find_method("parley.v1.RoomService", "GetRoom"),
                     request_from_text("GetRoom", "name: 'hidden'"), {.is_operator = true},
                     [&](base::Result<std::string> bytes) { response.ParseFromString(bytes.value_or("")); });
  EXPECT_EQ(response.room().id(), hidden);
  EXPECT_EQ(refusal(cat_, "GetRoom", "name: 'hidden'").reason, "ROOM_NOT_FOUND");
}

TEST_F(ActivityApi, ReadsOfferPreviewsJoinsDatesAndFormerNames) {
  const std::string in_room = fmt::format("conversation_id: {} ", room_);
  const std::uint64_t early = post(ann_, "early");
  api_.node.advance_clock_ms(3'600'000);
  post(ann_, "late");
  const std::int64_t between_s = api_.node.server_time_unix_ms() / 1000 - 1'800;
  EXPECT_THAT(bodies(bob_, in_room + fmt::format("start_at {{ seconds: {} }}", between_s)),
              ElementsAre("late"));

  EXPECT_FALSE(attempt(cat_, "ListMessages", in_room));
  EXPECT_THAT(bodies(cat_, in_room + "preview: true"), ElementsAre("early", "late"));
  EXPECT_FALSE(attempt(cat_, "GetMessage", fmt::format("message_id: {}", early)));
  EXPECT_TRUE(attempt(cat_, "GetMessage", fmt::format("message_id: {} preview: true", early)));

  const auto joined = call<v1::JoinRoomResponse>(cat_, fmt::format("room_id: {}", room_));
  const auto page = call<v1::ListMessagesResponse>(ann_, in_room + "include_joins: true");
  ASSERT_FALSE(page.joins().empty());
  EXPECT_EQ(page.joins().rbegin()->position(), joined.position());
  EXPECT_THAT(page.joins().rbegin()->account_ids(), ElementsAre(cat_.id));

  call<v1::UpdateRoomResponse>(ann_, fmt::format("room_id: {} name: 'lobby'", room_));
  EXPECT_FALSE(attempt(bob_, "GetRoom", "name: 'general'"));
  EXPECT_EQ(call<v1::GetRoomResponse>(bob_, "name: 'general' match_former_name: true").room().id(), room_);
}

TEST_F(ActivityApi, RefusesBadInputAndNamesTheField) {
  struct Case {
    std::string method;
    std::string request;
    std::string field;
  };
  const std::string huge = std::to_string(UINT64_MAX);
  const std::vector<Case> cases = {
      {"ListActivity", "page_size: 501", "page_size"},
      {"ListSavedMessages", "page_size: -1", "page_size"},
      {"MarkActivityRead", "message_ids: [0]", "message_ids"},
      {"MarkActivityRead", fmt::format("message_ids: [{}]", fmt::join(std::vector(201, 1), ",")),
       "message_ids"},
      {"MarkActivityRead", "up_to: " + huge, "up_to"},
      {"MarkUnread", "message_id: " + huge, "message_id"},
      {"SaveMessage", "message_id: " + huge, "message_id"},
      {"GetThread", "thread_id: " + huge, "thread_id"},
      {"FollowThread", "thread_id: " + huge, "thread_id"},
      {"MarkThreadRead", "up_to: " + huge, "up_to"},
      {"SendMessage", "room_id: 1 body: 'a' thread_id: " + huge, "thread_id"},
      {"SendTyping", "conversation_id: " + huge, "conversation_id"},
      {"SetConversationPreference", "level: 4", "level"},
      {"SetQuietHours", "quiet_hours { start_minute: 1440 }", "quiet_hours.start_minute"},
      {"SetQuietHours", "quiet_hours {}", "quiet_hours.end_minute"},
      {"SetQuietHours", "quiet_hours { end_minute: 1 time_zone: 'New York' }", "quiet_hours.time_zone"},
      {"OpenGroup", "account_ids: [5, 5]", "account_ids"},
      {"OpenGroup", "account_ids: [1, 2, 3, 4, 5, 6, 7, 8, 9]", "account_ids"},
      {"CreateInvitation", "room_ids: " + huge, "room_ids"},
      {"SetDefaultRoom", "room_id: " + huge, "room_id"},
      {"SetChatName", "name: 'two\\nlines'", "name"},
      {"SetChatName", "name: '" + std::string(65, 'a') + "'", "name"},
      {"ListMessages", "start_at {}", "start_at"},
      {"ListMessages", "peer: 'bob' start_at { seconds: 9223372036854775807 }", "start_at"},
      {"ListMessages", "peer: 'bob' start_at {} beyond_id: 1", "beyond_id"}};
  const std::uint64_t writes = api_.node.writes();
  for (const auto& [method, request, field] : cases) {
    const base::Error error = refusal(ann_, method, request);
    EXPECT_EQ(error.code, base::Code::invalid_argument) << method << " " << request;
    EXPECT_EQ(error.field, field) << method << " " << request;
    EXPECT_THAT(error.message, HasSubstr(field));
  }
  EXPECT_EQ(api_.node.writes(), writes);
}

// Returns writes that need state format 5, as pairs of a method name and a valid request.
std::vector<std::pair<std::string, std::string>> fifth_format_writes(std::uint64_t room,
                                                                     std::uint64_t message, const User& first,
                                                                     const User& second) {
  return {{"SendMessage", fmt::format("room_id: {} body: 'reply' thread_id: {}", room, message)},
          {"MarkActivityRead", fmt::format("up_to: {}", message)},
          {"MarkUnread", fmt::format("message_id: {}", message)},
          {"FollowThread", fmt::format("thread_id: {}", message)},
          {"MarkThreadRead", fmt::format("thread_id: {}", message)},
          {"SaveMessage", fmt::format("message_id: {}", message)},
          {"SetConversationPreference", fmt::format("conversation_id: {} favorite: true", room)},
          {"SetQuietHours", "quiet_hours { end_minute: 1 }"},
          {"OpenGroup", fmt::format("account_ids: [{}, {}]", first.id, second.id)},
          {"SetDefaultRoom", fmt::format("room_id: {}", room)},
          {"SetChatName", "name: 'Acme'"}};
}

TEST_F(ActivityApi, RetriesAfterALostReplySucceedWithTheSameResult) {
  for (const auto& [method, fields] : fifth_format_writes(room_, post(bob_, "question"), bob_, cat_)) {
    const std::string request = fmt::format("{} request_id: '{}'", fields, fresh_request_id(api_.node));
    api_.node.lose_next_reply();
    EXPECT_EQ(refusal(ann_, method, request).outcome, base::Outcome::unknown) << method;
    const auto retry = attempt(ann_, method, request);
    ASSERT_TRUE(retry) << method << ": " << retry.error().message;
    EXPECT_EQ(attempt(ann_, method, request).value_or(""), *retry) << method << " must keep its position";
  }
}

class UnfinishedUpgrade : public RoomFixture {
 protected:
  UnfinishedUpgrade() : RoomFixture(chat::StateFormat::v4_rule_changes) {}
};

TEST_F(UnfinishedUpgrade, NewWritesAreRefusedUntilTheLastNodeSupportsThem) {
  auto requests = fifth_format_writes(room_, post(bob_, "question"), bob_, cat_);
  requests.insert(requests.begin(), {{"ListActivity", ""}, {"GetPreferences", ""}});
  requests.emplace_back("CreateInvitation", fmt::format("room_ids: {}", room_));
  const std::uint64_t writes = api_.node.writes();
  for (const auto& [method, request] : requests) {
    EXPECT_EQ(refusal(ann_, method, request).reason, "UPGRADE_UNFINISHED") << method;
  }
  EXPECT_EQ(api_.node.writes(), writes);
  support_format(chat::StateFormat::v5_activity);
  for (const auto& [method, request] : requests) {
    EXPECT_TRUE(attempt(ann_, method, request)) << method;
  }
}

TEST_F(UnfinishedUpgrade, ReadsWithNewFieldsWork) {
  const std::uint64_t id = post(ann_, "question");
  const auto page = call<v1::ListMessagesResponse>(
      bob_,
      fmt::format(
          "conversation_id: {} hide_thread_replies: true include_joins: true preview: true start_at {{}}",
          room_));
  EXPECT_THAT(page.messages(), SizeIs(1));
  EXPECT_THAT(page.joins(), IsEmpty());
  EXPECT_THAT(call<v1::ListMessagesResponse>(bob_, fmt::format("thread_id: {}", id)).messages(), IsEmpty());
  EXPECT_FALSE(call<v1::GetThreadResponse>(bob_, fmt::format("thread_id: {}", id)).following());
  EXPECT_THAT(call<v1::ListSavedMessagesResponse>(bob_).messages(), IsEmpty());
  EXPECT_THAT(call<v1::ListRoomsResponse>(bob_, "hide_thread_replies: true").rooms(), SizeIs(1));
  EXPECT_EQ(refusal(bob_, "GetRoom", "name: 'other' match_former_name: true").reason, "ROOM_NOT_FOUND");
  EXPECT_EQ(call<v1::GetRegistrationResponse>({}).chat_name(), "");
}

TEST_F(UnfinishedUpgrade, MentionsUseTheOldCommandAndARetryMayFollowTheUpgrade) {
  const std::string id_field = fmt::format("request_id: '{}'", fresh_request_id(api_.node));
  const std::uint64_t id = post(ann_, "hello @bob", id_field);
  call<v1::EditMessageResponse>(ann_, fmt::format("message_id: {} body: 'hello'", id));
  EXPECT_THAT(details_of(id).mentioned_ids(), ElementsAre(bob_.id)) << "the old edit keeps the mentions";
  EXPECT_EQ(refusal(bob_, "ListActivity").reason, "UPGRADE_UNFINISHED") << "the state format is unchanged";
  support_format(chat::StateFormat::v5_activity);
  EXPECT_EQ(post(ann_, "hello @bob", id_field), id);
}

}  // namespace
}  // namespace parley::test
