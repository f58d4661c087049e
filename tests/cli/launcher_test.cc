// Tests the parts from which the demo, the benchmarks and the process tests build their local clusters.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <csignal>

#include "cli/launcher/child_process.h"
#include "cli/launcher/node_command.h"

namespace parley::launcher {
namespace {

using ::testing::HasSubstr;

TEST(ChildProcess, IsKilledOnDestructionAndReportsExitStatus) {
  auto child = ChildProcess::start({"sleep", "1000"}, "/dev/null", ProcessGroup::separate);
  ASSERT_TRUE(child);
  const pid_t id = child->pid();
  EXPECT_FALSE(child->poll_exit());
  child->send_signal(SIGTERM);
  EXPECT_TRUE(WIFSIGNALED(child->wait()));
  child = ChildProcess::start({"sleep", "1000"}, "/dev/null", ProcessGroup::separate);
  ASSERT_TRUE(child);
  const pid_t second = child->pid();
  {
    const ChildProcess taken = *std::move(child);
  }
  EXPECT_NE(::kill(second, 0), 0) << "the destructor must kill the process";
  EXPECT_NE(::kill(id, 0), 0);
  EXPECT_FALSE(run_command({"false"}));
  const auto failed_run = run_command({"sh", "-c", "echo why; exit 3"});
  ASSERT_FALSE(failed_run);
  EXPECT_THAT(failed_run.error(), HasSubstr("why"));
}

TEST(NodeCommand, BootstrapsOrJoins) {
  NodeSettings settings{.wrapper = {"env", "A=b"},
                        .program = "bin/parleyd",
                        .cluster_folder = "/c",
                        .node = 2,
                        .client = {"h", 1},
                        .peer = {"h", 2},
                        .http = {"h", 3},
                        .peers = {{1, {"a", 4}}, {2, {"b", 5}}},
                        .extra_flags = {"--insecure"}};
  const auto command_line = [&settings] { return fmt::format("{}", fmt::join(node_command(settings), " ")); };
  const std::string start = "env A=b bin/parleyd --id 2 --data /c/node-2 --client h:1 --peer h:2 --http h:3";
  EXPECT_EQ(command_line(), start + " --cluster 1=a:4,2=b:5 --insecure");
  settings.joins = true;
  EXPECT_EQ(command_line(), start + " --join a:4,b:5 --insecure");
}

}  // namespace
}  // namespace parley::launcher
