// Tests what happens to open peer connections during a CA rotation, over real loopback sockets.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <ctime>
#include <functional>
#include <thread>

#include "tests/gateway/peer_fixture.h"
#include "tests/support/test_folder.h"
#include "tests/support/wait_until.h"
#include "tls/certificate_files.h"

namespace parley::test {
namespace {

using namespace std::chrono_literals;
using parley::testing::wait_until;

// A peer with TLS that can go through the steps of a rotation from `old_ca` to `new_ca`.
struct RotatingPeer {
  RotatingPeer(std::uint32_t id, const tls::CertificateAuthority& old_ca,
               const tls::CertificateAuthority& new_ca) {
    EXPECT_TRUE(tls::store_ca(folder.path(), [&old_ca] { return old_ca; }));
    certificate_manager = *tls::CertificateManager::open({.node = base::NodeId(id), .folder = folder.path()},
                                                         std::time(nullptr));
    steps = {[new_ca](tls::CaSet& cas) {
               EXPECT_TRUE(cas.store_offer(new_ca));
               return cas.trust_offer(new_ca.fingerprint());
             },
             [new_ca](tls::CaSet& cas) { return cas.switch_to(new_ca.fingerprint()); },
             &tls::CaSet::drop_other};
    peer = std::make_unique<Peer>(
        member(id), 0,
        gateway::PeerTransportOptions{.tls_policy = {.certificate_manager = certificate_manager},
                                      .handshake_timeout = 30s,
                                      .keepalive_timeout = 60s});
  }
  void perform_step(std::size_t step) const {
    EXPECT_TRUE(certificate_manager->change_cas(steps.at(step), std::time(nullptr)));
    EXPECT_TRUE(wait_until([this] { return peer->transport->renew_connections(); }));
  }

  TestFolder folder;
  std::shared_ptr<tls::CertificateManager> certificate_manager;
  std::vector<std::function<tls::Result<void>(tls::CaSet&)>> steps;
  std::unique_ptr<Peer> peer;
};

class PeerTransportRotation : public ::testing::Test {
 protected:
  void SetUp() override {
    a_.peer->dial(2, {b_.peer->address()});
    b_.peer->dial(1, {a_.peer->address()});
    ASSERT_TRUE(wait_until([this] { return a_.peer->recorder.is_up(2) && b_.peer->recorder.is_up(1); }));
  }

  const tls::CertificateAuthority old_ca_ = *tls::CertificateAuthority::create({}, std::time(nullptr));
  const tls::CertificateAuthority new_ca_ = old_ca_.create_successor(std::time(nullptr));
  RotatingPeer a_{1, old_ca_, new_ca_};
  RotatingPeer b_{2, old_ca_, new_ca_};
};

TEST_F(PeerTransportRotation, ReplacesConnectionsWithoutLosingOrReorderingMessages) {
  std::uint64_t sent = 0;
  std::jthread sender([&](const std::stop_token& stop) {
    while (!stop.stop_requested() && !HasFailure()) {
      sent += a_.peer->send(2, sent, 200'000) ? 1 : 0;
      // Keep up to 100 messages undelivered. That many fit into the link's queue, but not into the kernel's
      // buffers. Messages are therefore still waiting in the queue while the connections are replaced.
      EXPECT_TRUE(wait_until([&] { return sent < b_.peer->recorder.received_from(1) + 100; }, 60s, 1ms));
    }
  });
  ASSERT_TRUE(wait_until([&] { return b_.peer->recorder.received_from(1) > 0; }));
  for (std::size_t step = 0; step < 3; ++step) {
    b_.perform_step(step);
    a_.perform_step(step);
  }
  sender = {};
  ASSERT_TRUE(wait_until([&] { return b_.peer->recorder.received_from(1) == sent; }));
  const std::scoped_lock lock(a_.peer->recorder.mutex, b_.peer->recorder.mutex);
  EXPECT_TRUE(std::ranges::is_sorted(b_.peer->recorder.received[1]));
  EXPECT_THAT(a_.peer->recorder.losses, ::testing::IsEmpty());
  EXPECT_THAT(b_.peer->recorder.losses, ::testing::IsEmpty());
}

TEST_F(PeerTransportRotation, ClosesBothOpenConnectionsWithAPeerThatKeepsTheOldCa) {
  b_.perform_step(0);
  a_.perform_step(0);
  a_.perform_step(1);
  ASSERT_TRUE(b_.peer->send(1, 1));
  ASSERT_TRUE(wait_until([&] { return a_.peer->recorder.received_from(2) == 1; }));
  a_.perform_step(2);
  ASSERT_TRUE(wait_until([&] { return !a_.peer->recorder.is_up(2); }));
  (void)b_.peer->send(1, 2);
  ASSERT_TRUE(wait_until([&] { return !b_.peer->recorder.is_up(1); }));
  EXPECT_EQ(a_.peer->recorder.received_from(2), 1);
}

// The peers of these tests have no cluster id, like nodes with an empty log.
TEST_F(PeerTransportRotation, RefusesADialledNonMemberInBothDirections) {
  a_.perform_step(0);
  const RotatingPeer added(3, old_ca_, new_ca_);
  a_.peer->transport->set_peers(
      {{.id = base::NodeId(3), .addresses = {added.peer->address()}, .is_member = false}});
  RecordingHandler& recorder = added.peer->recorder;
  // Node 1 dials a second time only after it has rejected the Hello with which node 3 responded. So if node 3
  // has received two Hellos, node 1 has rejected node 3.
  ASSERT_TRUE(wait_until([&] {
    const bool is_accepted = a_.peer->recorder.is_up(3);
    const std::scoped_lock lock(recorder.mutex);
    return is_accepted || recorder.hellos.size() >= 2;
  }));
  EXPECT_FALSE(a_.peer->recorder.is_up(3));

  added.peer->dial(1, {a_.peer->address()});
  ASSERT_TRUE(wait_until([&] {
    const std::scoped_lock lock(recorder.mutex);
    return recorder.up.contains(1) || recorder.refusals.contains(1);
  }));
  const std::scoped_lock lock(recorder.mutex, a_.peer->recorder.mutex);
  EXPECT_THAT(recorder.refusals[1], ::testing::HasSubstr("CA is being rotated"));
  EXPECT_EQ(std::ranges::count(a_.peer->recorder.hellos, member(3), &node::Hello::self), 0);
}

TEST_F(PeerTransportRotation, AcceptsAMemberThatHasLostItsData) {
  a_.perform_step(0);
  const RotatingPeer wiped(3, old_ca_, new_ca_);
  a_.peer->dial(3, {wiped.peer->address()});
  wiped.peer->dial(1, {a_.peer->address()});
  EXPECT_TRUE(wait_until([&] { return a_.peer->recorder.is_up(3) && wiped.peer->recorder.is_up(1); }));
}

}  // namespace
}  // namespace parley::test
