// Tests request ids (UUIDv7) and hex encoding.
#include "base/request_id.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <string>

#include "base/hex.h"

namespace parley::base {
namespace {

// The example from RFC 9562, appendix A.6.
constexpr const char* kExample = "017f22e2-79b0-7cc3-98c4-dc0c0c07398f";

TEST(RequestId, ParsesRfcExample) {
  const auto id = parse_request_id(kExample);
  ASSERT_TRUE(id.has_value());
  EXPECT_EQ(id->unix_ms(), 1645557742000);
  EXPECT_EQ(to_string(*id), kExample);
}

TEST(RequestId, IdsAreOrderedByTime) {
  const std::array<std::uint8_t, 10> high{255, 255, 255, 255, 255, 255, 255, 255, 255, 255};
  const std::array<std::uint8_t, 10> low{};
  EXPECT_LT(make_request_id(1000, high), make_request_id(1001, low));
  const auto parsed = parse_request_id(to_string(make_request_id(1000, high)));
  ASSERT_TRUE(parsed.has_value());
  EXPECT_EQ(*parsed, make_request_id(1000, high));
}

TEST(RequestId, RejectsTextThatIsNotUuid7) {
  for (const std::string text : {
           "",
           "017f22e2-79b0-7cc3-98c4-dc0c0c07398",    // Too short.
           "017f22e2-79b0-7cc3-98c4-dc0c0c07398f0",  // Too long.
           "017f22e2-79b0-4cc3-98c4-dc0c0c07398f",   // Version 4.
           "017f22e2-79b0-7cc3-18c4-dc0c0c07398f",   // Wrong variant.
           "017f22e2x79b0-7cc3-98c4-dc0c0c07398f",   // Missing dash.
           "017f22e2-79b0-7cc3-98c4-dc0c0c07398g",   // Not a hex digit.
           "017f22e-279b0-7cc3-98c4-dc0c0c07398f",   // Misplaced dash.
       }) {
    EXPECT_FALSE(parse_request_id(text).has_value()) << text;
  }
}

TEST(Hex, RoundTripsAndRejectsInvalidText) {
  const std::string bytes("\x00\x7f\xff", 3);
  EXPECT_EQ(to_hex(bytes), "007fff");
  EXPECT_EQ(from_hex("007FfF"), bytes);
  EXPECT_FALSE(from_hex("0").has_value());
  EXPECT_FALSE(from_hex("0x").has_value());
}

}  // namespace
}  // namespace parley::base
