// Tests parsing and formatting of the address at which browsers reach a node. The address appears in a node's
// flags, and among the addresses that each node announces to the cluster.
#include "base/net/web_address.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace parley::base {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

TEST(WebAddress, ParsesHostWithPortOrUrl) {
  const struct {
    const char* text;
    const char* url;
    const char* announced;
  } rows[] = {
      {"192.0.2.7:8080", "http://192.0.2.7:8080/", "192.0.2.7:8080"},
      {"chat.example.org:443", "https://chat.example.org/", "chat.example.org:443"},
      {"https://chat.example.org", "https://chat.example.org/", "chat.example.org:443"},
      {"HTTP://Chat.example.org/", "http://chat.example.org/", "Chat.example.org:80"},
      {"https://chat.example.org:8443", "https://chat.example.org:8443/", "https://chat.example.org:8443/"},
      {"https://example.org/chat", "https://example.org/chat/", "https://example.org/chat/"},
      {"http://[2001:db8::1]", "http://[2001:db8::1]/", "[2001:db8::1]:80"},
      {"http://[2001:db8::1]:8080/a/b/", "http://[2001:db8::1]:8080/a/b/", "http://[2001:db8::1]:8080/a/b/"},
  };
  for (const auto& row : rows) {
    const auto address = parse_web_address(row.text);
    ASSERT_TRUE(address) << address.error();
    EXPECT_EQ(url_of(*address), row.url);
    EXPECT_EQ(to_string(*address), row.announced);
    EXPECT_EQ(url_of(*parse_web_address(to_string(*address))), row.url) << row.text;
  }
}

TEST(WebAddress, RejectsInvalidAddressesAndSuggestsFix) {
  EXPECT_THAT(parse_web_address("chat.example.org").error(), HasSubstr("https://chat.example.org"));
  EXPECT_THAT(parse_web_address("ftp://chat.example.org").error(), HasSubstr("https://"));
  EXPECT_THAT(parse_web_address("chat.example.org/chat").error(), Not(HasSubstr("8080")));
  EXPECT_THAT(parse_web_address("https://b\u00fccher.example").error(), HasSubstr("xn--"));
  for (const std::string text :
       {"", ":8080", "https://", "https:///chat/", "https://a b", "https://me:secret@example.org",
        "https://example.org/?page", "https://example.org/#chat", "https://example.org//chat",
        "https://example.org/chat/../", "https://example.org:0", "https://example.org:http", "a;b:80", "*:80",
        "https://::1", "https://example.org/\r\nX: y"}) {
    EXPECT_FALSE(parse_web_address(text)) << text;
  }
  EXPECT_FALSE(parse_web_address("https://example.org/" + std::string(300, 'a')));
}

}  // namespace
}  // namespace parley::base
