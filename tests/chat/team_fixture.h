// TeamFixture is a chat with four accounts in one public room, in state format 5 unless a test chooses
// another. Ann is the admin and owns the room. run() applies each command twice, to check that a retry has no
// second effect.
//
// Used only on the test's thread.
#pragma once

#include <gmock/gmock.h>

#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "tests/chat/chat_harness.h"

namespace parley::chat::testing {

class TeamFixture : public ::testing::Test {
 protected:
  static constexpr bool kUnread = true;
  static constexpr bool kRead = false;
  using Item = std::tuple<ActivityKind, MessageId, bool>;
  using Items = std::vector<Item>;
  using Ids = std::vector<MessageId>;
  using Accounts = std::vector<AccountId>;

  explicit TeamFixture(FormatLimits limits = {}, StateFormat format = StateFormat::v5_activity)
      : harness_(limits) {
    harness_.apply(RaiseFormat{format});
    room_ = create_room(ann_, "general");
    harness_.apply_as<ChangeMembers>(ann_, room_, MemberChange::add, Accounts{bob_.id, cat_.id, dan_.id});
  }
  void TearDown() override { EXPECT_EQ(harness_.machine().rehash_some(100'000), RehashStatus::agrees); }

  // Applies the command twice. The retry must return the same result and cause no event. It must change no
  // row outside the table `state`, which holds the applied position.
  CommandResult run(const Command& command) {
    const CommandResult result = harness_.apply(command);
    const std::string rows = harness_.dump_state({"state"});
    const std::size_t event_count = harness_.events.size();
    CommandResult retried = harness_.apply_again(result.position.value());
    EXPECT_TRUE(std::exchange(retried.is_retry, false));
    EXPECT_EQ(retried, result);
    EXPECT_EQ(harness_.dump_state({"state"}), rows);
    EXPECT_EQ(harness_.events.size(), event_count);
    return result;
  }
  template <class Kind>
  CommandResult run_as(const User& user, auto... fields) {
    return run(Kind{harness_.new_request_key(), user.principal(), std::move(fields)...});
  }
  template <class Kind>
  void expect_done(const User& user, auto... fields) {
    EXPECT_EQ(run_as<Kind>(user, std::move(fields)...).verdict, Verdict::done);
  }

  RoomId create_room(const User& user, const std::string& name, bool is_private = false,
                     bool hides_past = false) {
    return RoomId(
        run_as<CreateRoom>(user, NormalizedName{name, name}, "", is_private, hides_past).position.value());
  }
  // Sends to `room_`, unless the command names a recipient or another room.
  CommandResult try_post(const User& user, SendMessage send) {
    send.request = harness_.new_request_key();
    send.principal = user.principal();
    send.body = send.body.empty() ? "text" : send.body;
    send.room = send.room.is_none() && send.recipient.empty() ? room_ : send.room;
    return run(send);
  }
  MessageId post(const User& user, SendMessage send = {}) {
    const CommandResult result = try_post(user, std::move(send));
    EXPECT_EQ(result.verdict, Verdict::done);
    return result.message.id;
  }
  MessageId mention(const User& user, Mentions mentions) {
    return post(user, {.mentions = std::move(mentions)});
  }
  MessageId reply(const User& user, MessageId thread) { return post(user, {.thread = thread}); }
  Position edit(const User& user, MessageId id, Mentions mentions) {
    const std::string text = "edit " + std::to_string(harness_.position().value());
    const CommandResult result =
        run_as<ChangeMessage>(user, id, MessageChange::edit, text, std::move(mentions));
    EXPECT_EQ(result.verdict, Verdict::done);
    return result.position;
  }

  // Lists the account's activity items two at a time, and checks the unread count against them.
  std::vector<ActivityItem> activity(const User& user, bool unread_only = false) {
    std::vector<ActivityItem> all;
    ActivityPage listed;
    do {
      listed = harness_.read().activity(user.id, unread_only, {2, listed.page.next_page_token}).value();
      all.insert(all.end(), listed.page.items.begin(), listed.page.items.end());
    } while (!listed.page.next_page_token.empty());
    EXPECT_EQ(std::int64_t{listed.unread_count}, std::ranges::count_if(all, &ActivityItem::is_unread));
    return all;
  }
  Items items(const User& user, bool unread_only = false) {
    Items found;
    for (const ActivityItem& item : activity(user, unread_only)) {
      found.emplace_back(item.kind, item.message.id, item.is_unread);
    }
    return found;
  }
  RoomView view(const User& user, RoomId room = {}, RoomOptions options = {}) {
    return harness_.read().room(user.id, room.is_none() ? room_ : room, "", options).value();
  }
  MessageDetails details(const User& user, MessageId id) {
    const SharedDetails found = harness_.read().message(user.id, id).value().message.details;
    return found ? *found : MessageDetails{};
  }
  template <class Payload>
  Payload last_event() {
    return std::get<Payload>(harness_.events.back()->payload);
  }
  // Whether the SQL table has any rows.
  bool has_rows(const std::string& table) {
    return ("\n" + harness_.dump_state()).contains("\n" + table + "\n ");
  }

  ChatHarness harness_;
  User ann_ = harness_.create_account("ann");
  User bob_ = harness_.create_account("bob");
  User cat_ = harness_.create_account("cat");
  User dan_ = harness_.create_account("dan");
  RoomId room_;
};

}  // namespace parley::chat::testing
