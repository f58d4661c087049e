// Tests that RequestIdGenerator corrects for a wrong local clock.
#include "client/request_id_generator.h"

#include <gtest/gtest.h>

#include "base/request_id.h"

namespace parley::client {
namespace {

TEST(RequestIdGenerator, UsesServerTimeOnceKnown) {
  std::int64_t now = 1'000'000;
  RequestIdGenerator ids([&now] { return now; });
  EXPECT_EQ(base::parse_request_id(ids.generate())->unix_ms(), 1'000'000);
  ids.set_server_time(5'000'000);
  now += 7;
  EXPECT_EQ(base::parse_request_id(ids.generate())->unix_ms(), 5'000'007);
  EXPECT_NE(ids.generate(), ids.generate());
}

}  // namespace
}  // namespace parley::client
