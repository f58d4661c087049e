// Tests the state hash (rule 13 in docs/protocol.md). Equal states must have the same hash, regardless of
// each node's rollbacks and restarts. A row that was changed outside the state machine must be detected.
#include <gmock/gmock.h>

#include <SQLiteCpp/Database.h>

#include <limits>
#include <random>
#include <string>
#include <vector>

#include "chat/integrity/state_inspection.h"
#include "tests/chat/chat_harness.h"
#include "tests/chat/fault_vfs.h"
#include "tests/chat/random_workload.h"

namespace parley::chat {
namespace {

using testing::FaultVfs;
using testing::Script;
using testing::User;
using testing::World;

constexpr const char* kFailingVfs = "parley-fault-hash";
constexpr int kAllRows = std::numeric_limits<int>::max();

void run_sql(const std::string& path, const std::string& sql) {
  SQLite::Database db(path, SQLite::OPEN_READWRITE, 1'000);
  ASSERT_EQ(sqlite3_wal_autocheckpoint(db.getHandle(), 0), SQLITE_OK);
  db.exec(sql);
}

// Puts a few rows into each table of state format 1, and commits.
void fill(World& world) {
  const User ada = world.create("ada");
  const User bob = world.create("bob");
  const User eve = world.create("eve");
  const MessageId read = world.send(ada, bob);
  (void)world.send(bob, ada);
  (void)world.send(ada, eve);
  (void)world.mark(bob, {read});
  (void)world.apply(AnnounceNode{.node = base::NodeId(1), .incarnation = base::Incarnation(7)});
  (void)world.erase_account(eve);
  EXPECT_TRUE(world.machine().commit().has_value());
}

// Runs a random workload with rollbacks, interleaved with the steps of a rehash. The incrementally maintained
// hash must always equal the hash that is recomputed from the rows.
void live_and_recount(std::uint64_t seed) {
  SCOPED_TRACE("seed " + std::to_string(seed));
  FaultVfs vfs(kFailingVfs);
  World world({.max_results = 60, .max_events = 20}, kFailingVfs);
  World twin({.max_results = 60, .max_events = 20});
  Script script(world, seed);
  std::mt19937_64 random(seed);
  int counts = 0;
  int compared = 0;
  for (int i = 0; i < 1'500; ++i) {
    script.step();
    if (random() % 50 == 0) {
      vfs.fail_writes_after(0, SQLITE_IOERR_WRITE);
      ASSERT_FALSE(world.machine().commit().has_value());
      vfs.heal();
      world.replay();
    }
    if (random() % 30 == 0) {
      (void)world.apply(CompareStates{});
    }
    const auto recount = world.machine().recount_some(1 + static_cast<int>(random() % 40));
    ASSERT_TRUE(recount.has_value()) << recount.error().what;
    ASSERT_NE(*recount, Recount::differs) << "entry " << i;
    counts += *recount == Recount::agrees ? 1 : 0;
    for (const CountedState& state : world.machine().take_counted()) {
      ASSERT_EQ(state.kept, state.counted) << "entry " << state.position.value();
      ++compared;
    }
  }
  EXPECT_GT(counts, 20);
  EXPECT_GT(compared, 20);
  for (std::size_t i = 2; i <= world.position().value(); ++i) {
    ASSERT_TRUE(twin.machine().apply(Position(i), world.log()[i - 1].stamp, world.log()[i - 1].command));
  }
  ASSERT_TRUE(world.machine().hash().has_value());
  EXPECT_EQ(world.machine().hash(), twin.machine().hash());
}

TEST(StateHash, IncrementalHashMatchesTheRowsDespiteRollbacks) {
  for (const std::uint64_t seed : {1U, 2U, 3U}) {
    live_and_recount(seed);
  }
}

TEST(StateHash, SurvivesARestartAndChangesWithEachEntry) {
  World world;
  fill(world);
  const auto before = world.machine().hash();
  ASSERT_TRUE(before.has_value());
  world.crash_and_open();
  EXPECT_EQ(world.machine().hash(), before);
  ASSERT_TRUE(world.machine().apply_nothing(world.position().next()).has_value());
  EXPECT_NE(world.machine().hash(), before);
}

// Nodes of different releases compare their hashes. If this value has to change, increase kStateHashVersion.
TEST(StateHash, MatchesTheValueOfEarlierReleases) {
  World world;
  fill(world);
  EXPECT_EQ(world.machine().hash(), (StateHash{.version = 1, .value = 0xfb93ca1ad75da5cb}));
}

TEST(StateHash, StaysValidAfterReassignmentToAnotherCluster) {
  World world;
  fill(world);
  const base::ClusterId another{{9}};
  const Position further(1ULL << 33U);
  ASSERT_TRUE(world.machine().go_on_as(another, further));
  ASSERT_TRUE(world.machine().commit());
  EXPECT_EQ(world.machine().recount_some(kAllRows), Recount::agrees);
  EXPECT_EQ(world.machine().applied(), further);
  EXPECT_EQ(world.machine().cluster_id(), another);
}

TEST(StateHash, RehashDetectsAChangeInAnyTable) {
  for (const char* sql : {
           "UPDATE account SET password_hash = 'mine' WHERE name = 'ada'",
           "UPDATE session SET expires_ms = expires_ms + 1",
           "UPDATE conversation SET low = high",
           "DELETE FROM member WHERE account = 2",
           "UPDATE message SET body = 'Hello'",
           "UPDATE message SET lane = 0 WHERE lane = 1",
           "UPDATE result SET digest = 0",
           "INSERT INTO event VALUES (1, 1, x'', x'')",
           "DELETE FROM deletion",
           "UPDATE node SET http_address = 'elsewhere'",
       }) {
    SCOPED_TRACE(sql);
    World world;
    fill(world);
    ASSERT_EQ(world.machine().recount_some(kAllRows), Recount::agrees);
    run_sql(world.path(), sql);
    EXPECT_EQ(world.machine().recount_some(kAllRows), Recount::differs);
    world.crash_and_open();
    EXPECT_EQ(world.machine().recount_some(kAllRows), Recount::differs) << "the next day, too";
  }
}

// Runs `sql` to simulate a release without state hashes, which advances the applied position but not the
// hash. The hash must then be recomputed in steps while further entries are applied.
void count_after_an_older_program(const std::string& what_it_did) {
  World world;
  World twin;
  Script script(twin, 5);
  for (int i = 0; i < 400; ++i) {
    script.step();
  }
  const auto run_until = [&](std::uint64_t end) {
    for (std::uint64_t i = world.machine().applied().value() + 1; i <= end; ++i) {
      ASSERT_TRUE(
          world.machine().apply(Position(i), twin.log()[i - 1].stamp, twin.log()[i - 1].command).has_value());
    }
    ASSERT_TRUE(world.machine().commit().has_value());
  };
  run_until(200);
  run_sql(world.path(), what_it_did);
  world.crash_and_open();
  EXPECT_EQ(world.machine().hash(), std::nullopt);
  std::uint64_t end = 200;
  while (!world.machine().hash()) {
    ASSERT_NE(world.machine().recount_some(7), Recount::differs);
    run_until(++end);
  }
  EXPECT_GT(end, 210U) << "in steps, while entries go on being applied";
  ASSERT_LT(end, twin.position().value());
  run_until(twin.position().value());
  EXPECT_EQ(world.machine().hash(), twin.machine().hash());
  EXPECT_EQ(world.machine().recount_some(kAllRows), Recount::agrees);
}

TEST(StateHash, IsComputedForAStateFromAnOlderRelease) {
  count_after_an_older_program(
      "ALTER TABLE state DROP COLUMN hash; ALTER TABLE state DROP COLUMN hash_version;"
      "ALTER TABLE state DROP COLUMN hash_position");
}

TEST(StateHash, IsRecomputedAfterAnOlderReleaseWroteTheState) {
  count_after_an_older_program("UPDATE state SET hash = 1, hash_position = applied - 1");
}

std::vector<CountedState> count_all(World& world) {
  EXPECT_TRUE(world.machine().wants_recount());
  EXPECT_TRUE(world.machine().recount_some(kAllRows).has_value());
  EXPECT_FALSE(world.machine().wants_recount());
  return world.machine().take_counted();
}

// Each hash refers to the position of its CompareStates entry, even if more entries are applied before the
// rehash completes.
TEST(StateHash, EachCompareStatesYieldsAHashAfterTheRehash) {
  World world;
  fill(world);
  EXPECT_FALSE(world.machine().wants_recount());
  (void)world.apply(CompareStates{});
  const CountedState first{
      .position = world.position(), .kept = *world.machine().hash(), .counted = *world.machine().hash()};
  ASSERT_EQ(world.machine().recount_some(3), Recount::under_way);
  EXPECT_TRUE(world.machine().take_counted().empty());
  const User zoe = world.create("zoe");
  (void)world.apply(CompareStates{});
  const CountedState second{
      .position = world.position(), .kept = *world.machine().hash(), .counted = *world.machine().hash()};
  (void)world.send(zoe, zoe);
  EXPECT_EQ(count_all(world), (std::vector{first, second}));
  EXPECT_TRUE(world.machine().take_counted().empty());
}

TEST(StateHash, CompareStatesYieldsBothIncrementalAndRecomputedHash) {
  World world;
  World twin;
  fill(world);
  fill(twin);
  run_sql(world.path(), "UPDATE message SET body = 'Hello' WHERE id = 5");
  for (World* const one : {&world, &twin}) {
    (void)one->apply(CompareStates{});
    (void)one->create("zoe");
  }
  const auto changed = count_all(world);
  const auto whole = count_all(twin);
  ASSERT_EQ(changed.size(), 1U);
  ASSERT_EQ(whole.size(), 1U);
  EXPECT_EQ(changed[0].kept, whole[0].kept);
  EXPECT_NE(changed[0].counted, whole[0].counted);
  EXPECT_EQ(whole[0].kept, whole[0].counted);
}

TEST(StateHash, CompareStatesWorksOnAStateFromAnOlderRelease) {
  World world;
  World twin;
  fill(world);
  fill(twin);
  run_sql(world.path(), "UPDATE state SET hash = 1, hash_position = applied - 1");
  world.crash_and_open();
  for (World* const one : {&world, &twin}) {
    (void)one->apply(CompareStates{});
    (void)one->create("zoe");
  }
  EXPECT_EQ(count_all(world), count_all(twin));
  EXPECT_EQ(world.machine().hash(), twin.machine().hash());
}

TEST(StateHash, StateMarkedAsDivergedCannotBeOpened) {
  World world;
  fill(world);
  ASSERT_TRUE(world.machine().give_up().has_value());
  const auto opened = StateMachine::open(world.options());
  ASSERT_FALSE(opened.has_value());
  EXPECT_TRUE(opened.error().is_given_up) << opened.error().what;
  EXPECT_FALSE(Reader::open(world.options()).has_value());
}

TEST(StateHash, IsIncludedInACopyAndRevealsChangesToIt) {
  World world;
  fill(world);
  const std::string path = world.path() + ".copy";
  ASSERT_TRUE(world.machine().begin_copy(path).has_value());
  ASSERT_TRUE(world.machine().copy_some(kAllRows).has_value());
  const auto found = inspect_state({.path = path});
  ASSERT_TRUE(found.has_value()) << found.error().what;
  EXPECT_EQ(found->hash, world.machine().hash());
  EXPECT_EQ((*StateMachine::open({.path = path}))->hash(), world.machine().hash());
  run_sql(path, "UPDATE message SET body = 'Hello' WHERE id = 5; PRAGMA wal_checkpoint(TRUNCATE)");
  const auto damaged = inspect_state({.path = path});
  ASSERT_FALSE(damaged.has_value());
  EXPECT_TRUE(damaged.error().is_damaged) << damaged.error().what;
}

}  // namespace
}  // namespace parley::chat
