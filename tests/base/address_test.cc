// Tests parsing and formatting of HOST:PORT addresses, including the error messages for common mistakes.
#include "base/net/address.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace parley::base {
namespace {

using ::testing::HasSubstr;

TEST(Address, ParsesHostAndPort) {
  const auto address = parse_address("node3.example:7701");
  ASSERT_TRUE(address.has_value());
  EXPECT_EQ(address->host, "node3.example");
  EXPECT_EQ(address->port, 7701);
  EXPECT_EQ(to_string(*address), "node3.example:7701");
}

TEST(Address, RequiresBracketsAroundIpv6Host) {
  const auto address = parse_address("[::1]:7700");
  ASSERT_TRUE(address.has_value());
  EXPECT_EQ(address->host, "::1");
  EXPECT_TRUE(address->is_loopback());
  EXPECT_EQ(to_string(*address), "[::1]:7700");
  EXPECT_THAT(parse_address("::1:7700").error(), HasSubstr("an IPv6 host must be in brackets"));
  for (const char* const text : {"[::1]", "[::1]7700", "[fe80::1]"}) {
    EXPECT_THAT(parse_address(text).error(), HasSubstr("the port is missing")) << text;
  }
}

TEST(Address, RejectsUrlSchemeWithHint) {
  const auto address = parse_address("http://localhost:8080/");
  ASSERT_FALSE(address.has_value());
  EXPECT_THAT(address.error(), HasSubstr("\"localhost:8080\""));
  EXPECT_THAT(parse_address("http://localhost").error(), HasSubstr("\"localhost:PORT\""));
}

TEST(Address, RejectsMalformedAddresses) {
  for (const std::string text :
       {"", "host", ":1", "host:", "host:0", "host:65536", "host:-1", "host:1x", "a b:1", "a,b:1"}) {
    EXPECT_FALSE(parse_address(text).has_value()) << text;
  }
  EXPECT_TRUE(parse_address("host:0", true).has_value());
}

TEST(Address, ErrorNamesTheWrongSeparator) {
  EXPECT_THAT(parse_address("127.0.0.1:1;127.0.0.1:2").error(), HasSubstr("with commas, not semicolons"));
  EXPECT_THAT(parse_address("127.0.0.1:7700:").error(), HasSubstr("too many colons"));
}

TEST(Address, ErrorNamesStraySpaceOrEqualsSign) {
  EXPECT_EQ(parse_address(" 127.0.0.1:7700").error(),
            "an address must not contain spaces: \" 127.0.0.1:7700\"");
  EXPECT_EQ(parse_address("127.0.0.1 :7700").error(),
            "an address must not contain spaces: \"127.0.0.1 :7700\"");
  EXPECT_EQ(parse_address("127.0.0.1: 7700").error(),
            "an address must not contain spaces: \"127.0.0.1: 7700\"");
  EXPECT_THAT(parse_address("1=127.0.0.1:7700").error(), HasSubstr("a host must not contain \"=\""));
}

TEST(Address, RecognizesLoopbackHosts) {
  EXPECT_TRUE((Address{"127.0.0.9", 1}).is_loopback());
  EXPECT_TRUE((Address{"localhost", 1}).is_loopback());
  EXPECT_TRUE((Address{"LocalHost", 1}).is_loopback());
  EXPECT_TRUE((Address{"0:0:0:0:0:0:0:1", 1}).is_loopback());
  EXPECT_FALSE((Address{"::", 1}).is_loopback());
  EXPECT_FALSE((Address{"192.0.2.1", 1}).is_loopback());
  EXPECT_TRUE((Address{"127.1", 1}).is_loopback());
}

TEST(Address, HostNameThatBeginsWith127IsNotLoopback) {
  for (const char* const host : {"127.example.org", "127.0.0.1.example.org", "127.0.0.256", "127."}) {
    EXPECT_FALSE((Address{host, 1}).is_loopback()) << host;
  }
}

}  // namespace
}  // namespace parley::base
