// Tests that ReaderPool refuses to read a state file that was replaced by a wrong one, or is still being
// rebuilt.
#include "node/apply/reader_pool.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <optional>

#include "tests/node/support/test_cluster.h"

namespace parley::node::testing {
namespace {

class ReaderPoolTest : public ::testing::Test {
 protected:
  void apply_up_to(std::uint64_t last) const {
    const auto opened = chat::StateMachine::open(options_);
    ASSERT_TRUE(opened.has_value()) << opened.error().what;
    chat::StateMachine& state = **opened;
    if (state.applied().is_none()) {
      base::ClusterId cluster_id;
      cluster_id.bytes.fill(7);
      ASSERT_TRUE(state.apply_bootstrap(base::Position(1), cluster_id, std::string(32, 's')));
    }
    while (state.applied() < base::Position(last)) {
      ASSERT_TRUE(state.apply_no_op(state.applied().next()));
    }
    ASSERT_TRUE(state.commit());
  }
  void start() {
    pool_.emplace(file_, 1, 100, freshness_, progress_,
                  [this](base::Position position) { return position.value() <= log_end_; });
  }
  [[nodiscard]] base::Result<AsOf> read(std::uint64_t min_position) {
    auto promise = std::make_shared<std::promise<base::Result<AsOf>>>();
    auto future = promise->get_future();
    pool_->submit({.mode = ReadMode::stale,
                   .deadline = std::chrono::steady_clock::now() + std::chrono::minutes(10),
                   .done =
                       [promise](const base::Result<chat::Reader*>& reader, const AsOf& as_of) {
                         if (reader) {
                           promise->set_value(as_of);
                         } else {
                           promise->set_value(std::unexpected(reader.error()));
                         }
                       },
                   .permit = {},
                   .min_position = base::Position(min_position)});
    return future.get();
  }
  void expect_unreadable(std::uint64_t min_position) {
    const auto answer = read(min_position);
    ASSERT_FALSE(answer) << "read at " << answer->position.value();
    EXPECT_EQ(answer.error().reason, "STATE_UNREADABLE");
  }
  void expect_read_at(std::uint64_t position, std::uint64_t min_position) {
    const auto answer = read(min_position);
    ASSERT_TRUE(answer) << answer.error().message;
    EXPECT_EQ(answer->position, base::Position(position));
  }

  test::TestFolder folder_;
  const chat::StateOptions options_{.path = folder_.path() + "/state.db", .vfs = {}};
  const LiveStateFile file_{options_};
  Freshness freshness_{[] { return BootTime(); }};
  ApplyProgress progress_;
  std::atomic<std::uint64_t> log_end_{1'000};
  std::optional<ReaderPool> pool_;
};

// A state that is ahead of the log contains the effects of entries that this node never stored. It must not
// serve reads, although its position is high enough for them.
TEST_F(ReaderPoolTest, RefusesToReadStateAheadOfLog) {
  ASSERT_NO_FATAL_FAILURE(apply_up_to(6));
  log_end_ = 5;
  start();
  expect_unreadable(3);
  expect_unreadable(3);
  log_end_ = 6;
  expect_read_at(6, 3);
}

// Simulates this sequence of events:
// 1. A stale read is queued. Its minimum position is 6, which is what the state has committed at that time.
// 2. The state reaches position 10. Stale reads now report that their data is as recent as position 10.
// 3. The state fails, and has been rebuilt only up to position 6 when the read runs.
// The read must fail, because it would see only position 6 but report the age of position 10.
TEST_F(ReaderPoolTest, RefusesToReadStateBehindPreviouslyCommittedPosition) {
  ASSERT_NO_FATAL_FAILURE(apply_up_to(6));
  start();
  progress_.committed = 6;
  freshness_.advance_to(BootTime());
  expect_read_at(6, 6);
  progress_.committed = 10;
  expect_unreadable(6);
  ASSERT_NO_FATAL_FAILURE(apply_up_to(10));
  expect_read_at(10, 6);
}

}  // namespace
}  // namespace parley::node::testing
