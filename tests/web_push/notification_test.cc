// Tests the JSON of a notification, and how its text is shortened.
#include "web_push/notification.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>
#include <nlohmann/json.hpp>

#include "web_push/encryption.h"

namespace parley::web_push {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;

class PushNotification : public ::testing::Test {
 protected:
  static std::string repeated(const std::string& text, std::size_t count) {
    std::string result;
    for (; count > 0; --count) {
      result += text;
    }
    return result;
  }
  [[nodiscard]] std::string encoded(SizeLimit limit = SizeLimit::normal) const {
    return encode_notification(notification_, limit).value();
  }
  [[nodiscard]] std::size_t push_bytes(SizeLimit limit = SizeLimit::normal) const {
    return encoded(limit).size() + kEncryptionOverheadBytes;
  }
  [[nodiscard]] std::string field(const char* name, SizeLimit limit = SizeLimit::normal) const {
    return nlohmann::json::parse(encoded(limit)).at("notification").at(name);
  }
  [[nodiscard]] std::string problem() const {
    const auto result = encode_notification(notification_, SizeLimit::normal);
    return result ? "" : result.error();
  }

  Notification notification_{.title = "Ann", .navigate = "https://chat.example.org/#/7"};
};

TEST_F(PushNotification, OmitsFieldsThatAreNotSet) {
  EXPECT_EQ(nlohmann::json::parse(encoded()), nlohmann::json::parse(R"({"web_push": 8030,
      "notification": {"title": "Ann", "navigate": "https://chat.example.org/#/7"}})"));
}

TEST_F(PushNotification, HasAllFieldsAndKeepsTextAsText) {
  notification_.body = "\",\"silent\":true,\n<b>";
  notification_.tag = "room-7";
  notification_.app_badge = 0;
  EXPECT_EQ(nlohmann::json::parse(encoded()), nlohmann::json::parse(R"({"web_push": 8030, "app_badge": 0,
      "notification": {"title": "Ann", "body": "\",\"silent\":true,\n<b>", "tag": "room-7", "app_badge": 0,
                       "navigate": "https://chat.example.org/#/7"}})"));
}

TEST_F(PushNotification, ShortensTheBodyOnlyIfItDoesNotFit) {
  notification_.body = "a";
  notification_.body.append(max_push_bytes(SizeLimit::normal) - push_bytes(), 'a');
  EXPECT_EQ(field("body"), notification_.body);
  EXPECT_EQ(push_bytes(), 2'743U);
  notification_.body += 'a';
  EXPECT_THAT(field("body"), EndsWith("a…"));
  EXPECT_EQ(push_bytes(), 2'743U);
}

TEST_F(PushNotification, CutsAfterAWholeCharacterAtEveryAlignment) {
  // In JSON, a control character such as \u0001 takes six bytes.
  constexpr std::size_t kLongestCharacterBytes = 6;
  for (const SizeLimit limit : {SizeLimit::normal, SizeLimit::reduced}) {
    for (const std::string character : {"ä", "会", "🍉", "\"", "\x01"}) {
      for (std::size_t offset = 0; offset < kLongestCharacterBytes; ++offset) {
        notification_.body = std::string(offset, 'a') + repeated(character, 3'000);
        EXPECT_THAT(field("body", limit), EndsWith(character + "…"));
        EXPECT_LE(push_bytes(limit), max_push_bytes(limit));
        EXPECT_GT(push_bytes(limit), max_push_bytes(limit) - kLongestCharacterBytes);
      }
    }
  }
}

TEST_F(PushNotification, ShortensTheTitle) {
  notification_.title = repeated("会", 1'000);
  EXPECT_EQ(field("title"), repeated("会", 65) + "…");
}

TEST_F(PushNotification, FitsTheReducedLimitWithAllFieldsAtTheirLimits) {
  notification_.title = std::string(1'000, 't');
  notification_.body = std::string(16'384, 'b');
  notification_.navigate.resize(kMaxNavigateBytes, 'n');
  notification_.tag = std::string(kMaxTagBytes, 'g');
  notification_.app_badge = std::numeric_limits<std::uint32_t>::max();
  EXPECT_EQ(push_bytes(SizeLimit::reduced), 1'024U);
  EXPECT_THAT(field("body", SizeLimit::reduced), EndsWith("b…"));
  EXPECT_EQ(field("navigate", SizeLimit::reduced), notification_.navigate);
}

TEST_F(PushNotification, EscapesInvalidUtf8) {
  notification_.title = "a\xff";
  notification_.body = std::string(5'000, '\x80');
  EXPECT_EQ(field("title"), "a\\xff");
  EXPECT_LE(push_bytes(), max_push_bytes(SizeLimit::normal));
}

TEST_F(PushNotification, NeedsATitle) {
  notification_.title = " \n";
  EXPECT_THAT(problem(), HasSubstr("title"));
}

TEST_F(PushNotification, NeedsAnAbsoluteUrlWithinTheLimit) {
  for (const std::string& url :
       std::vector<std::string>{"", "/#/7", "javascript:alert(1)", "https://example.org/\xff",
                                "https://example.org/" + std::string(kMaxNavigateBytes, 'a'),
                                "https://example.org/" + std::string(kMaxNavigateBytes / 2, '"')}) {
    notification_.navigate = url;
    EXPECT_THAT(problem(), HasSubstr("URL")) << url;
  }
  notification_.navigate = "http://localhost:7001/#/7";
  EXPECT_EQ(problem(), "");
}

TEST_F(PushNotification, RejectsABadTag) {
  for (const std::string& tag : {std::string(kMaxTagBytes + 1, 'a'), std::string("\xff")}) {
    notification_.tag = tag;
    EXPECT_THAT(problem(), HasSubstr("tag"));
  }
}

}  // namespace
}  // namespace parley::web_push
