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

using Addresses = HostResolver::Addresses;
using ResolveError = HostResolver::ResolveError;

HostResolver::Time deadline_in(std::chrono::milliseconds wait) {
  return std::chrono::steady_clock::now() + wait;
}
HostResolver::Time generous_deadline() { return deadline_in(std::chrono::minutes(1)); }

TEST(HostResolver, ReturnsNumericAddressesAtOnceAndResolvesNames) {
  HostResolver resolver;
  for (const std::string address : {"127.0.0.1", "::1", "fe80::1%lo", "192.0.2.1"}) {
    EXPECT_EQ(resolver.resolve(address), Addresses{address});
  }
  const auto local = resolver.resolve("localhost", generous_deadline());
  ASSERT_TRUE(local);
  EXPECT_THAT(*local, ::testing::Each(::testing::AnyOf("127.0.0.1", "::1")));
  EXPECT_EQ(resolver.resolve("no..host", generous_deadline()), std::unexpected(ResolveError::no_such_host));
}

TEST(HostResolver, SlowLookupDoesNotDelayOtherNames) {
  std::promise<void> release;
  HostResolver resolver([released = release.get_future().share()](const std::string& host) {
    if (host == "slow") {
      released.wait();
    }
    return Addresses{"192.0.2.1"};
  });
  EXPECT_EQ(resolver.resolve("slow", deadline_in(std::chrono::milliseconds(1))),
            std::unexpected(ResolveError::lookup_pending));
  EXPECT_EQ(resolver.resolve("quick", generous_deadline()), Addresses{"192.0.2.1"});
  release.set_value();
  EXPECT_EQ(resolver.resolve("slow", generous_deadline()), Addresses{"192.0.2.1"});
}

TEST(HostResolver, FollowsAddressChangeAndKeepsCacheWhenLookupFails) {
  // The counter is shared, because the last background lookup may outlive the test.
  const auto lookup_count = std::make_shared<std::atomic<int>>(0);
  HostResolver resolver([lookup_count](const std::string&) {
    const int lookup = ++*lookup_count;
    return lookup == 1 ? Addresses{"192.0.2.1"} : lookup == 2 ? Addresses{} : Addresses{"192.0.2.2"};
  });
  EXPECT_EQ(resolver.resolve("moving", generous_deadline()), Addresses{"192.0.2.1"});
  while (resolver.resolve("moving") == Addresses{"192.0.2.1"}) {
    std::this_thread::yield();
  }
  EXPECT_GE(*lookup_count, 3);
  EXPECT_EQ(resolver.resolve("moving"), Addresses{"192.0.2.2"});
}

TEST(HostResolver, GrpcTargetListsNumericAddresses) {
  EXPECT_EQ(grpc_target({"192.0.2.1", "192.0.2.2"}, 7700), "ipv4:192.0.2.1:7700,192.0.2.2:7700");
  EXPECT_EQ(grpc_target({"::1", "127.0.0.1"}, 7700), "ipv6:%5B::1%5D:7700,%5B::ffff:127.0.0.1%5D:7700");
  EXPECT_EQ(grpc_target({"fe80::1%eth0"}, 1), "ipv6:%5Bfe80::1%25eth0%5D:1");
}

}  // namespace
}  // namespace parley::base
