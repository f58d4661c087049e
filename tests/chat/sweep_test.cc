// Tests that Sweep commands carry out large clean-ups in bounded steps. See rule 9 in docs/protocol.md, and
// scenario J9 in tests/scenarios.md.
#include <gmock/gmock.h>

#include <SQLiteCpp/Database.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <sstream>

#include "base/limits.h"
#include "tests/chat/chat_harness.h"

namespace parley::chat {
namespace {

using testing::ChatHarness;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Lt;
using testing::User;

std::multiset<std::string> rows(ChatHarness& harness) {
  std::istringstream lines(harness.dump_state({"state"}));
  std::multiset<std::string> rows;
  for (std::string line; std::getline(lines, line);) {
    rows.insert(line);
  }
  return rows;
}

// Calls `act` and returns the larger of the number of rows that it removed and the number that it added. A
// changed row counts as both.
template <class Act>
std::size_t rows_touched(ChatHarness& harness, Act act) {
  const auto before = rows(harness);
  act();
  const auto after = rows(harness);
  std::vector<std::string> removed;
  std::vector<std::string> added;
  std::ranges::set_difference(before, after, std::back_inserter(removed));
  std::ranges::set_difference(after, before, std::back_inserter(added));
  return std::max(removed.size(), added.size());
}

// Returns the accounts that received an AccountDeleted event about `deleted`, and expects that none received
// two.
std::set<AccountId> notified_of_deletion(const std::vector<SharedEvent>& events, AccountId deleted) {
  std::set<AccountId> notified;
  for (const SharedEvent& event : events) {
    const auto* payload = std::get_if<AccountDeleted>(&event->payload);
    if (payload != nullptr && payload->account == deleted) {
      for (const AccountId account : event->audience) {
        EXPECT_TRUE(notified.insert(account).second) << "an account was notified twice";
      }
    }
  }
  return notified;
}

TEST(Sweep, J9_DeletesAnAccountWithManyMessagesInBoundedSteps) {
  ChatHarness harness;
  const User star = harness.create_account("star");
  std::vector<User> fans;
  for (int i = 0; i < 6; ++i) {
    fans.push_back(harness.create_account("fan" + std::to_string(i)));
  }
  for (int i = 0; i < 2'200; ++i) {
    (void)harness.send(fans[static_cast<std::size_t>(i) % fans.size()], star);
  }
  const MessageId kept = harness.send(star, fans[0], "kept");
  EXPECT_LE(rows_touched(harness, [&] { (void)harness.delete_account(star); }), 30U);
  EXPECT_THAT(harness.message_ids(fans[0]), ElementsAre(kept));
  EXPECT_THAT(harness.message_ids(fans[1]), IsEmpty());
  std::size_t sweeps = 0;
  while (harness.machine().has_sweep_work()) {
    EXPECT_LE(rows_touched(harness, [&] { (void)harness.apply(Sweep{}); }), base::kMaxRowsPerCommand);
    (void)harness.send(fans[0], fans[1]);  // Sends continue between the sweeps.
    ++sweeps;
    ASSERT_THAT(sweeps, Lt(20U));
  }
  EXPECT_GE(sweeps, 5U);
  EXPECT_THAT(harness.message_ids(fans[0]), ElementsAre(kept));
  EXPECT_EQ(harness.message_ids(fans[1]).size(), sweeps);
  EXPECT_EQ(notified_of_deletion(harness.events, star.id).size(), fans.size());
}

TEST(Sweep, NotifiesEachPeerOfADeletedAccountOnceInSteps) {
  ChatHarness harness(FormatLimits{.max_rows_per_command = 8, .max_peers_notified_at_once = 3});
  const User star = harness.create_account("star");
  std::vector<User> fans;
  for (int i = 0; i < 10; ++i) {
    fans.push_back(harness.create_account("fan" + std::to_string(i)));
    (void)harness.send(fans.back(), star);
  }
  (void)harness.delete_account(fans[4]);
  (void)harness.sweep_all();
  (void)harness.delete_account(star);
  EXPECT_EQ(notified_of_deletion(harness.events, star.id).size(), 3U);
  (void)harness.sweep_all();
  EXPECT_EQ(notified_of_deletion(harness.events, star.id).size(), 9U);
}

TEST(Sweep, DeletesAConversationOnceBothAccountsAreDeleted) {
  for (const bool sweep_between : {true, false}) {
    ChatHarness harness;
    const User ada = harness.create_account("ada");
    const User bob = harness.create_account("bob");
    (void)harness.send(ada, bob);
    (void)harness.send(bob, ada);
    (void)harness.send(ada, ada);
    const MessageId hidden = harness.send(ada, bob);
    (void)harness.delete_messages(bob, {hidden});
    (void)harness.delete_account(ada);
    if (sweep_between) {
      (void)harness.sweep_all();
    }
    (void)harness.delete_account(bob);
    (void)harness.sweep_all();
    EXPECT_THAT(harness.dump_state({"account", "event", "node", "result", "state"}),
                ::testing::Not(::testing::HasSubstr("\n ")))
        << "no messages, conversations, members, sessions or deletions remain";
  }
}

TEST(Sweep, DeletesMessagesThatNeitherAccountCanSee) {
  ChatHarness harness;
  const User ada = harness.create_account("ada");
  const User bob = harness.create_account("bob");
  const MessageId one = harness.send(ada, bob, "bob deleted this");
  const MessageId two = harness.send(ada, bob, "bob keeps this");
  (void)harness.delete_messages(bob, {one});
  (void)harness.delete_account(ada);
  (void)harness.sweep_all();
  EXPECT_EQ(harness.dump_state().find("bob deleted this"), std::string::npos);
  EXPECT_THAT(harness.message_ids(bob), ElementsAre(two));
}

TEST(Sweep, DeletesExpiredStoredResultsInSteps) {
  ChatHarness harness(FormatLimits{.max_rows_per_command = 10});
  const User ada = harness.create_account("ada");
  for (int i = 0; i < 24; ++i) {
    (void)harness.send(ada, ada);
  }
  harness.timestamp().cluster_time_ms += base::kStoredResultLifetime_ms;
  (void)harness.apply(Tick{});
  const auto count_stored_results = [&harness] {
    EXPECT_TRUE(harness.machine().commit());
    return SQLite::Database(harness.path()).execAndGet("SELECT count(*) FROM result").getInt();
  };
  EXPECT_EQ(count_stored_results(), 25);
  for (const int remaining : {15, 5, 0}) {
    ASSERT_TRUE(harness.machine().has_sweep_work());
    EXPECT_EQ(harness.apply(Sweep{}).verdict, Verdict::done);
    EXPECT_EQ(count_stored_results(), remaining);
  }
  EXPECT_FALSE(harness.machine().has_sweep_work());
}

TEST(Sweep, NotifiesAPeerOfTwoDeletedAccountsAtSeparatePositions) {
  ChatHarness harness(FormatLimits{.max_peers_notified_at_once = 1});
  const User ada = harness.create_account("ada");
  const User bob = harness.create_account("bob");
  const User eve = harness.create_account("eve");
  const User fay = harness.create_account("fay");
  for (const User* deleted : {&ada, &bob}) {
    (void)harness.send(*deleted, eve);
    (void)harness.send(*deleted, fay);
  }
  (void)harness.delete_account(ada);
  (void)harness.delete_account(bob);
  (void)harness.sweep_all();
  std::set<std::pair<Position, AccountId>> seen;
  for (const SharedEvent& event : harness.events) {
    if (!std::holds_alternative<SessionsEnded>(event->payload)) {
      for (const AccountId account : event->audience) {
        EXPECT_TRUE(seen.insert({event->position, account}).second) << "two events at one position";
      }
    }
  }
  EXPECT_EQ(notified_of_deletion(harness.events, ada.id), (std::set<AccountId>{eve.id, fay.id}));
  EXPECT_EQ(notified_of_deletion(harness.events, bob.id), (std::set<AccountId>{eve.id, fay.id}));
}

}  // namespace
}  // namespace parley::chat
