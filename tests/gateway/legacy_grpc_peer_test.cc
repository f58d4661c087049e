// Tests PeerTransport with peers of an older release that uses gRPC between nodes.
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <variant>

#include "gateway/peer/peer_transport.h"
#include "node/peer/peer_codec.h"
#include "tests/gateway/grpc_bidi_stream.h"
#include "tests/gateway/peer_fixture.h"
#include "tests/support/wait_until.h"

namespace parley::test {
namespace {

using namespace std::chrono_literals;
using parley::testing::wait_until;

// During a rolling upgrade, nodes of the older release still use gRPC between peers.
TEST(PeerTransport, AcceptsOlderNodeThatUsesGrpc) {
  Peer b(member(2));
  const auto frame = [](node::PeerMessage message) {
    const std::array<node::PeerMessage, 1> messages = {std::move(message)};
    return node::encode_frame(messages);
  };
  const auto open_stream_to_b = [&b] {
    return GrpcBidiStream(grpc::CreateChannel(b.address(), grpc::InsecureChannelCredentials()),
                          "/parley.internal.v1.PeerService/Stream");
  };
  GrpcBidiStream stream = open_stream_to_b();
  const auto answer = stream.round_trip(frame(node::Hello{.self = member(1)}));
  ASSERT_TRUE(answer);
  const auto messages = node::decode_frame(*answer);
  ASSERT_TRUE(messages);
  EXPECT_EQ(std::get<node::Hello>(messages->at(0)), b.hello());
  ASSERT_TRUE(stream.write(frame(node::ForwardWrite{.forward_id = 7, .command = base::Payload("c")})));
  EXPECT_TRUE(wait_until([&] { return b.recorder.received_from(1) == 1; }));
  {
    const std::scoped_lock lock(b.recorder.mutex);
    b.recorder.refused_ids = {3};
  }
  GrpcBidiStream refused = open_stream_to_b();
  EXPECT_FALSE(refused.round_trip(frame(node::Hello{.self = member(3)})));
  const grpc::Status end = refused.finish();
  EXPECT_EQ(end.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_EQ(end.error_message(), "node 3 is not of this cluster");
}

// A gRPC peer that answers a Hello with a frame above the size limit, and keeps the stream open.
class OversizedFramePeer : public grpc::CallbackGenericService {
 public:
  grpc::ServerGenericBidiReactor* CreateReactor(grpc::GenericCallbackServerContext* /*call*/) override {
    calls_ += 1;
    return new Reactor;  // Deletes itself in OnDone().
  }
  [[nodiscard]] int calls() const { return calls_; }

 private:
  class Reactor : public grpc::ServerGenericBidiReactor {
   public:
    Reactor() { StartRead(&request_); }
    void OnReadDone(bool ok) override { ok ? StartWrite(&frame_) : Finish(grpc::Status::CANCELLED); }
    void OnWriteDone(bool /*ok*/) override { StartRead(&request_); }
    void OnDone() override { delete this; }

   private:
    grpc::ByteBuffer request_;
    grpc::Slice bytes_{std::string(node::kMaxFrame_bytes + 1, 'x')};
    grpc::ByteBuffer frame_{&bytes_, 1};
  };

  std::atomic<int> calls_ = 0;
};

// Serves `service` on a free loopback port, and stores the port's number in `port`.
std::unique_ptr<grpc::Server> start_grpc_peer(grpc::CallbackGenericService& service, int& port) {
  grpc::ServerBuilder builder;
  builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
  builder.RegisterCallbackGenericService(&service);
  // Let the fake peer accept any number of keepalive pings. By default, a gRPC server closes the connection
  // of a client that pings often.
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_PING_STRIKES, 0);
  return builder.BuildAndStart();
}

TEST(PeerTransport, DisconnectsGrpcPeerThatSendsOversizedFrame) {
  OversizedFramePeer service;
  int port = 0;
  const auto server = start_grpc_peer(service, port);
  ASSERT_NE(server, nullptr);
  {
    const Peer a(member(1), 0, {.handshake_timeout = 1h});
    a.dial(2, {"127.0.0.1:" + std::to_string(port)});
    EXPECT_TRUE(wait_until([&] { return service.calls() >= 2; })) << "the first connection never ended";
  }
  server->Shutdown(std::chrono::system_clock::now());
}

// A gRPC peer that answers a Hello as node 2, and then reads nothing more until resume() is called. It counts
// the writes that are forwarded to it.
class PausedGrpcPeer : public grpc::CallbackGenericService {
 public:
  grpc::ServerGenericBidiReactor* CreateReactor(grpc::GenericCallbackServerContext* /*call*/) override {
    return new Reactor(*this);  // Deletes itself in OnDone().
  }
  [[nodiscard]] bool is_paused() const { return paused_ != nullptr; }
  void resume() {
    if (Reactor* const reactor = paused_.exchange(nullptr)) {
      reactor->read_next();
    }
  }
  [[nodiscard]] std::uint64_t writes() const { return writes_; }

 private:
  class Reactor : public grpc::ServerGenericBidiReactor {
   public:
    explicit Reactor(PausedGrpcPeer& peer) : peer_(peer) { read_next(); }
    void read_next() { StartRead(&request_); }
    void OnReadDone(bool ok) override {
      if (!ok) {
        Finish(grpc::Status::CANCELLED);
      } else if (!std::exchange(has_answered_, true)) {
        StartWrite(&hello_);
      } else {
        count_writes();
        read_next();
      }
    }
    void OnWriteDone(bool /*ok*/) override { peer_.paused_ = this; }
    // A paused reactor has no read in progress that would fail, so it must finish the call here.
    void OnCancel() override {
      if (Reactor* self = this; peer_.paused_.compare_exchange_strong(self, nullptr)) {
        Finish(grpc::Status::CANCELLED);
      }
    }
    void OnDone() override { delete this; }

   private:
    void count_writes() {
      grpc::Slice bytes;
      ASSERT_TRUE(request_.DumpToSingleSlice(&bytes).ok());
      const auto messages = node::decode_frame(std::string(bytes.begin(), bytes.end()));
      ASSERT_TRUE(messages);
      for (const node::PeerMessage& message : *messages) {
        peer_.writes_ += std::holds_alternative<node::ForwardWrite>(message) ? 1 : 0;
      }
    }

    PausedGrpcPeer& peer_;
    bool has_answered_ = false;
    grpc::ByteBuffer request_;
    grpc::Slice hello_bytes_{
        node::encode_frame(std::array<node::PeerMessage, 1>{node::Hello{.self = member(2)}})};
    grpc::ByteBuffer hello_{&hello_bytes_, 1};
  };

  std::atomic<Reactor*> paused_ = nullptr;
  std::atomic<std::uint64_t> writes_ = 0;
};

// No further message is sent after the peer resumes. So the queue drains only if OutboundGrpcWire calls
// on_writable().
TEST(PeerTransport, SendsBacklogOnceAGrpcPeerReadsAgain) {
  PausedGrpcPeer service;
  int port = 0;
  const auto server = start_grpc_peer(service, port);
  ASSERT_NE(server, nullptr);
  {
    gateway::PeerTransportOptions options{.handshake_timeout = 1h};
    options.keepalive_timeout = 1h;
    Peer a(member(1), 0, options);
    a.dial(2, {"127.0.0.1:" + std::to_string(port)});
    ASSERT_TRUE(wait_until([&] { return a.recorder.is_up(2) && service.is_paused(); }));
    std::uint64_t sent = 0;
    constexpr std::uint64_t kTooMany = 10'000;
    while (sent < kTooMany && a.send(2, sent, 100'000)) {
      ++sent;
    }
    EXPECT_LT(sent, kTooMany);
    service.resume();
    EXPECT_TRUE(wait_until([&] { return service.writes() == sent; })) << service.writes() << " of " << sent;
  }
  server->Shutdown(std::chrono::system_clock::now());
}

}  // namespace
}  // namespace parley::test
