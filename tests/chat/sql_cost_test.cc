// Tests that sends and queries cost no more than docs/state-machine.md states. The tests trace the statements
// that SQLite executes, and inspect their query plans.
#include <gmock/gmock.h>
#include <sqlite3.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "chat/search/search_index.h"
#include "tests/chat/chat_harness.h"
#include "tests/chat/statement_tracer.h"

namespace parley::chat {
namespace {

using testing::StatementListener;
using testing::User;
using testing::World;

// Runs EXPLAIN on statements, through a separate read-only connection.
class Explained {
 public:
  explicit Explained(const std::string& path) {
    sqlite3_open_v2(path.c_str(), &db_, SQLITE_OPEN_READONLY, nullptr);
  }
  Explained(const Explained&) = delete;
  Explained& operator=(const Explained&) = delete;
  ~Explained() { sqlite3_close(db_); }

  // Returns how many instructions in the statement's bytecode write to a B-tree.
  int writes(const std::string& sql) {
    // OPFLAG_ISNOOP: the instruction only calls the preupdate hook of a WITHOUT ROWID table.
    constexpr int kIsNoop = 0x40;
    const auto opcodes = column("EXPLAIN " + sql, 1);
    const auto flags = column("EXPLAIN " + sql, 6);
    int count = 0;
    for (std::size_t i = 0; i < opcodes.size(); ++i) {
      const bool writes = opcodes[i] == "Insert" || opcodes[i] == "IdxInsert" || opcodes[i] == "Delete" ||
                          opcodes[i] == "IdxDelete";
      count += writes && (std::stoi(flags[i]) & kIsNoop) == 0 ? 1 : 0;
    }
    return count;
  }
  std::string plan(const std::string& sql) {
    std::string text;
    for (const std::string& line : column("EXPLAIN QUERY PLAN " + sql, 3)) {
      text += line + "\n";
    }
    return text;
  }

 private:
  std::vector<std::string> column(const std::string& sql, int at) {
    std::vector<std::string> values;
    sqlite3_stmt* statement = nullptr;
    EXPECT_EQ(sqlite3_prepare_v2(db_, sql.c_str(), -1, &statement, nullptr), SQLITE_OK) << sql;
    while (sqlite3_step(statement) == SQLITE_ROW) {
      values.emplace_back(reinterpret_cast<const char*>(sqlite3_column_text(statement, at)));
    }
    sqlite3_finalize(statement);
    return values;
  }
  sqlite3* db_ = nullptr;
};

int writes_of(World& world, const std::vector<std::string>& statements) {
  EXPECT_TRUE(world.machine().commit().has_value());
  Explained explained(world.path());
  int writes = 0;
  for (const std::string& sql : statements) {
    if (!sql.starts_with("BEGIN") && !sql.starts_with("COMMIT")) {
      writes += explained.writes(sql);
    }
  }
  return writes;
}

TEST(SqlCost, SendWritesThreeBTrees) {
  StatementListener listener;
  World world;
  const User ada = world.create("ada");
  const User bob = world.create("bob");
  (void)world.send(ada, bob);
  ASSERT_TRUE(world.machine().commit());
  const auto writes_of_send = [&](const User& from, const User& to) {
    listener.start();
    (void)world.send(from, to);
    EXPECT_TRUE(world.machine().commit());
    listener.stop();
    std::erase_if(listener.statements,
                  [](const std::string& sql) { return sql.starts_with("UPDATE state"); });
    return writes_of(world, listener.statements);
  };
  EXPECT_EQ(writes_of_send(bob, ada), 3) << "message, its index, result";
  EXPECT_EQ(writes_of_send(ada, ada), 3 + 2) << "the first: conversation and member, too";
}

TEST(SqlCost, RoomSendRunsTheSameStatementsAsADirectSend) {
  StatementListener listener;
  World world;
  const User ada = world.create("ada");
  const RoomId room(world.act<CreateRoom>(ada, FoldedName{"a", "a"}).position.value());
  for (int i = 0; i < 50; ++i) {
    world.act<JoinOrLeave>(world.create("x" + std::to_string(i)), room, true);
  }
  const auto statements_of = [&](const auto& send) {
    for (int again = 0; again < 2; ++again) {
      listener.start();
      EXPECT_EQ(send().verdict, Verdict::done);
      EXPECT_TRUE(world.machine().commit());
    }
    return listener.statements;
  };
  EXPECT_EQ(statements_of([&] { return world.say(ada, room, "hello"); }),
            statements_of([&] { return world.try_send(ada, "x1"); }));
}

TEST(SqlCost, SendsReadNoRowsAndAreInsertedInBatches) {
  StatementListener listener;
  World world;
  const User ada = world.create("ada");
  (void)world.send(ada, ada);
  ASSERT_TRUE(world.machine().commit());
  listener.start();
  for (int i = 0; i < 512; ++i) {
    ++world.stamp().wall_unix_ms;
    (void)world.send(ada, ada);
  }
  listener.stop();
  EXPECT_EQ(listener.statements.size(), 1 + 2 * 512 / 32) << "BEGIN; messages and results";
}

TEST(SqlCost, RenewalMovesOneRowAndEarlyRenewalWritesNothing) {
  StatementListener listener;
  World world;
  const User ada = world.create("ada");
  listener.start();
  (void)world.apply(RenewSession{.authority = ada.authority()});
  listener.stop();
  EXPECT_EQ(writes_of(world, listener.statements), 0);
  world.stamp().cluster_time_ms += kSessionRenewal_ms;
  listener.start();
  (void)world.apply(RenewSession{.authority = ada.authority()});
  listener.stop();
  EXPECT_EQ(writes_of(world, listener.statements), 2 * 3) << "row and two indexes, out and in";
}

// The calling user and the other arguments that the queries in kQueries need.
struct Asker {
  User user;
  std::string peer;
  Position since;
  RequestKey request;
};

struct Query {
  const char* name;
  bool (*ask)(Reader&, const Asker&);
};

constexpr std::int32_t kPageSize = 5;
const PageRequest kPage{.page_size = kPageSize};

// The Reader queries for accounts, sessions, direct messages, replays and nodes.
const std::vector<Query> kQueries = {
    {"inbox",
     [](Reader& reader, const Asker& asker) {
       return reader.messages(asker.user.id, {.newest_first = true, .page = kPage}).has_value();
     }},
    {"unread",
     [](Reader& reader, const Asker& asker) {
       return reader.messages(asker.user.id, {.unread_only = true, .page = kPage}).has_value();
     }},
    {"history",
     [](Reader& reader, const Asker& asker) {
       return reader.messages(asker.user.id, {.peer = asker.peer, .newest_first = true, .page = kPage})
           .has_value();
     }},
    {"conversations",
     [](Reader& reader, const Asker& asker) {
       return reader.conversations(asker.user.id, kPage).has_value();
     }},
    {"counts", [](Reader& reader,
                  const Asker& asker) { return reader.unread_counts(asker.user.id, kPage).has_value(); }},
    {"replay",
     [](Reader& reader, const Asker& asker) {
       return reader.events_after(asker.user.id, asker.since, kPageSize).has_value();
     }},
    {"replay for all",
     [](Reader& reader, const Asker& asker) {
       return reader.events_between(asker.since, reader.applied(), kPageSize).has_value();
     }},
    {"how far back", [](Reader& reader, const Asker&) { return reader.oldest_replayable().has_value(); }},
    {"session",
     [](Reader& reader, const Asker& asker) { return reader.session(asker.user.session).has_value(); }},
    {"credentials by name",
     [](Reader& reader, const Asker& asker) { return reader.credentials(asker.peer).has_value(); }},
    {"credentials by id",
     [](Reader& reader, const Asker& asker) { return reader.credentials(asker.user.id).has_value(); }},
    {"account", [](Reader& reader, const Asker& asker) { return reader.account(asker.peer).has_value(); }},
    {"accounts",
     [](Reader& reader, const Asker& asker) {
       return reader.accounts(asker.user.id, "peer*", kPage).has_value();
     }},
    {"nodes", [](Reader& reader, const Asker&) { return reader.nodes().has_value(); }},
    {"remembered",
     [](Reader& reader, const Asker& asker) {
       return reader.remembered(LogOut{.request = asker.request, .authority = asker.user.authority()})
           .has_value();
     }},
};

// Adds the SQL statements in the C++ source `text` to `statements`. A statement is a string literal that
// starts with an SQL verb, joined with the literals that directly follow it.
void add_statements(const std::string& text, std::set<std::string>& statements) {
  for (const char* verb : {"\"SELECT ", "\"INSERT ", "\"UPDATE ", "\"DELETE "}) {
    for (std::size_t at = text.find(verb); at != std::string::npos; at = text.find(verb, at)) {
      std::string sql;
      while (at < text.size() && text[at] == '"') {
        const std::size_t end = text.find('"', at + 1);
        ASSERT_NE(end, std::string::npos);
        sql += text.substr(at + 1, end - at - 1);
        at = text.find_first_not_of(" \n", end + 1);
      }
      statements.insert(sql);
    }
  }
}

// Returns the SQL statements of all files in src, with three exceptions: the schema, the search index (which
// is not part of the state), and the simulator (which reads whole states to compare them).
std::set<std::string> statements_in_the_source() {
  std::set<std::string> statements;
  for (const auto& file : std::filesystem::recursive_directory_iterator(PARLEY_SOURCES)) {
    const std::string extension = file.path().extension();
    const bool is_of_the_node = file.path().filename() != "schema.cc" &&
                                !file.path().filename().string().starts_with("search_") &&
                                !file.path().string().starts_with(PARLEY_SOURCES "/sim/");
    if ((extension == ".cc" || extension == ".h") && is_of_the_node) {
      std::ifstream in(file.path());
      add_statements({std::istreambuf_iterator<char>(in), {}}, statements);
    }
  }
  return statements;
}

void live_through_access(World& world, const User& admin, const User& other) {
  const Origin from;
  const LinkHash link = hash_of_code("a");
  EXPECT_TRUE(world.read().standing(admin.id));
  world.act<SetRegistration>(admin, from, Registration::by_invitation);
  world.act<SetStanding>(admin, from, Whom{other.name}, Standing::admin);
  world.act<MakeLink>(admin, from, link, std::nullopt, 2U);
  for (const char* name : {"guest1", "guest2"}) {
    world.apply(CreateAccount{world.key(), name, "hash", world.new_session(), from, link});
  }
  world.act<WrongPassword>(admin, from, NameKey(1));
  world.act<MakeLink>(admin, from, link, Whom{"guest1"});
  world.apply(ResetPassword{world.key(), from, link, "hash"});
  Reader& reader = world.read();
  EXPECT_TRUE(reader.sessions(admin.id) && reader.audit_log(true, {}));
}

void live_through_rooms(World& world, const User& owner, const User& other) {
  SearchIndex index(world.path() + ".search");
  EXPECT_TRUE(index.follow(world.read()));
  const RoomId room(world.act<CreateRoom>(owner, FoldedName{"a", "a"}).position.value());
  world.act<UpdateRoom>(owner, room, FoldedName{"b", "b"});
  for (const bool joins : {true, false, true}) {
    world.act<JoinOrLeave>(other, room, joins);
  }
  const MessageId id = world.say(owner, room, "@all").message.id;
  for (const MessageChange change : {MessageChange::edit, MessageChange::react, MessageChange::unreact}) {
    world.act<ChangeMessage>(owner, id, change, "text");
  }
  world.act<ChangeMessage>(owner, id, MessageChange::pin);
  world.act<ChangeMessage>(owner, id, MessageChange::retract);
  world.act<SetSeat>(owner, room, id);
  world.act<SetProfile>(other, FoldedName{"c", "c"});
  Reader& reader = world.read();
  EXPECT_TRUE(reader.rooms(other.id, false, {}) && reader.members(other.id, room, {}) &&
              reader.people("c", {}) && index.follow(reader));
}

void live_through_files(World& world, const User& admin, const User& other) {
  world.act<SetFileLimits>(admin, Origin{}, 9U);
  const FileId file(world.act<CreateFile>(admin, FileLabel{"a", "", 1}).position.value());
  for (const bool is_stored : {false, true}) {
    EXPECT_TRUE(world.read().file(admin.id, file));
    world.apply(NoteChunk{admin.authority(), file, ChunkNumber(1), 1, {}, is_stored});
  }
  world.act<SendMessage>(admin, other.name, other.id, "", RoomId(), MessageId(), std::vector{file});
  EXPECT_TRUE(world.machine().take_news_of_blobs());
  EXPECT_FALSE(world.machine().take_news_of_blobs());
  Reader& reader = world.read();
  EXPECT_TRUE(reader.file(other.id, file) && reader.messages_with_files(admin.id, {}) &&
              reader.messages_with_files(admin.id, {other.name}) && reader.uploads(admin.id, {}) &&
              reader.blobs(0));
  EXPECT_EQ(reader.files_with_blobs({base::BlobHash()}, 10)->size(), 1U);
  world.act<DeleteFile>(admin, file);
}

void live_through_format_4(World& world, const User& admin, const User& member, const User& other) {
  world.apply(RaiseFormat{});
  const RoomId room(world.act<CreateRoom>(member, FoldedName{"d", "d"}).position.value());
  world.act<ChangeMembers>(member, room, MemberChange::add, std::vector{other.id});
  const FileId file(world.act<CreateFile>(member, FileLabel{"a"}).position.value());
  const CommandResult sent =
      world.act<SendMessage>(member, "", AccountId(), "", room, MessageId(), std::vector{file});
  world.act<ChangeMessage>(member, sent.message.id, MessageChange::edit, "text");
  Reader& reader = world.read();
  EXPECT_TRUE(reader.file_usage({}) && reader.account_files({member.name}, {}));
  world.act<DeleteAccountFiles>(admin, Origin{}, Whom{member.name}, FileId(), true);
  world.sweep_all();
}

// Applies enough kinds of commands to execute every SQL statement that kQueries does not. The harness must
// have small limits, so that the statements that enforce the limits run too.
Asker live_through_everything(World& world) {
  const User ada = world.create("ada");
  User bob = world.create("bob");
  const User eve = world.create("eve");
  const User zoe = world.create("zoe");
  live_through_access(world, ada, eve);
  live_through_rooms(world, ada, eve);
  live_through_files(world, ada, eve);
  live_through_format_4(world, ada, zoe, eve);
  for (int i = 0; i < 20; ++i) {
    const MessageId id = world.send(ada, bob);
    (void)world.mark(bob, {id});
    (void)world.erase(bob, {id});
    (void)world.send(bob, ada);
  }
  (void)world.apply(ChangePassword{.request = world.key(),
                                   .authority = bob.authority(),
                                   .checked = bob.version,
                                   .new_password_hash = "new"});
  bob.version = bob.version.next();
  for (int i = 0; i < 25; ++i) {  // Exceeds the session limit, which ends the oldest sessions.
    (void)world.log_in(bob);
  }
  (void)world.apply(LogOut{.request = world.key(), .authority = bob.authority()});
  (void)world.log_in(bob);
  (void)world.apply(AnnounceNode{.node = base::NodeId(1),
                                 .incarnation = base::Incarnation(7),
                                 .peer_address = "a:1",
                                 .client_address = "a:2",
                                 .http_address = "a:3"});
  // Deleting both accounts of a direct conversation deletes the conversation.
  (void)world.send(eve, zoe);
  (void)world.send(zoe, eve);
  (void)world.erase_account(eve);
  (void)world.sweep_all();
  (void)world.erase_account(zoe);
  (void)world.sweep_all();
  EXPECT_TRUE(world.machine().commit().has_value());
  world.crash_and_open();
  (void)world.send(ada, bob);
  (void)world.apply_again(2);
  while (world.machine().recount_some(10) == Recount::under_way) {
  }
  return {
      .user = ada, .peer = "bob", .since = Position(world.position().value() - 1), .request = world.key()};
}

// The statements whose query plan may contain SCAN, each with a note on why it reads only a few rows. SCAN in
// the plan of any other statement fails the test.
const std::map<std::string, const char*> kFromTheBeginning = {
    {"SELECT account, told_all, after_peer FROM deletion ORDER BY account LIMIT 1", "the next one"},
    {"SELECT position, length(details) FROM event ORDER BY position LIMIT 1", "the oldest"},
    {"SELECT position, hash, account, created_ms, expires_ms FROM session ORDER BY position LIMIT ?",
     "as many as one sweep may end"},
    {"SELECT request_id, owner, cluster_time_ms FROM result ORDER BY request_id, owner LIMIT ?",
     "as many as one command may forget"},
    {"SELECT request_id FROM result ORDER BY request_id DESC LIMIT 1", "the highest"},
    {"SELECT id, incarnation, peer_address, client_address, http_address FROM node ORDER BY id",
     "a row for each node"},
    {"SELECT id FROM account WHERE alive = 1 ORDER BY id LIMIT 1", "the oldest"},
    {"SELECT expires_ms FROM file WHERE uses = 0 ORDER BY expires_ms", "the next to go"},
    {"SELECT * FROM file WHERE uses = 0 ORDER BY expires_ms, id", "the same"},
    {"SELECT * FROM task ORDER BY kind, subject", "the next one"},
    {"SELECT expires_ms FROM guess ORDER BY position", "the oldest"},
    {"DELETE FROM guess WHERE expires_ms <= ? AND position IN (SELECT position FROM guess ORDER BY position "
     "LIMIT ?)",
     "as many as one sweep may forget"},
    {"SELECT sum(sender != ?1) FROM (SELECT sender FROM mention WHERE room = ?2 AND account IN (0, ?1) AND "
     "message > ?3 LIMIT ?4)",
     "what it has found"},
};
constexpr const char* kSortsTheRowsOfOneRequest = "ORDER BY owner = ?2 DESC, owner LIMIT 1";

// The statements are extracted from the source code, so that a new statement cannot be overlooked. The test
// checks that its workload executes each statement, and then inspects each query plan.
TEST(SqlCost, EveryStatementIsCoveredAndUsesAnIndex) {
  // InsertBuffer builds its statements at run time, and they search for no rows.
  const auto is_behind = [](const std::string& sql) { return sql.starts_with("INSERT OR FAIL"); };
  std::set<std::string> written = statements_in_the_source();
  std::erase_if(written, is_behind);
  ASSERT_GE(written.size(), 40U) << "the source was not found in " PARLEY_SOURCES;
  StatementListener listener;
  World world({.max_results = 20, .max_events = 15, .max_audit_entries = 2});
  listener.start();
  const Asker asker = live_through_everything(world);
  Reader& reader = world.read();
  for (const Query& query : kQueries) {
    EXPECT_TRUE(query.ask(reader, asker)) << query.name;
  }
  listener.stop();
  std::set<std::string> run;
  for (const std::string& sql : listener.statements) {
    if (sql.starts_with("SELECT ") || sql.starts_with("INSERT ") || sql.starts_with("UPDATE ") ||
        sql.starts_with("DELETE ")) {
      run.insert(sql);
    }
  }
  std::erase_if(run, is_behind);
  std::erase_if(run, [](const std::string& sql) {
    return sql.contains("shard") || sql.contains(" progress") || sql.contains(" deleted_account") ||
           sql.contains("sqlite_master") || sql.ends_with(';');  // The search index and the schema.
  });
  EXPECT_THAT(run, ::testing::ContainerEq(written));
  Explained explained(world.path());
  for (const std::string& sql : written) {
    const std::string plan = explained.plan(sql);
    if (sql.contains(" link ")) {
      continue;  // The link table has at most 200 rows, so scanning it is acceptable.
    }
    EXPECT_EQ(plan.contains("SCAN"), kFromTheBeginning.contains(sql)) << sql << "\n" << plan;
    EXPECT_EQ(plan.contains("TEMP B-TREE"), sql.ends_with(kSortsTheRowsOfOneRequest)) << sql << "\n" << plan;
  }
  for (const auto& [sql, why] : kFromTheBeginning) {
    EXPECT_TRUE(written.contains(sql)) << "no longer there: " << sql;
  }
}

// Checks SQLite's run-time counter of scanned rows, independently of the query plans.
TEST(SqlCost, NoQueryScansATable) {
  StatementListener listener;
  World world;
  const User ada = world.create("ada");
  const User bob = world.create("bob");
  const User eve = world.create("eve");
  for (int i = 0; i < 20; ++i) {
    (void)world.send(ada, bob);
    (void)world.send(eve, ada);
  }
  const Asker asker{.user = ada, .peer = "bob", .since = Position(9), .request = world.key()};
  Reader& reader = world.read();
  listener.start();
  for (const Query& query : kQueries) {
    EXPECT_TRUE(query.ask(reader, asker)) << query.name;
    EXPECT_EQ(listener.scanned, 0) << query.name;
  }
  listener.stop();
}

using Cost = std::map<std::string, std::int64_t>;

// Returns the number of SQLite instructions that each query costs for an account with five unread messages
// from each of `peers` accounts. Each conversation also holds `noise` messages of each of three kinds: sent,
// read, and deleted by that account. The peers also send `noise` messages to each other.
Cost cost_of(std::size_t peers, std::size_t noise) {
  StatementListener listener;
  World world;
  const User ada = world.create("ada");
  std::vector<User> others;
  for (std::size_t i = 0; i < peers; ++i) {
    const User peer = world.create("peer" + std::to_string(i));
    std::vector<MessageId> read{world.send(peer, ada)};
    std::vector<MessageId> deleted{world.send(peer, ada)};
    for (std::size_t n = 0; n < noise; ++n) {
      (void)world.send(ada, peer);
      read.push_back(world.send(peer, ada));
      deleted.push_back(world.send(peer, ada));
      (void)world.send(peer, others.empty() ? peer : others.back());
    }
    (void)world.mark(ada, read);
    for (int n = 0; n < 5; ++n) {
      (void)world.send(peer, ada);
    }
    (void)world.erase(ada, deleted);
    others.push_back(peer);
  }
  const Asker asker{
      .user = ada, .peer = "peer0", .since = Position(world.position().value() - 1), .request = world.key()};
  Reader& reader = world.read();
  Cost cost;
  for (const Query& query : kQueries) {
    listener.start();
    EXPECT_TRUE(query.ask(reader, asker)) << query.name;
    listener.stop();
    cost[query.name] = listener.steps;
  }
  return cost;
}

TEST(SqlCost, QueryCostDependsOnlyOnConversationCountAndPageSize) {
  const Cost small = cost_of(4, 1);
  const Cost noisy = cost_of(4, 40);
  for (const Query& query : kQueries) {
    EXPECT_EQ(noisy.at(query.name), small.at(query.name)) << query.name;
  }
  // One B-tree seek takes well under 20 instructions.
  const Cost wide = cost_of(24, 1);
  constexpr std::int64_t kPerSeek = 20;
  constexpr std::int64_t kMorePeers = 20;
  const auto more = [&](const char* name) { return wide.at(name) - small.at(name); };
  EXPECT_LE(more("inbox"), kMorePeers * 5 * kPerSeek);
  EXPECT_LE(more("conversations"), kMorePeers * 10 * kPerSeek);
  EXPECT_LE(more("history"), kPerSeek) << "one conversation, whatever else there is";
  for (const char* name : {"session", "credentials by name", "credentials by id", "account", "remembered"}) {
    EXPECT_LE(more(name), kPerSeek) << name << ": one row, whoever else there is";
  }
}

TEST(SqlCost, ListAccountsScansALimitedNumberOfNamesPerPage) {
  World world;
  for (int i = 0; i < 10'050; ++i) {
    (void)world.create("x" + std::to_string(i));
    if (i % 2'000 == 0) {
      ASSERT_TRUE(world.machine().commit().has_value());
    }
  }
  (void)world.create("yes");
  const auto first = world.read().accounts(AccountId(2), "*yes", {});
  EXPECT_TRUE(first->items.empty()) << "short, but with a token";
  ASSERT_NE(first->next_page_token, "");
  const auto second = world.read().accounts(AccountId(2), "*yes", {.page_token = first->next_page_token});
  EXPECT_EQ(second->items.size(), 1U);
  EXPECT_EQ(second->next_page_token, "");
}

}  // namespace
}  // namespace parley::chat
