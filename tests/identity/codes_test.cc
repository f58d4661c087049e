#include <array>
#include <cstdio>
#include <set>

#include "identity/recovery_codes.h"
#include "identity/totp.h"
#include "tests/identity/test_support.h"

namespace parley::identity {
namespace {

constexpr std::string_view kRfcSecret = "12345678901234567890";

TEST(Totp, MatchesTheVectorsOfRfc6238) {
  EXPECT_EQ(match_totp(kRfcSecret, "287082", 59'000), 1U);
  EXPECT_EQ(match_totp(kRfcSecret, "081804", 1111111109'000), 0x23523ecU);
  EXPECT_EQ(match_totp(kRfcSecret, "050471", 1111111111'000), 0x23523edU);
  EXPECT_EQ(match_totp(kRfcSecret, "005924", 1234567890'000), 0x273ef07U);
  EXPECT_EQ(match_totp(kRfcSecret, "279037", 2000000000'000), 0x3f940aaU);
  EXPECT_EQ(match_totp(kRfcSecret, "353130", 20000000000'000), 0x27bc86aaU);
}

TEST(Totp, AcceptsACodeFromOathtool) {
  const std::string secret = new_totp_secret();
  EXPECT_NE(secret, new_totp_secret());
  const std::string command = "oathtool --totp --now @1800000000 --base32 " + totp_secret_text(secret);
  // NOLINTNEXTLINE(bugprone-command-processor): a base32 secret has no characters that the shell interprets
  const std::unique_ptr<FILE, decltype(&pclose)> output(popen(command.c_str(), "r"), &pclose);
  std::array<char, 16> code{};
  ASSERT_NE(std::fgets(code.data(), code.size(), output.get()), nullptr);
  EXPECT_EQ(match_totp(secret, code.data(), 1800000000'000), 60'000'000U) << command;
}

TEST(Totp, AllowsOneStepOfSlack) {
  EXPECT_FALSE(match_totp(kRfcSecret, "969429", 59'999));
  EXPECT_EQ(match_totp(kRfcSecret, "969429", 60'000), 3U);
  EXPECT_EQ(match_totp(kRfcSecret, "969429", 149'999), 3U);
  EXPECT_FALSE(match_totp(kRfcSecret, "969429", 150'000));
}

TEST(Totp, AcceptsCodesAsPeopleTypeThem) {
  for (const char* typed :
       {" 287 082\r\n", "287-082", "２８７　０８２", "287\u00a0082\u200b", "287–082", "٢٨٧٠٨٢"}) {
    EXPECT_EQ(match_totp(kRfcSecret, typed, 59'000), 1U) << typed;
  }
}

TEST(Totp, RejectsOtherTextAndAnEmptySecret) {
  for (const char* typed : {"", "-", "28708", "2870820", "94287082", "287083", "287082x", "287082\xff"}) {
    EXPECT_FALSE(match_totp(kRfcSecret, typed, 59'000)) << typed;
  }
  EXPECT_FALSE(match_totp("", "328482", 0));
}

TEST(Totp, EscapesTheLabelOfTheUri) {
  EXPECT_EQ(totp_uri("foobar", "R&D:8443", "zoë"),
            "otpauth://totp/R%26D%208443:zo%C3%AB?secret=MZXW6YTBOI&issuer=R%26D%208443");
}

TEST(RecoveryCodes, AreDistinctAndDependOnlyOnTheSeed) {
  std::set<std::string> hashes;
  for (const char byte : {'a', 'b', 'a'}) {
    for (const std::string& code : derive_recovery_codes(std::string(32, byte))) {
      EXPECT_EQ(code.size(), 29U);
      hashes.insert(recovery_code_hash(code).value());
    }
  }
  EXPECT_EQ(hashes.size(), 20U);
}

TEST(RecoveryCodes, HaveOneHashHoweverTheyAreTyped) {
  for (const char* typed : {"011m-x9qd-40hv-tc5e-b8wn-r3fz", " OIlM X9QD 40HV–TC5E B8WNＲ３FZ\n"}) {
    EXPECT_EQ(recovery_code_hash(typed), tls::sha256("011mx9qd40hvtc5eb8wnr3fz")) << typed;
  }
  for (const char* typed :
       {"", "287082", "011m-x9qd-40hv-tc5e-b8wn-r3f!", "011m-x9qd-40hv-tc5e-b8wn-r3fzz"}) {
    EXPECT_FALSE(recovery_code_hash(typed)) << typed;
  }
}

}  // namespace

}  // namespace parley::identity
