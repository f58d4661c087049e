#include "tls/p256_keys.h"

#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include <array>

#include "base/unsigned_bytes.h"
#include "tls/p256_openssl.h"

namespace parley::tls {
namespace {

constexpr int kP256Bits = 256;

std::string to_32_bytes(const BIGNUM* number) {
  std::array<unsigned char, kP256Bits / 8> bytes{};
  ensure_openssl(BN_bn2binpad(number, bytes.data(), bytes.size()) > 0);
  return std::string(view_of(bytes.data(), bytes.size()));
}

std::string coordinate_of(const EVP_PKEY& key, const char* name) {
  BIGNUM* number = nullptr;
  ensure_openssl(EVP_PKEY_get_bn_param(&key, name, &number) == 1);
  return to_32_bytes(Owned<BIGNUM, BN_free>(number).get());
}

}  // namespace

Result<Key> read_p256_key(std::string_view key_pem) {
  const Owned<BIO, BIO_free> bio(BIO_new_mem_buf(key_pem.data(), static_cast<int>(key_pem.size())));
  const auto refuse_passphrase = [](char*, int, int, void*) { return -1; };
  Key key(bio ? PEM_read_bio_PrivateKey(bio.get(), nullptr, refuse_passphrase, nullptr) : nullptr);
  ERR_clear_error();
  if (!key || EVP_PKEY_is_a(key.get(), "EC") != 1 || EVP_PKEY_get_bits(key.get()) != kP256Bits) {
    return std::unexpected("the key is not a private P-256 key in PEM");
  }
  return key;
}

std::string generate_p256_key() {
  const Key key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  const Owned<BIO, BIO_free> bio(BIO_new(BIO_s_mem()));
  ensure_openssl(key && bio &&
                 PEM_write_bio_PrivateKey(bio.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) == 1);
  std::string pem(BIO_ctrl_pending(bio.get()), '\0');
  ensure_openssl(BIO_read(bio.get(), pem.data(), static_cast<int>(pem.size())) > 0);
  return pem;
}

Result<P256Point> public_point_of(std::string_view key_pem) {
  const auto key = read_p256_key(key_pem);
  if (!key) {
    return std::unexpected(key.error());
  }
  return P256Point{.x = coordinate_of(**key, OSSL_PKEY_PARAM_EC_PUB_X),
                   .y = coordinate_of(**key, OSSL_PKEY_PARAM_EC_PUB_Y)};
}

Result<std::string> sign_es256(std::string_view key_pem, std::string_view bytes) {
  const auto key = read_p256_key(key_pem);
  if (!key) {
    return std::unexpected(key.error());
  }
  const Owned<EVP_MD_CTX, EVP_MD_CTX_free> context(EVP_MD_CTX_new());
  std::array<unsigned char, 80> der{};
  std::size_t der_bytes = der.size();
  ensure_openssl(
      context && EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key->get()) == 1 &&
      EVP_DigestSign(context.get(), der.data(), &der_bytes, base::unsigned_bytes(bytes), bytes.size()) == 1);
  const unsigned char* start = der.data();
  const Owned<ECDSA_SIG, ECDSA_SIG_free> signature(
      d2i_ECDSA_SIG(nullptr, &start, static_cast<long>(der_bytes)));
  ensure_openssl(signature != nullptr);
  return to_32_bytes(ECDSA_SIG_get0_r(signature.get())) + to_32_bytes(ECDSA_SIG_get0_s(signature.get()));
}

}  // namespace parley::tls
