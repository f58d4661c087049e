// Tests which process DuplicateProcessGuard accepts when several have the same node id and incarnation (rule
// 14).
#include "node/membership/duplicate_process_guard.h"

#include <gtest/gtest.h>

namespace parley::node {
namespace {

Speaker process(std::uint64_t number) {
  return {.member = {base::NodeId(2), base::Incarnation(5)}, .process = number};
}

TEST(DuplicateProcessGuard, AcceptsRestartedProcessImmediately) {
  Processes processes;
  EXPECT_TRUE(processes.may_speak(process(1)));
  processes.link_up(process(1));
  processes.link_down(process(1).member);
  EXPECT_TRUE(processes.may_speak(process(2)));
  processes.link_up(process(2));
  EXPECT_TRUE(processes.may_speak(process(2)));
}

TEST(DuplicateProcessGuard, AcceptsOnlyLinkedProcessOfTwo) {
  Processes processes;
  processes.link_up(process(1));
  EXPECT_TRUE(processes.may_speak(process(1)));
  EXPECT_FALSE(processes.may_speak(process(2)));
  EXPECT_TRUE(processes.may_speak({.member = {base::NodeId(2), base::Incarnation(6)}, .process = 2}))
      << "another life is another member";
  EXPECT_TRUE(processes.may_speak(process(0))) << "a release that does not say it";
}

// A machine is paused and copied, the copy runs as process 2, and then the original resumes as process 1.
TEST(DuplicateProcessGuard, NeverAcceptsReplacedProcessAgain) {
  Processes processes;
  processes.link_up(process(1));
  processes.link_down(process(1).member);
  processes.link_up(process(2));
  processes.link_down(process(1).member);
  EXPECT_FALSE(processes.may_speak(process(1)));
  processes.link_up(process(1));
  EXPECT_FALSE(processes.may_speak(process(1)));
  EXPECT_TRUE(processes.may_speak(process(2)));
}

}  // namespace
}  // namespace parley::node
