// Fills the bounded queues of a node. A request that does not fit must be refused immediately and have no
// effect. No accepted request may be lost, and the node must work normally once the queue has drained.
//
// Other files cover further queues: replica_test.cc for messages from peers, broken_state_test.cc and
// forwarded_call_server_test.cc for forwarded calls, watch_test.cc for watches, and core_loop_test.cc for
// work that the core loop resubmits.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <future>
#include <string>
#include <vector>

#include "node/apply/reader_pool.h"
#include "node/storage/disk_writer.h"
#include "node/storage/log_fetcher.h"
#include "tests/node/support/test_cluster.h"
#include "tests/support/wait_until.h"

namespace parley::node::testing {
namespace {

using parley::testing::wait_until;
using ::testing::UnorderedElementsAreArray;

constexpr std::size_t kPermits = 8;
constexpr std::size_t kAttempts = 3 * kPermits;

void expect_refused(const base::Error& error) {
  EXPECT_EQ(error.code, base::Code::resource_exhausted) << error.message;
  EXPECT_EQ(error.reason, "OVERLOADED");
  EXPECT_EQ(error.outcome, base::Outcome::refused);
}

SteadyTime in_a_minute() { return std::chrono::steady_clock::now() + std::chrono::minutes(1); }

class FullQueues : public ::testing::Test {
 protected:
  struct StartedWrite {
    chat::SendMessage command;
    std::future<WriteResult> answer;
    [[nodiscard]] bool is_complete() const {
      return answer.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
    }
  };

  FullQueues() {
    cluster_.use_stalling_disks();
    cluster_.start_all();
    leader_ = cluster_.wait_for_leader();
    anna_ = cluster_.make_user(leader_, "anna");
    cluster_.wait_until_caught_up();
    leader_ = cluster_.wait_for_leader();
  }
  // Stalls or releases the followers' disks. While they are stalled, no entry can be committed, but the
  // leader still gets heartbeat responses.
  void stall_followers(bool is_stalled) {
    for (std::uint32_t id = 1; id <= cluster_.size(); ++id) {
      if (id != leader_) {
        cluster_.stalling_disk(id).set_stalled(is_stalled);
      }
    }
  }
  void begin_write(const std::string& body) {
    auto promise = std::make_shared<std::promise<WriteResult>>();
    writes_.push_back({.command = cluster_.message(anna_, anna_, body), .answer = promise->get_future()});
    cluster_.node(leader_).write(writes_.back().command, in_a_minute(),
                                 [promise](WriteResult result) { promise->set_value(std::move(result)); });
  }
  [[nodiscard]] std::size_t completed_writes() const {
    return static_cast<std::size_t>(std::ranges::count_if(writes_, &StartedWrite::is_complete));
  }
  // Releases the disks, and expects that each write either succeeded or was refused for overload. Only the
  // successful writes may be visible. After the refused writes are retried, every message must exist exactly
  // once.
  void expect_each_write_applied_once_or_refused() {
    stall_followers(false);
    std::vector<std::string> done;
    std::vector<std::string> all;
    std::vector<chat::SendMessage> refused;
    for (StartedWrite& started : writes_) {
      const auto result = started.answer.get();
      all.push_back(started.command.body);
      if (result) {
        EXPECT_EQ(result->verdict, chat::Verdict::done) << all.back();
        done.push_back(all.back());
      } else {
        expect_refused(result.error());
        refused.push_back(started.command);
      }
    }
    EXPECT_FALSE(done.empty());
    EXPECT_FALSE(refused.empty());
    EXPECT_THAT(cluster_.inbox(leader_, ReadMode::linearizable, anna_), UnorderedElementsAreArray(done));
    for (const chat::SendMessage& command : refused) {
      const auto sent = cluster_.write_with_retries(leader_, command);
      EXPECT_TRUE(sent && sent->verdict == chat::Verdict::done) << command.body;
    }
    EXPECT_THAT(cluster_.inbox(leader_, ReadMode::linearizable, anna_), UnorderedElementsAreArray(all));
  }

  TestCluster cluster_{3, [](ReplicaOptions& options) {
                         options.limits.max_writes = kPermits;
                         options.limits.max_reads = kPermits;
                         options.limits.max_call_bytes = 1'000;
                         options.limits.flow.max_uncommitted_bytes = 6'000;
                         options.limits.no_leader_timeout = std::chrono::minutes(2);
                         options.timing.election_timeout_ticks = 50;
                       }};
  std::uint32_t leader_ = 0;
  TestUser anna_;
  std::vector<StartedWrite> writes_;
};

TEST_F(FullQueues, RefusesWritesBeyondPermitLimitImmediately) {
  stall_followers(true);
  for (std::size_t i = 0; i < kAttempts; ++i) {
    begin_write(std::to_string(i));
  }
  // One permit may be held by the write with which the node announces its addresses.
  EXPECT_GE(completed_writes(), kAttempts - kPermits);
  EXPECT_LE(completed_writes(), kAttempts - kPermits + 1);
  expect_each_write_applied_once_or_refused();
}

// A few large writes reach the limit for uncommitted bytes before the permits run out.
TEST_F(FullQueues, RefusesWritesBeyondUncommittedBytesLimit) {
  stall_followers(true);
  for (std::size_t i = 0; i < kPermits - 1; ++i) {
    begin_write(std::to_string(i) + std::string(2'000, '.'));
  }
  ASSERT_TRUE(wait_until([&] { return completed_writes() > 0; })) << "refused by the core thread";
  expect_each_write_applied_once_or_refused();
}

TEST_F(FullQueues, RefusesReadsBeyondPermitLimitImmediately) {
  const std::uint32_t isolated = cluster_.other_than(leader_);
  cluster_.network().isolate(base::NodeId(isolated));
  std::vector<std::future<base::Result<AsOf>>> reads;
  for (std::size_t i = 0; i < kAttempts; ++i) {
    auto promise = std::make_shared<std::promise<base::Result<AsOf>>>();
    reads.push_back(promise->get_future());
    cluster_.node(isolated).read(
        ReadMode::linearizable, in_a_minute(),
        [promise](base::Result<chat::Reader*> reader, const AsOf& as_of) {
          promise->set_value(reader ? base::Result<AsOf>(as_of) : std::unexpected(reader.error()));
        });
  }
  for (std::size_t i = kPermits; i < kAttempts; ++i) {
    ASSERT_EQ(reads[i].wait_for(std::chrono::seconds(0)), std::future_status::ready) << i;
    const auto refused = reads[i].get();
    ASSERT_FALSE(refused);
    expect_refused(refused.error());
  }
  cluster_.network().heal();
  std::size_t answered = 0;
  for (std::size_t i = 0; i < kPermits; ++i) {
    const auto answer = reads[i].get();
    if (answer) {
      ++answered;
    } else {
      expect_refused(answer.error());
    }
  }
  EXPECT_GE(answered, kPermits - 1) << "an earlier read may have held one of the permits";
  // A permit is released shortly after its read completes, so the next read may need a retry.
  EXPECT_TRUE(wait_until(
      [&] { return cluster_.read(isolated, ReadMode::linearizable, [](chat::Reader&) {}).has_value(); }));
}

TEST_F(FullQueues, RefusesForwardedCallsBeyondByteLimitImmediately) {
  const std::uint32_t isolated = cluster_.other_than(leader_);
  cluster_.network().isolate(base::NodeId(isolated));
  const auto call_leader = [&](std::size_t size_bytes) {
    auto promise = std::make_shared<std::promise<base::Result<std::string>>>();
    cluster_.node(isolated).call_leader(
        {.call = {.method = "S/Read", .request = base::Payload(std::string(size_bytes, 'r'))},
         .deadline = in_a_minute()},
        [promise](base::Result<std::string> result) { promise->set_value(std::move(result)); });
    return promise->get_future();
  };
  auto first = call_leader(1'000);
  auto second = call_leader(1);
  ASSERT_EQ(second.wait_for(std::chrono::seconds(0)), std::future_status::ready);
  const auto refused = second.get();
  ASSERT_FALSE(refused);
  expect_refused(refused.error());
  EXPECT_EQ(first.wait_for(std::chrono::seconds(0)), std::future_status::timeout)
      << "the request waits for a leader";
  cluster_.stop(isolated);
  const auto ended = first.get();
  ASSERT_FALSE(ended);
  EXPECT_EQ(ended.error().reason, "SHUTTING_DOWN");
}

// The first read blocks the only reader thread, and the queue behind it holds kPermits reads.
TEST(FullReadQueue, RefusesExcessReadsAndServesQueuedReads) {
  const test::TestFolder folder;
  const LiveStateFile file({.path = folder.path() + "/state.db", .vfs = {}});
  const auto state = chat::StateMachine::open(file.options());
  ASSERT_TRUE(state.has_value()) << state.error().what;
  const Freshness freshness(boot_now);
  std::promise<void> started;
  std::promise<void> release;
  std::vector<std::future<base::Result<void>>> answers;
  const ApplyProgress progress;
  ReaderPool pool(file, 1, kPermits, freshness, progress, [](base::Position) { return true; });
  pool.submit({.deadline = in_a_minute(),
               .done =
                   [&](base::Result<chat::Reader*> reader, const AsOf&) {
                     EXPECT_TRUE(reader.has_value());
                     started.set_value();
                     release.get_future().wait();
                   },
               .permit = {}});
  started.get_future().wait();
  const auto submit = [&] {
    auto promise = std::make_shared<std::promise<base::Result<void>>>();
    answers.push_back(promise->get_future());
    pool.submit({.deadline = in_a_minute(),
                 .done =
                     [promise](base::Result<chat::Reader*> reader, const AsOf&) {
                       promise->set_value(reader ? base::Result<void>() : std::unexpected(reader.error()));
                     },
                 .permit = {}});
  };
  for (std::size_t i = 0; i < kAttempts; ++i) {
    submit();
  }
  for (std::size_t i = kPermits; i < kAttempts; ++i) {
    EXPECT_EQ(answers[i].wait_for(std::chrono::seconds(0)), std::future_status::ready) << i;
  }
  release.set_value();
  for (std::size_t i = 0; i < kAttempts; ++i) {
    const auto answer = answers[i].get();
    EXPECT_EQ(answer.has_value(), i < kPermits) << i;
    if (!answer) {
      expect_refused(answer.error());
    }
  }
  submit();
  EXPECT_TRUE(answers.back().get().has_value());
}

raft::StorageBatch batch_of(std::uint64_t number) {
  return {.number = number,
          .hard_state = raft::HardState{.term = raft::Term(1), .voted_for = {}},
          .installed = {},
          .entries = {{.index = raft::Index(number),
                       .term = raft::Term(1),
                       .kind = raft::EntryKind::command,
                       .data = base::Payload("entry " + std::to_string(number))}}};
}

std::expected<wal::Log::Opened, wal::OpenError> open_log(wal::FileSystem& disk, const std::string& folder,
                                                         std::uint64_t seed) {
  return wal::Log::open(disk, folder, {.segment_size_bytes = 256UL * 1024, .seed = seed});
}

// The disk is blocked in a sync. A batch that does not fit into the queue must be left unchanged, so that the
// core loop can submit it again.
TEST(FullDiskQueue, IsBoundedAndStoresAllAcceptedBatchesInOrder) {
  constexpr std::uint64_t kManyBatches = 20'000;
  const test::TestFolder folder;
  StallingDisk disk;
  std::uint64_t number = 1;
  {
    auto opened = open_log(disk, folder.path() + "/log", 1);
    ASSERT_TRUE(opened.has_value()) << opened.error().describe();
    std::atomic<std::uint64_t> stored{0};
    DiskWriter writer(
        opened->log, [&stored](std::uint64_t last) { stored = last; },
        [](const std::string& message) { ADD_FAILURE() << message; });
    disk.set_stalled(true);
    raft::StorageBatch batch = batch_of(number);
    while (number < kManyBatches && writer.store(batch)) {
      batch = batch_of(++number);
    }
    disk.set_stalled(false);
    ASSERT_LT(number, kManyBatches) << "the queue has no bound";
    EXPECT_EQ(batch, batch_of(number)) << "a rejected batch is left unchanged";
    ASSERT_TRUE(wait_until([&] { return stored == number - 1; })) << stored;
    EXPECT_TRUE(writer.store(batch));
    ASSERT_TRUE(wait_until([&] { return stored == number; })) << stored;
    writer.stop();
  }
  auto reopened = open_log(disk, folder.path() + "/log", 2);
  ASSERT_TRUE(reopened.has_value()) << reopened.error().describe();
  EXPECT_EQ(reopened->recovered.log.last, raft::Index(number));
  const auto last = reopened->log.read(raft::Index(number), 1);
  ASSERT_TRUE(last && !last->empty());
  EXPECT_EQ(last->front().data, batch_of(number).entries.front().data);
}

// The fetcher blocks in its callback, as it would if the core loop did not accept the fetched entries.
TEST(FullFetchQueue, IsBoundedAndServesAllAcceptedRequests) {
  constexpr std::size_t kManyFetches = 10'000;
  const test::TestFolder folder;
  const auto disk = wal::make_posix_file_system();
  auto opened = open_log(*disk, folder.path() + "/log", 1);
  ASSERT_TRUE(opened.has_value()) << opened.error().describe();
  ASSERT_TRUE(opened->log.append(batch_of(1)));
  std::promise<void> release;
  const std::shared_future<void> released = release.get_future().share();
  std::atomic<std::size_t> fetched{0};
  std::size_t accepted = 0;
  LogFetcher fetcher(
      opened->log,
      [&](const raft::FetchRequest&, const std::vector<raft::Entry>& entries) {
        EXPECT_EQ(entries.size(), 1U);
        released.wait();
        ++fetched;
      },
      [](const std::string& message) { ADD_FAILURE() << message; });
  const raft::FetchRequest original{
      .peer = {base::NodeId(2), base::Incarnation(2)}, .first = raft::Index(1), .max_size_bytes = 1'000};
  raft::FetchRequest request = original;
  while (accepted < kManyFetches && fetcher.fetch(request)) {
    ++accepted;
  }
  release.set_value();
  ASSERT_LT(accepted, kManyFetches) << "the queue has no bound";
  EXPECT_TRUE(request == original) << "a rejected request is left unchanged";
  ASSERT_TRUE(wait_until([&] { return fetched == accepted; })) << fetched;
  EXPECT_TRUE(fetcher.fetch(request));
  EXPECT_TRUE(wait_until([&] { return fetched == accepted + 1; })) << fetched;
}

}  // namespace
}  // namespace parley::node::testing
