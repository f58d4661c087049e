// Tests two resources that sessions share: the serialized views of an event (EventViewCache), and the node's
// read queue (ReadThrottle).
#include <gtest/gtest.h>

#include <chrono>
#include <deque>
#include <memory>
#include <vector>

#include "parley/v1/api.pb.h"
#include "service/encoding/api_conversion.h"
#include "service/encoding/event_view_cache.h"
#include "service/limits/read_throttle.h"

namespace parley::service {
namespace {

using namespace std::chrono_literals;

// The same message event looks different to each viewer, so the accounts have different roles: account 1 sent
// the message, 2 and 3 reacted to it, 4 joined too late to see the message that it quotes, and 5 caused the
// event.
TEST(EventViewCache, EveryViewerGetsExactlyTheirOwnView) {
  chat::MessageDetails details;
  details.reply_to = {.id = chat::MessageId(20), .sender = chat::AccountId(1), .text = "before 4 joined"};
  details.reactions = {{.emoji = "a", .accounts = {chat::AccountId(2)}},
                       {.emoji = "b", .accounts = {chat::AccountId(3)}}};
  chat::Message message;
  message.id = chat::MessageId(40);
  message.sender = chat::AccountId(1);
  message.request_id = "the sender's request";
  message.details = chat::SharedDetails(details);
  std::vector<chat::RoomMember> members;
  for (std::uint64_t id = 1; id <= 7; ++id) {
    members.push_back({.account = chat::AccountId(id), .visible_after = chat::MessageId(id == 4 ? 30 : 0)});
  }
  chat::Event event{.author = chat::AccountId(5),
                    .request_id = "the author's request",
                    .room_members = chat::RoomMemberList(members)};
  EventViewCache views;
  for (const auto& payload :
       std::vector<decltype(event.payload)>{chat::MessageSent{message}, chat::MessageChanged{message}}) {
    event.payload = payload;
    const auto shared = std::make_shared<const chat::Event>(event);
    for (const std::uint64_t id : {6U, 1U, 2U, 3U, 4U, 5U, 7U}) {
      v1::WatchResponse expected;
      convert(event, chat::AccountId(id), expected);
      EXPECT_EQ(views.serialize(shared, chat::AccountId(id)), expected.SerializeAsString()) << id;
      EXPECT_EQ(has_personal_view(event, chat::AccountId(id)), id <= 5) << id;
    }
  }
}

class ThrottledReads : public ::testing::Test {
 protected:
  bool admit(const ReadThrottle::Key& key = {}) {
    return throttle_->admit(key, [this](const auto& permit) { admitted_reads_.push_back(permit); });
  }
  // Queues a long backlog of reads, and then completes `count` reads that each report `query_time`.
  void run_reads(int count, std::chrono::nanoseconds query_time) {
    for (int i = 0; i < 1'000; ++i) {
      EXPECT_TRUE(admit());
    }
    for (int i = 0; i < count; ++i) {
      const auto permit = admitted_reads_.front();
      admitted_reads_.pop_front();
      permit->release(query_time);
    }
  }

  std::shared_ptr<ReadThrottle> throttle_ = std::make_shared<ReadThrottle>();
  std::deque<std::shared_ptr<ReadThrottle::Permit>> admitted_reads_;
};

TEST_F(ThrottledReads, AdmitsExpensiveReadsOneAtATimeAndCheapReadsTogether) {
  run_reads(100, 10ms);
  EXPECT_EQ(admitted_reads_.size(), 1U);
  run_reads(100, 40us);
  EXPECT_GT(admitted_reads_.size(), 90U);
}

TEST_F(ThrottledReads, BacklogIsBoundedAndDoesNotDelayOtherSessionsOrStaleReads) {
  std::size_t admitted = 0;
  while (admitted < 100'000 && admit()) {
    ++admitted;
  }
  const std::size_t started = admitted_reads_.size();
  EXPECT_EQ(admitted, started + ReadThrottle::kMaxWaitingReads);
  ReadThrottle::Key other;
  other.session.bytes[0] = 1;
  EXPECT_TRUE(admit(other));
  EXPECT_TRUE(admit({.is_stale = true}));
  EXPECT_EQ(admitted_reads_.size(), started + 2);
}

}  // namespace
}  // namespace parley::service
