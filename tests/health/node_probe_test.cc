// Tests what the health checks conclude from the addresses that a node has announced.
#include "health/node_probe.h"

#include <gtest/gtest.h>

namespace parley::health {
namespace {

TEST(NodeAddresses, PlaintextStaysLocalIfAllAddressesAreLoopback) {
  const NodeAddresses addresses{"127.0.0.1:7700", "127.0.0.1:7701", "localhost:8080"};
  EXPECT_TRUE(addresses.is_plaintext_local(/*is_loopback_only=*/false));
}

TEST(NodeAddresses, AnHttpsProxyKeepsPlaintextLocalOnlyIfNoOtherMachineCanReachTheNode) {
  NodeAddresses addresses{"127.0.0.1:7700", "127.0.0.1:7701", "https://chat.example.org"};
  EXPECT_TRUE(addresses.is_plaintext_local(/*is_loopback_only=*/true));
  EXPECT_FALSE(addresses.is_plaintext_local(/*is_loopback_only=*/false));
  addresses.peer = "192.0.2.1:7701";
  EXPECT_FALSE(addresses.is_plaintext_local(/*is_loopback_only=*/true));
}

}  // namespace
}  // namespace parley::health
