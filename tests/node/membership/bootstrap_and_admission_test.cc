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

FoundingSecrets secrets() { return {.cluster_id = cluster(7), .state_seed = std::string(32, 's')}; }

Hello hello(const raft::Member& from, std::vector<ListedNode> founders = list()) {
  return {.cluster_id = {}, .self = from, .peer_address = "x:1", .founders = std::move(founders)};
}

Hello with_state(const raft::Member& from, std::uint8_t cluster_byte = 7) {
  Hello result = hello(from);
  result.cluster_id = cluster(cluster_byte);
  return result;
}

raft::Founding founding(const std::vector<raft::Member>& voters) {
  raft::Founding result{.configuration = {}, .cluster_id = cluster(7), .state_seed = std::string(32, 's')};
  result.configuration.voters = voters;
  return result;
}

TEST(Bootstrap, WaitsUntilEveryFormerMemberHasReportedAnEmptyLog) {
  Founder founder(member(1), {list().front()}, std::nullopt, {base::NodeId(2), base::NodeId(3)});
  founder.heard(hello(member(2), {}));
  EXPECT_FALSE(founder.decide(secrets()));
  EXPECT_THAT(founder.trouble(), HasSubstr("waiting for node 3"));
  founder.heard(hello(member(3), {}));
  const auto decided = founder.decide(secrets());
  ASSERT_TRUE(decided);
  EXPECT_THAT(decided->configuration.voters, ElementsAre(member(1)));
}

TEST(Bootstrap, WaitsUntilEveryListedNodeHasReportedAnEmptyLog) {
  Founder founder(member(1), list(), std::nullopt);
  EXPECT_FALSE(founder.decide(secrets()));
  EXPECT_THAT(founder.trouble(), HasSubstr("nodes 2, 3"));
  founder.heard(hello(member(2)));
  EXPECT_FALSE(founder.decide(secrets()));
  EXPECT_THAT(founder.trouble(), HasSubstr("node 3"));
  founder.heard(hello(member(3)));
  const auto decided = founder.decide(secrets());
  ASSERT_TRUE(decided);
  EXPECT_THAT(decided->configuration.voters, ElementsAre(member(1), member(2), member(3)));
  EXPECT_FALSE(founder.decide(secrets())) << "once";
}

TEST(Bootstrap, SingleNodeDoesNotBootstrapIfBootstrappedPeerContactsIt) {
  const std::vector<ListedNode> alone = {{base::NodeId(1), "a:1"}};
  EXPECT_TRUE(Founder(member(1), alone, std::nullopt).decide(secrets()));
  Founder wiped(member(1), alone, std::nullopt);
  wiped.heard(with_state(member(2)));
  EXPECT_FALSE(wiped.decide(secrets()));
  EXPECT_THAT(wiped.trouble(), HasSubstr("node 2 has"));
}

TEST(Bootstrap, OnlyLowestIdBootstraps) {
  Founder founder(member(2), list(), std::nullopt);
  founder.heard(hello(member(1)));
  founder.heard(hello(member(3)));
  EXPECT_FALSE(founder.decide(secrets()));
}

TEST(Bootstrap, ForgetsHelloOfDisconnectedPeer) {
  Founder founder(member(1), list(), std::nullopt);
  founder.heard(hello(member(2)));
  founder.lost(member(2));
  founder.heard(hello(member(3)));
  EXPECT_FALSE(founder.decide(secrets()));
}

TEST(Bootstrap, IgnoresLateDisconnectOfEarlierIncarnation) {
  Founder founder(member(1), list(), std::nullopt);
  founder.heard(hello(member(2, 22)));
  founder.lost(member(2, 21));
  founder.heard(hello(member(3)));
  const auto decided = founder.decide(secrets());
  ASSERT_TRUE(decided);
  EXPECT_EQ(decided->configuration.voters[1], member(2, 22));
}

TEST(Bootstrap, FloodOfHellosIsBoundedAndDoesNotBlockListedPeers) {
  Founder founder(member(1), list(), std::nullopt);
  for (std::uint32_t id = 10; id < 10'000; ++id) {
    founder.heard(hello(member(id)));
  }
  EXPECT_LE(founder.heard_count(), 64U);
  founder.heard(hello(member(2)));
  founder.heard(hello(member(3)));
  EXPECT_TRUE(founder.decide(secrets()));
}

TEST(AddressBook, FloodOfHellosIsBoundedAndDoesNotEvictListedPeers) {
  AddressBook book(base::NodeId(1), list());
  Hello moved = hello(member(2));
  moved.peer_address = "moved:1";
  book.heard(moved);
  raft::Configuration everybody;
  for (std::uint32_t id = 10; id < 2'000; ++id) {
    book.heard(with_state(member(id)));
    everybody.learners.push_back(member(id));
  }
  EXPECT_LE(book.peers(everybody, {}, true).size(), 64U);
  EXPECT_EQ(book.peer_address(base::NodeId(2)), "moved:1");
  EXPECT_EQ(book.peer_address(base::NodeId(1'999)), "x:1") << "the newest is known";
}

TEST(Bootstrap, DifferentClusterListsPreventBootstrap) {
  Founder founder(member(1), list(), std::nullopt);
  auto other = list();
  other[2].peer_address = "elsewhere:1";
  founder.heard(hello(member(2)));
  founder.heard(hello(member(3), other));
  EXPECT_FALSE(founder.decide(secrets()));
}

// J1: node 1 is wiped and restarted with the same options. It has the lowest id, but must not bootstrap
// again.
TEST(Bootstrap, J1NeverBootstrapsAfterHelloFromBootstrappedPeer) {
  Founder founder(member(1, 99), list(), std::nullopt);
  founder.heard(with_state(member(2)));
  founder.heard(hello(member(3)));
  EXPECT_FALSE(founder.decide(secrets()));
  // That holds even if node 2 later reports an empty log under a new incarnation.
  founder.heard(hello(member(2, 55)));
  EXPECT_FALSE(founder.decide(secrets()));
  EXPECT_THAT(founder.trouble(), HasSubstr("node 2 has"));
}

TEST(Bootstrap, OffersEntryOneOnlyAfterStoringIt) {
  Founder founder(member(1), list(), std::nullopt);
  founder.heard(hello(member(2)));
  founder.heard(hello(member(3)));
  const auto decided = founder.decide(secrets());
  ASSERT_TRUE(decided);
  EXPECT_THAT(founder.take_offers(), IsEmpty());
  founder.stored(*decided);
  EXPECT_THAT(founder.take_offers(), ElementsAre(member(2), member(3)));
  EXPECT_THAT(founder.take_offers(), IsEmpty());
}

TEST(Bootstrap, RepeatsOfferThatCouldNotBeSent) {
  Founder founder(member(1), list(), std::nullopt);
  founder.heard(hello(member(2)));
  founder.heard(hello(member(3)));
  const auto decided = founder.decide(secrets());
  ASSERT_TRUE(decided);
  founder.stored(*decided);
  ASSERT_THAT(founder.take_offers(), ElementsAre(member(2), member(3)));
  founder.not_offered(member(3));
  founder.heard(hello(member(3)));
  EXPECT_THAT(founder.take_offers(), ElementsAre(member(3))) << "once";
}

// J1: node 1 is wiped after node 2 has stored entry 1. Node 2 must then offer entry 1 to node 3.
TEST(Bootstrap, J1AnyNodeWithEntryOneOffersIt) {
  Founder holder(member(2), list(), founding({member(1), member(2), member(3)}));
  holder.heard(hello(member(1, 99)));
  holder.heard(hello(member(3)));
  EXPECT_THAT(holder.take_offers(), ElementsAre(member(3))) << "not to the new life of node 1";
}

TEST(Bootstrap, OnlyNamedIncarnationWithEmptyLogAcceptsOffer) {
  const auto offer = founding({member(1), member(2), member(3)});
  EXPECT_TRUE(Founder(member(3), list(), std::nullopt).takes(offer));
  EXPECT_FALSE(Founder(member(3, 99), list(), std::nullopt).takes(offer)) << "another incarnation";
  EXPECT_FALSE(Founder(member(3), list(), offer).takes(offer)) << "it has state";
}

TEST(Bootstrap, RejectsOfferAfterCreatingOwnRecord) {
  Founder founder(member(1), list(), std::nullopt);
  founder.heard(hello(member(2)));
  founder.heard(hello(member(3)));
  ASSERT_TRUE(founder.decide(secrets()));
  EXPECT_FALSE(founder.takes(founding({member(1), member(2)})));
}

TEST(Bootstrap, ListOfOneBootstrapsSingleNodeCluster) {
  Founder founder(member(1), {{base::NodeId(1), "a:1"}}, std::nullopt);
  EXPECT_EQ(founder.trouble(), "") << "it waits for nobody";
  const auto decided = founder.decide(secrets());
  ASSERT_TRUE(decided);
  EXPECT_THAT(decided->configuration.voters, ElementsAre(member(1)));
}

TEST(Bootstrap, EmptyListNeverBootstraps) {
  EXPECT_FALSE(Founder(member(1), {}, std::nullopt).decide(secrets()));
}

raft::Configuration members() {
  raft::Configuration result;
  result.voters = {member(1), member(2), member(3)};
  return result;
}

TEST(Admission, AdmitsOnlyCurrentIncarnationsOfMembers) {
  const Admission admission(member(1), list(), cluster(7), members());
  EXPECT_TRUE(admission.check(with_state(member(2))));
  EXPECT_TRUE(admission.check(hello(member(2)))) << "it may be waiting for entry 1";
  EXPECT_FALSE(admission.check(with_state(member(2), 8))) << "another cluster";
  EXPECT_FALSE(admission.check(with_state(member(4)))) << "no member";
  const auto wiped = admission.check(hello(member(3, 99)));
  ASSERT_FALSE(wiped);
  EXPECT_THAT(wiped.error(), HasSubstr("a node 3 is a member already"));
  const auto joining = admission.check(hello(member(4)));
  ASSERT_FALSE(joining);
  EXPECT_THAT(joining.error(), HasSubstr("node 4 has no data yet"));
}

TEST(Admission, AdmitsAnyNodeOfClusterWhileConfigurationMayBeOutdated) {
  Admission admission(member(1), list(), cluster(7), members());
  admission.may_be_behind(true);
  EXPECT_TRUE(admission.check(with_state(member(4))));
  EXPECT_FALSE(admission.check(with_state(member(4), 8))) << "another cluster";
  admission.may_be_behind(false);
  EXPECT_FALSE(admission.check(with_state(member(4))));
}

TEST(Admission, J1RejectsDifferentClusterListAndShowsBothLists) {
  const Admission admission(member(1), list(), {}, {});
  EXPECT_TRUE(admission.check(hello(member(2))));
  auto other = list();
  other[2].peer_address = "elsewhere:1";
  const auto refused = admission.check(hello(member(2), other));
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error(), HasSubstr("3=c:1"));
  EXPECT_THAT(refused.error(), HasSubstr("3=elsewhere:1"));
}

TEST(Admission, RejectsPeerWithOwnIdAndExplainsCause) {
  const auto refused = Admission(member(1), list(), {}, {}).check(hello(member(1, 99)));
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error(), HasSubstr("two nodes have --id 1"));
}

TEST(Admission, NodeWithEmptyLogAdmitsBootstrappedPeer) {
  const Admission admission(member(1), list(), {}, {});
  EXPECT_TRUE(admission.check(with_state(member(2))));
}

}  // namespace
}  // namespace parley::node::testing
