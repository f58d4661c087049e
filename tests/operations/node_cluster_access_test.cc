// Tests NodeClusterAccess and direct requests on real nodes, which run in this process.
#include "operations/cluster/node_cluster_access.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <map>
#include <set>
#include <stdexcept>

#include "node/replica_direct_channel.h"
#include "operations/cluster/node_id_reservation.h"
#include "operations/cluster/restore_guard.h"
#include "tests/node/support/test_cluster.h"
#include "tests/service/local_node.h"
#include "tests/support/test_folder.h"
#include "tests/support/wait_until.h"

namespace parley::operations {
namespace {

constexpr std::chrono::minutes kPatientTimeout{1};

template <class T>
std::string failure_reason(const base::Result<T>& result) {
  return result ? "" : result.error().reason;
}

class RealClusterAccess : public ::testing::Test {
 protected:
  // Starts three nodes. Each answers the topic "echo" with the sender's id and the request. The node with the
  // id `older_node`, if any, supports no state format newer than format 5.
  void start(std::uint32_t older_node = 0) {
    cluster_.emplace(3, [older_node](node::ReplicaOptions& options) {
      if (options.id.value() == older_node) {
        options.newest_command = chat::newest_command_of(chat::StateFormat::v5_activity);
      }
    });
    cluster_->start_all();
    leader_ = cluster_->wait_for_leader();
    for (std::uint32_t id = 1; id <= 3; ++id) {
      NodeClusterAccess& access = access_.try_emplace(id, cluster_->node(id)).first->second;
      access.set_handler("echo", [](base::NodeId from, const std::string& request) {
        return std::to_string(from.value()) + request;
      });
      access.start();
    }
    for (std::uint32_t from = 1; from <= 3; ++from) {
      for (std::uint32_t to = 1; to <= 3; ++to) {
        ASSERT_TRUE(testing::wait_until([&] {
          const auto response = at(from).ask(base::NodeId(to), "echo", "", std::chrono::seconds(1));
          return response || response.error().code == base::Code::unimplemented || from == older_node;
        }));
      }
    }
  }
  NodeClusterAccess& at(std::uint32_t id) { return access_.at(id); }
  base::Result<std::string> ask(std::uint32_t from, std::uint32_t to, std::string_view topic,
                                std::string request = {}) {
    return at(from).ask(base::NodeId(to), topic, std::move(request), kPatientTimeout);
  }
  // Makes the topic "block" at node 2 wait until the test ends.
  void add_blocking_handler() {
    at(2).set_handler("block", [this](base::NodeId, const std::string&) {
      ++blocked_handlers_;
      is_released_.wait(false);
      return std::string();
    });
  }
  void TearDown() override {
    is_released_ = true;
    is_released_.notify_all();
  }

  std::atomic<int> blocked_handlers_ = 0;
  std::atomic<bool> is_released_ = false;
  std::optional<node::testing::TestCluster> cluster_;
  std::map<std::uint32_t, NodeClusterAccess> access_;
  std::uint32_t leader_ = 0;
};

TEST_F(RealClusterAccess, ARecordSurvivesItsLeaderAndRefusesAnOutdatedWrite) {
  start();
  const std::uint32_t survivor = cluster_->other_than(leader_);
  const Record first{.name = "task/a", .value = std::string(chat::kMaxRecordValueBytes, '\0')};
  const auto version = at(survivor).write(first);
  ASSERT_TRUE(version) << version.error().message;
  access_.erase(leader_);
  cluster_->kill(leader_);
  static_cast<void>(cluster_->wait_for_leader());
  EXPECT_EQ(failure_reason(at(survivor).write(first)), kRecordChanged);
  const auto records = at(survivor).list("task/", node::ReadMode::linearizable).value();
  ASSERT_EQ(records.size(), 1U);
  EXPECT_EQ(records.front().version, *version);
  EXPECT_TRUE(records.front().value == first.value);
  EXPECT_TRUE(at(survivor).read("task/b", node::ReadMode::stale).value().version.is_none());
  EXPECT_EQ(failure_reason(at(survivor).write({.name = "two words"})), "BAD_COMMAND");
  EXPECT_TRUE(RestoreGuard(at(survivor)).may_act());
}

TEST_F(RealClusterAccess, ConcurrentReservationsGetDifferentIds) {
  start();
  std::vector<std::future<base::Result<base::NodeId>>> reservations;
  for (std::uint32_t i = 0; i < 6; ++i) {
    reservations.push_back(
        std::async(std::launch::async, [this, i] { return reserve_node_id(at(1 + i % 3)); }));
  }
  std::set<std::uint32_t> ids;
  for (auto& reservation : reservations) {
    ids.insert(reservation.get().value().value());
  }
  EXPECT_THAT(ids, ::testing::ElementsAre(4, 5, 6, 7, 8, 9));
}

TEST_F(RealClusterAccess, AnOlderMemberReceivesNeitherRecordsNorRequests) {
  start(3);
  EXPECT_EQ(failure_reason(at(1).write({.name = "a"})), "UPGRADE_UNFINISHED");
  EXPECT_EQ(failure_reason(ask(1, 3, "echo")), "OLDER_RELEASE");
  EXPECT_EQ(ask(1, 2, "echo"), "1");
}

TEST_F(RealClusterAccess, ARequestReachesItsHandlerOrFailsWithItsCause) {
  start();
  at(2).set_handler("refuse", [](base::NodeId, const std::string&) -> base::Result<std::string> {
    return std::unexpected(base::refused(base::Code::aborted, "REFUSED", "No."));
  });
  at(2).set_handler("throw", [](base::NodeId, const std::string& request) -> base::Result<std::string> {
    throw std::runtime_error(request);
  });
  const std::string largest(node::kMaxDirectBodyBytes, 'x');
  EXPECT_EQ(ask(3, 2, "echo", std::string("\0\xff", 2)), std::string("3\0\xff", 3));
  EXPECT_EQ(ask(2, 2, "echo"), "2");
  EXPECT_TRUE(ask(1, 2, "echo", largest.substr(1)).has_value());
  EXPECT_EQ(failure_reason(ask(1, 2, "echo", largest)), "RESPONSE_TOO_LARGE");
  EXPECT_EQ(failure_reason(ask(1, 2, "echo", largest + "x")), "REQUEST_TOO_LARGE");
  EXPECT_EQ(failure_reason(ask(1, 2, "refuse")), "REFUSED");
  EXPECT_EQ(failure_reason(ask(1, 2, "unknown")), "NO_HANDLER");
  EXPECT_EQ(failure_reason(ask(1, 9, "echo")), "NOT_MEMBER");
  const auto thrown = ask(1, 2, "throw", "a private key");
  ASSERT_EQ(failure_reason(thrown), "HANDLER_FAILED");
  EXPECT_FALSE(thrown.error().message.contains("private key"));
  access_.erase(2);
  cluster_->kill(2);
  EXPECT_EQ(failure_reason(ask(1, 2, "echo")), "NOT_REACHED");
}

TEST_F(RealClusterAccess, StuckHandlersDelayNeitherWritesNorTheShutdownOfTheSender) {
  start();
  add_blocking_handler();
  EXPECT_EQ(failure_reason(at(1).ask(base::NodeId(2), "block", "", std::chrono::milliseconds(20))),
            "DEADLINE_EXCEEDED");
  std::atomic<int> overloaded = 0;
  std::vector<std::future<std::string>> reasons;
  for (std::size_t i = 0; i <= node::DirectRequests::kMaxWaitingRequests; ++i) {
    reasons.push_back(std::async(std::launch::async, [&] {
      std::string reason = failure_reason(ask(1, 2, "block"));
      overloaded += reason == "OVERLOADED" ? 1 : 0;
      return reason;
    }));
  }
  EXPECT_TRUE(testing::wait_until([&] { return overloaded == 1 && blocked_handlers_ > 0; }));
  EXPECT_TRUE(at(2).write({.name = "a"}).has_value());
  at(1).stop();
  for (auto& reason : reasons) {
    EXPECT_THAT(reason.get(), ::testing::AnyOf("SHUTTING_DOWN", "OVERLOADED"));
  }
  EXPECT_EQ(failure_reason(at(1).read("a", node::ReadMode::stale)), "SHUTTING_DOWN");
}

TEST_F(RealClusterAccess, ALinearizableReadWithoutAQuorumFailsWithShuttingDownAtStop) {
  start();
  for (const std::uint32_t id : {2U, 3U}) {
    access_.erase(id);
    cluster_->kill(id);
  }
  auto waiting =
      std::async(std::launch::async, [this] { return at(1).read("a", node::ReadMode::linearizable); });
  EXPECT_TRUE(at(1).read("a", node::ReadMode::stale).has_value());
  at(1).stop();
  EXPECT_EQ(failure_reason(waiting.get()), "SHUTTING_DOWN");
}

// A real node does not show when a read has begun to wait, so this test uses a node that holds the read.
TEST(LocalClusterAccess, StopEndsAReadThatIsAlreadyWaiting) {
  const parley::test::TestFolder folder;
  parley::test::LocalNode local_node(folder.path());
  NodeClusterAccess access(local_node);
  local_node.hold_requests(true);
  auto waiting =
      std::async(std::launch::async, [&access] { return access.read("a", node::ReadMode::linearizable); });
  EXPECT_TRUE(testing::wait_until([&local_node] { return local_node.held_count() == 1; }));
  access.stop();
  EXPECT_EQ(waiting.wait_for(kPatientTimeout), std::future_status::ready);
  local_node.hold_requests(false);  // Ends the read if stop() did not, so that a failing test does not hang.
  EXPECT_EQ(failure_reason(waiting.get()), "SHUTTING_DOWN");
}

// Accepts every message, and counts the messages in both directions.
class CountingPeers final : public node::Transport, public node::DirectReceiver {
 public:
  void start(node::Hello /*hello*/, node::PeerHandler& /*handler*/) override {}
  void stop() override {}
  void set_hello(node::Hello /*hello*/) override {}
  void set_peers(std::vector<node::PeerAddresses> /*peers*/) override {}
  [[nodiscard]] bool send(base::NodeId /*to*/, node::PeerMessage /*message*/) override { return ++sent > 0; }
  void flush() override {}
  void on_message(base::NodeId /*from*/, node::DirectMessage /*message*/) override { ++received; }
  void on_link_down(base::NodeId /*peer*/) override {}

  int sent = 0;
  int received = 0;
};

TEST(DirectChannel, ExchangesMessagesOnlyWithTheCurrentIncarnationOfAMember) {
  const raft::Member self{base::NodeId(1), base::Incarnation(1)};
  const raft::Member member{base::NodeId(2), base::Incarnation(2)};
  const raft::Member replaced{base::NodeId(2), base::Incarnation(7)};
  const raft::Member removed{base::NodeId(3), base::Incarnation(3)};
  const base::ClusterId cluster_id{{1}};
  CountingPeers peers;
  const node::PeerAdmission admission(self, {}, cluster_id, {.voters = {self, member}});
  node::PeerFormats formats;
  node::ReplicaDirectChannel channel(peers, admission, formats);
  channel.set_receiver(&peers);
  for (const raft::Member& peer : {replaced, removed, member}) {
    formats.on_hello({.cluster_id = cluster_id, .self = peer, .newest_command = chat::kNewestCommand});
    channel.on_link_up(peer);
    channel.on_message(peer, {});
    EXPECT_EQ(channel.send(peer.id, {}).has_value(), peer == member);
    EXPECT_EQ(peers.sent, peer == member ? 1 : 0);
    EXPECT_EQ(peers.received, peer == member ? 1 : 0);
  }
}

}  // namespace
}  // namespace parley::operations
