// Tests the messages that explain why an address could not be bound.
#include "base/net/listen_address.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>

namespace parley::base {
namespace {

using ::testing::HasSubstr;

TEST(ListenAddress, DescribesBindErrorsInPlainLanguage) {
  EXPECT_THAT(describe_bind_error(EACCES), HasSubstr("ports below 1024 require root"));
  EXPECT_EQ(describe_bind_error(EADDRINUSE), "the address is in use");
  EXPECT_EQ(describe_bind_error(EADDRNOTAVAIL), "this machine has no such address");
}

}  // namespace
}  // namespace parley::base
