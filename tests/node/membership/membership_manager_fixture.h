// MembershipManagerFixture runs a leader's MembershipManager on a real Raft log, without threads or a clock.
// Node 1 is the only voter. Nodes 2 and 3 are learners, and both are offline.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "node/membership/membership_manager.h"
#include "raft/membership.h"
#include "tests/raft/testing.h"

namespace parley::node::testing {

class MembershipManagerFixture : public ::testing::Test, private RaftPorts {
 protected:
  MembershipManagerFixture() {
    log_.bootstrap({.configuration = {.voters = raft::testing::members({1})},
                    .cluster_id = {},
                    .state_seed = std::string(32, 's')});
    restart_manager();
    EXPECT_TRUE(is_added_on_request(2));
    EXPECT_TRUE(is_added_on_request(3));
    restart_manager();
  }

  // Replaces the manager with one that has received no Hellos, and that knows only what the log contains.
  void restart_manager() {
    manager_ = std::make_unique<MembershipManager>(
        log_, [](base::NodeId, const PeerMessage&) { return true; }, 0, raft::MembershipPolicyLimits{});
    run_for_one_second();
  }

  // Submits the operation and commits the entry that it appends, if any, without a tick of the manager.
  void submit(AdminOperation operation) {
    submit_without_commit(std::move(operation));
    persist_log();
  }

  void submit_without_commit(AdminOperation operation) {
    manager_->submit({.operation = std::move(operation),
                      .deadline = now_ + std::chrono::seconds(1),
                      .done = [this](const AdminOutcome& outcome) { last_outcome_ = outcome; }},
                     now_);
  }

  // Delivers a forwarded request to join, and lets the manager handle it. Commits nothing.
  void request_to_join(std::uint32_t id) {
    manager_->on_hello({.self = raft::testing::member(id), .peer_protocol = kPeerProtocol}, false,
                       HelloSource::forwarded, now_);
    manager_->tick(now_);
  }

  // Delivers a forwarded request to join, and returns whether the node is a member afterwards.
  bool is_added_on_request(std::uint32_t id) {
    request_to_join(id);
    run_for_one_second();
    return raft::is_member(log_.core().configuration(), raft::testing::member(id));
  }

  void run_for_one_second() {
    for (const SteadyTime end = now_ + std::chrono::seconds(1); now_ < end; now_ += kTick) {
      persist_log();
      log_.tick();
      manager_->tick(now_);
    }
  }

  static constexpr std::chrono::milliseconds kTick{20};
  RaftLog log_{raft::Core({.self = raft::testing::member(1), .seed = 1}, {}, {}), kTick, *this};
  std::unique_ptr<MembershipManager> manager_;
  std::optional<AdminOutcome> last_outcome_;
  SteadyTime now_{std::chrono::hours(1)};

 private:
  void send(raft::Message /*message*/) override {}
  bool fetch(raft::FetchRequest& /*request*/) override { return true; }
  bool store(raft::StorageBatch& batch) override {
    last_batch_ = batch.number;
    return true;
  }

  void persist_log() {
    static_cast<void>(log_.take_output(now_));
    log_.on_persisted(last_batch_);
  }

  std::uint64_t last_batch_ = 0;
};

}  // namespace parley::node::testing
