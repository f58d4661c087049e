// Tests network partitions with five nodes in separate network namespaces, one of them behind a NAT gateway.
// When the leader is cut off, the majority must continue and the old leader must acknowledge nothing. After
// the partition heals, each unacknowledged write must be either absent or applied exactly once.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <iterator>
#include <map>
#include <memory>
#include <regex>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "tests/cli/cli_runner.h"
#include "tests/gateway/http_connection.h"
#include "tests/process/support/cluster.h"
#include "tests/process/support/namespace_network.h"
#include "tests/process/support/send_workload.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr int kMachines = 5;

std::vector<int> all_but(int node) {
  std::vector<int> nodes;
  for (int other = 1; other <= kMachines; ++other) {
    if (other != node) {
      nodes.push_back(other);
    }
  }
  return nodes;
}

class SeveralMachinesSuite : public ::testing::Test {
 protected:
  [[nodiscard]] std::map<std::string, int> count_by_body(const std::vector<int>& nodes,
                                                         const std::string& token) const {
    std::map<std::string, int> counts;
    for (const MessageRecord& message : inbox_of(cluster_, nodes, token)) {
      ++counts[message.body];
    }
    return counts;
  }

  Network network_{kMachines};
  Cluster cluster_{network_.cluster_options()};
};

TEST_F(SeveralMachinesSuite, AllNodesServeClientsIncludingNodeBehindGateway) {
  cluster_.wait_for_leader();
  const auto any_node = cluster_.client();
  const std::string ann = sign_up(*any_node, "ann");
  for (const int node : cluster_.ids()) {
    const auto node_client = cluster_.client({node});
    node_client->set_token(ann);
    v1::SendMessageRequest request;
    request.set_recipient("ann");
    request.set_body(fmt::format("through {}", node));
    EXPECT_TRUE(
        std::holds_alternative<client::Done<v1::SendMessageResponse>>(node_client->send_message(request)))
        << "node " << node;
  }
  EXPECT_EQ(inbox_of(cluster_, {kMachines}, ann).size(), 5U);
  // Each node announces its addresses in the replicated log, so any node can report those of all nodes.
  std::map<int, std::string> reported;
  std::map<int, std::string> advertised;
  for (const int node : cluster_.ids()) {
    advertised[node] = to_string(cluster_.client_address(node));
  }
  EXPECT_TRUE(wait_until([&] {
    const auto status = cluster_.status(kMachines).value_or(v1::GetStatusResponse());
    reported.clear();
    for (const v1::Node& node : status.nodes()) {
      reported[static_cast<int>(node.id())] = node.client_addr();
    }
    return reported == advertised;
  })) << ::testing::PrintToString(reported);
}

// If the metric parley_loopback_only were wrongly 1, `parley cluster doctor` could fail to warn that other
// machines can connect without encryption.
TEST_F(SeveralMachinesSuite, NodeThatListensOnTheNetworkDoesNotReportLoopbackOnly) {
  cluster_.wait_for_leader();
  const base::Address address = cluster_.http_address(1);
  test::HttpConnection connection(address.host, address.port);
  EXPECT_THAT(connection.round_trip("GET", "/metrics").body, HasSubstr("\nparley_loopback_only 0\n"));
}

std::vector<MessageRecord> workload_messages(const std::vector<MessageRecord>& inbox) {
  std::vector<MessageRecord> sent;
  std::ranges::copy_if(inbox, std::back_inserter(sent),
                       [](const MessageRecord& message) { return message.body.starts_with("message "); });
  return sent;
}

// The outcomes of eve's writes that were not acknowledged.
struct UnacknowledgedWrites {
  // The request id of each write with an unknown outcome, keyed by message body.
  std::map<std::string, std::string> request_ids;
  std::vector<std::string> refused;  // The bodies of the refused writes.
};

// Sends messages from eve to herself through one node, one after another, until a write has an unknown
// outcome. This keeps a write in flight at the moment when the node is cut off. Each message's body is `name`
// followed by a number.
class BackgroundWriter {
 public:
  BackgroundWriter(const Cluster& cluster, int node, std::string name, const std::string& token)
      : name_(std::move(name)), client_(cluster.client({node})) {
    client_->set_token(token);
    thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
  }

  [[nodiscard]] int done() const { return done_; }
  // Cancels the write in flight and stops the thread.
  void finish() {
    thread_.request_stop();
    thread_.join();
  }
  // Call only after finish().
  [[nodiscard]] const UnacknowledgedWrites& unacknowledged() const { return unacknowledged_; }

 private:
  void run(const std::stop_token& stop) {
    for (int number = 0; unacknowledged_.request_ids.empty() && !stop.stop_requested(); ++number) {
      v1::SendMessageRequest request;
      request.set_recipient("eve");
      request.set_body(fmt::format("{} {}", name_, number));
      const auto outcome = client_->send_message(request, {.timeout = {}, .stop = stop});
      if (const auto* const unknown = std::get_if<client::Unknown>(&outcome)) {
        unacknowledged_.request_ids[request.body()] = unknown->request_id;
      } else if (std::holds_alternative<client::Refused>(outcome)) {
        unacknowledged_.refused.push_back(request.body());
      } else {
        ++done_;
      }
    }
  }

  const std::string name_;
  const std::unique_ptr<client::Client> client_;
  std::atomic<int> done_ = 0;
  UnacknowledgedWrites unacknowledged_;
  std::jthread thread_;
};

void send_to_isolated_leader(CliRunner& eve, const std::string& name, UnacknowledgedWrites& unacknowledged) {
  for (int i = 0; i < 2; ++i) {
    const std::string body = fmt::format("{} {}", name, i);
    const auto result = eve.run({"send", "eve", body, "--timeout", "4"});
    EXPECT_TRUE(result.exit_code == 3 || result.exit_code == 4)
        << result.exit_code << result.out << result.err;
    std::smatch match;
    if (std::regex_search(result.err, match, std::regex("--request-id (\\S+)"))) {
      EXPECT_EQ(result.exit_code, 4);
      unacknowledged.request_ids[body] = match[1].str();
    } else if (result.exit_code == 3) {
      unacknowledged.refused.push_back(body);
    }
  }
}

TEST_F(SeveralMachinesSuite, PartitionedLeaderAcknowledgesNothing) {
  cluster_.wait_for_leader();
  const std::string token = sign_up(*cluster_.client(), "eve");
  CliRunner eve(cluster_.servers());
  ASSERT_EQ(eve.run({"login", "eve", "--password-stdin"}, "correct horse\n").exit_code, 0);
  SendWorkload workload(cluster_, "ann", "bob");
  UnacknowledgedWrites reported;
  for (int round = 0; round < 2 || (reported.request_ids.empty() && round < 8); ++round) {
    const int leader = cluster_.wait_for_leader();
    BackgroundWriter writer(cluster_, leader, fmt::format("under way {}", round), token);
    ASSERT_TRUE(wait_until([&] { return writer.done() > 0; }));
    network_.cut(leader);
    // Write at once from the leader's own machine. Unless the computer that runs the test is busy, the leader
    // has not noticed the partition yet.
    eve.set_wrapper(network_.command_prefix(leader));
    eve.set_servers(to_string(network_.local_addresses(leader).client));
    send_to_isolated_leader(eve, fmt::format("cut {}", round), reported);
    // The isolated node must fail a linearizable read. It must answer a stale read, and report how old the
    // data is.
    EXPECT_EQ(eve.run({"inbox", "--timeout", "4"}).exit_code, 3);
    const auto stale = eve.run({"inbox", "--stale"});
    EXPECT_EQ(stale.exit_code, 0) << stale.err;
    EXPECT_THAT(stale.err, HasSubstr("ms old"));
    // The majority elects a new leader and keeps accepting writes.
    cluster_.wait_for_leader_among(all_but(leader));
    workload.wait_for_more(20);
    writer.finish();
    reported.request_ids.insert(writer.unacknowledged().request_ids.begin(),
                                writer.unacknowledged().request_ids.end());
    std::ranges::copy(writer.unacknowledged().refused, std::back_inserter(reported.refused));
    network_.heal(leader);
    cluster_.wait_for_leader();
    workload.wait_for_more(5);
  }
  workload.finish();
  EXPECT_THAT(workload.errors(), IsEmpty());
  fmt::print("{} messages acknowledged; longest gap {} ms; {} outcomes unknown\n",
             workload.acknowledged().size(), workload.longest_gap().count(), reported.request_ids.size());
  EXPECT_LT(workload.longest_gap(),
            std::chrono::seconds(30));  // Generous, because other tests run concurrently.

  const auto before = count_by_body({}, token);
  for (const auto& [body, count] : before) {
    EXPECT_EQ(count, 1) << body;
  }
  for (const std::string& body : reported.refused) {
    EXPECT_FALSE(before.contains(body)) << body << " was refused, but took effect";
  }
  ASSERT_THAT(reported.request_ids, Not(IsEmpty()));
  // A retry with the same request id resolves each unknown outcome, and the message then exists exactly once.
  eve.set_wrapper({});
  eve.set_servers(cluster_.servers());
  for (const auto& [body, request_id] : reported.request_ids) {
    const auto again = eve.run({"send", "eve", body, "--request-id", request_id});
    EXPECT_EQ(again.exit_code, 0) << again.err;
    EXPECT_EQ(count_by_body({}, token)[body], 1) << body;
  }
  const auto first = inbox_of(cluster_, {1}, workload.recipient_token());
  const auto own = inbox_of(cluster_, {1}, token);
  for (const int node : cluster_.ids()) {
    EXPECT_EQ(inbox_of(cluster_, {node}, workload.recipient_token()), first) << "node " << node;
    EXPECT_EQ(inbox_of(cluster_, {node}, token), own) << "node " << node;
  }
  EXPECT_EQ(workload_messages(first), workload.acknowledged());
}

// Scenario J10 of tests/scenarios.md: a follower must not depose the leader when the follower's link goes
// down and up, or when the follower is frozen for a while. On a very busy machine the leader can legitimately
// lose its followers, so the test makes several attempts.
TEST_F(SeveralMachinesSuite, J10_FlakyOrFrozenFollowerDoesNotDeposeLeader) {
  const auto times_leaderless = [&](int node) {
    const std::string log = cluster_.log(node);
    const std::regex pattern("no leader");
    return std::distance(std::sregex_iterator(log.begin(), log.end(), pattern), std::sregex_iterator());
  };
  SendWorkload workload(cluster_, "ann", "bob");
  bool leader_unchanged = false;
  for (int attempt = 0; attempt < 10 && !leader_unchanged; ++attempt) {
    const int leader = cluster_.wait_for_leader();
    const auto term = cluster_.status(leader).value_or(v1::GetStatusResponse()).term();
    const int follower = cluster_.any_follower(leader);
    for (int round = 0; round < 2; ++round) {
      const auto before = times_leaderless(follower);
      network_.cut(follower);
      ASSERT_TRUE(wait_until([&] { return times_leaderless(follower) > before; })) << "it notices";
      workload.wait_for_more(20);
      network_.heal(follower);
      cluster_.wait_for_leader();
      cluster_.freeze(follower);
      workload.wait_for_more(100);
      cluster_.thaw(follower);
      cluster_.wait_for_leader();
    }
    const auto after = cluster_.status(leader).value_or(v1::GetStatusResponse());
    leader_unchanged = after.role() == v1::ROLE_LEADER && after.term() == term;
  }
  EXPECT_TRUE(leader_unchanged);
  workload.finish();
  EXPECT_THAT(workload.errors(), IsEmpty());
}

}  // namespace
}  // namespace parley::testing
