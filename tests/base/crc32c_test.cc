// Tests the default and the portable implementation of CRC-32C.
#include "base/crc32c.h"

#include <gtest/gtest.h>

#include <random>
#include <string>

namespace parley::base {
namespace {

// The vectors are the standard check value for "123456789" and those of RFC 3720, appendix B.4.
TEST(Crc32c, MatchesPublishedTestVectors) {
  std::string ascending;
  for (int i = 0; i < 32; ++i) {
    ascending += static_cast<char>(i);
  }
  for (auto* const crc : {crc32c, crc32c_portable}) {
    EXPECT_EQ(crc("123456789", 0), 0xe306'9283);
    EXPECT_EQ(crc(std::string(32, '\0'), 0), 0x8a91'36aa);
    EXPECT_EQ(crc(std::string(32, '\xff'), 0), 0x62a8'ab43);
    EXPECT_EQ(crc(ascending, 0), 0x46dd'794e);
    EXPECT_EQ(crc("", 0), 0);
  }
}

TEST(Crc32c, ResumesAtAnyOffsetAndMatchesPortableVersion) {
  std::mt19937_64 random(7);
  for (int round = 0; round < 500; ++round) {
    std::string bytes(random() % 300, '\0');
    for (char& byte : bytes) {
      byte = static_cast<char>(random());
    }
    const std::size_t cut = bytes.empty() ? 0 : random() % bytes.size();
    const std::uint32_t whole = crc32c(bytes);
    EXPECT_EQ(crc32c(bytes.substr(cut), crc32c(bytes.substr(0, cut))), whole);
    EXPECT_EQ(crc32c_portable(bytes), whole);
    EXPECT_EQ(crc32c_portable(bytes.substr(cut), crc32c_portable(bytes.substr(0, cut))), whole);
  }
}

// The default version processes a long input in interleaved stripes, which it must join correctly.
TEST(Crc32c, MatchesPortableVersionForLongInputs) {
  std::mt19937_64 random(8);
  std::string bytes(20'000, '\0');
  for (char& byte : bytes) {
    byte = static_cast<char>(random());
  }
  for (std::size_t size = 4'000; size < bytes.size() - 8; size += size < 4'200 ? 1U : 97U) {
    const std::string_view part = std::string_view(bytes).substr(size % 8, size);
    const auto earlier = static_cast<std::uint32_t>(random());
    EXPECT_EQ(crc32c(part, earlier), crc32c_portable(part, earlier)) << size << " bytes";
  }
}

}  // namespace
}  // namespace parley::base
