// Tests the service's handling of admin operations: which callers may request them, what is passed to the
// leader, and how the leader's outcome is reported.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <utility>
#include <vector>

#include "tests/service/api.h"
#include "tests/service/service_calls.h"

namespace parley::test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr std::string_view kCluster = "parley.v1.ClusterService";

template <class Response, class Request>
base::Result<Response> call_cluster_method(service::Service& service, const Request& request,
                                           bool is_operator = true) {
  return call_service<Response>(service, request, {.is_operator = is_operator});
}

v1::AddNodeRequest add_request(std::uint32_t id, const std::string& address) {
  v1::AddNodeRequest request;
  request.set_node_id(id);
  request.set_peer_addr(address);
  return request;
}

template <class Request>
Request request_for(std::uint32_t id) {
  Request request;
  request.set_node_id(id);
  return request;
}

// A node that refuses admin operations as not_leader, and forwards calls to `leader`.
class ForwardingFollower : public LocalNode {
 public:
  ForwardingFollower(const std::string& folder, LocalNode& leader) : LocalNode(folder), leader_(leader) {}
  void run_admin_operation(node::AdminOperation, node::Deadline, node::AdminCallback done) override {
    if (std::exchange(is_losing_leadership, false)) {
      done(node::AdminOutcomeUnknown{});
    } else {
      done(node::AdminRefused{node::AdminRefusal::not_leader});
    }
  }
  void call_leader(node::CallToLeader call, node::ApiCallback done) override {
    calls.push_back(call);
    if (calls.size() <= lost_responses) {
      done(std::unexpected(base::outcome_unknown(base::Code::unavailable, "LEADER_LOST", "No response.")));
      return;
    }
    leader_.api_handler()->on_call(std::move(call.call), call.deadline, std::move(done));
  }
  std::vector<node::CallToLeader> calls;
  // How many of the first forwarded calls fail with an unknown outcome, without being passed to `leader`.
  std::size_t lost_responses = 0;
  // If true, the next operation has an unknown outcome. This simulates a node that starts the operation as
  // the leader, and then loses its leadership.
  bool is_losing_leadership = false;

 private:
  LocalNode& leader_;
};

class AdminOperations : public ::testing::Test {
 protected:
  AdminOperations() {
    api_.node.set_admin_handler([this](const node::AdminOperation& operation) {
      received_.push_back(operation);
      return outcome_;
    });
  }
  Api api_;
  std::vector<node::AdminOperation> received_;
  node::AdminOutcome outcome_ = node::MembersChanged{base::Position(77)};
};

TEST_F(AdminOperations, AreAcceptedOnlyOnTheAdminSocket) {
  const User alice = api_.create_account("alice");
  for (const char* method : {"AddNode", "RemoveNode", "ReplaceNode", "TransferLeadership", "VerifyNodes"}) {
    const auto refused = api_.call_raw(kCluster, method, "", alice.authorization());
    ASSERT_FALSE(refused) << method;
    EXPECT_EQ(refused.error().code, base::Code::permission_denied);
    EXPECT_THAT(refused.error().message, HasSubstr(method));
  }
  EXPECT_TRUE(received_.empty());
}

TEST_F(AdminOperations, ReachTheNodeUnchanged) {
  const auto added =
      call_cluster_method<v1::AddNodeResponse>(*api_.service, add_request(4, "192.0.2.4:7701"));
  ASSERT_TRUE(added) << added.error().message;
  EXPECT_EQ(added->position(), 77U);
  auto remove = request_for<v1::RemoveNodeRequest>(3);
  remove.set_force(true);
  EXPECT_TRUE(call_cluster_method<v1::RemoveNodeResponse>(*api_.service, remove));
  EXPECT_TRUE(
      call_cluster_method<v1::ReplaceNodeResponse>(*api_.service, request_for<v1::ReplaceNodeRequest>(2)));
  outcome_ = node::LeaderChanged{base::NodeId(2), 9};
  const auto moved =
      call_cluster_method<v1::TransferLeadershipResponse>(*api_.service, v1::TransferLeadershipRequest());
  ASSERT_TRUE(moved) << moved.error().message;
  EXPECT_EQ(moved->leader_id(), 2U);
  EXPECT_EQ(moved->term(), 9U);
  EXPECT_THAT(received_, ElementsAre(node::AddNode{base::NodeId(4), "192.0.2.4:7701"},
                                     node::RemoveNode{base::NodeId(3), true},
                                     node::ReplaceNode{base::NodeId(2)}, node::TransferLeadership{}));
}

TEST_F(AdminOperations, VerifyNodesReportsEachNode) {
  outcome_ = node::StatesCompared{.position = base::Position(40),
                                  .nodes = {{base::NodeId(1), node::StateMatch::same},
                                            {base::NodeId(2), node::StateMatch::differs},
                                            {base::NodeId(3), node::StateMatch::unreachable}}};
  const auto compared = call_cluster_method<v1::VerifyNodesResponse>(*api_.service, v1::VerifyNodesRequest());
  ASSERT_TRUE(compared) << compared.error().message;
  EXPECT_THAT(received_, ElementsAre(node::VerifyStates{}));
  EXPECT_EQ(compared->position(), 40U);
  ASSERT_EQ(compared->nodes_size(), 3);
  EXPECT_EQ(compared->nodes(0).likeness(), v1::LIKENESS_SAME);
  EXPECT_EQ(compared->nodes(1).node_id(), 2U);
  EXPECT_EQ(compared->nodes(1).likeness(), v1::LIKENESS_DIFFERS);
  EXPECT_EQ(compared->nodes(2).likeness(), v1::LIKENESS_SILENT);
  outcome_ = node::AdminRefused{node::AdminRefusal::older_release, {base::NodeId(3)}};
  const auto refused = call_cluster_method<v1::VerifyNodesResponse>(*api_.service, v1::VerifyNodesRequest());
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("node 3"));
}

TEST_F(AdminOperations, RemoveNodeReportsTheRemainingFaultTolerance) {
  api_.node.adjust_status([](node::NodeStatus& status) {
    status.nodes.clear();
    for (std::uint32_t id = 1; id <= 6; ++id) {
      status.nodes.push_back({.id = base::NodeId(id), .is_voter = id != 6, .healthy = id != 2});
    }
  });
  const auto removed =
      call_cluster_method<v1::RemoveNodeResponse>(*api_.service, request_for<v1::RemoveNodeRequest>(2));
  ASSERT_TRUE(removed);
  EXPECT_EQ(removed->voters(), 4U) << "nodes 1, 3, 4 and 5 vote; node 6 is a learner";
  EXPECT_EQ(removed->may_fail(), 1U);
  const auto worse =
      call_cluster_method<v1::RemoveNodeResponse>(*api_.service, request_for<v1::RemoveNodeRequest>(1));
  ASSERT_TRUE(worse);
  EXPECT_EQ(worse->may_fail(), 0U) << "one of nodes 2, 3, 4 and 5 is already down";
}

TEST_F(AdminOperations, InvalidNodeIdOrAddressIsRejectedByTheService) {
  for (const auto& [id, address] :
       {std::pair(0U, "192.0.2.4:7701"), std::pair(1'000'001U, "192.0.2.4:7701"), std::pair(4U, "192.0.2.4"),
        std::pair(4U, ""), std::pair(4U, "0.0.0.0:1"), std::pair(4U, "tcp://192.0.2.4:7701")}) {
    const auto refused = call_cluster_method<v1::AddNodeResponse>(*api_.service, add_request(id, address));
    ASSERT_FALSE(refused) << id << " " << address;
    EXPECT_EQ(refused.error().code, base::Code::invalid_argument);
  }
  EXPECT_FALSE(call_cluster_method<v1::RemoveNodeResponse>(*api_.service, v1::RemoveNodeRequest()));
  EXPECT_FALSE(call_cluster_method<v1::ReplaceNodeResponse>(*api_.service, v1::ReplaceNodeRequest()));
  EXPECT_TRUE(received_.empty());
}

TEST_F(AdminOperations, RefusalExplainsTheCauseAndTheRemedy) {
  outcome_ = node::AdminRefused{node::AdminRefusal::loses_majority, {base::NodeId(2), base::NodeId(3)}};
  const auto refused =
      call_cluster_method<v1::RemoveNodeResponse>(*api_.service, request_for<v1::RemoveNodeRequest>(1));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().reason, "LOSES_MAJORITY");
  EXPECT_EQ(refused.error().outcome, base::Outcome::refused);
  EXPECT_EQ(
      refused.error().message,
      "Without node 1, the cluster would have no majority: nodes 2, 3 are unreachable or lagging. Bring the "
      "missing nodes back first.");
  outcome_ = node::AdminOutcomeUnknown{};
  const auto unknown =
      call_cluster_method<v1::RemoveNodeResponse>(*api_.service, request_for<v1::RemoveNodeRequest>(1));
  ASSERT_FALSE(unknown);
  EXPECT_EQ(unknown.error().outcome, base::Outcome::unknown);
}

// Every kind of refusal except `not_leader` must have a reason, and a message in which all placeholders are
// filled in.
TEST_F(AdminOperations, EveryRefusalHasAReasonAndACompleteMessage) {
  for (int refusal = 1; refusal <= static_cast<int>(node::AdminRefusal::older_release); ++refusal) {
    if (refusal == static_cast<int>(node::AdminRefusal::not_leader)) {
      continue;
    }
    outcome_ = node::AdminRefused{static_cast<node::AdminRefusal>(refusal)};
    for (const auto& error :
         {call_cluster_method<v1::AddNodeResponse>(*api_.service, add_request(4, "192.0.2.4:7701")).error(),
          call_cluster_method<v1::RemoveNodeResponse>(*api_.service, request_for<v1::RemoveNodeRequest>(3))
              .error(),
          call_cluster_method<v1::TransferLeadershipResponse>(*api_.service,
                                                              request_for<v1::TransferLeadershipRequest>(2))
              .error()}) {
      EXPECT_FALSE(error.reason.empty()) << refusal;
      EXPECT_EQ(error.message.find_first_of("{}"), std::string::npos) << error.message;
      EXPECT_TRUE(error.message.ends_with('.')) << error.message;
    }
  }
}

TEST_F(AdminOperations, FollowerForwardsThemToTheLeader) {
  TestFolder folder;
  ForwardingFollower node(folder.path(), api_.node);
  service::Service service(node, fast_service_options());
  auto request = add_request(4, "192.0.2.4:7701");
  request.set_request_id("01890a5d-ac96-774c-bcce-b302099a8057");
  const auto added = call_cluster_method<v1::AddNodeResponse>(service, request);
  ASSERT_TRUE(added) << added.error().message;
  EXPECT_EQ(added->position(), 77U);
  ASSERT_EQ(node.calls.size(), 1U);
  EXPECT_FALSE(node.calls.front().is_idempotent) << "the leader stores no result for the operation";
  outcome_ = node::AdminRefused{node::AdminRefusal::already_member};
  const auto refused = call_cluster_method<v1::AddNodeResponse>(service, add_request(4, "192.0.2.4:7701"));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().reason, "ALREADY_MEMBER");
  // An operation that did not arrive on the admin socket is not forwarded.
  EXPECT_FALSE(call_cluster_method<v1::AddNodeResponse>(service, add_request(4, "192.0.2.4:7701"), false));
  EXPECT_EQ(node.calls.size(), 2U);
}

// Node 1 of three forwards a removal, and the leader's response is lost.
class RemovalWithLostResponse : public AdminOperations {
 protected:
  RemovalWithLostResponse() {
    follower_.lost_responses = 1;
    follower_.adjust_status([](node::NodeStatus& status) {
      status.self = base::NodeId(1);
      status.nodes.clear();
      for (std::uint32_t id = 1; id <= 3; ++id) {
        status.nodes.push_back({.id = base::NodeId(id), .is_voter = true, .healthy = true});
      }
    });
  }

  base::Result<v1::RemoveNodeResponse> remove(std::uint32_t id) {
    auto request = request_for<v1::RemoveNodeRequest>(id);
    request.set_force(true);
    return call_cluster_method<v1::RemoveNodeResponse>(service_, request);
  }

  TestFolder folder_;
  ForwardingFollower follower_{folder_.path(), api_.node};
  service::Service service_{follower_, fast_service_options()};
};

TEST_F(RemovalWithLostResponse, SucceedsIfTheNextLeaderNoLongerKnowsTheNode) {
  outcome_ = node::AdminRefused{node::AdminRefusal::not_member};
  const auto removed = remove(2);
  ASSERT_TRUE(removed) << removed.error().message;
  EXPECT_EQ(removed->voters(), 2U);
}

TEST_F(RemovalWithLostResponse, IsCarriedOutByTheNextLeaderIfItHadNoEffect) {
  const auto removed = remove(2);
  ASSERT_TRUE(removed) << removed.error().message;
  EXPECT_EQ(removed->position(), 77U);
}

TEST_F(RemovalWithLostResponse, StaysUnknownIfTheSecondAttemptIsRefusedForAnotherReason) {
  outcome_ = node::AdminRefused{node::AdminRefusal::cannot_commit};
  const auto removed = remove(2);
  ASSERT_FALSE(removed);
  EXPECT_EQ(removed.error().outcome, base::Outcome::unknown);
  EXPECT_EQ(follower_.calls.size(), 2U);
}

TEST_F(RemovalWithLostResponse, IsAlsoRepeatedIfThisNodeStartedItAndThenLostLeadership) {
  follower_.lost_responses = 0;
  follower_.is_losing_leadership = true;
  const auto removed = remove(2);
  ASSERT_TRUE(removed) << removed.error().message;
  EXPECT_EQ(removed->position(), 77U);
}

TEST_F(RemovalWithLostResponse, IsRepeatedOnlyOnce) {
  follower_.lost_responses = 2;
  const auto removed = remove(2);
  ASSERT_FALSE(removed);
  EXPECT_EQ(removed.error().outcome, base::Outcome::unknown);
  EXPECT_EQ(follower_.calls.size(), 2U);
}

TEST_F(RemovalWithLostResponse, DoesNotSucceedForANodeThatWasNoMember) {
  outcome_ = node::AdminRefused{node::AdminRefusal::not_member};
  EXPECT_FALSE(remove(9));
  EXPECT_EQ(follower_.calls.size(), 1U);
}

TEST_F(AdminOperations, NonLeaderFailsAForwardedOperationSoThatItIsRetriedAtTheLeader) {
  outcome_ = node::AdminRefused{node::AdminRefusal::not_leader};
  std::promise<base::Result<std::string>> promise;
  api_.node.api_handler()->on_call(
      {.method = "parley.v1.ClusterService/RemoveNode",
       .request = base::Payload(request_for<v1::RemoveNodeRequest>(3).SerializeAsString()),
       .authorization = {}},
      std::chrono::steady_clock::now() + std::chrono::seconds(10),
      [&](base::Result<std::string> result) { promise.set_value(std::move(result)); });
  const auto result = promise.get_future().get();
  ASSERT_FALSE(result);
  EXPECT_NE(result.error().node_problem, base::NodeProblem::none)
      << "the client must retry with the current leader";
}

TEST_F(AdminOperations, StatusNeedsNoTokenOnTheAdminSocket) {
  const auto status = call_cluster_method<v1::GetStatusResponse>(*api_.service, v1::GetStatusRequest());
  ASSERT_TRUE(status) << status.error().message;
  EXPECT_EQ(status->role(), v1::ROLE_LEADER);
  EXPECT_FALSE(call_cluster_method<v1::GetStatusResponse>(*api_.service, v1::GetStatusRequest(), false));
}

TEST_F(AdminOperations, RemoveNeedsTheRemainingNodesToHaveAllFiles) {
  const auto remove = [this](bool is_running, std::optional<blobs::ScrubReport> staying, bool force = false) {
    api_.node.adjust_status([is_running](node::NodeStatus& status) {
      status.nodes = {{.id = base::NodeId(1)}, {.id = base::NodeId(2), .healthy = is_running}};
    });
    api_.node.blobs().reports = {{base::NodeId(1), staying}, {base::NodeId(2), {}}};
    auto request = request_for<v1::RemoveNodeRequest>(2);
    request.set_force(force);
    const auto answer = call_cluster_method<v1::RemoveNodeResponse>(*api_.service, request);
    return answer ? "ok" : answer.error().reason;
  };
  const blobs::ScrubReport complete{.is_finished = true};
  const blobs::ScrubReport incomplete{.is_finished = true, .missing = 1};
  EXPECT_EQ(remove(true, {}), "FILES_NOT_COPIED");
  EXPECT_EQ(remove(true, blobs::ScrubReport()), "FILES_NOT_COPIED");
  EXPECT_EQ(remove(true, incomplete), "FILES_NOT_COPIED");
  // The removal is refused even if the node to be removed is down. That node may just be stopped, and still
  // have the missing chunk on its disk.
  EXPECT_EQ(remove(false, incomplete), "FILES_NOT_COPIED");
  EXPECT_TRUE(received_.empty());
  EXPECT_EQ(remove(true, complete), "ok");
  EXPECT_EQ(remove(true, {}, true), "ok");
  EXPECT_EQ(remove(false, complete), "ok");
}

TEST_F(AdminOperations, ReplaceNeedsAnotherNodeWithAllFiles) {
  const auto replace = [this](std::optional<blobs::ScrubReport> second, bool force = false) {
    api_.node.adjust_status([](node::NodeStatus& status) {
      status.nodes = {{.id = base::NodeId(1)}, {.id = base::NodeId(2)}, {.id = base::NodeId(3)}};
    });
    api_.node.blobs().reports = {
        {base::NodeId(1), blobs::ScrubReport{.is_finished = true, .blobs = 9, .missing = 2}},
        {base::NodeId(2), std::move(second)},
        {base::NodeId(3), {}}};
    auto request = request_for<v1::ReplaceNodeRequest>(3);
    request.set_force(force);
    const auto answer = call_cluster_method<v1::ReplaceNodeResponse>(*api_.service, request);
    return answer ? "ok" : answer.error().message;
  };
  EXPECT_THAT(replace({}), HasSubstr("node 1 lacks 2 of 9 chunks; node 2 did not answer"));
  EXPECT_THAT(replace(blobs::ScrubReport()), HasSubstr("node 2 is still checking"));
  EXPECT_TRUE(received_.empty());
  EXPECT_EQ(replace(blobs::ScrubReport{.is_finished = true}), "ok");
  EXPECT_EQ(replace({}, true), "ok");
}

}  // namespace
}  // namespace parley::test
