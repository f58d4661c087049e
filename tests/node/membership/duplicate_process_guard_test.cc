// Tests which process DuplicateProcessGuard accepts when several have the same node id and incarnation (rule
// 14).
#include "node/membership/duplicate_process_guard.h"

#include <gtest/gtest.h>

namespace parley::node {
namespace {

PeerIdentity process(std::uint64_t number) {
  return {.member = {base::NodeId(2), base::Incarnation(5)}, .process_run_id = number};
}

TEST(DuplicateProcessGuard, AcceptsRestartedProcessImmediately) {
  DuplicateProcessGuard guard;
  EXPECT_TRUE(guard.is_accepted_process(process(1)));
  guard.on_link_up(process(1));
  guard.on_link_down(process(1).member);
  EXPECT_TRUE(guard.is_accepted_process(process(2)));
  guard.on_link_up(process(2));
  EXPECT_TRUE(guard.is_accepted_process(process(2)));
}

TEST(DuplicateProcessGuard, AcceptsOnlyLinkedProcessOfTwo) {
  DuplicateProcessGuard guard;
  guard.on_link_up(process(1));
  EXPECT_TRUE(guard.is_accepted_process(process(1)));
  EXPECT_FALSE(guard.is_accepted_process(process(2)));
  EXPECT_TRUE(
      guard.is_accepted_process({.member = {base::NodeId(2), base::Incarnation(6)}, .process_run_id = 2}))
      << "a different incarnation is a different member";
  EXPECT_TRUE(guard.is_accepted_process(process(0))) << "an older release sends no process run id";
}

// A machine is paused and copied, the copy runs as process 2, and then the original resumes as process 1.
TEST(DuplicateProcessGuard, NeverAcceptsReplacedProcessAgain) {
  DuplicateProcessGuard guard;
  guard.on_link_up(process(1));
  guard.on_link_down(process(1).member);
  guard.on_link_up(process(2));
  guard.on_link_down(process(1).member);
  EXPECT_FALSE(guard.is_accepted_process(process(1)));
  guard.on_link_up(process(1));
  EXPECT_FALSE(guard.is_accepted_process(process(1)));
  EXPECT_TRUE(guard.is_accepted_process(process(2)));
}

}  // namespace
}  // namespace parley::node
