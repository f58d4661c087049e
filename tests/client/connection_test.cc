// Tests the conversion of deadlines for gRPC, and that a Connection follows changes of its host's address.
#include "client/connection.h"

#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>
#include <gtest/gtest.h>

#include <atomic>
#include <memory>

namespace parley::client {
namespace {

// A wall-clock deadline would move whenever the wall clock jumps, possibly by days.
TEST(Connection, DeadlinesUseMonotonicClock) {
  constexpr std::chrono::hours kHour{1};
  const gpr_timespec deadline = to_grpc_deadline(std::chrono::steady_clock::now() + kHour);
  EXPECT_EQ(deadline.clock_type, GPR_CLOCK_MONOTONIC);
  const gpr_timespec remaining = gpr_time_sub(deadline, gpr_now(GPR_CLOCK_MONOTONIC));
  EXPECT_LE(remaining.tv_sec, std::chrono::seconds(kHour).count());
  EXPECT_GT(remaining.tv_sec, std::chrono::seconds(kHour).count() / 2);
}

TEST(Connection, PastDeadlineStaysInThePast) {
  const gpr_timespec deadline = to_grpc_deadline(std::chrono::steady_clock::now() - std::chrono::seconds(5));
  EXPECT_LT(gpr_time_cmp(deadline, gpr_now(GPR_CLOCK_MONOTONIC)), 0);
}

TEST(Connection, ReconnectsWhenHostNameResolvesToNewAddress) {
  v1::ClusterService::Service service;
  int port = 0;
  grpc::ServerBuilder builder;
  builder.AddListeningPort("127.0.0.2:0", grpc::InsecureServerCredentials(), &port);
  builder.RegisterService(&service);
  const auto server = builder.BuildAndStart();
  ASSERT_NE(server, nullptr);
  // The flag is shared, because the last background lookup may outlive the test.
  const auto has_moved = std::make_shared<std::atomic<bool>>(false);
  base::HostResolver resolver([has_moved](const std::string&) {
    return base::HostResolver::Addresses{*has_moved ? "127.0.0.2" : "127.0.0.1"};
  });
  const Connection connection({.host = "moving", .port = static_cast<std::uint16_t>(port)}, {}, resolver);
  const auto deadline_in = [](std::chrono::milliseconds wait) {
    return std::chrono::steady_clock::now() + wait;
  };
  EXPECT_NE(connection.connect(deadline_in(std::chrono::seconds(1))), ConnectResult::connected);
  *has_moved = true;
  // Use the stub without calling connect() first, as MajorityProbe does.
  grpc::StatusCode code = grpc::StatusCode::UNAVAILABLE;
  for (const auto end = deadline_in(std::chrono::minutes(1));
       code == grpc::StatusCode::UNAVAILABLE && std::chrono::steady_clock::now() < end;) {
    grpc::ClientContext context;
    v1::GetStatusResponse response;
    code = connection.cluster()->GetStatus(&context, {}, &response).error_code();
  }
  EXPECT_EQ(code, grpc::StatusCode::UNIMPLEMENTED);
  EXPECT_EQ(connection.connect(deadline_in(std::chrono::minutes(1))), ConnectResult::connected);
}

}  // namespace
}  // namespace parley::client
