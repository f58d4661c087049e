// Tests the bootstrap of a cluster and the admission of peers (docs/protocol.md, rule 1; tests/scenarios.md,
// J1). A cluster is never bootstrapped twice, and a node that has lost its log is not admitted as its old
// incarnation.
#include "node/membership/bootstrapper.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/membership/address_book.h"
#include "node/membership/peer_admission.h"
#include "tests/node/support/fake_log.h"

namespace parley::node::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::vector<ListedNode> list() {
  return {{base::NodeId(1), "a:1"}, {base::NodeId(2), "b:1"}, {base::NodeId(3), "c:1"}};
}

base::ClusterId cluster(std::uint8_t byte) {
  base::ClusterId id;
  id.bytes.fill(byte);
  return id;
}

BootstrapSecrets secrets() { return {.cluster_id = cluster(7), .state_seed = std::string(32, 's')}; }

Hello hello(const raft::Member& from, std::vector<ListedNode> cluster_list = list()) {
  return {.cluster_id = {}, .self = from, .peer_address = "x:1", .cluster_list = std::move(cluster_list)};
}

Hello bootstrapped_hello(const raft::Member& from, std::uint8_t cluster_byte = 7) {
  Hello result = hello(from);
  result.cluster_id = cluster(cluster_byte);
  return result;
}

raft::BootstrapRecord bootstrap_record(const std::vector<raft::Member>& voters) {
  raft::BootstrapRecord result{
      .configuration = {}, .cluster_id = cluster(7), .state_seed = std::string(32, 's')};
  result.configuration.voters = voters;
  return result;
}

TEST(Bootstrap, WaitsUntilEveryFormerMemberHasReportedAnEmptyLog) {
  Bootstrapper bootstrapper(member(1), {list().front()}, std::nullopt, {base::NodeId(2), base::NodeId(3)});
  bootstrapper.on_hello(hello(member(2), {}));
  EXPECT_FALSE(bootstrapper.try_bootstrap(secrets()));
  EXPECT_THAT(bootstrapper.problem(), HasSubstr("waiting for node 3"));
  bootstrapper.on_hello(hello(member(3), {}));
  const auto record = bootstrapper.try_bootstrap(secrets());
  ASSERT_TRUE(record);
  EXPECT_THAT(record->configuration.voters, ElementsAre(member(1)));
}

TEST(Bootstrap, WaitsUntilEveryListedNodeHasReportedAnEmptyLog) {
  Bootstrapper bootstrapper(member(1), list(), std::nullopt);
  EXPECT_FALSE(bootstrapper.try_bootstrap(secrets()));
  EXPECT_THAT(bootstrapper.problem(), HasSubstr("nodes 2, 3"));
  bootstrapper.on_hello(hello(member(2)));
  EXPECT_FALSE(bootstrapper.try_bootstrap(secrets()));
  EXPECT_THAT(bootstrapper.problem(), HasSubstr("node 3"));
  bootstrapper.on_hello(hello(member(3)));
  const auto record = bootstrapper.try_bootstrap(secrets());
  ASSERT_TRUE(record);
  EXPECT_THAT(record->configuration.voters, ElementsAre(member(1), member(2), member(3)));
  EXPECT_FALSE(bootstrapper.try_bootstrap(secrets())) << "once";
}

TEST(Bootstrap, SingleNodeDoesNotBootstrapIfBootstrappedPeerContactsIt) {
  const std::vector<ListedNode> alone = {{base::NodeId(1), "a:1"}};
  EXPECT_TRUE(Bootstrapper(member(1), alone, std::nullopt).try_bootstrap(secrets()));
  Bootstrapper wiped(member(1), alone, std::nullopt);
  wiped.on_hello(bootstrapped_hello(member(2)));
  EXPECT_FALSE(wiped.try_bootstrap(secrets()));
  EXPECT_THAT(wiped.problem(), HasSubstr("but node 2 does"));
}

TEST(Bootstrap, OnlyLowestIdBootstraps) {
  Bootstrapper bootstrapper(member(2), list(), std::nullopt);
  bootstrapper.on_hello(hello(member(1)));
  bootstrapper.on_hello(hello(member(3)));
  EXPECT_FALSE(bootstrapper.try_bootstrap(secrets()));
}

TEST(Bootstrap, ForgetsHelloOfDisconnectedPeer) {
  Bootstrapper bootstrapper(member(1), list(), std::nullopt);
  bootstrapper.on_hello(hello(member(2)));
  bootstrapper.on_link_down(member(2));
  bootstrapper.on_hello(hello(member(3)));
  EXPECT_FALSE(bootstrapper.try_bootstrap(secrets()));
}

TEST(Bootstrap, IgnoresLateDisconnectOfEarlierIncarnation) {
  Bootstrapper bootstrapper(member(1), list(), std::nullopt);
  bootstrapper.on_hello(hello(member(2, 22)));
  bootstrapper.on_link_down(member(2, 21));
  bootstrapper.on_hello(hello(member(3)));
  const auto record = bootstrapper.try_bootstrap(secrets());
  ASSERT_TRUE(record);
  EXPECT_EQ(record->configuration.voters[1], member(2, 22));
}

TEST(Bootstrap, FloodOfHellosIsBoundedAndDoesNotBlockListedPeers) {
  Bootstrapper bootstrapper(member(1), list(), std::nullopt);
  for (std::uint32_t id = 10; id < 10'000; ++id) {
    bootstrapper.on_hello(hello(member(id)));
  }
  EXPECT_LE(bootstrapper.empty_peer_count(), 64U);
  bootstrapper.on_hello(hello(member(2)));
  bootstrapper.on_hello(hello(member(3)));
  EXPECT_TRUE(bootstrapper.try_bootstrap(secrets()));
}

TEST(AddressBook, FloodOfHellosIsBoundedAndDoesNotEvictListedPeers) {
  AddressBook book(base::NodeId(1), list());
  Hello moved = hello(member(2));
  moved.peer_address = "moved:1";
  book.on_hello(moved);
  raft::Configuration configuration;
  for (std::uint32_t id = 10; id < 2'000; ++id) {
    book.on_hello(bootstrapped_hello(member(id)));
    configuration.learners.push_back(member(id));
  }
  EXPECT_LE(book.peers_to_dial(configuration, {}, true).size(), 64U);
  EXPECT_EQ(book.peer_address(base::NodeId(2)), "moved:1");
  EXPECT_EQ(book.peer_address(base::NodeId(1'999)), "x:1") << "the newest address is kept";
}

TEST(Bootstrap, DifferentClusterListsPreventBootstrap) {
  Bootstrapper bootstrapper(member(1), list(), std::nullopt);
  auto other = list();
  other[2].peer_address = "elsewhere:1";
  bootstrapper.on_hello(hello(member(2)));
  bootstrapper.on_hello(hello(member(3), other));
  EXPECT_FALSE(bootstrapper.try_bootstrap(secrets()));
}

// J1: node 1 is wiped and restarted with the same options. The node with the lowest id normally bootstraps
// the cluster, but node 1 must not do so a second time.
TEST(Bootstrap, J1NeverBootstrapsAfterHelloFromBootstrappedPeer) {
  Bootstrapper bootstrapper(member(1, 99), list(), std::nullopt);
  bootstrapper.on_hello(bootstrapped_hello(member(2)));
  bootstrapper.on_hello(hello(member(3)));
  EXPECT_FALSE(bootstrapper.try_bootstrap(secrets()));
  // The node must still not bootstrap if node 2 later reports an empty log under a new incarnation.
  bootstrapper.on_hello(hello(member(2, 55)));
  EXPECT_FALSE(bootstrapper.try_bootstrap(secrets()));
  EXPECT_THAT(bootstrapper.problem(), HasSubstr("but node 2 does"));
}

TEST(Bootstrap, OffersEntryOneOnlyAfterStoringIt) {
  Bootstrapper bootstrapper(member(1), list(), std::nullopt);
  bootstrapper.on_hello(hello(member(2)));
  bootstrapper.on_hello(hello(member(3)));
  const auto record = bootstrapper.try_bootstrap(secrets());
  ASSERT_TRUE(record);
  EXPECT_THAT(bootstrapper.take_offers(), IsEmpty());
  bootstrapper.on_stored(*record);
  EXPECT_THAT(bootstrapper.take_offers(), ElementsAre(member(2), member(3)));
  EXPECT_THAT(bootstrapper.take_offers(), IsEmpty());
}

TEST(Bootstrap, RepeatsOfferThatCouldNotBeSent) {
  Bootstrapper bootstrapper(member(1), list(), std::nullopt);
  bootstrapper.on_hello(hello(member(2)));
  bootstrapper.on_hello(hello(member(3)));
  const auto record = bootstrapper.try_bootstrap(secrets());
  ASSERT_TRUE(record);
  bootstrapper.on_stored(*record);
  ASSERT_THAT(bootstrapper.take_offers(), ElementsAre(member(2), member(3)));
  bootstrapper.requeue_offer(member(3));
  bootstrapper.on_hello(hello(member(3)));
  EXPECT_THAT(bootstrapper.take_offers(), ElementsAre(member(3))) << "once";
}

// J1: node 1 is wiped after node 2 has stored entry 1. Node 2 must then offer entry 1 to node 3.
TEST(Bootstrap, J1AnyNodeWithEntryOneOffersIt) {
  Bootstrapper holder(member(2), list(), bootstrap_record({member(1), member(2), member(3)}));
  holder.on_hello(hello(member(1, 99)));
  holder.on_hello(hello(member(3)));
  EXPECT_THAT(holder.take_offers(), ElementsAre(member(3))) << "the new incarnation of node 1 gets no offer";
}

TEST(Bootstrap, OnlyNamedIncarnationWithEmptyLogAcceptsOffer) {
  const auto offer = bootstrap_record({member(1), member(2), member(3)});
  EXPECT_TRUE(Bootstrapper(member(3), list(), std::nullopt).accepts_offer(offer));
  EXPECT_FALSE(Bootstrapper(member(3, 99), list(), std::nullopt).accepts_offer(offer))
      << "another incarnation";
  EXPECT_FALSE(Bootstrapper(member(3), list(), offer).accepts_offer(offer)) << "the node already has state";
}

TEST(Bootstrap, RejectsOfferAfterCreatingOwnRecord) {
  Bootstrapper bootstrapper(member(1), list(), std::nullopt);
  bootstrapper.on_hello(hello(member(2)));
  bootstrapper.on_hello(hello(member(3)));
  ASSERT_TRUE(bootstrapper.try_bootstrap(secrets()));
  EXPECT_FALSE(bootstrapper.accepts_offer(bootstrap_record({member(1), member(2)})));
}

TEST(Bootstrap, ListOfOneBootstrapsSingleNodeCluster) {
  Bootstrapper bootstrapper(member(1), {{base::NodeId(1), "a:1"}}, std::nullopt);
  EXPECT_EQ(bootstrapper.problem(), "") << "the node is not waiting for any peer";
  const auto record = bootstrapper.try_bootstrap(secrets());
  ASSERT_TRUE(record);
  EXPECT_THAT(record->configuration.voters, ElementsAre(member(1)));
}

TEST(Bootstrap, EmptyListNeverBootstraps) {
  EXPECT_FALSE(Bootstrapper(member(1), {}, std::nullopt).try_bootstrap(secrets()));
}

raft::Configuration members() {
  raft::Configuration result;
  result.voters = {member(1), member(2), member(3)};
  return result;
}

TEST(PeerAdmission, AdmitsOnlyCurrentIncarnationsOfMembers) {
  const PeerAdmission admission(member(1), list(), cluster(7), members());
  EXPECT_TRUE(admission.check(bootstrapped_hello(member(2))));
  EXPECT_TRUE(admission.check(hello(member(2)))) << "the peer may be waiting for entry 1";
  EXPECT_FALSE(admission.check(bootstrapped_hello(member(2), 8))) << "another cluster";
  EXPECT_FALSE(admission.check(bootstrapped_hello(member(4)))) << "not a member";
  const auto wiped = admission.check(hello(member(3, 99)));
  ASSERT_FALSE(wiped);
  EXPECT_THAT(wiped.error(), HasSubstr("already has a node 3"));
  const auto joining = admission.check(hello(member(4)));
  ASSERT_FALSE(joining);
  EXPECT_THAT(joining.error(), HasSubstr("node 4 must wait until the leader has added it"));
}

TEST(PeerAdmission, AdmitsAnyNodeOfClusterWhileConfigurationMayBeOutdated) {
  PeerAdmission admission(member(1), list(), cluster(7), members());
  admission.set_configuration_outdated(true);
  EXPECT_TRUE(admission.check(bootstrapped_hello(member(4))));
  EXPECT_FALSE(admission.check(bootstrapped_hello(member(4), 8))) << "another cluster";
  admission.set_configuration_outdated(false);
  EXPECT_FALSE(admission.check(bootstrapped_hello(member(4))));
}

TEST(PeerAdmission, J1RejectsDifferentClusterListAndShowsBothLists) {
  const PeerAdmission admission(member(1), list(), {}, {});
  EXPECT_TRUE(admission.check(hello(member(2))));
  auto other = list();
  other[2].peer_address = "elsewhere:1";
  const auto refused = admission.check(hello(member(2), other));
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error(), HasSubstr("3=c:1"));
  EXPECT_THAT(refused.error(), HasSubstr("3=elsewhere:1"));
}

TEST(PeerAdmission, RejectsPeerWithOwnIdAndExplainsCause) {
  const auto refused = PeerAdmission(member(1), list(), {}, {}).check(hello(member(1, 99)));
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error(), HasSubstr("two nodes use --id 1"));
}

TEST(PeerAdmission, NodeWithEmptyLogAdmitsBootstrappedPeer) {
  const PeerAdmission admission(member(1), list(), {}, {});
  EXPECT_TRUE(admission.check(bootstrapped_hello(member(2))));
}

}  // namespace
}  // namespace parley::node::testing
