// Runs the public certificate's task on the three nodes of a fake cluster, against a fake ACME server.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>

#include "base/hex.h"
#include "base/os/temporary_folder.h"
#include "operations/ca_rotation/rotation_record.h"
#include "operations/public_certificate/public_certificate_task.h"
#include "tests/acme/fake_server.h"
#include "tests/operations/fake_cluster.h"
#include "tls/certificate_files.h"
#include "tls/certificate_manager.h"

namespace parley::operations::public_certificate {
namespace {

using ::testing::HasSubstr;
using AcmeReplacement = std::optional<outbound::Result>;

constexpr std::int64_t kOneHour_s = 3'600;
constexpr std::int64_t kOneDay_s = 86'400;
constexpr const char* kCertifiedDomain = "chat.example.org";

// Three nodes, each of which can run a PublicCertificateTask, and the ACME server that they use.
class AcmeCluster {
 public:
  struct Node {
    PublicCertificateSettings settings{
        .directory_url = acme::FakeServer::kDirectory, .domain = kCertifiedDomain, .answers_http = true};
    std::shared_ptr<tls::CertificateManager> certificate_manager;
    std::unique_ptr<SecretRecords> secrets;
    std::unique_ptr<RestoreGuard> guard;
    std::unique_ptr<PublicCertificateTask> task;  // Null if the node does not use ACME.
    bool is_alive = true;
  };

  explicit AcmeCluster(std::uint32_t first_with_acme = 1) {
    spdlog::set_level(spdlog::level::err);
    // A real ACME server may connect to any node, so a challenge passes only if every live node that uses
    // ACME has the expected answer.
    server.validate = [this](const std::string&, const std::string& token, const std::string& expected) {
      return std::ranges::all_of(nodes_, [&](const Node& each) {
        return !each.is_alive || !each.task ||
               each.certificate_manager->http_challenge_response(token) == expected;
      });
    };
    create_ca();
    for (std::uint32_t id = first_with_acme; id <= 3; ++id) {
      restart(id);
    }
  }
  ~AcmeCluster() { spdlog::set_level(log_level_); }

  void create_ca() {
    ca_folder_ = folder_.path() + "/" + std::to_string(++created_cas_);
    ASSERT_TRUE(tls::store_ca(ca_folder_, [this] { return tls::CertificateAuthority::create({}, now()); }));
  }

  void restart(std::uint32_t id) {
    cluster.revive(id);
    Node& restarted = node(id);
    restarted.is_alive = true;
    restarted.certificate_manager =
        tls::CertificateManager::open({.node = base::NodeId(id), .folder = ca_folder_}, now()).value();
    restarted.secrets = std::make_unique<SecretRecords>(cluster.node(id), restarted.certificate_manager);
    restarted.guard = std::make_unique<RestoreGuard>(cluster.node(id));
    restarted.task =
        std::make_unique<PublicCertificateTask>(restarted.settings, cluster.node(id), *restarted.secrets,
                                                *restarted.guard, *restarted.certificate_manager, server);
  }
  void restart_all(const std::function<void(PublicCertificateSettings&)>& edit = [](auto&) {}) {
    for (std::uint32_t id = 1; id <= 3; ++id) {
      edit(node(id).settings);
      restart(id);
    }
  }
  void kill(std::uint32_t id) {
    node(id).is_alive = false;
    cluster.kill(id);
  }
  void fail_over() {
    kill(1);
    cluster.set_leader(2);
  }

  // Simulates `duration_s` seconds in steps of `step_s`. In each step, every live node's task runs repeatedly
  // until it has no immediate work left.
  void run(std::int64_t duration_s = 10, std::int64_t step_s = 1) {
    for (std::int64_t elapsed_s = 0; elapsed_s < duration_s; elapsed_s += step_s) {
      for (Node& each : nodes_) {
        for (int calls = 0; each.is_alive && each.task && each.task->run_once({}).count() == 0; ++calls) {
          ASSERT_LT(calls, 50) << "the task never waits";
        }
      }
      advance(step_s);
    }
  }
  void advance(std::int64_t duration_s) { cluster.advance(std::chrono::seconds(duration_s)); }

  void finish_rotation() {
    RotationRecord rotation = read_rotation(cluster.node(1), node::ReadMode::linearizable).value();
    rotation.phase = RotationPhase::finished;
    rotation.finished_rotations += 1;
    ASSERT_TRUE(write_rotation(cluster.node(1), rotation));
  }

  // Returns true if every live node that uses ACME presents the newest certificate that the server has
  // issued.
  [[nodiscard]] bool presents_newest() const {
    return !server.issued.empty() && std::ranges::all_of(nodes_, [this](const Node& each) {
      return !each.is_alive || !each.task ||
             each.certificate_manager->for_clients().certificate_info().expires_unix_s ==
                 server.issued.back() + server.lifetime_s;
    });
  }
  [[nodiscard]] std::int64_t now() const { return cluster.now_unix_s(); }
  [[nodiscard]] Node& node(std::uint32_t id) { return nodes_.at(id - 1); }
  [[nodiscard]] std::string error_at(std::uint32_t id) { return node(id).task->status().last_error; }
  [[nodiscard]] std::int64_t requests(const std::string& resource) const {
    return std::ranges::count(server.requests, resource);
  }

  FakeCluster cluster{3};
  acme::FakeServer server{[this] { return now(); }};

 private:
  const spdlog::level::level_enum log_level_ = spdlog::get_level();
  base::TemporaryFolder folder_ = base::TemporaryFolder::create("parley-acme").value();
  std::string ca_folder_;
  int created_cas_ = 0;
  std::array<Node, 3> nodes_;
};

class PublicCertificate : public ::testing::Test, public AcmeCluster {
 protected:
  // Replaces the response to every request for `resource`, or for all resources if it is empty.
  void fail_requests(const std::string& resource, const outbound::Result& response) {
    server.before = [=](const std::string& asked) {
      return resource.empty() || asked == resource ? AcmeReplacement(response) : std::nullopt;
    };
  }
  void obtain_first() {
    run();
    ASSERT_EQ(server.issued.size(), 1U);
    ASSERT_TRUE(presents_newest());
  }
};

TEST_F(PublicCertificate, IsRenewedAtTwoThirdsOfItsLifetime) {
  obtain_first();
  EXPECT_EQ(node(3).task->status().next_attempt_unix_s, server.issued[0] + 60 * kOneDay_s);
  run(59 * kOneDay_s, kOneDay_s);
  EXPECT_EQ(server.issued.size(), 1U);
  advance(kOneDay_s);
  run();
  EXPECT_EQ(server.issued.size(), 2U);
  EXPECT_TRUE(presents_newest());
  EXPECT_EQ(server.accounts.size(), 1U);
  for (const Record& written : cluster.writes()) {
    EXPECT_FALSE(written.value.contains("PRIVATE KEY"));
  }
}

TEST_F(PublicCertificate, SendsAndWritesNothingWhileNothingIsDue) {
  obtain_first();
  const auto before = std::pair(server.requests.size(), cluster.writes().size());
  run(12 * kOneHour_s, kOneHour_s);
  EXPECT_EQ(std::pair(server.requests.size(), cluster.writes().size()), before);
}

// Checks that an order yields exactly one certificate, even if a fault occurs at any one event of the order,
// such as a request to the ACME server. Each run uses a new cluster: the first run has the fault at the first
// event, the second run at the second event, and so on. Before each run, `arm(nodes, is_now)` must install a
// hook that calls `is_now()` once for each event. When `is_now()` returns true, the hook must inject the
// fault, for example by killing the leader. Returns the number of events in a run without a fault.
int disturb_each_event(bool is_renewal, const std::function<void(AcmeCluster&, std::function<bool()>)>& arm) {
  for (int event = 0;; ++event) {
    SCOPED_TRACE(::testing::Message() << "event " << event << (is_renewal ? " of a renewal" : ""));
    AcmeCluster nodes;
    if (is_renewal) {
      nodes.run(4);
      nodes.advance(61 * kOneDay_s);
    }
    int seen = 0;
    arm(nodes, [&seen, event] { return seen++ == event; });
    nodes.run(8);
    EXPECT_EQ(nodes.server.issued.size(), is_renewal ? 2U : 1U);
    EXPECT_TRUE(nodes.presents_newest());
    if (seen <= event) {
      return event;
    }
  }
}

TEST(PublicCertificateFailover, YieldsOneCertificateIfTheLeaderDiesAtAnyRequest) {
  for (const auto hook : {&acme::FakeServer::before, &acme::FakeServer::after}) {
    const auto arm = [hook](AcmeCluster& nodes, const std::function<bool()>& is_now) {
      nodes.server.*hook = [&nodes, is_now](const std::string&) {
        return is_now() ? (nodes.fail_over(), AcmeReplacement(acme::FakeServer::unreachable()))
                        : std::nullopt;
      };
    };
    EXPECT_GT(disturb_each_event(false, arm), 12);
  }
}

TEST(PublicCertificateFailover, YieldsOneCertificateIfTheLeaderDiesAtAnyWrite) {
  for (const WriteFault fault : {WriteFault::unknown_lost, WriteFault::unknown_applied}) {
    const auto arm = [fault](AcmeCluster& nodes, const std::function<bool()>& is_now) {
      nodes.cluster.on_write([&nodes, is_now, fault](base::NodeId, const Record&) {
        return is_now() ? (nodes.fail_over(), fault) : WriteFault::none;
      });
    };
    EXPECT_GT(disturb_each_event(false, arm), 6);
  }
}

// The old leader is paused just before a request to the ACME server. It sends that request only after the new
// leader has finished the order.
TEST(PublicCertificateFailover, YieldsOneCertificateIfADeposedLeaderContinues) {
  const auto arm = [](AcmeCluster& nodes, const std::function<bool()>& is_now) {
    nodes.server.before = [&nodes, is_now](const std::string&) {
      if (is_now()) {
        nodes.cluster.set_leader(2);
        nodes.node(1).is_alive = false;
        nodes.run(5);
        nodes.node(1).is_alive = true;
      }
      return AcmeReplacement();
    };
  };
  EXPECT_GT(disturb_each_event(true, arm), 12);
}

TEST_F(PublicCertificate, KeepsAFinalizedOrderThroughALongOutage) {
  server.after = [this](const std::string& resource) {
    if (resource != "finalize") {
      return AcmeReplacement();
    }
    fail_requests("", acme::FakeServer::problem(503, "serverInternal"));
    return AcmeReplacement(acme::FakeServer::unreachable());
  };
  run(3 * kOneDay_s, kOneHour_s);
  server.before = nullptr;
  run(3 * kOneHour_s, kOneHour_s);
  EXPECT_EQ(server.issued.size(), 1U);
  EXPECT_TRUE(presents_newest());
}

TEST_F(PublicCertificate, KeepsAFinalizedOrderThatTheServerRefusesForAWhile) {
  server.before = [this](const std::string& resource) {
    const bool is_refused = resource == "order" && !server.issued.empty() && now() < server.issued[0] + 60;
    return is_refused ? AcmeReplacement(acme::FakeServer::problem(403, "unauthorized")) : std::nullopt;
  };
  run(200, 10);
  EXPECT_EQ(server.orders.size(), 1U);
  EXPECT_TRUE(presents_newest());
}

TEST_F(PublicCertificate, ReportsAndThenReplacesAnOrderThatNeverAdvances) {
  fail_requests("tls-alpn-01", outbound::Response{.status = 200});
  run(180, 10);
  EXPECT_THAT(error_at(2), HasSubstr("no progress"));
  server.before = nullptr;
  run(2 * kOneHour_s, 600);
  EXPECT_EQ(server.orders.size(), 2U);
  EXPECT_TRUE(presents_newest());
}

TEST_F(PublicCertificate, WaitsForALaggingNodeButNotForever) {
  cluster.freeze_stale_reads(3);
  run(20);
  EXPECT_EQ(requests("tls-alpn-01"), 0);
  run(15);
  EXPECT_EQ(requests("tls-alpn-01"), 1);
}

TEST_F(PublicCertificate, IsInstalledAfterARestartWithoutAMajority) {
  obtain_first();
  kill(1);
  kill(2);
  restart(3);
  run(1);
  EXPECT_TRUE(presents_newest());
}

TEST_F(PublicCertificate, AlternatesChallengesWithinTheLimitOfFailedValidations) {
  kill(3);
  std::vector<std::int64_t> attempts;
  server.validate = [&](auto&&...) { return attempts.push_back(now()), false; };
  for (std::uint32_t round = 0; round < 600; ++round) {
    cluster.set_leader(1 + round % 2);
    run(20, 20);
  }
  ASSERT_GT(attempts.size(), 10U);
  for (std::size_t i = 5; i < attempts.size(); ++i) {
    EXPECT_GE(attempts[i] - attempts[i - 5], kOneHour_s);
  }
  EXPECT_LT(attempts[2] - attempts[0], 100);
  EXPECT_EQ(server.orders[0].attempted_challenge, "tls-alpn-01");
  EXPECT_EQ(server.orders[1].attempted_challenge, "http-01");
  EXPECT_EQ(server.orders[2].attempted_challenge, "tls-alpn-01");
  EXPECT_THAT(error_at(2), ::testing::AllOf(HasSubstr("details of connection"), HasSubstr("DNS record"),
                                            HasSubstr("Node 3 does not respond")));
}

// step-ca leaves the order pending after a failed validation. The challenge stays pending too if step-ca
// could not connect, and becomes invalid if step-ca received a wrong answer.
TEST(PublicCertificateWithPendingOrder, ReportsAFailedValidationAndTriesTheOtherPort) {
  for (const char* const status : {"pending", "invalid"}) {
    SCOPED_TRACE(status);
    AcmeCluster nodes;
    nodes.server.failed_challenge_status = status;
    nodes.server.validate = [](auto&&...) { return false; };
    nodes.run(20);
    EXPECT_THAT(nodes.error_at(2), HasSubstr("details of connection"));
    EXPECT_EQ(nodes.requests("tls-alpn-01"), 1);
    EXPECT_EQ(nodes.requests("http-01"), 1);
    nodes.server.validate = nullptr;
    nodes.run(60);
    EXPECT_TRUE(nodes.presents_newest());
  }
}

TEST_F(PublicCertificate, WaitsWhileTheServerRetriesAValidation) {
  server.failed_challenge_status = "processing";
  server.validate = [](auto&&...) { return false; };
  run(60);
  ASSERT_EQ(server.orders.size(), 1U);
  EXPECT_EQ(requests("tls-alpn-01"), 1);
  server.orders[0].status = "ready";
  run(60);
  EXPECT_EQ(server.orders.size(), 1U);
  EXPECT_TRUE(presents_newest());
}

TEST_F(PublicCertificate, AvoidsHttpIfANodeHasNoRedirectPort) {
  node(2).settings.answers_http = false;
  restart(2);
  server.validate = [](auto&&...) { return false; };
  run(60);
  EXPECT_EQ(requests("tls-alpn-01"), 3);
  EXPECT_EQ(requests("http-01"), 0);
}

TEST_F(PublicCertificate, BacksOffAndStaysInUseWhileTheServerIsDown) {
  obtain_first();
  advance(61 * kOneDay_s);
  fail_requests("", acme::FakeServer::unreachable());
  server.requests.clear();
  for (std::uint32_t second = 0; second < 130; ++second) {
    cluster.set_leader(1 + second % 3);
    run(1);
  }
  // The retry delay doubles each time, so the requests are sent at 0, 2, 6, 14, 30, 62 and 126 seconds.
  EXPECT_EQ(server.requests.size(), 7U);
  EXPECT_TRUE(presents_newest());
  EXPECT_THAT(error_at(3), HasSubstr("cannot connect to ca.test. Check that the ACME server is up"));
  server.before = nullptr;
  run(200, 10);
  EXPECT_EQ(server.issued.size(), 2U);
  EXPECT_EQ(error_at(3), "");
}

TEST_F(PublicCertificate, ObeysRetryAfterEvenWithNewSettings) {
  outbound::Response limited = acme::FakeServer::problem(429, "rateLimited");
  limited.headers.emplace_back("retry-after", "86400");
  fail_requests("new-order", limited);
  run();
  server.before = nullptr;
  restart_all([](auto& settings) { settings.email = "ann@example.org"; });
  run(23 * kOneHour_s, kOneHour_s);
  EXPECT_EQ(requests("new-order"), 1);
  advance(kOneHour_s);
  obtain_first();
  EXPECT_THAT(server.accounts.begin()->second.contact, HasSubstr("mailto:ann@example.org"));
}

TEST_F(PublicCertificate, RetriesAtOnceWithCorrectedSettings) {
  fail_requests("new-account", acme::FakeServer::problem(400, "invalidContact"));
  run(20 * kOneHour_s + 1, kOneHour_s);
  EXPECT_THAT(error_at(2), HasSubstr("acme-email"));
  advance(-kOneHour_s);
  server.before = nullptr;
  restart_all([](auto& settings) { settings.email = "ann@example.org"; });
  obtain_first();
}

TEST_F(PublicCertificate, RetriesAtOnceWithACorrectedProxy) {
  fail_requests("", acme::FakeServer::unreachable());
  node(2).settings.outgoing_proxy = "http://only-for-node-2.test:3128";
  restart(2);
  run(20 * kOneHour_s, kOneHour_s);
  advance(-kOneHour_s);
  run(300, 60);
  EXPECT_THAT(error_at(2), HasSubstr("outgoing-proxy"));
  server.before = nullptr;
  restart_all([](auto& settings) { settings.outgoing_proxy = "http://proxy.test:3128"; });
  obtain_first();
}

TEST_F(PublicCertificate, SlowsDownWhileItsProgressCannotBeSaved) {
  cluster.on_write([this](base::NodeId, const Record&) {
    return server.orders.empty() ? WriteFault::none : WriteFault::refused;
  });
  run(120);
  EXPECT_LE(server.orders.size(), 8U);
  EXPECT_THAT(error_at(1), HasSubstr("cannot be saved"));
}

TEST_F(PublicCertificate, ForgetsAFailedSaveOnceAnotherNodeHasSaved) {
  cluster.on_write([](base::NodeId writer, const Record&) {
    return writer == base::NodeId(1) ? WriteFault::refused : WriteFault::none;
  });
  run();
  ASSERT_THAT(error_at(1), HasSubstr("cannot be saved"));
  cluster.set_leader(2);
  obtain_first();

  cluster.on_write([](base::NodeId, const Record&) { return WriteFault::none; });
  cluster.set_leader(1);
  advance(60 * kOneDay_s);
  std::ignore = node(1).task->run_once({});
  EXPECT_THAT(error_at(1), ::testing::Not(HasSubstr("cannot be saved")));
}

TEST_F(PublicCertificate, FollowsTheRenewalWindowWithinTheWeeklyLimit) {
  server.renewal_info =
      R"({"suggestedWindow":{"start":"2027-02-01T00:00:00Z","end":"2027-02-02T00:00:00Z"}})";
  obtain_first();
  constexpr std::int64_t kWindowStart_s = 1'801'440'000;
  EXPECT_THAT(node(2).task->status().next_attempt_unix_s.value(),
              ::testing::AllOf(::testing::Ge(kWindowStart_s), ::testing::Le(kWindowStart_s + kOneDay_s)));
  // The fake server recommends the same renewal window for every certificate. Move the clock past that
  // window, so that every new certificate is due for renewal at once.
  cluster.set_time(kWindowStart_s + kOneDay_s);
  run(6 * kOneDay_s, kOneHour_s);
  // ARI identifies the replaced certificate by its issuer's key id and its serial number, each encoded in
  // base64url. In the fake server's certificate, these are the text "key" and the number 128.
  EXPECT_EQ(server.orders.at(1).replaces, "a2V5.AIA");
  EXPECT_EQ(server.issued.size(), 1U + 5U);
  EXPECT_THAT(error_at(2), HasSubstr("5 certificates"));
  run(2 * kOneDay_s, kOneHour_s);
  EXPECT_GT(server.issued.size(), 6U);
}

TEST_F(PublicCertificate, IgnoresABackoffFromAWrongClock) {
  advance(400 * kOneDay_s);
  fail_requests("", acme::FakeServer::unreachable());
  run();
  advance(-400 * kOneDay_s);
  server.before = nullptr;
  obtain_first();
}

TEST_F(PublicCertificate, ReplacesALostOrDeactivatedAccount) {
  obtain_first();
  server.accounts.begin()->second.is_deactivated = true;
  advance(61 * kOneDay_s);
  run();
  EXPECT_EQ(server.issued.size(), 2U);
  server.accounts.clear();
  advance(61 * kOneDay_s);
  run();
  EXPECT_EQ(server.issued.size(), 3U);
  EXPECT_TRUE(presents_newest());
}

TEST_F(PublicCertificate, ReplacesAnExpiredOrForgottenOrder) {
  server.after = [this](const std::string& resource) {
    if (resource == "new-order" && server.orders.size() == 1) {
      server.orders.back().status = "invalid";
    } else if (resource == "new-order" && server.orders.size() == 2) {
      server.orders.back().account_url.clear();
    }
    return AcmeReplacement();
  };
  obtain_first();
  EXPECT_EQ(server.orders.size(), 3U);
}

TEST_F(PublicCertificate, NeverInstallsADamagedDownload) {
  fail_requests("certificate", outbound::Response{.status = 200, .body = "-----BEGIN CERTIFICATE-----\nAA"});
  run();
  EXPECT_THAT(error_at(2), HasSubstr("unusable certificate"));
  EXPECT_FALSE(node(2).task->status().expires_unix_s);
  server.before = nullptr;
  obtain_first();
}

TEST_F(PublicCertificate, FollowsAChangedDomainAndKeepsTheFormerCertificate) {
  obtain_first();
  restart_all([](auto& settings) { settings.domain = "talk.example.org"; });
  run();
  EXPECT_TRUE(node(3).certificate_manager->for_clients().is_valid_for_host("talk.example.org"));
  restart_all([](auto& settings) { settings.domain = kCertifiedDomain; });
  run();
  EXPECT_TRUE(node(3).certificate_manager->for_clients().is_valid_for_host(kCertifiedDomain));
  EXPECT_EQ(server.issued.size(), 2U);
}

TEST_F(PublicCertificate, SwitchesTheServerOnceAllNodesAgree) {
  obtain_first();
  const auto use_other = [](auto& settings) { settings.directory_url = "https://other.test/directory"; };
  use_other(node(1).settings);
  restart(1);
  run();
  EXPECT_EQ(server.issued.size(), 1U);
  EXPECT_THAT(error_at(1), HasSubstr("Give every node the same setting"));
  restart_all(use_other);
  run();
  EXPECT_EQ(server.issued.size(), 2U);
  EXPECT_THAT(server.orders.back().account_url, HasSubstr("other.test"));
  EXPECT_TRUE(presents_newest());
}

TEST_F(PublicCertificate, FromStagingIsReportedUntilTheConfiguredServerReplacesIt) {
  restart_all([](auto& settings) { settings.directory_url = kStagingDirectoryUrl; });
  obtain_first();
  EXPECT_TRUE(node(1).task->status().is_from_staging);
  EXPECT_FALSE(node(1).task->status().is_from_other_server);
  restart_all([](auto& settings) { settings.directory_url = acme::FakeServer::kDirectory; });
  (void)node(2).task->run_once({});
  EXPECT_TRUE(node(2).task->status().is_from_other_server);
  EXPECT_EQ(error_at(2), "");
  run();
  EXPECT_FALSE(node(2).task->status().is_from_staging);
  EXPECT_FALSE(node(2).task->status().is_from_other_server);
}

TEST(PublicCertificateSettingsOfNodes, AFollowerOrdersIfTheLeaderDoesNotUseAcme) {
  AcmeCluster nodes(2);
  nodes.run();
  EXPECT_EQ(nodes.server.orders.size(), 1U);
  EXPECT_TRUE(nodes.presents_newest());
}

TEST_F(PublicCertificate, IsOrderedAgainAfterARestoreButOnlyOnceThatIsConfirmed) {
  obtain_first();
  // Simulate restoring a backup that was made during a CA rotation. The restored cluster has the record of
  // that rotation, but will never finish it.
  ASSERT_TRUE(
      write_rotation(cluster.node(1), {.phase = RotationPhase::distributing,
                                       .cluster_id = base::to_string(cluster.node(1).status().cluster_id)}));
  cluster.restore();
  create_ca();
  restart_all();
  server.requests.clear();
  run();
  EXPECT_THAT(server.requests, ::testing::IsEmpty());
  EXPECT_THAT(error_at(2), HasSubstr("parley cluster confirm-restore"));
  ASSERT_TRUE(node(1).guard->confirm());
  run();
  EXPECT_EQ(server.issued.size(), 2U);
  EXPECT_TRUE(presents_newest());
}

TEST_F(PublicCertificate, GetsNewKeysAfterACaRotationAndTheOldOnesAreDistrusted) {
  obtain_first();
  advance(61 * kOneDay_s);
  run();
  finish_rotation();
  fail_requests("new-order", acme::FakeServer::unreachable());
  run();
  EXPECT_TRUE(server.accounts.at(server.orders[0].account_url).is_deactivated);
  // The rotation has exposed the keys of both certificates issued so far. Only the first certificate is
  // revoked now. The nodes still present the second, because the order for a third certificate fails.
  EXPECT_EQ(server.revoked.size(), 1U);
  fail_requests("revoke", acme::FakeServer::unreachable());
  run(30);
  EXPECT_EQ(server.issued.size(), 3U);
  EXPECT_TRUE(presents_newest());
  EXPECT_EQ(error_at(2), "");
  EXPECT_THAT(node(2).task->status().revocation_error, HasSubstr("Could not revoke"));
  server.before = nullptr;
  run(kOneHour_s, 600);
  EXPECT_EQ(server.revoked.size(), 2U);
  EXPECT_EQ(server.issued.size(), 3U);
  EXPECT_EQ(node(2).task->status().revocation_error, "");
}

TEST(PublicCertificateSettingsOfNodes, AreNormalizedOrRefusedWithTheCause) {
  EXPECT_EQ(acme_directory_url(" LetsEncrypt\r"), "https://acme-v02.api.letsencrypt.org/directory");
  EXPECT_EQ(acme_directory_url("HTTPS://CA.test:14000/Dir"), "https://ca.test:14000/Dir");
  EXPECT_THAT(acme_directory_url("true").error(), HasSubstr("write letsencrypt"));
  EXPECT_THAT(acme_directory_url("http://ca.test/dir").error(), HasSubstr("https://"));
  EXPECT_EQ(certificate_domain("Chat.Example.org."), kCertifiedDomain);
  for (const char* const host : {"", "192.0.2.1", "::1", "*", "a..b", "a_b.org", "a,DNS:b"}) {
    EXPECT_FALSE(certificate_domain(host)) << host;
  }
  EXPECT_EQ(acme_email(" mailto:Ann@example.org "), "Ann@example.org");
  for (const char* const email : {"ann", "a@b.org,c@d.org", "Ann <a@b.org>", "ä@b.org"}) {
    EXPECT_FALSE(acme_email(email)) << email;
  }
}

}  // namespace
}  // namespace parley::operations::public_certificate
