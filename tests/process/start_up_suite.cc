// Tests how a node starts, mostly after an operator's mistake such as using the folder of a running node or
// of another node. parleyd must leave the data unchanged and explain the mistake.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <csignal>
#include <filesystem>
#include <string>
#include <vector>

#include "tests/process/support/cluster.h"
#include "tests/process/support/send_workload.h"
#include "tests/support/read_file_or_empty.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

enum class Ports : std::uint8_t { same_as_node, unused };

class StartUpSuite : public ::testing::Test {
 protected:
  // Starts a second parleyd with the id `node` on the data folder of node `owner`. Expects it to exit with
  // code 1, and returns its output.
  std::string expect_start_failure(int node, int owner, Ports ports,
                                   const std::vector<std::string>& extra_flags = {}) {
    std::vector<std::string> command = {program("parleyd").string(),
                                        "--id",
                                        std::to_string(node),
                                        "--data",
                                        cluster_.data_folder(owner).string(),
                                        "--cluster",
                                        cluster_.cluster_list(cluster_.ids())};
    const std::vector<base::Address> own = cluster_.listen_addresses(node);
    std::size_t at = 0;
    for (const char* flag : {"--client", "--peer", "--http"}) {
      const base::Address address =
          ports == Ports::same_as_node ? own.at(at) : base::Address{"127.0.0.1", free_port()};
      command.insert(command.end(), {flag, base::to_string(address)});
      ++at;
    }
    command.insert(command.end(), extra_flags.begin(), extra_flags.end());
    const auto file = cluster_.folder() / ("second-" + std::to_string(++starts_) + ".log");
    Process second(command, file);
    EXPECT_TRUE(second.wait_for_exit(std::chrono::minutes(1))) << "the second process is still running";
    EXPECT_TRUE(WIFEXITED(second.wait_status())) << second.wait_status();
    EXPECT_EQ(WEXITSTATUS(second.wait_status()), 1);
    return read_file_or_empty(file);
  }

  Cluster cluster_{3};

 private:
  int starts_ = 0;
};

TEST_F(StartUpSuite, SecondProcessOnFolderInUseChangesNothingEvenWithReset) {
  cluster_.wait_for_leader();
  const auto client = cluster_.client();
  const std::string ann = sign_up(*client, "ann");
  client->set_token(ann);
  ASSERT_NE(send_text(*client, "ann", "before"), 0U);
  for (const int node : cluster_.ids()) {
    EXPECT_THAT(expect_start_failure(node, node, Ports::same_as_node, {"--reset"}),
                HasSubstr("the address is in use"));
    EXPECT_THAT(expect_start_failure(node, node, Ports::unused, {"--reset"}),
                HasSubstr("another process is using this data folder"));
    EXPECT_THAT(expect_start_failure(node, node, Ports::unused),
                HasSubstr("another process is using this data folder"));
  }
  ASSERT_NE(send_text(*client, "ann", "after"), 0U);
  cluster_.wait_for_leader();
  cluster_.stop_all(SIGKILL);
  cluster_.start_all();
  cluster_.wait_for_leader();
  for (const int node : cluster_.ids()) {
    const auto messages = inbox_of(cluster_, {node}, ann);
    ASSERT_EQ(messages.size(), 2U) << "node " << node;
    EXPECT_EQ(messages.front().body, "before");
    EXPECT_EQ(messages.back().body, "after");
  }
}

TEST_F(StartUpSuite, RefusesFolderOfAnotherNodeAndNamesItsOwner) {
  cluster_.wait_for_leader();
  const auto client = cluster_.client();
  const std::string ann = sign_up(*client, "ann");
  cluster_.stop(2, SIGTERM);
  cluster_.stop(3, SIGKILL);
  EXPECT_THAT(expect_start_failure(3, 2, Ports::same_as_node), HasSubstr("belongs to node 2"));
  EXPECT_THAT(expect_start_failure(2, 3, Ports::same_as_node), HasSubstr("belongs to node 3"));
  cluster_.start(2);
  cluster_.start(3);
  cluster_.wait_for_leader();
  client->set_token(ann);
  EXPECT_NE(send_text(*client, "ann", "all is well"), 0U);
}

// Tools wait for the log line "ready: ", so a node must not log it before the cluster is bootstrapped.
TEST(StartUp, LogsMissingNodesUntilBootstrapAndThenReady) {
  Cluster cluster({.nodes = 3, .start_now = false});
  cluster.start(1);
  ASSERT_TRUE(wait_until([&] { return cluster.log(1).contains("listening: node 1 with its data in "); }));
  EXPECT_THAT(cluster.log(1), HasSubstr("; waiting for nodes 2, 3\n"));
  cluster.start(2);
  ASSERT_TRUE(wait_until([&] { return cluster.log(2).contains("; waiting for nodes 1, 3\n"); }));
  EXPECT_THAT(cluster.log(1) + cluster.log(2), Not(HasSubstr("ready: ")));
  cluster.start(3);
  for (const int node : cluster.ids()) {
    const std::string ready = "ready: node " + std::to_string(node) + " with its data in ";
    EXPECT_TRUE(wait_until([&] { return cluster.log(node).contains(ready); })) << cluster.log(node);
  }
  cluster.stop_all(SIGTERM);
}

TEST(StartUp, LogsPeerAddressThatIsClientPortOrUnresolvable) {
  // This node's client and HTTP ports are listed below as the peer addresses of nodes 6 and 7.
  Cluster single_node(1);
  const std::string client = base::to_string(single_node.listen_addresses(1).at(0));
  const std::string http = base::to_string(single_node.listen_addresses(1).at(2));
  const std::string own = "127.0.0.1:" + std::to_string(free_port());
  const std::filesystem::path output = single_node.folder() / "second.log";
  const Process waiting(
      {program("parleyd").string(), "--id", "5", "--data", (single_node.folder() / "5").string(), "--client",
       "127.0.0.1:" + std::to_string(free_port()), "--http", "127.0.0.1:" + std::to_string(free_port()),
       "--cluster", "5=" + own + ",6=" + client + ",7=" + http + ",8=nosuch.invalid:7701"},
      output);
  for (const std::string& expected_line :
       {client + " is listed as node 6, but that is a client port",
        http + " is listed as node 7, but that is a client port",
        std::string("nosuch.invalid:7701 is listed as node 8, but the host name cannot be resolved")}) {
    EXPECT_TRUE(wait_until([&] { return read_file_or_empty(output).contains(expected_line); }))
        << expected_line << "\n"
        << read_file_or_empty(output);
  }
}

// The test sends SIGHUP and then SIGTERM. Even if both are pending, the node receives SIGHUP first, because
// SIGHUP has the lower signal number. So if the node logs SIGTERM as the reason for stopping, the node must
// have ignored SIGHUP.
TEST(StartUp, NodeWithoutTerminalOrUnderNohupIgnoresHangup) {
  Cluster single_node(1);
  single_node.stop(1, SIGTERM);
  for (const std::string wrapper : {"setsid", "nohup"}) {
    const std::filesystem::path output = single_node.folder() / (wrapper + ".log");
    Process node(
        {"/usr/bin/" + wrapper, program("parleyd").string(), "--data",
         (single_node.folder() / wrapper).string(), "--client", "127.0.0.1:" + std::to_string(free_port()),
         "--peer", "127.0.0.1:" + std::to_string(free_port()), "--http",
         "127.0.0.1:" + std::to_string(free_port())},
        output);
    ASSERT_TRUE(wait_until([&] { return read_file_or_empty(output).contains("ready:"); }))
        << read_file_or_empty(output);
    node.send_signal(SIGHUP);
    node.send_signal(SIGTERM);
    ASSERT_TRUE(node.wait_for_exit(std::chrono::minutes(1))) << read_file_or_empty(output);
    EXPECT_EQ(node.wait_status(), 0);
    EXPECT_THAT(read_file_or_empty(output), HasSubstr("stopping: Terminated"));
  }
}

TEST(StartUp, RefusesSingleNodeFolderWithLargerClusterList) {
  Cluster single_node(1);
  const auto client = single_node.client();
  const std::string ann = sign_up(*client, "ann");
  single_node.stop(1, SIGTERM);
  const std::filesystem::path output = single_node.folder() / "second.log";
  Process second({program("parleyd").string(), "--data", single_node.data_folder(1).string(), "--cluster",
                  single_node.cluster_list({1}) + ",2=127.0.0.1:" + std::to_string(free_port()), "--client",
                  base::to_string(single_node.listen_addresses(1).at(0)), "--http",
                  base::to_string(single_node.listen_addresses(1).at(2))},
                 output);
  EXPECT_TRUE(second.wait_for_exit(std::chrono::minutes(1))) << "the second process is still running";
  EXPECT_EQ(WEXITSTATUS(second.wait_status()), 1);
  EXPECT_THAT(read_file_or_empty(output), HasSubstr("belongs to a single-node cluster (node 1)"));
  single_node.start(1);  // The node still starts with its original --cluster list.
  client->set_token(ann);
  EXPECT_NE(send_text(*client, "ann", "still here"), 0U);
}

}  // namespace
}  // namespace parley::testing
