// Tests the behaviour that all protocols share. A protocol that is added to the registry is tested here too.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "lab/protocols/registry.h"
#include "tests/lab/protocols/scripted_cluster.h"

namespace parley::lab {
namespace {

Texts names_of(std::span<const Protocol> protocols) {
  Texts names;
  for (const Protocol& protocol : protocols) {
    names.emplace_back(protocol.name);
  }
  return names;
}

TEST(Registry, FindsVariantsButDoesNotCompareThem) {
  for (const std::string& name : names_of(all_protocols())) {
    EXPECT_NE(name, "bully-latest-commit");
  }
  for (const char* name : {"bully", "write-to-all", "raft", "bully-latest-commit"}) {
    EXPECT_EQ(find_protocol(name)->name, name);
  }
  EXPECT_EQ(find_protocol("paxos"), nullptr);
}

class EveryProtocol : public testing::TestWithParam<std::string> {
 protected:
  // Executes the request, and returns its response, or a refusal if no server answered.
  Response execute(const Request& request) {
    if (restarts_between_requests_) {
      for (const NodeNumber server : {1U, 2U, 3U}) {
        cluster_.crash(server);
      }
      for (const NodeNumber server : {1U, 2U, 3U}) {
        cluster_.start(server);
      }
    }
    return cluster_.execute(kAlice, request).value_or(Response{.refusal = Refusal::invalid_argument});
  }

  void check_all_operations() {
    const Credentials alice = credentials_of(kAlice);
    const Credentials bob = credentials_of(kBob);
    EXPECT_EQ(execute(CreateAccount{bob}).refusal, Refusal::account_exists);
    EXPECT_EQ(execute(LogIn{{"bob", "guess"}}).refusal, Refusal::wrong_password);
    EXPECT_EQ(execute(LogIn{bob}), Response{});
    const ChatMessage first = execute(message_from(kAlice, "first")).messages.at(0);
    ChatMessage second = execute(message_from(kAlice, "second \"€\"")).messages.at(0);
    EXPECT_EQ(execute(ListMessages{bob}).messages, (std::vector{first, second}));
    EXPECT_EQ(execute(MarkRead{bob, second.id}), Response{});
    EXPECT_EQ(execute(DeleteMessage{alice, first.id}), Response{});
    second.is_read = true;
    EXPECT_EQ(execute(ListMessages{bob}).messages, std::vector{second});
    EXPECT_EQ(execute(DeleteAccount{alice}), Response{});
    EXPECT_EQ(execute(ListAccounts{}).accounts, Texts{"bob"});
    cluster_.settle();
    EXPECT_EQ(cluster_.chat(1), cluster_.chat(2));
    EXPECT_EQ(cluster_.chat(1), cluster_.chat(3));
  }

  ScriptedCluster cluster_{GetParam()};
  bool restarts_between_requests_ = false;
};

TEST_P(EveryProtocol, ReplicatesAllOperations) { check_all_operations(); }

TEST_P(EveryProtocol, ReplicatesAllOperationsWhenAllServersRestartBeforeEach) {
  restarts_between_requests_ = true;
  check_all_operations();
}

TEST_P(EveryProtocol, ARestartedServerCatchesUp) {
  for (const NodeNumber server : {1U, 2U, 3U}) {
    cluster_.crash(server);
    EXPECT_TRUE(cluster_.send(kAlice, "without " + std::to_string(server)));
    cluster_.start(server);
    cluster_.settle();
  }
  for (const NodeNumber server : {1U, 2U, 3U}) {
    EXPECT_EQ(cluster_.texts(server), (Texts{"without 1", "without 2", "without 3"}));
  }
}

TEST_P(EveryProtocol, TheClientGivesUpIfNoServerAnswers) {
  cluster_.partition({kAlice});
  EXPECT_EQ(cluster_.execute(kAlice, ListAccounts{}), std::nullopt);
}

TEST_P(EveryProtocol, TheClientRefusesAnInvalidRequestItself) {
  cluster_.partition({kAlice});
  EXPECT_EQ(cluster_.execute(kAlice, LogIn{{"alice", ""}}), Response{.refusal = Refusal::invalid_argument});
}

TEST_P(EveryProtocol, StoresNoPlainPassword) {
  ASSERT_TRUE(cluster_.send(kAlice, "hello"));
  cluster_.settle();
  std::string content;
  SQLite::Statement tables(cluster_.database(1), "SELECT name FROM sqlite_schema WHERE type = 'table'");
  while (tables.executeStep()) {
    SQLite::Statement rows(cluster_.database(1), "SELECT * FROM " + tables.getColumn(0).getString());
    while (rows.executeStep()) {
      for (int column = 0; column < rows.getColumnCount(); ++column) {
        content += rows.getColumn(column).getString();
      }
    }
  }
  EXPECT_TRUE(content.contains("hello"));
  EXPECT_FALSE(content.contains("secret"));
}

TEST_P(EveryProtocol, MalformedMessagesThrowAndChangeNothing) {
  const int changes = cluster_.database(1).getTotalChanges();
  for (const char* type : {"", "Execute", "GetCommits", "Coordinator", "Forward", "TransferState",
                           "AddReplica", "AppendRequest", "VoteRequest", "TimeoutNow"}) {
    for (const char* json :
         {"", "{}", "[1]", "\xff", R"({"after":1e99,"from":-1,"request":{},"replica":3})"}) {
      EXPECT_THROW(cluster_.deliver(1, {.type = type, .json = json}), std::exception) << type << json;
    }
  }
  EXPECT_EQ(cluster_.database(1).getTotalChanges(), changes);
  EXPECT_EQ(cluster_.take_traffic(), Texts{});
  EXPECT_TRUE(cluster_.send(kAlice, "still works"));
}

INSTANTIATE_TEST_SUITE_P(Lab, EveryProtocol, testing::ValuesIn(names_of(all_protocols_and_variants())));

}  // namespace
}  // namespace parley::lab
