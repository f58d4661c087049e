// Tests PeerTransport over real loopback sockets: Hellos, message order, reconnection, rejections, queue
// limits, and peers that hang or misbehave.
#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <random>
#include <set>
#include <thread>
#include <utility>
#include <vector>

#include "gateway/net/event_loop.h"
#include "gateway/peer/peer_transport.h"
#include "node/peer/peer_codec.h"
#include "tests/gateway/peer_fixture.h"
#include "tests/support/wait_until.h"

namespace parley::test {
namespace {

using namespace std::chrono_literals;
using parley::testing::wait_until;

// Replies to forwarded calls can be large. Only a few may wait in a link's queue, so that log traffic still
// fits.
TEST(PeerTransport, LargeCallRepliesDoNotFillLink) {
  Peer a(member(1));
  Peer b(member(2));
  a.dial(2, {b.address()});
  ASSERT_TRUE(wait_until([&] { return a.recorder.is_up(2); }));
  int queued = 0;
  const auto answer = [&](std::size_t size_bytes) {
    return a.transport->send(
        base::NodeId(2),
        node::CallReply{.forward_id = 1, .answer = base::Payload(std::string(size_bytes, 'p'))});
  };
  EXPECT_TRUE(answer(3UL * 1024 * 1024)) << "an empty queue accepts a message of any size";
  for (int i = 0; i < 10; ++i) {
    queued += answer(1024UL * 1024) ? 1 : 0;
  }
  EXPECT_LE(queued, 4) << "the loop may have sent some in the meantime";
  EXPECT_TRUE(answer(1024)) << "a small message is always accepted";
  EXPECT_TRUE(a.send(2, 7));
  ASSERT_TRUE(wait_until([&] { return b.recorder.received_from(1) == 1; }));
  ASSERT_TRUE(wait_until([&] { return answer(1024UL * 1024); })) << "the queue has free space again";
  EXPECT_GT(b.recorder.empty_deliveries, 0) << "progress is reported while a large message arrives";
}

TEST(PeerTransport, DeliversMessagesInOrder) {
  Peer a(member(1));
  Peer b(member(2));
  EXPECT_FALSE(a.send(2, 0)) << "not dialled yet";
  a.dial(2, {b.address()});
  ASSERT_TRUE(wait_until([&] { return a.recorder.is_up(2); }));
  constexpr std::uint64_t kMessages = 20'000;
  for (std::uint64_t i = 0; i < kMessages; ++i) {
    ASSERT_TRUE(wait_until([&] { return a.send(2, i, 300); }, 60s, 1ms));
  }
  ASSERT_TRUE(wait_until([&] { return b.recorder.received_from(1) == kMessages; }));
  for (std::uint64_t i = 0; i < kMessages; ++i) {
    ASSERT_EQ(b.recorder.received[1][i], i);
  }
  EXPECT_EQ(b.recorder.hellos.at(0), a.hello());
}

TEST(PeerTransport, UpdatedHelloIsSentOnOpenConnections) {
  Peer a(member(1));
  Peer b(member(2));
  a.dial(2, {b.address()});
  ASSERT_TRUE(wait_until([&] { return a.recorder.is_up(2); }));
  auto later = a.hello();
  later.cluster_id.bytes.fill(9);
  a.transport->set_hello(later);
  ASSERT_TRUE(wait_until([&] {
    const std::scoped_lock lock(b.recorder.mutex);
    return !b.recorder.hellos.empty() && b.recorder.hellos.back() == later;
  })) << "by the dialler";
  auto answer = b.hello();
  answer.cluster_id.bytes.fill(9);
  b.transport->set_hello(answer);
  EXPECT_TRUE(wait_until([&] {
    const std::scoped_lock lock(a.recorder.mutex);
    return a.recorder.hellos.back() == answer;
  })) << "by the dialled";
}

TEST(PeerTransport, ReportsLostPeerAndReconnects) {
  Peer a(member(1));
  auto b = std::make_unique<Peer>(member(2));
  const auto port = b->transport->port();
  a.dial(2, {b->address()});
  ASSERT_TRUE(wait_until([&] { return a.recorder.is_up(2); }));
  b.reset();
  ASSERT_TRUE(wait_until([&] { return !a.recorder.is_up(2); }));
  EXPECT_EQ(a.recorder.losses.at(0), node::LinkLoss::closed);
  EXPECT_FALSE(a.send(2, 1));
  Peer again(member(2, 2), port);
  ASSERT_TRUE(wait_until([&] { return a.recorder.is_up(2); }));
  EXPECT_EQ(a.recorder.up.at(2), member(2, 2));
  ASSERT_TRUE(a.send(2, 7));
  EXPECT_TRUE(wait_until([&] { return again.recorder.received_from(1) == 1; }));
}

TEST(PeerTransport, ReportsRejectedHelloWithReasonAndRetries) {
  Peer a(member(1));
  Peer b(member(2));
  {
    const std::scoped_lock lock(b.recorder.mutex);
    b.recorder.refused_ids = {1};
  }
  a.dial(2, {b.address()});
  ASSERT_TRUE(wait_until([&] {
    const std::scoped_lock lock(a.recorder.mutex);
    return a.recorder.refusals.contains(2);
  }));
  EXPECT_EQ(a.recorder.refusals.at(2), "node 1 is not of this cluster");
  EXPECT_FALSE(a.recorder.is_up(2));
  {
    const std::scoped_lock lock(b.recorder.mutex);
    b.recorder.refused_ids.clear();
  }
  EXPECT_TRUE(wait_until([&] { return a.recorder.is_up(2); })) << "it goes on trying";
}

TEST(PeerTransport, SkipsAddressThatAnswersWithAnotherNodeId) {
  Peer a(member(1));
  const Peer wrong(member(3));
  const Peer b(member(2));
  a.dial(2, {wrong.address(), "127.0.0.1:1", b.address()});
  ASSERT_TRUE(wait_until([&] { return a.recorder.is_up(2); }));
  EXPECT_EQ(a.recorder.up.at(2), member(2));
  EXPECT_EQ(a.recorder.link_up_count, 1);
}

TEST(PeerTransport, DisconnectsPeerThatIsNoLongerListed) {
  Peer a(member(1));
  const Peer b(member(2));
  a.dial(2, {b.address()});
  ASSERT_TRUE(wait_until([&] { return a.recorder.is_up(2); }));
  a.dial(2, {"127.0.0.1:1"});
  EXPECT_TRUE(a.send(2, 1)) << "a working link is kept when the peer's addresses change";
  a.transport->set_peers({});
  ASSERT_TRUE(wait_until([&] { return !a.recorder.is_up(2); }));
  EXPECT_EQ(a.recorder.losses.at(0), node::LinkLoss::closed_locally);
}

TEST(PeerTransport, LearnsIdOfPeerDialledByAddressFromHello) {
  Peer a(member(4));
  Peer b(member(2));
  a.dial(0, {"127.0.0.1:1", b.address()});
  ASSERT_TRUE(wait_until([&] { return a.recorder.is_up(2); }));
  EXPECT_EQ(a.recorder.up.at(2), member(2));
  ASSERT_TRUE(a.send(2, 7));
  EXPECT_TRUE(wait_until([&] { return b.recorder.received_from(4) == 1; }));
  EXPECT_FALSE(a.send(0, 8)) << "no peer has id 0";
}

TEST(PeerTransport, SendsToTheNewPeerAfterAnAddressHasLedToAnotherNode) {
  Peer a(member(1));
  std::optional<Peer> other(std::in_place, member(2));
  const std::uint16_t port = other->transport->port();
  a.dial(0, {other->address()});
  ASSERT_TRUE(wait_until([&] { return a.recorder.is_up(2); }));
  other.emplace(member(3), port);
  ASSERT_TRUE(wait_until([&] { return a.recorder.is_up(3); }));
  EXPECT_FALSE(a.send(2, 1));
  EXPECT_TRUE(a.send(3, 2));
  EXPECT_TRUE(wait_until([&] { return other->recorder.received_from(1) == 1; }));
}

// A node learns a peer's id from its Hello and then lists the peer by id. That must not interrupt the link.
TEST(PeerTransport, KeepsLinkWhenPeerDialledByAddressIsListedById) {
  Peer a(member(4));
  Peer b(member(2));
  const node::PeerAddresses by_address{.id = {}, .addresses = {b.address()}};
  const node::PeerAddresses by_id{.id = base::NodeId(2), .addresses = {"127.0.0.1:1"}};
  a.transport->set_peers({by_address});
  ASSERT_TRUE(wait_until([&] { return a.recorder.is_up(2); }));
  a.transport->set_peers({by_id, by_address});
  EXPECT_TRUE(a.send(2, 1));
  a.transport->set_peers({by_id});
  EXPECT_TRUE(a.send(2, 2));
  ASSERT_TRUE(wait_until([&] { return b.recorder.received_from(4) == 2; }));
  EXPECT_EQ(a.recorder.link_up_count, 1);
  EXPECT_TRUE(a.recorder.losses.empty());
  a.transport->set_peers({});
  EXPECT_TRUE(wait_until([&] { return !a.recorder.is_up(2); }));
}

TEST(PeerTransport, RejectionByPeerDialledByAddressIsReportedWithIdZero) {
  Peer a(member(4));
  Peer b(member(2));
  {
    const std::scoped_lock lock(b.recorder.mutex);
    b.recorder.refused_ids = {4};
  }
  a.dial(0, {b.address()});
  ASSERT_TRUE(wait_until([&] {
    const std::scoped_lock lock(a.recorder.mutex);
    return a.recorder.refusals.contains(0);
  }));
  {
    const std::scoped_lock lock(b.recorder.mutex);
    b.recorder.refused_ids.clear();
  }
  EXPECT_TRUE(wait_until([&] { return a.recorder.is_up(2); })) << "it goes on asking";
}

TEST(PeerTransport, DoesNotLinkToItself) {
  Peer a(member(4));
  const Peer b(member(2));
  a.transport->set_peers({{.id = {}, .addresses = {a.address(), b.address()}}});
  ASSERT_TRUE(wait_until([&] { return a.recorder.is_up(2); }));
  EXPECT_FALSE(a.recorder.is_up(4));
}

sockaddr_in loopback_address(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

int dial_loopback(std::uint16_t port) {
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const sockaddr_in address = loopback_address(port);
  EXPECT_EQ(connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
  return fd;
}

// A listening socket on which nothing calls accept(), like that of a stopped process. The class Relay reuses
// it as an ordinary listening socket, by calling accept() on fd().
class FrozenPort {
 public:
  FrozenPort() : fd_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address = loopback_address(0);
    EXPECT_EQ(bind(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
    EXPECT_EQ(listen(fd_, 16), 0);
    socklen_t size = sizeof(address);
    EXPECT_EQ(getsockname(fd_, reinterpret_cast<sockaddr*>(&address), &size), 0);
    port_ = ntohs(address.sin_port);
  }
  ~FrozenPort() { close(fd_); }
  FrozenPort(const FrozenPort&) = delete;
  FrozenPort& operator=(const FrozenPort&) = delete;
  [[nodiscard]] std::string address() const { return "127.0.0.1:" + std::to_string(port_); }
  [[nodiscard]] int fd() const { return fd_; }

 private:
  int fd_;
  std::uint16_t port_ = 0;
};

// A TCP proxy to a target port. A test can break its connections and change the target in one step. That
// simulates a process that exits and is replaced before its peer redials.
class Relay {
 public:
  explicit Relay(std::uint16_t target)
      : target_(target), thread_([this](const std::stop_token& stop) { run(stop); }) {}
  [[nodiscard]] std::string address() const { return port_.address(); }
  void break_and_redirect(std::uint16_t target) {
    const std::scoped_lock lock(mutex_);
    target_ = target;
    is_breaking_ = true;
  }
  // Stops forwarding the bytes that the target sends, until release_responses() is called. Those bytes wait
  // in the socket. Call this before a connection opens.
  void hold_responses() { holds_responses_ = true; }
  void release_responses() { holds_responses_ = false; }

 private:
  using Pair = std::array<int, 2>;

  // Copies the available bytes from one socket to the other. Returns false if either has been closed.
  static bool forward_bytes(int from, int to) {
    std::array<char, 16'384> buffer{};
    const ssize_t got = recv(from, buffer.data(), buffer.size(), 0);
    for (ssize_t sent = 0; sent < got;) {
      const ssize_t more = send(to, buffer.data() + sent, static_cast<std::size_t>(got - sent), MSG_NOSIGNAL);
      if (more <= 0) {
        return false;
      }
      sent += more;
    }
    return got > 0;
  }
  static void close_both(const Pair& pair) {
    close(pair[0]);
    close(pair[1]);
  }

  void run(const std::stop_token& stop) {
    std::vector<Pair> pairs;
    while (!stop.stop_requested()) {
      std::uint16_t target = 0;
      {
        const std::scoped_lock lock(mutex_);
        target = target_;
        if (std::exchange(is_breaking_, false)) {
          std::ranges::for_each(pairs, close_both);
          pairs.clear();
        }
      }
      std::vector<pollfd> files = {{.fd = port_.fd(), .events = POLLIN, .revents = 0}};
      for (const Pair& pair : pairs) {
        files.push_back({.fd = pair[0], .events = POLLIN, .revents = 0});
        // poll() ignores a negative descriptor.
        files.push_back({.fd = holds_responses_ ? -1 : pair[1], .events = POLLIN, .revents = 0});
      }
      poll(files.data(), files.size(), 20);
      std::size_t at = 1;
      std::erase_if(pairs, [&](const Pair& pair) {
        const bool is_open = (files[at].revents == 0 || forward_bytes(pair[0], pair[1])) &&
                             (files[at + 1].revents == 0 || forward_bytes(pair[1], pair[0]));
        at += 2;
        if (!is_open) {
          close_both(pair);
        }
        return !is_open;
      });
      if (files[0].revents != 0) {
        const int accepted = accept4(port_.fd(), nullptr, nullptr, SOCK_CLOEXEC);
        pairs.push_back({accepted, dial_loopback(target)});
      }
    }
    std::ranges::for_each(pairs, close_both);
  }

  const FrozenPort port_;
  std::mutex mutex_;
  std::uint16_t target_;
  bool is_breaking_ = false;
  std::atomic<bool> holds_responses_ = false;
  std::jthread thread_;
};

// A node changes its Hello when it gets its cluster id. A peer that kept the earlier Hello would send that
// node neither blobs nor typing notices.
TEST(PeerTransport, HelloThatChangesDuringTheHandshakeIsSentAgain) {
  Peer b(member(2));
  Relay relay(b.transport->port());
  relay.hold_responses();
  Peer a(member(1), 0, {.handshake_timeout = 60s});
  a.dial(2, {relay.address()});
  const auto is_last_received = [&](const node::Hello& hello) {
    const std::scoped_lock lock(b.recorder.mutex);
    return !b.recorder.hellos.empty() && b.recorder.hellos.back() == hello;
  };
  ASSERT_TRUE(wait_until([&] { return is_last_received(a.hello()); }));

  auto later = a.hello();
  later.cluster_id.bytes.fill(9);
  a.transport->set_hello(later);
  relay.release_responses();
  EXPECT_TRUE(wait_until([&] { return is_last_received(later); }));
}

TEST(PeerTransport, KeepsOneLinkPerPeerDespiteSeveralAddresses) {
  Peer a(member(4));
  auto b = std::make_unique<Peer>(member(2));
  const Peer c(member(3));
  const auto port = b->transport->port();
  const std::string other_address = "localhost:" + std::to_string(port);
  // Node 2 is listed three times: twice by address only, and once with its id. Any of the three links may
  // connect first, but only the link that was configured with the id stays open.
  a.transport->set_peers({{.id = {}, .addresses = {b->address()}},
                          {.id = {}, .addresses = {other_address}},
                          {.id = {}, .addresses = {c.address()}},
                          {.id = base::NodeId(2), .addresses = {b->address()}}});
  ASSERT_TRUE(wait_until([&] { return a.recorder.is_up(2) && a.recorder.is_up(3); }));
  ASSERT_TRUE(wait_until([&] { return a.send(2, 1); }));
  ASSERT_TRUE(wait_until([&] { return b->recorder.received_from(4) > 0; }));
  {
    const std::scoped_lock lock(a.recorder.mutex);
    EXPECT_EQ(a.recorder.link_up_count - static_cast<int>(a.recorder.losses.size()), 2)
        << "each link is reported as up only once";
    EXPECT_THAT(a.recorder.losses, ::testing::Each(node::LinkLoss::closed_locally));
  }
  b.reset();
  ASSERT_TRUE(wait_until([&] { return !a.recorder.is_up(2); }));
  const Peer again(member(2, 2), port);
  EXPECT_TRUE(wait_until([&] { return a.recorder.is_up(2); })) << "found again";
}

// Rule 10: the transport must report the peer as lost if a redial reaches another process run of that peer.
// Here the redial succeeds immediately, so only `process_run_id` in the Hello reveals the restart.
TEST(PeerTransport, ReportsLossIfRedialReachesAnotherProcess) {
  struct Processes {
    std::uint64_t first;
    std::uint64_t second;
  };
  // Older releases send 0 as `process_run_id`, so the last two cases are an upgrade and a downgrade.
  for (const auto& [first_process, second_process] :
       {Processes{11, 12}, Processes{0, 12}, Processes{11, 0}}) {
    const Peer first(member(2), 0, {}, first_process);
    Peer second(member(2), 0, {}, second_process);
    Relay relay(first.transport->port());
    // The long timeout ensures that a reported link loss is not caused by the handshake timing out.
    Peer a(member(1), 0, {.handshake_timeout = 60s});
    a.dial(2, {relay.address()});
    ASSERT_TRUE(wait_until([&] { return a.recorder.is_up(2); }));
    relay.break_and_redirect(second.transport->port());
    ASSERT_TRUE(wait_until([&] {
      const std::scoped_lock lock(a.recorder.mutex);
      return a.recorder.link_up_count == 2;
    })) << "from process "
        << first_process << " to " << second_process;
    {
      const std::scoped_lock lock(a.recorder.mutex);
      EXPECT_THAT(a.recorder.losses, ::testing::ElementsAre(node::LinkLoss::closed));
      EXPECT_EQ(a.recorder.up.at(2), member(2));
    }
    ASSERT_TRUE(a.send(2, 7));
    EXPECT_TRUE(wait_until([&] { return second.recorder.received_from(1) == 1; }));
  }
}

// A `process_run_id` of 0 stands for an older release, whose Hello lacks that field.
TEST(PeerTransport, ReportsNoLossIfRedialReachesSameProcess) {
  for (const std::uint64_t process : {std::uint64_t{0}, std::uint64_t{11}}) {
    Peer b(member(2), 0, {}, process);
    Relay relay(b.transport->port());
    Peer a(member(1), 0, {.handshake_timeout = 60s});
    a.dial(2, {relay.address()});
    ASSERT_TRUE(wait_until([&] { return a.recorder.is_up(2); }));
    relay.break_and_redirect(b.transport->port());
    ASSERT_TRUE(wait_until([&] {
      const std::scoped_lock lock(b.recorder.mutex);
      return b.recorder.hellos.size() == 2;
    })) << "it comes again";
    ASSERT_TRUE(wait_until([&] { return a.send(2, 7) && b.recorder.received_from(1) > 0; }));
    const std::scoped_lock lock(a.recorder.mutex);
    EXPECT_THAT(a.recorder.losses, ::testing::IsEmpty());
    EXPECT_EQ(a.recorder.link_up_count, 1);
  }
}

// A gRPC peer that answers each Hello with its own Hello and then closes the stream.
class ClosingPeer : public grpc::CallbackGenericService {
 public:
  explicit ClosingPeer(raft::Member self) {
    const std::array<node::PeerMessage, 1> hello = {node::Hello{.self = self, .process_run_id = 11}};
    const grpc::Slice slice(node::encode_frame(hello));
    answer_ = grpc::ByteBuffer(&slice, 1);
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port_);
    builder.RegisterCallbackGenericService(this);
    server_ = builder.BuildAndStart();
    EXPECT_NE(server_, nullptr);
  }
  ~ClosingPeer() override { server_->Shutdown(std::chrono::system_clock::now()); }
  ClosingPeer(const ClosingPeer&) = delete;
  ClosingPeer& operator=(const ClosingPeer&) = delete;

  grpc::ServerGenericBidiReactor* CreateReactor(grpc::GenericCallbackServerContext* /*call*/) override {
    calls_ += 1;
    return new HelloReactor(answer_);  // Deletes itself in OnDone().
  }
  [[nodiscard]] std::string address() const { return "127.0.0.1:" + std::to_string(port_); }
  [[nodiscard]] int calls() const { return calls_; }

 private:
  class HelloReactor : public grpc::ServerGenericBidiReactor {
   public:
    explicit HelloReactor(const grpc::ByteBuffer& answer) : answer_(answer) { StartRead(&hello_); }
    void OnReadDone(bool ok) override {
      if (ok) {
        StartWriteAndFinish(&answer_, {}, grpc::Status::OK);
      } else {
        Finish(grpc::Status::CANCELLED);
      }
    }
    void OnDone() override { delete this; }

   private:
    grpc::ByteBuffer hello_;
    grpc::ByteBuffer answer_;
  };

  grpc::ByteBuffer answer_;
  std::atomic<int> calls_ = 0;
  int port_ = 0;
  std::unique_ptr<grpc::Server> server_;
};

TEST(PeerTransport, PeerThatClosesAfterHelloIsRedialledOnceThenReportedLost) {
  const ClosingPeer closing_peer(member(2));
  Peer a(member(1), 0, {.handshake_timeout = 60s, .min_backoff = 1h, .max_backoff = 1h, .stable_after = 1h});
  a.dial(2, {closing_peer.address()});
  ASSERT_TRUE(wait_until([&] {
    const std::scoped_lock lock(a.recorder.mutex);
    return !a.recorder.losses.empty();
  })) << "it goes on for ever as if nothing had happened";
  EXPECT_EQ(closing_peer.calls(), 2) << "one attempt and one immediate retry";
  EXPECT_FALSE(a.recorder.is_up(2));
  EXPECT_FALSE(a.send(2, 1));
  const std::scoped_lock lock(a.recorder.mutex);
  EXPECT_THAT(a.recorder.losses, ::testing::ElementsAre(node::LinkLoss::closed));
  EXPECT_EQ(a.recorder.link_up_count, 1);
}

TEST(PeerTransport, BackoffGrowsWhilePeerKeepsClosingAfterHello) {
  const ClosingPeer closing_peer(member(2));
  Peer a(member(1), 0,
         {.handshake_timeout = 60s, .min_backoff = 20ms, .max_backoff = 1h, .stable_after = 1h});
  a.dial(2, {closing_peer.address()});
  const auto has_lost = [&](std::size_t times) {
    return wait_until([&] {
      const std::scoped_lock lock(a.recorder.mutex);
      return a.recorder.losses.size() >= times;
    });
  };
  const auto start = std::chrono::steady_clock::now();
  ASSERT_TRUE(has_lost(7));
  EXPECT_GE(std::chrono::steady_clock::now() - start, 1s) << "the delay doubles from 20 ms to 640 ms";
}

TEST(PeerTransport, StableConnectionIsAlwaysRedialledImmediately) {
  Peer b(member(2), 0, {}, 11);
  Relay relay(b.transport->port());
  Peer a(member(1), 0, {.handshake_timeout = 60s, .min_backoff = 1h, .max_backoff = 1h, .stable_after = 0ms});
  a.dial(2, {relay.address()});
  ASSERT_TRUE(wait_until([&] { return a.recorder.is_up(2); }));
  for (std::size_t times = 1; times <= 3; ++times) {
    relay.break_and_redirect(b.transport->port());
    ASSERT_TRUE(wait_until([&] {
      const std::scoped_lock lock(a.recorder.mutex);
      return a.recorder.hellos.size() == times + 1;
    })) << "it is not answered again: "
        << times;
  }
  ASSERT_TRUE(wait_until([&] { return a.send(2, 7) && b.recorder.received_from(1) > 0; }));
  const std::scoped_lock lock(a.recorder.mutex);
  EXPECT_THAT(a.recorder.losses, ::testing::IsEmpty());
  EXPECT_EQ(a.recorder.link_up_count, 1);
}

TEST(PeerTransport, TriesNextAddressAfterHandshakeTimeout) {
  Peer a(member(1), 0, {.handshake_timeout = 100ms});
  const FrozenPort frozen;
  const Peer b(member(2));
  a.dial(2, {frozen.address(), b.address()});
  EXPECT_TRUE(wait_until([&] { return a.recorder.is_up(2); }));
}

TEST(PeerTransport, SendQueueOfLinkIsBounded) {
  // A receiver that blocks in on_messages() while the test holds `gate`.
  class BlockingHandler : public RecordingHandler {
   public:
    void on_messages(const node::PeerIdentity& from, std::vector<node::PeerMessage> messages) override {
      const std::scoped_lock lock(gate);
      RecordingHandler::on_messages(from, std::move(messages));
    }
    std::mutex gate;
  };
  BlockingHandler blocking_handler;
  auto listening = gateway::PeerTransport::listen({.listen = {"127.0.0.1", 0}});
  ASSERT_TRUE(listening);
  const std::string address = "127.0.0.1:" + std::to_string((*listening)->port());
  (*listening)->start({.self = member(2), .peer_address = address}, blocking_handler);
  Peer a(member(1), 0, {.max_queued_messages = 100, .max_queued_size_bytes = 1'000'000});
  a.dial(2, {address});
  ASSERT_TRUE(wait_until([&] { return a.recorder.is_up(2); }));
  std::unique_lock frozen(blocking_handler.gate);
  std::uint64_t sent = 0;
  // The receiver is now blocked. The socket buffers and the queue fill up, and then send() fails.
  constexpr std::uint64_t kTooMany = 100'000;
  while (sent < kTooMany && a.send(2, sent, 10'000)) {
    ++sent;
  }
  EXPECT_LT(sent, kTooMany);
  frozen.unlock();
  EXPECT_TRUE(wait_until([&] { return blocking_handler.received_from(1) == sent; }))
      << "what was taken arrives";
  EXPECT_TRUE(a.send(2, sent)) << "the queue has space again";
  (*listening)->stop();
}

TEST(PeerTransport, SurvivesRandomBytesOnThePort) {
  Peer a(member(1));
  const Peer b(member(2));
  std::mt19937 random(7);
  for (int round = 0; round < 50; ++round) {
    const int fd = dial_loopback(b.transport->port());
    std::string bytes = round % 2 == 0 ? "" : "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    for (int i = 0; i < 2'000; ++i) {
      bytes.push_back(static_cast<char>(random()));
    }
    (void)!send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    close(fd);
  }
  a.dial(2, {b.address()});
  EXPECT_TRUE(wait_until([&] { return a.recorder.is_up(2); }));
}

TEST(PeerTransport, CanBeDestroyedAtAnyMoment) {
  Peer b(member(2));
  for (int round = 0; round < 30; ++round) {
    Peer a(member(1, static_cast<std::uint64_t>(round) + 1));
    a.dial(2, {b.address(), "127.0.0.1:1"});
    if (round % 3 == 0) {
      ASSERT_TRUE(wait_until([&] { return a.recorder.is_up(2); }));
      (void)a.send(2, 1);
    }
  }
}

// The event loop keeps running after each transport is destroyed. AddressSanitizer reports any leftover
// callback that uses the transport.
TEST(PeerTransport, LeavesNoCallbacksOnSharedEventLoop) {
  const auto loop = std::make_shared<gateway::EventLoop>();
  loop->start();
  const Peer other(member(2));
  for (int round = 0; round < 5; ++round) {
    RecordingHandler recorder;
    auto transport = gateway::PeerTransport::listen({.listen = {.host = "127.0.0.1", .port = 0}}, loop);
    ASSERT_TRUE(transport.has_value());
    (*transport)->start({.self = member(1)}, recorder);
    (*transport)->set_peers({{base::NodeId(2), {other.address(), "127.0.0.1:1"}}});
    if (round % 2 == 0) {
      ASSERT_TRUE(wait_until([&] { return recorder.is_up(2); }));
    }
    transport->reset();
  }
  std::promise<void> later;
  loop->run_and_wait([&] { loop->post_after(300ms, [&later] { later.set_value(); }); });
  later.get_future().wait();
  loop->stop();
}

}  // namespace
}  // namespace parley::test
