// Tests joining through a `--join` address, where the id of the node at that address is not known. It covers
// which addresses a node dials, and how the node learns a peer's id from its Hello. Id 0 stands for an
// unknown id.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "node/membership/address_book.h"
#include "tests/node/support/in_memory_transport.h"
#include "tests/support/wait_until.h"

namespace parley::node {
namespace {

using parley::testing::wait_until;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

raft::Member member_of(std::uint32_t id) { return {base::NodeId(id), base::Incarnation(id)}; }

Hello hello_of(std::uint32_t id, bool is_bootstrapped) {
  Hello hello{.self = member_of(id), .peer_address = "node" + std::to_string(id) + ":7701"};
  if (is_bootstrapped) {
    hello.cluster_id.bytes.fill(1);
  }
  return hello;
}

PeerAddresses peer_at(std::uint32_t id, const std::string& address) { return {base::NodeId(id), {address}}; }

TEST(AddressBook, JoiningNodeDialsJoinAddressesAndBootstrappedPeers) {
  AddressBook book(base::NodeId(4), {}, {"one:7701", "two:7701"});
  EXPECT_THAT(book.peers_to_dial({}, {}, false), ElementsAre(peer_at(0, "one:7701"), peer_at(0, "two:7701")));
  book.on_hello(hello_of(3, true));
  book.on_hello(hello_of(5, false));
  EXPECT_THAT(book.peers_to_dial({}, {}, false),
              ElementsAre(peer_at(3, "node3:7701"), peer_at(0, "one:7701"), peer_at(0, "two:7701")));
  const raft::Configuration members{.voters = {member_of(3)}, .learners = {member_of(4)}};
  EXPECT_THAT(book.peers_to_dial(members, member_of(3), true),
              ElementsAre(peer_at(3, "node3:7701"), peer_at(0, "one:7701"), peer_at(0, "two:7701")))
      << "a node without state knows no other addresses";
  book.on_announced({{.node = base::NodeId(3), .peer_address = "node3:7701"}});
  EXPECT_THAT(book.peers_to_dial(members, member_of(3), true), ElementsAre(peer_at(3, "node3:7701")));
}

TEST(AddressBook, LeaderlessMemberDialsJoinAddressAndUsesRelayedAddresses) {
  const raft::Configuration members{.voters = {member_of(1), member_of(2), member_of(3)}};
  AddressBook book(base::NodeId(2), {}, {"node1:7701"});
  book.on_announced({{.node = base::NodeId(1), .peer_address = "old1:7701"},
                     {.node = base::NodeId(3), .peer_address = "old3:7701"}});
  EXPECT_THAT(book.peers_to_dial(members, {}, true),
              ElementsAre(peer_at(1, "old1:7701"), peer_at(3, "old3:7701"), peer_at(0, "node1:7701")));

  AddressBook first(base::NodeId(1), {});
  for (const std::uint32_t id : {2U, 3U, 8U}) {
    first.on_hello(hello_of(id, true));
  }
  const auto relayed =
      first.addresses_to_relay({{base::NodeId(3), member_of(3)}, {base::NodeId(8), member_of(8)}}, members);
  EXPECT_THAT(relayed, ElementsAre(ListedNode{base::NodeId(3), "node3:7701"})) << "connected members only";
  book.on_relayed(relayed, members);
  EXPECT_THAT(book.peers_to_dial(members, {}, true)[1].addresses, ElementsAre("node3:7701", "old3:7701"));

  book.on_relayed({{base::NodeId(8), "node8:7701"}}, members);
  EXPECT_EQ(book.peer_address(base::NodeId(8)), "");
  book.on_announced({{.node = base::NodeId(3), .peer_address = "newest3:7701"}});
  EXPECT_EQ(book.peer_address(base::NodeId(3)), "newest3:7701");
}

// Members may have been added while this node was offline, and one of them may be the only possible leader.
TEST(AddressBook, LeaderlessNodeAlsoDialsBootstrappedNonMembers) {
  AddressBook book(base::NodeId(1), {});
  const raft::Configuration members{.voters = {member_of(1), member_of(2)}};
  book.on_hello(hello_of(2, true));
  book.on_hello(hello_of(7, true));
  book.on_hello(hello_of(8, false));
  EXPECT_THAT(book.peers_to_dial(members, {}, true),
              ElementsAre(peer_at(2, "node2:7701"), peer_at(7, "node7:7701")));
  EXPECT_THAT(book.peers_to_dial(members, member_of(2), true), ElementsAre(peer_at(2, "node2:7701")));
  EXPECT_THAT(book.peers_to_dial(members, member_of(7), true),
              ElementsAre(peer_at(2, "node2:7701"), peer_at(7, "node7:7701")));
}

// Records the links that come up and the peers that refuse this node, and counts the messages from each peer.
// It can also reject all Hellos.
class RecordingPeerHandler : public PeerHandler {
 public:
  std::expected<void, std::string> on_hello(const Hello&) override {
    const std::scoped_lock lock(mutex_);
    return refuses_ ? std::expected<void, std::string>(std::unexpected("not now"))
                    : std::expected<void, std::string>();
  }
  void on_refused(base::NodeId peer, const std::string&) override {
    const std::scoped_lock lock(mutex_);
    refused_by_.push_back(peer.value());
  }
  void on_messages(const PeerIdentity& from, std::vector<PeerMessage> messages) override {
    const std::scoped_lock lock(mutex_);
    messages_[from.member.id.value()] += messages.size();
  }
  void on_link_up(const PeerIdentity& peer) override {
    const std::scoped_lock lock(mutex_);
    links_up_.push_back(peer.member.id.value());
  }
  void on_link_down(const raft::Member&, LinkLoss) override {}

  void refuse(bool refuses) {
    const std::scoped_lock lock(mutex_);
    refuses_ = refuses;
  }
  std::vector<std::uint32_t> links_up() {
    const std::scoped_lock lock(mutex_);
    return links_up_;
  }
  std::vector<std::uint32_t> refused_by() {
    const std::scoped_lock lock(mutex_);
    return refused_by_;
  }
  std::size_t messages_from(std::uint32_t id) {
    const std::scoped_lock lock(mutex_);
    return messages_[id];
  }

 private:
  std::mutex mutex_;
  bool refuses_ = false;
  std::vector<std::uint32_t> links_up_;
  std::vector<std::uint32_t> refused_by_;
  std::map<std::uint32_t, std::size_t> messages_;
};

TEST(InMemoryTransport, IdentifiesPeerAtJoinAddressByItsHello) {
  InMemoryNetwork network;
  RecordingPeerHandler member_handler;
  RecordingPeerHandler joiner_handler;
  member_handler.refuse(true);
  InMemoryTransport member_transport(network, "two:7701");
  InMemoryTransport joiner_transport(network, "four:7701");
  member_transport.start(hello_of(2, true), member_handler);
  joiner_transport.start(hello_of(4, false), joiner_handler);
  joiner_transport.set_peers({peer_at(0, "two:7701")});
  ASSERT_TRUE(wait_until([&] { return !joiner_handler.refused_by().empty(); }));
  EXPECT_EQ(joiner_handler.refused_by().front(), 0U) << "the peer has not identified itself";
  EXPECT_THAT(joiner_handler.links_up(), IsEmpty());
  member_handler.refuse(false);
  ASSERT_TRUE(wait_until([&] { return !joiner_handler.links_up().empty(); }));
  joiner_transport.set_peers({peer_at(0, "two:7701"), peer_at(2, "elsewhere:7701")});
  joiner_transport.set_peers({peer_at(2, "elsewhere:7701")});
  EXPECT_TRUE(joiner_transport.send(base::NodeId(2), ForwardReply{.forward_id = 1}));
  EXPECT_TRUE(wait_until([&] { return member_handler.messages_from(4) == 1; }));
  EXPECT_THAT(joiner_handler.links_up(), ElementsAre(2))
      << "the link is the same, and is now known by its node id";
  joiner_transport.set_peers({});
  EXPECT_FALSE(joiner_transport.send(base::NodeId(2), ForwardReply{.forward_id = 2}));
}

}  // namespace
}  // namespace parley::node
