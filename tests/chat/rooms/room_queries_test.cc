// Tests what people can read about a room: a change of its owner, its preview, its join notices, its former
// names, and its messages from a date.
#include "tests/chat/team_fixture.h"

namespace parley::chat {
namespace {

class RoomQueries : public testing::TeamFixture {
 protected:
  void rename(RoomId room, const std::string& name) {
    EXPECT_EQ(harness_.apply_as<UpdateRoom>(ann_, room, NormalizedName{name, name}).verdict, Verdict::done);
  }
};

TEST_F(RoomQueries, MembersLearnWhoSucceedsTheLastOwner) {
  expect_done<JoinOrLeave>(ann_, room_, false);
  harness_.sweep_all();
  const auto changed = last_event<RoomChanged>();
  EXPECT_EQ(std::tuple(changed.change, changed.accounts),
            std::tuple(MemberChange::make_owner, Accounts{bob_.id}));
}

TEST_F(RoomQueries, OnlyAPublicRoomWithItsPastCanBePreviewed) {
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

TEST_F(RoomQueries, EachJoinIsOnExactlyOnePage) {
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

TEST_F(RoomQueries, AFormerNameFindsTheRoomThatHadItLast) {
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

TEST_F(RoomQueries, AListCanStartAtATime) {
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
