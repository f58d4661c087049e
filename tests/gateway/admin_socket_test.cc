// Tests the admin socket in the data folder. Its clients need no token, and have the operator's rights.
// Network clients never get those rights.
#include <gmock/gmock.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <utility>

#include "base/net/unix_socket.h"
#include "client/admin_client.h"
#include "gateway/admin_socket.h"
#include "gateway/gateway.h"
#include "gateway/monitoring/metrics.h"
#include "parley/v1/api.grpc.pb.h"
#include "tests/service/api.h"

namespace parley::test {
namespace {

using ::testing::HasSubstr;

class AdminSocket : public ::testing::Test {
 protected:
  AdminSocket() {
    auto listening =
        gateway::Gateway::listen({.listen = {"127.0.0.1", 0}, .clients = {}, .advertise = {}, .limits = {}});
    EXPECT_TRUE(listening) << (listening ? "" : listening.error());
    server_ = *std::move(listening);
    server_->serve(*api_.service, api_.node, metrics_);
  }
  Api api_;
  gateway::Metrics metrics_{"test"};
  std::unique_ptr<gateway::Gateway> server_;
};

const client::AdminCallOptions kLongTimeoutCall{.timeout = std::chrono::seconds(60), .stop = {}};

TEST_F(AdminSocket, NeedsNoTokenAndGrantsNothingToNetworkClients) {
  const TestFolder folder;
  auto socket = gateway::AdminSocket::listen(folder.path(), *server_);
  ASSERT_TRUE(socket) << socket.error();
  const std::filesystem::path file = folder.path() + "/admin.sock";
  EXPECT_EQ(std::filesystem::status(file).permissions(),
            std::filesystem::perms::owner_read | std::filesystem::perms::owner_write);
  auto admin = client::AdminClient::connect(folder.path());
  ASSERT_TRUE(admin) << admin.error();
  const auto status = admin->status(kLongTimeoutCall);
  ASSERT_TRUE(status) << status.error().message;
  EXPECT_EQ(status->version(), "test");
  api_.node.set_admin_handler(
      [](const node::AdminOperation&) { return node::MembersChanged{base::Position(8)}; });
  v1::RemoveNodeRequest remove;
  remove.set_node_id(3);
  const auto removed = admin->run_operation<v1::RemoveNodeResponse>(remove, kLongTimeoutCall);
  ASSERT_TRUE(std::holds_alternative<client::Done<v1::RemoveNodeResponse>>(removed));
  // Over the network, RemoveNode fails even with a valid token, and GetStatus needs a token.
  const User alice = api_.create_account("alice");
  const auto cluster = v1::ClusterService::NewStub(grpc::CreateChannel(
      "127.0.0.1:" + std::to_string(server_->port()), grpc::InsecureChannelCredentials()));
  grpc::ClientContext remove_context;
  remove_context.AddMetadata("authorization", alice.authorization());
  v1::RemoveNodeResponse remove_response;
  EXPECT_EQ(cluster->RemoveNode(&remove_context, remove, &remove_response).error_code(),
            grpc::StatusCode::PERMISSION_DENIED);
  grpc::ClientContext status_context;
  v1::GetStatusResponse status_response;
  EXPECT_EQ(cluster->GetStatus(&status_context, {}, &status_response).error_code(),
            grpc::StatusCode::UNAUTHENTICATED);
  socket->reset();
  EXPECT_FALSE(std::filesystem::exists(file));
  EXPECT_TRUE(admin->status(kLongTimeoutCall)) << "an open connection lasts as long as the server";
}

TEST_F(AdminSocket, ReplacesStaleSocketButNoOtherFile) {
  const TestFolder folder;
  const std::filesystem::path file = folder.path() + "/admin.sock";
  const auto stale = base::listen_on_unix_socket(folder.path(), "admin.sock");
  ASSERT_TRUE(stale);
  ::close(*stale);  // Leaves the socket file behind, as SIGKILL would.
  EXPECT_EQ(client::AdminClient::connect(folder.path()).error(), ECONNREFUSED);
  {
    const auto socket = gateway::AdminSocket::listen(folder.path(), *server_);
    ASSERT_TRUE(socket) << socket.error();
    EXPECT_TRUE(client::AdminClient::connect(folder.path()));
  }
  EXPECT_EQ(client::AdminClient::connect(folder.path()).error(), ENOENT);
  std::ofstream(file) << "somebody's";
  const auto socket = gateway::AdminSocket::listen(folder.path(), *server_);
  ASSERT_FALSE(socket);
  EXPECT_THAT(socket.error(), HasSubstr("move or delete it"));
  EXPECT_TRUE(std::filesystem::exists(file));
}

TEST_F(AdminSocket, WorksInFolderWithLongPath) {
  const TestFolder folder;
  const std::string deep = folder.path() + "/" + std::string(120, 'd') + "/" + std::string(120, 'e');
  std::filesystem::create_directories(deep);
  const auto socket = gateway::AdminSocket::listen(deep, *server_);
  ASSERT_TRUE(socket) << socket.error();
  auto admin = client::AdminClient::connect(deep);
  ASSERT_TRUE(admin) << admin.error();
  EXPECT_TRUE(admin->status(kLongTimeoutCall));
}

}  // namespace
}  // namespace parley::test
