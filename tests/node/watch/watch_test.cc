// Tests that watches deliver every event exactly once and in order, also when they move between nodes and
// when nodes fail (docs/architecture.md, "Watches").
#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdio>
#include <filesystem>
#include <mutex>
#include <utility>
#include <vector>

#include "node/watch/event_ring.h"
#include "node/watch/watch_hub.h"
#include "tests/node/support/test_cluster.h"
#include "tests/node/support/watch_collector.h"
#include "tests/node/support/write_load.h"
#include "tests/support/wait_until.h"

namespace parley::node::testing {
namespace {

using parley::testing::wait_until;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class WatchTest : public ::testing::Test {
 protected:
  void start_cluster(std::uint32_t size, TestCluster::CustomizeOptions customize = {}) {
    cluster_ = std::make_unique<TestCluster>(size, std::move(customize));
    cluster_->use_stalling_disks();
    cluster_->start_all();
    static_cast<void>(cluster_->wait_for_leader());
    anna_ = cluster_->make_user(1, "anna");
    bob_ = cluster_->make_user(1, "bob");
    cluster_->wait_until_caught_up();
  }
  void send(std::uint32_t node_id, const std::string& body) {
    const auto sent = cluster_->write_with_retries(node_id, cluster_->message(anna_, bob_, body));
    ASSERT_TRUE(sent && sent->verdict == chat::Verdict::done);
  }

  std::unique_ptr<TestCluster> cluster_;
  TestUser anna_;
  TestUser bob_;
};

TEST_F(WatchTest, StartsWithHeartbeatAndDeliversOnlyNewEvents) {
  start_cluster(1);
  send(1, "before");
  auto sink = std::make_shared<WatchCollector>();
  const auto watch = cluster_->node(1).watch(make_watch_start(bob_), sink);
  ASSERT_TRUE(wait_until([&] { return sink->heartbeats() >= 1; }));
  send(1, "one");
  send(1, "two");
  EXPECT_TRUE(wait_until([&] { return sink->count() == 2; }));
  EXPECT_THAT(sink->bodies(), ElementsAre("one", "two"));
}

TEST_F(WatchTest, SendsHeartbeatsWhileIdle) {
  start_cluster(1, [](ReplicaOptions& options) {
    options.limits.watch.heartbeat_interval = std::chrono::milliseconds(50);
  });
  auto sink = std::make_shared<WatchCollector>();
  const auto watch = cluster_->node(1).watch(make_watch_start(bob_), sink);
  EXPECT_TRUE(wait_until([&] { return sink->heartbeats() >= 4; }));
}

TEST_F(WatchTest, SinkIsNotCalledAfterSubscriptionIsDestroyed) {
  start_cluster(1, [](ReplicaOptions& options) {
    options.limits.watch.heartbeat_interval = std::chrono::milliseconds(20);
  });
  auto cancelled = std::make_shared<WatchCollector>();
  auto remaining = std::make_shared<WatchCollector>();
  auto watch = cluster_->node(1).watch(make_watch_start(bob_), cancelled);
  const auto other = cluster_->node(1).watch(make_watch_start(bob_), remaining);
  ASSERT_TRUE(wait_until([&] { return cancelled->heartbeats() > 0 && remaining->heartbeats() > 0; }));
  watch.reset();
  const int heartbeats = cancelled->heartbeats();
  send(1, "unseen");
  ASSERT_TRUE(wait_until([&] { return remaining->count() == 1; }));
  EXPECT_EQ(cancelled->count(), 0U);
  EXPECT_EQ(cancelled->heartbeats(), heartbeats);
}

// A follower with a stalled disk still forwards writes, and the other nodes commit them, so its clients'
// writes succeed. But its watches deliver no new events. The heartbeats of these watches must report that the
// follower's data is getting older (`age_ms`), so that the clients know to move to another node.
TEST_F(WatchTest, FollowerWithStalledDiskReportsGrowingAge) {
  start_cluster(3, [](ReplicaOptions& options) {
    options.limits.watch.heartbeat_interval = std::chrono::milliseconds(50);
  });
  const std::uint32_t leader = cluster_->wait_for_leader();
  const std::uint32_t stalled = leader % 3 + 1;
  auto sink = std::make_shared<WatchCollector>();
  auto leader_sink = std::make_shared<WatchCollector>();
  const auto watch = cluster_->node(stalled).watch(make_watch_start(bob_), sink);
  const auto other = cluster_->node(leader).watch(make_watch_start(bob_), leader_sink);
  ASSERT_TRUE(wait_until([&] { return sink->heartbeats() > 0 && leader_sink->heartbeats() > 0; }));
  cluster_->stalling_disk(stalled).set_stalled(true);
  send(leader, "late there");
  EXPECT_TRUE(wait_until([&] { return sink->age_ms().value_or(0) >= 3'000 && sink->is_writable(); }));
  send(stalled, "by way of it");
  EXPECT_EQ(sink->count(), 0U);
  EXPECT_TRUE(wait_until(
      [&] { return leader_sink->count() == 2 && leader_sink->age_ms().value_or(UINT32_MAX) < 2'000; }));
  cluster_->stalling_disk(stalled).set_stalled(false);
  EXPECT_TRUE(wait_until([&] { return sink->count() == 2 && sink->age_ms().value_or(UINT32_MAX) < 2'000; }));
  EXPECT_THAT(sink->bodies(), ElementsAre("late there", "by way of it"));
}

TEST_F(WatchTest, ResumesFromStateOfRestartedNode) {
  start_cluster(3);
  auto sink = std::make_shared<WatchCollector>();
  auto watch = cluster_->node(2).watch(make_watch_start(bob_), sink);
  ASSERT_TRUE(wait_until([&] { return sink->heartbeats() > 0; }));
  const base::Position position = sink->position();
  watch.reset();
  for (int i = 0; i < 30; ++i) {
    send(1, std::to_string(i));
  }
  cluster_->stop(3);
  cluster_->start(3);
  auto resumed = std::make_shared<WatchCollector>();
  const auto again = cluster_->node(3).watch(make_watch_start(bob_, position), resumed);
  ASSERT_TRUE(wait_until([&] { return resumed->count() == 30; })) << resumed->count();
  EXPECT_EQ(resumed->bodies().front(), "0");
  EXPECT_EQ(resumed->bodies().back(), "29");
  EXPECT_EQ(resumed->resyncs(), 0);
}

// The test restarts a node whose state already contains 30 messages, and keeps the node from opening that
// state at first. A low limit on unapplied bytes makes Raft pass only the first few log entries to the
// applier during that time. When the node finally opens the state, the state already contains the effects of
// many later entries. The applier therefore skips the later entries, and their events never enter the event
// ring. A watch must replay these events from the state instead.
TEST_F(WatchTest, ReplaysEventsFromStateThatWasOpenedLate) {
  start_cluster(1, [](ReplicaOptions& options) {
    options.limits.flow.max_unapplied_bytes = 1000;
    options.limits.apply.first_reopen_delay = std::chrono::milliseconds(50);
  });
  const auto before = cluster_->write_with_retries(1, cluster_->message(anna_, bob_, "before"));
  ASSERT_TRUE(before);
  for (int i = 0; i < 30; ++i) {
    send(1, std::to_string(i));
  }
  cluster_->stop(1);
  const std::string state = cluster_->folder(1) + "/state.db";
  std::filesystem::rename(state, state + ".away");
  std::filesystem::create_directory(state);
  cluster_->start(1);
  ASSERT_TRUE(wait_until([&] { return !cluster_->node(1).status().trouble.empty(); }));
  auto sink = std::make_shared<WatchCollector>();
  // Put the real state.db back in place of the directory that blocks it. The swap must be atomic: if state.db
  // were missing for a moment, the node would create a new state.
  ASSERT_EQ(::renameat2(AT_FDCWD, (state + ".away").c_str(), AT_FDCWD, state.c_str(), RENAME_EXCHANGE), 0);
  static_cast<void>(cluster_->wait_for_leader());
  send(1, "after");
  const auto watch = cluster_->node(1).watch(make_watch_start(bob_, before->position), sink);
  ASSERT_TRUE(wait_until([&] { return sink->count() >= 31; })) << sink->count();
  EXPECT_THAT(sink->bodies(), SizeIs(31));
  EXPECT_EQ(sink->bodies().front(), "0");
  EXPECT_EQ(sink->bodies().back(), "after");
}

TEST_F(WatchTest, ReplaysSeveralPagesAndThenDeliversLiveEvents) {
  start_cluster(1, [](ReplicaOptions& options) {
    options.limits.watch.replay_page_size = 7;
    options.limits.watch.ring_events = 5;
  });
  auto first = std::make_shared<WatchCollector>();
  auto watch = cluster_->node(1).watch(make_watch_start(bob_), first);
  ASSERT_TRUE(wait_until([&] { return first->heartbeats() > 0; }));
  const base::Position position = first->position();
  watch.reset();
  for (int i = 0; i < 40; ++i) {
    send(1, std::to_string(i));
  }
  auto resumed = std::make_shared<WatchCollector>();
  const auto again = cluster_->node(1).watch(make_watch_start(bob_, position), resumed);
  for (int i = 40; i < 60; ++i) {
    send(1, std::to_string(i));
  }
  EXPECT_TRUE(wait_until([&] { return resumed->count() == 60; })) << resumed->count();
  std::vector<std::string> expected;
  for (int i = 0; i < 60; ++i) {
    expected.push_back(std::to_string(i));
  }
  EXPECT_EQ(resumed->bodies(), expected);
}

TEST_F(WatchTest, WaitsUntilLaggingNodeReachesStartPosition) {
  start_cluster(3);
  const std::uint32_t leader = cluster_->wait_for_leader();
  const std::uint32_t lagging = leader % 3 + 1;
  cluster_->network().isolate(base::NodeId(lagging));
  send(leader, "old");
  const auto sent = cluster_->write(leader, cluster_->message(anna_, bob_, "old too"));
  ASSERT_TRUE(sent);
  auto sink = std::make_shared<WatchCollector>();
  const auto watch = cluster_->node(lagging).watch(make_watch_start(bob_, sent->position), sink);
  ASSERT_TRUE(wait_until([&] { return sink->heartbeats() > 0; }));
  EXPECT_EQ(sink->position(), sent->position);
  EXPECT_LT(sink->as_of_position(), sent->position) << "the node has not applied the message";
  cluster_->network().heal();
  send(leader, "new");
  EXPECT_TRUE(wait_until([&] { return sink->count() == 1; }));
  EXPECT_THAT(sink->bodies(), ElementsAre("new"));
}

TEST_F(WatchTest, AnotherClustersPositionCausesOneResyncAndNoReplay) {
  start_cluster(1);
  send(1, "old");
  auto sink = std::make_shared<WatchCollector>();
  auto start = make_watch_start(bob_, base::Position(1));
  start.cluster_id = std::string(32, 'a');
  const auto watch = cluster_->node(1).watch(start, sink);
  ASSERT_TRUE(wait_until([&] { return sink->heartbeats() > 0; }));
  EXPECT_EQ(sink->resyncs(), 1);
  send(1, "new");
  EXPECT_TRUE(wait_until([&] { return sink->count() == 1; }));
  EXPECT_THAT(sink->bodies(), ElementsAre("new"));
}

TEST_F(WatchTest, LogoutEndsOnlyThatSessionsWatch) {
  start_cluster(3);
  auto anna = std::make_shared<WatchCollector>();
  auto bob = std::make_shared<WatchCollector>();
  const auto annas = cluster_->node(2).watch(make_watch_start(anna_), anna);
  const auto bobs = cluster_->node(2).watch(make_watch_start(bob_), bob);
  ASSERT_TRUE(wait_until([&] { return anna->heartbeats() > 0 && bob->heartbeats() > 0; }));
  ASSERT_TRUE(cluster_->write(
      1, chat::LogOut{.request = cluster_->new_request(), .principal = {bob_.account, bob_.session}}));
  ASSERT_TRUE(wait_until([&] { return bob->end_error().has_value(); }));
  EXPECT_EQ(bob->end_error()->code, base::Code::unauthenticated);
  send(1, "to the one who left");
  EXPECT_TRUE(wait_until([&] { return anna->count() == 1; }));
  EXPECT_EQ(bob->count(), 0U);
  EXPECT_FALSE(anna->end_error());
  // A new watch with the ended session must also end without events, even if it resumes from before the
  // logout.
  for (const auto after : {std::optional(base::Position(2)), std::optional<base::Position>()}) {
    auto late = std::make_shared<WatchCollector>();
    const auto again = cluster_->node(3).watch(make_watch_start(bob_, after), late);
    EXPECT_TRUE(wait_until([&] { return late->end_error().has_value(); }));
    EXPECT_EQ(late->count(), 0U);
  }
}

TEST_F(WatchTest, ASlowReaderIsCutOffAndResumes) {
  start_cluster(1);
  auto slow = std::make_shared<WatchCollector>(3);
  const auto watch = cluster_->node(1).watch(make_watch_start(bob_), slow);
  ASSERT_TRUE(wait_until([&] { return slow->heartbeats() > 0; }));
  for (int i = 0; i < 6; ++i) {
    send(1, std::to_string(i));
  }
  ASSERT_TRUE(wait_until([&] { return slow->end_error().has_value(); }));
  EXPECT_EQ(slow->end_error()->code, base::Code::resource_exhausted);
  EXPECT_THAT(slow->bodies(), ElementsAre("0", "1", "2"));
  auto resumed = std::make_shared<WatchCollector>();
  const auto again = cluster_->node(1).watch(make_watch_start(bob_, slow->position()), resumed);
  EXPECT_TRUE(wait_until([&] { return resumed->count() == 3; }));
  EXPECT_THAT(resumed->bodies(), ElementsAre("3", "4", "5"));
}

TEST_F(WatchTest, AStoppedNodeEndsItsWatches) {
  start_cluster(1);
  auto sink = std::make_shared<WatchCollector>();
  const auto watch = cluster_->node(1).watch(make_watch_start(bob_), sink);
  ASSERT_TRUE(wait_until([&] { return sink->heartbeats() > 0; }));
  cluster_->stop(1);
  ASSERT_TRUE(sink->end_error().has_value());
  EXPECT_EQ(sink->end_error()->code, base::Code::unavailable);
}

TEST_F(WatchTest, DeliversEachMessageOnceInOrderAcrossNodesAndFailovers) {
  start_cluster(3);
  auto first = std::make_shared<WatchCollector>();
  auto watch = cluster_->node(1).watch(make_watch_start(anna_), first);
  ASSERT_TRUE(wait_until([&] { return first->heartbeats() > 0; }));
  base::Position position = first->position();
  watch.reset();
  std::vector<Replica*> nodes = {&cluster_->node(1), &cluster_->node(2), &cluster_->node(3)};
  WriteLoad load(nodes, anna_, 4);
  std::vector<std::string> seen;
  for (int move = 0; move < 9; ++move) {
    if (move % 3 == 2) {
      const std::uint32_t leader = cluster_->wait_for_leader();
      load.set_node(leader - 1, nullptr);
      cluster_->kill(leader);
      cluster_->start(leader);
      load.set_node(leader - 1, &cluster_->node(leader));
    }
    const auto at = static_cast<std::uint32_t>(move % 3 + 1);
    auto sink = std::make_shared<WatchCollector>();
    auto moved = cluster_->node(at).watch(make_watch_start(anna_, position), sink);
    ASSERT_TRUE(wait_until([&] { return sink->count() >= 100; })) << "move " << move << ": " << sink->count();
    moved.reset();
    position = sink->position();
    for (const std::string& body : sink->bodies()) {
      seen.push_back(body);
    }
  }
  load.stop();
  cluster_->wait_until_caught_up();
  auto last = std::make_shared<WatchCollector>();
  const auto rest = cluster_->node(2).watch(make_watch_start(anna_, position), last);
  const std::vector<std::string> inbox = cluster_->inbox(2, ReadMode::linearizable, anna_);
  ASSERT_TRUE(wait_until([&] { return seen.size() + last->count() >= inbox.size(); }));
  for (const std::string& body : last->bodies()) {
    seen.push_back(body);
  }
  EXPECT_EQ(seen, inbox);
}

chat::SharedEvent event_at(std::uint64_t position) {
  chat::Event event;
  event.position = base::Position(position);
  event.audience = {chat::AccountId(1)};
  event.payload = chat::MessageSent{};
  return std::make_shared<const chat::Event>(event);
}

// Holds all reads of the state until the test calls fail_reads().
class BlockedReads final : public WatchHub::Ports {
 public:
  void read_applied(ReadCallback done) override {
    const std::scoped_lock lock(mutex_);
    reads_.push_back(std::move(done));
  }
  [[nodiscard]] AsOf as_of() const override { return {}; }
  [[nodiscard]] bool is_writable() const override { return true; }

  void fail_reads() {
    std::vector<ReadCallback> reads;
    {
      const std::scoped_lock lock(mutex_);
      reads = std::exchange(reads_, {});
    }
    for (ReadCallback& read : reads) {
      read(std::unexpected(base::refused(base::Code::unavailable, "SLOW", "The state is slow.")), AsOf{});
    }
  }

 private:
  std::mutex mutex_;
  std::vector<ReadCallback> reads_;
};

// Node 3 poses as an older release. It must not be sent typing notices, because such a node does not know
// that kind of peer message and would close the connection.
TEST(TypingNotices, ReachTheRecipientsAtEveryNodeThatKnowsTheMessage) {
  TestCluster cluster(3, [](ReplicaOptions& options) {
    if (options.id == base::NodeId(3)) {
      options.newest_command = chat::newest_command_of(chat::StateFormat::v4_rule_changes);
    }
  });
  cluster.start_all();
  static_cast<void>(cluster.wait_for_leader());
  const TestUser anna = cluster.make_user(1, "anna");
  const TestUser bob = cluster.make_user(1, "bob");
  cluster.wait_until_caught_up();
  std::vector<std::unique_ptr<Subscription>> subscriptions;
  const auto watch = [&](std::uint32_t id, const TestUser& user) {
    auto sink = std::make_shared<WatchCollector>();
    subscriptions.push_back(cluster.node(id).watch(make_watch_start(user), sink));
    EXPECT_TRUE(wait_until([&] { return sink->heartbeats() > 0; }));
    return sink;
  };
  const auto at_old_node = watch(3, bob);
  const auto typist = watch(2, anna);
  const auto local = watch(1, bob);
  const auto remote = watch(2, bob);
  EXPECT_TRUE(wait_until([&] {
    cluster.node(1).publish_typing({.account = anna.account, .recipients = {bob.account}});
    return local->typing_notices() > 0 && remote->typing_notices() > 0;
  }));
  ASSERT_TRUE(cluster.write_with_retries(1, cluster.message(anna, bob, "done")));
  EXPECT_TRUE(wait_until([&] { return at_old_node->count() == 1 && typist->count() == 1; }));
  EXPECT_EQ(at_old_node->typing_notices(), 0);
  EXPECT_EQ(typist->typing_notices(), 0);
}

TEST(WatchHub, SendsNoHeartbeatToWatchFromOtherClusterBeforeResync) {
  BlockedReads ports;
  WatchHub hub(ports, {.heartbeat_interval = std::chrono::milliseconds(10)}, base::Position(7));
  auto foreign = std::make_shared<WatchCollector>();
  auto local = std::make_shared<WatchCollector>();
  const TestUser user;
  WatchStart start = make_watch_start(user, base::Position(1000));
  start.cluster_id = std::string(32, 'a');
  const auto foreign_watch = hub.watch(start, foreign);
  const auto local_watch = hub.watch(make_watch_start(user, base::Position(7)), local);
  ASSERT_TRUE(wait_until([&] { return local->heartbeats() >= 3; }));
  EXPECT_EQ(foreign->heartbeats(), 0);
  ASSERT_TRUE(wait_until([&] {
    ports.fail_reads();
    return foreign->end_error().has_value();
  }));
}

TEST(EventRing, KeepsAllEventsAfterFloorAndDropsOldest) {
  EventRing ring(3, 1 << 20, base::Position(10));
  ring.push(base::Position(12), {event_at(11), event_at(12)});
  EXPECT_THAT(ring.events_after(base::Position(10)), SizeIs(2));
  EXPECT_THAT(ring.events_after(base::Position(12)), IsEmpty());
  ring.push(base::Position(20), {event_at(14), event_at(20)});
  EXPECT_EQ(ring.floor(), base::Position(11));
  EXPECT_EQ(ring.end(), base::Position(20));
  EXPECT_THAT(ring.events_after(base::Position(12)), SizeIs(2));
}

TEST(EventRing, LimitsTotalSizeInBytes) {
  EventRing ring(1000, 600, base::Position(0));
  for (std::uint64_t at = 1; at <= 10; ++at) {
    ring.push(base::Position(at), {event_at(at)});
  }
  // Each event counts as a little more than 256 bytes, so exactly two fit.
  ASSERT_EQ(ring.floor(), base::Position(8));
  EXPECT_THAT(ring.events_after(base::Position(8)), SizeIs(2));
}

}  // namespace
}  // namespace parley::node::testing
