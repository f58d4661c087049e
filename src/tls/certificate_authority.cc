#include "tls/certificate_authority.h"

#include <openssl/core_names.h>
#include <openssl/hmac.h>

#include <array>

#include "base/hex.h"
#include "base/text/ascii.h"
#include "base/text/ascii_case.h"
#include "base/unsigned_bytes.h"
#include "tls/openssl.h"

namespace parley::tls {
namespace {

constexpr std::int64_t kCaLifetime_s = 20 * 365 * kDay_s;
// Certificates are backdated by this much, to tolerate wrong clocks. Added to a node certificate's lifetime,
// this stays below the 398 days that browsers allow.
constexpr std::int64_t kBackdate_s = 90 * kDay_s;
constexpr std::int64_t kNodeCertificateLifetime_s = 90 * kDay_s;

bool is_host_name(const std::string& name) {
  constexpr std::size_t kMaxNameBytes = 253;
  return !name.empty() && name.size() <= kMaxNameBytes && !name.starts_with('.') && !name.ends_with('.') &&
         base::has_only_alphanumerics_and("-._", name);
}

bool is_in_domain(const std::string& host, std::string_view domain) {
  return base::to_lower_ascii("." + host).ends_with("." + base::to_lower_ascii(domain));
}

// Builds and signs a certificate for a newly generated key.
class CertificateBuilder {
 public:
  // If `issuer` is null, the certificate is its own issuer.
  CertificateBuilder(X509* issuer, const std::string& name, std::int64_t now_unix_s, std::int64_t lifetime_s)
      : issuer_(issuer != nullptr ? issuer : certificate_.get()) {
    constexpr int kSerialBits = 127;
    const Owned<BIGNUM, BN_free> serial(BN_new());
    X509* const certificate = certificate_.get();
    ensure_openssl(certificate != nullptr && key_ && serial &&
                   BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
                   BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(certificate)) != nullptr);
    ensure_openssl(X509_set_version(certificate, X509_VERSION_3) == 1 &&
                   X509_set_pubkey(certificate, key_.get()) == 1);
    ensure_openssl(X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate), NID_commonName,
                                              MBSTRING_ASC, base::unsigned_bytes(name), -1, -1, 0) == 1 &&
                   X509_set_issuer_name(certificate, X509_get_subject_name(issuer_)) == 1);
    ensure_openssl(ASN1_TIME_set(X509_getm_notBefore(certificate), now_unix_s - kBackdate_s) != nullptr &&
                   ASN1_TIME_set(X509_getm_notAfter(certificate), now_unix_s + lifetime_s) != nullptr);
    add_extension(NID_subject_key_identifier, "hash");
  }

  void add_extension(int kind, const std::string& value) {
    X509V3_CTX context{};
    X509V3_set_ctx(&context, issuer_, certificate_.get(), nullptr, nullptr, 0);
    const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
        X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str()));
    ensure_openssl(extension && X509_add_ext(certificate_.get(), extension.get(), -1) == 1);
  }

  // Copies the extension whose NID is `kind` from `source` into the new certificate, if `source` has one.
  void copy_extension(int kind, const X509& source) {
    if (const int index = X509_get_ext_by_NID(&source, kind, -1); index >= 0) {
      ensure_openssl(X509_add_ext(certificate_.get(), X509_get_ext(&source, index), -1) == 1);
    }
  }

  // Signs with the issuer's `key`, or with the certificate's own key if `key` is null.
  [[nodiscard]] Credential sign(EVP_PKEY* key) {
    ensure_openssl(X509_sign(certificate_.get(), key != nullptr ? key : key_.get(), EVP_sha256()) > 0);
    return to_pem(*certificate_, *key_);
  }

 private:
  Certificate certificate_{X509_new()};
  Key key_{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")};
  X509* issuer_;
};

CertificateBuilder begin_ca_certificate(std::int64_t now_unix_s) {
  CertificateBuilder builder(nullptr, "Parley cluster " + base::to_hex(random_bytes(4)), now_unix_s,
                             kCaLifetime_s);
  builder.add_extension(NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
  builder.add_extension(NID_key_usage, "critical,keyCertSign");
  builder.add_extension(NID_ext_key_usage, "serverAuth,clientAuth");
  return builder;
}

}  // namespace

CertificateAuthority::CertificateAuthority(Credential credential) : credential_(std::move(credential)) {
  const auto parsed = read_credential(credential_);
  fingerprint_ = fingerprint_of(*parsed->chain.front());
  BIGNUM* number = nullptr;
  ensure_openssl(EVP_PKEY_get_bn_param(parsed->key.get(), OSSL_PKEY_PARAM_PRIV_KEY, &number) == 1);
  const Owned<BIGNUM, BN_clear_free> owned_number(number);
  private_number_.resize(static_cast<std::size_t>(BN_num_bytes(number)));
  BN_bn2bin(number, reinterpret_cast<unsigned char*>(private_number_.data()));
}

Result<CertificateAuthority> CertificateAuthority::create(const std::vector<std::string>& domains,
                                                          std::int64_t now_unix_s) {
  std::string permitted = "critical,permitted;DNS:localhost";
  for (const std::string& domain : domains) {
    if (!is_host_name(domain) || is_ip_address(domain)) {
      return std::unexpected("\"" + domain + "\" is not an ASCII domain name such as example.org");
    }
    permitted += ",permitted;DNS:" + domain;
  }
  CertificateBuilder builder = begin_ca_certificate(now_unix_s);
  if (!domains.empty()) {
    builder.add_extension(NID_name_constraints, permitted);
  }
  return CertificateAuthority(builder.sign(nullptr));
}

Result<CertificateAuthority> CertificateAuthority::from_pem(const Credential& credential) {
  const auto parsed = read_credential(credential);
  if (!parsed) {
    return std::unexpected(parsed.error());
  }
  X509* const certificate = parsed->chain.front().get();
  if (X509_check_ca(certificate) != 1 || X509_self_signed(certificate, 1) != 1 ||
      EVP_PKEY_is_a(parsed->key.get(), "EC") != 1) {
    return std::unexpected("this is not a CA created by `parley cluster init-tls`");
  }
  return CertificateAuthority(to_pem(*certificate, *parsed->key));
}

CertificateAuthority CertificateAuthority::create_successor(std::int64_t now_unix_s) const {
  CertificateBuilder builder = begin_ca_certificate(now_unix_s);
  builder.copy_extension(NID_name_constraints, *read_certificates(credential_.chain_pem)->front());
  return CertificateAuthority(builder.sign(nullptr));
}

std::string CertificateAuthority::derive_key(std::string_view purpose) const {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> key{};
  ensure_openssl(HMAC(EVP_sha256(), private_number_.data(), static_cast<int>(private_number_.size()),
                      base::unsigned_bytes(purpose), purpose.size(), key.data(), nullptr) != nullptr);
  return std::string(view_of(key.data(), key.size()));
}

bool CertificateAuthority::may_certify(const std::string& host) const {
  if (is_ip_address(host)) {
    return true;
  }
  const Owned<NAME_CONSTRAINTS, NAME_CONSTRAINTS_free> constraints(
      static_cast<NAME_CONSTRAINTS*>(X509_get_ext_d2i(read_certificates(credential_.chain_pem)->front().get(),
                                                      NID_name_constraints, nullptr, nullptr)));
  bool is_permitted = !constraints;
  for (int i = 0; !is_permitted && i < sk_GENERAL_SUBTREE_num(constraints->permittedSubtrees); ++i) {
    const GENERAL_NAME& name = *sk_GENERAL_SUBTREE_value(constraints->permittedSubtrees, i)->base;
    is_permitted =
        name.type == GEN_DNS && is_in_domain(host, view_of(name.d.dNSName->data, name.d.dNSName->length));
  }
  return is_permitted && is_host_name(host);
}

Credential CertificateAuthority::issue_certificate(base::NodeId node, const std::vector<std::string>& hosts,
                                                   std::int64_t now_unix_s) const {
  const auto ca = read_credential(credential_);
  CertificateBuilder builder(ca->chain.front().get(),
                             std::string(kNodeCommonNamePrefix) + std::to_string(node.value()), now_unix_s,
                             kNodeCertificateLifetime_s);
  std::string names;
  for (const std::string& host : hosts) {
    if (may_certify(host)) {
      names.append(names.empty() ? "" : ",").append(is_ip_address(host) ? "IP:" : "DNS:").append(host);
    }
  }
  if (!names.empty()) {
    builder.add_extension(NID_subject_alt_name, names);
  }
  builder.add_extension(NID_authority_key_identifier, "keyid,issuer");
  builder.add_extension(NID_basic_constraints, "critical,CA:FALSE");
  builder.add_extension(NID_key_usage, "critical,digitalSignature");
  builder.add_extension(NID_ext_key_usage, "serverAuth,clientAuth");
  return builder.sign(ca->key.get());
}

}  // namespace parley::tls
