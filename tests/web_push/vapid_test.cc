// Tests VAPID keys, the sender's contact address and the cache of tokens. interop_test.cc verifies the
// signatures.
#include "web_push/vapid.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <nlohmann/json.hpp>

#include "tls/base64url.h"
#include "tls/ecdh.h"

namespace parley::web_push {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;

nlohmann::json claims_of(const std::string& authorization) {
  const std::size_t start = authorization.find('.') + 1;
  return nlohmann::json::parse(
      tls::from_any_base64(authorization.substr(start, authorization.rfind('.') - start)).value());
}

class VapidTokens : public ::testing::Test {
 protected:
  static constexpr std::int64_t kStart_s = 1'800'000'000;
  const std::string origin_ = "https://push.example.net";
  const VapidKey key_ = VapidKey::generate();
  VapidSigner signer_{key_, Contact::parse("admin@example.org").value()};
};

TEST_F(VapidTokens, NameTheOriginTheContactAndTheKey) {
  const std::string authorization = signer_.authorization(origin_, kStart_s);
  EXPECT_THAT(authorization, StartsWith("vapid t="));
  EXPECT_THAT(authorization, EndsWith(", k=" + key_.public_key()));
  const nlohmann::json expected = {
      {"aud", origin_}, {"exp", kStart_s + 12 * 3'600}, {"sub", "mailto:admin@example.org"}};
  EXPECT_EQ(claims_of(authorization), expected);
  EXPECT_EQ(claims_of(signer_.authorization("https://other.example.net", kStart_s)).at("aud"),
            "https://other.example.net");
}

TEST_F(VapidTokens, AreRenewedAtMostHourlyAndLongBeforeTheyExpire) {
  std::string current = signer_.authorization(origin_, kStart_s);
  std::int64_t renewed_s = kStart_s;
  for (std::int64_t now_s = kStart_s; now_s < kStart_s + 2 * 86'400; now_s += 600) {
    if (const std::string next = signer_.authorization(origin_, now_s); next != current) {
      EXPECT_GE(now_s - renewed_s, 3'600);
      current = next;
      renewed_s = now_s;
    }
    ASSERT_GE(claims_of(current).at("exp").get<std::int64_t>() - now_s, 6 * 3'600);
  }
}

TEST_F(VapidTokens, AreRenewedOnlyIfTheClockIsSetFarBack) {
  const std::string first = signer_.authorization(origin_, kStart_s);
  EXPECT_EQ(signer_.authorization(origin_, kStart_s - 60), first);
  const std::int64_t yesterday_s = kStart_s - 86'400;
  EXPECT_EQ(claims_of(signer_.authorization(origin_, yesterday_s)).at("exp"), yesterday_s + kTokenLifetime_s);
}

TEST_F(VapidTokens, AreEvictedInTheOrderOfTheirLastUse) {
  const std::string busy = signer_.authorization(origin_, kStart_s);
  const std::string idle = signer_.authorization("https://idle.example.net", kStart_s);
  for (std::size_t number = 0; number < kMaxCachedTokens; ++number) {
    ASSERT_NE(signer_.authorization("https://" + std::to_string(number) + ".example.net", kStart_s), busy);
    ASSERT_EQ(signer_.authorization(origin_, kStart_s + 1), busy);
  }
  EXPECT_NE(signer_.authorization("https://idle.example.net", kStart_s + 1), idle);
}

TEST_F(VapidTokens, AreSharedBetweenThreads) {
  const auto authorize = [this] { return signer_.authorization(origin_, kStart_s); };
  auto other = std::async(std::launch::async, authorize);
  const std::string own = authorize();
  EXPECT_EQ(other.get(), own);
}

TEST(VapidKeys, SurviveBeingStored) {
  const VapidKey key = VapidKey::generate();
  EXPECT_TRUE(tls::is_p256_public_key(tls::from_any_base64(key.public_key()).value()));
  EXPECT_EQ(VapidKey::from_pem(key.private_key_pem()).value().public_key(), key.public_key());
  EXPECT_NE(VapidKey::generate().public_key(), key.public_key());
}

TEST(VapidKeys, CannotBeLoadedFromDamagedText) {
  EXPECT_FALSE(VapidKey::from_pem(""));
  EXPECT_FALSE(VapidKey::from_pem(VapidKey::generate().private_key_pem().substr(0, 100)));
}

TEST(VapidContact, AcceptsAddressesAsPeopleTypeThem) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"admin@example.org", "mailto:admin@example.org"},
      {" MAILTO: Ann+push@Example.org\r\n", "mailto:Ann+push@Example.org"},
      {"https://chat.example.org", "https://chat.example.org"},
      {"HTTPS://chat.example.org:8443/@ann", "https://chat.example.org:8443/@ann"}};
  for (const auto& [text, uri] : cases) {
    EXPECT_EQ(Contact::parse(text).value().uri(), uri);
  }
}

TEST(VapidContact, RejectsWhatAPushServiceWouldReject) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"", "one e-mail address"},
      {"example.org", "one e-mail address"},
      {"@example.org", "one e-mail address"},
      {"Ann <ann@example.org>", "one e-mail address"},
      {"ann@example.org,bob@example.org", "one e-mail address"},
      {"http://chat.example.org", "must begin with https://"},
      {"ann@", "public domain"},
      {"ann@localhost", "public domain"},
      {"ann@chat.INVALID", "public domain"},
      {"ann@chat.invalid.", "public domain"},
      {"https://chat.localhost:8443", "public domain"},
      {"https://192.0.2.1", "public domain"},
      {"https://[2001:db8::1]", "public domain"},
      {std::string(kMaxContactBytes, 'a') + "@example.org", "longer than 256 bytes"}};
  for (const auto& [text, cause] : cases) {
    const auto contact = Contact::parse(text);
    ASSERT_FALSE(contact) << text;
    EXPECT_THAT(contact.error(), HasSubstr(cause)) << text;
  }
}

}  // namespace
}  // namespace parley::web_push
