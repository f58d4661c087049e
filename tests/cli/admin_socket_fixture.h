// A fixture for commands that use the admin socket. It runs a real gateway, service and state machine in the
// test's process, without replication. The test controls the node through `api_.node`.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gateway/admin_socket.h"
#include "gateway/gateway.h"
#include "gateway/monitoring/metrics.h"
#include "tests/cli/cli_runner.h"
#include "tests/service/api.h"

namespace parley::testing {

class AdminSocketFixture : public ::testing::Test {
 protected:
  AdminSocketFixture() {
    auto server =
        gateway::Gateway::listen({.listen = {"127.0.0.1", 0}, .clients = {}, .advertise = {}, .limits = {}});
    EXPECT_TRUE(server);
    server_ = *std::move(server);
    server_->serve(*api_.service, api_.node, metrics_);
    auto admin = gateway::AdminSocket::listen(folder_.path().string(), *server_);
    EXPECT_TRUE(admin);
    admin_ = *std::move(admin);
  }

  // Runs `parley` with `arguments`, followed by --data and the node's data folder.
  [[nodiscard]] CliResult run_as_operator(std::vector<std::string> arguments) const {
    arguments.insert(arguments.end(), {"--data", folder_.path().string()});
    return CliRunner("").run(arguments);
  }

  test::Api api_;
  TempFolder folder_;
  gateway::Metrics metrics_{"test"};
  std::unique_ptr<gateway::Gateway> server_;
  std::unique_ptr<gateway::AdminSocket> admin_;
};

}  // namespace parley::testing
