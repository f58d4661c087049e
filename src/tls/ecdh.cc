#include "tls/ecdh.h"

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/param_build.h>

#include <array>
#include <utility>

#include "base/unsigned_bytes.h"
#include "tls/openssl.h"

namespace parley::tls {
namespace {

using KeyContext = Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free>;

constexpr std::size_t kP256NumberBytes = 32;

KeyContext context_for_key(EVP_PKEY& key) {
  KeyContext context(EVP_PKEY_CTX_new_from_pkey(nullptr, &key, nullptr));
  ensure_openssl(context != nullptr);
  return context;
}

// Imports a public key, or a key pair if `private_key` is set. Returns null if the result is not valid. The
// check matters, because ECDH with a point that is not on the curve can reveal the private key.
Key import_p256_key(std::string_view public_key, const BIGNUM* private_key = nullptr) {
  if (public_key.size() != kP256PublicKeyBytes || public_key.front() != kUncompressedPointPrefix) {
    return nullptr;
  }
  const Owned<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free> builder(OSSL_PARAM_BLD_new());
  ensure_openssl(builder &&
                 OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, "P-256", 0) ==
                     1 &&
                 OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, public_key.data(),
                                                  public_key.size()) == 1);
  const bool is_pair = private_key != nullptr;
  if (is_pair) {
    ensure_openssl(OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_PRIV_KEY, private_key) == 1);
  }
  const Owned<OSSL_PARAM, OSSL_PARAM_free> parameters(OSSL_PARAM_BLD_to_param(builder.get()));
  const KeyContext context(EVP_PKEY_CTX_new_from_name(nullptr, "EC", nullptr));
  ensure_openssl(parameters && context && EVP_PKEY_fromdata_init(context.get()) == 1);

  EVP_PKEY* imported = nullptr;
  const int status = EVP_PKEY_fromdata(context.get(), &imported,
                                       is_pair ? EVP_PKEY_KEYPAIR : EVP_PKEY_PUBLIC_KEY, parameters.get());
  Key key(imported);
  // OpenSSL's quick check of a public key is sufficient, because P-256 has no small subgroups.
  const auto check = is_pair ? EVP_PKEY_check : EVP_PKEY_public_check_quick;
  if (status != 1 || check(context_for_key(*key).get()) != 1) {
    ERR_clear_error();
    return nullptr;
  }
  return key;
}

}  // namespace

bool is_p256_public_key(std::string_view bytes) { return import_p256_key(bytes) != nullptr; }

EcdhKey::EcdhKey(std::shared_ptr<EVP_PKEY> key) : key_(std::move(key)) {
  std::array<unsigned char, kP256PublicKeyBytes> point{};
  std::size_t size_bytes = 0;
  ensure_openssl(key_ &&
                 EVP_PKEY_get_octet_string_param(key_.get(), OSSL_PKEY_PARAM_ENCODED_PUBLIC_KEY, point.data(),
                                                 point.size(), &size_bytes) == 1 &&
                 size_bytes == point.size());
  public_key_ = view_of(point.data(), point.size());
}

EcdhKey EcdhKey::generate() { return EcdhKey(Key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"))); }

Result<EcdhKey> EcdhKey::from_bytes(std::string_view private_key, std::string_view public_key) {
  if (private_key.size() != kP256NumberBytes) {
    return std::unexpected("a private P-256 key must have 32 bytes");
  }
  const Owned<BIGNUM, BN_clear_free> number(
      BN_bin2bn(base::unsigned_bytes(private_key), static_cast<int>(private_key.size()), nullptr));
  ensure_openssl(number != nullptr);
  Key key = import_p256_key(public_key, number.get());
  if (!key) {
    return std::unexpected("the private and the public key are not a P-256 key pair");
  }
  return EcdhKey(std::move(key));
}

Result<std::string> EcdhKey::shared_secret(std::string_view other_public_key) const {
  const Key other = import_p256_key(other_public_key);
  if (!other) {
    return std::unexpected("the public key is not a point on the curve P-256");
  }
  const KeyContext context = context_for_key(*key_);
  std::array<unsigned char, kP256NumberBytes> secret{};
  std::size_t size_bytes = secret.size();
  ensure_openssl(EVP_PKEY_derive_init(context.get()) == 1 &&
                 EVP_PKEY_derive_set_peer(context.get(), other.get()) == 1 &&
                 EVP_PKEY_derive(context.get(), secret.data(), &size_bytes) == 1);
  return std::string(view_of(secret.data(), size_bytes));
}

}  // namespace parley::tls
