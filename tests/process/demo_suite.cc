// Tests `parley demo`, both in automatic mode and interactively on a terminal, and checks that no node keeps
// running after the demo exits. Also tests `parley open`.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "tests/cli/cli_runner.h"
#include "tests/cli/tmux.h"
#include "tests/process/support/cluster.h"
#include "tests/process/support/process.h"
#include "tests/support/read_file_or_empty.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using ::testing::AllOf;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::MatchesRegex;

class DemoSuite : public ::testing::Test {
 protected:
  [[nodiscard]] std::string folder() const { return folder_.path().string(); }

  // Returns the command lines of all parleyd processes that use this test's folder, by process id.
  [[nodiscard]] std::map<pid_t, std::string> running_nodes() const {
    std::map<pid_t, std::string> commands;
    std::error_code error;
    for (const auto& process : std::filesystem::directory_iterator("/proc", error)) {
      const std::string command = read_file_or_empty(process.path() / "cmdline");
      if (command.contains(folder()) && command.contains("parleyd")) {
        commands.emplace(std::stoi(process.path().filename()), command);
      }
    }
    return commands;
  }
  [[nodiscard]] bool wait_until_nodes_exit() const {
    return wait_until([this] { return running_nodes().empty(); });
  }
  [[nodiscard]] std::string interactive_command() const {
    return fmt::format("XDG_CONFIG_HOME={0} LC_ALL=C.UTF-8 {1} demo --data {0}; echo left with $?", folder(),
                       program("parley").string());
  }

  // Runs the demo in automatic mode with the script `keys`, or its full script if `keys` is empty, and
  // returns the output. This does not use CliRunner, whose timeout is too short on a slow or busy machine.
  [[nodiscard]] std::string run_auto_demo(const std::string& keys = {}) const {
    const TempFolder home;
    const auto output = home.path() / "output";
    std::vector<std::string> command = {"env",
                                        "XDG_CONFIG_HOME=" + home.path().string(),
                                        program("parley").string(),
                                        "demo",
                                        "--auto",
                                        "--pause",
                                        "0.5",
                                        "--data",
                                        folder()};
    if (!keys.empty()) {
      command.insert(command.end(), {"--script", keys});
    }
    Process demo(command, output);
    const bool has_exited = demo.wait_for_exit(std::chrono::minutes(5));
    std::ostringstream text;
    text << std::ifstream(output).rdbuf();
    EXPECT_TRUE(has_exited && WIFEXITED(demo.wait_status()) && WEXITSTATUS(demo.wait_status()) == 0)
        << (has_exited ? "" : "it still runs\n") << text.str();
    return text.str();
  }

  // Presses `key` and returns whether the text `expected` then appears. While there is no leader, the demo
  // ignores the key and shows a notice. In that case the key is pressed again after the notice disappears.
  [[nodiscard]] static bool press_until(const Tmux& terminal, const std::string& key,
                                        const std::string& expected) {
    const std::string no_leader_notice = "there is no leader";
    return wait_until([&] {
      if (!terminal.wait_until(
              [&](const std::string& screen) { return !screen.contains(no_leader_notice); })) {
        return false;
      }
      terminal.press(key);
      bool has_appeared = false;
      const bool has_reacted = terminal.wait_until([&](const std::string& screen) {
        has_appeared = screen.contains(expected);
        return has_appeared || screen.contains(no_leader_notice);
      });
      return has_reacted && has_appeared;
    });
  }

  TempFolder folder_;
  CliRunner cli_{""};
};

TEST_F(DemoSuite, FullAutoScriptLosesAndDuplicatesNothing) {
  const std::string out = run_auto_demo();
  EXPECT_THAT(out, AllOf(ContainsRegex("lost +0\n"), ContainsRegex("duplicated +0\n")));
  EXPECT_THAT(out, ContainsRegex("acknowledged +[0-9,]*[1-9]"));
  for (const char* const pattern :
       {"killed node [1-5], the leader", "restarted node [1-5]", "froze node [1-5]", "resumed node [1-5]",
        "cut off node [1-5]", "reconnected node [1-5]", "stopped all five nodes",
        "started all five nodes again"}) {
    EXPECT_THAT(out, ContainsRegex(pattern));
  }
  EXPECT_THAT(running_nodes(), IsEmpty());

  // Run again on the same folder. The accounts already exist. The demo must count only the messages of the
  // second run. Each run numbers its messages from 0, so if the demo also counted those of the first run, it
  // would report duplicates.
  const auto again =
      cli_.run({"--json", "demo", "--auto", "--script", "l", "--pause", "0.3", "--data", folder()});
  EXPECT_EQ(again.exit_code, 0) << again.out << again.err;
  EXPECT_THAT(again.out,
              AllOf(HasSubstr("\"lost\":0,\"doubled\":0"), ContainsRegex("\"acknowledged\":[1-9]")));
}

TEST_F(DemoSuite, NodeThatCannotStartIsNamedInAJsonError) {
  std::ofstream(folder_.path() / "node-1") << "a file in place of the node's data folder";
  const auto result = cli_.run({"--json", "demo", "--script", "l", "--data", folder()});
  EXPECT_EQ(result.exit_code, 3);
  EXPECT_THAT(
      result.err,
      MatchesRegex(
          R"(\{"warning":\{"reason":"DATA_KEPT".*\}\}\s\{"code":.*node 1 exited unexpectedly.*"DEMO_FAILED".*\}\s)"));
}

TEST_F(DemoSuite, WipedAndAddedNodesCatchUpAndBecomeVoters) {
  const std::string out = run_auto_demo("wa");
  EXPECT_THAT(out, AllOf(ContainsRegex("lost +0\n"), ContainsRegex("duplicated +0\n")));
  EXPECT_THAT(out, ContainsRegex("wiped the disk of node [1-5]: no write"));
  EXPECT_THAT(out, ContainsRegex("node [1-5] is now a voter"));
  EXPECT_THAT(out, AllOf(HasSubstr("added node 6"), HasSubstr("node 6 is now a voter")));
  EXPECT_THAT(out, HasSubstr("Checked at all six nodes"));

  // Run again on the same folder. Node 6 is a member from the start, and one more node can be added.
  const Tmux terminal(interactive_command(), 80, 24);
  ASSERT_TRUE(terminal.wait_for("LEADER")) << terminal.screen();
  // Any voter can win the election, so node 6 may have either role.
  ASSERT_TRUE(terminal.wait_until([](const std::string& screen) {
    return screen.contains("6    running  follower") || screen.contains("6    running  LEADER");
  })) << terminal.screen();
  terminal.press("a");
  ASSERT_TRUE(terminal.wait_for("added node 7")) << terminal.screen();
  terminal.press("a");
  ASSERT_TRUE(terminal.wait_for("supports at most seven nodes")) << terminal.screen();
  terminal.press("7");
  ASSERT_TRUE(terminal.wait_for("node 7: k kills it")) << terminal.screen();
  terminal.press("k");
  ASSERT_TRUE(terminal.wait_for("7    killed")) << terminal.screen();
  terminal.press("q");
  ASSERT_TRUE(terminal.wait_for("left with 0")) << terminal.screen();
  EXPECT_THAT(terminal.screen(), AllOf(ContainsRegex("lost +0\n"), HasSubstr("Checked at all seven nodes")));
  EXPECT_THAT(running_nodes(), IsEmpty());
}

TEST_F(DemoSuite, ScreenShowsEffectOfEachKey) {
  const Tmux terminal(interactive_command(), 90, 30);
  ASSERT_TRUE(terminal.wait_for("LEADER")) << terminal.screen();
  ASSERT_TRUE(terminal.wait_until([](const std::string& screen) { return screen.contains("█"); }))
      << terminal.screen();
  ASSERT_TRUE(press_until(terminal, "l", ", the leader: no write acknowledged for")) << terminal.screen();
  ASSERT_TRUE(terminal.wait_for("killed   -")) << terminal.screen();
  ASSERT_TRUE(terminal.wait_for("LEADER")) << "another node becomes leader";
  terminal.press("b");
  ASSERT_TRUE(terminal.wait_for("restarted node")) << terminal.screen();
  ASSERT_TRUE(press_until(terminal, "c", "cut off  ")) << terminal.screen();
  terminal.press("b");
  ASSERT_TRUE(terminal.wait_for("reconnected node")) << terminal.screen();
  terminal.press("1");
  ASSERT_TRUE(terminal.wait_for("node 1: k kills it")) << terminal.screen();
  terminal.press("f");
  ASSERT_TRUE(terminal.wait_for("1    frozen")) << terminal.screen();
  terminal.press("q");
  ASSERT_TRUE(terminal.wait_for("left with 0")) << terminal.screen();
  EXPECT_THAT(terminal.screen(), AllOf(ContainsRegex("lost +0\n"), ContainsRegex("duplicated +0\n")));
  EXPECT_THAT(running_nodes(), IsEmpty());
}

TEST_F(DemoSuite, NodeThatCrashesWhileCutOffIsConnectedAfterItsRestart) {
  const Tmux terminal(interactive_command(), 90, 30);
  ASSERT_TRUE(terminal.wait_for("LEADER")) << terminal.screen();
  terminal.press("2");
  ASSERT_TRUE(terminal.wait_for("node 2: k kills it")) << terminal.screen();
  terminal.press("c");
  ASSERT_TRUE(terminal.wait_for("2    cut off")) << terminal.screen();
  for (const auto& [pid, command] : running_nodes()) {
    if (command.contains("/node-2")) {
      ::kill(pid, SIGKILL);
    }
  }
  ASSERT_TRUE(terminal.wait_for("node 2 exited unexpectedly")) << terminal.screen();
  terminal.press("b");
  ASSERT_TRUE(terminal.wait_for("restarted node 2")) << terminal.screen();
  terminal.press("q");
  ASSERT_TRUE(terminal.wait_for("left with")) << terminal.screen();
  EXPECT_THAT(terminal.screen(), HasSubstr("Checked at all five nodes"));
}

TEST_F(DemoSuite, ReportsLostMajorityAndStillCountsMessagesAfterCtrlC) {
  const Tmux terminal(interactive_command() + "; read -p 'echo? ' word; echo \"[$word]\"", 90, 30);
  ASSERT_TRUE(terminal.wait_for("LEADER")) << terminal.screen();
  // Kill four nodes rather than three. If the kills are slow, the first two nodes are demoted meanwhile, so
  // that only three voters remain. After a third kill, two of those three would still run and form a
  // majority.
  for (const char* const node : {"1", "2", "3", "4"}) {
    terminal.press(node);
    ASSERT_TRUE(terminal.wait_for(fmt::format("node {}: k kills it", node))) << terminal.screen();
    terminal.press("k");
    ASSERT_TRUE(terminal.wait_for(fmt::format("{}    killed", node))) << terminal.screen();
  }
  ASSERT_TRUE(terminal.wait_for("no majority")) << terminal.screen();
  terminal.press("C-c");
  ASSERT_TRUE(terminal.wait_for("left with 0")) << terminal.screen();
  EXPECT_THAT(terminal.screen(), ContainsRegex("lost +0\n"));
  terminal.type("typed");
  ASSERT_TRUE(terminal.wait_for("echo? typed")) << "the terminal echoes again: " << terminal.screen();
  EXPECT_THAT(running_nodes(), IsEmpty());
}

TEST_F(DemoSuite, NodesExitWhenDemoIsTerminatedOrKilled) {
  for (const int signal : {SIGTERM, SIGKILL}) {
    const auto result =
        cli_.run_until({"demo", "--auto", "--pause", "100", "--data", folder()}, "(leader)", signal);
    EXPECT_EQ(result.exit_code, signal == SIGTERM ? 3 : -1) << result.out << result.err;
    EXPECT_TRUE(wait_until_nodes_exit()) << "signal " << signal;
  }
}

TEST_F(DemoSuite, ReportsInvalidScriptAndDataFolder) {
  const auto script = cli_.run({"demo", "--auto", "--script", "lx"});
  EXPECT_EQ(script.exit_code, 2);
  EXPECT_THAT(script.err, HasSubstr("'x' is not a valid script key"));
  std::filesystem::create_directory(folder_.path() / "node-1");
  const auto data = cli_.run({"demo", "--auto", "--data", folder()});
  EXPECT_EQ(data.exit_code, 2);
  EXPECT_THAT(data.err, HasSubstr("contains 1 node, but the demo needs 5"));
}

TEST(OpenSuite, PrintsWebAppUrlOfRunningNode) {
  Cluster cluster(3);
  const int leader = cluster.wait_for_leader();
  const CliRunner cli(cluster.servers());
  ASSERT_EQ(cli.run({"register", "ann", "--password-stdin"}, "correct horse\n").exit_code, 0);
  const auto before = cli.run({"open", "--print"});
  EXPECT_THAT(before.out, ContainsRegex("^http://127\\.0\\.0\\.1:[0-9]+/\n$")) << before.err;
  cluster.stop(leader, SIGKILL);
  const auto after = cli.run({"open", "--print"});
  ASSERT_EQ(after.exit_code, 0) << after.err;
  const std::string address = after.out.substr(7, after.out.rfind('/') - 7);
  EXPECT_EQ(cli.run({"open", "--print", "--http", address}).out, after.out)
      << "--http gives the same address without asking the cluster";
}

}  // namespace
}  // namespace parley::testing
