// Tests which errors AdminClient retries, using a fake node.
#include "client/admin_client.h"

#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server_builder.h>
#include <gtest/gtest.h>

#include <atomic>
#include <climits>

#include "base/net/unix_socket.h"
#include "tests/client/scripted_server.h"
#include "tests/support/test_folder.h"

namespace parley::client {
namespace {

// Serves an admin socket, and refuses the first `refusals` calls with `reason`.
class StartingNode final : public v1::AdminService::Service {
 public:
  StartingNode(int refusals, const std::string& reason, v1::Outcome outcome = v1::OUTCOME_REFUSED)
      : refusals_(refusals) {
    refusal_.set_reason(reason);
    refusal_.set_outcome(outcome);
    grpc::ServerBuilder builder;
    builder.RegisterService(this);
    builder.AddListeningPort("unix:" + folder_.path() + "/" + base::kAdminSocketName,
                             grpc::InsecureServerCredentials());
    server_ = builder.BuildAndStart();
  }

  grpc::Status SetChatName(grpc::ServerContext*, const v1::SetChatNameRequest*,
                           v1::SetChatNameResponse*) override {
    return ++calls_ > refusals_ ? grpc::Status::OK
                                : testing::error_status(grpc::StatusCode::UNAVAILABLE, "not yet", refusal_);
  }

  // Makes a call through a new AdminClient. Returns the reason of its refusal, or "done".
  [[nodiscard]] std::string call(std::chrono::milliseconds timeout, bool waits_for_leader = false) const {
    const auto result =
        AdminClient::connect(folder_.path())
            .value()
            .read<v1::SetChatNameResponse>(v1::SetChatNameRequest(),
                                           {.timeout = timeout, .waits_for_leader = waits_for_leader});
    return result ? "done" : result.error().reason;
  }
  [[nodiscard]] int calls() const { return calls_; }

 private:
  const test::TestFolder folder_{"/tmp"};  // The path of a Unix socket must be short.
  const int refusals_;
  v1::ErrorInfo refusal_;
  std::atomic<int> calls_ = 0;
  std::unique_ptr<grpc::Server> server_;
};

TEST(AdminClient, RetriesUntilTheNodeHasBootstrapped) {
  StartingNode node(2, "NOT_FOUNDED");
  EXPECT_EQ(node.call(std::chrono::seconds(60)), "done");
  EXPECT_EQ(node.calls(), 3);
}

TEST(AdminClient, GivesUpOnANodeThatDoesNotBootstrap) {
  StartingNode node(INT_MAX, "NOT_FOUNDED");
  EXPECT_EQ(node.call(std::chrono::seconds(4)), "NOT_FOUNDED");
}

TEST(AdminClient, WaitsForALeaderOnRequestUnlessTheCallMayHaveTakenEffect) {
  EXPECT_EQ(StartingNode(2, "NO_LEADER").call(std::chrono::seconds(60), true), "done");
  EXPECT_EQ(StartingNode(1, "NO_LEADER", v1::OUTCOME_UNKNOWN).call(std::chrono::seconds(60), true),
            "NO_LEADER");
}

TEST(AdminClient, DoesNotRetryOtherRefusals) {
  StartingNode node(1, "NO_LEADER");
  EXPECT_EQ(node.call(std::chrono::seconds(60)), "NO_LEADER");
  EXPECT_EQ(node.calls(), 1);
}

}  // namespace
}  // namespace parley::client
