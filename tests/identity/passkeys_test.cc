#include "identity/passkeys.h"

#include <fmt/format.h>

#include "identity/cbor_map.h"
#include "tests/identity/test_support.h"
#include "tls/base64url.h"

namespace parley::identity {
namespace {

RelyingParty example_party() { return {.id = "example.org", .origin = "https://example.org"}; }

// Produces the responses of a browser and an authenticator. A test overrides the fields that should be wrong.
struct Authenticator {
  TestKey key{"ES256"};
  std::string public_key = key.cose();
  std::string credential_id = "credential";
  std::string type_prefix = "webauthn";
  std::string challenge = "challenge";
  std::string origin = "https://example.org";
  bool is_cross_origin = false;
  std::string party_id = "example.org";
  unsigned flags = 0x01;
  std::string extensions;

  [[nodiscard]] std::string client_data(std::string_view type) const {
    return fmt::format(R"({{"type":"{}.{}","challenge":"{}","origin":"{}","crossOrigin":{}}})", type_prefix,
                       type, tls::base64url(challenge), origin, is_cross_origin);
  }
  [[nodiscard]] std::string data_header(unsigned extra_flags) const {
    return tls::sha256(party_id) + static_cast<char>(flags | extra_flags) + unhex("01020304");
  }
  [[nodiscard]] std::string attestation() const {
    // The CBOR encoding of {"fmt": "none", "attStmt": {}, "authData": ...}
    return unhex("a363666d74646e6f6e656761747453746d74a0686175746844617461") +
           cbor_bytes(data_header(0x40) + std::string(16, '\0') + with_length(credential_id) + public_key +
                      extensions);
  }
  [[nodiscard]] Assertion assertion() const {
    const std::string data = data_header(0) + extensions;
    return {client_data("get"), data, key.sign(data + tls::sha256(client_data("get")))};
  }
  [[nodiscard]] Result<Passkey> enroll() const {
    return verify_registration(example_party(), "challenge", client_data("create"), attestation());
  }
  [[nodiscard]] Result<std::uint32_t> verify(const Assertion& response) const {
    return verify_assertion(example_party(), "challenge", public_key, response);
  }
};

void expect_both_fail(const Authenticator& device, std::string_view text) {
  EXPECT_TRUE(fails_with(device.enroll(), text)) << text;
  EXPECT_TRUE(fails_with(device.verify(device.assertion()), text)) << text;
}

TEST(Passkeys, DerivesTheRelyingParty) {
  EXPECT_EQ(relying_party_of("https://Example.org:443/").value().origin, "https://example.org");
  EXPECT_EQ(relying_party_of("https://bücher.example:8443").value().id, "xn--bcher-kva.example");
  EXPECT_EQ(relying_party_of("http://localhost:8080").value().origin, "http://localhost:8080");
  EXPECT_TRUE(fails_with(relying_party_of("http://localhost.example.org"), "HTTPS"));
  EXPECT_TRUE(fails_with(relying_party_of("http://127.0.0.1:8080"), "IP address"));
  EXPECT_TRUE(fails_with(relying_party_of("https://[::1]"), "IP address"));
  EXPECT_TRUE(fails_with(relying_party_of("null"), "web address"));
}

// The test vector "ES256 Credential with No Attestation" of WebAuthn Level 3.
TEST(Passkeys, AcceptsTheExampleOfTheSpecification) {
  const auto passkey = verify_registration(
      example_party(), "challenge", Authenticator{}.client_data("create"),
      unhex(
          "a363666d74646e6f6e656761747453746d74a068617574684461746158a4bfabc37432958b063360d3ad6461c9c4735ae7"
          "f8edd46592a5e0f01452b2e4b559000000008446ccb9ab1db374750b2367ff6f3a1f0020f91f391db4c9b2fde0ea70189c"
          "ba3fb63f579ba6122b33ad94ff3ec330084be4a5010203262001215820afefa16f97ca9b2d23eb86ccb64098d20db90856"
          "062eb249c33a9b672f26df61225820930a56b87a2fca66334b03458abf879717c12cc68ed73290af2e2664796b9220"));
  ASSERT_TRUE(passkey);
  const Assertion assertion{
      R"({"type":"webauthn.get","challenge":"OcDnUhQXulTUPo3JUXT0I97pvzzYBP9tZchXyav01Ag",)"
      R"("origin":"https://example.org","crossOrigin":false})",
      unhex("bfabc37432958b063360d3ad6461c9c4735ae7f8edd46592a5e0f01452b2e4b51900000000"),
      unhex("3046022100f50a4e2e4409249c4a853ba361282f09841df4dd4547a13a87780218deffcd380221008480ac0f0b935381"
            "74f575bf11a1dd5d78c6e486013f937295ea13653e331e87")};
  const std::string challenge = unhex("39c0e7521417ba54d43e8dc95174f423dee9bf3cd804ff6d65c857c9abf4d408");
  EXPECT_EQ(verify_assertion(example_party(), challenge, passkey->public_key, assertion).value(), 0U);
}

TEST(Passkeys, AcceptsEachAlgorithmAndSkipsExtensions) {
  for (const char* algorithm : {"ES256", "EdDSA", "RS256"}) {
    const Authenticator device{.key = TestKey(algorithm), .flags = 0x81, .extensions = unhex("a1617802")};
    const Passkey passkey = device.enroll().value();
    EXPECT_EQ(passkey.credential_id, device.credential_id);
    EXPECT_EQ(passkey.public_key, device.public_key);
    EXPECT_EQ(passkey.sign_count, 0x01020304U);
    EXPECT_EQ(device.verify(device.assertion()).value(), 0x01020304U);
    EXPECT_TRUE(fails_with(device.verify(Authenticator{}.assertion()), "signature"));
  }
}

TEST(Passkeys, RejectsEachWrongField) {
  expect_both_fail({.type_prefix = "payment"}, "malformed");
  expect_both_fail({.challenge = "other"}, "challenge");
  expect_both_fail({.origin = "https://example.org:8443"}, "different address");
  expect_both_fail({.origin = std::string(40'000, 'x')}, "too large");
  expect_both_fail({.is_cross_origin = true}, "frame");
  expect_both_fail({.party_id = "example.com"}, "does not belong");
  expect_both_fail({.flags = 0x04}, "present");
  expect_both_fail({.flags = 0x11}, "malformed");
  expect_both_fail({.flags = 0x81}, "malformed");
  expect_both_fail({.extensions = unhex("a0")}, "malformed");
}

TEST(Passkeys, RejectsUnusableKeysAndIds) {
  expect_both_fail({.key = TestKey("RS256", 1024)}, "public key");
  Authenticator off_curve;
  off_curve.public_key.back() ^= 1;
  expect_both_fail(off_curve, "public key");
  Authenticator padded;
  ++padded.public_key.front();  // The first byte holds the number of entries in the CBOR map.
  padded.public_key += unhex("02") + cbor_bytes(std::string(2048, 'x'));
  EXPECT_TRUE(fails_with(padded.enroll(), "too large"));
  EXPECT_TRUE(Authenticator{.credential_id = std::string(1023, 'x')}.enroll());
  EXPECT_FALSE(Authenticator{.credential_id = std::string(1024, 'x')}.enroll());
  EXPECT_FALSE(Authenticator{.credential_id = ""}.enroll());
}

TEST(Passkeys, LimitsCbor) {
  const auto nested = [](std::size_t depth) { return unhex("a101") + std::string(depth, '\x81') + '\0'; };
  EXPECT_TRUE(read_cbor_map(nested(10)));
  ASSERT_FALSE(read_cbor_map(nested(300)));
  // Each of these inputs must be rejected. In order, they are: three inputs that declare a huge length, a map
  // of indefinite length, a tag, a repeated label, an array instead of a map, and an empty input.
  for (const char* hex : {"a1019a7fffffff", "bb8000000000000000", "a1015bffffffffffffffff", "bfff",
                          "a101c100", "a201010102", "80", ""}) {
    EXPECT_FALSE(read_cbor_map(unhex(hex))) << hex;
  }
}

TEST(Passkeys, HandlesDamagedResponses) {
  for (const char* algorithm : {"ES256", "EdDSA", "RS256"}) {
    const Authenticator device{.key = TestKey(algorithm)};
    for_each_mutation(device.attestation(), [&](const std::string& bytes) {
      // No signature covers the attestation, so a mutated attestation may be accepted. In that case, the
      // passkey's credential id and public key must come from the mutated bytes.
      const auto passkey =
          verify_registration(example_party(), "challenge", device.client_data("create"), bytes);
      EXPECT_TRUE(!passkey || bytes.contains(passkey->credential_id + passkey->public_key));
    });
    for (const auto field :
         {&Assertion::client_data_json, &Assertion::authenticator_data, &Assertion::signature}) {
      const Assertion original = device.assertion();
      for_each_mutation(original.*field, [&](const std::string& bytes) {
        Assertion damaged = original;
        damaged.*field = bytes;
        EXPECT_FALSE(device.verify(damaged));
      });
    }
  }
}

}  // namespace

}  // namespace parley::identity
