// Tests the conditions under which a node is ready. Also tests that gRPC's health service reports the same
// readiness as /readyz.
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <atomic>

#include "gateway/gateway.h"
#include "gateway/monitoring/metrics.h"
#include "node/api/readiness.h"
#include "parley/internal/v1/grpc_health.grpc.pb.h"
#include "tests/service/api.h"

namespace parley::test {
namespace {

using grpc::health::v1::HealthCheckRequest;
using grpc::health::v1::HealthCheckResponse;

// A node that is ready only while the test sets `has_majority`.
class SwitchableNode : public LocalNode {
 public:
  using LocalNode::LocalNode;
  [[nodiscard]] node::NodeStatus status() const override {
    auto status = LocalNode::status();
    if (!has_majority) {
      status.as_of.age_ms.reset();
    }
    return status;
  }
  std::atomic<bool> has_majority = false;
};

// In a rolling restart, the operator stops the next node as soon as the restarted node reports ready. If the
// restarted node were not a voter yet, the cluster would then lack two voters at once, and could lose its
// majority. So a node that came back without its log must not be ready until it is a voter again.
TEST(Readiness, RequiresBeingVoterExceptInTwoNodeCluster) {
  const TestFolder folder;
  const LocalNode node(folder.path());
  node::NodeStatus status = node.status();
  EXPECT_TRUE(node::why_not_ready(status).empty());
  status.nodes.front().is_voter = false;
  EXPECT_EQ(node::why_not_ready(status).size(), 1U);
  // In a cluster of one voter and one learner, the learner counts as ready. It is not promoted until a third
  // node joins, so it might otherwise never become ready.
  status.nodes.push_back({.id = base::NodeId(9)});
  EXPECT_TRUE(node::why_not_ready(status).empty());
  status.nodes.push_back({.id = base::NodeId(8), .is_voter = false});
  EXPECT_EQ(node::why_not_ready(status).size(), 1U) << "with a third node, both learners are about to vote";
  status.nodes.back().is_voter = true;
  EXPECT_EQ(node::why_not_ready(status).size(), 1U);
  status.nodes.clear();
  EXPECT_EQ(node::why_not_ready(status).size(), 1U);
}

TEST(Readiness, WaitsForACommittedPromotionAndForFiles) {
  const TestFolder folder;
  const LocalNode node(folder.path());
  node::NodeStatus status = node.status();
  status.is_promotion_pending = true;
  EXPECT_EQ(node::why_not_ready(status).size(), 1U);
  status.is_promotion_pending = false;
  for (const node::BlobState state : {node::BlobState::unconfirmed, node::BlobState::catching_up}) {
    status.blob_state = state;
    EXPECT_EQ(node::why_not_ready(status).size(), 1U);
  }
  status.blob_state = node::BlobState::current;
  status.missing_blobs = 1;
  status.is_blob_disk_full = true;
  EXPECT_TRUE(node::why_not_ready(status).empty());
}

TEST(Health, FollowsTheReadinessOfTheNode) {
  const Api api;
  const TestFolder folder;
  SwitchableNode node(folder.path());
  gateway::Metrics metrics("test");
  auto server =
      gateway::Gateway::listen({.listen = {"127.0.0.1", 0}, .clients = {}, .advertise = {}, .limits = {}});
  ASSERT_TRUE(server) << server.error();
  (*server)->serve(*api.service, node, metrics);
  const auto stub = grpc::health::v1::Health::NewStub(grpc::CreateChannel(
      "127.0.0.1:" + std::to_string((*server)->port()), grpc::InsecureChannelCredentials()));
  grpc::ClientContext watch_context;
  const auto watch = stub->Watch(&watch_context, HealthCheckRequest());
  for (const bool is_ready : {false, true, false}) {
    node.has_majority = is_ready;
    const auto expected = is_ready ? HealthCheckResponse::SERVING : HealthCheckResponse::NOT_SERVING;
    HealthCheckResponse response;
    grpc::ClientContext check_context;
    ASSERT_TRUE(stub->Check(&check_context, HealthCheckRequest(), &response).ok());
    EXPECT_EQ(response.status(), expected);
    ASSERT_TRUE(watch->Read(&response));
    EXPECT_EQ(response.status(), expected);
  }
  watch_context.TryCancel();
}

}  // namespace
}  // namespace parley::test
