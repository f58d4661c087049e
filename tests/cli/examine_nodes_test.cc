// Tests which of the members' addresses `parley cluster doctor` probes.
#include "cli/cluster/examine_nodes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <chrono>
#include <cstdint>
#include <string>

#include "base/os/file_descriptor.h"

namespace parley::cli {
namespace {

using ::testing::Contains;
using ::testing::Not;
using ::testing::StartsWith;

// A probe of another machine's loopback address would reach the local node, and mistake it for the other
// member.
TEST(ExamineNodes, DoesNotProbeTheLoopbackClientAddressOfAnotherMachine) {
  // This socket reserves a port, but refuses connections because it does not listen.
  const base::FileDescriptor socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in closed_port{
      .sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
  socklen_t size = sizeof closed_port;
  ASSERT_EQ(::bind(socket.fd(), reinterpret_cast<sockaddr*>(&closed_port), size), 0);
  ASSERT_EQ(::getsockname(socket.fd(), reinterpret_cast<sockaddr*>(&closed_port), &size), 0);

  v1::GetStatusResponse status;
  status.set_node_id(1);
  for (const std::uint32_t id : {1U, 2U}) {
    v1::Node& node = *status.add_nodes();
    node.set_id(id);
    node.set_client_addr("127.0.0.1:" + std::to_string(ntohs(closed_port.sin_port)));
    // A part of this name exceeds 63 characters, so its lookup fails without asking a name server.
    node.set_peer_addr(std::string(64, 'a') + ".invalid:" + std::to_string(id));
  }
  const auto nodes = examine_nodes(status, std::chrono::steady_clock::now() + std::chrono::seconds(5));
  ASSERT_EQ(nodes.size(), 2U);
  EXPECT_THAT(nodes[0].closed_ports, Contains(StartsWith("--client")));
  EXPECT_THAT(nodes[1].closed_ports, Not(Contains(StartsWith("--client"))));
  EXPECT_THAT(nodes[1].closed_ports, Contains(StartsWith("--peer")));
}

}  // namespace
}  // namespace parley::cli
