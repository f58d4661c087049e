// Tests HostResolver's background lookups and its cache, and the gRPC targets built from its results.
#include "base/net/host_resolver.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <memory>
#include <string>
#include <thread>

namespace parley::base {
namespace {

using Addresses = HostFinder::Addresses;
using Missing = HostFinder::Missing;

HostFinder::Time in(std::chrono::milliseconds wait) { return std::chrono::steady_clock::now() + wait; }
HostFinder::Time at_last() { return in(std::chrono::minutes(1)); }

TEST(HostResolver, ReturnsNumericAddressesAtOnceAndResolvesNames) {
  HostFinder hosts;
  for (const std::string address : {"127.0.0.1", "::1", "fe80::1%lo", "192.0.2.1"}) {
    EXPECT_EQ(hosts.find(address), Addresses{address});
  }
  const auto local = hosts.find("localhost", at_last());
  ASSERT_TRUE(local);
  EXPECT_THAT(*local, testing::Each(testing::AnyOf("127.0.0.1", "::1")));
  EXPECT_EQ(hosts.find("no..host", at_last()), std::unexpected(Missing::no_such_host));
}

TEST(HostResolver, SlowLookupDoesNotDelayOtherNames) {
  std::promise<void> answer;
  HostFinder hosts([answered = answer.get_future().share()](const std::string& host) {
    if (host == "slow") {
      answered.wait();
    }
    return Addresses{"192.0.2.1"};
  });
  EXPECT_EQ(hosts.find("slow", in(std::chrono::milliseconds(1))), std::unexpected(Missing::not_yet_found));
  EXPECT_EQ(hosts.find("quick", at_last()), Addresses{"192.0.2.1"});
  answer.set_value();
  EXPECT_EQ(hosts.find("slow", at_last()), Addresses{"192.0.2.1"});
}

TEST(HostResolver, FollowsAddressChangeAndKeepsCacheWhenLookupFails) {
  // The counter is shared, because the last background lookup may outlive the test.
  const auto looks = std::make_shared<std::atomic<int>>(0);
  HostFinder hosts([looks](const std::string&) {
    const int look = ++*looks;
    return look == 1 ? Addresses{"192.0.2.1"} : look == 2 ? Addresses{} : Addresses{"192.0.2.2"};
  });
  EXPECT_EQ(hosts.find("moving", at_last()), Addresses{"192.0.2.1"});
  while (hosts.find("moving") == Addresses{"192.0.2.1"}) {
    std::this_thread::yield();
  }
  EXPECT_GE(*looks, 3);
  EXPECT_EQ(hosts.find("moving"), Addresses{"192.0.2.2"});
}

TEST(HostResolver, GrpcTargetListsNumericAddresses) {
  EXPECT_EQ(grpc_target({"192.0.2.1", "192.0.2.2"}, 7700), "ipv4:192.0.2.1:7700,192.0.2.2:7700");
  EXPECT_EQ(grpc_target({"::1", "127.0.0.1"}, 7700), "ipv6:%5B::1%5D:7700,%5B::ffff:127.0.0.1%5D:7700");
  EXPECT_EQ(grpc_target({"fe80::1%eth0"}, 1), "ipv6:%5Bfe80::1%25eth0%5D:1");
}

}  // namespace
}  // namespace parley::base
