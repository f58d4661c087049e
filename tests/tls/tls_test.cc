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
std::array<base::Descriptor, 2> narrow_sockets() {
  std::array<int, 2> ends{};
  EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
  const int size_bytes = 4'096;
  ::setsockopt(ends[0], SOL_SOCKET, SO_SNDBUF, &size_bytes, sizeof size_bytes);
  return {base::Descriptor(ends[0]), base::Descriptor(ends[1])};
}

// A TLS server and client that are connected to each other. The constructor attempts the handshake.
struct Pair {
  Pair(const Context& accepting, const Context& dialling, const std::string& host = {})
      : server(accepting, sockets[0].number()), client(dialling, sockets[1].number(), host) {
    for (int turn = 0; turn < 10; ++turn) {
      const Handshake dialled = client.shake_hands();
      is_secured = server.shake_hands() == Handshake::done && dialled == Handshake::done;
    }
  }
  std::array<base::Descriptor, 2> sockets = narrow_sockets();
  Stream server;
  Stream client;
  bool is_secured = false;
};

class Tls : public ::testing::Test {
 protected:
  const std::int64_t now_s_ = std::time(nullptr);
  const Authority authority_ = *Authority::make({"example.org"}, now_s_);
  const Context believer_ = Context::believing({.authorities_pem = authority_.credential().chain_pem});
};

TEST_F(Tls, CertificateIsValidOnlyForItsNamesWithinCaDomain) {
  const auto node = *Context::serving(authority_.certify(
      kNode, {"Chat.Example.org", "badexample.org", "192.0.2.1", "::1", "a,DNS:b.example.org"}, now_s_));
  for (const char* host : {"chat.example.org", "192.0.2.1", "::1"}) {
    EXPECT_TRUE(Pair(node, believer_, host).is_secured) << host;
  }
  for (const char* host : {"badexample.org", "b.example.org", "192.0.2.2"}) {
    EXPECT_FALSE(Pair(node, believer_, host).is_secured) << host;
  }
  EXPECT_EQ(node.own().node, kNode);
  EXPECT_FALSE(Authority::make({"https://example.org"}, now_s_));
}

// The server always presents the real CA's certificate in its chain, whichever CA signed its own certificate.
TEST_F(Tls, PresentingCaCertificateDoesNotProveBeingSignedByIt) {
  const auto is_believed = [this](const Authority& signer) {
    const auto node =
        Context::among_peers(signer.certify(kNode, {}, now_s_), authority_.credential().chain_pem);
    const Pair pair(*node, Context::bringing_code());
    EXPECT_TRUE(pair.is_secured);
    EXPECT_FALSE(pair.server.other());
    return pair.client.other_is_of(authority_.fingerprint());
  };
  EXPECT_TRUE(is_believed(authority_));
  EXPECT_FALSE(is_believed(*Authority::make({}, now_s_)));
}

TEST_F(Tls, NodeRenewsCertificateIssuedUnderWrongClock) {
  const testing::TempFolder folder;
  ASSERT_TRUE(store_authority(folder.path(), [this] { return authority_; }));
  for (const int days : {-100, 100}) {
    const auto keyring = *Keyring::open({.node = kNode, .folder = folder.path()}, now_s_ + days * kDay_s);
    EXPECT_FALSE(Pair(keyring->for_peers(), keyring->for_peers()).is_secured);
    ASSERT_TRUE(keyring->refresh(now_s_));
    EXPECT_TRUE(Pair(keyring->for_peers(), keyring->for_peers()).is_secured);
    EXPECT_TRUE(Pair(keyring->for_clients(), believer_).is_secured);
  }
}

// The client reads only when an event loop would wake it: when the socket is readable or the stream has
// buffered data.
TEST_F(Tls, DeliversAllBytesDespiteFullSocketAndSmallReads) {
  Pair pair(*Context::serving(authority_.certify(kNode, {}, now_s_)), believer_);
  std::mt19937 random(1);
  std::string all(1'000'000, '\0');
  std::ranges::generate(all, [&random] { return static_cast<char>(random()); });
  std::string heard;
  std::size_t sent_bytes = 0;
  std::size_t offered_bytes = 0;
  for (int turn = 0; turn < 100'000 && heard.size() < all.size(); ++turn) {
    offered_bytes = std::min(all.size(), offered_bytes + 1 + random() % 3'000);
    if (const std::string_view rest = std::string_view(all).substr(sent_bytes, offered_bytes - sent_bytes);
        !rest.empty()) {
      const std::size_t cut = 1 + random() % rest.size();
      sent_bytes += pair.server.write(std::array{rest.substr(0, cut), rest.substr(cut)}).bytes;
    }
    pollfd socket{.fd = pair.sockets[1].number(), .events = POLLIN, .revents = 0};
    if (pair.client.has_unread() || ::poll(&socket, 1, 0) > 0) {
      std::string buffer(1 + random() % 2'000, '\0');
      heard.append(buffer, 0, pair.client.read(buffer).bytes);
    }
  }
  EXPECT_TRUE(heard == all) << heard.size();
  EXPECT_FALSE(pair.client.has_unread());
  pair.sockets[1] = base::Descriptor(-1);
  EXPECT_TRUE(pair.server.write(std::array{std::string_view("no signal")}).has_ended);
}

}  // namespace
}  // namespace parley::tls
