#include "lab/protocols/write_to_all.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "lab/chat/password_hash.h"
#include "tests/lab/protocols/scripted_cluster.h"

namespace parley::lab::write_to_all {
namespace {

// The tests in this file rely on the fact that, in a new ScriptedCluster, both clients send their next
// request to server 2.

// Builds a request to send `text` as Alice. Delivers the request directly to `server`, without a client or a
// network delay.
void send_at(ScriptedCluster& cluster, NodeNumber server, std::string text) {
  SendMessage send = message_from(kAlice, std::move(text));
  send.account.password = hash_password(send.account);
  cluster.deliver(server, rpc::encode(Execute{send}));
}

Texts called_servers(ScriptedCluster& cluster, int requests) {
  cluster.take_traffic();
  for (int request = 0; request < requests; ++request) {
    cluster.execute(kAlice, ListAccounts{});
  }
  Texts traffic = cluster.take_traffic();
  std::erase_if(traffic, [](const std::string& message) { return !message.ends_with("Execute"); });
  for (std::string& message : traffic) {
    message = message.substr(message.find('>') + 1, 1);
  }
  return traffic;
}

TEST(WriteToAll, TheReceivingServerForwardsAWriteBeforeItReplies) {
  ScriptedCluster cluster("write-to-all");
  cluster.send(kAlice, "hello");
  EXPECT_EQ(cluster.take_traffic(),
            (Texts{"101>2 Execute", "2>1 Forward", "2>3 Forward", "1>2 Ack", "3>2 Ack", "2>101 Result"}));
}

TEST(WriteToAll, NumbersAreNotReusedAfterADeletionOrARestart) {
  ScriptedCluster cluster("write-to-all");
  for (const char* expected : {"1", "2", "3"}) {
    const MessageId id = cluster.execute(kAlice, message_from(kAlice, "hello"))->messages.at(0).id;
    EXPECT_EQ(id.text, expected);
    cluster.execute(kAlice, DeleteMessage{credentials_of(kAlice), id});
    cluster.crash(1);
    cluster.start(1);
    cluster.settle();
  }
}

TEST(WriteToAll, AFailedForwardIsLoggedAndTheWriteSucceeds) {
  ScriptedCluster cluster("write-to-all");
  cluster.block(2, 3);
  EXPECT_TRUE(cluster.send(kAlice, "hello"));
  EXPECT_EQ(cluster.take_notes(), Texts{"2 fails to forward the write to server 3"});
  cluster.heal();
  cluster.settle();
  EXPECT_EQ(cluster.texts(1), Texts{"hello"});
  EXPECT_EQ(cluster.texts(3), Texts{});
}

TEST(WriteToAll, ConcurrentMessagesWithOneNumberAreBothKeptInDifferentOrders) {
  ScriptedCluster cluster("write-to-all");
  cluster.execute(kBob, ListAccounts{});
  cluster.submit(kAlice, message_from(kAlice, "at 2"));
  cluster.submit(kBob, message_from(kBob, "at 3"));
  cluster.settle();
  EXPECT_EQ(cluster.texts(2), (Texts{"at 2", "at 3"}));
  EXPECT_EQ(cluster.texts(3), (Texts{"at 3", "at 2"}));
}

TEST(WriteToAll, AfterANumberCollisionOneIdMeansDifferentMessages) {
  ScriptedCluster cluster("write-to-all");
  send_at(cluster, 2, "at 2");
  send_at(cluster, 3, "at 3");
  cluster.settle();
  cluster.execute(kBob, MarkRead{credentials_of(kBob), {"1"}});
  EXPECT_EQ(cluster.chat(2).messages.at(0).message, (ChatMessage{{"1"}, "alice", "bob", "at 2", true}));
  EXPECT_EQ(cluster.chat(3).messages.at(0).message, (ChatMessage{{"1"}, "alice", "bob", "at 3", true}));
  cluster.execute(kBob, DeleteMessage{credentials_of(kBob), {"1"}});
  EXPECT_EQ(cluster.texts(2), Texts{"at 3"});
  EXPECT_EQ(cluster.texts(3), Texts{"at 2"});
}

TEST(WriteToAll, AStateTransferReplacesNewerData) {
  ScriptedCluster cluster("write-to-all");
  cluster.crash(1);
  cluster.crash(3);
  EXPECT_TRUE(cluster.send(kAlice, "only on server 2"));
  cluster.crash(2);
  cluster.start(1);
  cluster.settle();
  cluster.start(2);
  cluster.settle();
  EXPECT_EQ(cluster.texts(2), Texts{});
  EXPECT_EQ(std::ranges::count(cluster.take_notes(), "2 replaces its data with the snapshot of server 1"), 1);
}

TEST(WriteToAll, ServersThatStartTogetherCopyTheOneWithTheHighestMessageId) {
  ScriptedCluster cluster("write-to-all");
  cluster.crash(1);
  cluster.crash(3);
  cluster.send(kAlice, "only on server 2");
  cluster.crash(2);
  for (const NodeNumber server : {1U, 2U, 3U}) {
    cluster.start(server);
  }
  cluster.settle();
  for (const NodeNumber server : {1U, 2U, 3U}) {
    EXPECT_EQ(cluster.texts(server), Texts{"only on server 2"});
  }
}

TEST(WriteToAll, ANewServerJoinsThroughOneServerAndStaysInEveryList) {
  ScriptedCluster cluster("write-to-all");
  cluster.send(kAlice, "before");
  cluster.start(4, {1, 4});
  cluster.settle();
  EXPECT_EQ(cluster.addresses(4),
            (std::map<NodeNumber, std::string>{{1, "host-1"}, {2, "host-2"}, {3, "host-3"}}));

  for (const NodeNumber server : {1U, 2U, 3U, 4U}) {
    cluster.crash(server);
  }
  cluster.start(3);
  cluster.settle();
  EXPECT_EQ(cluster.addresses(3).at(4), "host-4");
  cluster.start(4, {1, 4});
  cluster.settle();
  EXPECT_TRUE(cluster.send(kAlice, "after"));
  EXPECT_EQ(cluster.texts(4), (Texts{"before", "after"}));
}

TEST(WriteToAll, AWriteDuringAJoinReachesTheNewServer) {
  for (Duration offset{0}; offset < 8 * kScriptedDelay; offset += Duration(2)) {
    ScriptedCluster cluster("write-to-all");
    cluster.start(4, {1, 4});
    cluster.run_for(offset);
    cluster.send(kAlice, "hello");
    cluster.settle();
    EXPECT_EQ(cluster.texts(4), Texts{"hello"}) << offset.count();
  }
}

TEST(WriteToAll, AWriteThatIsForwardedAndAlsoInTheSnapshotIsStoredOnce) {
  ScriptedCluster cluster("write-to-all");
  cluster.block(3, 1);  // Delays server 1's snapshot, which needs a reply from server 3.
  cluster.start(4, {1, 4});
  cluster.run_for(4 * kScriptedDelay);
  cluster.send(kAlice, "hello");
  cluster.settle();
  EXPECT_EQ(std::ranges::count(cluster.take_traffic(), "2>4 Forward"), 1);
  EXPECT_EQ(cluster.texts(4), Texts{"hello"});
}

TEST(WriteToAll, AForwardIsRecognizedInTheSnapshotUnderANewNumber) {
  ScriptedCluster cluster("write-to-all");
  cluster.crash(3);
  cluster.start(3);
  send_at(cluster, 1, "A");
  send_at(cluster, 2, "B");
  cluster.settle();
  EXPECT_EQ(std::ranges::count(cluster.take_notes(), "1 already has a message 1, so numbers this one 2"), 1);
  EXPECT_EQ(cluster.texts(3), (Texts{"A", "B"}));
}

TEST(WriteToAll, ATextThatIsRepeatedDuringAStateTransferIsKept) {
  for (Duration offset{0}; offset < 6 * kScriptedDelay; offset += Duration(2)) {
    ScriptedCluster cluster("write-to-all");
    cluster.send(kAlice, "ok");
    cluster.crash(3);
    cluster.start(3);
    cluster.run_for(offset);
    send_at(cluster, 1, "ok");
    send_at(cluster, 2, "ok");
    cluster.settle();
    EXPECT_EQ(cluster.texts(3), (Texts{"ok", "ok", "ok"})) << offset.count();
  }
}

TEST(WriteToAll, AServerRejectsAJoinUnderItsOwnId) {
  ScriptedCluster cluster("write-to-all");
  EXPECT_THROW(cluster.deliver(1, rpc::encode(TransferState{{ServerId(1), "elsewhere"}})), MalformedInput);
}

TEST(WriteToAll, TheClientGoesRoundRobinAndSkipsAServerThatMissedAHeartbeat) {
  ScriptedCluster cluster("write-to-all");
  EXPECT_EQ(called_servers(cluster, 3), (Texts{"2", "3", "1"}));
  cluster.crash(3);
  cluster.run_for(Duration(300));
  cluster.start(3);
  cluster.run_for(Duration(300));
  EXPECT_EQ(called_servers(cluster, 4), (Texts{"2", "1", "2", "1"}));
  cluster.settle();
  EXPECT_EQ(called_servers(cluster, 3), (Texts{"2", "3", "1"}));
}

TEST(WriteToAll, AServerWaitsLongerForTheOtherReplicasIfTheCallTimeoutIsRaised) {
  ScriptedCluster cluster("write-to-all");
  cluster.slow_down(Duration(400), Duration(2000));
  const Duration started = cluster.now();
  EXPECT_TRUE(cluster.send(kAlice, "hello"));
  // One round trip is between the client and its server, and one is between that server and the others.
  EXPECT_EQ(cluster.now() - started, Duration(1600));
}

TEST(WriteToAll, TheClientDoesNotRepeatAWriteWhoseOutcomeIsUnknown) {
  ScriptedCluster cluster("write-to-all");
  cluster.block(2, kAlice);
  EXPECT_EQ(cluster.execute(kAlice, message_from(kAlice, "hello")), std::nullopt);
  EXPECT_EQ(cluster.texts(1), Texts{"hello"});
}

TEST(WriteToAll, TheClientRepeatsAReadAndAWriteThatWasNotDelivered) {
  ScriptedCluster cluster("write-to-all");
  cluster.crash(2);
  EXPECT_TRUE(cluster.send(kAlice, "hello"));
  cluster.block(1, kAlice);
  EXPECT_EQ(called_servers(cluster, 1), (Texts{"1", "3"}));
}

}  // namespace
}  // namespace parley::lab::write_to_all
