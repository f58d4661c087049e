// Tests the CA, certificate renewal and TLS streams, with real handshakes over a pair of local sockets.
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <filesystem>
#include <random>
#include <set>

#include "base/os/file_descriptor.h"
#include "tests/cli/cli_runner.h"
#include "tls/certificate_files.h"
#include "tls/certificate_manager.h"
#include "tls/join_token.h"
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

// In this test, the server always includes the certificate of `ca_` in its chain, even when another CA has
// signed the server's certificate.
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
    const auto certificate_manager =
        *CertificateManager::open({.node = kNode, .folder = folder.path()}, now_s_ + days * kDay_s);
    EXPECT_FALSE(
        TlsPair(certificate_manager->for_peers(), certificate_manager->for_peers()).handshake_succeeded);
    ASSERT_TRUE(certificate_manager->refresh(now_s_));
    EXPECT_TRUE(
        TlsPair(certificate_manager->for_peers(), certificate_manager->for_peers()).handshake_succeeded);
    EXPECT_TRUE(TlsPair(certificate_manager->for_clients(), client_context_).handshake_succeeded);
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

TEST_F(TlsTest, SuccessorHasAnotherKeyAndTheSameNameConstraints) {
  const CertificateAuthority successor = ca_.create_successor(now_s_);
  EXPECT_NE(successor.derive_key("test"), ca_.derive_key("test"));
  EXPECT_NE(ca_.derive_key("test"), ca_.derive_key("other"));
  EXPECT_EQ(CertificateAuthority::from_pem(ca_.credential())->derive_key("test"), ca_.derive_key("test"));
  EXPECT_TRUE(successor.may_certify("chat.example.org"));
  EXPECT_FALSE(successor.may_certify("example.com"));
  EXPECT_TRUE(CertificateAuthority::create({}, now_s_)->create_successor(now_s_).may_certify("example.com"));
}

class CertificateManagerTest : public TlsTest {
 protected:
  CertificateManagerTest() {
    EXPECT_TRUE(store_ca(folder_, [this] { return ca_; }));
  }

  [[nodiscard]] std::shared_ptr<CertificateManager> open_certificate_manager() const {
    return *CertificateManager::open({.node = kNode,
                                      .folder = folder_,
                                      .hosts = {"192.0.2.1", "node4.example.org"},
                                      .web_app_host = "chat.example.com"},
                                     now_s_);
  }
  [[nodiscard]] std::set<std::string> file_names() const {
    std::set<std::string> names;
    for (const auto& file : std::filesystem::directory_iterator(folder_)) {
      names.insert(file.path().filename());
    }
    return names;
  }

  const testing::TempFolder temporary_;
  const std::string folder_ = temporary_.path();
  const CertificateAuthority other_ca_ = *CertificateAuthority::create({}, now_s_);
};

TEST_F(CertificateManagerTest, PublicCertificateIsPresentedOnlyForItsName) {
  const auto certificate_manager = open_certificate_manager();
  EXPECT_EQ(certificate_manager->problem().kind, ProblemKind::wrong_name);
  const Credential issued = other_ca_.issue_certificate({}, {"chat.example.com"}, now_s_ - kDay_s);
  const Credential chain{issued.chain_pem + other_ca_.credential().chain_pem, issued.key_pem};
  EXPECT_FALSE(certificate_manager->set_public_certificate("wrong.example.com", chain, now_s_));
  ASSERT_TRUE(certificate_manager->set_public_certificate("chat.example.com", chain, now_s_));
  ASSERT_TRUE(certificate_manager->set_challenge_certificate(
      "chat.example.com", ca_.issue_certificate({}, {"challenge.example.org"}, now_s_)));
  EXPECT_EQ(certificate_manager->problem().kind, ProblemKind::none);
  EXPECT_EQ(certificate_manager->for_clients().certificate_info().expires_unix_s, now_s_ + 89 * kDay_s);

  ASSERT_TRUE(certificate_manager->refresh(now_s_ + kDay_s));  // Renews the node's own certificate.
  const Context browser = Context::for_client({.authorities_pem = other_ca_.credential().chain_pem});
  EXPECT_TRUE(TlsPair(certificate_manager->for_clients(), browser, "Chat.Example.com").handshake_succeeded);
  for (const char* host : {"192.0.2.1", "node4.example.org"}) {
    EXPECT_TRUE(TlsPair(certificate_manager->for_clients(), client_context_, host).handshake_succeeded)
        << host;
  }
  ASSERT_TRUE(certificate_manager->refresh(now_s_ + 90 * kDay_s));
  EXPECT_TRUE(certificate_manager->problem().text.starts_with(
      "the public certificate for chat.example.com has expired"));
}

TEST_F(CertificateManagerTest, TokenWithPayloadCanBeRedeemedAgainOnlyByTheSameMachine) {
  const auto certificate_manager = open_certificate_manager();
  const std::string first(kJoinClaimBytes, '1');
  const std::string second(kJoinClaimBytes, '2');
  const std::string secret = create_join_token(folder_, now_s_, "settings")->secret;
  for (int attempt = 0; attempt < 2; ++attempt) {
    EXPECT_EQ(certificate_manager->redeem_join_token(secret + first, now_s_),
              ca_.to_pem_with_key() + "PAYLOAD 8\nsettings");
  }
  EXPECT_FALSE(certificate_manager->redeem_join_token(secret + second, now_s_));
  EXPECT_FALSE(certificate_manager->redeem_join_token(secret, now_s_));
  EXPECT_FALSE(certificate_manager->redeem_join_token(secret + first, now_s_ + 2 * kJoinTokenLifetime_s));
  EXPECT_FALSE(create_join_token(folder_, now_s_, std::string(kMaxJoinPayloadBytes + 1, 'x')));
}

TEST_F(CertificateManagerTest, RequestWithoutClaimOrTokenWithoutPayloadGetsOnlyTheCaOnce) {
  const auto certificate_manager = open_certificate_manager();
  for (const std::string& request :
       {create_join_token(folder_, now_s_, "settings")->secret,
        create_join_token(folder_, now_s_)->secret + std::string(kJoinClaimBytes, '1')}) {
    EXPECT_EQ(certificate_manager->redeem_join_token(request, now_s_), ca_.to_pem_with_key());
    EXPECT_FALSE(certificate_manager->redeem_join_token(request, now_s_));
  }
}

TEST_F(CertificateManagerTest, NodesConnectIfTheyAreAtMostOneStepOfARotationApart) {
  const auto certificate_manager = open_certificate_manager();
  const std::string& fingerprint = other_ca_.fingerprint();
  ASSERT_TRUE(certificate_manager->store_offered_ca(other_ca_, now_s_));
  std::vector<Context> steps = {certificate_manager->for_peers()};
  for (const auto& step : std::initializer_list<std::function<Result<void>(CaSet&)>>{
           [&](CaSet& cas) { return cas.trust_offer(fingerprint); },
           [&](CaSet& cas) { return cas.switch_to(fingerprint); }, &CaSet::drop_other}) {
    EXPECT_TRUE(certificate_manager->refuses_joins(now_s_));
    ASSERT_TRUE(certificate_manager->change_cas(step, now_s_));
    steps.push_back(certificate_manager->for_peers());
  }
  EXPECT_FALSE(certificate_manager->refuses_joins(now_s_));
  for (std::size_t server = 0; server < steps.size(); ++server) {
    for (std::size_t client = 0; client < steps.size(); ++client) {
      EXPECT_EQ(TlsPair(steps[server], steps[client]).handshake_succeeded,
                server <= client + 1 && client <= server + 1)
          << server << " " << client;
    }
  }
  const TlsPair mixed(steps[1], steps[2]);
  EXPECT_EQ(mixed.server.own_ca_fingerprint(), ca_.fingerprint());
  EXPECT_EQ(mixed.server.peer_ca_fingerprint(), fingerprint);
  EXPECT_EQ(mixed.client.own_ca_fingerprint(), fingerprint);
  EXPECT_EQ(mixed.client.peer_ca_fingerprint(), ca_.fingerprint());
}

// Switching to a new CA writes three files. Each round builds the TLS folder as a crash would leave it after
// 0, 1, 2 or 3 of those writes.
TEST_F(CertificateManagerTest, SwitchCanBeCompletedAfterACrashBetweenItsWrites) {
  const std::vector<std::pair<std::string, std::string>> writes = {
      {folder_ + "/previous-authority.pem", ca_.to_pem_with_key()},
      {ca_key_file(folder_), other_ca_.credential().key_pem},
      {ca_certificate_file(folder_), other_ca_.credential().chain_pem}};
  for (std::size_t completed = 0; completed <= writes.size(); ++completed) {
    SCOPED_TRACE(completed);
    std::filesystem::remove_all(folder_);
    ASSERT_TRUE(store_ca(folder_, [this] { return ca_; }));
    ASSERT_TRUE(create_join_token(folder_, now_s_));
    ASSERT_TRUE(CaSet::load(folder_)->store_offer(other_ca_));
    ASSERT_TRUE(CaSet::load(folder_)->trust_offer(other_ca_.fingerprint()));
    EXPECT_EQ(file_names(), (std::set<std::string>{"authority.crt", "authority.key", "next-authority.pem"}));
    for (std::size_t i = 0; i < completed; ++i) {
      ASSERT_TRUE(write_tls_file(writes[i].first, writes[i].second));
    }
    ASSERT_TRUE(write_tls_file(ca_key_file(folder_) + ".part-abcdef", "half a key"));

    auto cas = CaSet::load(folder_);
    ASSERT_TRUE(cas) << cas.error();
    EXPECT_TRUE(cas->trusts(ca_.fingerprint()) && cas->trusts(other_ca_.fingerprint()));
    EXPECT_FALSE(create_join_token(folder_, now_s_));
    ASSERT_TRUE(cas->switch_to(other_ca_.fingerprint()));
    EXPECT_EQ(load_ca(folder_)->fingerprint(), other_ca_.fingerprint());
    ASSERT_TRUE(CaSet::load(folder_)->drop_other());
    EXPECT_EQ(file_names(), (std::set<std::string>{"authority.crt", "authority.key"}));
  }
}

}  // namespace
}  // namespace parley::tls
