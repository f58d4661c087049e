// Tests that buffering inserted rows in memory (InsertBuffer) has no visible effect. Each commit flushes the
// buffer, so the first test applies the same commands to a state that commits only at the end and to a state
// that commits after every command.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <random>

#include "tests/chat/chat_harness.h"
#include "tests/chat/statement_tracer.h"

namespace parley::chat {
namespace {

// Applies one command, chosen by the random number `draw`. Most commands are sends, with request ids that are
// slightly out of order. Some are retries of recent entries. A few must read rows that may still be in the
// InsertBuffer.
CommandResult apply_random_command(testing::ChatHarness& harness, const testing::User& ada,
                                   const testing::User& bob, std::uint64_t draw) {
  const std::uint64_t last = harness.position().value();
  const std::uint64_t recent = last - (draw >> 16U) % std::min<std::uint64_t>(last - 1, 300);
  ++harness.timestamp().wall_unix_ms;
  switch (draw % 1000) {
    case 0:
      return harness.mark_read(bob, {MessageId(recent), MessageId(last + 1)});
    case 1:
      return harness.delete_messages(ada, {MessageId(last)});
    case 2:
      return harness.apply(CompareStates{});
    default:
      break;
  }
  if (draw % 7 == 0) {
    return harness.apply_again(recent);
  }
  const auto id =
      harness.request_id_at(harness.timestamp().wall_unix_ms - static_cast<std::int64_t>((draw >> 32U) % 60));
  return harness.apply(SendMessage{
      .request = {.id = id}, .principal = ada.principal(), .recipient = bob.name, .body = "hello"});
}

class InsertBufferTest : public ::testing::TestWithParam<std::int64_t> {};

TEST_P(InsertBufferTest, BufferingChangesNoResultHashOrRow) {
  testing::ChatHarness lazy({.max_results = GetParam()});
  testing::ChatHarness eager({.max_results = GetParam()});
  const testing::User ada = lazy.create_account("ada");
  const testing::User bob = lazy.create_account("bob");
  (void)eager.create_account("ada");
  (void)eager.create_account("bob");
  std::mt19937_64 random(static_cast<std::uint64_t>(GetParam()));
  for (int step = 1; step <= 2'000; ++step) {
    const std::uint64_t draw = random();
    ASSERT_EQ(apply_random_command(lazy, ada, bob, draw), apply_random_command(eager, ada, bob, draw))
        << step;
    ASSERT_TRUE(eager.machine().commit());
    ASSERT_EQ(lazy.machine().hash(), eager.machine().hash()) << step;
    ASSERT_EQ(lazy.machine().next_expiry_cluster_time_ms(), eager.machine().next_expiry_cluster_time_ms());
    ASSERT_NE(lazy.machine().rehash_some(3), RehashStatus::differs) << step;
  }
  EXPECT_EQ(lazy.dump_state(), eager.dump_state());
}

// The parameter is the limit on stored results. The first limit is below the insert buffer's capacity, the
// second is above that capacity, and the third is so high that the test never reaches it.
INSTANTIATE_TEST_SUITE_P(Kept, InsertBufferTest, ::testing::Values(40, 400, 1'000'000));

// The request ids in this test are slightly out of order, like those of concurrent clients. StoredResultTable
// keeps a Bloom filter of recent request ids, and the test sends enough messages that the table clears this
// filter once.
TEST(RecentRequestIds, SendsOutOfOrderNeedFewQueriesAndEveryRetryIsRecognized) {
  constexpr std::size_t kSends = 5'000;
  testing::StatementTracer tracer;
  testing::ChatHarness harness;
  const testing::User ada = harness.create_account("ada");
  const std::uint64_t first = harness.position().next().value();
  std::mt19937_64 random(1);
  tracer.start();
  for (std::size_t i = 0; i < kSends; ++i) {
    const std::int64_t now_ms = ++harness.timestamp().wall_unix_ms;
    auto id = harness.request_id_at(now_ms - static_cast<std::int64_t>(random() % 200));
    id.bytes[14] = static_cast<std::uint8_t>(random());
    (void)harness.apply(SendMessage{
        .request = {.id = id}, .principal = ada.principal(), .recipient = "ada", .body = "hello"});
  }
  tracer.stop();
  const auto is_lookup = [](const std::string& sql) { return sql.starts_with("SELECT owner"); };
  EXPECT_LT(std::ranges::count_if(tracer.statements, is_lookup), kSends / 10);
  for (std::uint64_t entry = first; entry < first + kSends; ++entry) {
    ASSERT_TRUE(harness.apply_again(entry).is_retry) << entry;
  }
}

}  // namespace
}  // namespace parley::chat
