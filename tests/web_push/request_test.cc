// Tests the HTTP request for a push. Nothing is sent.
#include "web_push/request.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/web_push/rfc_example.h"

namespace parley::web_push {
namespace {

using ::testing::Contains;
using ::testing::Pair;
using ::testing::UnorderedElementsAre;

class PushRequest : public ::testing::Test {
 protected:
  std::expected<outbound::Request, std::string> build(const PushOptions& options = {}) {
    return build_request(rfc_example::subscription(), notification_, signer_, kBuilt_s, options);
  }

  static constexpr std::int64_t kBuilt_s = 1'800'000'000;
  Notification notification_{
      .title = "Confidential", .navigate = "https://chat.example.org/", .tag = "room-7"};
  VapidSigner signer_{VapidKey::generate(), Contact::parse("admin@example.org").value()};
};

TEST_F(PushRequest, PostsAnEncryptedBodyUnderTheAddressRules) {
  const outbound::Request request = build().value();
  EXPECT_EQ(request.method, "POST");
  EXPECT_EQ(request.url, rfc_example::kEndpoint);
  EXPECT_EQ(request.source, outbound::UrlSource::api);
  EXPECT_THAT(request.headers,
              UnorderedElementsAre(
                  Pair("Authorization", signer_.authorization("https://push.example.net", kBuilt_s)),
                  Pair("Content-Encoding", "aes128gcm"), Pair("Content-Type", "application/octet-stream"),
                  Pair("TTL", "86400"), Pair("Urgency", "high")));
  EXPECT_FALSE(request.body.contains(notification_.title));
}

TEST_F(PushRequest, DiscardsAResponseBodyThatIsTooLong) {
  EXPECT_TRUE(build().value().discards_large_response);
}

TEST_F(PushRequest, KeepsTheTimeToLiveWithinItsLimits) {
  const std::vector<std::pair<int, std::string>> cases = {
      {-5, "1"}, {0, "1"}, {60, "60"}, {99'999'999, "2419200"}};
  for (const auto& [seconds, header] : cases) {
    EXPECT_THAT(build({.time_to_live = std::chrono::seconds(seconds)}).value().headers,
                Contains(Pair("TTL", header)));
  }
}

TEST_F(PushRequest, NamesTheUrgency) {
  const std::vector<std::pair<Urgency, std::string>> cases = {
      {Urgency::very_low, "very-low"}, {Urgency::low, "low"}, {Urgency::normal, "normal"}};
  for (const auto& [urgency, header] : cases) {
    EXPECT_THAT(build({.urgency = urgency}).value().headers, Contains(Pair("Urgency", header)));
  }
}

TEST_F(PushRequest, AppliesTheSizeLimitToTheEncryptedBody) {
  notification_.body = std::string(16'384, 'a');
  EXPECT_EQ(build().value().body.size(), 2'743U);
  EXPECT_EQ(build({.size_limit = SizeLimit::reduced}).value().body.size(), 1'024U);
}

TEST_F(PushRequest, FailsForAnInvalidNotification) {
  notification_.title.clear();
  EXPECT_FALSE(build());
}

}  // namespace
}  // namespace parley::web_push
