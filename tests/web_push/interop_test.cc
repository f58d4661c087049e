// Sends pushes through the real outbound client to an independent push service on loopback.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <ctime>

#include "outbound/client.h"
#include "tests/web_push/push_service.h"
#include "web_push/request.h"
#include "web_push/response.h"

namespace parley::web_push {
namespace {

using nlohmann::json;
using ::testing::EndsWith;
using ::testing::HasSubstr;

class WebPushInterop : public ::testing::Test {
 protected:
  // The push service is a Node.js program that starts slowly, so all cases share one instance. Each case has
  // its own key and subscriptions.
  static testing::PushService& service() {
    static testing::PushService shared;
    return shared;
  }

  Subscription subscribe(std::size_t max_bytes = 4'096) {
    const auto browser = service().subscribe(key_.public_key(), max_bytes);
    return Subscription::parse(browser.endpoint, browser.p256dh, browser.auth).value();
  }
  outbound::Request request(const PushOptions& options = {}) {
    return build_request(subscription_, notification_, signer_, now_unix_s_, options).value();
  }
  PushResult send(outbound::Request push) {
    push.trusted_cas_pem = service().ca_pem();
    return classify(client_.send(push, {}), now_unix_s_);
  }
  [[nodiscard]] json pushes() const { return service().pushes(subscription_.endpoint()); }
  [[nodiscard]] json last_push() const {
    const json all = pushes();
    return all.at(all.size() - 1);
  }
  [[nodiscard]] json last_payload() const {
    return json::parse(last_push().at("payload").get<std::string>());
  }

  std::int64_t now_unix_s_ = std::time(nullptr);
  const VapidKey key_ = VapidKey::generate();
  const Contact contact_ = Contact::parse("admin@example.org").value();
  VapidSigner signer_{key_, contact_};
  outbound::Client client_{{.allowed_networks = {*base::IpNetwork::parse("127.0.0.1")}}};
  Subscription subscription_ = subscribe();
  Notification notification_{.title = "Zoë in #küche",
                             .body = "\"Lunch?\"\n会议 🍉",
                             .navigate = "https://chat.example.org/#/room/7/42",
                             .tag = "room-7",
                             .app_badge = 3};
};

TEST_F(WebPushInterop, ServiceDecryptsAndVerifiesAPush) {
  const PushResult result = send(request());
  ASSERT_EQ(result.outcome, PushOutcome::accepted) << result.message << pushes().dump();
  EXPECT_EQ(result.status, 201U);
  const json push = last_push();
  EXPECT_EQ(push.at("ttl"), 86'400);
  EXPECT_EQ(push.at("urgency"), "high");
  EXPECT_EQ(push.at("claims").at("aud"), service().origin());
  EXPECT_EQ(push.at("claims").at("sub"), "mailto:admin@example.org");
  const json shown = last_payload().at("notification");
  EXPECT_EQ(shown.at("title"), notification_.title);
  EXPECT_EQ(shown.at("body"), notification_.body);
  EXPECT_EQ(shown.at("navigate"), notification_.navigate);
}

TEST_F(WebPushInterop, SubscriptionsAtOneServiceShareAToken) {
  ASSERT_EQ(send(request()).outcome, PushOutcome::accepted);
  const json first_token = last_push().at("token");
  subscription_ = subscribe();
  now_unix_s_ += 3'600;
  ASSERT_EQ(send(request()).outcome, PushOutcome::accepted);
  EXPECT_EQ(last_push().at("token"), first_token);
}

// A public key and a signature each consist of two 32-byte numbers. In about one of 128 keys or signatures,
// one of the numbers begins with a zero byte. The encoding must not drop that byte.
TEST_F(WebPushInterop, ServiceAcceptsManyKeysAndSignatures) {
  for (int round = 0; round < 300; ++round) {
    VapidSigner signer(key_, contact_);
    ASSERT_EQ(send(build_request(subscription_, notification_, signer, now_unix_s_).value()).status, 201U)
        << last_push().dump();
  }
}

TEST_F(WebPushInterop, ClassifiesEachStatus) {
  const std::vector<std::pair<unsigned, PushOutcome>> cases = {
      {201, PushOutcome::accepted},          {400, PushOutcome::rejected},
      {401, PushOutcome::rejected},          {403, PushOutcome::rejected},
      {404, PushOutcome::subscription_gone}, {410, PushOutcome::subscription_gone},
      {413, PushOutcome::too_large},         {429, PushOutcome::retry_later},
      {500, PushOutcome::retry_later},       {502, PushOutcome::retry_later},
      {503, PushOutcome::retry_later}};
  for (const auto& [status, outcome] : cases) {
    service().set_next_response(subscription_.endpoint(), status);
    const PushResult result = send(request());
    EXPECT_EQ(result.status, status);
    EXPECT_EQ(result.outcome, outcome) << status;
    EXPECT_TRUE(last_push().contains("payload")) << last_push().dump();
  }
}

TEST_F(WebPushInterop, ReportsRetryAfter) {
  for (const unsigned status : {429U, 503U}) {
    service().set_next_response(subscription_.endpoint(), status, {{"Retry-After", "120"}});
    EXPECT_EQ(send(request()).retry_after_s, 120) << status;
  }
}

TEST_F(WebPushInterop, DoesNotFollowARedirect) {
  const Subscription other = subscribe();
  service().set_next_response(subscription_.endpoint(), 307, {{"Location", other.endpoint()}});
  EXPECT_EQ(send(request()).outcome, PushOutcome::rejected);
  EXPECT_TRUE(service().pushes(other.endpoint()).empty());
}

TEST_F(WebPushInterop, RetriesLaterIfTheServiceNeverResponds) {
  service().set_next_response(subscription_.endpoint(), 0);
  outbound::Request push = request();
  push.timeout = std::chrono::milliseconds(200);
  const PushResult result = send(push);
  EXPECT_EQ(result.outcome, PushOutcome::retry_later);
  EXPECT_EQ(result.status, 0U);
  EXPECT_FALSE(result.message.contains("/push/")) << result.message;
}

TEST_F(WebPushInterop, LongTextFitsTheLowestKnownLimit) {
  subscription_ = subscribe(2'743);
  notification_.body = std::string(16'384, 'a');
  ASSERT_EQ(send(request()).outcome, PushOutcome::accepted);
  EXPECT_EQ(last_push().at("sizeBytes"), 2'743);
}

TEST_F(WebPushInterop, ReducedPushSucceedsAfter413) {
  subscription_ = subscribe(1'024);
  notification_.body.clear();
  for (int count = 0; count < 1'000; ++count) {
    notification_.body += "🍉";
  }
  ASSERT_EQ(send(request()).outcome, PushOutcome::too_large);
  ASSERT_EQ(send(request({.size_limit = SizeLimit::reduced})).outcome, PushOutcome::accepted);
  EXPECT_THAT(last_payload().at("notification").at("body").get<std::string>(), EndsWith("🍉…"));
}

TEST_F(WebPushInterop, AddressRulesKeepAPushFromAPrivateAddress) {
  outbound::Client client_without_allowed_networks;
  outbound::Request push = request();
  push.trusted_cas_pem = service().ca_pem();
  const PushResult result = classify(client_without_allowed_networks.send(push, {}), now_unix_s_);
  EXPECT_EQ(result.outcome, PushOutcome::rejected);
  EXPECT_THAT(result.message, HasSubstr("outgoing-allow"));
  EXPECT_TRUE(pushes().empty());
}

// The tests from here on send invalid pushes. They also prove that the test's push service does not simply
// accept every push.
TEST_F(WebPushInterop, ServiceRejectsAnotherKey) {
  VapidSigner signer(VapidKey::generate(), contact_);
  EXPECT_EQ(send(build_request(subscription_, notification_, signer, now_unix_s_).value()).outcome,
            PushOutcome::rejected);
  EXPECT_EQ(last_push().at("problem"), "the subscription is bound to another key");
}

TEST_F(WebPushInterop, ServiceRejectsATokenFromAWrongClock) {
  now_unix_s_ -= 86'400;
  EXPECT_THAT(send(request()).message, HasSubstr("clock"));
  EXPECT_EQ(last_push().at("problem"), "the token has expired");
}

TEST_F(WebPushInterop, ServiceRejectsADamagedSignature) {
  outbound::Request push = request();
  std::string& authorization = push.headers.front().second;
  char& digit = authorization.at(authorization.rfind('.') + 1);
  digit = digit == 'A' ? 'B' : 'A';
  EXPECT_EQ(send(push).status, 403U);
  EXPECT_EQ(last_push().at("problem"), "the signature is wrong");
}

TEST_F(WebPushInterop, ServiceRejectsADamagedBody) {
  outbound::Request push = request();
  push.body.back() = push.body.back() == 'a' ? 'b' : 'a';
  EXPECT_EQ(send(push).status, 400U);
  EXPECT_THAT(last_push().at("problem").get<std::string>(), HasSubstr("authenticate"));
}

}  // namespace
}  // namespace parley::web_push
