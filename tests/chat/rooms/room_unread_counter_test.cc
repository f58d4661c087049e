// Tests that the unread counts of rooms are correct, and that computing them reads few rows.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "chat/query/room_unread_counter.h"
#include "tests/chat/chat_harness.h"
#include "tests/chat/statement_tracer.h"

namespace parley::chat {
namespace {

TEST(RoomUnreadCounter, CountsRecentMessagesOfOthersRegardlessOfEarlierQueries) {
  testing::ChatHarness harness;
  const std::vector<testing::User> users = {harness.create_account("ann"), harness.create_account("bob"),
                                            harness.create_account("eve")};
  std::mt19937_64 random(1);
  for (int round = 0; round < 4; ++round) {
    const std::string name = std::to_string(round);
    const RoomId room(harness.apply_as<CreateRoom>(users[0], NormalizedName{name, name}).position.value());
    harness.apply_as<ChangeMembers>(users[0], room, MemberChange::add, std::vector{users[1].id, users[2].id});
    std::vector<std::pair<MessageId, AccountId>> sent;
    for (const int burst : {300, 0, 1, 0, 600, 0, 150, 0, round == 0 ? 1'100 : 5, 0, 0}) {
      for (int i = 0; i < burst; ++i) {
        const testing::User& sender = users[random() % users.size()];
        sent.emplace_back(harness.send_to_room(sender, room, "hello").message.id, sender.id);
      }
      const testing::User& user = users[random() % users.size()];
      if (user.id != users[0].id) {  // The first user never marks messages as read.
        harness.apply_as<SetMemberState>(user, room, sent[random() % sent.size()].first);
      }
      const RoomView view = harness.read().room(user.id, room, {}).value();
      const auto counted = static_cast<std::ptrdiff_t>(std::min(sent.size(), base::kMaxUnreadCounted));
      const auto expected = std::count_if(sent.end() - counted, sent.end(), [&](const auto& message) {
        return message.first > view.membership->read_up_to && message.second != user.id;
      });
      ASSERT_EQ(view.unread_count, expected) << "round " << round << ", " << sent.size() << " messages";
    }
  }
}

TEST(RoomUnreadCounter, CountsAmongTheNewestMessagesOfBothLanesTogether) {
  const AccountId reader(1);
  const AccountId other(2);
  // Put 1,600 messages into two lanes, newest first: even ids into one lane and odd ids into the other. Only
  // the newest 1,000 are considered. Ten of those do not count as unread, because `reader` sent them.
  std::array<std::vector<MessageSender>, 2> lanes;
  for (std::uint64_t id = 1'600; id > 0; --id) {
    lanes.at(id % 2).push_back({MessageId(id), id > 1'590 ? reader : other});
  }
  EXPECT_EQ(RoomUnreadCounter::count(reader, lanes[0], lanes[1]), 990);
  EXPECT_EQ(RoomUnreadCounter::count(reader, lanes[0], {}), 795);
}

TEST(RoomUnreadCounter, ListingRoomsReadsEachUnreadMessageOnlyOnce) {
  const auto steps_of_listing = [](int unread) {
    testing::StatementTracer tracer;
    testing::ChatHarness harness;
    const testing::User ann = harness.create_account("ann");
    const testing::User bob = harness.create_account("bob");
    const RoomId room(harness.apply_as<CreateRoom>(ann, NormalizedName{"a", "a"}).position.value());
    harness.apply_as<JoinOrLeave>(bob, room, true);
    for (int i = 1; i < unread; ++i) {
      harness.send_to_room(ann, room, "hello");
    }
    EXPECT_TRUE(harness.read().rooms(ann.id, true, {}));
    harness.send_to_room(ann, room, "one more");
    Reader& reader = harness.read();
    tracer.start();
    EXPECT_EQ(reader.rooms(bob.id, true, {}).value().items.at(0).unread_count, unread);
    tracer.stop();
    return tracer.steps;
  };
  EXPECT_EQ(steps_of_listing(1'000), steps_of_listing(10));
}

}  // namespace
}  // namespace parley::chat
