#include "identity/cose_key.h"

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/param_build.h>

#include "base/unsigned_bytes.h"
#include "identity/cbor_map.h"

namespace parley::identity {
namespace {

// The labels and values of RFC 9053 and RFC 8230. A negative label's meaning depends on the key type.
constexpr std::int64_t kLabelKeyType = 1;
constexpr std::int64_t kLabelAlgorithm = 3;
constexpr std::int64_t kLabelCurve = -1;
constexpr std::int64_t kLabelX = -2;
constexpr std::int64_t kLabelY = -3;
constexpr std::int64_t kLabelModulus = -1;
constexpr std::int64_t kLabelExponent = -2;
constexpr std::int64_t kKeyTypeOkp = 1;
constexpr std::int64_t kKeyTypeEc2 = 2;
constexpr std::int64_t kKeyTypeRsa = 3;
constexpr std::int64_t kEs256 = -7;
constexpr std::int64_t kEdDsa = -8;
constexpr std::int64_t kRs256 = -257;
constexpr std::int64_t kCurveP256 = 1;
constexpr std::int64_t kCurveEd25519 = 6;

using KeyBuilder = tls::Owned<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free>;
using BigNumber = tls::Owned<BIGNUM, BN_free>;

tls::Key build_public_key(const char* type, const KeyBuilder& builder) {
  const tls::Owned<OSSL_PARAM, OSSL_PARAM_free> parameters(OSSL_PARAM_BLD_to_param(builder.get()));
  const tls::Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(
      EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  tls::ensure_openssl(parameters && context && EVP_PKEY_fromdata_init(context.get()) == 1);
  EVP_PKEY* key = nullptr;
  if (EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get()) != 1) {
    return nullptr;
  }
  return tls::Key(key);
}

// Returns the public key with these coordinates, or null. OpenSSL rejects a point that is not on the curve.
tls::Key import_p256_key(const std::string& x, const std::string& y) {
  constexpr std::size_t kCoordinateBytes = 32;
  if (x.size() != kCoordinateBytes || y.size() != kCoordinateBytes) {
    return nullptr;
  }
  const std::string point = char{POINT_CONVERSION_UNCOMPRESSED} + x + y;
  const KeyBuilder builder(OSSL_PARAM_BLD_new());
  tls::ensure_openssl(
      builder &&
      OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, "P-256", 0) == 1 &&
      OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size()) ==
          1);
  return build_public_key("EC", builder);
}

// Returns null unless the big-endian number is odd and its length is within the limits.
BigNumber read_odd_number(std::string_view bytes, int min_bits, int max_bits) {
  BigNumber number(BN_bin2bn(base::unsigned_bytes(bytes), static_cast<int>(bytes.size()), nullptr));
  tls::ensure_openssl(number != nullptr);
  const int bits = BN_num_bits(number.get());
  if (bits < min_bits || bits > max_bits || BN_is_odd(number.get()) == 0) {
    return nullptr;
  }
  return number;
}

// Returns the public RSA key, or null if a number is invalid. The upper limits on the numbers' sizes bound
// the time that a verification takes.
tls::Key import_rsa_key(std::string_view modulus, std::string_view exponent) {
  const BigNumber n = read_odd_number(modulus, /*min_bits=*/2048, /*max_bits=*/8192);
  const BigNumber e = read_odd_number(exponent, /*min_bits=*/2, /*max_bits=*/64);
  if (!n || !e) {
    return nullptr;
  }
  const KeyBuilder builder(OSSL_PARAM_BLD_new());
  tls::ensure_openssl(builder && OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, n.get()) == 1 &&
                      OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, e.get()) == 1);
  return build_public_key("RSA", builder);
}

tls::Key import_cose_key(const CborMap& map) {
  const auto type = map.integer(kLabelKeyType);
  const auto algorithm = map.integer(kLabelAlgorithm);
  if (type == kKeyTypeEc2 && algorithm == kEs256 && map.integer(kLabelCurve) == kCurveP256) {
    return import_p256_key(map.bytes(kLabelX), map.bytes(kLabelY));
  }
  if (type == kKeyTypeOkp && algorithm == kEdDsa && map.integer(kLabelCurve) == kCurveEd25519) {
    const std::string x = map.bytes(kLabelX);
    return tls::Key(
        EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, base::unsigned_bytes(x), x.size()));
  }
  if (type == kKeyTypeRsa && algorithm == kRs256) {
    return import_rsa_key(map.bytes(kLabelModulus), map.bytes(kLabelExponent));
  }
  return nullptr;
}

}  // namespace

Result<tls::Key> read_cose_key(std::string_view bytes) {
  const auto map = read_cbor_map(bytes);
  tls::Key key = map ? import_cose_key(*map) : nullptr;
  ERR_clear_error();  // A leftover error would make this thread's next TLS operation appear to fail.
  if (!key) {
    return invalid("The passkey's public key is not a valid ES256, EdDSA or RS256 key.");
  }
  return key;
}

bool is_passkey_signature_valid(EVP_PKEY& key, std::string_view message, std::string_view signature) {
  const EVP_MD* digest = EVP_PKEY_get_id(&key) == EVP_PKEY_ED25519 ? nullptr : EVP_sha256();
  const tls::Owned<EVP_MD_CTX, EVP_MD_CTX_free> context(EVP_MD_CTX_new());
  tls::ensure_openssl(context != nullptr);
  const bool is_valid = EVP_DigestVerifyInit(context.get(), nullptr, digest, nullptr, &key) == 1 &&
                        EVP_DigestVerify(context.get(), base::unsigned_bytes(signature), signature.size(),
                                         base::unsigned_bytes(message), message.size()) == 1;
  ERR_clear_error();
  return is_valid;
}

}  // namespace parley::identity
