// Tests `./dev run` as a user would use it: start a cluster, send a message, kill a node and restart it with
// the printed command, press Ctrl-C, and run again with the same data on the same or other ports. This suite
// exists only in the release build, because `./dev run` runs that build.
#include <arpa/inet.h>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <csignal>
#include <fstream>
#include <memory>
#include <regex>
#include <sstream>
#include <string>
#include <vector>

#include "base/ensure.h"
#include "tests/cli/cli_runner.h"
#include "tests/process/support/process.h"
#include "tests/support/test_environment.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;

constexpr std::chrono::minutes kWaitTimeout{2};

// Returns whether `pid` is a running parleyd. It checks the command line, which rules out two other cases:
// - Another program has reused the id.
// - The process has exited but has not been reaped yet. Its command line is then empty.
bool is_node(const std::string& pid) {
  std::ostringstream command;
  command << std::ifstream("/proc/" + pid + "/cmdline").rdbuf();
  return command.str().contains("parleyd");
}

// Runs `./dev run` and captures its output in a file.
class DevRun {
 public:
  DevRun(const TempFolder& folder, const std::string& name, const std::vector<std::string>& flags)
      : log_(folder.path() / name) {
    std::vector<std::string> command = {repository_root() / "dev", "run", "--data",
                                        (folder.path() / "data").string()};
    command.insert(command.end(), flags.begin(), flags.end());
    process_ = std::make_unique<Process>(command, log_);
  }
  // Uses SIGTERM, because after SIGKILL the script's nodes would keep running.
  ~DevRun() {
    if (process_->is_running()) {
      process_->send_signal(SIGTERM);
      EXPECT_TRUE(process_->wait_for_exit(kWaitTimeout));
    }
    if (::testing::Test::HasFailure()) {
      fmt::print("---- ./dev run said\n{}\n", output());
    }
  }
  DevRun(const DevRun&) = delete;
  DevRun& operator=(const DevRun&) = delete;

  [[nodiscard]] std::string output() const {
    std::ostringstream text;
    text << std::ifstream(log_).rdbuf();
    return text.str();
  }
  [[nodiscard]] bool wait_for_output(const std::string& expected) {
    return wait_until([&] { return output().contains(expected) || !process_->is_running(); }, kWaitTimeout) &&
           output().contains(expected);
  }
  // Returns the first capture group of the first match of `pattern` in the output.
  [[nodiscard]] std::string first_match(const std::string& pattern) const {
    const std::string text = output();
    std::smatch match;
    EXPECT_TRUE(std::regex_search(text, match, std::regex(pattern))) << pattern;
    return match.empty() ? "" : match[1].str();
  }
  // Returns the first capture group of every match of `pattern` in the output.
  [[nodiscard]] std::vector<std::string> all_matches(const std::string& pattern) const {
    const std::string text = output();
    const std::regex expression(pattern);
    std::vector<std::string> all;
    for (std::sregex_iterator match(text.begin(), text.end(), expression); match != std::sregex_iterator();
         ++match) {
      all.push_back((*match)[1].str());
    }
    return all;
  }
  [[nodiscard]] std::vector<std::string> nodes() const {
    return all_matches("(node \\d+ +client .*) process \\d+");
  }
  // Sends SIGINT to the script, as Ctrl-C does. Expects the script and all its nodes to exit.
  void interrupt() {
    const auto pids = all_matches("node \\d+ +client .* process (\\d+)");
    ASSERT_THAT(pids, Not(IsEmpty()));
    process_->send_signal(SIGINT);
    ASSERT_TRUE(process_->wait_for_exit(kWaitTimeout));
    EXPECT_TRUE(WIFEXITED(process_->wait_status()));
    for (const std::string& pid : pids) {
      EXPECT_FALSE(is_node(pid)) << "process " << pid << " still runs";
    }
  }

 private:
  std::filesystem::path log_;
  std::unique_ptr<Process> process_;
};

int parse_int(const std::string& text) {
  int number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

// Occupies a loopback port, as another program would.
class OccupiedPort {
 public:
  explicit OccupiedPort(int port) : file_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    const int yes = 1;
    ::setsockopt(file_, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<std::uint16_t>(port));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-reinterpret-cast): the socket API requires it
    const bool is_bound = ::bind(file_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
    base::ensure(is_bound && ::listen(file_, 64) == 0, "a released port is free");
  }
  ~OccupiedPort() { ::close(file_); }
  OccupiedPort(const OccupiedPort&) = delete;
  OccupiedPort& operator=(const OccupiedPort&) = delete;

 private:
  int file_;
};

TEST(DevRunSuite, KilledNodeRestartsAndDataSurvivesMoveToOtherPorts) {
  const TempFolder folder;
  CliRunner alice("");
  CliRunner bob("");
  std::string first_client_port;
  std::string last_client_port;
  {
    DevRun run(folder, "first", {"--nodes", "3"});
    ASSERT_TRUE(run.wait_for_output("Ctrl-C stops all nodes")) << run.output();
    const std::string servers = run.first_match("--profile alice --servers ([^']+)");
    first_client_port = run.first_match("node 1 +client 127.0.0.1:(\\d+)");
    last_client_port = run.first_match("node 3 +client 127.0.0.1:(\\d+)");
    alice.set_servers(servers);
    bob.set_servers(servers);
    ASSERT_EQ(alice.run({"register", "alice", "--password-stdin"}, "correct horse\n").exit_code, 0);
    ASSERT_EQ(bob.run({"register", "bob", "--password-stdin"}, "correct horse\n").exit_code, 0);
    ASSERT_EQ(alice.run({"send", "bob", "Are you there?"}).exit_code, 0);

    const int pid = parse_int(run.first_match("node 2 .* process (\\d+)"));
    ASSERT_GT(pid, 1);
    ::kill(pid, SIGKILL);
    ASSERT_TRUE(run.wait_for_output("To start it again"));
    ASSERT_EQ(alice.run({"send", "bob", "One node is dead."}).exit_code, 0);
    Process restarted({"bash", "-c", "exec " + run.first_match("To start it again[^\n]*\n *([^\n]+)")},
                      folder.path() / "again");
    bob.set_servers(run.first_match("node 2 +client (\\S+)"));
    EXPECT_TRUE(
        wait_until([&] { return bob.run({"inbox"}).out.contains("One node is dead."); }, kWaitTimeout));
    EXPECT_TRUE(is_node(run.first_match("node 3 .* process (\\d+)")));
    run.interrupt();
    restarted.send_signal(SIGTERM);
    ASSERT_TRUE(restarted.wait_for_exit(kWaitTimeout));
    // Other users of the machine must have no access to the data. This is checked after the nodes have
    // stopped, because running nodes rename and remove files.
    for (const auto& entry : std::filesystem::recursive_directory_iterator(folder.path() / "data")) {
      EXPECT_EQ(entry.status().permissions() & std::filesystem::perms(077), std::filesystem::perms::none)
          << entry.path();
    }
  }
  // Occupy one of the ports of the first run, as the last surviving node of another cluster would. Such a
  // node would dial its peers on the neighbouring ports, so `./dev run` must move all of its nodes to another
  // range of ports, and not only the node whose port is taken.
  const OccupiedPort occupied(parse_int(last_client_port));
  DevRun run(folder, "second", {});
  ASSERT_TRUE(run.wait_for_output("Ctrl-C stops all nodes")) << run.output();
  EXPECT_NE(run.first_match("node 1 +client 127.0.0.1:(\\d+)"), first_client_port);
  bob.set_servers(run.first_match("--profile alice --servers ([^']+)"));
  EXPECT_THAT(bob.run({"inbox"}).out, AllOf(HasSubstr("Are you there?"), HasSubstr("One node is dead.")));
  run.interrupt();
}

TEST(DevRunSuite, StartsFiveNodesByDefaultAndReusesPorts) {
  const TempFolder folder;
  CliRunner alice("");
  CliRunner bob("");
  std::vector<std::string> addresses;
  for (const std::string& round : {std::string("first"), std::string("second")}) {
    SCOPED_TRACE(round);
    DevRun run(folder, round, {});
    ASSERT_TRUE(run.wait_for_output("Ctrl-C stops all nodes")) << run.output();
    ASSERT_THAT(run.nodes(), SizeIs(5));
    const std::string servers = run.first_match("--profile alice --servers ([^']+)");
    EXPECT_EQ(std::ranges::count(servers, ','), 4) << servers;
    alice.set_servers(servers);
    bob.set_servers(servers);
    if (addresses.empty()) {
      addresses = run.nodes();
      ASSERT_EQ(alice.run({"register", "alice", "--password-stdin"}, "correct horse\n").exit_code, 0);
      ASSERT_EQ(bob.run({"register", "bob", "--password-stdin"}, "correct horse\n").exit_code, 0);
    }
    EXPECT_EQ(run.nodes(), addresses) << "the same ports are reused";
    ASSERT_EQ(alice.run({"send", "bob", "In the " + round + " run."}).exit_code, 0);
    if (round == "second") {
      EXPECT_THAT(bob.run({"inbox"}).out,
                  AllOf(HasSubstr("In the first run."), HasSubstr("In the second run.")));
    }
    for (const std::string& pid : run.all_matches("node \\d+ +client .* process (\\d+)")) {
      EXPECT_TRUE(is_node(pid)) << pid;
    }
    run.interrupt();
  }
}

}  // namespace
}  // namespace parley::testing
