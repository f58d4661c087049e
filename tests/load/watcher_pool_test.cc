// Tests WatcherPool against a frozen node: the kernel accepts connections, but nothing ever responds.
#include "load/watcher_pool.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "tests/support/wait_until.h"

namespace parley::load {
namespace {

using boost::asio::ip::tcp;

TEST(WatcherPool, DropsSilentNodeAndReportsTheSilence) {
  boost::asio::io_context loop;
  const tcp::acceptor frozen(loop, tcp::endpoint(boost::asio::ip::address_v4::loopback(), 0));
  const WatcherPool watchers({.servers = {{.host = "127.0.0.1", .port = frozen.local_endpoint().port()}},
                              .accounts = {{.name = "ann", .token = "a"}},
                              .streams = 2,
                              .silence_limit = std::chrono::milliseconds(100)});
  EXPECT_TRUE(testing::wait_until([&] { return watchers.stats().lost >= 4; })) << "each asks again";
  EXPECT_THAT(watchers.stats().last_loss_reason, ::testing::HasSubstr("silent for 0.1 s"));
  EXPECT_EQ(watchers.stats().served, 0U);
}

}  // namespace
}  // namespace parley::load
