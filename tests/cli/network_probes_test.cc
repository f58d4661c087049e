// Tests how `parley setup` finds the default route in the kernel's routing table.
#include "cli/setup/network_probes.h"

#include <gtest/gtest.h>

#include <sstream>
#include <string>

namespace parley::cli::setup {
namespace {

std::string default_interface_among(const std::string& routes) {
  std::istringstream table(
      "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n" + routes);
  return find_default_route_interface(table);
}

TEST(DefaultRoute, IsNotConfusedWithVpnRouteForHalfOfAllAddresses) {
  EXPECT_EQ(default_interface_among("tun0\t00000000\t0100080A\t0003\t0\t0\t0\t00000080\t0\t0\t0\n"
                                    "eth0\t00000000\t010200C0\t0003\t0\t0\t100\t00000000\t0\t0\t0\n"
                                    "tun0\t00000080\t0100080A\t0003\t0\t0\t0\t00000080\t0\t0\t0\n"),
            "eth0");
}

TEST(DefaultRoute, IsMissingIfOnlyTheLocalNetworkIsRouted) {
  EXPECT_EQ(default_interface_among("eth0\t000200C0\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0\n"), "");
}

}  // namespace
}  // namespace parley::cli::setup
