// Tests the ACME client against a fake server, and its parsers against malformed messages.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "acme/client.h"
#include "acme/jws.h"
#include "acme/messages.h"
#include "base/hex.h"
#include "tests/acme/fake_server.h"
#include "tls/acme_keys.h"

namespace parley::acme {
namespace {

using testing::HasSubstr;
using Replacement = std::optional<outbound::Result>;

constexpr std::int64_t kNow_s = 1'800'000'000;  // 2027-01-15 08:00:00 UTC

class AcmeClient : public testing::Test {
 public:
  void SetUp() override { account.url = client.register_account(account.key_pem, "").value(); }

  // Replaces the next `count` responses for `resource`.
  void replace(const std::string& resource, const outbound::Result& response, int count = 1) {
    server.before = [resource, response, count](const std::string& asked) mutable {
      return asked == resource && count-- > 0 ? Replacement(response) : std::nullopt;
    };
  }
  Result<std::string> order(const std::string& replaced_id = "") {
    return client.create_order(account, "chat.example.org", replaced_id);
  }

  FakeServer server{[] { return kNow_s; }};
  Session session;
  Client client{server, {.directory_url = FakeServer::kDirectory}, session, kNow_s, {}};
  Account account{.key_pem = tls::generate_p256_key()};
};

TEST_F(AcmeClient, UsesTheNonceOfThePreviousResponse) {
  ASSERT_TRUE(order());
  EXPECT_THAT(server.requests, testing::ElementsAre("directory", "nonce", "new-account", "new-order"));
}

TEST_F(AcmeClient, RepeatsARequestWithABadNonceButNotForever) {
  replace("new-order", FakeServer::problem(400, "badNonce"), 5);
  EXPECT_TRUE(order());
  replace("new-order", FakeServer::problem(400, "badNonce"), 1'000);
  const auto failed = order();
  ASSERT_FALSE(failed);
  EXPECT_FALSE(failed.error().is_refusal());
}

TEST_F(AcmeClient, ReportsAProblemDocumentWithItsRetryAfter) {
  outbound::Response limited = FakeServer::problem(429, "rateLimited");
  limited.headers.emplace_back("retry-after", "Fri, 15 Jan 2027 09:00:00 GMT");
  replace("new-order", limited);
  const Error error = order().error();
  EXPECT_EQ(error.retry_after_s, 3'600);
  EXPECT_THAT(error.message, HasSubstr("details of rateLimited"));
  EXPECT_FALSE(error.is_refusal());
}

TEST_F(AcmeClient, DoesNotTakeAnErrorPageForARefusal) {
  replace("new-order", outbound::Response{.status = 403, .body = "<html>Blocked</html>"});
  EXPECT_FALSE(order().error().is_refusal());
  replace("nonce", FakeServer::problem(403, "unauthorized"));
  EXPECT_EQ(order().error().problem_type, "");
}

TEST_F(AcmeClient, NamesTheReplacedCertificateOnlyIfTheServerAcceptsThat) {
  ASSERT_TRUE(order("a.b"));
  EXPECT_EQ(server.orders.back().replaces, "");
  server.renewal_info = "{}";
  session = {};
  ASSERT_TRUE(order("a.b"));
  EXPECT_EQ(server.orders.back().replaces, "a.b");
  replace("new-order", FakeServer::problem(409, "alreadyReplaced"));
  ASSERT_TRUE(order("a.b"));
  EXPECT_EQ(server.orders.back().replaces, "");
}

TEST_F(AcmeClient, NeverFallsBackToPlaintext) {
  server.requests.clear();
  EXPECT_THAT(client.fetch_order(account, "http://ca.test/order/0").error().message, HasSubstr("https"));
  EXPECT_THAT(server.requests, testing::IsEmpty());
}

TEST_F(AcmeClient, CountsAnEarlierRevocationAsSuccess) {
  replace("revoke", FakeServer::problem(400, "alreadyRevoked"));
  EXPECT_TRUE(client.revoke("certificate", account.key_pem));
  replace("revoke", FakeServer::problem(500, "serverInternal"));
  EXPECT_FALSE(client.revoke("certificate", account.key_pem));
}

TEST(AcmeMessages, ComputesTheRenewalIdOfTheExampleInRfc9773) {
  EXPECT_EQ(renewal_id({.authority_key_id = *base::from_hex("69885B6B87464041E1B37B847BA0AE2CDE01C8D4"),
                        .serial_number = *base::from_hex("0087654321")}),
            "aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE");
}

TEST(AcmeMessages, ReadsRenewalWindows) {
  const auto window = parse_renewal_window(
      R"({"suggestedWindow":{"start":"2027-01-15T08:00:00.5Z","end":"2027-01-15T10:00:00+01:00"}})");
  ASSERT_TRUE(window);
  EXPECT_EQ(window->start_unix_s, kNow_s);
  EXPECT_EQ(window->end_unix_s, kNow_s + 3'600);
  EXPECT_FALSE(parse_renewal_window(
      R"({"suggestedWindow":{"start":"2027-01-15T08:00:00Z","end":"2027-01-15T08:00:00Z"}})"));
}

TEST(AcmeMessages, RejectsMalformedMessages) {
  for (const std::string& body :
       {std::string(), std::string("[]"), std::string("7"), std::string(R"({"status":7,"type":7})"),
        std::string(R"({"status":"new","suggestedWindow":7})"), std::string(60'000, '['),
        std::string(R"({"status":"pending","authorizations":[7],)"
                    R"("challenges":[{"type":"http-01","url":"u","token":"../a"}]})")}) {
    EXPECT_FALSE(parse_directory(body) || parse_order(body) || parse_authorization(body) ||
                 parse_renewal_window(body) || parse_problem(body))
        << body.substr(0, 100);
  }
}

TEST(AcmeMessages, KeepsAProblemShortAndPrintable) {
  const auto problem =
      parse_problem(R"({"type":"x","detail":"a\n\u001b[2J)" + std::string(9'000, 'b') + R"("})");
  ASSERT_TRUE(problem);
  EXPECT_LT(problem->detail.size(), 600U);
  EXPECT_TRUE(std::ranges::all_of(problem->detail, [](char c) { return c >= ' '; }));
}

}  // namespace
}  // namespace parley::acme
