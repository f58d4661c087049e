// Tests the address rules as a pure function. Nothing here opens a connection.
#include "outbound/address_rules.h"

#include <gtest/gtest.h>

#include <vector>

namespace parley::outbound {
namespace {

TEST(AddressRules, RefuseEveryPrivateOrSpecialRange) {
  for (const char* address : {"0.0.0.0",
                              "10.255.255.255",
                              "100.64.0.1",
                              "127.0.0.1",
                              "169.254.1.1",
                              "172.16.0.0",
                              "172.31.255.255",
                              "192.0.0.8",
                              "192.0.2.1",
                              "192.168.1.1",
                              "198.19.0.1",
                              "224.0.0.1",
                              "255.255.255.255",
                              "::",
                              "::1",
                              "::10.0.0.1",
                              "::ffff:10.0.0.1",
                              "64:ff9b::a00:1",
                              "2001::1",
                              "2001:db8::1",
                              "2002:a00:1::",
                              "fd00::1",
                              "fe80::1%eth0",
                              "ff02::1",
                              "not an address",
                              ""}) {
    EXPECT_FALSE(is_address_permitted(address, {})) << address;
  }
}

TEST(AddressRules, PermitPublicAddressesNextToSpecialRanges) {
  for (const char* address : {"9.255.255.255", "11.0.0.0", "100.128.0.0", "172.15.255.255", "172.32.0.0",
                              "223.255.255.255", "2001:200::1", "2003::1"}) {
    EXPECT_TRUE(is_address_permitted(address, {})) << address;
  }
}

TEST(AddressRules, PermitOnlyThePrivateNetworksThatTheOperatorNames) {
  const std::vector allowed = {*base::IpNetwork::parse("10.1.0.0/16")};
  EXPECT_TRUE(is_address_permitted("10.1.2.3", allowed));
  EXPECT_FALSE(is_address_permitted("10.2.0.1", allowed));
}

}  // namespace
}  // namespace parley::outbound
