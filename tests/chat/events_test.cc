// Tests the events that applying a command emits, and that a replay from the state returns the same events.
#include <gmock/gmock.h>

#include <algorithm>
#include <set>

#include "tests/chat/chat_harness.h"
#include "tests/chat/random_workload.h"

namespace parley::chat {
namespace {

using testing::ChatHarness;
using ::testing::ElementsAre;
using testing::RandomWorkload;
using ::testing::UnorderedElementsAre;
using testing::User;

bool is_client_event(const SharedEvent& event) {
  return !std::holds_alternative<SessionsEnded>(event->payload);
}

std::vector<Event> client_events(const std::vector<SharedEvent>& events) {
  std::vector<Event> out;
  for (const SharedEvent& event : events) {
    if (is_client_event(event)) {
      out.push_back(*event);
    }
  }
  return out;
}

std::vector<Event> replay(ChatHarness& harness, Position after, std::size_t max_rows) {
  std::vector<Event> out;
  Reader& reader = harness.read();
  while (after < reader.applied()) {
    const auto part = reader.events_between(after, reader.applied(), max_rows);
    EXPECT_TRUE(part.has_value() && part->has_value());
    EXPECT_GT((*part)->through, after);
    for (const SharedEvent& event : (*part)->events) {
      out.push_back(*event);
    }
    after = (*part)->through;
  }
  return out;
}

TEST(Events, SendReadAndDeletionEventsHaveTheRightAudiences) {
  ChatHarness harness;
  const User ada = harness.create_account("ada");
  const User bob = harness.create_account("bob");
  const User eve = harness.create_account("eve");
  harness.events.clear();
  const auto one = harness.try_send(ada, "bob");
  const MessageId two = harness.send(eve, bob);
  (void)harness.mark_read(bob, {one.message.id, two});
  const auto read_at = harness.position();
  (void)harness.delete_messages(bob, {two});
  (void)harness.delete_account(bob);
  const auto events = client_events(harness.events);
  ASSERT_EQ(events.size(), 7U);
  EXPECT_THAT(events[0].audience, UnorderedElementsAre(ada.id, bob.id));
  EXPECT_EQ(std::get<MessageSent>(events[0].payload).message, one.message);
  EXPECT_EQ(events[0].author, ada.id);
  EXPECT_EQ(events[0].request_id, one.message.request_id);
  // One MarkRead emits three events with disjoint audiences: one for the reader and one for each sender.
  for (std::size_t i = 2; i <= 4; ++i) {
    EXPECT_EQ(events[i].position, read_at);
    EXPECT_EQ(std::get<MessagesRead>(events[i].payload).reader_name, "bob");
  }
  EXPECT_THAT(events[2].audience, ElementsAre(bob.id));
  EXPECT_THAT(std::get<MessagesRead>(events[2].payload).message_ids, ElementsAre(one.message.id, two));
  EXPECT_THAT(events[3].audience, ElementsAre(ada.id));
  EXPECT_THAT(std::get<MessagesRead>(events[3].payload).message_ids, ElementsAre(one.message.id));
  EXPECT_THAT(events[4].audience, ElementsAre(eve.id));
  EXPECT_THAT(events[5].audience, ElementsAre(bob.id));
  EXPECT_THAT(std::get<MessagesDeleted>(events[5].payload).message_ids, ElementsAre(two));
  EXPECT_THAT(events[6].audience, UnorderedElementsAre(ada.id, eve.id));
  EXPECT_EQ(std::get<AccountDeleted>(events[6].payload), (AccountDeleted{.account = bob.id, .name = "bob"}));
}

TEST(Events, CommandThatChangesNothingEmitsNoEvent) {
  ChatHarness harness;
  const User ada = harness.create_account("ada");
  const User bob = harness.create_account("bob");
  const MessageId one = harness.send(ada, bob);
  (void)harness.mark_read(bob, {one});
  harness.events.clear();
  (void)harness.mark_read(bob, {one});
  (void)harness.mark_read(ada, {one});
  (void)harness.try_send(ada, "nobody");
  EXPECT_TRUE(harness.events.empty());
}

TEST(Events, ReplayEqualsTheLiveEvents) {
  ChatHarness harness;
  std::vector<User> users;
  for (const char* name : {"ada", "bob", "eve"}) {
    users.push_back(harness.create_account(name));
  }
  std::vector<MessageId> ids;
  for (std::size_t i = 0; i < 60; ++i) {
    ids.push_back(harness.send(users[i % 3], users[(i * 7 + 1) % 3], "message " + std::to_string(i)));
    if (i % 5 == 4) {
      (void)harness.mark_read(users[i % 3], {ids.end() - 5, ids.end()});
    }
  }
  const auto live = client_events(harness.events);
  for (const std::size_t max_rows : {1U, 2U, 7U, 1'000U}) {
    for (const std::uint64_t after : {0U, 1U, 20U, 63U}) {
      auto replayed = replay(harness, Position(after), max_rows);
      std::vector<Event> expected;
      std::ranges::copy_if(live, std::back_inserter(expected),
                           [&](const Event& event) { return event.position > Position(after); });
      ASSERT_EQ(replayed.size(), expected.size());
      for (std::size_t i = 0; i < expected.size(); ++i) {
        // A replayed message carries its current read flag, which may have changed since the live event.
        if (auto* sent = std::get_if<MessageSent>(&replayed[i].payload)) {
          sent->message.read = std::get<MessageSent>(expected[i].payload).message.read;
        }
        EXPECT_EQ(replayed[i], expected[i]) << i;
      }
    }
  }
}

TEST(Events, AccountGetsAtMostOneEventPerPosition) {
  ChatHarness harness;
  const User ada = harness.create_account("ada");
  const User bob = harness.create_account("bob");
  const User eve = harness.create_account("eve");
  const MessageId one = harness.send(ada, bob);
  const MessageId two = harness.send(eve, bob);
  (void)harness.mark_read(bob, {one, two});
  (void)harness.send(eve, ada);
  const auto events = harness.read().account_events_after(ada.id, Position(0), 100);
  ASSERT_TRUE(events.has_value() && events->has_value());
  std::vector<std::uint64_t> positions;
  for (const SharedEvent& event : **events) {
    positions.push_back(event->position.value());
  }
  EXPECT_THAT(positions, ElementsAre(one.value(), two.value() + 1, two.value() + 2));
  EXPECT_EQ(harness.read().account_events_after(ada.id, Position(0), 2)->value().size(), 2U);
}

// Compares account_events_after(), which replays for one account, with events_between(), which replays for
// all accounts.
TEST(Events, AccountReplayEqualsTheFilteredReplayForAllAccounts) {
  ChatHarness harness;
  RandomWorkload workload(harness, 7);
  for (int i = 0; i < 300; ++i) {
    workload.step();
  }
  for (const std::uint64_t after : {0U, 100U, 250U}) {
    const auto all_events = replay(harness, Position(after), 50);
    for (const User& user : workload.users()) {
      std::vector<Event> expected;
      std::ranges::copy_if(all_events, std::back_inserter(expected),
                           [&](const Event& event) { return event.is_for(user.id); });
      std::vector<Event> found;
      Position at(after);
      while (true) {
        const auto part = harness.read().account_events_after(user.id, at, 7);
        ASSERT_TRUE(part.has_value() && part->has_value());
        for (const SharedEvent& event : **part) {
          found.push_back(*event);
          at = event->position;
        }
        if ((*part)->size() < 7) {
          break;
        }
      }
      EXPECT_EQ(found, expected);
    }
  }
}

TEST(Events, ReplayIncludesAMessageOnlyForAccountsThatStillSeeIt) {
  ChatHarness harness;
  const User ada = harness.create_account("ada");
  const User bob = harness.create_account("bob");
  const MessageId one = harness.send(ada, bob);
  const MessageId two = harness.send(bob, ada);
  (void)harness.delete_messages(ada, {one});
  (void)harness.delete_account(bob);
  const auto events = replay(harness, Position(1), 100);
  EXPECT_TRUE(std::ranges::none_of(events, [&](const Event& e) { return e.position.value() == one.value(); }))
      << "its recipient is gone: hidden from both";
  const auto second =
      std::ranges::find_if(events, [&](const Event& e) { return e.position.value() == two.value(); });
  ASSERT_NE(second, events.end());
  EXPECT_THAT(second->audience, ElementsAre(ada.id));
}

TEST(Events, ReplayIsLimitedByTheNumberOfStoredEvents) {
  ChatHarness harness(FormatLimits{.max_events = 3});
  const User ada = harness.create_account("ada");
  std::vector<Position> marks;
  for (int i = 0; i < 5; ++i) {
    const MessageId note = harness.send(ada, ada);
    (void)harness.delete_messages(ada, {note});
    marks.push_back(harness.position());
  }
  EXPECT_EQ(*harness.read().oldest_replayable(), marks[1]);
  EXPECT_FALSE(
      harness.read().events_between(Position(marks[1].value() - 1), harness.position(), 100)->has_value());
  EXPECT_FALSE(harness.read().account_events_after(ada.id, Position(1), 100)->has_value());
  EXPECT_TRUE(harness.read().events_between(marks[1], harness.position(), 100)->has_value());
}

TEST(Events, ReplayIsLimitedByStoredBytesAndByPositions) {
  ChatHarness by_bytes(FormatLimits{.max_events_bytes = 40});
  const User ada = by_bytes.create_account("ada");
  for (int i = 0; i < 5; ++i) {
    (void)by_bytes.delete_messages(ada, {by_bytes.send(ada, ada)});
  }
  EXPECT_GT(*by_bytes.read().oldest_replayable(), Position(0));
  ChatHarness by_distance(FormatLimits{.max_replay_positions = 4});
  const User bob = by_distance.create_account("bob");
  for (int i = 0; i < 10; ++i) {
    (void)by_distance.send(bob, bob);
  }
  EXPECT_EQ(by_distance.read().oldest_replayable()->value(), by_distance.position().value() - 4);
}

TEST(Events, ReplayFromBeyondTheSnapshotIsEmptyRatherThanTooOld) {
  ChatHarness harness;
  (void)harness.create_account("ada");
  const auto replay = harness.read().events_between(Position(100), Position(200), 10);
  ASSERT_TRUE(replay.has_value() && replay->has_value());
  EXPECT_TRUE((*replay)->events.empty());
  EXPECT_EQ((*replay)->through, Position(100));
}

}  // namespace
}  // namespace parley::chat
