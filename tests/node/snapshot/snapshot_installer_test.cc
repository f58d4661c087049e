// Tests when SnapshotInstaller replaces a state file and what it does with the old file, without threads or a
// disk.
#include "node/snapshot/snapshot_installer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/node/support/recording_snapshot_ports.h"
#include "tests/raft/testing.h"

namespace parley::node::testing {
namespace {

using ::testing::Contains;
using ::testing::Field;
using ::testing::IsEmpty;
using ::testing::VariantWith;

class ReplacedStateFile : public ::testing::Test, RaftPorts {
 protected:
  // Installs a snapshot in place of "state.db" while the queue for snapshot jobs is full. Then makes space in
  // the queue, and lets the installer submit the jobs that it has postponed.
  void install_with_full_job_queue() {
    ports_.is_job_queue_full = true;
    installer_.tick(/*is_bootstrapped=*/true, /*may_compact=*/true, /*can_leader_send=*/true, SteadyTime());
    raft::CompactionPoint point{.index = raft::Index(7), .term = raft::Term(1)};
    point.configuration.voters = raft::testing::members({1, 2, 3});
    ASSERT_TRUE(installer_.install_snapshot({.job = {.file = "state-2.db", .point = point}}));
    (void)log_.take_output(SteadyTime());
    log_.on_persisted(last_batch_);
    ASSERT_TRUE(installer_.take_pending_switch().has_value());
    ASSERT_THAT(ports_.jobs, IsEmpty());
    ports_.is_job_queue_full = false;
    installer_.delete_leftover_files(SteadyTime());
  }

  void send(raft::Message /*message*/) override {}
  [[nodiscard]] bool store(raft::StorageBatch& batch) override {
    last_batch_ = batch.number;
    return true;
  }
  [[nodiscard]] bool fetch(raft::FetchRequest& /*request*/) override { return true; }

  std::uint64_t last_batch_ = 0;
  RaftLog log_{raft::Core({.self = raft::testing::member(1), .seed = 1},
                          {.hard_state = {.term = raft::Term(1), .voted_for = {}}}, raft::Index()),
               std::chrono::milliseconds(20), *this};
  RecordingSnapshotPorts ports_;
  ApplyProgress progress_;
  SnapshotInstaller installer_{log_, ports_, progress_, "state.db"};
};

TEST_F(ReplacedStateFile, IsDeletedOnceTheJobQueueHasSpace) {
  ASSERT_NO_FATAL_FAILURE(install_with_full_job_queue());
  EXPECT_TRUE(ports_.has_deleted("state.db"));
}

TEST_F(ReplacedStateFile, IsQuarantinedOnceTheJobQueueHasSpaceIfItHadDiverged) {
  installer_.on_apply_health({.reason = "diverged", .needs_snapshot = true, .is_diverged = true});
  ASSERT_NO_FATAL_FAILURE(install_with_full_job_queue());
  EXPECT_THAT(ports_.jobs,
              Contains(VariantWith<QuarantineStateFile>(Field(&QuarantineStateFile::file, "state.db"))));
  EXPECT_FALSE(ports_.has_deleted("state.db"));
}

TEST_F(ReplacedStateFile, StaysWhileTheLogHasADifferentEntryAtTheSnapshotsPosition) {
  const raft::BootstrapRecord bootstrap{.configuration = {.voters = raft::testing::members({1, 2, 3})},
                                        .state_seed = std::string(32, 's')};
  // Receives entry 2 from the leader of `term`, and stores it. In this test, node N is the leader of term N.
  const auto store_entry_2 = [&](std::uint32_t term) {
    log_.step({.from = raft::testing::member(term),
               .to = raft::testing::member(1),
               .term = raft::Term(term),
               .body = raft::AppendRequest{.prev_index = raft::Index(1),
                                           .prev_term = raft::Term(1),
                                           .commit = raft::Index(1),
                                           .entries = {raft::testing::entry(2, term)}}});
    (void)log_.take_output(SteadyTime());
    log_.on_persisted(last_batch_);
    (void)log_.take_output(SteadyTime());
    installer_.tick(/*is_bootstrapped=*/true, /*may_compact=*/false, /*can_leader_send=*/true, SteadyTime());
  };
  log_.bootstrap(bootstrap);
  store_entry_2(2);

  installer_.on_apply_health({.reason = "damaged", .needs_snapshot = true});
  const raft::CompactionPoint point{.index = raft::Index(2),
                                    .term = raft::Term(3),
                                    .configuration = bootstrap.configuration,
                                    .founding = bootstrap};
  ASSERT_FALSE(installer_.install_snapshot({.job = {.file = "state-2.db", .point = point}}));
  EXPECT_FALSE(installer_.take_pending_switch().has_value());

  store_entry_2(3);
  EXPECT_TRUE(installer_.take_pending_switch().has_value());
}

}  // namespace
}  // namespace parley::node::testing
