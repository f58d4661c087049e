// Tests `parley cluster status` and the `parley cluster` commands that send an admin operation: what each
// sends, and what it prints. The commands talk to a real gateway through its admin socket, and the test
// decides the outcome of each operation.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <mutex>
#include <string>
#include <vector>

#include "tests/cli/admin_socket_fixture.h"

namespace parley::testing {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

class CliCluster : public AdminSocketFixture {
 protected:
  CliCluster() {
    api_.node.set_admin_handler([this](const node::AdminOperation& operation) {
      const std::scoped_lock lock(mutex_);
      operations_.push_back(operation);
      return outcome_;
    });
  }

  [[nodiscard]] CliResult run(std::vector<std::string> arguments) const {
    arguments.insert(arguments.begin(), "cluster");
    return run_as_operator(std::move(arguments));
  }
  void set_outcome(node::AdminOutcome outcome) {
    const std::scoped_lock lock(mutex_);
    outcome_ = std::move(outcome);
  }

  std::mutex mutex_;
  std::vector<node::AdminOperation> operations_;
  node::AdminOutcome outcome_ = node::MembersChanged{base::Position(12)};
};

TEST_F(CliCluster, SendsEachAdminOperationAndPrintsItsResult) {
  api_.node.adjust_status([](node::NodeStatus& status) {
    status.nodes.clear();
    for (std::uint32_t id = 1; id <= 4; ++id) {
      status.nodes.push_back({.id = base::NodeId(id), .healthy = true});
    }
  });
  const auto added = run({"add", "4", "192.0.2.4:7701"});
  EXPECT_EQ(added.exit_code, 0) << added.err;
  EXPECT_EQ(
      added.out,
      "added node 4; it becomes a voter once it has caught up and the cluster has at least three nodes\n");
  const auto removed = run({"remove", "4"});
  EXPECT_EQ(removed.exit_code, 0) << removed.err;
  EXPECT_EQ(removed.out, "removed node 4; 3 voters remain, of which 1 can fail\n");
  const auto replaced = run({"replace", "3"});
  EXPECT_EQ(replaced.out,
            "node 3 can now be replaced: start the new node with --id 3, --join and an empty --data folder\n"
            "keep the old node stopped, because it can rejoin until the new node has joined\n"
            "for a command that sets up and starts the new node, run `parley cluster invite --id 3` here\n");
  set_outcome(node::LeaderChanged{base::NodeId(2), 5});
  EXPECT_EQ(run({"transfer"}).out, "node 2 is now the leader\n");
  EXPECT_EQ(run({"transfer", "2"}).exit_code, 0);
  EXPECT_THAT(operations_,
              ElementsAre(node::AddNode{base::NodeId(4), "192.0.2.4:7701"},
                          node::RemoveNode{base::NodeId(4), false}, node::ReplaceNode{base::NodeId(3)},
                          node::TransferLeadership{}, node::TransferLeadership{base::NodeId(2)}));
}

TEST_F(CliCluster, VerifyListsEachNodeAndFailsOnMismatch) {
  const auto compared = [](const std::vector<node::StateMatch>& nodes) {
    node::StatesCompared outcome{.position = base::Position(40), .nodes = {}};
    for (const node::StateMatch likeness : nodes) {
      outcome.nodes.push_back({base::NodeId(static_cast<std::uint32_t>(outcome.nodes.size() + 1)), likeness});
    }
    return outcome;
  };
  using enum node::StateMatch;
  set_outcome(compared({same, same, unreachable}));
  const auto matching = run({"verify"});
  EXPECT_EQ(matching.exit_code, 0) << matching.err;
  EXPECT_EQ(matching.out,
            "node  position  data\n"
            "   1        40  identical\n"
            "   2        40  identical\n"
            "   3         -  no response\n");
  set_outcome(compared({same, differs, same}));
  const auto mismatching = run({"verify"});
  EXPECT_EQ(mismatching.exit_code, 1);
  EXPECT_THAT(mismatching.out, HasSubstr("   2        40  DIFFERENT"));
  EXPECT_EQ(run({"verify", "--json"}).exit_code, 1);
  EXPECT_THAT(run({"verify", "--json"}).out, HasSubstr("\"likeness\":\"LIKENESS_DIFFERS\""));
  set_outcome(compared({disputed, disputed, unreachable}));
  EXPECT_EQ(run({"verify"}).exit_code, 1);
  set_outcome(compared({not_reported, not_reported, unreachable}));
  EXPECT_EQ(run({"verify"}).exit_code, 3) << "the result is not known yet";
  set_outcome(compared({same, not_reported, not_reported}));
  EXPECT_EQ(run({"verify"}).exit_code, 3) << "a single hash was compared with nothing";
  set_outcome(compared({same}));
  EXPECT_EQ(run({"verify"}).exit_code, 0);
}

TEST_F(CliCluster, ExitCodeDistinguishesRefusedUnavailableAndUnknown) {
  set_outcome(node::AdminRefused{node::AdminRefusal::loses_fault_tolerance});
  const auto refused = run({"remove", "3"});
  EXPECT_EQ(refused.exit_code, 1);
  EXPECT_THAT(refused.err, AllOf(HasSubstr("the next failure would stop the cluster"), HasSubstr("--force")));
  EXPECT_THAT(refused.out, IsEmpty());
  set_outcome(node::AdminRefused{node::AdminRefusal::change_in_progress});
  EXPECT_EQ(run({"remove", "3"}).exit_code, 3);
  set_outcome(node::AdminOutcomeUnknown{});
  const auto unknown = run({"remove", "3", "--force"});
  EXPECT_EQ(unknown.exit_code, 4);
  EXPECT_THAT(unknown.err, AllOf(HasSubstr("outcome unknown"), HasSubstr("parley cluster status")));
  EXPECT_EQ(operations_.back(), (node::AdminOperation(node::RemoveNode{base::NodeId(3), true})));
  const auto transfer = run({"transfer", "3"});
  EXPECT_EQ(transfer.exit_code, 4);
  EXPECT_THAT(lines_of(transfer.err),
              ElementsAre(HasSubstr("node 3 was not seen to become the leader in time")));
  EXPECT_THAT(run({"transfer", "3", "--json"}).err, HasSubstr("END_NOT_SEEN"));
}

TEST_F(CliCluster, JsonPrintsTheApiResponse) {
  EXPECT_EQ(run({"add", "4", "192.0.2.4:7701", "--json"}).out, "{\"position\":\"12\"}\n");
  set_outcome(node::AdminRefused{node::AdminRefusal::not_member});
  EXPECT_THAT(run({"replace", "9", "--json"}).err, HasSubstr("\"reason\":\"NOT_A_MEMBER\""));
}

TEST_F(CliCluster, StatusNeedsNoLogin) {
  api_.node.adjust_status([](node::NodeStatus& status) {
    status.nodes.push_back({.id = base::NodeId(7), .peer_address = "192.0.2.7:7701", .healthy = true});
  });
  const auto status = run({"status"});
  EXPECT_EQ(status.exit_code, 0) << status.err;
  EXPECT_THAT(status.out, AllOf(HasSubstr("cluster "), HasSubstr("leader")));
  const auto table = lines_of(status.out);
  ASSERT_EQ(table.size(), 4U);
  EXPECT_THAT(table[3], HasSubstr("connected, according to node 1"));
  EXPECT_EQ(table[3].find("192.0.2.7:7701"), table[1].find("peers")) << "the columns are aligned";
  EXPECT_THAT(run({"status", "--json"}).out, HasSubstr("\"nodeId\":1"));
}

TEST_F(CliCluster, StatusSuggestsTheAdminSocketIfTheProfileIsOutOfDate) {
  CliRunner cli("127.0.0.1:" + std::to_string(server_->port()));
  std::filesystem::create_directories(cli.config_home() / "parley");
  std::ofstream(cli.config_home() / "parley" / "default.toml") << "token = 'of-an-ended-session'\n";
  const std::filesystem::path settings = folder_.path() / "parleyd.toml";
  std::ofstream(settings) << "data = " << folder_.path() << "\n";
  cli.set_wrapper({"/usr/bin/env", "PARLEYD_CONFIG=" + settings.string()});
  EXPECT_THAT(cli.run({"cluster", "status"}).err, Not(HasSubstr("--data"))) << "no node is installed yet";

  std::filesystem::create_directory(folder_.path() / "log");
  const auto status = cli.run({"cluster", "status"});
  EXPECT_EQ(status.exit_code, 1);
  EXPECT_THAT(status.err, HasSubstr("parley cluster status --data " + folder_.path().string()));
  EXPECT_THAT(cli.run({"cluster", "status", "--json"}).err, Not(HasSubstr("--data")));
}

TEST_F(CliCluster, DoctorWaitsUntilAConnectedNodeHasAnnouncedItsAddresses) {
  const std::string address = "127.0.0.1:" + std::to_string(server_->port());
  api_.node.adjust_status([address, reads = 0](node::NodeStatus& status) mutable {
    status.nodes.front().peer_address = address;
    if (++reads > 1) {
      status.nodes.front().client_address = address;
      status.nodes.front().http_address = address;
    }
  });
  EXPECT_THAT(run({"doctor"}).out, HasSubstr("all are reachable from this machine"));
}

TEST_F(CliCluster, ExplainsDataFolderWithoutRunningNode) {
  const TempFolder empty;
  const auto no_node = CliRunner("").run({"cluster", "remove", "3", "--data", empty.path().string()});
  EXPECT_EQ(no_node.exit_code, 2);
  EXPECT_THAT(no_node.err, AllOf(HasSubstr("no node is running with its data in " + empty.path().string()),
                                 HasSubstr("--data")));
  EXPECT_EQ(CliRunner("").run({"cluster", "remove", "3", "--data", "/does/not/exist"}).exit_code, 2);
}

TEST_F(CliCluster, RejectsInvalidNodeIdsAndAddresses) {
  for (const std::vector<std::string>& invalid : {std::vector<std::string>{"add", "4"},
                                                  {"add", "0", "192.0.2.4:7701"},
                                                  {"add", "4", "192.0.2.4"},
                                                  {"add", "4", "192.0.2.4:1,192.0.2.5:1"},
                                                  {"add", "1000001", "192.0.2.4:7701"},
                                                  {"remove"},
                                                  {"remove", "x"},
                                                  {"transfer", "0"},
                                                  {"remove", "3", "4"}}) {
    EXPECT_EQ(run(invalid).exit_code, 2) << invalid.back();
  }
  EXPECT_THAT(operations_, IsEmpty());
}

}  // namespace
}  // namespace parley::testing
