#include "tests/identity/test_support.h"

#include <fmt/format.h>
#include <openssl/err.h>

#include <random>

#include "base/hex.h"
#include "base/unsigned_bytes.h"
#include "tests/support/test_environment.h"
#include "tls/base64url.h"

namespace parley::identity {
namespace {

using parley::testing::number_from_environment;

std::string padded_bytes(const BIGNUM* number, int size_bytes) {
  std::string bytes(static_cast<std::size_t>(size_bytes), '\0');
  tls::ensure_openssl(BN_bn2binpad(number, base::writable_unsigned_bytes(bytes), size_bytes) == size_bytes);
  return bytes;
}

}  // namespace

TestKey::TestKey(std::string algorithm, std::size_t rsa_bits) : algorithm_(std::move(algorithm)) {
  if (algorithm_ == "ES256") {
    key_.reset(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  } else if (algorithm_ == "EdDSA") {
    key_.reset(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"));
  } else {
    key_.reset(EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", rsa_bits));
  }
}

std::string TestKey::number(const char* name, int size_bytes) const {
  BIGNUM* value = nullptr;
  tls::ensure_openssl(EVP_PKEY_get_bn_param(key_.get(), name, &value) == 1);
  const tls::Owned<BIGNUM, BN_free> owner(value);
  return padded_bytes(value, size_bytes);
}

std::string TestKey::cose() const {
  if (algorithm_ == "ES256") {
    // The CBOR encoding of {1: 2, 3: -7, -1: 1, -2: x, -3: y}
    return unhex("a501020326200121") + cbor_bytes(number("qx", 32)) + unhex("22") +
           cbor_bytes(number("qy", 32));
  }
  if (algorithm_ == "EdDSA") {
    std::size_t size_bytes = 32;
    std::string x(size_bytes, '\0');
    tls::ensure_openssl(
        EVP_PKEY_get_raw_public_key(key_.get(), base::writable_unsigned_bytes(x), &size_bytes) == 1);
    return unhex("a401010327200621") + cbor_bytes(x);  // {1: 1, 3: -8, -1: 6, -2: x}
  }
  // {1: 3, 3: -257, -1: n, -2: 65537}
  return unhex("a401030339010020") + cbor_bytes(number("n", EVP_PKEY_get_size(key_.get()))) +
         unhex("2143010001");
}

std::string TestKey::jwk() const {
  if (algorithm_ == "ES256") {
    return fmt::format(R"({{"kty":"EC","crv":"P-256","x":"{}","y":"{}"}})", tls::base64url(number("qx", 32)),
                       tls::base64url(number("qy", 32)));
  }
  return fmt::format(R"({{"kty":"RSA","e":"AQAB","n":"{}"}})",
                     tls::base64url(number("n", EVP_PKEY_get_size(key_.get()))));
}

std::string TestKey::sign(std::string_view message) const {
  const tls::Owned<EVP_MD_CTX, EVP_MD_CTX_free> context(EVP_MD_CTX_new());
  EVP_PKEY_CTX* options = nullptr;
  const EVP_MD* digest = algorithm_ == "EdDSA" ? nullptr : EVP_sha256();
  tls::ensure_openssl(EVP_DigestSignInit(context.get(), &options, digest, nullptr, key_.get()) == 1);
  if (algorithm_ == "PS256") {
    EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING);
    EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST);
  }
  auto size_bytes = static_cast<std::size_t>(EVP_PKEY_get_size(key_.get()));
  std::string signature(size_bytes, '\0');
  tls::ensure_openssl(EVP_DigestSign(context.get(), base::writable_unsigned_bytes(signature), &size_bytes,
                                     base::unsigned_bytes(message), message.size()) == 1);
  return signature.substr(0, size_bytes);
}

std::string TestKey::sign_token(std::string_view header, std::string_view payload) const {
  const std::string message = tls::base64url(header) + "." + tls::base64url(payload);
  std::string signature = sign(message);
  if (algorithm_ == "ES256") {
    const unsigned char* der = base::unsigned_bytes(signature);
    const tls::Owned<ECDSA_SIG, ECDSA_SIG_free> parts(d2i_ECDSA_SIG(nullptr, &der, std::ssize(signature)));
    signature =
        padded_bytes(ECDSA_SIG_get0_r(parts.get()), 32) + padded_bytes(ECDSA_SIG_get0_s(parts.get()), 32);
  }
  return message + "." + tls::base64url(signature);
}

std::string unhex(std::string_view digits) { return base::from_hex(digits).value(); }

std::string with_length(std::string_view bytes) {
  return unhex(fmt::format("{:04x}", bytes.size())).append(bytes);
}

std::string cbor_bytes(std::string_view bytes) { return unhex("59") + with_length(bytes); }

void for_each_mutation(const std::string& original, const std::function<void(const std::string&)>& check) {
  const std::uint64_t first = number_from_environment("PARLEY_SEED", 1);
  const std::uint64_t end = first + number_from_environment("PARLEY_RUNS", 200);
  for (std::uint64_t seed = first; seed < end && !::testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("PARLEY_SEED={}", seed));
    std::mt19937_64 random(seed);
    std::string bytes = original;
    for (auto edits = 1 + random() % 3; edits > 0 && !bytes.empty(); --edits) {
      const std::size_t position = random() % bytes.size();
      const std::size_t removed = random() % 16 == 0 ? bytes.size() : random() % 2;
      const std::size_t inserted = random() % 2;
      const char byte = random() % 2 == 0 ? bytes[random() % bytes.size()] : static_cast<char>(random());
      bytes.replace(position, removed, inserted, byte);
    }
    if (bytes != original) {
      check(bytes);
      EXPECT_EQ(ERR_get_error(), 0U) << "a leftover OpenSSL error would disturb TLS on this thread";
    }
  }
}

}  // namespace parley::identity
