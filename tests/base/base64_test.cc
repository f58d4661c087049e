// Tests that base64 decoding accepts exactly the texts that encoding produces.
#include "base/base64.h"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <utility>

namespace parley::base {
namespace {

constexpr auto kBase64Samples =
    std::to_array<std::pair<Base64Variant, std::string_view>>({{Base64Variant::standard_padded, "+/8="},
                                                               {Base64Variant::standard_unpadded, "+/8"},
                                                               {Base64Variant::url_padded, "-_8="},
                                                               {Base64Variant::url_unpadded, "-_8"}});

TEST(Base64, EachVariantAcceptsOnlyItsOwnText) {
  for (const auto& [variant, text] : kBase64Samples) {
    EXPECT_EQ(to_base64("\xfb\xff", variant), text);
    EXPECT_EQ(from_base64({}, variant), "");
    for (const auto& [other_variant, other_text] : kBase64Samples) {
      EXPECT_EQ(from_base64(other_text, variant).value_or("invalid"),
                other_variant == variant ? "\xfb\xff" : "invalid");
    }
  }
}

TEST(Base64, NoBytesHaveASecondSpelling) {
  for (const auto& [variant, sample] : kBase64Samples) {
    for (std::size_t at = 0; at <= sample.size(); ++at) {
      for (int byte = 0; byte < 256; ++byte) {
        const std::string text = std::string(sample).replace(at, 1, 1, static_cast<char>(byte));
        if (const auto bytes = from_base64(text, variant)) {
          ASSERT_EQ(to_base64(*bytes, variant), text);
        }
      }
    }
  }
}

TEST(Base64, DecodingIntoABufferNeedsTheExactSize) {
  std::array<unsigned char, 2> bytes{};
  EXPECT_TRUE(from_base64_into(bytes, "-_8", Base64Variant::url_unpadded));
  EXPECT_EQ(bytes, (std::array<unsigned char, 2>{0xfb, 0xff}));
  for (const char* const text : {"", "AA", "AAAA", "-\3038"}) {
    EXPECT_FALSE(from_base64_into(bytes, text, Base64Variant::url_unpadded)) << text;
  }
}

}  // namespace
}  // namespace parley::base
