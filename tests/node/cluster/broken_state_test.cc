// Tests rule 16 with real threads, logs and state files. A node that cannot write its state, because the disk
// is full, forwards calls to the leader, even across a change of leader. Its watches report how old their
// data is.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <future>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "tests/node/support/failing_vfs.h"
#include "tests/node/support/test_cluster.h"
#include "tests/node/support/watch_collector.h"
#include "tests/support/wait_until.h"

namespace parley::node::testing {
namespace {

using parley::testing::wait_until;
using ::testing::EndsWith;
using ::testing::Not;
using ::testing::StartsWith;

// Stands in for the service layer. It answers each call with this node's id and the bodies of a user's
// messages, which it gets with a linearizable read. It counts the calls, and delays its responses between
// hold() and release().
class InboxReader final : public ApiHandler {
 public:
  static constexpr const char* kRead = "Inbox";
  static constexpr const char* kWrite = "Write";

  InboxReader(Replica& node, std::uint32_t id, TestUser user)
      : node_(node), id_(id), user_(std::move(user)) {}

  void on_call(ApiCall call, Deadline deadline, ApiCallback done) override {
    {
      const std::scoped_lock lock(mutex_);
      ++(call.method == kWrite ? writes_ : reads_);
      if (is_holding_) {
        held_.push_back({deadline, std::move(done)});
        return;
      }
    }
    answer({deadline, std::move(done)});
  }
  void hold() {
    const std::scoped_lock lock(mutex_);
    is_holding_ = true;
  }
  // Answers the delayed calls. Later calls are answered immediately.
  void release() {
    std::vector<HeldCall> held;
    {
      const std::scoped_lock lock(mutex_);
      is_holding_ = false;
      held = std::exchange(held_, {});
    }
    for (HeldCall& held_call : held) {
      answer(std::move(held_call));
    }
  }
  [[nodiscard]] int reads() const {
    const std::scoped_lock lock(mutex_);
    return reads_;
  }
  [[nodiscard]] int writes() const {
    const std::scoped_lock lock(mutex_);
    return writes_;
  }

 private:
  struct HeldCall {
    Deadline deadline;
    ApiCallback done;
  };

  void answer(HeldCall held_call) {
    node_.read(
        ReadMode::linearizable, held_call.deadline,
        [this, done = std::move(held_call.done)](base::Result<chat::Reader*> reader, const AsOf&) mutable {
          if (!reader) {
            done(std::unexpected(reader.error()));
            return;
          }
          std::string text = std::to_string(id_) + ":";
          const auto page = (*reader)->messages(user_.account, {.page = {.page_size = 500}});
          for (const chat::Message& message : page->items) {
            text += " " + message.body;
          }
          done(std::move(text));
        });
  }

  Replica& node_;
  const std::uint32_t id_;
  const TestUser user_;
  mutable std::mutex mutex_;
  bool is_holding_ = false;
  int reads_ = 0;
  int writes_ = 0;
  std::vector<HeldCall> held_;
};

class BrokenState : public ::testing::Test {
 protected:
  void SetUp() override {
    cluster_.start_all();
    const std::uint32_t leader = cluster_.wait_for_leader();
    anna_ = cluster_.make_user(leader, "anna");
    cluster_.wait_until_caught_up();
    for (std::uint32_t id = 1; id <= 3; ++id) {
      handlers_[id] = std::make_shared<InboxReader>(cluster_.node(id), id, anna_);
      cluster_.node(id).set_api_handler(handlers_[id]);
    }
  }
  // Makes writes to the state of node `id` fail, and waits until the node reports that it cannot apply
  // entries.
  void fill_state_disk(std::uint32_t id) {
    disks_.at(id)->set_full(true);
    send(cluster_.other_than(id), "filler");
    ASSERT_TRUE(wait_until([&] { return cluster_.node(id).status().trouble.contains("cannot apply"); }))
        << cluster_.node(id).status().trouble;
  }
  void send(std::uint32_t node_id, const std::string& body) {
    const auto sent = cluster_.write_with_retries(node_id, cluster_.message(anna_, anna_, body));
    ASSERT_TRUE(sent && sent->verdict == chat::Verdict::done);
  }
  std::future<base::Result<std::string>> call_leader(std::uint32_t id, bool is_write = false) {
    auto promise = std::make_shared<std::promise<base::Result<std::string>>>();
    auto future = promise->get_future();
    cluster_.node(id).call_leader(
        {.call = {.method = is_write ? InboxReader::kWrite : InboxReader::kRead},
         .deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60),
         .is_write = is_write,
         .is_idempotent = !is_write},
        [promise](base::Result<std::string> result) { promise->set_value(std::move(result)); });
    return future;
  }
  void hold_everywhere() {
    for (const auto& [id, handler] : handlers_) {
      handler->hold();
    }
  }
  // Makes a call at node `full`, and expects that another node answers it. The test cannot know which node
  // leads at that time, only that node `full` does not.
  void expect_answered_by_other_node(std::uint32_t full) {
    const auto answer = call_leader(full).get();
    ASSERT_TRUE(answer) << answer.error().message;
    EXPECT_THAT(*answer, EndsWith(": filler acknowledged"));
    EXPECT_THAT(*answer, Not(StartsWith(std::to_string(full) + ":")));
    EXPECT_EQ(handlers_[full]->reads(), 0);
  }
  [[nodiscard]] std::uint32_t third_node(std::uint32_t one, std::uint32_t other) const {
    return 6 - one - other;
  }

  std::map<std::uint32_t, std::unique_ptr<FailingVfs>> disks_ = [] {
    std::map<std::uint32_t, std::unique_ptr<FailingVfs>> disks;
    for (std::uint32_t id = 1; id <= 3; ++id) {
      disks[id] = std::make_unique<FailingVfs>("broken-state-" + std::to_string(id));
    }
    return disks;
  }();
  std::map<std::uint32_t, std::shared_ptr<InboxReader>> handlers_;
  std::chrono::milliseconds no_leader_timeout_ = std::chrono::seconds(20);
  TestCluster cluster_{3, [this](ReplicaOptions& options) {
                         options.sqlite_vfs = disks_.at(options.id.value())->name();
                         options.limits.no_leader_timeout = no_leader_timeout_;
                         // A long election timeout keeps a busy test machine from deposing the leader. A
                         // killed leader is still replaced at once: the followers see its connections close,
                         // and do not wait for the timeout.
                         options.timing.election_timeout_ticks = 50;
                       }};
  TestUser anna_;
};

TEST_F(BrokenState, FollowerWithFullStateForwardsCallToLeader) {
  const std::uint32_t leader = cluster_.wait_for_leader();
  const std::uint32_t full = cluster_.other_than(leader);
  fill_state_disk(full);
  send(leader, "acknowledged");
  expect_answered_by_other_node(full);
}

TEST_F(BrokenState, LeaderWithFullStateForwardsCallToItsSuccessor) {
  const std::uint32_t full = cluster_.wait_for_leader();
  fill_state_disk(full);
  send(cluster_.other_than(full), "acknowledged");
  expect_answered_by_other_node(full);
  EXPECT_NE(cluster_.wait_for_leader(), full);
}

TEST_F(BrokenState, AfterLeaderDiesReadIsResentButNonIdempotentWriteIsNot) {
  const std::uint32_t full = cluster_.other_than(cluster_.wait_for_leader());
  fill_state_disk(full);
  send(cluster_.other_than(full), "acknowledged");
  hold_everywhere();
  auto read = call_leader(full);
  auto write = call_leader(full, true);
  // The node at which both calls arrive. It is looked up, because the leader may have changed by now.
  std::uint32_t leader = 0;
  ASSERT_TRUE(wait_until([&] {
    for (const auto& [id, handler] : handlers_) {
      leader = handler->reads() > 0 && handler->writes() > 0 ? id : leader;
    }
    return leader != 0;
  }));
  const std::uint32_t successor = third_node(leader, full);
  handlers_[successor]->release();
  cluster_.kill(leader);
  const auto answer = read.get();
  ASSERT_TRUE(answer) << answer.error().message;
  EXPECT_EQ(*answer, std::to_string(successor) + ": filler acknowledged");
  const auto lost = write.get();
  ASSERT_FALSE(lost) << "the request is not idempotent, so it cannot be retried";
  EXPECT_EQ(lost.error().code, base::Code::unavailable);
  EXPECT_EQ(lost.error().outcome, base::Outcome::unknown);
  EXPECT_EQ(handlers_[successor]->writes(), 0);
}

class BrokenStateWithoutLeader : public BrokenState {
 protected:
  BrokenStateWithoutLeader() { no_leader_timeout_ = ReplicaLimits().no_leader_timeout; }
};

TEST_F(BrokenStateWithoutLeader, CallFailsWithNoLeaderError) {
  const std::uint32_t leader = cluster_.wait_for_leader();
  const std::uint32_t full = cluster_.other_than(leader);
  fill_state_disk(full);
  cluster_.kill(leader);
  cluster_.kill(third_node(leader, full));
  const auto answer = call_leader(full).get();
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().code, base::Code::unavailable);
  EXPECT_EQ(answer.error().reason, "NO_LEADER");
}

TEST_F(BrokenState, LimitsCallsInFlightAndFailsThemAtShutdown) {
  const std::uint32_t follower = cluster_.other_than(cluster_.wait_for_leader());
  hold_everywhere();
  const std::size_t limit = ReplicaLimits().max_calls;
  std::vector<std::future<base::Result<std::string>>> calls;
  for (std::size_t i = 0; i < limit; ++i) {
    calls.push_back(call_leader(follower));
  }
  const auto refused = call_leader(follower).get();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, base::Code::resource_exhausted);
  cluster_.stop(follower);
  for (auto& call : calls) {
    const auto ended = call.get();
    ASSERT_FALSE(ended);
    EXPECT_EQ(ended.error().reason, "SHUTTING_DOWN");
  }
}

// The reader threads have the state file open when writes to that file start to fail. The operator moves the
// file away, and the node rebuilds the state from the log. A reader that kept the old file open would return
// outdated data forever. The reads are repeated so that they are likely to reach every reader thread.
TEST_F(BrokenState, ReadersSwitchToRebuiltStateFile) {
  const std::uint32_t leader = cluster_.wait_for_leader();
  const std::uint32_t full = cluster_.other_than(leader);
  send(leader, "before");
  cluster_.wait_until_caught_up();
  for (int i = 0; i < 32; ++i) {
    EXPECT_THAT(cluster_.inbox(full, ReadMode::linearizable, anna_), ::testing::ElementsAre("before"));
  }
  fill_state_disk(full);
  for (const char* suffix : {"", "-wal", "-shm"}) {
    const std::string file = cluster_.folder(full) + "/state.db" + suffix;
    if (std::filesystem::exists(file)) {
      std::filesystem::rename(file, file + ".away");
    }
  }
  disks_[full]->set_full(false);
  ASSERT_TRUE(wait_until([&] { return cluster_.node(full).status().trouble.empty(); }));
  send(leader, "after");
  for (int i = 0; i < 32; ++i) {
    EXPECT_THAT(cluster_.inbox(full, ReadMode::linearizable, anna_),
                ::testing::ElementsAre("before", "filler", "after"));
  }
}

// 1. A logout is applied and acknowledged, and its event is published.
// 2. The SQLite commit fails, so the session exists again in this node's state.
// 3. A client starts a watch with the old session.
// 4. The node applies the logout again, but does not publish the event a second time. The watch must end
//    nevertheless.
TEST_F(BrokenState, WatchEndsEvenIfItsLogoutWasRolledBackAndReplayed) {
  class EndSink final : public WatchSink {
   public:
    [[nodiscard]] bool on_event(const chat::SharedEvent&) override {
      ++events_;
      return true;
    }
    [[nodiscard]] bool on_heartbeat(base::Position, const AsOf&, bool) override { return true; }
    [[nodiscard]] bool on_resync(base::Position) override { return true; }
    void on_end(const base::Error& error) override {
      EXPECT_EQ(error.reason, "SESSION_ENDED") << error.message;
      has_ended_ = true;
    }
    [[nodiscard]] bool has_ended() const { return has_ended_; }
    [[nodiscard]] int events() const { return events_; }

   private:
    std::atomic<int> events_{0};
    std::atomic<bool> has_ended_{false};
  };
  const std::uint32_t leader = cluster_.wait_for_leader();
  const std::uint32_t full = cluster_.other_than(leader);
  cluster_.wait_until_caught_up();
  disks_[full]->set_full(true);
  const auto logout = cluster_.write_with_retries(
      leader, chat::LogOut{.request = cluster_.new_request(), .principal = {anna_.account, anna_.session}});
  ASSERT_TRUE(logout && logout->verdict == chat::Verdict::done);
  ASSERT_TRUE(wait_until([&] { return cluster_.node(full).status().trouble.contains("cannot apply"); }));
  const auto sink = std::make_shared<EndSink>();
  const auto subscription = cluster_.node(full).watch(make_watch_start(anna_), sink);
  disks_[full]->set_full(false);
  EXPECT_TRUE(wait_until([&] { return sink->has_ended(); }));
  EXPECT_EQ(sink->events(), 0);
}

// While the disk of a node's state is full, the node's watches keep receiving heartbeats. The age of the
// state in these heartbeats keeps growing. A watch receives the heartbeats even if it waits for a position
// that the node has not reached.
TEST_F(BrokenState, WatchHeartbeatsReportGrowingAgeWhileStateIsFull) {
  class AgeSink final : public WatchSink {
   public:
    [[nodiscard]] bool on_event(const chat::SharedEvent&) override { return true; }
    [[nodiscard]] bool on_heartbeat(base::Position, const AsOf& as_of, bool) override {
      const std::scoped_lock lock(mutex_);
      ages_ms_.push_back(as_of.age_ms.value_or(0));
      return true;
    }
    [[nodiscard]] bool on_resync(base::Position) override { return true; }
    void on_end(const base::Error& error) override { ADD_FAILURE() << error.message; }
    [[nodiscard]] bool has_grown() const {
      const std::scoped_lock lock(mutex_);
      return ages_ms_.size() >= 3 && ages_ms_.back() > 3'000;
    }

   private:
    mutable std::mutex mutex_;
    std::vector<std::uint32_t> ages_ms_;
  };
  const std::uint32_t leader = cluster_.wait_for_leader();
  const std::uint32_t full = cluster_.other_than(leader);
  const auto live = std::make_shared<AgeSink>();
  const auto subscription = cluster_.node(full).watch(make_watch_start(anna_), live);
  fill_state_disk(full);
  // This watch resumes at a position that the node cannot reach while the disk of its state is full.
  const base::Position far(cluster_.node(leader).status().applied_index + 1'000);
  const auto beyond = std::make_shared<AgeSink>();
  const auto waiting = cluster_.node(full).watch(make_watch_start(anna_, far), beyond);
  EXPECT_TRUE(wait_until([&] { return live->has_grown() && beyond->has_grown(); }));
}

}  // namespace
}  // namespace parley::node::testing
