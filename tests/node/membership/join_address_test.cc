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

Hello hello_of(std::uint32_t id, bool has_state) {
  Hello hello{.self = member_of(id), .peer_address = "node" + std::to_string(id) + ":7701"};
  if (has_state) {
    hello.cluster_id.bytes.fill(1);
  }
  return hello;
}

PeerAddresses at(std::uint32_t id, const std::string& address) { return {base::NodeId(id), {address}}; }

TEST(AddressBook, JoiningNodeDialsJoinAddressesAndBootstrappedPeers) {
  AddressBook book(base::NodeId(4), {}, {"one:7701", "two:7701"});
  EXPECT_THAT(book.peers({}, {}, false), ElementsAre(at(0, "one:7701"), at(0, "two:7701")));
  book.heard(hello_of(3, true));
  book.heard(hello_of(5, false));
  EXPECT_THAT(book.peers({}, {}, false),
              ElementsAre(at(3, "node3:7701"), at(0, "one:7701"), at(0, "two:7701")));
  const raft::Configuration members{.voters = {member_of(3)}, .learners = {member_of(4)}};
  EXPECT_THAT(book.peers(members, member_of(3), true),
              ElementsAre(at(3, "node3:7701"), at(0, "one:7701"), at(0, "two:7701")))
      << "until it has the state it knows nobody else";
  book.logged({{.node = base::NodeId(3), .peer_address = "node3:7701"}});
  EXPECT_THAT(book.peers(members, member_of(3), true), ElementsAre(at(3, "node3:7701")));
}

TEST(AddressBook, LeaderlessMemberDialsJoinAddressAndUsesRelayedAddresses) {
  const raft::Configuration members{.voters = {member_of(1), member_of(2), member_of(3)}};
  AddressBook book(base::NodeId(2), {}, {"node1:7701"});
  book.logged({{.node = base::NodeId(1), .peer_address = "old1:7701"},
               {.node = base::NodeId(3), .peer_address = "old3:7701"}});
  EXPECT_THAT(book.peers(members, {}, true),
              ElementsAre(at(1, "old1:7701"), at(3, "old3:7701"), at(0, "node1:7701")));

  AddressBook first(base::NodeId(1), {});
  for (const std::uint32_t id : {2U, 3U, 8U}) {
    first.heard(hello_of(id, true));
  }
  const auto relayed =
      first.to_relay({{base::NodeId(3), member_of(3)}, {base::NodeId(8), member_of(8)}}, members);
  EXPECT_THAT(relayed, ElementsAre(ListedNode{base::NodeId(3), "node3:7701"})) << "connected members only";
  book.relayed(relayed, members);
  EXPECT_THAT(book.peers(members, {}, true)[1].addresses, ElementsAre("node3:7701", "old3:7701"));

  book.relayed({{base::NodeId(8), "node8:7701"}}, members);
  EXPECT_EQ(book.peer_address(base::NodeId(8)), "");
  book.logged({{.node = base::NodeId(3), .peer_address = "newest3:7701"}});
  EXPECT_EQ(book.peer_address(base::NodeId(3)), "newest3:7701");
}

// Members may have been added while this node was offline, and one of them may be the only possible leader.
TEST(AddressBook, LeaderlessNodeAlsoDialsBootstrappedNonMembers) {
  AddressBook book(base::NodeId(1), {});
  const raft::Configuration members{.voters = {member_of(1), member_of(2)}};
  book.heard(hello_of(2, true));
  book.heard(hello_of(7, true));
  book.heard(hello_of(8, false));
  EXPECT_THAT(book.peers(members, {}, true), ElementsAre(at(2, "node2:7701"), at(7, "node7:7701")));
  EXPECT_THAT(book.peers(members, member_of(2), true), ElementsAre(at(2, "node2:7701")));
  EXPECT_THAT(book.peers(members, member_of(7), true), ElementsAre(at(2, "node2:7701"), at(7, "node7:7701")));
}

// Records what a transport reports, and can reject all Hellos.
class Listener : public PeerHandler {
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
  void on_messages(const Speaker& from, std::vector<PeerMessage> messages) override {
    const std::scoped_lock lock(mutex_);
    messages_[from.member.id.value()] += messages.size();
  }
  void on_link_up(const Speaker& peer) override {
    const std::scoped_lock lock(mutex_);
    ups_.push_back(peer.member.id.value());
  }
  void on_link_down(const raft::Member&, LinkLoss) override {}

  void refuse(bool refuses) {
    const std::scoped_lock lock(mutex_);
    refuses_ = refuses;
  }
  std::vector<std::uint32_t> ups() {
    const std::scoped_lock lock(mutex_);
    return ups_;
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
  std::vector<std::uint32_t> ups_;
  std::vector<std::uint32_t> refused_by_;
  std::map<std::uint32_t, std::size_t> messages_;
};

TEST(InMemoryTransport, IdentifiesPeerAtJoinAddressByItsHello) {
  InMemoryNetwork network;
  Listener old_one;
  Listener new_one;
  old_one.refuse(true);
  InMemoryTransport there(network, "two:7701");
  InMemoryTransport here(network, "four:7701");
  there.start(hello_of(2, true), old_one);
  here.start(hello_of(4, false), new_one);
  here.set_peers({at(0, "two:7701")});
  ASSERT_TRUE(wait_until([&] { return !new_one.refused_by().empty(); }));
  EXPECT_EQ(new_one.refused_by().front(), 0U) << "nobody has said who it is";
  EXPECT_THAT(new_one.ups(), IsEmpty());
  old_one.refuse(false);
  ASSERT_TRUE(wait_until([&] { return !new_one.ups().empty(); }));
  here.set_peers({at(0, "two:7701"), at(2, "elsewhere:7701")});
  here.set_peers({at(2, "elsewhere:7701")});
  EXPECT_TRUE(here.send(base::NodeId(2), ForwardReply{.forward_id = 1}));
  EXPECT_TRUE(wait_until([&] { return old_one.messages_from(4) == 1; }));
  EXPECT_THAT(new_one.ups(), ElementsAre(2)) << "it is the same link, by its id";
  here.set_peers({});
  EXPECT_FALSE(here.send(base::NodeId(2), ForwardReply{.forward_id = 2}));
}

}  // namespace
}  // namespace parley::node
