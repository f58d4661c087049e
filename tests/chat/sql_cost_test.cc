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

#include "chat/query/whole_chat_reader.h"
#include "chat/search/search_index.h"
#include "tests/chat/chat_harness.h"
#include "tests/chat/delivery/delivery_setup.h"
#include "tests/chat/erasure/sql_workload.h"
#include "tests/chat/imports/sql_workload.h"
#include "tests/chat/integrations/sql_workload.h"
#include "tests/chat/logins/sql_workload.h"
#include "tests/chat/statement_explainer.h"
#include "tests/chat/statement_tracer.h"
#include "tests/support/test_environment.h"

namespace parley::chat {
namespace {

using testing::ChatHarness;
using testing::StatementExplainer;
using testing::StatementTracer;
using testing::User;

int count_btree_writes(ChatHarness& harness, const std::vector<std::string>& statements) {
  EXPECT_TRUE(harness.machine().commit().has_value());
  StatementExplainer explainer(harness.path());
  int writes = 0;
  for (const std::string& sql : statements) {
    if (!sql.starts_with("BEGIN") && !sql.starts_with("COMMIT")) {
      writes += explainer.writes(sql);
    }
  }
  return writes;
}

TEST(SqlCost, SendWritesThreeBTrees) {
  StatementTracer tracer;
  ChatHarness harness;
  const User ada = harness.create_account("ada");
  const User bob = harness.create_account("bob");
  (void)harness.send(ada, bob);
  ASSERT_TRUE(harness.machine().commit());
  const auto writes_of_send = [&](const User& from, const User& to) {
    tracer.start();
    (void)harness.send(from, to);
    EXPECT_TRUE(harness.machine().commit());
    tracer.stop();
    std::erase_if(tracer.statements, [](const std::string& sql) { return sql.starts_with("UPDATE state"); });
    return count_btree_writes(harness, tracer.statements);
  };
  EXPECT_EQ(writes_of_send(bob, ada), 3) << "message, its index, result";
  EXPECT_EQ(writes_of_send(ada, ada), 3 + 2)
      << "the first message also writes the conversation and the member";
}

TEST(SqlCost, RoomSendRunsTheSameStatementsAsADirectSend) {
  StatementTracer tracer;
  ChatHarness harness;
  harness.apply(RaiseFormat{});
  const User ada = harness.create_account("ada");
  const RoomId room(harness.apply_as<CreateRoom>(ada, NormalizedName{"a", "a"}).position.value());
  for (int i = 0; i < 50; ++i) {
    harness.apply_as<JoinOrLeave>(harness.create_account("x" + std::to_string(i)), room, true);
  }
  const auto statements_of = [&](const auto& send) {
    for (int again = 0; again < 2; ++again) {
      tracer.start();
      EXPECT_EQ(send().verdict, Verdict::done);
      EXPECT_TRUE(harness.machine().commit());
    }
    return tracer.statements;
  };
  const auto room_statements = statements_of([&] { return harness.send_to_room(ada, room, "hello"); });
  EXPECT_EQ(room_statements, statements_of([&] { return harness.try_send(ada, "x1"); }));
}

TEST(SqlCost, SendsReadNoRowsAndAreInsertedInBatches) {
  StatementTracer tracer;
  ChatHarness harness;
  harness.apply(RaiseFormat{});
  const User ada = harness.create_account("ada");
  (void)harness.send(ada, ada);  // Creates the conversation.
  (void)harness.send(ada, ada);  // Fills the cache of import locks.
  ASSERT_TRUE(harness.machine().commit());
  tracer.start();
  for (int i = 0; i < 512; ++i) {
    ++harness.timestamp().wall_unix_ms;
    (void)harness.send(ada, ada);
  }
  tracer.stop();
  EXPECT_EQ(tracer.statements.size(), 1 + 2 * 512 / 32) << "BEGIN; messages and results";
}

TEST(SqlCost, BotsHooksAndSubscriptionsAddNothingToAPersonsSend) {
  const auto statements_of_send = [](bool has_integrations) {
    StatementTracer tracer;
    ChatHarness harness;
    const User ada = harness.create_account("ada");
    harness.apply(RaiseFormat{StateFormat::v6_cluster_records});
    const RoomId room(harness.apply_as<CreateRoom>(ada, NormalizedName{"a", "a"}).position.value());
    if (has_integrations) {
      testing::DeliverySetup setup(harness, ada);
      setup.create_hook({.kind = HookKind::outgoing, .bot = setup.create_bot("a-bot", room).id});
      setup.subscribe(ada);
    }
    for (int again = 0; again < 2; ++again) {  // The first send fills the caches.
      ++harness.timestamp().wall_unix_ms;
      tracer.start();
      EXPECT_EQ(harness.send_to_room(ada, room, "hello").verdict, Verdict::done);
      EXPECT_TRUE(harness.machine().commit());
    }
    return tracer.statements;
  };
  EXPECT_EQ(statements_of_send(true), statements_of_send(false));
}

TEST(SqlCost, RenewalMovesOneRowAndEarlyRenewalWritesNothing) {
  StatementTracer tracer;
  ChatHarness harness;
  const User ada = harness.create_account("ada");
  tracer.start();
  (void)harness.apply(RenewSession{.principal = ada.principal()});
  tracer.stop();
  EXPECT_EQ(count_btree_writes(harness, tracer.statements), 0);
  harness.timestamp().cluster_time_ms += kSessionRenewalInterval_ms;
  tracer.start();
  (void)harness.apply(RenewSession{.principal = ada.principal()});
  tracer.stop();
  EXPECT_EQ(count_btree_writes(harness, tracer.statements), 2 * 3)
      << "the row and two indexes are each deleted and inserted";
}

// The calling user and the other arguments that the queries in kQueries need.
struct QueryArguments {
  User user;
  std::string peer;
  Position since;
  RequestKey request;
};

struct Query {
  const char* name;
  bool (*run)(Reader&, const QueryArguments&);
};

constexpr std::int32_t kPageSize = 5;
const PageRequest kPage{.page_size = kPageSize};

// The tests below measure the cost of these Reader queries, which read accounts, sessions, direct messages,
// replays and nodes. Other queries, such as those for rooms and files, are not listed. Their query plans are
// checked by EveryStatementIsCoveredAndUsesAnIndex, which takes the statements from the source code.
const std::vector<Query> kQueries = {
    {"inbox",
     [](Reader& reader, const QueryArguments& arguments) {
       return reader.messages(arguments.user.id, {.newest_first = true, .page = kPage}).has_value();
     }},
    {"unread",
     [](Reader& reader, const QueryArguments& arguments) {
       return reader.messages(arguments.user.id, {.unread_only = true, .page = kPage}).has_value();
     }},
    {"history",
     [](Reader& reader, const QueryArguments& arguments) {
       return reader
           .messages(arguments.user.id, {.peer = arguments.peer, .newest_first = true, .page = kPage})
           .has_value();
     }},
    {"conversations",
     [](Reader& reader, const QueryArguments& arguments) {
       return reader.conversations(arguments.user.id, kPage).has_value();
     }},
    {"counts",
     [](Reader& reader, const QueryArguments& arguments) {
       return reader.unread_counts(arguments.user.id, kPage).has_value();
     }},
    {"replay",
     [](Reader& reader, const QueryArguments& arguments) {
       return reader.account_events_after(arguments.user.id, arguments.since, kPageSize).has_value();
     }},
    {"replay for all",
     [](Reader& reader, const QueryArguments& arguments) {
       return reader.events_between(arguments.since, reader.applied(), kPageSize).has_value();
     }},
    {"oldest replayable",
     [](Reader& reader, const QueryArguments&) { return reader.oldest_replayable().has_value(); }},
    {"session",
     [](Reader& reader, const QueryArguments& arguments) {
       return reader.session(arguments.user.session).has_value();
     }},
    {"credentials by name",
     [](Reader& reader, const QueryArguments& arguments) {
       return reader.credentials(arguments.peer).has_value();
     }},
    {"credentials by id",
     [](Reader& reader, const QueryArguments& arguments) {
       return reader.credentials(arguments.user.id).has_value();
     }},
    {"account", [](Reader& reader,
                   const QueryArguments& arguments) { return reader.account(arguments.peer).has_value(); }},
    {"accounts",
     [](Reader& reader, const QueryArguments& arguments) {
       return reader.accounts(arguments.user.id, "peer*", kPage).has_value();
     }},
    {"sessions",
     [](Reader& reader, const QueryArguments& arguments) {
       return reader.sessions(arguments.user.id).has_value();
     }},
    {"standing",
     [](Reader& reader, const QueryArguments& arguments) {
       return reader.standing(arguments.user.id).has_value();
     }},
    {"profiles",
     [](Reader& reader, const QueryArguments& arguments) {
       return reader.profiles({arguments.user.id}).has_value();
     }},
    {"nodes", [](Reader& reader, const QueryArguments&) { return reader.nodes().has_value(); }},
    {"stored result",
     [](Reader& reader, const QueryArguments& arguments) {
       return reader
           .stored_result(LogOut{.request = arguments.request, .principal = arguments.user.principal()})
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

// Returns the SQL statements of all files in src, except for those of:
// - the schema;
// - the search index and the importer, whose databases are not part of the state;
// - the simulator, which reads whole states to compare them;
// - the lab, which has a chat of its own.
std::set<std::string> statements_in_source() {
  std::set<std::string> statements;
  const std::string sources = parley::testing::repository_root() / "src";
  for (const auto& file : std::filesystem::recursive_directory_iterator(sources)) {
    const std::string extension = file.path().extension();
    const bool is_included = file.path().filename() != "schema.cc" &&
                             !file.path().filename().string().starts_with("search_") &&
                             !file.path().string().starts_with(sources + "/importer/") &&
                             !file.path().string().starts_with(sources + "/sim/") &&
                             !file.path().string().starts_with(sources + "/lab/");
    if ((extension == ".cc" || extension == ".h") && is_included) {
      std::ifstream in(file.path());
      add_statements({std::istreambuf_iterator<char>(in), {}}, statements);
    }
  }
  return statements;
}

void exercise_access_control(ChatHarness& harness, const User& admin, const User& other) {
  const Origin from;
  const LinkHash link = hash_link_code("a");
  EXPECT_TRUE(harness.read().standing(admin.id));
  harness.apply_as<SetRegistration>(admin, from, Registration::by_invitation);
  harness.apply_as<SetStanding>(admin, from, AccountRef{other.name}, Standing::admin);
  harness.apply_as<MakeLink>(admin, from, link, std::nullopt, 2U);
  for (const char* name : {"guest1", "guest2"}) {
    harness.apply(CreateAccount{harness.new_request_key(), name, "hash", harness.new_session(), from, link});
  }
  harness.apply_as<WrongPassword>(admin, from, LoginNameKey(1));
  harness.apply_as<MakeLink>(admin, from, link, AccountRef{"guest1"});
  harness.apply(ResetPassword{harness.new_request_key(), from, link, "hash"});
  Reader& reader = harness.read();
  EXPECT_TRUE(reader.sessions(admin.id) && reader.audit_log(true, {}));
}

void exercise_rooms(ChatHarness& harness, const User& owner, const User& other) {
  SearchIndex index(harness.path() + ".search");
  EXPECT_TRUE(index.advance(harness.read()));
  const RoomId room(harness.apply_as<CreateRoom>(owner, NormalizedName{"a", "a"}).position.value());
  harness.apply_as<UpdateRoom>(owner, room, NormalizedName{"b", "b"});
  for (const bool joins : {true, false, true}) {
    harness.apply_as<JoinOrLeave>(other, room, joins);
  }
  const MessageId id = harness.send_to_room(owner, room, "@all").message.id;
  for (const MessageChange change : {MessageChange::edit, MessageChange::react, MessageChange::unreact}) {
    harness.apply_as<ChangeMessage>(owner, id, change, "text");
  }
  harness.apply_as<ChangeMessage>(owner, id, MessageChange::pin);
  harness.apply_as<ChangeMessage>(owner, id, MessageChange::retract);
  harness.apply_as<SetMemberState>(owner, room, id);
  harness.apply_as<SetProfile>(other, NormalizedName{"c", "c"});
  Reader& reader = harness.read();
  EXPECT_TRUE(reader.rooms(other.id, false, {}) && reader.members(other.id, room, {}) &&
              reader.search_profiles("c", {}) && index.advance(reader));
}

void exercise_files(ChatHarness& harness, const User& admin, const User& other) {
  harness.apply_as<SetFileLimits>(admin, Origin{}, 9U);
  const FileId file(harness.apply_as<CreateFile>(admin, FileMetadata{"a", "", 1}).position.value());
  for (const bool is_stored : {false, true}) {
    EXPECT_TRUE(harness.read().file(admin.id, file));
    harness.apply(NoteChunk{admin.principal(), file, ChunkNumber(1), 1, {}, is_stored});
  }
  harness.apply_as<SendMessage>(admin, other.name, other.id, "", RoomId(), MessageId(), std::vector{file});
  EXPECT_TRUE(harness.machine().take_blobs_changed());
  EXPECT_FALSE(harness.machine().take_blobs_changed());
  Reader& reader = harness.read();
  EXPECT_TRUE(reader.file(other.id, file) && reader.messages_with_files(admin.id, {}) &&
              reader.messages_with_files(admin.id, {other.name}) && reader.uploads(admin.id, {}) &&
              reader.referenced_blobs(0));
  EXPECT_EQ(reader.files_with_blobs({base::BlobHash()}, 10)->size(), 1U);
  harness.apply_as<DeleteFile>(admin, file);
}

void exercise_format_4(ChatHarness& harness, const User& admin, const User& member, const User& other) {
  harness.apply(RaiseFormat{StateFormat::v4_rule_changes});
  const RoomId room(harness.apply_as<CreateRoom>(member, NormalizedName{"d", "d"}).position.value());
  harness.apply_as<ChangeMembers>(member, room, MemberChange::add, std::vector{other.id});
  const FileId file(harness.apply_as<CreateFile>(member, FileMetadata{"a"}).position.value());
  const CommandResult sent =
      harness.apply_as<SendMessage>(member, "", AccountId(), "", room, MessageId(), std::vector{file});
  harness.apply_as<ChangeMessage>(member, sent.message.id, MessageChange::edit, "text");
  Reader& reader = harness.read();
  EXPECT_TRUE(reader.file_usage({}) && reader.account_files({member.name}, {}));
  harness.apply_as<DeleteAccountFiles>(admin, Origin{}, AccountRef{member.name}, FileId(), true);
  harness.sweep_all();
}

MessageId reply_in_thread(ChatHarness& harness, const User& user, RoomId room, MessageId thread,
                          const std::string& body = "reply") {
  const CommandResult result = harness.apply(SendMessage{.request = harness.new_request_key(),
                                                         .principal = user.principal(),
                                                         .body = body,
                                                         .room = room,
                                                         .thread = thread});
  EXPECT_EQ(result.verdict, Verdict::done);
  return result.message.id;
}

void exercise_activity(ChatHarness& harness, const User& owner, const User& other) {
  const RoomId room(harness.apply_as<CreateRoom>(owner, NormalizedName{"e", "e"}).position.value());
  harness.apply_as<JoinOrLeave>(other, room, true);
  const std::string mention = "@" + other.name;
  const MessageId thread = harness.send_to_room(owner, room, mention).message.id;
  harness.apply(RaiseFormat{StateFormat::v5_activity});
  harness.sweep_all();
  const MessageId reply = reply_in_thread(harness, owner, room, thread, mention);
  harness.apply_as<SaveMessage>(other, reply);
  harness.apply_as<SetConversationPreference>(other, room, NotificationLevel::all);
  harness.apply_as<SetQuietHours>(other, QuietHours{1, 2});
  Reader& reader = harness.read();
  EXPECT_TRUE(reader.activity(other.id, false, {}) && reader.activity(other.id, true, {}) &&
              reader.saved_messages(other.id, {}) && reader.preferences(other.id) &&
              reader.rooms(other.id, true, {}) && reader.messages(other.id, {.thread = thread}) &&
              reader.messages(other.id, {.conversation = room, .include_joins = true}));
  harness.apply_as<MarkActivityRead>(other, std::vector<MessageId>{}, reply);
  harness.apply_as<SaveMessage>(other, reply, true);
  harness.apply_as<ChangeMessage>(owner, harness.send_to_room(owner, room, "@all").message.id,
                                  MessageChange::retract);
  harness.apply_as<MarkUnread>(other, reply);
  for (int i = 0; i < 3; ++i) {  // Gives `other` more activity items than `max_activity_items` allows.
    harness.send_to_room(owner, room, mention);
  }
  reply_in_thread(harness, other, room, thread);
  harness.apply_as<MarkThreadRead>(other, thread, reply);
  harness.apply_as<ChangeMessage>(owner, reply, MessageChange::retract);
  harness.apply_as<ChangeMessage>(owner, thread, MessageChange::retract);
  harness.apply_as<JoinOrLeave>(other, room, false);
  EXPECT_TRUE(harness.read().activity(other.id, false, {}));
  harness.sweep_all();
}

void exercise_settling_in(ChatHarness& harness, const User& admin, const std::vector<AccountId>& others) {
  const RoomId room(harness.apply_as<CreateRoom>(admin, NormalizedName{"f", "f"}).position.value());
  const LinkHash link = hash_link_code("b");
  harness.apply_as<UpdateRoom>(admin, room, NormalizedName{"g", "g"});
  harness.apply_as<SetChatName>(admin, Origin{}, "name");
  harness.apply_as<MakeLink>(admin, Origin{}, link, std::nullopt, 1U, 1U, std::vector{room});
  harness.apply(
      CreateAccount{harness.new_request_key(), "guest3", "hash", harness.new_session(), Origin{}, link});
  for (const bool remove : {false, true}) {
    harness.apply_as<SetDefaultRoom>(admin, Origin{}, room, remove);
    harness.sweep_all();
  }
  harness.apply_as<OpenGroup>(admin, others);
  const FileId file(harness.apply_as<CreateFile>(admin, FileMetadata{"a"}).position.value());
  const MessageId id = harness
                           .apply_as<SendMessage>(admin, admin.name, admin.id, "caption", RoomId(),
                                                  MessageId(), std::vector{file})
                           .message.id;
  harness.apply_as<DeleteFile>(admin, file);
  harness.delete_messages(admin, {id});
  Reader& reader = harness.read();
  EXPECT_TRUE(reader.chat_info() && reader.room(admin.id, {}, "f", {.match_former_name = true}));
}

void exercise_records(ChatHarness& harness) {
  harness.apply(WriteRecord{harness.new_request_key(), "name", "value"});
  Reader& reader = harness.read();
  EXPECT_TRUE(reader.record("name") && reader.records("n"));
}

// Runs the workload of EveryStatementIsCoveredAndUsesAnIndex, and returns the arguments for kQueries. The
// harness must have small limits, so that the statements that enforce those limits run too, and every SQL
// statement is covered.
QueryArguments exercise_all_commands(ChatHarness& harness) {
  const User ada = harness.create_account("ada");
  User bob = harness.create_account("bob");
  const User eve = harness.create_account("eve");
  const User zoe = harness.create_account("zoe");
  exercise_access_control(harness, ada, eve);
  exercise_rooms(harness, ada, eve);
  exercise_files(harness, ada, eve);
  exercise_format_4(harness, ada, zoe, eve);
  exercise_activity(harness, ada, eve);
  exercise_settling_in(harness, ada, {eve.id, zoe.id});
  exercise_records(harness);
  testing::exercise_imports(harness, ada);
  testing::exercise_integrations(harness, ada);
  testing::exercise_delivery_queries(harness, ada, eve);
  testing::exercise_erasure(harness, ada, eve);
  testing::exercise_logins(harness);
  for (int i = 0; i < 20; ++i) {
    const MessageId id = harness.send(ada, bob);
    (void)harness.mark_read(bob, {id});
    (void)harness.delete_messages(bob, {id});
    (void)harness.send(bob, ada);
  }
  (void)harness.apply(ChangePassword{.request = harness.new_request_key(),
                                     .principal = bob.principal(),
                                     .checked_version = bob.version,
                                     .new_password_hash = "new"});
  bob.version = bob.version.next();
  for (int i = 0; i < 25; ++i) {  // Exceeds the session limit, which ends the oldest sessions.
    (void)harness.log_in(bob);
  }
  (void)harness.apply(LogOut{.request = harness.new_request_key(), .principal = bob.principal()});
  (void)harness.log_in(bob);
  (void)harness.apply(AnnounceNode{.node = base::NodeId(1),
                                   .incarnation = base::Incarnation(7),
                                   .peer_address = "a:1",
                                   .client_address = "a:2",
                                   .http_address = "a:3"});
  // Deleting both accounts of a direct conversation deletes the conversation.
  (void)harness.send(eve, zoe);
  (void)harness.send(zoe, eve);
  (void)harness.delete_account(eve);
  (void)harness.sweep_all();
  (void)harness.delete_account(zoe);
  (void)harness.sweep_all();
  EXPECT_TRUE(harness.machine().commit().has_value());
  harness.crash_and_reopen();
  (void)harness.send(ada, bob);
  (void)harness.apply_again(2);
  while (harness.machine().rehash_some(10) == RehashStatus::in_progress) {
  }
  return {.user = ada,
          .peer = "bob",
          .since = Position(harness.position().value() - 1),
          .request = harness.new_request_key()};
}

// The statements whose query plan contains SCAN, each with a note on what bounds the rows that it reads. SCAN
// in the plan of any other statement fails the test, unless the statement uses the small `link` table.
const std::map<std::string, const char*> kAllowedScans = {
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
    {"SELECT sum(sender != ?1) FROM (SELECT sender FROM thread_mention WHERE room = ?2 AND account IN (0, "
     "?1) AND message > ?3 LIMIT ?4)",
     "the rows that its subquery has found"},
    {"SELECT * FROM departure ORDER BY account, room", "the next one"},
    {"SELECT * FROM pending_join ORDER BY room, account LIMIT ?", "as many as one sweep may carry out"},
    {"SELECT room FROM default_room ORDER BY room", "at most 20 rows"},
    {"SELECT id FROM record ORDER BY id DESC LIMIT 1", "the highest"},
    {"SELECT * FROM bot WHERE (SELECT alive FROM account WHERE id = bot.account) ORDER BY account",
     "one for each bot that an admin has created"},
    {"SELECT * FROM hook ORDER BY id", "at most 200 rows"},
    {"DELETE FROM hook_key WHERE expires_ms <= ? AND position IN (SELECT position FROM hook_key ORDER BY "
     "position LIMIT ?)",
     "the oldest four"},
    {"SELECT count(*) FROM subscription", "at most 20,000 index entries, and only for a new subscription"},
};
constexpr const char* kAllowedSortSuffix = "ORDER BY owner = ?2 DESC, owner LIMIT 1";

// The statements are extracted from the source code, so that a new statement cannot be overlooked. The test
// checks that its workload executes each statement, and then inspects each query plan.
TEST(SqlCost, EveryStatementIsCoveredAndUsesAnIndex) {
  // Ignore InsertBuffer's statements. They are built at run time, so they cannot be found in the source, and
  // they search for no rows, so they need no index.
  const auto is_buffered_insert = [](const std::string& sql) { return sql.starts_with("INSERT OR FAIL"); };
  std::set<std::string> in_source = statements_in_source();
  std::erase_if(in_source, is_buffered_insert);
  ASSERT_GE(in_source.size(), 40U) << "too few SQL statements were found in the source";
  StatementTracer tracer;
  ChatHarness harness({.max_results = 20,
                       .max_events = 15,
                       .max_audit_entries = 2,
                       .max_activity_items = 2,
                       .max_members_notified_at_once = 1});
  tracer.start();
  const QueryArguments arguments = exercise_all_commands(harness);
  Reader& reader = harness.read();
  for (const Query& query : kQueries) {
    EXPECT_TRUE(query.run(reader, arguments)) << query.name;
  }
  EXPECT_TRUE(WholeChatReader::open(harness.options()).value()->next_conversation({}));
  tracer.stop();
  std::set<std::string> run;
  for (const std::string& sql : tracer.statements) {
    if (sql.starts_with("SELECT ") || sql.starts_with("INSERT ") || sql.starts_with("UPDATE ") ||
        sql.starts_with("DELETE ")) {
      run.insert(sql);
    }
  }
  std::erase_if(run, is_buffered_insert);
  // Ignore the statements of the search index and of the schema, which statements_in_source() leaves out too.
  std::erase_if(run, [](const std::string& sql) {
    return sql.contains("shard") || sql.contains(" progress") || sql.contains(" deleted_account") ||
           sql.contains("sqlite_master") || sql.ends_with(';');
  });
  EXPECT_THAT(run, ::testing::ContainerEq(in_source));
  StatementExplainer explainer(harness.path());
  for (const std::string& sql : in_source) {
    const std::string plan = explainer.plan(sql);
    if (sql.contains(" link ")) {
      continue;  // The link table has at most 200 unexpired rows, so scanning it is acceptable.
    }
    EXPECT_EQ(plan.contains("SCAN"), kAllowedScans.contains(sql)) << sql << "\n" << plan;
    EXPECT_EQ(plan.contains("TEMP B-TREE"), sql.ends_with(kAllowedSortSuffix)) << sql << "\n" << plan;
  }
  for (const auto& [sql, note] : kAllowedScans) {
    EXPECT_TRUE(in_source.contains(sql)) << "no longer there: " << sql;
  }
}

// Checks that the queries in kQueries scan no table. Unlike the test above, which reads the query plans, this
// test uses SQLite's run-time counter of scanned rows.
TEST(SqlCost, ListedQueriesScanNoTable) {
  StatementTracer tracer;
  ChatHarness harness;
  const User ada = harness.create_account("ada");
  const User bob = harness.create_account("bob");
  const User eve = harness.create_account("eve");
  for (int i = 0; i < 20; ++i) {
    (void)harness.send(ada, bob);
    (void)harness.send(eve, ada);
  }
  const QueryArguments arguments{
      .user = ada, .peer = "bob", .since = Position(9), .request = harness.new_request_key()};
  Reader& reader = harness.read();
  tracer.start();
  for (const Query& query : kQueries) {
    EXPECT_TRUE(query.run(reader, arguments)) << query.name;
    EXPECT_EQ(tracer.scanned_rows, 0) << query.name;
  }
  tracer.stop();
}

using Cost = std::map<std::string, std::int64_t>;

// Returns the number of SQLite instructions that each query costs for an account with five unread messages
// from each of `peers` accounts. Each conversation also holds `noise` messages of each of three kinds: sent,
// read, and deleted by that account. The peers also send `noise` messages to each other.
Cost measure_query_costs(std::size_t peers, std::size_t noise) {
  StatementTracer tracer;
  ChatHarness harness;
  const User ada = harness.create_account("ada");
  std::vector<User> others;
  for (std::size_t i = 0; i < peers; ++i) {
    const User peer = harness.create_account("peer" + std::to_string(i));
    std::vector<MessageId> read{harness.send(peer, ada)};
    std::vector<MessageId> deleted{harness.send(peer, ada)};
    for (std::size_t n = 0; n < noise; ++n) {
      (void)harness.send(ada, peer);
      read.push_back(harness.send(peer, ada));
      deleted.push_back(harness.send(peer, ada));
      (void)harness.send(peer, others.empty() ? peer : others.back());
    }
    (void)harness.mark_read(ada, read);
    for (int n = 0; n < 5; ++n) {
      (void)harness.send(peer, ada);
    }
    (void)harness.delete_messages(ada, deleted);
    others.push_back(peer);
  }
  const QueryArguments arguments{.user = ada,
                                 .peer = "peer0",
                                 .since = Position(harness.position().value() - 1),
                                 .request = harness.new_request_key()};
  Reader& reader = harness.read();
  Cost cost;
  for (const Query& query : kQueries) {
    tracer.start();
    EXPECT_TRUE(query.run(reader, arguments)) << query.name;
    tracer.stop();
    cost[query.name] = tracer.steps;
  }
  return cost;
}

TEST(SqlCost, QueryCostDependsOnlyOnConversationCountAndPageSize) {
  const Cost small = measure_query_costs(4, 1);
  const Cost noisy = measure_query_costs(4, 40);
  for (const Query& query : kQueries) {
    EXPECT_EQ(noisy.at(query.name), small.at(query.name)) << query.name;
  }
  // Costs are counted in SQLite bytecode instructions. One B-tree seek takes well under 20 of them.
  const Cost wide = measure_query_costs(24, 1);
  constexpr std::int64_t kPerSeek = 20;
  constexpr std::int64_t kMorePeers = 20;
  const auto extra_cost = [&](const char* name) { return wide.at(name) - small.at(name); };
  EXPECT_LE(extra_cost("inbox"), kMorePeers * 5 * kPerSeek);
  EXPECT_LE(extra_cost("conversations"), kMorePeers * 10 * kPerSeek);
  EXPECT_LE(extra_cost("history"), kPerSeek) << "the cost must not depend on other conversations";
  for (const char* name : {"session", "sessions", "standing", "profiles", "credentials by name",
                           "credentials by id", "account", "stored result"}) {
    EXPECT_LE(extra_cost(name), kPerSeek) << name << ": the cost must not depend on other accounts";
  }
}

// Returns the number of SQLite instructions that it takes to read the first page of activity items, of rooms
// and of one room's messages, for an account with three rooms. Each room also holds `noise` rows of each of
// three kinds, which must not add to the cost:
// - mentions of that account that it has already read;
// - unread mentions of another account;
// - unread replies in a thread that the account does not follow.
Cost measure_attention_costs(std::size_t noise) {
  StatementTracer tracer;
  ChatHarness harness;
  const User ada = harness.create_account("ada");
  const User bob = harness.create_account("bob");
  const User eve = harness.create_account("eve");
  harness.apply(RaiseFormat{StateFormat::v5_activity});
  RoomId room;
  for (const char* name : {"a", "b", "c"}) {
    room = RoomId(harness.apply_as<CreateRoom>(bob, NormalizedName{name, name}).position.value());
    harness.apply_as<ChangeMembers>(bob, room, MemberChange::add, std::vector{ada.id, eve.id});
    const MessageId thread = harness.send_to_room(bob, room, "thread").message.id;
    for (std::size_t n = 0; n < noise; ++n) {
      harness.apply_as<MarkActivityRead>(
          ada, std::vector{harness.send_to_room(bob, room, "@ada @eve").message.id});
    }
    harness.apply_as<SetMemberState>(ada, room, MessageId());
    for (std::int32_t n = 0; n <= kPageSize + 1; ++n) {
      harness.send_to_room(bob, room, "@ada");
    }
    for (std::size_t n = 0; n < noise; ++n) {
      reply_in_thread(harness, bob, room, thread, "@eve");
    }
  }
  Reader& reader = harness.read();
  Cost cost;
  const auto measure = [&](const char* name, const auto& query) {
    tracer.start();
    EXPECT_TRUE(query()) << name;
    tracer.stop();
    cost[name] = tracer.steps;
  };
  measure("activity", [&] { return reader.activity(ada.id, false, kPage); });
  measure("unread activity", [&] { return reader.activity(ada.id, true, kPage); });
  measure("rooms", [&] { return reader.rooms(ada.id, true, kPage, {.hide_thread_replies = true}); });
  measure("history", [&] {
    return reader.messages(
        ada.id, {.conversation = room, .newest_first = true, .page = kPage, .hide_thread_replies = true});
  });
  return cost;
}

TEST(SqlCost, ActivityAndRoomsDoNotDependOnUnrelatedData) {
  EXPECT_EQ(measure_attention_costs(50), measure_attention_costs(5));
}

// Returns the number of SQLite instructions for a reply in a thread that its followers have not read yet.
std::int64_t measure_reply_cost(int followers) {
  StatementTracer tracer;
  ChatHarness harness;
  const User ada = harness.create_account("ada");
  const RoomId room(harness.apply_as<CreateRoom>(ada, NormalizedName{"a", "a"}).position.value());
  const MessageId thread = harness.send_to_room(ada, room, "thread").message.id;
  for (int i = 0; i < followers; ++i) {
    const User follower = harness.create_account("x" + std::to_string(i));
    harness.apply_as<JoinOrLeave>(follower, room, true);
    EXPECT_EQ(harness.apply_as<FollowThread>(follower, thread).verdict, Verdict::done);
  }
  for (int again = 0; again < 2; ++again) {
    tracer.start();
    reply_in_thread(harness, ada, room, thread);
    EXPECT_TRUE(harness.machine().commit());
  }
  return tracer.steps;
}

TEST(SqlCost, AThreadReplyDoesNotDependOnTheNumberOfFollowers) {
  EXPECT_EQ(measure_reply_cost(100), measure_reply_cost(2));
}

TEST(SqlCost, AThreadReplyRunsFiveStatementsMoreThanASend) {
  StatementTracer tracer;
  ChatHarness harness;
  const User ada = harness.create_account("ada");
  const User bob = harness.create_account("bob");
  const RoomId room(harness.apply_as<CreateRoom>(ada, NormalizedName{"a", "a"}).position.value());
  harness.apply_as<JoinOrLeave>(bob, room, true);
  const MessageId thread = harness.send_to_room(bob, room, "thread").message.id;
  reply_in_thread(harness, ada, room, thread);
  ASSERT_TRUE(harness.machine().commit());
  tracer.start();
  for (int i = 0; i < 256; ++i) {
    ++harness.timestamp().wall_unix_ms;
    reply_in_thread(harness, ada, room, thread);
  }
  tracer.stop();
  EXPECT_EQ(tracer.statements.size(), 1 + 2 * 256 / 32 + 5 * 256)
      << "BEGIN; messages and results; for each reply the first message, details, reply, summary and "
         "followers";
}

// Creates a thread in which a member has two unread replies. Between those two, the member has sent
// `own_replies` replies. Returns the number of SQLite instructions for counting the unread replies and
// marking the first as read.
std::int64_t measure_cost_after_own_replies(int own_replies) {
  StatementTracer tracer;
  ChatHarness harness;
  const User ada = harness.create_account("ada");
  const User bob = harness.create_account("bob");
  const RoomId room(harness.apply_as<CreateRoom>(ada, NormalizedName{"a", "a"}).position.value());
  harness.apply_as<JoinOrLeave>(bob, room, true);
  const MessageId thread = harness.send_to_room(ada, room, "thread").message.id;
  const MessageId first = reply_in_thread(harness, bob, room, thread);
  for (int i = 0; i < own_replies; ++i) {
    reply_in_thread(harness, ada, room, thread);
  }
  reply_in_thread(harness, bob, room, thread);
  Reader& reader = harness.read();
  tracer.start();
  EXPECT_EQ(reader.activity(ada.id, true, {}).value().page.items.at(0).unread_replies, 2U);
  harness.apply_as<MarkThreadRead>(ada, thread, first);
  tracer.stop();
  EXPECT_EQ(harness.read().activity(ada.id, true, {}).value().page.items.at(0).unread_replies, 1U);
  return tracer.steps;
}

TEST(SqlCost, UnreadRepliesDoNotDependOnTheNumberOfOwnReplies) {
  EXPECT_EQ(measure_cost_after_own_replies(400), measure_cost_after_own_replies(150));
}

TEST(SqlCost, ListAccountsScansALimitedNumberOfNamesPerPage) {
  ChatHarness harness;
  for (int i = 0; i < 10'050; ++i) {
    (void)harness.create_account("x" + std::to_string(i));
    if (i % 2'000 == 0) {
      ASSERT_TRUE(harness.machine().commit().has_value());
    }
  }
  (void)harness.create_account("yes");
  const auto first = harness.read().accounts(AccountId(2), "*yes", {});
  EXPECT_TRUE(first->items.empty()) << "the page is short, but has a page token";
  ASSERT_NE(first->next_page_token, "");
  const auto second = harness.read().accounts(AccountId(2), "*yes", {.page_token = first->next_page_token});
  EXPECT_EQ(second->items.size(), 1U);
  EXPECT_EQ(second->next_page_token, "");
}

}  // namespace
}  // namespace parley::chat
