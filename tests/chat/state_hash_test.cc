// Tests the state hash (rule 13 in docs/protocol.md). Equal states must have the same hash, regardless of
// each node's rollbacks and restarts. A row that was changed outside the state machine must be detected.
#include <gmock/gmock.h>

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>
#include <fmt/format.h>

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

using testing::ChatHarness;
using testing::FaultVfs;
using testing::RandomWorkload;
using testing::User;

constexpr const char* kFailingVfs = "parley-fault-hash";
constexpr int kAllRows = std::numeric_limits<int>::max();

void run_sql(const std::string& path, const std::string& sql) {
  SQLite::Database db(path, SQLite::OPEN_READWRITE, 1'000);
  ASSERT_EQ(sqlite3_wal_autocheckpoint(db.getHandle(), 0), SQLITE_OK);
  db.exec(sql);
}

// Puts a few rows into each table of state format 1, and commits.
void fill(ChatHarness& harness) {
  const User ada = harness.create_account("ada");
  const User bob = harness.create_account("bob");
  const User eve = harness.create_account("eve");
  const MessageId read = harness.send(ada, bob);
  (void)harness.send(bob, ada);
  (void)harness.send(ada, eve);
  (void)harness.mark_read(bob, {read});
  (void)harness.apply(AnnounceNode{.node = base::NodeId(1), .incarnation = base::Incarnation(7)});
  (void)harness.delete_account(eve);
  EXPECT_TRUE(harness.machine().commit().has_value());
}

// Runs a random workload with rollbacks, interleaved with the steps of a rehash. The incrementally maintained
// hash must always equal the hash that is recomputed from the rows.
void rehash_during_random_workload(std::uint64_t seed) {
  SCOPED_TRACE("seed " + std::to_string(seed));
  FaultVfs vfs(kFailingVfs);
  ChatHarness harness({.max_results = 60, .max_events = 20}, kFailingVfs);
  ChatHarness twin({.max_results = 60, .max_events = 20});
  RandomWorkload workload(harness, seed);
  std::mt19937_64 random(seed);
  int completed_rehashes = 0;
  int compared = 0;
  for (int i = 0; i < 1'500; ++i) {
    workload.step();
    if (random() % 50 == 0) {
      vfs.fail_writes_after(0, SQLITE_IOERR_WRITE);
      ASSERT_FALSE(harness.machine().commit().has_value());
      vfs.heal();
      harness.replay();
    }
    if (random() % 30 == 0) {
      (void)harness.apply(CompareStates{});
    }
    const auto status = harness.machine().rehash_some(1 + static_cast<int>(random() % 40));
    ASSERT_TRUE(status.has_value()) << status.error().what;
    ASSERT_NE(*status, RehashStatus::differs) << "entry " << i;
    completed_rehashes += *status == RehashStatus::agrees ? 1 : 0;
    for (const RecomputedHash& state : harness.machine().take_recomputed_hashes()) {
      ASSERT_EQ(state.incremental, state.recomputed) << "entry " << state.position.value();
      ++compared;
    }
  }
  EXPECT_GT(completed_rehashes, 20);
  EXPECT_GT(compared, 20);
  for (std::size_t i = 2; i <= harness.position().value(); ++i) {
    ASSERT_TRUE(
        twin.machine().apply(Position(i), harness.log()[i - 1].timestamp, harness.log()[i - 1].command));
  }
  ASSERT_TRUE(harness.machine().hash().has_value());
  EXPECT_EQ(harness.machine().hash(), twin.machine().hash());
}

TEST(StateHash, IncrementalHashMatchesTheRowsDespiteRollbacks) {
  for (const std::uint64_t seed : {1U, 2U, 3U}) {
    rehash_during_random_workload(seed);
  }
}

TEST(StateHash, SurvivesARestartAndChangesWithEachEntry) {
  ChatHarness harness;
  fill(harness);
  const auto before = harness.machine().hash();
  ASSERT_TRUE(before.has_value());
  harness.crash_and_reopen();
  EXPECT_EQ(harness.machine().hash(), before);
  ASSERT_TRUE(harness.machine().apply_no_op(harness.position().next()).has_value());
  EXPECT_NE(harness.machine().hash(), before);
}

// Nodes of different releases compare their hashes. If this value has to change, increase kStateHashVersion.
TEST(StateHash, MatchesTheValueOfEarlierReleases) {
  ChatHarness harness;
  fill(harness);
  EXPECT_EQ(harness.machine().hash(), (StateHash{.version = 1, .value = 0xfb93ca1ad75da5cb}));
}

// These commands exercise every rule that differs between formats 4 and 5. A state in format 4 must follow
// the rules of format 4, so its hash must equal the hash that release 0.2 computed.
TEST(StateHash, MatchesTheValueOfEarlierReleasesInFormat4) {
  ChatHarness harness;
  const auto ann = harness.create_account("ann");
  const auto bob = harness.create_account("bob");
  const auto cat = harness.create_account("cat");
  harness.apply(RaiseFormat{StateFormat::v4_rule_changes});
  const RoomId room(harness.apply_as<CreateRoom>(bob, NormalizedName{"a", "a"}).position.value());
  harness.apply_as<ChangeMembers>(bob, room, MemberChange::add, std::vector{ann.id, cat.id});
  harness.apply_as<UpdateRoom>(bob, room, NormalizedName{"b", "b"});
  MessageId id;
  for (const char* body : {"@ann @all.", "@cat, @ann. @bob @here `@x`", "plain"}) {
    id = harness.send_to_room(cat, room, body, harness.send_to_room(bob, room, body, id).message.id)
             .message.id;
    harness.apply_as<ChangeMessage>(cat, id, MessageChange::edit, "@bob");
  }
  harness.apply_as<ChangeMessage>(bob, harness.send_to_room(bob, room, "@ann").message.id,
                                  MessageChange::retract);
  for (const char* emoji : {"1\u20e3", "1\ufe0f\u20e3"}) {
    harness.apply_as<ChangeMessage>(ann, id, MessageChange::react, emoji);
  }
  harness.apply_as<ChangeMessage>(ann, id, MessageChange::unreact, "1\u20e3");
  const FileId file(harness.apply_as<CreateFile>(ann, FileMetadata{"name"}).position.value());
  for (const char* body : {"name", ""}) {
    id = harness.apply_as<SendMessage>(ann, "", AccountId(), body, room, MessageId(), std::vector{file})
             .message.id;
  }
  harness.apply_as<ChangeMessage>(ann, id, MessageChange::edit, "other");
  harness.apply_as<ChangeMessage>(ann, id, MessageChange::edit, "name");
  harness.apply_as<DeleteFile>(ann, file);
  harness.apply_as<SetMemberState>(cat, room, MessageId());
  harness.apply_as<MakeLink>(ann, Origin{}, hash_link_code("a"));
  harness.apply_as<JoinOrLeave>(bob, room, false);
  harness.delete_account(cat);
  harness.sweep_all();
  EXPECT_EQ(harness.machine().hash().value().value, 14558611314396043723U);
}

TEST(StateHash, StaysValidAfterReassignmentToAnotherCluster) {
  ChatHarness harness;
  fill(harness);
  const base::ClusterId another{{9}};
  const Position later_position(1ULL << 33U);
  ASSERT_TRUE(harness.machine().reassign_to_cluster(another, later_position));
  ASSERT_TRUE(harness.machine().commit());
  EXPECT_EQ(harness.machine().rehash_some(kAllRows), RehashStatus::agrees);
  EXPECT_EQ(harness.machine().applied(), later_position);
  EXPECT_EQ(harness.machine().cluster_id(), another);
}

TEST(StateHash, CoversClusterRecords) {
  ChatHarness harness;
  const Position version = harness.apply(WriteRecord{harness.new_request_key(), "a", "first"}).position;
  harness.apply(WriteRecord{harness.new_request_key(), "a", "second", version});
  ASSERT_TRUE(harness.machine().commit());
  ASSERT_EQ(harness.machine().rehash_some(kAllRows), RehashStatus::agrees);
  run_sql(harness.path(), "UPDATE record SET value = x'00'");
  EXPECT_EQ(harness.machine().rehash_some(kAllRows), RehashStatus::differs);
}

TEST(StateHash, CoversTheTablesOfFormat7) {
  for (const char* sql : {
           "INSERT INTO bot VALUES (9, 0)",
           "INSERT INTO bot_token VALUES (9, 9, x'', '', 0)",
           "INSERT INTO hook VALUES (9, 9, 1, 9, 9, '', '', '', 0, 1, x'')",
           "INSERT INTO hook_key VALUES (9, 9, 9, 9, 9)",
           "INSERT INTO subscription VALUES (9, 9, 9, x'', '', x'', x'', '', '', '', 0)",
           "INSERT INTO send_budget VALUES (9, 9, 9)",
       }) {
    SCOPED_TRACE(sql);
    ChatHarness harness;
    harness.apply(RaiseFormat{StateFormat::v7_integrations});
    ASSERT_TRUE(harness.machine().commit());
    ASSERT_EQ(harness.machine().rehash_some(kAllRows), RehashStatus::agrees);
    run_sql(harness.path(), sql);
    EXPECT_EQ(harness.machine().rehash_some(kAllRows), RehashStatus::differs);
  }
}

// Inserts a row into each table of the newest format in turn. The tables come from the schema, so a new table
// is covered automatically. The table `state` is left out, because the state machine hashes its own in-memory
// copy of that table's single row.
TEST(StateHash, RehashDetectsAChangeInAnyTable) {
  ChatHarness harness;
  harness.apply(RaiseFormat{kNewestStateFormat});
  ASSERT_TRUE(harness.machine().commit());
  ASSERT_EQ(harness.machine().rehash_some(kAllRows), RehashStatus::agrees);
  SQLite::Database db(harness.path(), SQLite::OPEN_READWRITE, 1'000);
  db.exec("PRAGMA wal_autocheckpoint = 0; PRAGMA synchronous = OFF");
  std::vector<std::string> tables;
  for (SQLite::Statement names(db, "SELECT name FROM sqlite_schema WHERE type = 'table' AND name != 'state'");
       names.executeStep();) {
    tables.push_back(names.getColumn(0).getString());
  }
  ASSERT_FALSE(tables.empty());
  for (const std::string& table : tables) {
    SCOPED_TRACE(table);
    const std::string from_columns = " FROM pragma_table_info('" + table + "')";
    const std::string columns = db.execAndGet("SELECT group_concat(name)" + from_columns).getString();
    const std::string values =
        db.execAndGet("SELECT group_concat('CAST(999 AS ' || type || ')')" + from_columns).getString();
    ASSERT_EQ(db.exec(fmt::format("INSERT INTO {} ({}) VALUES ({})", table, columns, values)), 1);
    EXPECT_EQ(harness.machine().rehash_some(kAllRows), RehashStatus::differs);
    ASSERT_EQ(db.exec(fmt::format("DELETE FROM {} WHERE ({}) = ({})", table, columns, values)), 1);
  }
  EXPECT_EQ(harness.machine().rehash_some(kAllRows), RehashStatus::agrees);
}

TEST(StateHash, RehashDetectsChangesInFormat1TablesAlsoAfterARestart) {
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
    ChatHarness harness;
    fill(harness);
    ASSERT_EQ(harness.machine().rehash_some(kAllRows), RehashStatus::agrees);
    run_sql(harness.path(), sql);
    EXPECT_EQ(harness.machine().rehash_some(kAllRows), RehashStatus::differs);
    harness.crash_and_reopen();
    EXPECT_EQ(harness.machine().rehash_some(kAllRows), RehashStatus::differs)
        << "the difference is found again the next day";
  }
}

// Runs `sql` to simulate a release without state hashes, which advances the applied position but not the
// hash. The hash must then be recomputed in steps while further entries are applied.
void rehash_after_older_release(const std::string& sql) {
  ChatHarness harness;
  ChatHarness twin;
  RandomWorkload workload(twin, 5);
  for (int i = 0; i < 400; ++i) {
    workload.step();
  }
  const auto run_until = [&](std::uint64_t end) {
    for (std::uint64_t i = harness.machine().applied().value() + 1; i <= end; ++i) {
      ASSERT_TRUE(harness.machine()
                      .apply(Position(i), twin.log()[i - 1].timestamp, twin.log()[i - 1].command)
                      .has_value());
    }
    ASSERT_TRUE(harness.machine().commit().has_value());
  };
  run_until(200);
  run_sql(harness.path(), sql);
  harness.crash_and_reopen();
  EXPECT_EQ(harness.machine().hash(), std::nullopt);
  std::uint64_t end = 200;
  while (!harness.machine().hash()) {
    ASSERT_NE(harness.machine().rehash_some(7), RehashStatus::differs);
    run_until(++end);
  }
  EXPECT_GT(end, 210U) << "the rehash runs in steps while entries are applied";
  ASSERT_LT(end, twin.position().value());
  run_until(twin.position().value());
  EXPECT_EQ(harness.machine().hash(), twin.machine().hash());
  EXPECT_EQ(harness.machine().rehash_some(kAllRows), RehashStatus::agrees);
}

TEST(StateHash, IsComputedForAStateFromAnOlderRelease) {
  rehash_after_older_release(
      "ALTER TABLE state DROP COLUMN hash; ALTER TABLE state DROP COLUMN hash_version;"
      "ALTER TABLE state DROP COLUMN hash_position");
}

TEST(StateHash, IsRecomputedAfterAnOlderReleaseWroteTheState) {
  rehash_after_older_release("UPDATE state SET hash = 1, hash_position = applied - 1");
}

std::vector<RecomputedHash> finish_rehash(ChatHarness& harness) {
  EXPECT_TRUE(harness.machine().needs_rehash());
  EXPECT_TRUE(harness.machine().rehash_some(kAllRows).has_value());
  EXPECT_FALSE(harness.machine().needs_rehash());
  return harness.machine().take_recomputed_hashes();
}

// Each hash refers to the position of its CompareStates entry, even if more entries are applied before the
// rehash completes.
TEST(StateHash, EachCompareStatesYieldsAHashAfterTheRehash) {
  ChatHarness harness;
  fill(harness);
  EXPECT_FALSE(harness.machine().needs_rehash());
  (void)harness.apply(CompareStates{});
  const RecomputedHash first{.position = harness.position(),
                             .incremental = *harness.machine().hash(),
                             .recomputed = *harness.machine().hash()};
  ASSERT_EQ(harness.machine().rehash_some(3), RehashStatus::in_progress);
  EXPECT_TRUE(harness.machine().take_recomputed_hashes().empty());
  const User zoe = harness.create_account("zoe");
  (void)harness.apply(CompareStates{});
  const RecomputedHash second{.position = harness.position(),
                              .incremental = *harness.machine().hash(),
                              .recomputed = *harness.machine().hash()};
  (void)harness.send(zoe, zoe);
  EXPECT_EQ(finish_rehash(harness), (std::vector{first, second}));
  EXPECT_TRUE(harness.machine().take_recomputed_hashes().empty());
}

TEST(StateHash, CompareStatesYieldsBothIncrementalAndRecomputedHash) {
  ChatHarness harness;
  ChatHarness twin;
  fill(harness);
  fill(twin);
  run_sql(harness.path(), "UPDATE message SET body = 'Hello' WHERE id = 5");
  for (ChatHarness* const target : {&harness, &twin}) {
    (void)target->apply(CompareStates{});
    (void)target->create_account("zoe");
  }
  const auto changed = finish_rehash(harness);
  const auto intact = finish_rehash(twin);
  ASSERT_EQ(changed.size(), 1U);
  ASSERT_EQ(intact.size(), 1U);
  EXPECT_EQ(changed[0].incremental, intact[0].incremental);
  EXPECT_NE(changed[0].recomputed, intact[0].recomputed);
  EXPECT_EQ(intact[0].incremental, intact[0].recomputed);
}

TEST(StateHash, CompareStatesWorksOnAStateFromAnOlderRelease) {
  ChatHarness harness;
  ChatHarness twin;
  fill(harness);
  fill(twin);
  run_sql(harness.path(), "UPDATE state SET hash = 1, hash_position = applied - 1");
  harness.crash_and_reopen();
  for (ChatHarness* const target : {&harness, &twin}) {
    (void)target->apply(CompareStates{});
    (void)target->create_account("zoe");
  }
  EXPECT_EQ(finish_rehash(harness), finish_rehash(twin));
  EXPECT_EQ(harness.machine().hash(), twin.machine().hash());
}

TEST(StateHash, StateMarkedAsDivergedCannotBeOpened) {
  ChatHarness harness;
  fill(harness);
  ASSERT_TRUE(harness.machine().mark_diverged().has_value());
  const auto opened = StateMachine::open(harness.options());
  ASSERT_FALSE(opened.has_value());
  EXPECT_TRUE(opened.error().is_diverged) << opened.error().what;
  EXPECT_FALSE(Reader::open(harness.options()).has_value());
}

TEST(StateHash, IsIncludedInACopyAndRevealsChangesToIt) {
  ChatHarness harness;
  fill(harness);
  const std::string path = harness.path() + ".copy";
  ASSERT_TRUE(harness.machine().begin_copy(path).has_value());
  ASSERT_TRUE(harness.machine().copy_some(kAllRows).has_value());
  const auto found = inspect_state({.path = path});
  ASSERT_TRUE(found.has_value()) << found.error().what;
  EXPECT_EQ(found->hash, harness.machine().hash());
  EXPECT_EQ((*StateMachine::open({.path = path}))->hash(), harness.machine().hash());
  run_sql(path, "UPDATE message SET body = 'Hello' WHERE id = 5; PRAGMA wal_checkpoint(TRUNCATE)");
  const auto damaged = inspect_state({.path = path});
  ASSERT_FALSE(damaged.has_value());
  EXPECT_TRUE(damaged.error().is_damaged) << damaged.error().what;
}

}  // namespace
}  // namespace parley::chat
