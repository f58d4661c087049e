// Tests the encryption of a push against the example of RFC 8291.
#include "web_push/encryption.h"

#include <gtest/gtest.h>

#include "tests/web_push/rfc_example.h"
#include "tls/base64url.h"

namespace parley::web_push {
namespace {

std::string decoded(std::string_view base64url) { return tls::from_any_base64(base64url).value(); }

TEST(PushEncryption, ReproducesTheExampleOfRfc8291) {
  const EphemeralKeys ephemeral{.key = tls::EcdhKey::from_bytes(decoded(rfc_example::kSenderPrivateKey),
                                                                decoded(rfc_example::kSenderPublicKey))
                                           .value(),
                                .salt = decoded(rfc_example::kSalt)};
  EXPECT_EQ(tls::base64url(encrypt(rfc_example::subscription(), rfc_example::kPlaintext, ephemeral)),
            rfc_example::kEncrypted);
}

TEST(PushEncryption, UsesANewSaltAndKeyForEachPush) {
  constexpr std::size_t kKeyOffset = 21;
  const std::string first = encrypt(rfc_example::subscription(), "same");
  const std::string second = encrypt(rfc_example::subscription(), "same");
  EXPECT_NE(first.substr(0, kSaltBytes), second.substr(0, kSaltBytes));
  EXPECT_NE(first.substr(kKeyOffset, tls::kP256PublicKeyBytes),
            second.substr(kKeyOffset, tls::kP256PublicKeyBytes));
}

TEST(PushEncryption, AddsAFixedOverhead) {
  EXPECT_EQ(encrypt(rfc_example::subscription(), "").size(), kEncryptionOverheadBytes);
  EXPECT_EQ(encrypt(rfc_example::subscription(), std::string(kMaxPlaintextBytes, 'a')).size(), 4'096U);
}

TEST(PushEncryption, RejectsKeysThatAreNotAPair) {
  const std::string private_key = decoded(rfc_example::kSenderPrivateKey);
  EXPECT_FALSE(tls::EcdhKey::from_bytes(private_key, decoded(rfc_example::kBrowserPublicKey)));
  EXPECT_FALSE(tls::EcdhKey::from_bytes(private_key.substr(1), decoded(rfc_example::kSenderPublicKey)));
}

}  // namespace
}  // namespace parley::web_push
