// Tests the CA, certificate renewal and TLS streams, with real handshakes over a pair of local sockets.
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <random>

#include "base/os/file_descriptor.h"
#include "tests/cli/cli_runner.h"
#include "tls/certificate_files.h"
#include "tls/keyring.h"
#include "tls/stream.h"

namespace parley::tls {
namespace {

constexpr base::NodeId kNode{4};

// Returns a connected pair of non-blocking sockets. The first has a small send buffer, which fills up
// quickly.
std::array<base::FileDescriptor, 2> make_socket_pair() {
  std::array<int, 2> ends{};
  EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
  const int size_bytes = 4'096;
  ::setsockopt(ends[0], SOL_SOCKET, SO_SNDBUF, &size_bytes, sizeof size_bytes);
  return {base::FileDescriptor(ends[0]), base::FileDescriptor(ends[1])};
}

// A TLS server and client that are connected to each other. The constructor attempts the handshake.
struct TlsPair {
  TlsPair(const Context& server_context, const Context& client_context, const std::string& host = {})
      : server(server_context, sockets[0].fd()), client(client_context, sockets[1].fd(), host) {
    for (int round = 0; round < 10; ++round) {
      const Handshake client_state = client.handshake();
      handshake_succeeded = server.handshake() == Handshake::done && client_state == Handshake::done;
    }
  }
  std::array<base::FileDescriptor, 2> sockets = make_socket_pair();
  Stream server;
  Stream client;
  bool handshake_succeeded = false;
};

class TlsTest : public ::testing::Test {
 protected:
  const std::int64_t now_s_ = std::time(nullptr);
  const CertificateAuthority ca_ = *CertificateAuthority::create({"example.org"}, now_s_);
  const Context client_context_ = Context::for_client({.authorities_pem = ca_.credential().chain_pem});
};

TEST_F(TlsTest, CertificateIsValidOnlyForItsNamesWithinCaDomain) {
  const auto node = *Context::for_server(ca_.issue_certificate(
      kNode, {"Chat.Example.org", "badexample.org", "192.0.2.1", "::1", "a,DNS:b.example.org"}, now_s_));
  for (const char* host : {"chat.example.org", "192.0.2.1", "::1"}) {
    EXPECT_TRUE(TlsPair(node, client_context_, host).handshake_succeeded) << host;
  }
  for (const char* host : {"badexample.org", "b.example.org", "192.0.2.2"}) {
    EXPECT_FALSE(TlsPair(node, client_context_, host).handshake_succeeded) << host;
  }
  EXPECT_EQ(node.certificate_info().node, kNode);
  EXPECT_FALSE(CertificateAuthority::create({"https://example.org"}, now_s_));
}

// The server always presents the real CA's certificate in its chain, whichever CA signed its own certificate.
TEST_F(TlsTest, PresentingCaCertificateDoesNotProveBeingSignedByIt) {
  const auto is_trusted = [this](const CertificateAuthority& signer) {
    const auto node =
        Context::for_peers(signer.issue_certificate(kNode, {}, now_s_), ca_.credential().chain_pem);
    const TlsPair pair(*node, Context::for_join());
    EXPECT_TRUE(pair.handshake_succeeded);
    EXPECT_FALSE(pair.server.peer_certificate());
    return pair.client.peer_is_signed_by(ca_.fingerprint());
  };
  EXPECT_TRUE(is_trusted(ca_));
  EXPECT_FALSE(is_trusted(*CertificateAuthority::create({}, now_s_)));
}

TEST_F(TlsTest, NodeRenewsCertificateIssuedUnderWrongClock) {
  const testing::TempFolder folder;
  ASSERT_TRUE(store_ca(folder.path(), [this] { return ca_; }));
  for (const int days : {-100, 100}) {
    const auto keyring = *Keyring::open({.node = kNode, .folder = folder.path()}, now_s_ + days * kDay_s);
    EXPECT_FALSE(TlsPair(keyring->for_peers(), keyring->for_peers()).handshake_succeeded);
    ASSERT_TRUE(keyring->refresh(now_s_));
    EXPECT_TRUE(TlsPair(keyring->for_peers(), keyring->for_peers()).handshake_succeeded);
    EXPECT_TRUE(TlsPair(keyring->for_clients(), client_context_).handshake_succeeded);
  }
}

// The client reads only when an event loop would wake it: when the socket is readable or the stream has
// buffered data.
TEST_F(TlsTest, DeliversAllBytesDespiteFullSocketAndSmallReads) {
  TlsPair pair(*Context::for_server(ca_.issue_certificate(kNode, {}, now_s_)), client_context_);
  std::mt19937 random(1);
  std::string payload(1'000'000, '\0');
  std::ranges::generate(payload, [&random] { return static_cast<char>(random()); });
  std::string received;
  std::size_t sent_bytes = 0;
  std::size_t offered_bytes = 0;
  for (int round = 0; round < 100'000 && received.size() < payload.size(); ++round) {
    offered_bytes = std::min(payload.size(), offered_bytes + 1 + random() % 3'000);
    if (const std::string_view rest =
            std::string_view(payload).substr(sent_bytes, offered_bytes - sent_bytes);
        !rest.empty()) {
      const std::size_t cut = 1 + random() % rest.size();
      sent_bytes += pair.server.write(std::array{rest.substr(0, cut), rest.substr(cut)}).bytes;
    }
    pollfd socket{.fd = pair.sockets[1].fd(), .events = POLLIN, .revents = 0};
    if (pair.client.has_unread() || ::poll(&socket, 1, 0) > 0) {
      std::string buffer(1 + random() % 2'000, '\0');
      received.append(buffer, 0, pair.client.read(buffer).bytes);
    }
  }
  EXPECT_TRUE(received == payload) << received.size();
  EXPECT_FALSE(pair.client.has_unread());
  pair.sockets[1] = base::FileDescriptor(-1);
  EXPECT_TRUE(pair.server.write(std::array{std::string_view("no signal")}).has_ended);
}

}  // namespace
}  // namespace parley::tls
