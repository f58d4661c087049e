// Tests a single Replica. The test acts as its peer through a fake transport, and checks what the replica
// sends and how it handles the messages that it receives.
#include "node/replica.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <set>
#include <vector>

#include "raft/codec.h"
#include "tests/node/support/fake_log.h"
#include "tests/node/support/test_cluster.h"
#include "tests/support/wait_until.h"

namespace parley::node::testing {
namespace {

using parley::testing::wait_until;
using ::testing::SizeIs;

constexpr std::size_t kMaxPeerMessages = 4;

// Accepts every outgoing message, and records the forward ids of forwarded writes and of replies to them. A
// forward id is the number that matches a reply to its write.
class FakeTransport final : public Transport {
 public:
  void start(Hello hello, PeerHandler& handler) override {
    const std::scoped_lock lock(mutex_);
    hello_ = std::move(hello);
    handler_ = &handler;
  }
  void stop() override {
    const std::scoped_lock lock(mutex_);
    handler_ = nullptr;
  }
  void set_hello(Hello hello) override {
    const std::scoped_lock lock(mutex_);
    hello_ = std::move(hello);
  }
  void set_peers(std::vector<PeerAddresses>) override {}
  [[nodiscard]] bool send(base::NodeId, PeerMessage message) override {
    const std::scoped_lock lock(mutex_);
    if (const auto* write = std::get_if<ForwardWrite>(&message)) {
      forwarded_.push_back(write->forward_id);
    } else if (const auto* reply = std::get_if<ForwardReply>(&message)) {
      replied_.push_back(reply->forward_id);
    }
    return true;
  }
  void flush() override {}

  // The next two methods may be called only while the replica is running.
  void deliver(const raft::Member& from, std::vector<PeerMessage> messages) {
    handler()->on_messages({.member = from}, std::move(messages));
  }
  void link_up(const raft::Member& peer) { handler()->on_link_up({.member = peer}); }
  [[nodiscard]] Hello hello() const {
    const std::scoped_lock lock(mutex_);
    return hello_;
  }
  [[nodiscard]] std::vector<std::uint64_t> forwarded() const {
    const std::scoped_lock lock(mutex_);
    return forwarded_;
  }
  [[nodiscard]] std::vector<std::uint64_t> replied() const {
    const std::scoped_lock lock(mutex_);
    return replied_;
  }

 private:
  [[nodiscard]] PeerHandler* handler() const {
    const std::scoped_lock lock(mutex_);
    return handler_;
  }

  mutable std::mutex mutex_;
  Hello hello_;
  PeerHandler* handler_ = nullptr;
  std::vector<std::uint64_t> forwarded_;
  std::vector<std::uint64_t> replied_;
};

// Blocks the threads that call pass() while the gate is closed, and counts them.
class Gate {
 public:
  void pass() {
    std::unique_lock lock(mutex_);
    ++waiting_;
    changed_.wait(lock, [this] { return is_open_; });
    --waiting_;
  }
  void set_open(bool is_open) {
    {
      const std::scoped_lock lock(mutex_);
      is_open_ = is_open;
    }
    changed_.notify_all();
  }
  [[nodiscard]] int waiting() const {
    const std::scoped_lock lock(mutex_);
    return waiting_;
  }

 private:
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  bool is_open_ = true;
  int waiting_ = 0;
};

class ReplicaTest : public ::testing::Test {
 protected:
  void TearDown() override {
    core_gate_.set_open(true);
    if (replica_) {
      replica_->kill();
    }
  }
  // Starts the replica as node 2 of a two-node cluster. The test acts as node 1.
  void start() {
    ReplicaOptions options;
    options.id = base::NodeId(2);
    options.data_folder = folder_.path() + "/2";
    options.cluster_list = {{base::NodeId(1), "a:1"}, {base::NodeId(2), "b:1"}};
    options.peer_address = "b:1";
    options.log.segment_size_bytes = 256UL * 1024;
    options.limits.max_peer_messages = kMaxPeerMessages;
    options.limits.no_leader_timeout = std::chrono::minutes(1);  // Tolerates a busy test machine.
    // The core thread reads the wall clock at every tick. The test uses this hook to block that thread.
    options.wall_clock = [this] {
      core_gate_.pass();
      return unix_ms();
    };
    transport_ = std::make_unique<FakeTransport>();
    auto opened = Replica::open(std::move(options), *files_, *transport_);
    ASSERT_TRUE(opened.has_value()) << opened.error();
    replica_ = std::move(*opened);
  }
  void kill() {
    replica_->kill();
    replica_.reset();
  }
  // Bootstraps the cluster as node 1, and sends heartbeats until the replica follows node 1.
  void follow() {
    raft::BootstrapRecord bootstrap;
    bootstrap.configuration.voters = {leader_, transport_->hello().self};
    bootstrap.cluster_id.bytes.fill(7);
    bootstrap.state_seed = std::string(32, 's');
    transport_->link_up(leader_);
    transport_->deliver(leader_, {BootstrapOffer{bootstrap}});
    ASSERT_TRUE(wait_until([&] { return replica_->token_key().has_value(); })) << "it has stored entry 1";
    ASSERT_TRUE(wait_until([&] {
      send_heartbeat();
      return replica_->status().leader == leader_.id;
    }));
  }
  void send_heartbeat() {
    transport_->deliver(
        leader_, {RaftMessage{.message = {.from = leader_,
                                          .to = transport_->hello().self,
                                          .term = raft::Term(1'000'000),  // Above any term of the replica.
                                          .body = raft::HeartbeatRequest{.commit = {}, .round = 0}}}});
  }
  // Submits a write, and returns the first forward id that the replica has used in this process run.
  [[nodiscard]] std::uint64_t first_forward_id() {
    replica_->write(chat::Tick{}, std::chrono::steady_clock::now() + std::chrono::minutes(1),
                    [](const base::Result<chat::CommandResult>&) {});
    EXPECT_TRUE(wait_until([&] {
      send_heartbeat();
      return !transport_->forwarded().empty();
    }));
    const auto forwarded = transport_->forwarded();
    return forwarded.empty() ? 0 : forwarded.front();
  }
  [[nodiscard]] static PeerMessage forward(std::uint64_t id) {
    return ForwardWrite{
        .forward_id = id, .deadline_ms = 60'000, .command = base::Payload(chat::encode(chat::Tick{}))};
  }

  test::TestFolder folder_;
  std::unique_ptr<wal::FileSystem> files_ = wal::make_posix_file_system();
  Gate core_gate_;
  const raft::Member leader_ = member(1);
  std::unique_ptr<FakeTransport> transport_;
  std::unique_ptr<Replica> replica_;
};

// A node forwards a write, is killed and restarts. If it then reused its forward ids, the leader's reply to
// the old write could be delivered to another client.
TEST_F(ReplicaTest, EachProcessRunUsesDifferentForwardIds) {
  // A process run's first forward id is random, and is below this value only once in two billion starts.
  constexpr std::uint64_t kSmall = 1ULL << 32;
  std::set<std::uint64_t> first_ids;
  ASSERT_NO_FATAL_FAILURE(start());
  ASSERT_NO_FATAL_FAILURE(follow());
  first_ids.insert(first_forward_id());
  kill();
  ASSERT_NO_FATAL_FAILURE(start());
  ASSERT_TRUE(wait_until([&] {
    send_heartbeat();
    return replica_->status().leader == leader_.id;
  }));
  first_ids.insert(first_forward_id());
  EXPECT_THAT(first_ids, SizeIs(2));
  EXPECT_GE(*first_ids.begin(), kSmall);
}

// While the core thread is blocked, peer messages beyond the limit are dropped. Afterwards the peer sends
// them again, and the node processes them.
TEST_F(ReplicaTest, DropsPeerMessagesBeyondLimitAndRecovers) {
  ASSERT_NO_FATAL_FAILURE(start());
  ASSERT_NO_FATAL_FAILURE(follow());
  core_gate_.set_open(false);
  ASSERT_TRUE(wait_until([&] { return core_gate_.waiting() > 0; }));
  // Earlier messages may still hold some of the permits that limit queued peer messages, so the replica may
  // accept fewer than kMaxPeerMessages of the messages below.
  for (std::uint64_t id = 1; id <= 10 * kMaxPeerMessages; ++id) {
    transport_->deliver(leader_, {forward(id)});
  }
  core_gate_.set_open(true);
  // The replica is not the leader, so it answers every forwarded write that was not dropped with a refusal.
  // Once write 1000 has its reply, all earlier replies have been sent.
  ASSERT_TRUE(wait_until([&] {
    transport_->deliver(leader_, {forward(1'000)});
    const auto replied = transport_->replied();
    return std::ranges::find(replied, 1'000U) != replied.end();
  }));
  auto processed = transport_->replied();
  std::erase(processed, 1'000U);
  EXPECT_LE(processed.size(), kMaxPeerMessages);
  EXPECT_TRUE(std::ranges::is_sorted(processed)) << "the last items were dropped, and none was reordered";
  // The dropped messages are processed when they are sent again.
  for (std::uint64_t id = 1; id <= 10 * kMaxPeerMessages; ++id) {
    EXPECT_TRUE(wait_until([&] {
      transport_->deliver(leader_, {forward(id)});
      const auto replied = transport_->replied();
      return std::ranges::find(replied, id) != replied.end();
    })) << id;
  }
}

// Entry 1 holds the bootstrap record. Once compaction has removed that entry, a starting node reads the
// bootstrap record from the compaction point instead. The effects of the removed commands are in the state.
TEST(Replica, StartsAfterEntryOneWasCompacted) {
  TestCluster cluster(1);
  cluster.start(1);
  const TestUser anna = cluster.make_user(1, "anna");
  const auto before = cluster.write_with_retries(1, cluster.message(anna, anna, "before"));
  ASSERT_TRUE(before);
  cluster.stop(1);
  {
    const auto files = wal::make_posix_file_system();
    auto opened = wal::Log::open(*files, cluster.folder(1) + "/log", {.seed = 1});
    ASSERT_TRUE(opened) << opened.error().describe();
    const auto first = opened->log.read(raft::Index(1), 1);
    const auto bootstrap = raft::decode_bootstrap_record(first->front().data.view());
    const raft::RecoveredLog& log = opened->recovered.log;
    // Compact only up to this write, because later entries may not be applied yet.
    ASSERT_TRUE(opened->log.compact({.index = before->position,
                                     .term = log.terms.back().term,
                                     .configuration = bootstrap->configuration,
                                     .founding = *bootstrap}));
  }
  cluster.start(1);
  ASSERT_TRUE(cluster.write_with_retries(1, cluster.message(anna, anna, "after")));
  EXPECT_EQ(cluster.inbox(1, ReadMode::linearizable, anna), (std::vector<std::string>{"before", "after"}));
}

}  // namespace
}  // namespace parley::node::testing
