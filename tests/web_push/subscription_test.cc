// Tests the validation of subscriptions.
#include "web_push/subscription.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/web_push/rfc_example.h"
#include "tls/base64url.h"

namespace parley::web_push {
namespace {

using rfc_example::kAuthSecret;
using rfc_example::kBrowserPublicKey;
using rfc_example::kEndpoint;
using ::testing::HasSubstr;
using ::testing::Not;

std::string in_standard_alphabet(std::string_view base64url) {
  std::string text(base64url);
  std::ranges::replace(text, '-', '+');
  std::ranges::replace(text, '_', '/');
  return text;
}

void expect_invalid(const std::expected<Subscription, SubscriptionError>& result, SubscriptionField field,
                    const std::string& cause) {
  ASSERT_FALSE(result) << cause;
  EXPECT_EQ(result.error().field, field) << cause;
  EXPECT_THAT(result.error().message, HasSubstr(cause));
  EXPECT_THAT(result.error().message, Not(HasSubstr("hunter2")));
}

TEST(PushSubscription, AcceptsBothAlphabetsWithAndWithoutPadding) {
  const Subscription expected = rfc_example::subscription();
  const std::string key(kBrowserPublicKey);
  const std::string auth(kAuthSecret);
  EXPECT_TRUE(Subscription::parse(kEndpoint, key + "=", auth + "==") == expected);
  EXPECT_TRUE(Subscription::parse(kEndpoint, in_standard_alphabet(key), in_standard_alphabet(auth)) ==
              expected);
  EXPECT_TRUE(Subscription::parse(kEndpoint, in_standard_alphabet(key) + "=",
                                  in_standard_alphabet(auth) + "==") == expected);
}

TEST(PushSubscription, IgnoresSurroundingWhiteSpace) {
  const auto padded = [](std::string_view text) { return " " + std::string(text) + "\r\n"; };
  EXPECT_TRUE(Subscription::parse(padded(kEndpoint), padded(kBrowserPublicKey), padded(kAuthSecret)) ==
              rfc_example::subscription());
}

TEST(PushSubscription, CanBeRestoredFromItsBytes) {
  const Subscription original = rfc_example::subscription();
  EXPECT_TRUE(Subscription::from_bytes(original.endpoint(), original.public_key(), original.auth_secret()) ==
              original);
}

TEST(PushSubscription, KeepsTheEndpointAndWritesItsOriginAsBrowsersDo) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"https://push.example.net/w/?token=a%2Bb", "https://push.example.net"},
      {"HTTPS://Push.Example.NET:443/a:B", "https://push.example.net"},
      {"https://push.example.net:8443/a", "https://push.example.net:8443"},
      {"https://[2001:db8::1]/a", "https://[2001:db8::1]"}};
  for (const auto& [endpoint, origin] : cases) {
    const Subscription subscription = Subscription::parse(endpoint, kBrowserPublicKey, kAuthSecret).value();
    EXPECT_EQ(subscription.endpoint(), endpoint);
    EXPECT_EQ(subscription.origin(), origin);
  }
}

TEST(PushSubscription, RejectsABadEndpointWithoutQuotingIt) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"", "must begin with https://"},
      {"http://push.example.net/hunter2", "must begin with https://"},
      {"push.example.net/hunter2", "must begin with https://"},
      {"https://ann:hunter2@push.example.net/a", "user name"},
      {"https://push.example.net/hunter2\r\nHost: a", "control characters"},
      {"https://push.example.net/hunter2/ä", "outside ASCII"},
      {std::string("https://push.example.net/hunter2") + '\0' + "a", "control characters"},
      {"https://push.example.net:hunter2/a", "not valid"},
      {"https://push.example.net:0/hunter2", "not valid"},
      {"https://", "not valid"}};
  for (const auto& [endpoint, cause] : cases) {
    SCOPED_TRACE(endpoint);
    expect_invalid(Subscription::parse(endpoint, kBrowserPublicKey, kAuthSecret), SubscriptionField::endpoint,
                   cause);
  }
}

TEST(PushSubscription, LimitsTheLengthOfTheEndpoint) {
  std::string endpoint = "https://push.example.net/hunter2";
  endpoint.resize(kMaxEndpointBytes, 'a');
  EXPECT_TRUE(Subscription::parse(endpoint, kBrowserPublicKey, kAuthSecret));
  expect_invalid(Subscription::parse(endpoint + "a", kBrowserPublicKey, kAuthSecret),
                 SubscriptionField::endpoint, "longer than 2048 bytes");
}

TEST(PushSubscription, RejectsABadPublicKey) {
  const std::string point = rfc_example::subscription().public_key();
  std::string off_the_curve = point;
  ++off_the_curve.back();
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"", "must have 65 bytes, but has 0"},
      {"hunter2!", "not in base64"},
      {std::string(1'000'000, 'A'), "longer than"},
      {tls::base64url('\x02' + point.substr(1, 32)), "must have 65 bytes, but has 33"},
      {tls::base64url('\x06' + point.substr(1)), "uncompressed point"},  // The hybrid form of the same point.
      {tls::base64url(off_the_curve), "on the curve"},
      {tls::base64url('\x04' + std::string(64, '\0')), "on the curve"}};
  for (const auto& [key, cause] : cases) {
    expect_invalid(Subscription::parse(kEndpoint, key, kAuthSecret), SubscriptionField::p256dh, cause);
  }
}

TEST(PushSubscription, RejectsABadAuthSecret) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"", "must have 16 bytes, but has 0"},
      {tls::base64url(std::string(17, 'a')), "must have 16 bytes, but has 17"},
      {std::string(kAuthSecret) + "=", "not in base64"},
      {"BTBZMqHH6r4Tts7J\xff"
       "aSIgg",
       "not in base64"}};
  for (const auto& [auth, cause] : cases) {
    expect_invalid(Subscription::parse(kEndpoint, kBrowserPublicKey, auth), SubscriptionField::auth, cause);
  }
}

}  // namespace
}  // namespace parley::web_push
