#include "lab/protocols/bully.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "tests/lab/protocols/scripted_cluster.h"

namespace parley::lab::bully {
namespace {

std::vector<Commit> history_of(ScriptedCluster& cluster, NodeNumber server) {
  return rpc::decode<Commits>(cluster.deliver(server, rpc::encode(GetCommits{})).value()).commits;
}

auto count_elections(const Texts& notes) {
  return std::ranges::count_if(notes,
                               [](const std::string& note) { return note.ends_with("starts an election"); });
}

TEST(Bully, TheLiveServerWithTheHighestIdLeads) {
  ScriptedCluster cluster("bully");
  EXPECT_EQ(cluster.leader_of(1), 3U);
  for (const NodeNumber crashed : {3U, 2U}) {
    cluster.crash(crashed);
    cluster.settle();
    EXPECT_EQ(cluster.leader_of(1), crashed - 1);
  }
  EXPECT_TRUE(cluster.send(kAlice, "one server is enough"));
  cluster.start(3);
  cluster.settle();
  EXPECT_EQ(cluster.leader_of(1), 3U);
}

TEST(Bully, ANewLeaderCollectsCommitsBeforeItAnnouncesItself) {
  ScriptedCluster cluster("bully");
  cluster.crash(3);
  cluster.send(kAlice, "missed");
  cluster.settle();
  cluster.take_traffic();
  cluster.take_notes();
  cluster.start(3);
  cluster.settle();
  EXPECT_EQ(cluster.take_traffic(), (Texts{"3>1 GetCommits", "3>2 GetCommits", "1>3 Commits", "2>3 Commits",
                                           "3>1 Coordinator", "3>2 Coordinator", "1>3 Ack", "2>3 Ack"}));
  EXPECT_EQ(cluster.take_notes(),
            (Texts{"3 starts an election", "3 catches up on 1 commit from server 1", "3 becomes the leader",
                   "1 follows server 3", "2 follows server 3"}));
}

TEST(Bully, TheClientCallsEveryServerInTurnAndTheLeaderForwardsNothing) {
  ScriptedCluster cluster("bully");
  cluster.send(kAlice, "hello");
  cluster.settle();
  EXPECT_EQ(cluster.take_traffic(), (Texts{"101>1 Execute", "1>101 Result", "101>2 Execute", "2>101 Result",
                                           "101>3 Execute", "3>101 Result"}));
  EXPECT_EQ(cluster.chat(1), cluster.chat(3));
  EXPECT_EQ(cluster.chat(1).messages.at(0).message.id.text.size(), 36U);
}

TEST(Bully, TheClientUsesTheLastSuccessfulAnswer) {
  ScriptedCluster cluster("bully");
  cluster.block(kAlice, 3);
  EXPECT_TRUE(cluster.send(kAlice, "not on server 3"));
  EXPECT_EQ(cluster.take_notes(), Texts{"101 skips server 3"});
  cluster.settle();
  EXPECT_EQ(cluster.execute(kAlice, ListMessages{credentials_of(kAlice)})->messages.size(), 1U);
  EXPECT_EQ(cluster.execute(kBob, ListMessages{credentials_of(kBob)})->messages.size(), 0U);
}

TEST(Bully, ARefusalDoesNotOverrideAnEarlierSuccess) {
  ScriptedCluster cluster("bully");
  cluster.block(kAlice, 3);
  cluster.execute(kAlice, CreateAccount{{"carol", "c"}});
  EXPECT_EQ(cluster.execute(kBob, LogIn{{"carol", "c"}}), Response{});
  // If all servers refuse, the client returns the last refusal. Here that comes from server 3, which never
  // received the new account.
  EXPECT_EQ(cluster.execute(kBob, LogIn{{"carol", "guess"}}), Response{.refusal = Refusal::no_such_account});
}

TEST(Bully, OnlyAcceptedWritesMakeCommits) {
  ScriptedCluster cluster("bully");
  cluster.execute(kAlice, ListAccounts{});
  cluster.execute(kAlice, CreateAccount{credentials_of(kAlice)});
  cluster.send(kAlice, "hello");
  const std::vector<Commit> history = history_of(cluster, 2);
  ASSERT_EQ(history.size(), 3U);
  EXPECT_EQ(history.back().id, 3);
  EXPECT_EQ(std::get<SendMessage>(typed_json::parse<Execute>(history.back().request).request).text, "hello");
}

TEST(Bully, AWriteThatArrivesByCatchingUpAndFromTheClientIsExecutedOnce) {
  ScriptedCluster cluster("bully");
  cluster.crash(3);
  cluster.settle();
  cluster.submit(kAlice, CreateAccount{{"carol", "c"}});
  cluster.run_for(kScriptedDelay);
  cluster.start(3);
  EXPECT_EQ(cluster.await_response(kAlice), Response{});
  EXPECT_EQ(history_of(cluster, 3).size(), 3U);
}

TEST(Bully, ARestartedServerAnswersOnlyAfterItHasCaughtUp) {
  ScriptedCluster cluster("bully");
  cluster.crash(3);
  cluster.send(kAlice, "missed");
  cluster.submit(kBob, ListMessages{credentials_of(kBob)});
  cluster.run_for(4 * kScriptedDelay);
  cluster.start(3);
  EXPECT_EQ(cluster.await_response(kBob)->messages.size(), 1U);
}

TEST(Bully, AHealedPartitionEndsWithOneLeaderThatMissesCommitsWithIdsThatItHasUsed) {
  ScriptedCluster cluster("bully");
  cluster.partition({1, kAlice});
  cluster.settle();
  EXPECT_EQ(cluster.leader_of(1), 1U);
  cluster.send(kAlice, "left");
  cluster.send(kBob, "right");
  cluster.heal();
  cluster.settle();
  EXPECT_EQ(cluster.leader_of(1), 3U);
  EXPECT_EQ(cluster.texts(1), (Texts{"left", "right"}));
  EXPECT_EQ(cluster.texts(3), Texts{"right"});
}

TEST(Bully, AMalformedHistoryIsRejectedAsAWhole) {
  ScriptedCluster cluster("bully");
  const Commit valid{3, typed_json::format(Execute{.request = CreateAccount{{"carol", "c"}}, .uuid = "u"})};
  EXPECT_THROW(cluster.deliver(1, rpc::encode(Coordinator{{0, ServerId(2)}, {valid, {4, "{"}}})),
               MalformedInput);
  EXPECT_THROW(cluster.deliver(1, rpc::encode(Coordinator{{0, ServerId(9)}, {valid}})), MalformedInput);
  EXPECT_EQ(history_of(cluster, 1).size(), 2U);
  EXPECT_EQ(cluster.leader_of(1), 3U);
}

TEST(Bully, ElectionsByIdComeToRest) {
  ScriptedCluster cluster("bully");
  cluster.crash(1);
  cluster.start(1);
  cluster.settle();
  EXPECT_GE(count_elections(cluster.take_notes()), 3);
  cluster.settle();
  EXPECT_EQ(count_elections(cluster.take_notes()), 0);
}

TEST(BullyByLatestCommit, ElectionsTriggerElectionsWhileTwoServersAreConnected) {
  ScriptedCluster cluster("bully-latest-commit");
  cluster.crash(3);
  for (int period = 0; period < 3; ++period) {
    cluster.settle();
    const auto elections = count_elections(cluster.take_notes());
    EXPECT_GE(elections, 20);
    EXPECT_LE(elections, 100);
  }
  cluster.crash(2);
  cluster.settle();
  cluster.take_notes();
  cluster.settle();
  EXPECT_EQ(count_elections(cluster.take_notes()), 0);
}

TEST(Bully, AServerWaitsLongerForTheWinnerIfTheCallTimeoutIsRaised) {
  ScriptedCluster cluster("bully");
  cluster.slow_down(Duration(100), Duration(2000));
  cluster.partition({3});  // The winner, server 2, waits a whole call timeout for each reply from server 3.
  cluster.run_for(Duration(20'000));
  EXPECT_EQ(cluster.leader_of(1), 2U);
  EXPECT_EQ(std::ranges::count(cluster.take_notes(), "1 starts an election"), 1);
}

TEST(BullyByLatestCommit, TheServerWithTheLatestCommitWins) {
  ScriptedCluster cluster("bully-latest-commit");
  cluster.crash(2);
  cluster.crash(3);
  cluster.send(kAlice, "only on server 1");
  cluster.settle();
  cluster.take_notes();
  cluster.start(3);
  cluster.run_for(10 * kScriptedDelay);
  EXPECT_EQ(std::ranges::count(cluster.take_notes(), "3 follows server 1"), 1);
}

}  // namespace
}  // namespace parley::lab::bully
