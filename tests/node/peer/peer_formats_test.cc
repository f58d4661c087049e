// A peer's Hello shows which state formats the peer supports, and so which kinds of message this node may
// send to the peer. These tests check which Hello takes effect when a peer has sent more than one.
#include "node/peer/peer_formats.h"

#include <gtest/gtest.h>

namespace parley::node {
namespace {

constexpr base::NodeId kFormatsPeer(2);

Hello hello_of_process(std::uint64_t process_run_id, bool has_cluster_id) {
  Hello hello{.self = {kFormatsPeer, base::Incarnation(1)},
              .process_run_id = process_run_id,
              .newest_command = chat::kNewestCommand};
  hello.cluster_id.bytes.fill(has_cluster_id ? 9 : 0);
  return hello;
}

TEST(PeerFormats, EarlierHelloOfTheSameProcessIsIgnored) {
  PeerFormats formats;
  formats.on_hello(hello_of_process(11, /*has_cluster_id=*/true));
  formats.on_hello(hello_of_process(11, /*has_cluster_id=*/false));
  EXPECT_TRUE(formats.peers_supporting(chat::StateFormat::v3_files).contains(kFormatsPeer));
}

TEST(PeerFormats, NewProcessWithoutAClusterIdIsUnknown) {
  PeerFormats formats;
  formats.on_hello(hello_of_process(11, /*has_cluster_id=*/true));
  formats.on_hello(hello_of_process(13, /*has_cluster_id=*/false));
  EXPECT_EQ(formats.supports(kFormatsPeer, chat::StateFormat::v3_files), std::nullopt);
}

}  // namespace
}  // namespace parley::node
