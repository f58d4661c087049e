#include "lab/protocols/raft_adapter.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/lab/protocols/scripted_cluster.h"

namespace parley::lab::raft_adapter {
namespace {

class RaftAdapter : public testing::Test {
 protected:
  std::int64_t query(NodeNumber server, const char* sql) {
    return cluster_.database(server).execAndGet(sql).getInt64();
  }

  ScriptedCluster cluster_{"raft"};
  const NodeNumber leader_ = cluster_.leader_of(1);
  const NodeNumber follower_ = leader_ % 3 + 1;
  const NodeNumber other_follower_ = follower_ % 3 + 1;
};

TEST_F(RaftAdapter, AWriteAndAReadEachTakeSixMessagesAndIdleTrafficIsPeriodic) {
  for (const Request& request : {Request(message_from(kAlice, "hello")), Request(ListAccounts{})}) {
    cluster_.execute(kAlice, request);
    cluster_.settle();
    EXPECT_EQ(cluster_.take_traffic().size(), 6U);
  }
}

TEST_F(RaftAdapter, TheNotesShowAWriteInTheLogsBeforeItIsCommitted) {
  cluster_.send(kAlice, "hello");
  const auto appends = [](NodeNumber server) {
    return fmt::format("{} appends the write to its log", server);
  };
  EXPECT_EQ(cluster_.take_notes(),
            (Texts{appends(leader_), appends(std::min(follower_, other_follower_)),
                   appends(std::max(follower_, other_follower_)),
                   fmt::format("{} commits the write, which a majority has stored", leader_)}));
}

TEST_F(RaftAdapter, AFollowerNamesTheLeader) {
  const auto reply = cluster_.deliver(follower_, rpc::encode(Execute{"client", 1, ListAccounts{}}));
  EXPECT_EQ(rpc::decode<NotLeader>(reply.value()).leader, ServerId(leader_));
}

TEST_F(RaftAdapter, OneServerAnswersNothing) {
  cluster_.crash(follower_);
  cluster_.crash(other_follower_);
  EXPECT_FALSE(cluster_.send(kAlice, "hello"));
  EXPECT_EQ(cluster_.execute(kBob, ListAccounts{}), std::nullopt);
  EXPECT_EQ(cluster_.texts(leader_), Texts{});
}

TEST_F(RaftAdapter, AnIsolatedLeaderServesNoRead) {
  cluster_.partition({leader_, kAlice});
  EXPECT_EQ(cluster_.execute(kAlice, ListAccounts{}), std::nullopt);
}

TEST_F(RaftAdapter, AnIsolatedLeadersEntryIsOverwrittenOnDisk) {
  cluster_.partition({leader_, kAlice});
  EXPECT_FALSE(cluster_.send(kAlice, "minority"));
  EXPECT_TRUE(cluster_.send(kBob, "majority"));
  cluster_.heal();
  cluster_.settle();
  EXPECT_EQ(cluster_.texts(leader_), Texts{"majority"});
  EXPECT_EQ(query(leader_, "SELECT count(*) FROM raft_log WHERE data LIKE '%minority%'"), 0);
}

TEST_F(RaftAdapter, ARetryAtTheNextLeaderReturnsTheFirstResponse) {
  cluster_.submit(kAlice, message_from(kAlice, "hello"));
  cluster_.run_for(2 * kScriptedDelay);
  cluster_.crash(leader_);
  const std::optional<Response> response = cluster_.await_response(kAlice);
  cluster_.settle();
  EXPECT_EQ(query(follower_, "SELECT count(*) FROM raft_log WHERE data LIKE '%hello%'"), 2);
  EXPECT_EQ(ChatStore(cluster_.database(follower_)).all_messages(), response.value().messages);
}

TEST_F(RaftAdapter, AVoteSurvivesARestart) {
  const auto asks_for_vote = [&](NodeNumber candidate) {
    cluster_.crash(follower_);
    cluster_.start(follower_);
    cluster_.deliver(
        follower_,
        {.type = "VoteRequest",
         .json = fmt::format(R"({{"from":{},"term":50,"last_index":99,"last_term":49}})", candidate)});
  };
  asks_for_vote(other_follower_);
  asks_for_vote(leader_);
  EXPECT_EQ(query(follower_, "SELECT voted_for FROM raft_state WHERE term = 50"), other_follower_);
}

TEST_F(RaftAdapter, MessagesThatWouldBreakTheCoresInvariantsThrow) {
  const std::int64_t term = query(follower_, "SELECT term FROM raft_state");
  const std::int64_t last = query(follower_, "SELECT max(position) FROM raft_log");
  const auto append = [&](NodeNumber from, std::int64_t prev_index, std::int64_t prev_term,
                          std::int64_t entry_term, std::string_view kind) {
    return Message{.type = "AppendRequest",
                   .json = fmt::format(R"({{"from":{},"term":{},"prev_index":{},"prev_term":{},"commit":0,)"
                                       R"("entries":[{{"index":{},"term":{},"kind":"{}","data":""}}]}})",
                                       from, term, prev_index, prev_term, prev_index + 1, entry_term, kind)};
  };
  const int changes = cluster_.database(follower_).getTotalChanges();
  for (const Message& message :
       {append(9, last, term, term, "no_op"), append(other_follower_, last, term, term, "no_op"),
        append(leader_, 0, 0, 1, "no_op"), append(leader_, 1, 1, 1, "no_op"),
        append(leader_, last, 1, 1, "no_op"), append(leader_, last, term, term, "command"),
        append(leader_, last, term, term, "configuration")}) {
    EXPECT_THROW(cluster_.deliver(follower_, message), MalformedInput) << message.json;
  }
  EXPECT_THROW(cluster_.deliver(leader_, append(follower_, last, term, term, "no_op")), MalformedInput);
  EXPECT_EQ(cluster_.database(follower_).getTotalChanges(), changes);
  cluster_.deliver(follower_, append(leader_, last, term, term, "no_op"));
  EXPECT_EQ(query(follower_, "SELECT max(position) FROM raft_log"), last + 1);
}

}  // namespace
}  // namespace parley::lab::raft_adapter
